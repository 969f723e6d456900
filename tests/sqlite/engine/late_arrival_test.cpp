#include "support/asio.hpp"
#include "support/running_queue.hpp"

#include <skein/transaction.hpp>

#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <thread>

namespace {

using namespace std::chrono_literals;
using skein::support::operation;
using skein::support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// Operations that are submitted while a batch runs, by another thread.
class Latecomer : public skein::support::running_queue {
protected:
    /// It is submitted in `run_batch`.
    template <class Result>
    operation<Result> prepare(asio::awaitable<Result> work)
    {
        return {elsewhere_, std::move(work)};
    }

    /// Runs a transaction during which the prepared operations are submitted, and `then` is called.
    void run_batch(const std::function<void()>& then = [] {})
    {
        const operation<void> first = start_transaction([&](skein::transaction& /*tx*/) {
            std::thread([this] { elsewhere_.poll(); }).join();
            then();
        });
        db_.settle();
        elsewhere_.poll();
        EXPECT_TRUE(first.is_done());
        EXPECT_FALSE(first.has_failed());
    }

    asio::io_context elsewhere_;
};

TEST_F(Latecomer, SharesTheCommit)
{
    statement_counter statements(handle_);
    auto published = prepare(queue_.publish("g", "late"));
    auto claimed = prepare(queue_.claim());
    run_batch();
    EXPECT_NO_THROW(published.result());
    EXPECT_EQ(leased(), "1");
    EXPECT_EQ(statements.count("COMMIT"), 1u);
    EXPECT_EQ(claimed.result().payload(), "late");
}

TEST_F(Latecomer, WaitsForTheNextBatchIfThisOneHasTakenLong)
{
    statement_counter statements(handle_);
    auto published = prepare(queue_.publish("g", "late"));
    run_batch([this] { db_.clock().advance(1s); });
    EXPECT_NO_THROW(published.result());
    EXPECT_EQ(statements.count("COMMIT"), 2u);
}

TEST_F(Latecomer, FailureDoesNotAffectTheRestOfItsBatch)
{
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON harel_transport_messages"
               " WHEN NEW.event = 'bad' BEGIN SELECT RAISE(ABORT, 'refused'); END");
    statement_counter statements(handle_);
    const auto early = start_publish("early");
    const auto bad = prepare(queue_.publish("g", "bad"));
    const auto good = prepare(queue_.publish("g", "good"));
    run_batch();
    EXPECT_EQ(bad.error(), skein::errc::storage_failure);
    EXPECT_THAT(payloads(), ElementsAre("early", "good"));
    EXPECT_EQ(statements.count("COMMIT"), 1u);
}

TEST_F(Latecomer, CanBeCancelled)
{
    auto published = prepare(queue_.publish("g", "late"));
    run_batch([&] { published.cancel(); });
    EXPECT_EQ(published.error(), skein::support::operation_aborted);
    EXPECT_THAT(payloads(), IsEmpty());
}

TEST_F(Latecomer, IsNotWrittenToAFileThatIsGone)
{
    const auto published = prepare(queue_.publish("g", "late"));
    run_batch([this] { std::filesystem::remove(db_.path()); });
    EXPECT_EQ(published.error(), skein::errc::file_replaced);
}

TEST_F(Latecomer, ClaimsNothingOnceTheDatabaseIsClosing)
{
    publish("ready");
    const auto claimed = prepare(queue_.claim());
    const auto closed = prepare(db_.database().close());
    run_batch();
    EXPECT_EQ(claimed.error(), skein::errc::closed);
    EXPECT_EQ(leased(), "0");
}

} // namespace
