// Names and keys have a limited length. They may have any bytes, as may texts that are not JSON.

#include "conformance/rate_limit/either_algorithm.hpp"
#include "support/manual_fixture.hpp"
#include "support/odd_names.hpp"
#include "support/refusal.hpp"
#include "support/test_name.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::incompressible_text;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

// The first text leaves a little room for what the tests append. The last text looks like an
// escaped one on PostgreSQL.
const std::vector<std::string> odd_stems{incompressible_text(980), support::all_bytes(),
                                         "\xF4\x8F\xBB\xBF"};

/// `name_` and `twin_` differ only in their last byte.
class AnyName : public support::manual_fixture, public ::testing::WithParamInterface<std::size_t> {
protected:
    std::int64_t enqueue(const enqueue_options& options = {})
    {
        return db_.run(queue_.enqueue("1", options)).id;
    }

    job claim(const claim_options& options = {}) { return db_.run(queue_.claim(options)); }

    const std::string stem_ = odd_stems[GetParam()];
    const std::string name_ = stem_ + 'a';
    const std::string twin_ = stem_ + 'b';
    const queue queue_ = db_.database().queue(name_);
    const transport transport_ = db_.database().transport();
};

INSTANTIATE_TEST_SUITE_P(, AnyName, ::testing::Range(std::size_t{0}, odd_stems.size()),
                         support::named({"long", "of_all_bytes", "private_use"}));

TEST_P(AnyName, QueueHasItsOwnJobs)
{
    const std::int64_t id = enqueue();
    EXPECT_FALSE(db_.run(db_.database().queue(twin_).try_claim()));
    EXPECT_EQ(db_.run(queue_.find(id)).value().queue, name_);
    EXPECT_EQ(db_.run(db_.database().find_job(id)).value().queue, name_);
    EXPECT_THAT(db_.run(queue_.list()), SizeIs(1));
    EXPECT_EQ(db_.run(queue_.counts()).pending, 1U);
    EXPECT_EQ(db_.run(queue_.next_due()), db_.now());
    EXPECT_THAT(db_.run(db_.database().queues()), ElementsAre(Key(name_)));

    auto ending = db_.launch(db_.database().results().wait(id));
    const job_fence fence = claim({.worker = name_}).detach();
    EXPECT_EQ(db_.run(queue_.find(id)).value().worker, name_);
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_TRUE(db_.run(db_.run(queue_.attach(fence)).value().ack()));
    EXPECT_EQ(ending.result().outcome, job_outcome::finished);
}

TEST_P(AnyName, QueueCanBeControlled)
{
    const std::vector<std::int64_t> ids{enqueue(), enqueue(), enqueue()};
    enqueue({.expires_in = 1s});
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_TRUE(db_.run(queue_.is_paused()));
    EXPECT_THAT(db_.run(db_.database().inspect()).paused_queues, ElementsAre(name_));
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.run(queue_.resume()));
    db_.advance(2s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    EXPECT_TRUE(db_.run(queue_.change(ids[0], {.priority = 1})));
    EXPECT_EQ(db_.run(queue_.change_many({.all = true}, {.priority = 2})), 3U);
    EXPECT_TRUE(db_.run(queue_.cancel(ids[0])));
    EXPECT_TRUE(db_.run(queue_.cancel(ids[1])));
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 1U);
}

TEST_P(AnyName, QueueHasItsOwnDeadLetters)
{
    const dead_letters letters = queue_.dead_letters();
    const auto add_letter = [&] {
        const std::int64_t id = enqueue({.priority = 1});
        EXPECT_TRUE(db_.run(claim().fail("why")));
        return id;
    };
    const std::vector<std::int64_t> ids{add_letter(), add_letter(), add_letter(), add_letter(),
                                        add_letter()};
    EXPECT_THAT(db_.run(letters.list()), SizeIs(5));
    EXPECT_THAT(db_.run(letters.list({}, {}, dead_letter_order::newest_first)), SizeIs(5));
    EXPECT_TRUE(db_.run(letters.purge(ids[0])));
    EXPECT_TRUE(db_.run(letters.redrive(ids[1])));
    EXPECT_EQ(db_.run(letters.prune({.keep = 2})), 1U);
    EXPECT_EQ(db_.run(db_.database().maintain_once({.dead_letters = {.keep = 1}})).dead_letters,
              1U);
    EXPECT_EQ(db_.run(letters.redrive_many({.all = true})), 1U);
    EXPECT_TRUE(db_.run(claim().fail("why")));
    EXPECT_EQ(db_.run(letters.purge_many({.all = true})), 1U);
}

TEST_P(AnyName, QueueWakesTheWaitersOfOtherDatabases)
{
    auto waiting = db_.launch(queue_.claim());
    support::manual_database other = db_.beside();
    other.run(other.database().queue(name_).enqueue("1"));
    db_.await_foreign_commit(waiting);
    EXPECT_EQ(waiting.result().queue(), name_);
}

TEST_P(AnyName, UniqueKeyIsHeldByOneJob)
{
    const std::int64_t id = enqueue({.unique = {.key = name_, .period = 10s}});
    EXPECT_EQ(enqueue({.unique = {.key = name_}}), id);
    EXPECT_NE(enqueue({.unique = {.key = twin_}}), id);
    EXPECT_EQ(db_.run(queue_.list({.unique_key = name_})).at(0).id, id);
    EXPECT_EQ(db_.run(queue_.cancel_many({.unique_key = name_})), 1U);
    db_.advance(2min);
    EXPECT_GE(db_.run(db_.database().maintain_once()).unique_keys, 1U);
}

TEST_P(AnyName, ConcurrencyKeyLimitsItsJobs)
{
    const std::vector<new_job> jobs{{"1", {.concurrency = {.key = name_}}},
                                    {"2"},
                                    {"3", {.concurrency = {.key = name_}}},
                                    {"4", {.concurrency = {.key = twin_}}}};
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_THAT(db_.run(queue_.list({.concurrency_key = name_})), SizeIs(2));
    const std::vector<job> running = db_.run(queue_.claim_many(4));
    EXPECT_THAT(running, SizeIs(3));
    db_.run(queue_.ack_many(running));
    EXPECT_EQ(claim().payload(), "3");
}

TEST_P(AnyName, GroupHasItsOwnOrder)
{
    db_.run(transport_.publish(name_, name_));
    db_.run(transport_.publish(name_, "second"));
    db_.run(transport_.publish(twin_, "other"));
    EXPECT_EQ(db_.run(transport_.counts()).oldest_waiting_group, name_);
    std::vector<message> heads = db_.run(transport_.claim_many(3, {.worker = name_}));
    ASSERT_THAT(heads, SizeIs(2));
    EXPECT_EQ(heads[0].group(), name_);
    EXPECT_EQ(heads[0].payload(), name_);
    EXPECT_TRUE(db_.run(heads[0].nack(1h)));
    EXPECT_TRUE(db_.run(transport_.unpark(name_)));
    const message_fence fence = db_.run(transport_.claim()).detach();
    EXPECT_TRUE(db_.run(db_.run(transport_.attach(fence)).value().ack()));
    EXPECT_EQ(db_.run(transport_.claim()).payload(), "second");
}

TEST_P(AnyName, GroupIsListed)
{
    db_.run(transport_.publish(name_, "1"));
    db_.run(transport_.publish(twin_, "2"));
    const auto first = db_.run(transport_.groups({}, {.limit = 1}));
    const auto rest = db_.run(transport_.groups({}, {.after = first.next}));
    ASSERT_THAT(rest, SizeIs(1));
    EXPECT_THAT((std::vector{first.at(0).name, rest[0].name}), UnorderedElementsAre(name_, twin_));
    EXPECT_THAT(db_.run(transport_.groups({.name_prefix = stem_})), SizeIs(2));
    const auto found = db_.run(transport_.groups({.name_prefix = twin_}));
    ASSERT_THAT(found, SizeIs(1));
    EXPECT_EQ(found[0].name, twin_);
}

TEST_P(AnyName, RoutingKeySelectsItsGroups)
{
    db_.run(transport_.publish("other", "1", {.routing_key = twin_}));
    db_.run(transport_.publish("g", "2", {.routing_key = name_}));
    EXPECT_EQ(db_.run(transport_.groups({.routing_key = name_})).at(0).routing_key, name_);
    const std::vector<std::string> keys{name_};
    const std::vector<message> claimed =
        db_.run(transport_.claim_many(2, {.routing = {.keys = keys}}));
    ASSERT_THAT(claimed, SizeIs(1));
    EXPECT_EQ(claimed[0].group(), "g");
}

TEST_P(AnyName, DestinationGetsFailedMessages)
{
    db_.run(transport_.publish("g", "1"));
    EXPECT_TRUE(db_.run(
        db_.run(transport_.claim()).fail("why", to_group{.group = twin_, .routing_key = twin_})));
    EXPECT_EQ(db_.run(transport_.groups()).at(0).routing_key, twin_);
    message moved = db_.run(transport_.claim());
    EXPECT_EQ(moved.group(), twin_);
    EXPECT_TRUE(db_.run(moved.fail("why", to_dead_letters{name_})));
    EXPECT_EQ(db_.run(queue_.dead_letters().list()).at(0).queue, name_);
}

TEST_P(AnyName, TopicAndConsumerKeepTheirOffset)
{
    const stream events = db_.database().stream(name_);
    consumer reader = db_.run(events.consumer(name_));
    const std::int64_t offset = db_.run(events.publish("1", {.key = name_}));
    db_.run(events.publish("2", {.key = twin_}));
    EXPECT_EQ(db_.run(events.first_offset()), offset);
    EXPECT_EQ(db_.run(events.last_offset()), offset + 1);
    EXPECT_THAT(db_.run(events.read_since(0, 10, {.key = name_})), SizeIs(1));
    EXPECT_THAT(db_.run(db_.database().stream(twin_).read_since(0)), IsEmpty());
    EXPECT_THAT(db_.run(db_.database().inspect()).streams, ElementsAre(Key(name_)));

    const stream_event first = db_.run(reader.next());
    EXPECT_EQ(first.key, name_);
    db_.run(reader.save());
    EXPECT_THAT(db_.run(events.consumers()), ElementsAre(std::pair(name_, offset)));
    EXPECT_EQ(db_.run(events.backlog(name_)).events, 1U);
    EXPECT_EQ(db_.run(events.prune({.keep = 1})), 1U);
    EXPECT_TRUE(db_.run(events.forget_consumer(name_)));
    EXPECT_EQ(db_.run(db_.database().maintain_once({.events = {.keep = 0}})).events, 1U);
}

TEST_P(AnyName, ChannelReachesItsListeners)
{
    const channel news = db_.database().channel(name_);
    db_.run(news.notify("0"));
    listener hearing = db_.run(news.listen());
    db_.run(db_.database().channel(twin_).notify("1"));
    db_.run(news.notify("2"));
    EXPECT_EQ(db_.run(hearing.next()).payload, "2");
    EXPECT_EQ(db_.run(db_.database().inspect()).channels.at(name_), 2U);
}

TEST_P(AnyName, LockHasOneHolder)
{
    const named_lock lock = db_.database().lock(name_, 30s, twin_);
    lock_guard guard = db_.run(lock.acquire());
    db_.pass(1min, 5s); // it is renewed meanwhile
    EXPECT_FALSE(db_.run(lock.try_acquire()));
    EXPECT_TRUE(db_.run(lock.holder()).value().owner.starts_with(twin_));
    EXPECT_THAT(db_.run(db_.database().inspect()).locks, ElementsAre(Key(name_)));
    EXPECT_TRUE(db_.run(db_.database().lock(twin_).try_acquire()));
    db_.run(guard.release());
    EXPECT_TRUE(db_.run(lock.try_acquire()));
}

TEST_P(AnyName, RateLimitHasItsOwnPermits)
{
    for (const bool is_paced : {false, true}) {
        const rate_limit_options once = conformance::either_algorithm(is_paced, 1, 1h);
        EXPECT_TRUE(db_.run(db_.database().rate_limit(name_, once).try_take()));
        EXPECT_FALSE(db_.run(db_.database().rate_limit(name_, once).try_take()));
        EXPECT_TRUE(db_.run(db_.database().rate_limit(twin_, once).try_take()));
    }
    std::vector<std::string> names;
    for (const rate_limit_inventory& limit : db_.run(db_.database().inspect()).rate_limits) {
        names.push_back(limit.name);
    }
    EXPECT_THAT(names, UnorderedElementsAre(name_, name_, twin_, twin_));
}

TEST_P(AnyName, ScheduleWithKeysEnqueuesItsJobs)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(
        schedules.add(name_, name_, "* * * * *", "1",
                      {.overlap = unique_options{.key = name_}, .concurrency = {.key = name_}}));
    db_.run(schedules.add(twin_, twin_, "CRON_TZ=UTC 0 0 1 1 *", "2"));
    EXPECT_TRUE(db_.run(schedules.change(name_, {.priority = 3})));
    EXPECT_TRUE(db_.run(schedules.pause(name_)));
    EXPECT_TRUE(db_.run(schedules.resume(name_)));
    const schedule found = db_.run(schedules.find(name_)).value();
    EXPECT_EQ(found.name, name_);
    EXPECT_EQ(found.queue, name_);
    EXPECT_EQ(found.unique_key, name_);
    EXPECT_EQ(found.concurrency_key, name_);
    EXPECT_THAT(db_.run(schedules.list({.queue = name_})), SizeIs(1));
    EXPECT_THAT(db_.run(schedules.list({.name_contains = twin_})), SizeIs(1));
    const auto first = db_.run(schedules.list({}, {.limit = 1}));
    EXPECT_THAT(db_.run(schedules.list({}, {.after = first.next})), SizeIs(1));

    const auto running = db_.launch(schedules.run());
    db_.advance(1min);
    EXPECT_THAT(db_.run(queue_.list({.unique_key = name_, .concurrency_key = name_})), SizeIs(1));
    EXPECT_FALSE(db_.run(schedules.run_now(name_)).value().is_created());
    EXPECT_TRUE(db_.run(schedules.remove(name_)));
}

TEST_P(AnyName, WorksInATransaction)
{
    const auto write = [&](transaction& tx) {
        queue_.enqueue(tx, "1", {.unique = {.key = name_}});
        transport_.publish(tx, name_, name_);
        return db_.database().stream(name_).publish(tx, "2");
    };
    const std::int64_t offset = db_.run(db_.database().transaction(write));
    EXPECT_THAT(db_.run(db_.database().queues()), ElementsAre(Key(name_)));
    EXPECT_EQ(db_.run(transport_.claim()).group(), name_);
    EXPECT_EQ(db_.run(db_.database().stream(name_).last_offset()), offset);
}

class AnyBytes : public support::manual_fixture {
protected:
    job new_claim(const enqueue_options& options = {})
    {
        db_.run(queue_.enqueue("1", options));
        return db_.run(queue_.claim());
    }

    const std::string with_nul_{"a\0b", 3};
    const queue queue_ = db_.database().queue("q");
    const transport transport_ = db_.database().transport();
};

TEST_F(AnyBytes, PayloadsAreUnchanged)
{
    // U+10FEFF stands for the byte FF on PostgreSQL, and the next line for U+10FEFF.
    const std::vector<std::string> payloads{
        "",
        support::all_bytes(),
        "\xC3",
        "\xED\xA0\x80",
        "\xF4\x8F",
        "\xF4\x8F\xBB\xBF",
        "\xF4\x8F\xBB\xB4\xF4\x8F\xBA\x8F\xF4\x8F\xBA\xBB\xF4\x8F\xBA\xBF",
        "\xF4\x8F\xB9\x81",
        "\xFF\xF4\x8F\xB9\x81",
        std::string("eight by\0es each", 16)};
    for (const std::string& payload : payloads) {
        db_.run(transport_.publish("g", payload));
        message claimed = db_.run(transport_.claim());
        EXPECT_EQ(claimed.payload(), payload);
        EXPECT_TRUE(db_.run(claimed.fail("why", to_group{"moved"})));
        message moved = db_.run(transport_.claim());
        EXPECT_EQ(moved.payload(), payload);
        EXPECT_TRUE(db_.run(moved.ack()));
    }
}

TEST_F(AnyBytes, ErrorsKeepNulBytes)
{
    job first = new_claim();
    EXPECT_EQ(db_.run(first.retry(0s, with_nul_ + '\xFF')), retry_outcome::waiting);
    EXPECT_TRUE(db_.run(db_.run(queue_.claim()).fail(with_nul_)));
    const job_info letter = db_.run(queue_.dead_letters().find(first.id())).value();
    EXPECT_EQ(letter.last_error, with_nul_);
    EXPECT_EQ(letter.errors.at(0).text, with_nul_ + "\xEF\xBF\xBD");
    EXPECT_THAT(db_.run(queue_.dead_letters().list({.last_error = with_nul_})), SizeIs(1));
    EXPECT_THAT(db_.run(queue_.dead_letters().list({.error_contains = with_nul_})), SizeIs(1));
    EXPECT_THAT(db_.run(queue_.dead_letters().list({.payload_contains = "\xFF"})), IsEmpty());

    db_.run(transport_.publish("g", "1"));
    EXPECT_TRUE(db_.run(db_.run(transport_.claim()).fail(with_nul_, to_dead_letters{"m"})));
    EXPECT_EQ(db_.run(db_.database().queue("m").dead_letters().list()).at(0).last_error, with_nul_);
}

TEST_F(AnyBytes, LengthOfAnAttemptErrorCountsBytes)
{
    std::string accents;
    while (accents.size() != 4000) {
        accents += "\xC3\xA9";
    }
    job held = new_claim();
    db_.run(held.retry(0s, accents));
    EXPECT_EQ(db_.run(queue_.find(held.id())).value().errors.at(0).text, accents.substr(0, 1024));
}

TEST_F(AnyBytes, ProgressAndHeadersKeepNulBytes)
{
    const headers about{{with_nul_, with_nul_}};
    job held = new_claim({.headers = about});
    EXPECT_EQ(held.headers(), about);
    held.set_progress(0.5, with_nul_ + '\xFF');
    EXPECT_TRUE(db_.run(held.extend(1min)));
    EXPECT_EQ(db_.run(queue_.find(held.id())).value().progress.value().text,
              with_nul_ + "\xEF\xBF\xBD");
    db_.run(transport_.publish("g", "1", {.headers = about}));
    EXPECT_EQ(db_.run(transport_.claim()).headers(), about);
}

TEST_F(AnyBytes, GroupWithAnEmptyNameIsListed)
{
    db_.run(transport_.publish("", "1"));
    EXPECT_THAT(db_.run(transport_.groups()), SizeIs(1));
    EXPECT_THAT(db_.run(transport_.groups({}, {.after = ""})), IsEmpty());
}

class NameLength : public support::manual_fixture {};

TEST_F(NameLength, LongestNamesAndKeysAreAccepted)
{
    for (const std::string& name : {incompressible_text(1000), std::string(250, '\xFF')}) {
        const queue jobs = db_.database().queue(name);
        db_.run(jobs.enqueue("1", {.unique = {.key = name}, .concurrency = {.key = name}}));
        EXPECT_TRUE(db_.run(jobs.try_claim()));
        EXPECT_TRUE(db_.run(db_.database().rate_limit(name, paced(1, 1h)).try_take()));
    }
    const std::string group = incompressible_text(2684);
    db_.run(db_.database().transport().publish(group, "1"));
    EXPECT_EQ(db_.run(db_.database().transport().claim()).group(), group);
}

TEST_F(NameLength, LongerNamesAndKeysAreRefused)
{
    const database handles = db_.database();
    const std::string name(1001, 'n');
    const auto expect_too_long = [](const std::string& argument, support::attempted_call call) {
        support::expect_refused(argument + ": 1001 bytes; at most 1000 are accepted", call);
    };
    expect_too_long("name", [&] { return handles.queue(name); });
    expect_too_long("topic", [&] { return handles.stream(name); });
    expect_too_long("name", [&] { return handles.channel(name); });
    expect_too_long("name", [&] { return handles.lock(name); });
    expect_too_long("name", [&] { return handles.rate_limit(name, paced(1, 1h)); });
    expect_too_long("name", [&] { return handles.stream("t").consumer(name); });
    expect_too_long("queue", [&] { return handles.scheduler().add("s", name, "@daily", "1"); });
    expect_too_long("unique.key",
                    [&] { return handles.queue("q").enqueue("1", {.unique = {.key = name}}); });
    expect_too_long("routing_key",
                    [&] { return handles.transport().publish("g", "1", {.routing_key = name}); });
    support::expect_refused("group: 2685 bytes; at most 2684", [&] {
        return handles.transport().publish(std::string(2685, 'g'), "1");
    });
    support::expect_refused("counts as 4", [&] { return handles.queue(std::string(251, '\xFF')); });
}

} // namespace
