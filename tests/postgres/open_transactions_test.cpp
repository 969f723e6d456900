// A user's transaction that stays open. Only those may wait for it who need the same rows.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/testing/manual_clock.hpp>

#include <array>
#include <atomic>
#include <functional>
#include <future>
#include <map>
#include <stdexcept>
#include <stop_token>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// What the verbs of a transaction work on.
struct verb_subjects {
    database db;
    queue jobs = db.queue("q");
    transport messages = db.transport();
    std::optional<job> own_job = {};
    std::optional<message> own_message = {};
    std::int64_t running_id = 0; ///< a job of another worker
    std::int64_t held_id = 0;    ///< the next job of its concurrency key
    std::int64_t dead_id = 0;
};

using open_verb = std::function<void(verb_subjects&, transaction&)>;

const std::map<std::string, open_verb>& open_verbs()
{
    using subjects = verb_subjects;
    static const std::map<std::string, open_verb> verbs{
        {"enqueue_first",
         [](subjects& on, transaction& tx) { on.db.queue("new").enqueue(tx, "1"); }},
        {"enqueue_priority",
         [](subjects& on, transaction& tx) { on.jobs.enqueue(tx, "1", {.priority = 7}); }},
        {"enqueue_early",
         [](subjects& on, transaction& tx) {
             on.jobs.enqueue(tx, "1", {.due = clock::wall_time()});
         }},
        {"enqueue_limited",
         [](subjects& on, transaction& tx) {
             on.jobs.enqueue(tx, "1", {.concurrency = {.key = "c"}});
         }},
        {"enqueue_unique",
         [](subjects& on, transaction& tx) { on.jobs.enqueue(tx, "1", {.unique = {.key = "u"}}); }},
        {"enqueue_after",
         [](subjects& on, transaction& tx) {
             const std::array ids{on.running_id, on.held_id, on.dead_id};
             on.jobs.enqueue(tx, "1", {.after = ids, .even_if_failed = true});
         }},
        {"signal", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.db.signal(tx, "own")); }},
        {"ack", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->ack(tx)); }},
        {"release", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->release(tx)); }},
        {"retry", [](subjects& on, transaction& tx) { static_cast<void>(on.own_job->retry(tx)); }},
        {"fail", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->fail(tx, "no")); }},
        {"snooze", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->snooze(tx, 1h)); }},
        {"extend", [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->extend(tx, 1h)); }},
        {"save_checkpoint",
         [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_job->save_checkpoint(tx, "1")); }},
        {"cancel_running",
         [](subjects& on, transaction& tx) { EXPECT_TRUE(on.jobs.cancel(tx, on.running_id)); }},
        {"cancel_held",
         [](subjects& on, transaction& tx) { EXPECT_TRUE(on.jobs.cancel(tx, on.held_id)); }},
        {"request_stop",
         [](subjects& on, transaction& tx) {
             EXPECT_TRUE(on.jobs.request_stop(tx, on.running_id));
         }},
        {"change",
         [](subjects& on, transaction& tx) {
             EXPECT_TRUE(on.jobs.change(tx, on.held_id, {.priority = 3}));
         }},
        {"redrive",
         [](subjects& on, transaction& tx) {
             EXPECT_TRUE(on.jobs.dead_letters().redrive(tx, on.dead_id));
         }},
        {"save_result",
         [](subjects& on, transaction& tx) { on.db.results().save(tx, on.dead_id, "1"); }},
        {"publish_leased",
         [](subjects& on, transaction& tx) { on.messages.publish(tx, "leased", "1"); }},
        {"publish_new", [](subjects& on, transaction& tx) { on.messages.publish(tx, "new", "1"); }},
        {"ack_message",
         [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_message->ack(tx)); }},
        {"nack_message",
         [](subjects& on, transaction& tx) { EXPECT_TRUE(on.own_message->nack(tx)); }},
        {"publish_event",
         [](subjects& on, transaction& tx) { on.db.stream("own").publish(tx, "1"); }},
        {"notify", [](subjects& on, transaction& tx) { on.db.channel("own").notify(tx, "1"); }},
        {"take_permit",
         [](subjects& on, transaction& tx) {
             EXPECT_TRUE(on.db.rate_limit("own", fixed_window(1, 1h)).try_take(tx));
         }},
        {"pause_schedule",
         [](subjects& on, transaction& tx) { on.db.scheduler().pause(tx, "own"); }},
        {"run_schedule",
         [](subjects& on, transaction& tx) { on.db.scheduler().run_now(tx, "own"); }},
    };
    return verbs;
}

class PostgresOpenTransaction : public support::postgres_fixture {
protected:
    PostgresOpenTransaction() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    [[nodiscard]] postgres::outbox outbox() const
    {
        return postgres::outbox(other_.handle(), {.schema = schema_});
    }
};

class PostgresOpenVerb : public PostgresOpenTransaction,
                         public ::testing::WithParamInterface<std::string> {
protected:
    PostgresOpenVerb()
    {
        const enqueue_options limited{.concurrency = {.key = "c", .limit = 2}};
        user_.dead_id = sync_wait(jobs_.enqueue("0", limited)).id;
        EXPECT_TRUE(sync_wait(sync_wait(jobs_.claim()).fail("no")));
        sync_wait(jobs_.enqueue("1", limited));
        user_.own_job = sync_wait(user_.db.queue("q", {.visibility = 1h}).claim());
        user_.running_id = sync_wait(jobs_.enqueue("2", {.unique = {.key = "u"},
                                                         .concurrency = limited.concurrency}))
                               .id;
        running_ = sync_wait(jobs_.claim());
        user_.held_id = sync_wait(jobs_.enqueue("3", limited)).id;

        sync_wait(messages_.publish("own", "1"));
        user_.own_message = sync_wait(user_.db.transport({.visibility = 1h}).claim());
        sync_wait(messages_.publish("leased", "1"));
        leased_ = sync_wait(messages_.claim());
        sync_wait(worker_.scheduler().add("own", "of own", "* * * * *", "1"));
    }

    /// Fails with `errc::busy` wherever it has to wait.
    void do_other_work()
    {
        for (const char* const name : {"new", "q"}) {
            const queue jobs = worker_.queue(name);
            sync_wait(jobs.enqueue("4", {.priority = 7, .concurrency = {.key = "d"}}));
            sync_wait(jobs.enqueue("5", {.due = 1s, .concurrency = {.key = "c", .limit = 2}}));
            EXPECT_TRUE(sync_wait(sync_wait(jobs.try_claim()).value().release()));
            EXPECT_TRUE(sync_wait(sync_wait(jobs.try_claim()).value().ack()));
        }
        sync_wait(messages_.publish("leased", "2"));
        sync_wait(messages_.publish("other", "1"));
        EXPECT_TRUE(sync_wait(sync_wait(messages_.try_claim()).value().ack()));
        sync_wait(worker_.stream("other").publish("1"));
        sync_wait(worker_.channel("other").notify("1"));
        EXPECT_TRUE(sync_wait(worker_.rate_limit("other", fixed_window(1, 1h)).try_take()));
    }

    const std::shared_ptr<skein::testing::manual_clock> time_ =
        std::make_shared<skein::testing::manual_clock>();
    const database worker_ = open({.clock = time_});
    const queue jobs_ = worker_.queue("q", {.visibility = 60s});
    const transport messages_ = worker_.transport({.visibility = 60s});
    verb_subjects user_{open({.clock = time_})};
    std::optional<job> running_;
    std::optional<message> leased_;
};

TEST_P(PostgresOpenVerb, BlocksNoOtherOperationAndLetsNoLeaseLapse)
{
    const auto beside_it = [&] {
        do_other_work();
        for (int heartbeat = 0; heartbeat != 3; ++heartbeat) {
            time_->advance(40s);
            EXPECT_TRUE(sync_wait(running_->extend(60s)));
            EXPECT_TRUE(sync_wait(leased_->extend(60s)));
            EXPECT_FALSE(sync_wait(jobs_.try_claim()));
        }
    };
    const auto stay_open = [&](transaction& tx) {
        open_verbs().at(GetParam())(user_, tx);
        std::async(std::launch::async, beside_it).get();
        throw std::range_error("rolled back");
    };
    EXPECT_THROW(sync_wait(user_.db.transaction(stay_open)), std::range_error);

    time_->advance(20s);
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));
    EXPECT_FALSE(sync_wait(messages_.try_claim()));
    EXPECT_TRUE(sync_wait(running_->ack()));
    EXPECT_TRUE(sync_wait(leased_->ack()));
}

std::vector<std::string> open_verb_names()
{
    std::vector<std::string> names;
    for (const auto& [name, verb] : open_verbs()) {
        names.push_back(name);
    }
    return names;
}

INSTANTIATE_TEST_SUITE_P(Each, PostgresOpenVerb, ::testing::ValuesIn(open_verb_names()),
                         [](const auto& test_info) { return test_info.param; });

TEST_F(PostgresOpenTransaction, TransactionOfAnotherProgramLetsNoLeaseOfAGroupLapse)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const transport messages = db.transport({.visibility = 60s});
    sync_wait(messages.publish("g", "1"));
    message held = sync_wait(messages.claim());
    other_.sql("BEGIN; UPDATE harel_transport_groups SET priority = priority");
    time->advance(40s);
    EXPECT_TRUE(sync_wait(held.extend(60s)));
    time->advance(40s);
    other_.sql("COMMIT");
    EXPECT_FALSE(sync_wait(messages.try_claim()));
    time->advance(21s);
    EXPECT_TRUE(sync_wait(messages.try_claim())) << "the extension ends, too";
}

TEST_F(PostgresOpenTransaction, LetsARunningJobKeepItsUniqueKeyAndShortenItsLease)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q", {.visibility = 60s});
    const enqueue_options unique{.max_attempts = 1,
                                 .unique = {.key = "k", .holds_while_running = true}};
    sync_wait(jobs.enqueue("1", unique));
    job held = sync_wait(jobs.claim());
    other_.sql("BEGIN; SELECT FROM skein_jobs FOR UPDATE");
    EXPECT_TRUE(sync_wait(held.extend(1h)));
    time->advance(2min);
    other_.sql("COMMIT");
    EXPECT_FALSE(sync_wait(jobs.enqueue("2", unique)).is_created());
    EXPECT_TRUE(sync_wait(held.extend(1s)));
    time->advance(1min);
    EXPECT_TRUE(sync_wait(jobs.enqueue("2", unique)).is_created());
}

TEST_F(PostgresOpenTransaction, CallsThatWaitForItDoNotExhaustTheConnections)
{
    const database db = open({.postgres = {.connections = 1, .timeout = 10min}});
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("0"));
    sync_wait(db.stream("0").publish("0"));
    asio::io_context context;
    std::vector<support::operation<enqueued_job>> enqueues;
    std::vector<support::operation<std::int64_t>> publishes;
    other_.sql("BEGIN");
    for (int number = 0; number != 8; ++number) {
        const std::string name = std::to_string(number);
        outbox().enqueue("q", "1", {.unique = {.key = name}});
        outbox().publish_event(name, "1");
        enqueues.emplace_back(context, jobs.enqueue("2", {.unique = {.key = name}}));
        publishes.emplace_back(context, db.stream(name).publish("2"));
    }
    support::operation unrelated(context, jobs.enqueue("3"));
    support::run_until(context, [&] { return unrelated.is_done(); });
    EXPECT_TRUE(unrelated.result().is_created());
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));

    other_.sql("COMMIT");
    context.run();
    for (auto& enqueue : enqueues) {
        EXPECT_FALSE(enqueue.result().is_created());
    }
    for (auto& publish : publishes) {
        EXPECT_GT(publish.result(), 8);
    }
}

TEST_F(PostgresOpenTransaction, CallsThatNeedItsRowsTimeOut)
{
    const database db = open({.postgres = {.timeout = 3s}});
    const queue jobs = db.queue("q");
    sync_wait(db_.queue("q").enqueue("0"));
    const enqueue_options unique{.unique = {.key = "k"}};
    // A call must reach its lock within half a second, or the server seems silent before the wait
    // ends. The first call of a session may take longer, since it compiles the functions.
    sync_wait(db.transaction([&](transaction& tx) { db.queue("first").enqueue(tx, "0", unique); }));
    other_.sql("BEGIN");
    outbox().enqueue("q", "1", unique);
    const error failure = support::error_of(jobs.enqueue("2", unique));
    EXPECT_EQ(failure.code(), errc::busy);
    EXPECT_THAT(failure.what(), ::testing::HasSubstr("another transaction"));
    EXPECT_THAT(failure.code().message(), ::testing::Not(::testing::HasSubstr("file")));
    const auto enqueue = [&](transaction& tx) { jobs.enqueue(tx, "2", unique); };
    const error in_transaction = support::error_of(db.transaction(enqueue));
    EXPECT_EQ(in_transaction.code(), errc::busy) << in_transaction.what();
    other_.sql("ROLLBACK");
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 1U);
}

TEST_F(PostgresOpenTransaction, DelaysOnlyTheAckOfTheJobThatItHasLocked)
{
    const database db = open({.postgres = {.timeout = 10min}});
    const queue jobs = db.queue("q");
    const std::int64_t first =
        sync_wait(jobs.enqueue_many(std::vector<new_job>(50, new_job{"1"}))).front().id;
    const support::plain_server_connection locker(server_);
    const std::string locker_process = locker.sql("SELECT pg_backend_pid()");
    const auto handle = [&](job& held) -> asio::awaitable<void> {
        if (held.id() == first) {
            locker.sql("BEGIN; SELECT FROM \"" + schema_ +
                       "\".skein_jobs WHERE id = " + std::to_string(first) + " FOR UPDATE");
        }
        co_return;
    };
    std::stop_source stopper;
    std::jthread worker(
        [&] { sync_wait(run(jobs, handle, {.concurrency = 4}, stopper.get_token())); });
    support::wait_until([&] { return other_.sql("SELECT count(*) FROM skein_jobs") == "1"; });
    other_.sql("SELECT pg_terminate_backend(" + locker_process + ")");
    support::wait_until([&] { return other_.sql("SELECT count(*) FROM skein_jobs") == "0"; });
    stopper.request_stop();
}

TEST_F(PostgresOpenTransaction, DelaysOnlyTheScheduleThatItHasLocked)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    for (const char* const name : {"locked", "other"}) {
        sync_wait(db.scheduler().add(name, name, "* * * * *", "1"));
    }
    other_.sql("BEGIN; SELECT FROM skein_schedules WHERE name = 'locked' FOR UPDATE");
    time->advance(1min);
    std::stop_source stopper;
    std::jthread ticker([&] { sync_wait(db.scheduler().run(stopper.get_token())); });
    EXPECT_TRUE(sync_wait(sync_wait(db.queue("other").claim()).ack()));
    EXPECT_EQ(sync_wait(db.queue("locked").counts()).pending, 0U);
    other_.sql("ROLLBACK");
    support::wait_until([&] {
        time->advance(10ms);
        return sync_wait(db.queue("locked").counts()).pending != 0;
    });
    stopper.request_stop();
}

TEST_F(PostgresOpenTransaction, IsNamedByCheck)
{
    sync_wait(db_.queue("q").try_claim());
    const std::string process = "server process " + other_.sql("SELECT pg_backend_pid()") + ' ';
    const auto names_it =
        ::testing::Contains(::testing::Field(&finding::what, ::testing::HasSubstr(process)));
    other_.sql("BEGIN; SELECT FROM skein_jobs");
    EXPECT_THAT(sync_wait(db_.check()), ::testing::Not(names_it)) << "a reader blocks nobody";
    outbox().enqueue("q", "1");
    EXPECT_THAT(sync_wait(db_.check()), names_it);
    other_.sql("LOCK skein_jobs");
    EXPECT_THAT(sync_wait(open({.postgres = {.timeout = 3s}}).check()), names_it);
    other_.sql("ROLLBACK");
}

} // namespace
