// Every call that a user's transaction can make, left open beside the work of others. A row says
// what its call may delay. No claim may ever wait for a lock.

#include "postgres/postgres_fixture.hpp"
#include "support/paths.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/postgres/schema_text.hpp>

#include <filesystem>
#include <fstream>
#include <functional>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// What a call may delay, besides the job, the message or the name that it changes.
namespace delays {
constexpr unsigned nothing = 0;
constexpr unsigned own_key = 1;      ///< the start of the jobs of its concurrency key
constexpr unsigned other_keys = 2;   ///< that of the jobs of its queue's other keys
constexpr unsigned keyless_jobs = 4; ///< that of its queue's jobs without a key
constexpr unsigned awaited_jobs = 8; ///< the start and the end of jobs that its queue waits for
constexpr unsigned own_acks = 16;    ///< the end of its queue's jobs
constexpr unsigned all_keys = own_key | other_keys;
constexpr unsigned own_queue = all_keys | keyless_jobs;
} // namespace delays

struct work_of_others {
    const char* condition;
    unsigned kind = delays::nothing;
};

/// The calls work on the jobs 1, 2, 3 and 8, and on whatever is named "own".
const std::vector<work_of_others> other_work{
    {"starts('q', 9)", delays::own_key},
    {"starts('q', 10)", delays::other_keys},
    {"starts('q', 11)", delays::keyless_jobs},
    {"starts('far', 13) AND skein_ack(12, 'w', 1)", delays::awaited_jobs},
    {"starts('q', skein_enqueue('q', '1', concurrency_key => 'own', concurrency_limit => 99))",
     delays::own_key},
    {"starts('q', skein_enqueue('q', '1', concurrency_key => 'new', unique_key => 'new'))",
     delays::other_keys},
    {R"(starts('q', skein_enqueue('q', '1', '{"priority":7,"after":[7]}')))", delays::keyless_jobs},
    {"starts('far', skein_enqueue('far', '1')) AND starts('new', skein_enqueue('new', '1'))"},
    {R"(skein_enqueue('far', '1', '{"after":[11,8,6,3,2,1]}') < skein_enqueue('full', '1'))"},
    {"skein_extend(3, 'w', 1) = 'extended' AND skein_ack(4, 'w', 1) AND skein_ack(5, 'w', 1)"
     " AND skein_ack(6, 'w', 1) AND skein_cancel_job(11)",
     delays::own_acks},
    {"skein_publish_message('leased', '1') AND skein_extend_message(token_of('leased'))"
     " AND skein_publish_message('other', '1')"},
    {"bool_or(skein_ack_message(token) AND group_id = 'free') FROM skein_claim_messages('p', 9)"},
    {"skein_publish_event('other', '1') + skein_notify('other', '1') > 0 AND skein_signal('other')"
     " AND skein_lock_acquire('other', 'p', 9) > 0 AND is_taken"
     " FROM skein_rate_limit_try('other', 1, 1)"},
};

struct open_sql_call {
    std::string text;
    unsigned with_rate = delays::nothing;    ///< if its queue has a rate
    unsigned if_immediate = delays::nothing; ///< if SET CONSTRAINTS ALL IMMEDIATE follows it
    unsigned in_wrapper = delays::nothing;   ///< inside a SECURITY DEFINER function
};

const std::vector<open_sql_call> sql_calls_on_jobs{
    {"skein_enqueue('q', '1', priority => 7), skein_enqueue('new', '1') AS first"},
    {"skein_enqueue('full', '1')"},
    {"skein_enqueue('q', '1', concurrency_key => 'own', concurrency_limit => 99)", delays::nothing,
     delays::own_key},
    {R"(skein_enqueue('q', '1', '{"after":[1,6,7,11,12,13]}'))"},
    {"skein_enqueue_many('q', to_json(array_fill(1, '{20}')))"},
    {"skein_claim('q', 'own')", delays::own_queue, delays::own_key,
     delays::all_keys | delays::awaited_jobs},
    {"skein_ack(3, 'w', 1, '7')", delays::nothing, delays::own_key},
    {"skein_retry(3, 'w', 1)", delays::nothing, delays::own_key},
    {"skein_fail(3, 'w', 1, 'no')", delays::nothing, delays::own_key},
    {"skein_release(3, 'w', 1)", delays::nothing, delays::own_key},
    {"skein_snooze(3, 'w', 1, '{}')", delays::nothing, delays::own_key},
    {"skein_cancel_job(8)", delays::nothing, delays::own_key},
    {R"(skein_replace_key_settings('q', 'own', '{"concurrency":1}'))", delays::nothing,
     delays::own_key, delays::own_key},
    {R"(skein_replace_settings('q', '{"concurrency":1,"key_concurrency":1}'))", delays::own_queue,
     delays::all_keys, delays::all_keys},
    {R"(skein_replace_settings('q', '{"max_jobs":500}'))", delays::own_queue,
     delays::own_queue | delays::own_acks, delays::own_queue | delays::own_acks},
};

/// These delay nothing.
const std::vector<std::string> other_sql_calls{
    "skein_enqueue('q', '1', unique_key => 'own')",
    "skein_enqueue('q', '2', unique_key => 'own', unique_replaces_payload => true)",
    "skein_enqueue('q', '1', run_at => '2000-01-01')",
    "skein_extend(3, 'w', 1)",
    "skein_result(7), skein_result(11) AS live, skein_signal('own')",
    "skein_settings('q'), skein_settings_of_key('q', 'own')",
    "skein_job_state(1), skein_counts('q')",
    R"(skein_report('own', '{"queue":"q","finished":1}'))",
    "skein_listen('queue', 'q'), skein_next_claim_in(), skein_end_wait()",
    "skein_publish_message('leased', '1'), skein_publish_message('free', '1') AS free",
    "skein_claim_messages('own')",
    R"(skein_publish_message('free', '1', '{"unique_key":"own"}'))",
    "skein_claim_batch('own', 9)",
    "skein_ack_batch(token_of('own'), '[1]')",
    "skein_nack_batch(token_of('own'), '[1]')",
    "skein_ack_message(token_of('own'))",
    "skein_nack_message(token_of('own'))",
    "skein_extend_message(token_of('own'))",
    "skein_publish_event('own', '1'), skein_read_events('other')",
    "skein_open_consumer('other', 'own'), skein_save_offset('other', 'own', 1)",
    "skein_notify('own', '1')",
    "skein_last_notification('other'), skein_read_notifications('other', 0)",
    "skein_scheduler_add('own', 'q', '@every 1d', '1'), skein_scheduler_next_due('own')",
    "skein_scheduler_pause('own'), skein_scheduler_resume('own'), skein_scheduler_remove('own')",
    "skein_lock_acquire('own', 'w', 9), skein_lock_renew('own', 'w', 9)",
    "skein_lock_release('held', 'w')",
    "skein_rate_limit_try('own', 1, 1)",
};

constexpr const char* scene_jobs = R"(
    SELECT skein_enqueue('q', '1', concurrency_key => key, unique_key => CASE n WHEN 8 THEN key END,
        concurrency_limit => CASE WHEN key IS NOT NULL THEN 99 END)
    FROM unnest('{own,own,own,own,other,NULL,NULL,own,own,other,NULL}'::text[])
        WITH ORDINALITY AS keys (key, n);
    SELECT skein_enqueue_many('far', '[12,13]'), skein_lock_acquire('held', 'w', 3600);
    SELECT skein_replace_settings('full', '{"max_jobs":2,"when_full":"drop_oldest"}');
    SELECT skein_enqueue_many('full', '[14,15]'), skein_scheduler_add('own', 'q', '@every 1d', '1');
    SELECT skein_publish_message(unnest('{own,leased}'::text[]), '1');
    CREATE TABLE tokens AS SELECT * FROM skein_claim_messages('w', 2, '{"visibility_s":3600}');
    SELECT skein_publish_message(unnest('{a,b,free}'::text[]), '1');
    SELECT skein_publish_event('other', '1');
    CREATE FUNCTION token_of(TEXT) RETURNS TEXT LANGUAGE sql
        AS 'SELECT token FROM tokens WHERE group_id = $1';
    CREATE FUNCTION starts(TEXT, BIGINT) RETURNS BOOLEAN LANGUAGE sql
        AS $$ SELECT bool_or(id = $2) IS TRUE FROM skein_claim($1, 'p', 99) $$;
    CREATE FUNCTION pg_temp.wrapper(TEXT) RETURNS VOID LANGUAGE plpgsql SECURITY DEFINER
        AS 'BEGIN EXECUTE $1; END')";

/// Leaves the next claim a key's slots to assign, dependencies to watch, and keys to clean up.
constexpr const char* scene_chores = R"(
    BEGIN ISOLATION LEVEL REPEATABLE READ;
    SELECT skein_enqueue('q', '1', concurrency_key => 'own', concurrency_limit => 99),
        skein_enqueue('q', '1', '{"after":[12,13]}');
    UPDATE skein_job_limits SET look_at = 0; UPDATE skein_sweeps SET swept_at = 0; COMMIT)";

std::vector<std::string> lines_of_source(const char* path)
{
    const std::filesystem::path tests =
        std::filesystem::path(support::paths::postgres_server_program).parent_path();
    std::ifstream file(tests / ".." / path);
    EXPECT_TRUE(file) << path;
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) {
        lines.push_back(line);
    }
    return lines;
}

/// The name in front of the parameters of a declaration, without its namespace.
std::string declared_name(const std::string& line, const std::string& separator)
{
    const std::string head = line.substr(0, line.find_first_of("(["));
    return head.substr(head.rfind(separator) + separator.size());
}

class PostgresOpenCall : public support::postgres_fixture {
protected:
    void set_scene(const std::string& of_queue = "{}", const std::string& of_keys = "{}")
    {
        const std::string path = "SET search_path TO \"" + schema_ + "\";";
        other_.sql("CREATE SCHEMA \"" + schema_ + "\";" + path + postgres::schema_text());
        // Like the library, this session does at once what others leave to their commits.
        worker_.sql(path + "SET lock_timeout = '5s'; SET skein.commits_at_once = on;"
                           "SET plan_cache_mode = force_generic_plan; SET jit = off");
        other_.sql(path + "SELECT skein_replace_settings('q', '" + of_queue + "');" +
                   "SELECT skein_replace_key_settings('q', unnest('{own,other}'::text[]), '" +
                   of_keys + "')");
        other_.sql(scene_jobs);
        other_.sql("SELECT skein_fail(id, 'w', 1, 'no') FROM skein_claim('q', 'w')");
        job_ = sync_wait(jobs_.claim());
        message_ = sync_wait(messages_.claim());
        other_.sql(R"(SELECT skein_claim('q', 'w', 5, '{"visibility_s":3600}'),
            skein_claim('far', 'w', 1, '{"visibility_s":3600}'); SELECT skein_ack(7, 'w', 1))");
        other_.sql(scene_chores);
    }

    /// A job that may be delayed need not start. An ack that may be delayed would wait.
    void expect_others_to_work(unsigned allowed_delays = delays::nothing) const
    {
        for (const auto& [condition, kind] : other_work) {
            SCOPED_TRACE(condition);
            if ((kind & allowed_delays & (delays::awaited_jobs | delays::own_acks)) == 0) {
                const bool has_worked =
                    worker_.sql(std::string("BEGIN; SELECT ") + condition) == "t";
                EXPECT_TRUE(has_worked || (kind & allowed_delays) != 0);
                worker_.sql("ROLLBACK");
            }
        }
    }

    void leave_open(const std::string& statements, unsigned allowed_delays = delays::nothing) const
    {
        SCOPED_TRACE(statements);
        other_.sql("BEGIN;" + statements);
        expect_others_to_work(allowed_delays);
        other_.sql("ROLLBACK");
    }

    void leave_open(const std::string& name, const std::function<void(transaction&)>& call)
    {
        SCOPED_TRACE(name);
        tested_names_.insert(name);
        const auto stay_open = [&](transaction& tx) {
            SCOPED_TRACE(name); // on another thread
            call(tx);
            expect_others_to_work();
            throw std::range_error("rolled back");
        };
        EXPECT_THROW(sync_wait(db_.transaction(stay_open)), std::range_error);
    }

    void leave_job_operations_open()
    {
        const std::vector<std::int64_t> awaited{1, 6, 11, 13};
        const enqueue_options options{.concurrency = {.key = "own", .limit = 99}, .after = awaited};
        const std::vector<new_job> batch(20, new_job{"1"});
        leave_open("queue::enqueue", [&](auto& tx) { jobs_.enqueue(tx, "1", options); });
        leave_open("queue::enqueue_many", [&](auto& tx) { jobs_.enqueue_many(tx, batch); });
        leave_open("queue::cancel", [&](auto& tx) { EXPECT_TRUE(jobs_.cancel(tx, 3)); });
        leave_open("queue::change",
                   [&](auto& tx) { EXPECT_TRUE(jobs_.change(tx, 8, {.priority = 3})); });
        leave_open("queue::request_stop",
                   [&](auto& tx) { EXPECT_TRUE(jobs_.request_stop(tx, 3)); });
        leave_open("queue::ack_many", [&](auto& tx) { jobs_.ack_many(tx, {&*job_, 1}); });
        leave_open("job::ack", [&](auto& tx) { job_->ack(tx); });
        leave_open("job::retry",
                   [&](auto& tx) { EXPECT_EQ(job_->retry(tx), retry_outcome::waiting); });
        leave_open("job::fail", [&](auto& tx) { job_->fail(tx, "no"); });
        leave_open("job::release", [&](auto& tx) { job_->release(tx); });
        leave_open("job::snooze", [&](auto& tx) { job_->snooze(tx, 1h); });
        leave_open("job::extend", [&](auto& tx) { job_->extend(tx, 1h); });
        leave_open("job::save_checkpoint", [&](auto& tx) { job_->save_checkpoint(tx, "1"); });
        leave_open("dead_letters::redrive",
                   [&](auto& tx) { EXPECT_TRUE(jobs_.dead_letters().redrive(tx, 1)); });
        leave_open("results::save", [&](auto& tx) { db_.results().save(tx, 3, "1"); });
        leave_open("results::get", [&](auto& tx) { EXPECT_FALSE(db_.results().get(tx, 6)); });
        leave_open("database::signal", [&](auto& tx) { db_.signal(tx, "own"); });
    }

    void leave_message_operations_open()
    {
        leave_open("transport::publish", [&](auto& tx) { messages_.publish(tx, "leased", "1"); });
        leave_open("transport::publish_many",
                   [&](auto& tx) { messages_.publish_many(tx, new_messages_); });
        leave_open("transport::ack_many",
                   [&](auto& tx) { messages_.ack_many(tx, {&*message_, 1}); });
        leave_open("message::ack", [&](auto& tx) { message_->ack(tx); });
        leave_open("message::nack", [&](auto& tx) { message_->nack(tx); });
        leave_open("message::snooze", [&](auto& tx) { message_->snooze(tx); });
        leave_open("message::extend", [&](auto& tx) { message_->extend(tx, 1h); });
        leave_open("message::fail",
                   [&](auto& tx) { message_->fail(tx, "no", to_dead_letters{"q"}); });
        EXPECT_TRUE(sync_wait(message_->nack(1h)));
        leave_open("transport::unpark", [&](auto& tx) { EXPECT_TRUE(messages_.unpark(tx, "a")); });
        sync_wait(messages_.publish_many({{"batch", "1", {.routing_key = "k"}}, {"batch", "2"}}));
        message_batch batch = sync_wait(messages_.claim_batch(2, {.routing = {.keys = {"k"}}}));
        leave_open("message_batch::ack", [&](auto& tx) { batch.ack(tx); });
        leave_open("message_batch::nack_at", [&](auto& tx) { batch.nack_at(tx, 1, 1h, "no"); });
        EXPECT_TRUE(sync_wait(batch.ack()));
    }

    void leave_other_operations_open()
    {
        const stream events = db_.stream("own");
        consumer reader = sync_wait(db_.stream("other").consumer("own"));
        const scheduler schedules = db_.scheduler();
        const rate_limit limit = db_.rate_limit("own", fixed_window(1, 1h));
        lock_guard guard = sync_wait(db_.lock("guarded", 1h).acquire());
        leave_open("stream::publish", [&](auto& tx) { events.publish(tx, "1"); });
        leave_open("stream::publish_many", [&](auto& tx) { events.publish_many(tx, new_events_); });
        leave_open("stream::read_since", [&](auto& tx) { return events.read_since(tx, 0); });
        leave_open("consumer::save", [&](auto& tx) { reader.save(tx, 1); });
        leave_open("channel::notify", [&](auto& tx) { db_.channel("own").notify(tx, "1"); });
        leave_open("rate_limit::try_take", [&](auto& tx) { EXPECT_TRUE(limit.try_take(tx)); });
        leave_open("named_lock::try_acquire",
                   [&](auto& tx) { EXPECT_TRUE(db_.lock("own").try_acquire(tx)); });
        leave_open("lock_guard::renew", [&](auto& tx) { guard.renew(tx); });
        leave_open("lock_guard::release", [&](auto& tx) { guard.release(tx); });
        leave_open("scheduler::add",
                   [&](auto& tx) { schedules.add(tx, "new", "q", "@every 1d", "1"); });
        leave_open("scheduler::change",
                   [&](auto& tx) { schedules.change(tx, "own", {.priority = 1}); });
        leave_open("scheduler::run_now", [&](auto& tx) { schedules.run_now(tx, "own"); });
        leave_open("scheduler::remove", [&](auto& tx) { schedules.remove(tx, "own"); });
        leave_open("scheduler::pause", [&](auto& tx) { schedules.pause(tx, "own"); });
        sync_wait(schedules.pause("own"));
        leave_open("scheduler::resume", [&](auto& tx) { schedules.resume(tx, "own"); });
    }

    const support::plain_server_connection worker_{server_};
    const queue jobs_ = db_.queue("q", {.visibility = 1h});
    const transport messages_ = db_.transport({.visibility = 1h});
    const std::vector<new_message> new_messages_{{"free", "1"}, {"new", "1"}};
    const std::vector<new_event> new_events_{{"1"}, {"2"}};
    std::optional<job> job_;
    std::optional<message> message_;
    std::set<std::string> tested_names_;
};

constexpr const char* roomy_limits =
    R"({"concurrency":99,"key_concurrency":99,"max_jobs":99,"max_dead_letters":9})";
constexpr const char* roomy_rate = R"({"permits":99,"per_s":1,"burst":99})";

TEST_F(PostgresOpenCall, OfEachSqlFunctionDelaysNoOtherWork)
{
    set_scene();
    std::vector<std::string> calls = other_sql_calls;
    for (const open_sql_call& call : sql_calls_on_jobs) {
        calls.push_back(call.text);
    }
    for (const std::string& call : calls) {
        leave_open("SELECT FROM " + call);
    }
    std::istringstream names(other_.sql(
        "SELECT string_agg(proname, ' ') FROM pg_proc WHERE proname ~ '^skein_(?!ranges?$)'"
        " AND pronamespace = quote_ident(current_schema())::regnamespace"));
    for (std::string name; names >> name;) {
        EXPECT_THAT(calls, ::testing::Contains(::testing::HasSubstr(name + '('))) << "add its row";
    }
}

TEST_F(PostgresOpenCall, DelaysNoOtherWorkUnderLimitsOrAfterImmediateConstraints)
{
    set_scene(roomy_limits, R"({"concurrency":99})");
    for (const open_sql_call& call : sql_calls_on_jobs) {
        other_.sql("BEGIN; SET CONSTRAINTS ALL IMMEDIATE");
        leave_open("SELECT FROM " + call.text);
    }
}

TEST_F(PostgresOpenCall, DelaysOnlyTheJobsWhoseRatesItHasUsedOrChanged)
{
    set_scene(roomy_rate);
    for (const open_sql_call& call : sql_calls_on_jobs) {
        leave_open("SELECT FROM " + call.text, call.with_rate);
    }
}

TEST_F(PostgresOpenCall, DelaysOnlyTheKeysThatItCannotLeaveToItsCommit)
{
    set_scene();
    for (const open_sql_call& call : sql_calls_on_jobs) {
        const std::string query = "SELECT FROM " + call.text;
        leave_open(query + "; SET CONSTRAINTS ALL IMMEDIATE", call.if_immediate);
        leave_open("SET LOCAL ROLE pg_monitor; SELECT pg_temp.wrapper($$" + query + "$$)",
                   call.in_wrapper);
    }
}

TEST_F(PostgresOpenCall, OfEachOperationOfTheLibraryDelaysNoOtherWork)
{
    set_scene(R"({"max_jobs":99})");
    leave_job_operations_open();
    leave_message_operations_open();
    leave_other_operations_open();
    for (const std::string& symbol : lines_of_source("tests/symbols.txt")) {
        const std::size_t position = symbol.find("::transaction&");
        if (position < symbol.find("std::function")) {
            const std::string prefix = symbol.substr(0, symbol.find("::", sizeof "skein::") + 2);
            EXPECT_TRUE(tested_names_.contains(declared_name(symbol, prefix))) << symbol;
        }
    }
}

TEST_F(PostgresOpenCall, OutboxOperationsDelayNoOtherWork)
{
    set_scene(roomy_limits, R"({"concurrency":99})");
    const postgres::outbox outbox(other_.handle(), {.schema = schema_});
    const std::vector<std::int64_t> awaited{6, 11};
    const std::vector<new_job> batch(20, {"1", {.concurrency = {.key = "own"}}});
    const std::vector<std::pair<std::string, std::function<void()>>> calls{
        {"enqueue", [&] { outbox.enqueue("q", "1", {.after = awaited}); }},
        {"enqueue_many", [&] { outbox.enqueue_many("q", batch); }},
        {"signal", [&] { outbox.signal("own"); }},
        {"publish", [&] { outbox.publish("leased", "1"); }},
        {"publish_many", [&] { outbox.publish_many(new_messages_); }},
        {"notify", [&] { outbox.notify("own", "1"); }},
        {"publish_event", [&] { outbox.publish_event("own", "1"); }},
        {"publish_events", [&] { outbox.publish_events("own", new_events_); }},
    };
    tested_names_.insert("outbox");
    for (const auto& [name, call] : calls) {
        SCOPED_TRACE(name);
        tested_names_.insert(name);
        other_.sql("BEGIN");
        call();
        expect_others_to_work();
        other_.sql("ROLLBACK");
    }
    for (const std::string& line : lines_of_source("include/skein/postgres/outbox.hpp")) {
        if (line.find('(') < line.find("//")) {
            EXPECT_TRUE(tested_names_.contains(declared_name(line, " "))) << line;
        }
    }
}

TEST_F(PostgresOpenCall, BlockedQueueDoesNotDelayTheNextQueueOfAChoice)
{
    set_scene(roomy_rate);
    other_.sql(R"(BEGIN; SELECT skein_replace_key_settings('q', 'own', '{}'),
        skein_replace_settings('q', '{"key_concurrency":1}'); SET CONSTRAINTS ALL IMMEDIATE)");
    EXPECT_EQ(sync_wait(queue_choice{jobs_, db_.queue("far")}.try_claim()).value().id(), 13);
    other_.sql("ROLLBACK");
}

} // namespace
