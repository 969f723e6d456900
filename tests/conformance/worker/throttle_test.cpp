#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::testing::drain;
using skein::testing::drain_counts;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Le;
using ::testing::SizeIs;

struct page_request {
    std::string host;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(page_request, host)

struct hook_call {
    static constexpr job_kind kind{.name = "hook", .max_attempts = 1};
    std::string host;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(hook_call, host)

struct addressed {
    std::string host;

    [[nodiscard]] std::string domain() const { return host.substr(host.find('.') + 1); }
};

struct ping_call : addressed {
    static constexpr job_kind kind{.name = "ping"};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ping_call, host)

class Throttle : public conformance::worker_fixture {
protected:
    /// The calls of the handler for one host, in order.
    struct host_log {
        std::vector<std::int64_t> times; ///< milliseconds since the test began
        std::vector<std::int64_t> ids;
        std::vector<std::int64_t> claims;
    };

    void add(const std::string& host, std::size_t count, const enqueue_options& options = {})
    {
        const std::vector<new_job> jobs(count, new_job(page_request{host}, options));
        db_.run(queue_.enqueue_many(jobs));
    }

    std::int64_t elapsed() const
    {
        return std::chrono::floor<std::chrono::milliseconds>(db_.now() - support::at(100)).count();
    }

    /// The host "slow" waits at the gate, and "broken" fails.
    auto fetch()
    {
        return [this](job& held, page_request page) -> asio::awaitable<void> {
            host_log& log = hosts_[page.host];
            log.times.push_back(elapsed());
            log.ids.push_back(held.id());
            log.claims.push_back(held.attempt());
            if (page.host == "slow") {
                co_await gate_.pass();
            } else if (page.host == "broken") {
                throw std::runtime_error("refused");
            }
        };
    }

    auto limited(const rate_limit_options& options)
    {
        return throttled(db_.database().rate_limit("hosts", options), &page_request::host, fetch());
    }

    std::int64_t shortest_gap(const std::string& host)
    {
        const std::vector<std::int64_t>& times = hosts_[host].times;
        std::int64_t shortest = elapsed();
        for (std::size_t index = 1; index < times.size(); ++index) {
            shortest = std::min(shortest, times[index] - times[index - 1]);
        }
        return shortest;
    }

    std::map<std::string, host_log> hosts_;
};

TEST_F(Throttle, OfOneHostDelaysNoOtherAndUsesNeitherAttemptsNorTheTimeLimit)
{
    add("a", 40, {.max_attempts = 1});
    add("b", 1, {.max_attempts = 1});
    auto run = start(limited(paced(1, 2s)), {.time_limit = 1s});
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    EXPECT_EQ(counts().scheduled, 39);
    db_.pass(78s, 1s);
    EXPECT_THAT(hosts_["a"].times, SizeIs(40));
    EXPECT_EQ(shortest_gap("a"), 2000);
    EXPECT_EQ(live_jobs(), 0);
    EXPECT_THAT(db_.warnings(), IsEmpty());
    stop(run);
}

TEST_F(Throttle, ClaimsEachJobTwiceHoweverLongTheBacklog)
{
    add("short", 10);
    add("long", 120);
    auto run = start(limited(paced(1, 1s)));
    db_.pass(119s, 1s);
    EXPECT_THAT(hosts_["short"].claims, SizeIs(10));
    EXPECT_THAT(hosts_["long"].claims, SizeIs(120));
    EXPECT_THAT(hosts_["short"].claims, Each(Le(2)));
    EXPECT_THAT(hosts_["long"].claims, Each(Le(2)));
    stop(run);
}

TEST_F(Throttle, ReachesARateAboveOneASecondForManyKeysWithOneSlot)
{
    for (const char* host : {"a", "b", "c"}) {
        add(host, 15);
    }
    auto run = start(limited(paced(5, 1s)), {.concurrency = 1});
    db_.pass(2800ms, 100ms);
    for (const char* host : {"a", "b", "c"}) {
        EXPECT_THAT(hosts_[host].claims, SizeIs(15)) << host;
        EXPECT_THAT(hosts_[host].claims, Each(Le(2))) << host;
        EXPECT_EQ(shortest_gap(host), 200) << host;
    }
    stop(run);
}

TEST_F(Throttle, KeepsTheFractionOfASecondInASlowRate)
{
    add("a", 4);
    auto run = start(limited(paced(2, 3s)));
    db_.pass(5s, 500ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 1500, 3000, 4500));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    stop(run);
}

TEST_F(Throttle, LetsABurstRunAtOnce)
{
    add("a", 5);
    auto run = start(limited(paced(1, 2s, 3)));
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 0, 0, 2000, 4000));
    stop(run);
}

TEST_F(Throttle, FillsEachFixedWindow)
{
    db_.advance(7s);
    add("a", 7);
    auto run = start(limited(fixed_window(3, 10s)));
    db_.pass(13s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(7000, 7000, 7000, 10'000, 10'000, 10'000, 20'000));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    stop(run);
}

TEST_F(Throttle, PutsNewJobsBehindPostponedOnesWhateverTheirPriority)
{
    add("a", 3);
    auto run = start(limited(paced(1, 2s)), {.concurrency = 1});
    for (int round = 0; round != 3; ++round) {
        add("a", 1, {.due = 2s, .priority = 9}); // claimed first, just when a permit is free
        db_.pass(2s, 1s);
    }
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].ids, SizeIs(6));
    EXPECT_TRUE(std::ranges::is_sorted(hosts_["a"].ids));
    stop(run);
}

TEST_F(Throttle, HoldsWhenManyTurnsAreOverdue)
{
    add("a", 30);
    auto first = start(limited(paced(1, 2s)));
    stop(first);
    db_.advance(40s);
    add("b", 1);
    auto second = start(limited(paced(1, 2s)));
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 40'000));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(40'000));
    db_.pass(56s, 1s);
    EXPECT_THAT(hosts_["a"].claims, SizeIs(30));
    // On a server, a job may miss its permit before the winner has renewed the lifeline. It then
    // starts a new line, and the jobs whose turns collide are claimed once more.
    const int max_claims = support::tested_engine() == engine_kind::postgres ? 4 : 3;
    EXPECT_THAT(hosts_["a"].claims, Each(Le(max_claims)));
    EXPECT_EQ(shortest_gap("a"), 2000);
    stop(second);
}

TEST_F(Throttle, ReachesAFastRateRightAfterAnOutage)
{
    add("a", 40);
    auto first = start(limited(paced(5, 1s)));
    stop(first);
    db_.advance(3s);
    auto second = start(limited(paced(5, 1s)));
    db_.pass(800ms, 100ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 3000, 3200, 3400, 3600, 3800));
    db_.pass(9s, 100ms);
    EXPECT_THAT(hosts_["a"].claims, SizeIs(40));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(4)));
    EXPECT_EQ(shortest_gap("a"), 200);
    stop(second);
}

TEST_F(Throttle, SharesItsPermitsAndTurnsWithOtherProcesses)
{
    support::manual_database other = db_.beside();
    const auto theirs =
        throttled(other.database().rate_limit("hosts", paced(1, 2s)), &page_request::host, fetch());
    add("a", 2);
    db_.run(drain(queue_, limited(paced(1, 2s))));
    add("a", 2);
    for (int round = 0; round != 4; ++round) {
        other.run(drain(other.database().queue("q"), theirs));
        db_.run(drain(queue_, limited(paced(1, 2s))));
        db_.advance(2s);
    }
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 2000, 4000, 6000));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
}

TEST_F(Throttle, UsesThePermitsOfTheLimitThatIsNamedAfterTheKey)
{
    EXPECT_TRUE(db_.run(db_.database().rate_limit("hosts/a", paced(1, 4s)).try_take()));
    add("a", 1);
    auto run = start(limited(paced(1, 4s)));
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(4000));
    stop(run);
}

TEST_F(Throttle, WithoutAKeyHasOneLimitForAllJobs)
{
    add("a", 1);
    add("b", 1);
    const rate_limit limit = db_.database().rate_limit("all", paced(1, 2s));
    const auto handler = throttled(limit, fetch());
    EXPECT_EQ(db_.run(drain(queue_, handler)), (drain_counts{.finished = 1, .snoozed = 1}));
    EXPECT_FALSE(db_.run(limit.try_take()));
}

TEST_F(Throttle, TakesAPermitForEachAttemptAndCountsOnlyThose)
{
    add("broken", 1, {.max_attempts = 3});
    auto run = start_retrying(limited(paced(1, 5s)));
    db_.pass(20s, 1s);
    EXPECT_THAT(hosts_["broken"].times, ElementsAre(0, 5000, 10'000));
    EXPECT_EQ(state_of(hosts_["broken"].ids.at(0)), "dead: refused");
    stop(run);
}

TEST_F(Throttle, NeverExceedsTheConcurrencyAndGivesBackWhatFindsNoSlot)
{
    add("a", 2);
    auto run = start(limited(paced(2, 1s)), {.concurrency = 1});
    add("slow", 1);
    EXPECT_EQ(gate_.waiting(), 1) << "the job that waits for its turn has left the slot";
    db_.pass(1s, 500ms);
    EXPECT_EQ(counts().processing, 2);
    db_.advance(500ms);
    EXPECT_EQ(counts().pending, 1);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0));
    gate_.open();
    db_.settle();
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 1500));
    stop(run);
}

TEST_F(Throttle, QueuesAJobWhoseSlotAWaitingJobHasTaken)
{
    const auto second_waits = [this](job& held) -> asio::awaitable<void> {
        hosts_["a"].ids.push_back(held.id());
        if (hosts_["a"].ids.size() > 1) {
            co_await gate_.pass();
        }
    };
    const auto payload_text = [](std::string_view payload) { return payload; };
    add("a", 2);
    auto run = start(
        throttled(db_.database().rate_limit("hosts", paced(2, 1s)), payload_text, second_waits),
        {.concurrency = 1});
    db_.advance(500ms);
    add("b", 1);
    EXPECT_EQ(gate_.waiting(), 1);
    gate_.open();
    db_.settle();
    EXPECT_EQ(live_jobs(), 0);
    stop(run);
}

TEST_F(Throttle, GivesWaitingJobsBackAtAStopWithoutCountingTheAttempt)
{
    add("a", 2);
    const std::int64_t id = enqueue(R"({"host":"a"})", {.max_attempts = 2});
    auto first = start(limited(paced(5, 1s)));
    EXPECT_EQ(counts().processing, 2);
    stop(first);
    EXPECT_EQ(counts().pending, 2);
    EXPECT_EQ(info_of(id).max_attempts - info_of(id).attempts, 2);
    auto second = start(limited(paced(5, 1s)));
    db_.pass(400ms, 200ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 200, 400));
    stop(second);
}

TEST_F(Throttle, LeasesNoMoreLastAttemptsThanItHasSlotsAndStillReachesItsRate)
{
    add("a", 31, {.max_attempts = 1});
    add("b", 1, {.max_attempts = 1});
    auto run = start(limited(paced(10, 1s)), {.concurrency = 2});
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    for (int step = 0; step != 39; ++step) {
        EXPECT_LE(counts().processing, 2) << step;
        db_.advance(100ms);
    }
    EXPECT_THAT(hosts_["a"].claims, SizeIs(31));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    EXPECT_EQ(shortest_gap("a"), 100);
    stop(run);
}

TEST_F(Throttle, DoesNotLeaseALastAttemptBeforeItsTurn)
{
    db_.advance(300ms);
    add("a", 3, {.max_attempts = 1});
    auto run = start(limited(paced(1, 2s)));
    for (int step = 0; step != 47; ++step) {
        EXPECT_EQ(counts().processing, 0) << step;
        db_.advance(100ms);
    }
    EXPECT_THAT(hosts_["a"].times, ElementsAre(300, 3000, 5000));
    stop(run);
}

TEST_F(Throttle, DoesNotLeaseTheLastAttemptOfAMessageBeforeItsTurn)
{
    const transport letters = db_.database().transport();
    db_.run(letters.publish("a", "1"));
    db_.run(letters.publish("b", "2"));
    const auto deliver = [this](message& /*held*/) -> asio::awaitable<void> {
        hosts_["all"].times.push_back(elapsed());
        co_return;
    };
    const auto handler = throttled(db_.database().rate_limit("all", paced(2, 1s)), deliver);
    const message_worker_options once{
        .failures = {.destination = to_group{"failed"}, .max_attempts = 1}};
    auto run = db_.launch(skein::run(letters, handler, once));
    db_.settle();
    EXPECT_EQ(db_.run(letters.counts()).in_flight, 0);
    db_.advance(501ms); // a message is still parked at the very end of its delay
    EXPECT_THAT(hosts_["all"].times, ElementsAre(0, 501));
    stop(run);
}

TEST_F(Throttle, GivesWaitingJobsBackBeforeACrashSuspectRuns)
{
    enqueue(R"({"host":"slow"})", {.max_attempts = 2});
    static_cast<void>(db_.run(queue_.claim({.visibility = 10s})).detach());
    db_.advance(9500ms);
    add("a", 30);
    auto run = start(limited(paced(10, 1s)));
    db_.pass(1500ms, 100ms);
    EXPECT_EQ(gate_.waiting(), 1);
    EXPECT_EQ(counts().processing, 1);
    gate_.open();
    stop(run);
}

TEST_F(Throttle, GivesNewTurnsToJobsThatAreMadeDueBehindACancelledBacklog)
{
    add("a", 100);
    auto run = start(limited(paced(1, 2s)));
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 99);
    const std::vector<std::int64_t> ids{enqueue(R"({"host":"a"})"), enqueue(R"({"host":"a"})")};
    db_.pass(9s, 1s);
    for (const std::int64_t id : ids) {
        db_.run(queue_.change(id, {.due = 0s}));
        db_.settle();
    }
    db_.pass(2s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 9000, 11'000));
    stop(run);
}

TEST_F(Throttle, DoesNotPutAJobThatMissesItsTurnBehindACancelledBacklog)
{
    add("a", 2, {.priority = 1});
    const std::vector<new_job> backlog(100, new_job(page_request{"a"}));
    const auto enqueued = db_.run(queue_.enqueue_many(backlog));
    const auto handler = limited(paced(1, 2s));
    db_.run(drain(queue_, handler));
    for (const enqueued_job& added : enqueued) {
        db_.run(queue_.cancel(added.id));
    }
    db_.advance(10s);
    EXPECT_TRUE(db_.run(db_.database().rate_limit("hosts/a", paced(1, 2s)).try_take()));
    auto run = start(handler);
    db_.pass(2s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 12'000));
    stop(run);
}

TEST_F(Throttle, TakesItsKeyFromABaseOfThePayloadOrFromAMemberFunction)
{
    const auto answer = [](ping_call /*call*/) -> asio::awaitable<void> { co_return; };
    const auto drain_with = [&](const char* name, auto key) -> drain_counts {
        for (const char* host : {"a.org", "b.org", "b.org", "c.net"}) {
            const ping_call call{{host}};
            db_.run(queue_.enqueue(call));
        }
        const rate_limit limit = db_.database().rate_limit(name, paced(1, 2s));
        return db_.run(drain(queue_, handlers(throttled(limit, key, answer))));
    };
    const auto host_of = [](const addressed& target) { return target.host; };
    EXPECT_EQ(drain_with("member", &ping_call::host), (drain_counts{.finished = 3, .snoozed = 1}));
    EXPECT_EQ(drain_with("function", host_of), (drain_counts{.finished = 3, .snoozed = 1}));
    EXPECT_EQ(drain_with("method", &ping_call::domain),
              (drain_counts{.finished = 2, .snoozed = 2}));
    EXPECT_EQ(drain_with("of_job", &job::queue), (drain_counts{.finished = 1, .snoozed = 3}));
}

TEST_F(Throttle, ForgetsTheTurnsOfACancelledBacklog)
{
    add("a", 100);
    auto run = start(limited(paced(1, 2s)));
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 99);
    db_.pass(9s, 1s);
    add("a", 2);
    db_.pass(2s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 9000, 11'000));
    stop(run);
}

TEST_F(Throttle, KeepsTurnsThroughPruningAndLeavesNoRowOfAnIdleKey)
{
    add("a", 3);
    const auto handler = limited(paced(1, 2s));
    for (int round = 0; round != 3; ++round) {
        EXPECT_EQ(db_.run(drain(queue_, handler)).finished, 1);
        db_.advance(2s);
        db_.run(db_.database().prune_rate_limits(0s));
    }
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    db_.advance(10s);
    db_.run(db_.database().prune_rate_limits(0s));
    db_.advance(24h * 365);
    EXPECT_EQ(db_.run(db_.database().prune_rate_limits(0s)), 0);
}

TEST_F(Throttle, ListsItsLimitsInTheInventoryButNotItsTurns)
{
    add("a", 1100);
    add("b", 1);
    auto run = start(limited(paced(1, 2s)), {.concurrency = 100});
    stop(run);
    const inventory contents = db_.run(db_.database().inspect());
    ASSERT_THAT(contents.rate_limits, SizeIs(2));
    EXPECT_EQ(contents.rate_limits[0].name, "hosts/a");
    EXPECT_EQ(contents.rate_limits[1].name, "hosts/b");
}

TEST_F(Throttle, TakesLongKeysOfAnyBytes)
{
    const std::string key = std::string("\0\xff 1/2 ", 7) + std::string(950, 'k');
    const auto odd_key = [&key](job& /*held*/) { return key; };
    add("a", 3);
    auto run = start(throttled(db_.database().rate_limit("hosts", paced(1, 2s)), odd_key, fetch()));
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 2000, 4000));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    stop(run);
}

TEST_F(Throttle, SurvivesTheLongestPeriods)
{
    add("a", 8);
    add("b", 8);
    EXPECT_EQ(db_.run(drain(queue_, limited(paced(1, duration::max())))),
              (drain_counts{.finished = 2, .snoozed = 14}));
    add("c", 8);
    EXPECT_EQ(db_.run(drain(queue_, limited(fixed_window(1, 1e12s)))),
              (drain_counts{.finished = 1, .snoozed = 7}));
}

TEST_F(Throttle, MakesADeadLetterOfAPayloadWithoutAKey)
{
    const std::int64_t id = enqueue("7");
    db_.run(drain(queue_, limited(paced(1, 2s))));
    EXPECT_THAT(state_of(id), HasSubstr("dead: the payload cannot be decoded"));
}

TEST_F(Throttle, SnoozesAndWarnsWhileTheDatabaseOfTheLimitFails)
{
    support::manual_database other;
    const rate_limit limit = other.database().rate_limit("hosts", paced(1, 2s));
    other.run(other.database().close());
    add("a", 1, {.max_attempts = 1});
    auto drained = db_.launch(drain(queue_, throttled(limit, fetch())));
    other.settle();
    db_.settle();
    EXPECT_EQ(drained.result(), drain_counts{.snoozed = 1});
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("no permit of 'hosts'")));
}

TEST_F(Throttle, WorksForOneKindAmongOthers)
{
    const page_request page{"a"};
    for (const char* kind : {"limited", "limited", "free", "free"}) {
        enqueue(of_kind(kind, page));
    }
    const auto unlimited = fetch();
    const auto handler = handlers(on("limited", limited(paced(1, 2s))), on("free", unlimited));
    EXPECT_EQ(db_.run(drain(queue_, handler)), (drain_counts{.finished = 3, .snoozed = 1}));
}

TEST_F(Throttle, TakesItsKindFromATypedHandlerWhichMayBeAPlainFunction)
{
    const hook_call call{"a"};
    db_.run(queue_.enqueue(call));
    db_.run(queue_.enqueue(call));
    const auto deliver = [this](const hook_call& hook) {
        hosts_[hook.host].times.push_back(elapsed());
    };
    auto run =
        start(handlers(throttled(db_.database().rate_limit("hosts", paced(1, 2s)), &hook_call::host,
                                 blocking(db_.context().get_executor(), deliver))));
    db_.pass(2s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 2000));
    stop(run);
}

TEST_F(Throttle, HonoursARequestToStopAJobThatWaitsForItsTurn)
{
    add("a", 1);
    auto run = start(limited(paced(1, 1400ms)));
    db_.advance(500ms);
    const std::int64_t id = enqueue(R"({"host":"a"})");
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    db_.pass(1500ms, 100ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0));
    EXPECT_EQ(state_of(id), "dead: the job was asked to stop");
    stop(run);
}

TEST_F(Throttle, KeepsTheOrderOfAGroupOfMessages)
{
    const transport letters = db_.database().transport();
    for (const char* payload : {"1", "2", "3"}) {
        db_.run(letters.publish("a", payload));
    }
    db_.run(letters.publish("b", "4"));
    const auto group_of = [](message& held) { return held.group(); };
    const auto deliver = [this](message& held, int number) -> asio::awaitable<void> {
        host_log& log = hosts_[std::string(held.group())];
        log.times.push_back(elapsed());
        log.ids.push_back(number);
        co_return;
    };
    const rate_limit limit = db_.database().rate_limit("groups", paced(2, 3s));
    auto run = db_.launch(skein::run(letters, throttled(limit, group_of, deliver)));
    db_.pass(3s, 500ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 1500, 3000));
    EXPECT_THAT(hosts_["a"].ids, ElementsAre(1, 2, 3));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    stop(run);
}

TEST_F(Throttle, MakesADrainSnoozeEvenForAFractionOfASecond)
{
    add("a", 2);
    const auto handler = limited(paced(5, 1s));
    EXPECT_EQ(db_.run(drain(queue_, handler)), (drain_counts{.finished = 1, .snoozed = 1}));
    db_.advance(1s);
    EXPECT_EQ(db_.run(drain(queue_, handler)), drain_counts{.finished = 1});
}

class PermitInADrain : public conformance::worker_fixture {
protected:
    const rate_limit limit_ = db_.database().rate_limit("r", paced(1, 5s));
};

TEST_F(PermitInADrain, AdvancesTheClockInsteadOfWaitingForIt)
{
    const auto handler = [this](job& /*held*/) -> asio::awaitable<void> {
        co_await limit_.take();
        co_await limit_.take();
    };
    const auto began = db_.now();
    enqueue();
    enqueue();
    EXPECT_EQ(db_.run(drain(queue_, handler, {.concurrency = 2})), drain_counts{.finished = 2});
    EXPECT_EQ(db_.now() - began, 15s);

    auto wait = db_.launch(limit_.take());
    EXPECT_FALSE(wait.is_done()) << "after the drain it waits again";
}

TEST_F(PermitInADrain, MayComeLaterThanTheLeaseWouldLapse)
{
    const rate_limit daily = db_.database().rate_limit("daily", paced(1, 24h));
    const auto handler = [&daily](job& /*held*/) { return daily.take(); };
    enqueue();
    enqueue();
    EXPECT_EQ(db_.run(drain(queue_, handler)), drain_counts{.finished = 2});
}

TEST_F(PermitInADrain, IsRefusedAtOnceIfItWouldComeTooLate)
{
    EXPECT_TRUE(db_.run(limit_.try_take()));
    const auto handler = [this](double seconds) -> asio::awaitable<void> {
        const bool is_taken = co_await limit_.take_within(duration(seconds));
        EXPECT_EQ(is_taken, seconds == 5);
    };
    enqueue("4");
    enqueue("5");
    EXPECT_EQ(db_.run(drain(queue_, handler)), drain_counts{.finished = 2});
}

} // namespace
