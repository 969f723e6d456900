// What `queue::replace_settings` stores, and how claims obey it.

#include "conformance/queue/tenant_fixture.hpp"
#include "support/refusal.hpp"

#include <SQLiteCpp/Database.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class settings_fixture : public conformance::tenant_fixture {
protected:
    bool replace_settings(const queue_settings& settings)
    {
        return db_.run(queue_.replace_settings(settings));
    }

    bool replace_settings(std::string_view key, const key_settings& settings)
    {
        return db_.run(queue_.replace_settings(key, settings));
    }

    /// Claims until nothing is left, since one claim releases only a slice of held jobs. Returns
    /// how many jobs run then.
    std::size_t take_all()
    {
        while (!take().empty()) {
        }
        return counts().processing;
    }
};

class StoredSettings : public settings_fixture {};

TEST_F(StoredSettings, AreEmptyAtFirstAndReadingThemCreatesNoTables)
{
    EXPECT_EQ(db_.run(queue_.settings()), queue_settings());
    EXPECT_EQ(db_.run(queue_.settings("a")), key_settings());
    EXPECT_THAT(db_.run(queue_.configured_keys()), IsEmpty());
    EXPECT_THAT(db_.run(db_.database().inspect()).additions, IsEmpty());
}

TEST_F(StoredSettings, AreSetReadAndLiftedForAllProcesses)
{
    const queue_settings all{.concurrency = 8, .key_concurrency = 2, .rate = paced(3, 250ms, 5)};
    const key_settings own{.concurrency = 3};
    EXPECT_TRUE(replace_settings(all));
    EXPECT_FALSE(replace_settings(all));
    EXPECT_TRUE(replace_settings("a", own));
    EXPECT_FALSE(replace_settings("a", own));

    support::manual_database other = db_.beside();
    const queue same = other.database().queue("q");
    EXPECT_EQ(other.run(same.settings()), all);
    EXPECT_EQ(other.run(same.settings("a")), own);
    EXPECT_EQ(other.run(same.settings("b")), key_settings());
    EXPECT_EQ(other.run(other.database().queue("other").settings()), queue_settings());
    EXPECT_THAT(other.run(other.database().inspect()).configured_queues,
                ElementsAre(Pair("q", all)));

    EXPECT_TRUE(replace_settings({}));
    EXPECT_FALSE(replace_settings({}));
    EXPECT_THAT(other.run(other.database().inspect()).configured_queues, IsEmpty());
    EXPECT_EQ(other.run(same.settings("a")), own);
    EXPECT_TRUE(replace_settings("a", {}));
    EXPECT_THAT(other.run(same.configured_keys()), IsEmpty());
}

TEST_F(StoredSettings, KeySettingsAreListedByNameInPages)
{
    const key_settings two{.concurrency = 2};
    for (const char* const key : {"b", "", "a"}) {
        replace_settings(key, two);
    }
    add("only a producer's", 1, 3);
    const auto first = db_.run(queue_.configured_keys({.limit = 2}));
    EXPECT_THAT(first, ElementsAre(configured_key{"", two}, configured_key{"a", two}));
    const auto second = db_.run(queue_.configured_keys({.limit = 2, .after = first.next}));
    EXPECT_THAT(second, ElementsAre(configured_key{"b", two}));
    EXPECT_FALSE(second.next);
}

TEST_F(StoredSettings, MustBePositive)
{
    const std::string long_key(1001, 'k');
    expect_refused("concurrency", [&] { replace_settings({.concurrency = 0}); });
    expect_refused("key_concurrency", [&] { replace_settings({.key_concurrency = -1}); });
    expect_refused("permits", [&] { replace_settings({.rate = paced(0, 1s)}); });
    expect_refused("concurrency", [&] { replace_settings("a", {.concurrency = -1}); });
    expect_refused("per", [&] { replace_settings({.rate = paced(1, 0s)}); });
    expect_refused("burst", [&] { replace_settings({.rate = paced(1, 1s, 0)}); });
    expect_refused("key", [&] { replace_settings(long_key, {.concurrency = 1}); });
    expect_refused("limit", [&] { return queue_.configured_keys({.limit = 0}); });
}

class QueueLimit : public settings_fixture {};

TEST_F(QueueLimit, CountsTheJobsOfAllProcessesWithAndWithoutKeys)
{
    add("a", 3, 2);
    add_plain(3);
    replace_settings({.concurrency = 4});
    support::manual_database other = db_.beside();
    job elsewhere = other.run(other.database().queue("q").claim());

    EXPECT_EQ(take(), "a2 p1 p2");
    EXPECT_EQ(take(), "");
    EXPECT_TRUE(other.run(elsewhere.ack()));
    EXPECT_EQ(take(), "p3");
    replace_settings({});
    EXPECT_EQ(take(), "a3");
}

TEST_F(QueueLimit, IsSharedByClaimsThatArriveTogether)
{
    add_plain(4);
    replace_settings({.concurrency = 3});
    auto first = db_.start(queue_.claim_many_within(0s, 2));
    auto second = db_.start(queue_.claim_many_within(0s, 2));
    db_.settle();
    const std::vector<job> of_first = first.result();
    const std::vector<job> of_second = second.result();
    EXPECT_EQ(of_first.size() + of_second.size(), 3U);
}

TEST_F(QueueLimit, LoweringItLetsRunningJobsContinue)
{
    add_plain(4);
    EXPECT_EQ(take(3), "p1 p2 p3");
    replace_settings({.concurrency = 2});
    finish("p1");
    EXPECT_EQ(take(), "");
    EXPECT_TRUE(db_.run(queue_.cancel(ids_["p2"])));
    EXPECT_EQ(take(), "p4");
}

TEST_F(QueueLimit, OnlyLapsedJobsCanBeClaimedAtTheLimit)
{
    replace_settings({.concurrency = 1});
    add_plain(1, {.max_attempts = 2});
    EXPECT_EQ(take(), "p1");
    add_plain(1);
    db_.advance(31s);
    EXPECT_EQ(take(), "p1");
    db_.advance(31s);
    EXPECT_EQ(take(), "p2");
}

TEST_F(QueueLimit, LoweredLimitAppliesToJobsWithLapsedLeases)
{
    add_plain(3);
    EXPECT_EQ(take(), "p1 p2 p3");
    replace_settings({.concurrency = 1});
    db_.advance(31s);
    EXPECT_EQ(take(), "p1");
    EXPECT_EQ(take(), "");
}

TEST_F(QueueLimit, WakesAWaitingClaimWhenAnotherProcessFreesAPlaceOrRaisesIt)
{
    replace_settings({.concurrency = 1});
    add_plain(3);
    support::manual_database other = db_.beside();
    const queue same = other.database().queue("q");
    job elsewhere = other.run(same.claim());

    auto first = db_.launch(queue_.claim());
    auto second = db_.launch(queue_.claim());
    EXPECT_FALSE(first.is_done());
    EXPECT_TRUE(other.run(elsewhere.ack()));
    db_.await_foreign_commit(first);
    EXPECT_FALSE(second.is_done());

    other.run(same.replace_settings({.concurrency = 2}));
    db_.await_foreign_commit(second);
    EXPECT_EQ(counts().processing, 2U);
}

TEST_F(QueueLimit, WakesAWaitingClaimAtEveryEndOfAnAttempt)
{
    replace_settings({.concurrency = 1});
    add_plain(5);
    job running = claim();
    const auto expect_successor = [&](auto end_attempt) {
        auto waiting = db_.launch(queue_.claim());
        EXPECT_FALSE(waiting.is_done());
        db_.run(end_attempt());
        running = waiting.result();
    };
    expect_successor([&] { return running.ack(); });
    expect_successor([&] { return running.retry(1h); });
    expect_successor([&] { return running.fail("no"); });
    expect_successor([&] { return queue_.cancel(running.id()); });
}

class KeyLimit : public settings_fixture {};

TEST_F(KeyLimit, KeySettingOverridesQueueSettingWhichOverridesProducer)
{
    add("a", 9, 2);
    replace_settings({.key_concurrency = 3});
    replace_settings("a", {.concurrency = 1});
    EXPECT_EQ(take(), "a1");
    replace_settings("a", {});
    EXPECT_EQ(take(), "a2 a3");
    add("a", 1, 5);
    EXPECT_EQ(take(), "");
    replace_settings({});
    EXPECT_EQ(take(), "a4 a5");
}

TEST_F(KeyLimit, AppliesToJobsThatComeLaterOrAreRedriven)
{
    replace_settings({.key_concurrency = 2});
    replace_settings("a", {.concurrency = 3});
    add("a", 1);
    EXPECT_EQ(take(), "a1");
    EXPECT_TRUE(db_.run(taken_["a1"].fail("no")));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(ids_["a1"])));
    add("a", 3);
    add("b", 3);
    EXPECT_EQ(take(), "a1 a2 a3 b1 b2");
}

TEST_F(KeyLimit, RaisingItWakesAWaitingClaimUnlessTheQueueIsPaused)
{
    add("a", 3);
    EXPECT_EQ(take(), "a1");
    auto first = db_.launch(queue_.claim());
    replace_settings({.key_concurrency = 2});
    EXPECT_TRUE(first.is_done());

    auto second = db_.launch(queue_.claim());
    db_.run(queue_.pause());
    replace_settings("a", {.concurrency = 3});
    EXPECT_FALSE(second.is_done());
    db_.run(queue_.resume());
    EXPECT_TRUE(second.is_done());
}

TEST_F(KeyLimit, LoweredLimitAppliesToJobsWithLapsedLeases)
{
    add("a", 3, 3);
    EXPECT_EQ(take(), "a1 a2 a3");
    replace_settings("a", {.concurrency = 1});
    db_.advance(31s);
    EXPECT_EQ(take(), "a1");
    EXPECT_EQ(take(), "");
}

TEST_F(KeyLimit, CanBeRaisedByMoreThanASlice)
{
    add("a", 700);
    replace_settings("a", {.concurrency = 600});
    EXPECT_EQ(take_all(), 600U);
}

TEST_F(KeyLimit, QueueSettingReachesMoreKeysThanOneSlice)
{
    std::vector<new_job> jobs;
    for (int index = 0; index != 3 * 520; ++index) {
        const std::string key = std::to_string(index / 3);
        const std::string payload = '"' + std::to_string(index) + '"';
        jobs.push_back({payload, {.concurrency = {.key = key, .limit = 3}}});
    }
    db_.run(queue_.enqueue_many(jobs));
    replace_settings({.key_concurrency = 1});
    EXPECT_EQ(take_all(), 520U);
    replace_settings({.key_concurrency = 2});
    EXPECT_EQ(take_all(), 2 * 520U);
}

TEST_F(KeyLimit, HoldsForAProgramThatClaimsWithItsOwnStatement)
{
    if (db_.storage().is_on_server()) {
        GTEST_SKIP() << "only the tables of a file are a shared format";
    }
    replace_settings({.concurrency = 4, .key_concurrency = 2});
    replace_settings("b", {.concurrency = 1});
    add("a", 4, 9);
    add("b", 4, 9);
    add_plain(1);
    const auto changed_by = [&](const char* statement) {
        const auto write = [&](transaction& tx) { return tx.sqlite().exec(statement); };
        return db_.run(db_.database().transaction(write));
    };
    const char* const claim_keyed_jobs =
        "UPDATE _honker_live SET state = 'processing', worker_id = 'other', attempts = 1,"
        " claim_expires_at = 1000 WHERE state <> 'processing' AND run_at <= 100 AND id < 9";
    EXPECT_EQ(changed_by(claim_keyed_jobs), 3);
    EXPECT_EQ(changed_by("DELETE FROM _honker_live WHERE id = 5"), 1);
    EXPECT_EQ(changed_by(claim_keyed_jobs), 1);
    replace_settings({.concurrency = 3, .key_concurrency = 2});
    EXPECT_EQ(take(), "") << "its jobs count towards the limit of the queue";
}

class QueueRate : public settings_fixture {};

TEST_F(QueueRate, IsSharedByAllProcessesAndChargesEveryClaim)
{
    replace_settings({.rate = paced(1, 10s, 3)});
    add_plain(6);
    support::manual_database other = db_.beside();
    job elsewhere = other.run(other.database().queue("q").claim());
    EXPECT_TRUE(other.run(elsewhere.snooze(1h)));

    EXPECT_EQ(served(), "p2 p3");
    db_.advance(9s);
    EXPECT_EQ(served(), "");
    db_.advance(1s);
    EXPECT_EQ(take(), "p4");
}

TEST_F(QueueRate, WakesAWaitingClaimWithTheNextPermit)
{
    replace_settings({.rate = paced(1, 250ms)});
    add_plain(2);
    EXPECT_EQ(take(), "p1");
    auto waiting = db_.launch(queue_.claim());
    db_.advance(240ms);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(20ms);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(QueueRate, KeepsItsBucketUnlessItChanges)
{
    replace_settings({.rate = paced(1, 1h, 2)});
    add_plain(6);
    EXPECT_EQ(take(), "p1 p2");
    replace_settings({.concurrency = 9, .rate = paced(1, 1h, 2)});
    EXPECT_EQ(take(), "");
    replace_settings({.rate = paced(1, 2h, 3)});
    EXPECT_EQ(take(), "p3 p4 p5");

    auto waiting = db_.launch(queue_.claim());
    EXPECT_FALSE(waiting.is_done());
    replace_settings({});
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(QueueRate, WorksWithTheLargestBurstAndRefusesALargerOne)
{
    constexpr std::int64_t largest = std::int64_t{100'000} * 31'557'600;
    for (const std::int64_t burst : {largest + 1, std::numeric_limits<std::int64_t>::max()}) {
        expect_refused("burst", [&] { replace_settings({.rate = paced(1, 1s, burst)}); });
        expect_refused("burst", [&] {
            return db_.database().rate_limit("r", paced(1, 1s, burst)).try_take();
        });
    }
    replace_settings({.rate = paced(1, 1s, largest)});
    add("a", 3);
    EXPECT_EQ(served(), "a1 a2 a3");
    const rate_limit limit = db_.database().rate_limit("r", paced(1, 1s, largest));
    EXPECT_TRUE(db_.run(limit.try_take()));
    EXPECT_TRUE(db_.run(limit.try_take()));
}

TEST_F(QueueRate, GoesOnAfterTheClockIsSetBack)
{
    const clock::wall_time true_time = db_.now();
    db_.clock().set_wall(true_time + std::chrono::years{1});
    replace_settings({.rate = paced(1, 10s)});
    add("a", 3);
    EXPECT_EQ(served(), "a1");
    db_.clock().set_wall(true_time);
    EXPECT_EQ(served(), "");
    db_.advance(10s);
    EXPECT_EQ(served(), "a2");
}

} // namespace
