// Several messages of one group in one claim.

#include "support/manual_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

template <class Messages>
std::vector<std::string> payloads_in(const Messages& messages)
{
    std::vector<std::string> payloads;
    payloads.reserve(messages.size());
    for (const message_info& entry : messages) {
        payloads.push_back(entry.payload);
    }
    return payloads;
}

class MessageBatch : public support::manual_fixture {
protected:
    MessageBatch()
    {
        db_.run(groups_.publish_many({{"g", "1"}, {"h", "a"}, {"g", "2"}, {"g", "3"}, {"g", "4"}}));
    }

    message_batch claim(std::size_t max_count = 3, const message_claim_options& options = {})
    {
        return db_.run(groups_.claim_batch(max_count, options));
    }

    std::vector<std::string> stored() { return payloads_in(db_.run(groups_.messages("g"))); }

    const transport groups_ = db_.database().transport();
};

TEST_F(MessageBatch, HasTheFirstMessagesOfOneGroupAndCountsAsOneTurn)
{
    message_batch first = claim();
    EXPECT_EQ(first.group(), "g");
    EXPECT_THAT(payloads_in(first.messages()), ElementsAre("1", "2", "3"));
    EXPECT_EQ(first.messages().back().published_at, db_.now());
    EXPECT_EQ(db_.run(groups_.counts()).in_flight, 1U);
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_THAT(payloads_in(claim().messages()), ElementsAre("a"));
    EXPECT_THAT(payloads_in(claim().messages()), ElementsAre("4"));
}

TEST_F(MessageBatch, KeepsOtherWorkersFromItsGroupForAsLongAsItIsHeld)
{
    message_batch held = claim();
    db_.run(claim().ack());
    support::manual_database rival = db_.beside();
    db_.pass(100s, 5s);
    EXPECT_FALSE(rival.run(rival.database().transport().claim_batch_within(0s, 5)));
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_THAT(stored(), ElementsAre("4"));
}

TEST_F(MessageBatch, WaitsForOneMessageAndCarriesItsHeaders)
{
    db_.run(claim(10).ack());
    db_.run(claim(10).ack());
    EXPECT_EQ(db_.run(groups_.counts()).groups, 0U);
    auto waiting = db_.launch(groups_.claim_batch(10));
    EXPECT_FALSE(waiting.is_done());
    db_.run(groups_.publish_many({{"g", "5"}, {"g", "6", {.headers = {{"trace", "t"}}}}}));
    const message_batch got = waiting.result();
    ASSERT_THAT(got.messages(), SizeIs(2));
    EXPECT_EQ(got.messages().back().headers, (headers{{"trace", "t"}}));
}

TEST_F(MessageBatch, FinishesOnlyWhatItHasReturnedAndPassesOverWhatWasPurged)
{
    message_batch held = claim(10);
    const std::int64_t second = held.messages()[1].seq;
    db_.run(groups_.publish("g", "5"));
    EXPECT_EQ(db_.run(groups_.purge("g", {second, second})), 1U);
    EXPECT_TRUE(db_.run(held.ack()));
    EXPECT_THAT(stored(), ElementsAre("5"));
}

TEST_F(MessageBatch, FinishesNothingAfterATakeoverAndThenIsItsFirstMessageAlone)
{
    message_batch lost = claim(3, {.visibility = 10s});
    db_.run(claim().ack());
    db_.advance(11s);
    message_batch next = claim();
    EXPECT_FALSE(db_.run(lost.ack()));
    EXPECT_THAT(stored(), SizeIs(4));
    EXPECT_EQ(next.attempt(), 2);
    EXPECT_THAT(payloads_in(next.messages()), ElementsAre("1"));
    db_.run(next.ack());
    EXPECT_THAT(payloads_in(claim().messages()), ElementsAre("2", "3", "4"));
}

TEST_F(MessageBatch, FinishesSomeMessagesAndGivesTheNextBackWithItsError)
{
    message_batch held = claim(10);
    const std::string failed = std::to_string(held.messages()[2].seq);
    db_.run(claim().ack());
    EXPECT_EQ(db_.launch(held.nack_at(4)).error(), errc::invalid_argument);
    EXPECT_TRUE(db_.run(held.nack_at(2, 10s, "overdrawn")));
    EXPECT_THAT(stored(), ElementsAre("3", "4"));
    EXPECT_EQ(db_.run(groups_.peek("g")).value().last_error, "overdrawn");
    EXPECT_THAT(db_.warnings(),
                ElementsAre(HasSubstr("message " + failed + " of 'harel' has failed")));
    EXPECT_FALSE(db_.run(groups_.try_claim()));
    db_.advance(11s);
    const message_batch again = claim();
    EXPECT_EQ(again.attempt(), 2);
    EXPECT_THAT(payloads_in(again.messages()), ElementsAre("3"));

    const work_totals work = db_.run(db_.database().inspect()).transport_totals["harel"];
    EXPECT_EQ(work.finished, 3);
    EXPECT_EQ(work.retried, 1);
}

TEST_F(MessageBatch, LetsItsGroupGoOnIfTheFailedMessageWasPurged)
{
    message_batch held = claim();
    db_.run(claim().ack());
    const std::int64_t second = held.messages()[1].seq;
    db_.run(groups_.purge("g", {second, second}));
    EXPECT_TRUE(db_.run(held.nack_at(1, 1h, "broken")));
    const message_batch next = claim();
    EXPECT_EQ(next.attempt(), 1);
    EXPECT_THAT(payloads_in(next.messages()), ElementsAre("3", "4"));
}

TEST_F(MessageBatch, FailsOnlyItsFirstMessageIfItIsDropped)
{
    std::ignore = claim().messages().size();
    db_.settle();
    EXPECT_THAT(stored(), SizeIs(4));
    EXPECT_EQ(db_.run(groups_.counts()).parked, 1U);
    EXPECT_THAT(db_.run(groups_.peek("g")).value().last_error.value(), HasSubstr("dropped"));
}

TEST_F(MessageBatch, IsDecidedWithATransactionOrNotAtAll)
{
    message_batch held = claim();
    const auto undone = [&](transaction& tx) {
        held.ack(tx);
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_THAT(stored(), SizeIs(4));
    db_.run(db_.database().transaction([&](transaction& tx) { held.nack_at(tx, 1); }));
    EXPECT_THAT(stored(), ElementsAre("2", "3", "4"));
    const auto late = [&](transaction& tx) { held.ack(tx); };
    EXPECT_EQ(db_.launch(db_.database().transaction(late)).error(), errc::lease_lost);
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(MessageBatch, EndsBeforeItsPayloadsExceedAMebibyte)
{
    db_.run(claim(10).ack());
    db_.run(claim(10).ack());
    const std::string half(std::size_t{1} << 19U, 'x');
    db_.run(
        groups_.publish_many({{"g", half}, {"g", half}, {"g", "1"}, {"g", half + half + half}}));
    for (const std::size_t size : {2U, 1U, 1U}) {
        message_batch held = claim(10);
        EXPECT_THAT(held.messages(), SizeIs(size));
        db_.run(held.ack());
    }
}

TEST_F(MessageBatch, RefusesACountOutOfRange)
{
    EXPECT_EQ(db_.launch(groups_.claim_batch(0)).error(), errc::invalid_argument);
    EXPECT_EQ(db_.launch(groups_.claim_batch(1001)).error(), errc::invalid_argument);
}

} // namespace
