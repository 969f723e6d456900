// A database that an earlier release has filled is upgraded, and every feature goes on from what is
// stored. The file fill_main.cpp shows what that is.

#include "conformance/findings.hpp"
#include "conformance/upgrade/stored_fixture.hpp"
#include "support/manual_database.hpp"
#include "support/test_name.hpp"
#include "support/typed_payloads.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

namespace skein::conformance {

namespace {

using namespace std::literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

TEST_P(StoredDatabase, IsReadWithoutAChange)
{
    const std::vector<std::string> schema = stored_->schema();
    const std::vector<std::string> rows = stored_->rows();

    const inventory contents = db_.run(database_.inspect());
    EXPECT_EQ(contents.queues.at("waiting").pending, 2U);
    EXPECT_EQ(contents.queues.at("waiting").scheduled, 2U);
    EXPECT_EQ(contents.queues.at("leased").processing, 1U);
    EXPECT_EQ(contents.queues.at("limited").held, 2U);
    EXPECT_EQ(contents.queues.at("kept").finished, 1U);
    EXPECT_EQ(contents.queues.at("ended").dead, 1U);
    EXPECT_TRUE(contents.paused_queues.contains("paused"));
    EXPECT_EQ(contents.paused_queues.size(), had_key_rate() ? 2U : 1U);
    EXPECT_EQ(contents.transports.at("harel").messages, 8U);
    EXPECT_EQ(contents.transports.at("harel").parked, 1U);
    EXPECT_EQ(contents.transports.at("harel").in_flight, 1U);
    EXPECT_EQ(contents.streams.at("orders").consumers, 2U);
    EXPECT_EQ(contents.channels.at("news"), 1U);
    EXPECT_EQ(contents.active_schedules, 2U);
    EXPECT_TRUE(contents.locks.contains("leader"));
    EXPECT_EQ(contents.rate_limits.size(), is_since("0.3.0") ? 3U : 2U);
    EXPECT_EQ(db_.run(database_.queue("limited").list()).size(), 5U);
    EXPECT_EQ(db_.run(database_.find_job(id_of("dead"))).value().headers, tenant_);
    EXPECT_EQ(db_.run(database_.results().get(id_of("kept"))), "42");
    EXPECT_EQ(db_.run(database_.transport().groups()).size(), 5U);
    EXPECT_EQ(db_.run(database_.scheduler().list()).size(), 3U);
    EXPECT_EQ(db_.run(database_.queue("limited").settings()), queue_settings());
    EXPECT_THAT(db_.run(database_.queue("limited").configured_keys()), IsEmpty());
    const job_info held =
        db_.run(database_.queue("limited").list({.state = live_state::held})).at(0);
    EXPECT_FALSE(db_.run(database_.explain_job(held.id)).reasons.empty());
    for (const finding& found : skein::support::findings_of(db_)) {
        EXPECT_NE(found.kind, finding_kind::altered_index);
    }

    EXPECT_EQ(stored_->schema(), schema);
    EXPECT_EQ(stored_->rows(), rows);
}

asio::awaitable<void> do_nothing(job& /*held*/)
{
    co_return;
}

/// Writes to each table that a feature has.
void use_every_feature(support::manual_database& db)
{
    const skein::headers headers{{"a", "b"}};
    const database& handles = db.database();
    const queue jobs = handles.queue("new");
    db.run(jobs.replace_settings({.keep_finished = 1h}));
    db.run(jobs.enqueue("1",
                        {.unique = {.key = "u"}, .concurrency = {.key = "c"}, .headers = headers}));
    job claimed = db.run(jobs.claim());
    db.run(jobs.request_stop(claimed.id()));
    db.run(handles.results().save(claimed.id(), "1"));
    EXPECT_TRUE(db.run(claimed.ack()));
    db.run(jobs.replace_settings({.max_jobs = 9, .on_death = "new notices"}));
    db.run(jobs.enqueue("2", {.due = 1h + 250ms}));
    db.run(handles.queue("new orders").enqueue(R"("children")"));
    EXPECT_EQ(drain_stored_orders(db, "new orders"), 0U);
    db.run(handles.transport().publish("new", "1", {.headers = headers}));
    const transport second = handles.transport("second");
    db.run(second.publish("new", "1", {.unique = {.key = "u"}}));
    db.run(db.run(second.claim()).nack(1h, "failed"));
    db.run(handles.stream("new").publish("1", {.headers = headers}));
    db.run(handles.channel("new").notify("1", {.headers = headers}));
    db.run(handles.prune_notifications({.keep = 1}));
    db.run(handles.scheduler().add("new", "new", "* * * * *", "1", {.headers = headers}));
    EXPECT_TRUE(db.run(handles.lock("new").try_acquire()));
    EXPECT_TRUE(db.run(handles.rate_limit("new", fixed_window(1, 1h)).try_take()));
    auto worker = db.launch(skein::run(jobs, do_nothing));
    db.advance(2s); // its first report
    worker.cancel();
    db.settle();
}

/// The upgrade of a file leaves these columns of 1.0.0-rc.1 in place.
constexpr const char* drop_unused_columns = R"sql(
    ALTER TABLE _skein_limited_jobs DROP has_begun;
    ALTER TABLE harel_transport_groups DROP true_start;
    ALTER TABLE second_transport_groups DROP true_start)sql";

/// What every format has, including that of 0.1.
class StoredFormat : public StoredDatabase {};

TEST_P(StoredFormat, GetsTheSchemaOfANewOne)
{
    const std::unique_ptr<stored_database> fresh = make_empty_database();
    support::manual_database fresh_db = open(*fresh);
    use_every_feature(fresh_db);
    use_every_feature(db_);
    if (support::tested_engine() == engine_kind::sqlite && GetParam() == "1.0.0-rc.1"sv) {
        stored_->change(drop_unused_columns);
    }

    const auto only_in = [](const stored_database& first, const stored_database& second) {
        std::vector<std::string> definitions;
        std::ranges::set_difference(first.schema(), second.schema(),
                                    std::back_inserter(definitions));
        return definitions;
    };
    EXPECT_THAT(only_in(*stored_, *fresh), IsEmpty());
    EXPECT_THAT(only_in(*fresh, *stored_), IsEmpty());
}

TEST_P(StoredFormat, HasEveryJobAndMessageProcessed)
{
    const inventory stored = db_.run(database_.inspect());
    db_.advance(25h);
    for (const auto& [name, counts] : stored.queues) {
        db_.run(database_.queue(name).replace_settings({}));
        db_.run(database_.queue(name).replace_settings("paused", {}));
        db_.run(database_.queue(name).resume());
    }
    std::size_t served = 0;
    for (int round = 0; round != 3; ++round) { // parents follow their children
        for (const auto& [name, counts] : stored.queues) {
            served += serve(name).size();
        }
        db_.advance(25h);
    }
    std::size_t live = 0;
    std::size_t new_letters = 0;
    for (const auto& [name, counts] : stored.queues) {
        const queue_counts left = db_.run(database_.queue(name).counts());
        EXPECT_EQ(left.live(), 0U) << name;
        live += counts.live();
        new_letters += left.dead - counts.dead;
    }
    EXPECT_EQ(new_letters, 1U) << "one has expired";
    EXPECT_EQ(served, live - 1);
    db_.advance(240h); // the longest park
    for (const auto& [prefix, counts] : stored.transports) {
        EXPECT_EQ(deliver(database_.transport({.prefix = prefix})).size(), counts.messages);
    }
}

INSTANTIATE_TEST_SUITE_P(Release, StoredFormat, ::testing::ValuesIn(releases_since("0.1.0")),
                         support::named_by_text);

TEST_P(StoredDatabase, ServesJobsByPriorityAndDueTime)
{
    job urgent = claim("waiting");
    EXPECT_EQ(urgent.headers(), tenant_);
    EXPECT_TRUE(db_.run(urgent.ack()));
    EXPECT_THAT(serve("waiting"), ElementsAre(R"("ordinary")"));
    EXPECT_THAT(serve("outbox"), ElementsAre(R"("job")"));
    db_.advance(1h);
    EXPECT_THAT(serve("waiting"), ElementsAre(R"("later")"));
    EXPECT_THAT(db_.run(database_.queue("waiting").dead_letters().list()),
                ElementsAre(::testing::Field(&job_info::payload, R"("expiring")")));
}

TEST_P(StoredDatabase, GivesANewJobAHigherIdThanAllStoredJobs)
{
    const inventory before = db_.run(database_.inspect());
    EXPECT_GT(db_.run(database_.queue("waiting").enqueue("1")).id, before.last_job);
}

TEST_P(StoredDatabase, ResumesAJobWhenItsLeaseLapses)
{
    EXPECT_THAT(serve("leased"), IsEmpty());
    db_.advance(5min + 1s);
    const job resumed = claim("leased");
    EXPECT_EQ(resumed.attempt(), 2);
    EXPECT_EQ(resumed.checkpoint(), R"({"page":3})");
    EXPECT_EQ(db_.run(database_.find_job(resumed.id())).value().progress,
              job_progress(0.5, "half"));
}

TEST_P(StoredDatabase, PassesARequestToStopToTheHolder)
{
    job stopping = attach("stopping");
    EXPECT_TRUE(db_.run(stopping.extend(1min)));
    EXPECT_TRUE(stopping.stop_requested());
    EXPECT_TRUE(db_.run(stopping.ack()));
}

TEST_P(StoredDatabase, RetriesAJobAfterItsDelay)
{
    EXPECT_THAT(serve("retried"), IsEmpty());
    db_.advance(10min);
    const job retried = claim("retried");
    EXPECT_EQ(retried.attempt(), 2) << "the release did not count";
    EXPECT_EQ(retried.max_attempts(), 3);
    EXPECT_THAT(db_.run(database_.find_job(retried.id())).value().errors,
                ElementsAre(::testing::Field(&attempt_error::text, "timeout")));
}

TEST_P(StoredDatabase, RemembersHowJobsEnded)
{
    db_.run(database_.queue("ended").enqueue("1"));
    const auto end_of = [&](std::string_view name) {
        return db_.run(database_.results().wait(id_of(name)));
    };
    EXPECT_EQ(end_of("kept").result, "42");
    EXPECT_EQ(end_of("finished").outcome, job_outcome::finished);
    EXPECT_EQ(end_of("cancelled").outcome, job_outcome::cancelled);
    EXPECT_EQ(end_of("purged").outcome, job_outcome::dead);
    EXPECT_EQ(end_of("dead").last_error, "broken");
    EXPECT_EQ(db_.run(database_.find_job(id_of("kept"))).value().headers, tenant_);

    db_.advance(25h);
    db_.run(database_.maintain_once());
    EXPECT_EQ(db_.run(database_.queue("kept").counts()).finished, 0U);
    EXPECT_EQ(db_.run(database_.results().get(id_of("kept"))), std::nullopt);
}

TEST_P(StoredDatabase, RedrivesADeadLetterWithItsKeys)
{
    const queue ended = database_.queue("ended");
    EXPECT_TRUE(db_.run(ended.dead_letters().redrive(id_of("dead"))));
    EXPECT_FALSE(db_.run(ended.enqueue("1", {.unique = {.key = "u"}})).is_created());
    db_.run(ended.enqueue("2", {.concurrency = {.key = "c"}}));
    const job redriven = claim("ended");
    EXPECT_EQ(redriven.id(), id_of("dead"));
    EXPECT_EQ(redriven.headers(), tenant_);
    EXPECT_THAT(serve("ended"), IsEmpty());
}

TEST_P(StoredDatabase, KeepsUniqueKeysTaken)
{
    const auto is_created = [&](std::string_view queue, const std::string& key) {
        return db_.run(database_.queue(queue).enqueue("1", {.unique = {.key = key}})).is_created();
    };
    EXPECT_FALSE(is_created("unique", "daily"));
    EXPECT_FALSE(is_created("unique", "busy"));
    EXPECT_FALSE(is_created("unique", "next"));
    EXPECT_TRUE(db_.run(attach("unique").ack()));
    EXPECT_TRUE(is_created("unique", "busy"));
    EXPECT_TRUE(db_.run(attach("repeated").release()));
    EXPECT_TRUE(db_.run(claim("repeated").ack()));
    EXPECT_FALSE(is_created("repeated", "k")) << "the second job with this key still waits";
    db_.advance(24h + 1s);
    EXPECT_TRUE(is_created("unique", "daily"));
}

TEST_P(StoredDatabase, HoldsJobsUntilTheirKeyHasRoom)
{
    job second = claim("limited");
    EXPECT_EQ(second.payload(), "2");
    EXPECT_THAT(serve("limited"), IsEmpty());
    EXPECT_TRUE(db_.run(attach("limited").ack()));
    EXPECT_THAT(serve("limited"), ElementsAre("3", "4"));
    EXPECT_TRUE(db_.run(second.ack()));
    db_.advance(1h);
    EXPECT_THAT(serve("limited"), ElementsAre("5"));
}

TEST_P(StoredDatabase, AppliesNewSettingsToTheJobsThatItHolds)
{
    const queue limited = database_.queue("limited");
    db_.run(limited.replace_settings({.key_concurrency = 1}));
    EXPECT_THAT(serve("limited"), IsEmpty());
    db_.run(limited.replace_settings({}));
    const job second = claim("limited");
    EXPECT_THAT(serve("limited"), IsEmpty()) << "the producer's limit applies again";
    db_.run(limited.replace_settings("c", {.concurrency = 3}));
    EXPECT_THAT(serve("limited"), ElementsAre("3", "4"));
}

TEST_P(StoredDatabase, HoldsAPausedQueueUntilItIsResumed)
{
    db_.run(database_.queue("paused").enqueue("5", {.priority = -1}));
    EXPECT_THAT(serve("paused"), IsEmpty());
    EXPECT_TRUE(db_.run(database_.queue("paused").resume()));
    EXPECT_THAT(serve("paused"), ElementsAre("1", "2", "3", "5"));
    db_.advance(1h);
    EXPECT_THAT(serve("paused"), ElementsAre("4"));
}

TEST_P(StoredDatabase, DeliversMessagesInOrder)
{
    const transport messages = database_.transport();
    db_.run(messages.publish("free", "f3"));
    EXPECT_THAT(deliver(messages, {.min_priority = 3}), ElementsAre("r1"));
    message first = db_.run(messages.claim());
    EXPECT_EQ(first.headers(), tenant_);
    EXPECT_THAT(deliver(messages), ElementsAre("o1"));
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_THAT(deliver(messages), ElementsAre("f2", "f3"));
    EXPECT_THAT(deliver(database_.transport({.prefix = "second"})), ElementsAre("s1"));
}

TEST_P(StoredDatabase, KeepsTheLeasesAndDelaysOfGroups)
{
    const transport messages = database_.transport();
    EXPECT_THAT(deliver(messages), UnorderedElementsAre("f1", "f2", "r1", "o1"));
    const auto fences = db_.run(database_.stream("fence").read_since(0));
    const message_fence fence = message_fence::parse(fences.at(0).key.value());
    EXPECT_TRUE(db_.run(db_.run(messages.attach(fence)).value().ack()));
    EXPECT_THAT(deliver(messages), ElementsAre("l2"));
    db_.advance(10min + 1s);
    message parked = db_.run(messages.claim());
    EXPECT_EQ(parked.attempt(), 2);
    EXPECT_TRUE(db_.run(parked.ack()));
    EXPECT_THAT(deliver(messages), ElementsAre("p2"));
}

TEST_P(StoredDatabase, ResumesConsumersAfterTheirOffsets)
{
    const stream orders = database_.stream("orders");
    db_.run(orders.publish("5"));
    consumer billing = db_.run(orders.consumer("billing"));
    const stream_event unread = db_.run(billing.next());
    EXPECT_EQ(unread.key, "k");
    EXPECT_EQ(unread.headers, tenant_);
    EXPECT_EQ(db_.run(billing.next()).payload, "5");

    consumer lagging = db_.run(orders.consumer("lagging"));
    EXPECT_THROW(db_.run(lagging.next()), lagged);
    EXPECT_EQ(db_.run(lagging.next()).payload, "3");
    EXPECT_EQ(db_.run(database_.stream("outbox").read_since(0)).size(), 1U);
}

TEST_P(StoredDatabase, DeliversOnlyNewNotificationsToAListener)
{
    EXPECT_THAT(db_.run(database_.inspect()).channels,
                ElementsAre(Pair("news", 1U), Pair("outbox", 1U)));
    listener news = db_.run(database_.channel("news").listen());
    EXPECT_GT(db_.run(database_.channel("news").notify("3")), 3);
    EXPECT_EQ(db_.run(news.next()).payload, "3");
    // A server has dated the outbox's notification by its own clock, so this one may remove it.
    EXPECT_EQ(db_.run(database_.inspect()).channels.at("news"), 2U);
}

TEST_P(StoredDatabase, FiresItsSchedules)
{
    const scheduler schedules = database_.scheduler();
    EXPECT_THAT(serve("keyed ticks"), ElementsAre(R"("keyed")"));
    std::stop_source stop;
    const auto running = db_.launch(schedules.run(stop.get_token()));
    db_.pass(2min, 1min);
    stop.request_stop();
    db_.settle();

    EXPECT_EQ(serve("ticks").size(), 3U);
    EXPECT_THAT(serve("paused ticks"), IsEmpty());
    const job last = claim("keyed ticks");
    headers given = last.headers();
    EXPECT_EQ(given.erase("skein-occurrence"), 1U);
    EXPECT_EQ(given, tenant_);
    const schedule keyed = db_.run(schedules.find("keyed")).value();
    EXPECT_EQ(keyed.last_job_id, last.id());
    EXPECT_EQ(keyed.runs_left, 0);
}

TEST_P(StoredDatabase, KeepsALockUntilItLapses)
{
    const named_lock leader = database_.lock("leader");
    const lock_holder holder = db_.run(leader.holder()).value();
    EXPECT_FALSE(db_.run(leader.try_acquire()));
    EXPECT_TRUE(db_.run(database_.lock("released").try_acquire()));
    db_.advance(10min + 1s);
    EXPECT_GT(db_.run(leader.try_acquire()).value().fence(), holder.fence.value());
}

TEST_P(StoredDatabase, RemembersThePermitsThatWereTaken)
{
    for (const rate_limit& limit : {database_.rate_limit("window", fixed_window(3, 1h)),
                                    database_.rate_limit("paced", skein::paced(1, 1h, 3))}) {
        EXPECT_TRUE(db_.run(limit.try_take())) << limit.name();
        EXPECT_FALSE(db_.run(limit.try_take())) << limit.name();
    }
}

INSTANTIATE_TEST_SUITE_P(Release, StoredDatabase, ::testing::ValuesIn(releases_since("0.2.0")),
                         support::named_by_text);

class StoredWorkers : public StoredDatabase {};

TEST_P(StoredWorkers, KeepTheirHistory)
{
    EXPECT_NE(db_.run(database_.history()).all_queues.empty(), is_since("0.4.0"));
}

TEST_P(StoredWorkers, AreListedWithTheirTotals)
{
    const std::vector<worker_info> workers = db_.run(database_.workers());
    ASSERT_EQ(workers.size(), 1U);
    EXPECT_EQ(workers[0].name, "survivor");
    EXPECT_THAT(workers[0].queues, ElementsAre("worked"));

    db_.run(database_.queue("worked").enqueue("3"));
    auto worker = db_.launch(skein::run(database_.queue("worked"), do_nothing));
    worker.cancel();
    db_.settle();
    const inventory contents = db_.run(database_.inspect());
    EXPECT_EQ(contents.queue_totals.at("worked").finished, 3);
    EXPECT_EQ(contents.queue_totals.at("worked").dead, 1);
    EXPECT_EQ(contents.transport_totals.at("second").retried, 1);
}

TEST_P(StoredWorkers, ParkedMessageKeepsItsLastError)
{
    const transport second = database_.transport({.prefix = "second"});
    EXPECT_EQ(db_.run(second.peek("failing")).value().last_error, "HTTP 503");
}

TEST_P(StoredWorkers, ThrottledJobsStillRunAtTheirRate)
{
    const queue jobs = database_.queue("throttled");
    const auto handler = throttled(database_.rate_limit("hosts", paced(1, 1h)), do_nothing);
    auto worker = db_.launch(skein::run(jobs, handler));
    for (const std::size_t waiting : {2U, 1U, 0U}) {
        const queue_counts counts = db_.run(jobs.counts());
        EXPECT_EQ(counts.live() - counts.processing, waiting);
        db_.pass(1h, 5min);
    }
    worker.cancel();
    db_.settle();
    EXPECT_EQ(db_.run(database_.inspect()).queue_totals.at("throttled").finished, 3);
}

TEST_P(StoredWorkers, FindTypedJobsAndNamesOfAnyBytes)
{
    const job typed = claim("typed");
    EXPECT_EQ(typed.payload<support::resize>().width, 64);
    EXPECT_EQ(typed.max_attempts(), 7);
    EXPECT_EQ(claim("typed").payload<support::scanned_page>(), support::every_byte());
    EXPECT_THAT(serve("not UTF-8: \xff"), ElementsAre(R"("odd")"));
}

INSTANTIATE_TEST_SUITE_P(Release, StoredWorkers, ::testing::ValuesIn(releases_since("0.3.0")),
                         support::named_by_text);

class StoredDetails : public StoredDatabase {};

TEST_P(StoredDetails, MessageKeepsItsUniqueKeyItsErrorAndItsAttempts)
{
    const transport second = database_.transport("second");
    const message_info stored = db_.run(second.peek("deposits")).value();
    EXPECT_EQ(stored.last_error, "no account");
    EXPECT_EQ(stored.published_at, stored_at);
    const published_message again = db_.run(second.publish("g", "d1", {.unique = {.key = "d1"}}));
    EXPECT_FALSE(again.is_new);
    EXPECT_EQ(again.seq, stored.seq);

    db_.advance(10min + 1s);
    EXPECT_THAT(deliver(second), UnorderedElementsAre("s1", "b1", "b2"));
    db_.advance(10min);
    EXPECT_EQ(db_.run(second.try_claim()).value().attempt(), 2);
}

TEST_P(StoredDetails, BatchComesBackWholeWhenItsLeaseLapses)
{
    const transport second = database_.transport("second");
    EXPECT_THAT(deliver(second), ElementsAre("s1"));
    db_.advance(10min + 1s);
    EXPECT_THAT(deliver(second), ElementsAre("b1", "b2"));
}

TEST_P(StoredDetails, QueueKeepsItsNoticeAndSendsFurtherOnes)
{
    db_.run(database_.queue("mortal").enqueue("2"));
    db_.run(claim("mortal").fail("also broken"));
    for (const char* error : {"broken", "also broken"}) {
        job notice = claim("notices");
        EXPECT_EQ(notice.payload<death_notice>().error, error);
        EXPECT_TRUE(db_.run(notice.ack()));
    }
}

TEST_P(StoredDetails, ScheduledJobKeepsItsOccurrence)
{
    EXPECT_EQ(claim("ticks").occurrence(), stored_at);
}

INSTANTIATE_TEST_SUITE_P(Release, StoredDetails, ::testing::ValuesIn(releases_since("1.0.0-rc.4")),
                         support::named_by_text);

} // namespace

} // namespace skein::conformance
