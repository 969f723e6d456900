// An ack that nobody awaits shares its commit with the next claim.

#include "support/manual_database.hpp"
#include "support/operation.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>

namespace {

using namespace skein;

template <class Source>
asio::awaitable<void> claim_without_awaiting_acks(Source source, int count)
{
    for (; count != 0; --count) {
        auto held = co_await source.claim();
        held.ack();
    }
}

TEST(UnawaitedAck, SharesItsCommitWithTheNextClaim)
{
    support::manual_database db;
    const queue jobs = db.database().queue("q");
    const transport messages = db.database().transport();
    for (int count = 0; count != 10; ++count) {
        db.run(jobs.enqueue("1"));
        db.run(messages.publish("g", "1"));
    }
    const support::statement_counter statements(db.handle());
    db.run(claim_without_awaiting_acks(jobs, 10));
    db.settle();
    EXPECT_EQ(statements.count("COMMIT"), 11U);
    db.run(claim_without_awaiting_acks(messages, 10));
    db.settle();
    EXPECT_EQ(statements.count("COMMIT"), 22U);
}

/// The strand gets to the ack before its caller goes on, as it may on a thread of its own.
class AckAheadOfItsCaller : public ::testing::Test {
protected:
    AckAheadOfItsCaller()
    {
        finish(jobs_.enqueue("1"));
        finish(jobs_.enqueue("2"));
        handle_ = finish(db_.transaction([](transaction& tx) { return tx.sqlite().getHandle(); }));
        held_ = finish(jobs_.claim());
        ack_ = held_.ack();
        io_.restart();
        io_.poll_one();
    }

    template <class Result>
    Result finish(asio::awaitable<Result> work)
    {
        support::operation started(io_, std::move(work));
        io_.restart();
        io_.run();
        return started.result();
    }

    [[nodiscard]] std::string payloads_left() const
    {
        return support::plain_connection(directory_ / "jobs.db")
            .value("SELECT group_concat(payload) FROM _honker_live");
    }

    support::temporary_directory directory_;
    asio::io_context io_;
    const database db_{io_.get_executor(), directory_ / "jobs.db"};
    const queue jobs_ = db_.queue("q");
    sqlite3* handle_ = nullptr;
    job held_;
    asio::awaitable<bool> ack_;
};

TEST_F(AckAheadOfItsCaller, WaitsForTheClaim)
{
    EXPECT_EQ(payloads_left(), "1,2");
    const support::statement_counter statements(handle_);
    asio::io_context elsewhere;
    const support::operation claim(elsewhere, jobs_.claim());
    elsewhere.poll();
    io_.poll();
    elsewhere.poll();
    EXPECT_EQ(statements.count("COMMIT"), 1U);
    EXPECT_EQ(payloads_left(), "2");
    EXPECT_TRUE(claim.is_done());
}

TEST_F(AckAheadOfItsCaller, IsCommittedIfNothingFollows)
{
    io_.run();
    EXPECT_EQ(payloads_left(), "2");
}

TEST_F(AckAheadOfItsCaller, WaitsNoLongerOnceItIsAwaited)
{
    const support::operation awaited(io_, std::move(ack_));
    io_.poll();
    EXPECT_TRUE(awaited.is_done());
}

} // namespace
