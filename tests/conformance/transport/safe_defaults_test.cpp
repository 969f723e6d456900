// No group starves, and no message fails unseen.

#include "conformance/findings.hpp"
#include "support/manual_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::HasSubstr;

class SafeGroups : public support::manual_fixture {
protected:
    std::int64_t publish(const std::string& group)
    {
        return db_.run(groups_.publish(group, "1")).seq;
    }

    message claim(const message_claim_options& options = {})
    {
        return db_.run(groups_.claim(options));
    }

    std::string serve()
    {
        message held = claim();
        db_.run(held.ack());
        return std::string(held.group());
    }

    bool skip(std::int64_t seq, const skip_options& options = {})
    {
        return db_.run(groups_.skip("g", seq, to_dead_letters{"q"}, options));
    }

    std::optional<finding> failing_message()
    {
        const std::vector<finding> all = support::findings_of(db_);
        const auto found = std::ranges::find(all, finding_kind::failing_message, &finding::kind);
        return found == all.end() ? std::nullopt : std::optional(*found);
    }

    const transport groups_ = db_.database().transport();
};

TEST_F(SafeGroups, LetANewGroupGoFirstUntilAnotherHasWaitedForASecond)
{
    publish("old");
    publish("old");
    serve();
    db_.advance(1s);
    publish("early");
    db_.advance(1ms);
    publish("late");
    EXPECT_EQ(serve(), "early");
    EXPECT_EQ(serve(), "old");
    EXPECT_EQ(serve(), "late");
}

TEST_F(SafeGroups, ServeEveryGroupSoonInARushOfNewOnes)
{
    for (int count = 0; count != 3; ++count) {
        publish("old");
    }
    int served = 0;
    for (int step = 0; step != 40; ++step) {
        served += serve() == "old" ? 1 : 0;
        publish("new " + std::to_string(step));
        db_.advance(100ms);
    }
    EXPECT_EQ(served, 3);
}

TEST_F(SafeGroups, DoNotStarveAGroupWhoseDelayHasEnded)
{
    publish("old");
    db_.run(claim().nack(5s));
    db_.advance(6s);
    publish("new");
    EXPECT_EQ(serve(), "old");
}

TEST_F(SafeGroups, CountEachNackDropAndLapseButNoSnooze)
{
    publish("g");
    const auto expect_attempt = [&](std::int64_t attempt) {
        db_.advance(1min);
        message held = claim({.visibility = 10s});
        EXPECT_EQ(held.attempt(), attempt);
        return held;
    };
    db_.run(expect_attempt(1).snooze());
    std::ignore = expect_attempt(1).detach();
    db_.run(expect_attempt(2).snooze());
    EXPECT_EQ(db_.run(groups_.peek("g")).value().last_error, "its worker died, or lost its lease");
    db_.run(expect_attempt(2).nack());
    expect_attempt(3);
    db_.settle();
    db_.run(expect_attempt(4).fail("hopeless", to_dead_letters{"q"}));
    EXPECT_EQ(db_.run(db_.database().queue("q").dead_letters().list()).front().attempts, 4);
}

TEST_F(SafeGroups, TellAHandlerWhenItsMessageWasPublished)
{
    const clock::wall_time published = db_.now();
    publish("g");
    db_.advance(1h);
    message held = claim();
    EXPECT_EQ(held.published_at(), published);
    EXPECT_EQ(db_.run(groups_.attach(held.detach())).value().published_at(), published);
}

TEST_F(SafeGroups, FailTheCheckForAnOldMessageWithAnErrorEvenIfItIsParkedAndAlone)
{
    publish("waits");
    db_.run(claim().nack(1h));
    const std::int64_t seq = publish("g");
    db_.run(claim().nack(1h, "no such account"));
    EXPECT_EQ(db_.run(groups_.peek("g")).value().last_error, "no such account");
    EXPECT_FALSE(failing_message());
    db_.advance(11min);
    const finding found = failing_message().value();
    EXPECT_EQ(found.level, log_level::warning);
    EXPECT_THAT(found.what, HasSubstr("blocks the group \"g\""));
    EXPECT_TRUE(skip(seq));
    EXPECT_FALSE(failing_message());
}

TEST_F(SafeGroups, SkipAFreeOrALapsedMessageButOnlyTheFirst)
{
    const std::int64_t first = publish("g");
    const std::int64_t second = publish("g");
    EXPECT_FALSE(skip(second));
    EXPECT_TRUE(skip(first));
    message lapsed = claim({.visibility = 10s});
    EXPECT_FALSE(skip(second)) << "it is in flight";
    db_.advance(11s);
    EXPECT_TRUE(skip(second));
    EXPECT_FALSE(db_.run(lapsed.ack()));
    EXPECT_EQ(db_.run(db_.database().queue("q").counts()).dead, 2U);
    const transport_counts counts = db_.run(groups_.counts());
    EXPECT_EQ(counts.messages + counts.ghosts, 0U);
}

TEST_F(SafeGroups, WaitForTheEndOfTheLeaseOfASkippedMessage)
{
    for (const bool is_next_published_before : {true, false}) {
        const std::int64_t seq = publish("g");
        if (is_next_published_before) {
            publish("g");
        }
        message held = claim({.visibility = 10s});
        EXPECT_TRUE(skip(seq, {.includes_in_flight = true}));
        EXPECT_FALSE(db_.run(held.ack()));
        if (!is_next_published_before) {
            publish("g");
        }
        db_.advance(10s);
        EXPECT_FALSE(db_.run(groups_.try_claim()));
        db_.advance(1ms);
        EXPECT_EQ(serve(), "g");
    }
}

} // namespace
