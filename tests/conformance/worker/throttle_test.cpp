#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <SQLiteCpp/Database.h>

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

    /// The host "broken" fails.
    auto fetch()
    {
        return [this](job& held, page_request page) -> asio::awaitable<void> {
            host_log& log = hosts_[page.host];
            log.times.push_back(elapsed());
            log.ids.push_back(held.id());
            log.claims.push_back(claims_[held.id()]);
            if (page.host == "broken") {
                throw std::runtime_error("refused");
            }
            co_return;
        };
    }

    auto limited(const rate_limit_options& options)
    {
        const auto count_claim = [this](job& held, const page_request& page) {
            ++claims_[held.id()];
            return page.host;
        };
        return throttled(db_.database().rate_limit("hosts", options), count_claim, fetch());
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
    std::map<std::int64_t, std::int64_t> claims_; ///< by id; only `limited` counts them
};

TEST_F(Throttle, DelaysNoOtherKeyAndUsesNeitherAttemptsNorTheTimeLimit)
{
    add("a", 40, {.max_attempts = 1});
    add("b", 1, {.max_attempts = 1});
    auto run = start(limited(paced(1, 2s)), {.time_limit = 1s});
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    EXPECT_EQ(counts().held, 39);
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
    add("long", 40);
    auto run = start(limited(paced(1, 1s)));
    db_.pass(39s, 1s);
    EXPECT_THAT(hosts_["short"].claims, SizeIs(10));
    EXPECT_THAT(hosts_["long"].claims, SizeIs(40));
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

TEST_F(Throttle, MakesUpForALateClaimWithinItsBurst)
{
    add("a", 60);
    auto run = start(limited(paced(1000, 1s, 20)));
    db_.pass(40ms, 10ms);
    EXPECT_THAT(hosts_["a"].claims, SizeIs(60));
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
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

TEST_F(Throttle, PutsNewJobsBehindWaitingOnesWhateverTheirPriority)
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

TEST_F(Throttle, HoldsAfterAllWorkersWereDown)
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
    EXPECT_THAT(hosts_["a"].claims, Each(Le(2)));
    EXPECT_EQ(shortest_gap("a"), 2000);
    stop(second);
}

TEST_F(Throttle, SharesItsPermitsAndListsWithOtherProcesses)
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

TEST_F(Throttle, AllJobsShareOneLimitIfThereIsNoKey)
{
    add("a", 1);
    add("b", 1);
    const rate_limit limit = db_.database().rate_limit("all", paced(1, 2s));
    const auto handler = throttled(limit, fetch());
    EXPECT_EQ(db_.run(drain(queue_, handler)), (drain_counts{.finished = 1, .held = 1}));
    EXPECT_FALSE(db_.run(limit.try_take()));
}

TEST_F(Throttle, TakesAPermitPerAttemptAndWaitingUsesNoAttempt)
{
    add("broken", 1, {.max_attempts = 3});
    auto run = start_retrying(limited(paced(1, 5s)));
    db_.pass(20s, 1s);
    EXPECT_THAT(hosts_["broken"].times, ElementsAre(0, 5000, 10'000));
    EXPECT_EQ(state_of(hosts_["broken"].ids.at(0)), "dead: refused");
    stop(run);
}

TEST_F(Throttle, LeavesNoGapForACancelledBacklog)
{
    add("a", 100);
    auto run = start(limited(paced(2, 1s)));
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 99);
    add("a", 2);
    db_.pass(2s, 500ms);
    add("a", 1);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 500, 1000, 2000));
    EXPECT_EQ(hosts_["a"].claims.back(), 1) << "the empty list is gone";
    stop(run);
}

TEST_F(Throttle, AppliesAHigherRateToWaitingJobsAtOnce)
{
    add("a", 4);
    db_.run(drain(queue_, limited(paced(1, 1h))));
    const auto pass_on = [](job& /*held*/, const auto& next) { return next(); };
    const auto faster = handlers(otherwise(around(pass_on, limited(paced(1, 1s)))));
    EXPECT_EQ(db_.run(drain(queue_, faster)), drain_counts{.finished = 1});
    auto run = start(faster);
    db_.pass(2s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 0, 1000, 2000));
    stop(run);
}

TEST_F(Throttle, SpeedsUpJobsThatASlowerWorkerHasLeftWaiting)
{
    const auto wait_at_gate = [this](job& /*held*/) { return gate_.pass(); };
    const auto host = [](job& /*held*/) { return "a"; };
    enqueue();
    auto run =
        start(throttled(db_.database().rate_limit("hosts", paced(1, 1s)), host, wait_at_gate),
              {.concurrency = 1});
    add("a", 2);
    EXPECT_EQ(db_.run(drain(queue_, limited(paced(1, 1h)))).held, 1);
    gate_.open();
    db_.pass(30s, 10s);
    EXPECT_EQ(live_jobs(), 0);
    stop(run);
}

TEST_F(Throttle, AppliesALowerRateAfterOneMoreClaim)
{
    add("a", 4);
    db_.run(drain(queue_, limited(paced(1, 1s))));
    auto run = start(limited(paced(1, 5s)));
    db_.pass(11s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 1000, 6000, 11'000));
    EXPECT_THAT(hosts_["a"].claims, ElementsAre(1, 2, 3, 2));
    stop(run);
}

TEST_F(Throttle, KeepsThePlaceOfAJobWhosePermitAnotherProgramHasTaken)
{
    add("a", 3);
    const auto handler = limited(paced(1, 2s));
    db_.run(drain(queue_, handler));
    db_.advance(2s);
    EXPECT_TRUE(db_.run(db_.database().rate_limit("hosts/a", paced(1, 2s)).try_take()));
    auto run = start(handler);
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 4000, 6000));
    EXPECT_TRUE(std::ranges::is_sorted(hosts_["a"].ids));
    stop(run);
}

TEST_F(Throttle, WaitsInItsSlotForAPermitThatIsSlightlyLate)
{
    add("a", 2);
    const auto handler = limited(paced(1, 2s));
    db_.run(drain(queue_, handler));
    db_.advance(2s);
    EXPECT_TRUE(db_.run(db_.database().rate_limit("hosts/a", paced(1, 2s)).try_take()));
    db_.advance(1980ms);
    auto run = start(handler);
    db_.advance(20ms);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 4000));
    EXPECT_THAT(hosts_["a"].claims, ElementsAre(1, 2));
    stop(run);
}

TEST_F(Throttle, HoldsAJobWithoutUsingItsKeySlotAndSaysWhy)
{
    const enqueue_options keyed{.concurrency = {.key = "tenant"}};
    add("a", 1, keyed);
    const std::int64_t id = enqueue(R"({"host":"a"})", keyed);
    add("b", 1, keyed);
    EXPECT_THAT(info_of(id).holds, ElementsAre(job_hold{hold_reason::concurrency_key, "tenant"}));

    auto run = start(limited(paced(1, 2s)));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    const job_hold by_limit{hold_reason::rate_limit, "hosts/a"};
    EXPECT_THAT(info_of(id).holds, ElementsAre(by_limit));
    EXPECT_EQ(info_of(id).run_at, support::at(100));
    EXPECT_EQ(info_of(id).attempts, 0);
    EXPECT_EQ(counts().held, 1);
    EXPECT_EQ(db_.run(queue_.next_due()), support::at(102));

    db_.run(queue_.pause());
    db_.pass(5s, 1s);
    EXPECT_THAT(info_of(id).holds, ElementsAre(job_hold{hold_reason::pause}, by_limit));
    db_.run(queue_.resume());
    db_.settle();
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 5000));
    stop(run);
}

TEST_F(Throttle, LetsWaitingJobsBeChangedAndExpire)
{
    add("a", 1);
    const std::int64_t delayed = enqueue(R"({"host":"a"})");
    const std::int64_t expiring = enqueue(R"({"host":"a"})", {.expires_in = 1s});
    const std::int64_t changed = enqueue(R"({"host":"a"})");
    const auto handler = limited(paced(1, 20s));
    db_.run(drain(queue_, handler));
    EXPECT_TRUE(db_.run(queue_.change(delayed, {.due = 1h})));
    EXPECT_TRUE(db_.run(queue_.change(changed, {.priority = 5})));
    EXPECT_NE(info_of(delayed).state, job_state::held);
    EXPECT_EQ(info_of(changed).state, job_state::held);

    db_.advance(20s);
    EXPECT_EQ(db_.run(drain(queue_, handler)), drain_counts{.finished = 1});
    EXPECT_EQ(hosts_["a"].ids.back(), changed);
    EXPECT_EQ(db_.run(queue_.dead_letters().find(expiring)).value().run_at, support::at(100));
}

TEST_F(Throttle, GoesOnAfterTheClockIsSetBack)
{
    db_.advance(1h);
    add("a", 3);
    const auto handler = limited(paced(1, 2s));
    db_.run(drain(queue_, handler));
    db_.clock().set_wall(support::at(100));
    auto run = start(handler);
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(3'600'000, 2000, 4000));
    stop(run);
}

TEST_F(Throttle, JobThatHasFallenDueGoesOnAfterTheClockIsSetBack)
{
    add("a", 2, {.due = 1h});
    if (db_.database().engine() == engine_kind::sqlite) {
        // A full disk leaves a delay without its exact time, and so do other programs.
        SQLite::Database file(db_.path().string(), SQLite::OPEN_READWRITE);
        file.exec("DELETE FROM _skein_jobs");
    }
    db_.advance(1h);
    const auto handler = limited(paced(1, 2s));
    db_.run(drain(queue_, handler));
    db_.clock().set_wall(support::at(100));
    auto run = start(handler);
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(3'600'000, 2000));
    stop(run);
}

TEST_F(Throttle, NestedThrottlesMakeProgressWhileBothHaveWaitingLists)
{
    add("a", 4);
    add("b", 4);
    const rate_limit all = db_.database().rate_limit("all", paced(1, 1s));
    auto run = start(throttled(db_.database().rate_limit("hosts", paced(1, 2s)),
                               &page_request::host, throttled(all, fetch())),
                     {.concurrency = 1});
    db_.pass(20s, 1s);
    EXPECT_EQ(live_jobs(), 0);
    stop(run);
}

TEST_F(Throttle, LetsGroupsThatShareALimitTakeTurns)
{
    const transport letters = db_.database().transport();
    for (int group = 0; group != 20; ++group) {
        db_.run(letters.publish(std::to_string(group), "1"));
    }
    const auto count_claim = [this](message& held) {
        ++claims_[held.seq()];
        return "all";
    };
    const auto deliver = [this](message& held) -> asio::awaitable<void> {
        hosts_["all"].claims.push_back(claims_[held.seq()]);
        co_return;
    };
    const rate_limit limit = db_.database().rate_limit("mail", paced(1, 1s));
    const message_worker_options once{
        .failures = {.destination = to_group{"failed"}, .max_attempts = 1}};
    auto run = db_.launch(skein::run(letters, throttled(limit, count_claim, deliver), once));
    db_.pass(19 * 1001ms, 1001ms);
    EXPECT_THAT(hosts_["all"].claims, SizeIs(20));
    EXPECT_THAT(hosts_["all"].claims, Each(Le(2)));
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
    EXPECT_EQ(drain_with("member", &ping_call::host), (drain_counts{.finished = 3, .held = 1}));
    EXPECT_EQ(drain_with("function", host_of), (drain_counts{.finished = 3, .held = 1}));
    EXPECT_EQ(drain_with("method", &ping_call::domain), (drain_counts{.finished = 2, .held = 2}));
    EXPECT_EQ(drain_with("of_job", &job::queue), (drain_counts{.finished = 1, .held = 3}));
}

TEST_F(Throttle, TakesLongKeysOfAnyBytes)
{
    const std::string key = std::string("\0\xff 1/2 ", 7) + std::string(950, 'k');
    const auto odd_key = [&key](job& /*held*/) { return key; };
    add("a", 3);
    auto run = start(throttled(db_.database().rate_limit("hosts", paced(1, 2s)), odd_key, fetch()));
    db_.pass(4s, 1s);
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 2000, 4000));
    stop(run);
}

TEST_F(Throttle, SurvivesTheLongestPeriods)
{
    add("a", 8);
    add("b", 8);
    EXPECT_EQ(db_.run(drain(queue_, limited(paced(1, duration::max())))),
              (drain_counts{.finished = 2, .held = 14}));
    add("c", 8);
    EXPECT_EQ(db_.run(drain(queue_, limited(fixed_window(1, 24h * 32)))),
              (drain_counts{.finished = 3, .held = 7})); // the new limit has a permit for each host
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
    EXPECT_EQ(db_.run(drain(queue_, handler)), (drain_counts{.finished = 3, .held = 1}));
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
    db_.pass(3002ms, 1501ms); // a message is still parked at the very end of its delay
    EXPECT_THAT(hosts_["a"].times, ElementsAre(0, 1501, 3002));
    EXPECT_THAT(hosts_["a"].ids, ElementsAre(1, 2, 3));
    EXPECT_THAT(hosts_["b"].times, ElementsAre(0));
    stop(run);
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
