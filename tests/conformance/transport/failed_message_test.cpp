#include "conformance/transport/message_fixtures.hpp"
#include "support/refusal.hpp"

#include <skein/dead_letters.hpp>
#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using ::testing::Contains;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

class FailedMessage : public conformance::message_fixture {
protected:
    /// Fails a message with this payload, and returns the payload of its dead letter.
    std::string letter_payload(std::string_view payload)
    {
        publish("g", payload);
        EXPECT_TRUE(db_.run(claim().fail("no", to_dead_letters{"q"})));
        return db_.run(queue_.dead_letters().list()).back().payload;
    }

    skein::queue queue_ = db_.database().queue("q");
};

TEST_F(FailedMessage, IsADeadLetterAndItsGroupGoesOn)
{
    publish("g", R"({"n": 1})");
    publish("g", "2");
    message first = claim();
    EXPECT_TRUE(db_.run(first.fail("no such address", to_dead_letters{"q"})));
    const std::vector<job_info> letters = db_.run(queue_.dead_letters().list());
    ASSERT_THAT(letters, SizeIs(1));
    EXPECT_EQ(letters.front().payload, R"({"n": 1})");
    EXPECT_EQ(letters.front().last_error, "no such address");
    EXPECT_EQ(letters.front().attempts, 1);
    EXPECT_THAT(letters.front().headers,
                UnorderedElementsAre(Pair("skein-group", "g"), Pair("skein-seq", "1")));
    EXPECT_EQ(claim_payload(), "2");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(FailedMessage, IsRedrivenToTheEndOfItsGroupAsItWas)
{
    const skein::headers about{{"tenant", "7"}};
    const std::string bytes("\xff\0a", 3);
    db_.run(transport_.publish("g", bytes, {.headers = about}));
    publish("g", "2");
    publish("g", "3");
    EXPECT_TRUE(db_.run(claim().fail("no", to_dead_letters{"q"})));
    EXPECT_TRUE(db_.run(claim().fail("no", to_dead_letters{"q"})));
    EXPECT_EQ(db_.run(queue_.dead_letters().list()).at(0).origin, (message_origin{"harel", "g"}));

    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 2U);
    EXPECT_THAT(db_.run(queue_.dead_letters().list()), IsEmpty());
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    message next = claim();
    EXPECT_EQ(next.payload(), "3");
    EXPECT_TRUE(db_.run(next.ack()));
    next = claim();
    EXPECT_EQ(next.payload(), bytes);
    EXPECT_EQ(next.headers(), about);
    EXPECT_EQ(next.attempt(), 1);
    EXPECT_TRUE(db_.run(next.ack()));
    EXPECT_EQ(claim_payload(), "2");
}

TEST_F(FailedMessage, CanBeRedrivenWithANewPayload)
{
    publish("g", "not JSON");
    EXPECT_TRUE(db_.run(claim().fail("no", to_dead_letters{"q"})));
    const std::int64_t id = db_.run(queue_.dead_letters().list()).at(0).id;
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id, "[2]")));
    EXPECT_EQ(claim().payload(), "[2]");
}

TEST_F(FailedMessage, RecreatesItsGroupIfAndWhenItsRedriveCommits)
{
    db_.run(transport_.publish("g", "1", {.priority = 3, .routing_key = "eu"}));
    EXPECT_TRUE(db_.run(db_.run(transport_.claim()).fail("no", to_dead_letters{"q"})));
    const std::int64_t id = db_.run(queue_.dead_letters().list()).at(0).id;
    auto waiting = db_.start(transport_.claim());
    auto undone = [&](transaction& tx) {
        EXPECT_TRUE(queue_.dead_letters().redrive(tx, id));
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_FALSE(waiting.is_done());

    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(id)));
    ASSERT_TRUE(waiting.is_done());
    const transport_group group = db_.run(transport_.groups()).at(0);
    EXPECT_EQ(group.priority, 3);
    EXPECT_EQ(group.routing_key, "eu");
}

TEST_F(FailedMessage, BecomesAJsonDeadLetterWhateverItsPayloadIs)
{
    EXPECT_EQ(letter_payload(R"({"n": 1})"), R"({"n": 1})");
    EXPECT_EQ(letter_payload("no \"JSON\""), R"("no \"JSON\"")");
    EXPECT_EQ(letter_payload(""), R"("")");
    EXPECT_EQ(letter_payload("\xff"), R"("/w==")");
    EXPECT_EQ(letter_payload("\xff\xfe"), R"("//4=")");
    EXPECT_EQ(letter_payload(std::string("\xff\0a", 3)), R"("/wBh")");
}

TEST_F(FailedMessage, MovesBehindTheMessagesOfAnotherGroup)
{
    const skein::headers about{{"tenant", "7"}};
    publish("failed", "before");
    db_.run(transport_.publish("g", "not JSON", {.headers = about}));
    publish("g", "next");
    message before = claim();
    message failing = claim();
    EXPECT_TRUE(db_.run(failing.fail("why", to_group{"failed"})));
    EXPECT_EQ(claim_payload(), "next") << "the other group still has a message in flight";
    EXPECT_EQ(before.payload(), "before");
    EXPECT_TRUE(db_.run(before.ack()));
    const message moved = claim();
    EXPECT_EQ(moved.group(), "failed");
    EXPECT_EQ(moved.payload(), "not JSON");
    EXPECT_THAT(moved.headers(),
                UnorderedElementsAre(Pair("tenant", "7"), Pair("skein-group", "g"),
                                     Pair("skein-seq", "2"), Pair("skein-error", "why")));
}

TEST_F(FailedMessage, KeepsItsOriginHeadersWhenItMovesAgain)
{
    publish("a", "m");
    EXPECT_TRUE(db_.run(claim().fail("one", to_group{"b"})));
    EXPECT_TRUE(db_.run(claim().fail("two", to_group{"c"})));
    const message last = claim();
    EXPECT_THAT(last.headers(),
                UnorderedElementsAre(Pair("skein-group", "a"), Pair("skein-seq", "1"),
                                     Pair("skein-error", "two")));
}

TEST_F(FailedMessage, GivesTheNewGroupItsRoutingKey)
{
    publish("g", "m");
    EXPECT_TRUE(db_.run(claim().fail("no", to_group{.group = "failed", .routing_key = "inspect"})));
    EXPECT_FALSE(
        db_.run(transport_.try_claim({.routing = {.keys = {"x"}, .or_without_key = true}})));
    const std::vector<std::string> keys{"inspect"};
    EXPECT_TRUE(db_.run(transport_.try_claim({.routing = {.keys = keys}})));
}

TEST_F(FailedMessage, WakesAClaimThatWaitsForTheNextMessageOfItsGroup)
{
    publish("g", "1");
    publish("g", "2");
    message first = claim();
    auto next = db_.launch(transport_.claim());
    EXPECT_FALSE(next.is_done());
    EXPECT_TRUE(db_.run(first.fail("no", to_dead_letters{"q"})));
    ASSERT_TRUE(next.is_done());
    EXPECT_EQ(next.result().payload(), "2");
}

TEST_F(FailedMessage, StaleHolderCannotMoveAReclaimedMessage)
{
    publish("g", "m");
    message slow = claim({.visibility = 1s});
    db_.advance(2s);
    message taken = claim();
    EXPECT_FALSE(db_.run(slow.fail("no", to_dead_letters{"q"})));
    EXPECT_FALSE(db_.run(slow.fail("no", to_group{"failed"})));
    EXPECT_THAT(db_.run(queue_.dead_letters().list()), IsEmpty());
    EXPECT_TRUE(db_.run(taken.ack()));
    EXPECT_EQ(claim_payload(), "none");
}

TEST_F(FailedMessage, MovesWhenItWasAttached)
{
    publish("g", "m");
    message held = db_.run(transport_.attach(claim().detach())).value();
    EXPECT_TRUE(db_.run(held.fail("no", to_dead_letters{"q"})));
    EXPECT_FALSE(db_.run(held.fail("no", to_dead_letters{"q"})));
    EXPECT_THAT(db_.run(queue_.dead_letters().list()), SizeIs(1));
}

TEST_F(FailedMessage, MovesWithTheTransactionOrNotAtAll)
{
    publish("g", "1");
    publish("g", "2");
    for (const bool is_undone : {true, false}) {
        message held = claim();
        EXPECT_EQ(held.payload(), "1");
        auto fail = [&](transaction& tx) {
            held.fail(tx, "no", to_dead_letters{"q"});
            if (is_undone) {
                throw std::runtime_error("undo");
            }
        };
        auto done = db_.launch(db_.database().transaction(fail));
        EXPECT_TRUE(done.is_done());
        if (is_undone) {
            EXPECT_THROW(done.result(), std::runtime_error);
            EXPECT_EQ(claim_payload(), "none") << "the lease is kept";
            EXPECT_TRUE(db_.run(held.nack()));
        }
    }
    EXPECT_EQ(db_.run(queue_.dead_letters().list()).at(0).payload, "1");
    EXPECT_EQ(claim_payload(), "2");
}

TEST_F(FailedMessage, NeedsADestinationThatIsNotItsGroup)
{
    publish("g", "m");
    message held = claim();
    expect_refused("already in that group", [&] { return held.fail("no", to_group{"g"}); });
    EXPECT_TRUE(db_.run(held.ack()));
}

TEST_F(FailedMessage, NonJsonPayloadReportsItsEncodingInItsDeadLetter)
{
    publish("a", "no json");
    EXPECT_TRUE(db_.run(claim().fail("why", to_dead_letters{.queue = "mail"})));
    const queue mail = db_.database().queue("mail");
    const job_info letter = db_.run(mail.dead_letters().list()).at(0);
    EXPECT_EQ(letter.payload, R"("no json")");
    EXPECT_THAT(letter.headers, Contains(Pair("skein-encoding", "text")));
}

class MessageAttempts : public conformance::message_attempts_fixture {};

TEST_F(MessageAttempts, AreCountedAcrossProcesses)
{
    publish("g", "m");
    EXPECT_EQ(next_attempt(), 1);
    EXPECT_TRUE(db_.run(held_.nack()));
    manual_database beside = db_.beside();
    message other = beside.run(beside.database().transport().claim());
    EXPECT_EQ(other.attempt(), 2);
    EXPECT_TRUE(beside.run(other.nack()));
    EXPECT_EQ(next_attempt(), 3);
}

TEST_F(MessageAttempts, CountWhenTheLeaseHasLapsed)
{
    publish("g", "m");
    for (int attempt = 1; attempt < 4; ++attempt) {
        message lost = claim({.visibility = 10s});
        EXPECT_EQ(lost.attempt(), attempt);
        static_cast<void>(lost.detach());
        db_.advance(11s);
    }
}

TEST_F(MessageAttempts, CountWhenSomebodyHasLookedAtTheMessage)
{
    publish("g", "m");
    claim();
    db_.settle();
    EXPECT_EQ(next_attempt(), 1) << "nobody has looked at it";
    held_ = message();
    db_.settle();
    db_.advance(6s);
    EXPECT_EQ(next_attempt(), 2);
}

TEST_F(MessageAttempts, DoNotCountWhenTheMessageIsSnoozed)
{
    publish("g", "m");
    EXPECT_EQ(next_attempt(), 1);
    EXPECT_EQ(held_.payload(), "m");
    EXPECT_TRUE(db_.run(held_.snooze(5s)));
    EXPECT_EQ(claim_payload(), "none");
    db_.advance(6s);
    EXPECT_EQ(next_attempt(), 1);
    auto snooze = [&](transaction& tx) { held_.snooze(tx); };
    db_.run(db_.database().transaction(snooze));
    EXPECT_EQ(next_attempt(), 1);
}

} // namespace
