// What a claim loop shares with `run`: crash suspects, the check of leases, and the log.

#include "conformance/queue_fixture.hpp"
#include "support/gate.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class LoopAfterACrash : public conformance::queue_fixture {
protected:
    /// Leaves jobs with one attempt, as a process does that has died with them.
    void enqueue_suspects(std::size_t count)
    {
        for (std::size_t number = 1; number <= count; ++number) {
            enqueue(std::to_string(number), {.max_attempts = 2});
        }
        for (job& claimed : db_.run(queue_.claim_many(count, {.visibility = 10s}))) {
            std::ignore = claimed.detach();
        }
        db_.advance(11s);
    }

    /// Jobs with the payload 0 end at once, and the others wait at the gate.
    asio::awaitable<void> loop(std::stop_token stop)
    {
        while (auto held = co_await until(stop, queue_.claim())) {
            seen_.emplace_back(held->payload());
            if (held->payload() != "0") {
                co_await gate_.pass();
            }
            held->ack();
        }
    }

    std::vector<std::string> seen_;
    support::gate gate_{db_.context()};
};

TEST_F(LoopAfterACrash, HoldsOneSuspectAtATimeAndGoesOnWithOtherJobs)
{
    enqueue_suspects(3);
    enqueue("0");
    std::stop_source stopper;
    std::vector<support::operation<void>> loops;
    while (loops.size() != 8) {
        loops.push_back(db_.start(loop(stopper.get_token())));
    }
    db_.pass(5s, 1s);
    EXPECT_THAT(seen_, ::testing::UnorderedElementsAre("1", "0"));
    EXPECT_EQ(info_of(2).attempts, 1) << "it was not leased even briefly";

    gate_.open();
    db_.pass(3s, 1s);
    EXPECT_THAT(seen_, SizeIs(4));
    EXPECT_EQ(live_jobs() + counts().dead, 0U);
    stopper.request_stop();
    db_.settle();
}

TEST_F(LoopAfterACrash, FindsTheNextSuspectRightAfterAnAckThatItDoesNotAwait)
{
    enqueue_suspects(3);
    const auto drain = [](queue source) -> asio::awaitable<int> {
        int count = 0;
        while (auto held = co_await source.try_claim()) {
            held->ack();
            ++count;
        }
        co_return count;
    };
    EXPECT_EQ(db_.run(drain(queue_)), 3);
}

TEST_F(LoopAfterACrash, EndsABulkClaimWithItsFirstSuspect)
{
    enqueue_suspects(3);
    const std::vector<job> claimed = db_.run(queue_.claim_many(3));
    EXPECT_THAT(claimed, SizeIs(1));
    EXPECT_TRUE(is_empty());
}

TEST_F(LoopAfterACrash, SharesTheGateWithARunAndAChoiceOfQueues)
{
    enqueue_suspects(2);
    const queue_choice choice({db_.database().queue("other"), queue_});
    job held = db_.run(choice.claim());
    std::stop_source stopper;
    const auto handler = [this](job& next) -> asio::awaitable<void> {
        seen_.emplace_back(next.payload());
        co_return;
    };
    const auto worker = db_.launch(run(queue_, handler, stopper.get_token()));
    db_.pass(3s, 1s);
    EXPECT_THAT(seen_, IsEmpty());
    held.ack();
    db_.pass(2s, 1s);
    EXPECT_THAT(seen_, ElementsAre("2"));
    stopper.request_stop();
    db_.settle();
}

TEST_F(LoopAfterACrash, KeepsTheLengthOfItsLease)
{
    enqueue_suspects(1);
    const job held = claim();
    EXPECT_EQ(held.leased_until() - held.claimed_at(), 300s);
}

TEST_F(LoopAfterACrash, TakesAllSuspectsIfItNamesTheLease)
{
    enqueue_suspects(4);
    const std::vector<job> by_claim = db_.run(queue_.claim_many(2, {.visibility = 10s}));
    const queue named = db_.database().queue("q", {.visibility = 10s});
    const std::vector<job> by_queue = db_.run(named.claim_many(2));
    EXPECT_THAT(by_claim, SizeIs(2));
    EXPECT_THAT(by_queue, SizeIs(2));
}

class UnwantedJob : public conformance::queue_fixture {
protected:
    support::manual_database other_ = db_.beside();
    const queue theirs_ = other_.database().queue("q");
};

TEST_F(UnwantedJob, IsKnownWithinFiveSecondsOfACancelOrARequestToStop)
{
    const std::int64_t first = enqueue();
    const std::int64_t second = enqueue();
    enqueue();
    const job cancelled = claim();
    job asked = claim();
    const job wanted = claim();
    db_.pass(12s, 1s);
    EXPECT_TRUE(other_.run(theirs_.cancel(first)));
    EXPECT_TRUE(other_.run(theirs_.request_stop(second)));
    db_.pass(5s, 1s);
    EXPECT_TRUE(cancelled.stop_requested());
    EXPECT_TRUE(asked.stop_requested());
    EXPECT_FALSE(wanted.stop_requested());
    EXPECT_TRUE(db_.run(asked.ack()));
}

TEST_F(UnwantedJob, IsKnownAfterATakeover)
{
    enqueue();
    const job held = claim();
    EXPECT_TRUE(other_.run(other_.run(theirs_.attach(held.fence())).value().release()));
    const job taken = other_.run(theirs_.claim());
    db_.pass(5s, 1s);
    EXPECT_TRUE(held.stop_requested());
    EXPECT_FALSE(taken.stop_requested());
}

class DroppedHandle : public conformance::queue_fixture {
protected:
    template <class Handle>
    void drop_by_exception(Handle handle)
    {
        try {
            const Handle dropped = std::move(handle);
            throw std::runtime_error("broken");
        } catch (const std::runtime_error&) {
            db_.settle();
        }
    }

    const transport groups_ = db_.database().transport();
};

TEST_F(DroppedHandle, FailsTheAttemptOfAJobAfterAnyAccessor)
{
    const std::vector<std::function<void(job&)>> accessors{
        [](job& held) { std::ignore = held.id(); },
        [](job& held) { std::ignore = held.queue(); },
        [](job& held) { std::ignore = held.payload(); },
        [](job& held) { std::ignore = held.kind(); },
        [](job& held) { std::ignore = held.headers(); },
        [](job& held) { std::ignore = held.unique_key(); },
        [](job& held) { std::ignore = held.concurrency_key(); },
        [](job& held) { std::ignore = held.checkpoint(); },
        [](job& held) { std::ignore = held.attempt(); },
        [](job& held) { std::ignore = held.max_attempts(); },
        [](job& held) { std::ignore = held.claimed_at(); },
        [](job& held) { std::ignore = held.leased_until(); },
        [](job& held) { std::ignore = held.stop_requested(); },
        [](job& held) { std::ignore = held.fence(); },
        [](job& held) { held.set_progress(0.5); },
    };
    for (const auto& touch : accessors) {
        const std::int64_t id = enqueue("{}", {.max_attempts = 1});
        {
            job held = claim();
            touch(held);
        }
        EXPECT_EQ(state_of(id), "dead: it was dropped before it was settled") << id;
    }
}

TEST_F(DroppedHandle, FailsTheAttemptOfAMessageAfterAnyAccessor)
{
    const std::vector<std::function<void(const message&)>> accessors{
        [](const message& held) { std::ignore = held.seq(); },
        [](const message& held) { std::ignore = held.group(); },
        [](const message& held) { std::ignore = held.payload(); },
        [](const message& held) { std::ignore = held.kind(); },
        [](const message& held) { std::ignore = held.headers(); },
        [](const message& held) { std::ignore = held.attempt(); },
        [](const message& held) { std::ignore = held.routing_key(); },
        [](const message& held) { std::ignore = held.leased_until(); },
    };
    std::size_t parked = 0;
    for (const auto& touch : accessors) {
        db_.run(groups_.publish(std::to_string(parked), "1"));
        touch(db_.run(groups_.claim()));
        EXPECT_EQ(db_.run(groups_.counts()).parked, ++parked);
    }
}

TEST_F(DroppedHandle, IsFreeOnlyOnceIfItIsUntouched)
{
    const std::int64_t id = enqueue("{}", {.max_attempts = 1});
    claim();
    EXPECT_EQ(state_of(id), "pending");
    claim();
    EXPECT_EQ(state_of(id), "dead: it was dropped before it was settled");

    db_.run(groups_.publish("g", "1"));
    db_.run(groups_.claim());
    EXPECT_EQ(db_.run(groups_.counts()).parked, 0U);
    db_.advance(1ms);
    db_.run(groups_.claim());
    EXPECT_EQ(db_.run(groups_.counts()).parked, 1U);
}

TEST_F(DroppedHandle, FailsTheAttemptUntouchedIfAnExceptionDropsIt)
{
    const std::int64_t id = enqueue("{}", {.max_attempts = 1});
    drop_by_exception(claim());
    EXPECT_EQ(state_of(id), "dead: an exception has dropped it before it was settled");
}

TEST_F(DroppedHandle, CostsOnlyTheTouchedJobOfABulkClaim)
{
    const std::int64_t touched = enqueue("1", {.max_attempts = 1});
    const std::int64_t untouched = enqueue("2", {.max_attempts = 1});
    std::vector<job> both = db_.run(queue_.claim_many(2));
    EXPECT_EQ(both.front().id(), touched);
    drop_by_exception(std::move(both));
    drop_by_exception(db_.run(queue_.claim_many(2)));
    EXPECT_THAT(state_of(touched), HasSubstr("dead"));
    EXPECT_EQ(state_of(untouched), "pending");
}

class LoopLog : public conformance::queue_fixture {
protected:
    const transport groups_ = db_.database().transport();
};

TEST_F(LoopLog, HasTheFailuresOfJobs)
{
    enqueue();
    claim().retry(0s, "no answer");
    claim().retry(0s);
    claim().retry(0s);
    enqueue();
    job held = claim();
    db_.run(db_.database().transaction([&](transaction& tx) { held.fail(tx, "no\naddress"); }));
    EXPECT_THAT(db_.warnings(),
                ElementsAre(EndsWith("job 1 of 'q' has failed in attempt 1 of 3: no answer"),
                            EndsWith("job 1 of 'q' is a dead letter: max attempts exceeded"),
                            HasSubstr("job 2 of 'q' is a dead letter: no")));
}

TEST_F(LoopLog, HasTheFailuresOfMessages)
{
    db_.run(groups_.publish("g", "1"));
    for (const char* const error : {"no answer", "", "still none"}) {
        db_.run(db_.run(groups_.claim()).nack(0s, error));
        db_.advance(1ms);
    }
    db_.run(db_.run(groups_.claim()).fail("hopeless", to_dead_letters{"q"}));
    EXPECT_THAT(db_.warnings(),
                ElementsAre(EndsWith("message 1 of 'harel' has failed in attempt 1: no answer"),
                            EndsWith("message 1 of 'harel' has failed in attempt 3: still none"),
                            EndsWith("and is moved to its destination: hopeless")));
}

TEST_F(LoopLog, LacksAFailureThatWasRolledBackOrCameTooLate)
{
    const std::int64_t id = enqueue();
    job held = claim();
    const auto undone = [&](transaction& tx) {
        held.fail(tx, "broken");
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_TRUE(db_.run(queue_.cancel(id)));
    EXPECT_FALSE(db_.run(held.fail("broken")));
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(LoopLog, HasARefusedDecisionOnlyIfNobodyAwaitsIt)
{
    db_.run(groups_.publish("g", "1"));
    message held = db_.run(groups_.claim());
    EXPECT_EQ(db_.launch(held.fail("broken", to_group{"g"})).error(), errc::invalid_argument);
    EXPECT_THAT(db_.warnings(), IsEmpty());
    held.fail("broken", to_group{"g"});
    db_.settle();
    EXPECT_THAT(db_.warnings(), ElementsAre(HasSubstr("nobody awaits was refused: destination")));
}

} // namespace
