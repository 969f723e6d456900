// `consumer::save(tx)` lets no transaction book an event twice, or pass over one.

#include "support/refusal.hpp"
#include "support/topic_fixture.hpp"

#include <skein/transaction.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace {

using namespace skein;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// Five events. To book one is to enqueue its offset.
class Booking : public support::topic_fixture {
protected:
    Booking() { publish_many(5); }

    void commit(const std::function<void(transaction&)>& work)
    {
        db_.run(db_.database().transaction(work));
    }

    std::int64_t next_of(consumer& reader) { return db_.run(reader.next()).offset; }

    void book(transaction& tx, consumer& reader, std::int64_t offset) const
    {
        const std::string payload = std::to_string(offset);
        ledger_.enqueue(tx, payload);
        reader.save(tx, offset);
    }

    void book(consumer& reader, std::int64_t offset)
    {
        commit([&](transaction& tx) { book(tx, reader, offset); });
    }

    void book_next(consumer& reader) { book(reader, next_of(reader)); }

    /// Books an event in a transaction that then fails.
    void fail_to_book(consumer& reader, std::int64_t offset)
    {
        const auto work = [&](transaction& tx) {
            book(tx, reader, offset);
            throw std::runtime_error("broken");
        };
        EXPECT_THROW(commit(work), std::runtime_error);
    }

    void expect_refusal(consumer& reader, std::string_view said)
    {
        support::expect_refused(errc::lease_lost, said, [&] { book_next(reader); });
    }

    support::numbers booked()
    {
        support::numbers offsets;
        for (const job_info& entry : db_.run(ledger_.list())) {
            offsets.push_back(std::stoll(entry.payload));
        }
        return offsets;
    }

    const queue ledger_ = db_.database().queue("ledger");
};

TEST_F(Booking, TwoConsumersOfOneNameBookEachEventOnce)
{
    consumer first = consume();
    consumer second = consume();
    book_next(first);
    expect_refusal(second, "the saved offset is 1 instead of 0");
    second = consume();
    book_next(second);
    book_next(second);
    expect_refusal(first, "make a new consumer");
    EXPECT_THAT(booked(), ElementsAre(1, 2, 3));
}

TEST_F(Booking, IsRefusedEvenIfTheCallbackCatchesTheError)
{
    consumer first = consume();
    consumer second = consume();
    book_next(first);
    const std::int64_t offset = next_of(second);
    const auto catching = [&](transaction& tx) { EXPECT_THROW(book(tx, second, offset), error); };
    support::expect_refused(errc::lease_lost, "cannot commit", [&] { commit(catching); });
    EXPECT_THAT(booked(), ElementsAre(1));
}

TEST_F(Booking, DoesNotPassOverAnEventWhoseTransactionHasFailed)
{
    consumer reader = consume();
    book_next(reader);
    fail_to_book(reader, next_of(reader));
    expect_refusal(reader, "it has returned the event 2 earlier");
    reader = consume();
    book_next(reader);
    EXPECT_THAT(booked(), ElementsAre(1, 2));
}

TEST_F(Booking, MayBeTriedAgainAfterItsTransactionHasFailed)
{
    consumer reader = consume();
    const std::int64_t offset = next_of(reader);
    fail_to_book(reader, offset);
    book(reader, offset);
    book_next(reader);
    EXPECT_THAT(booked(), ElementsAre(1, 2));
}

TEST_F(Booking, GoesOnAfterAnEventThatAnAwaitedOrUnawaitedSaveHasSkipped)
{
    consumer reader = consume();
    next_of(reader);
    db_.run(reader.save());
    book_next(reader);
    next_of(reader);
    const std::int64_t offset = next_of(reader);
    reader.save(3);
    const auto work = [&](transaction& tx) { book(tx, reader, offset); };
    db_.launch(db_.database().transaction(work)).result();
    EXPECT_THAT(booked(), ElementsAre(2, 4));
}

TEST_F(Booking, CountsEarlierSavesOfTheSameTransaction)
{
    consumer reader = consume();
    const std::vector offsets{next_of(reader), next_of(reader), next_of(reader)};
    commit([&](transaction& tx) {
        for (const std::int64_t offset : offsets) {
            book(tx, reader, offset);
        }
    });
    book_next(reader);
    EXPECT_THAT(booked(), ElementsAre(1, 2, 3, 4));
}

TEST_F(Booking, TakesABatchAtOnceOrInParts)
{
    consumer reader = consume();
    book(reader, db_.run(reader.next_many(2)).back().offset);
    for (const stream_event& event : db_.run(reader.next_many(3))) {
        book(reader, event.offset);
    }
    EXPECT_THAT(booked(), ElementsAre(2, 3, 4, 5));
}

TEST_F(Booking, IsRefusedAfterTheNameWasForgotten)
{
    consumer reader = consume();
    book_next(reader);
    EXPECT_TRUE(db_.run(stream_.forget_consumer("c")));
    expect_refusal(reader, "its name was forgotten");
    EXPECT_EQ(saved(), std::nullopt);
    reader = consume();
    EXPECT_EQ(next_of(reader), 1);
}

TEST_F(Booking, CountsEventsBeforeItsStartAsSaved)
{
    consumer reader = consume("c", {.start = after_offset{3}});
    book_next(reader);
    EXPECT_THAT(booked(), ElementsAre(4));
}

TEST_F(Booking, CountsEventsThatWereReportedAsLaggedAsSaved)
{
    consumer reader = consume();
    EXPECT_EQ(prune({.keep = 2}), 3U);
    EXPECT_THROW(next_of(reader), lagged);
    book_next(reader);
    EXPECT_THAT(booked(), ElementsAre(4));
}

TEST_F(Booking, NamesForgetConsumerAfterAStartBelowTheSavedOffset)
{
    consumer reader = consume();
    db_.run(reader.save(3));
    reader = consume("c", {.start = after_offset{0}});
    expect_refusal(reader, "forget_consumer");
    EXPECT_THAT(booked(), IsEmpty());
}

TEST_F(Booking, IsNotDisturbedByItsOwnAutomaticSaves)
{
    consumer reader = consume("c", {.start = consumer_start::end, .auto_save = true});
    for (int round = 0; round != 2; ++round) {
        publish();
        next_of(reader);
        publish();
        book_next(reader);
    }
    EXPECT_THAT(booked(), ElementsAre(7, 9));
}

} // namespace
