#include "conformance/cancellation_fixture.hpp"
#include "support/running_queue.hpp"

#include <skein/transaction.hpp>

#include <SQLiteCpp/Database.h>

#include <map>
#include <string>

namespace {

using namespace std::chrono_literals;
using skein::transaction;
using skein::support::operation;

/// One operation, and a check whether the file has its effect.
struct trial {
    std::function<asio::awaitable<void>()> start;
    std::function<bool()> has_happened;
};

class CancellationUnderLock : public skein::conformance::cancellation_fixture {};

TEST_P(CancellationUnderLock, CancelledOperationChangesNothing)
{
    const auto [verb, type] = GetParam();
    EXPECT_TRUE(is_empty()); // creates the tables
    const trial attempt = make(verb);
    const skein::support::plain_connection other(db_.path());
    other.sql("BEGIN IMMEDIATE");
    auto tried = db_.start(attempt.start());
    db_.advance(10ms);
    EXPECT_FALSE(tried.is_done());
    tried.cancel(type);
    db_.settle();
    EXPECT_TRUE(tried.has_failed());
    other.sql("COMMIT");
    db_.pass(5ms, 1ms);
    expect_one_or_the_other(tried, attempt);
}

INSTANTIATE_TEST_SUITE_P(Every, CancellationUnderLock, skein::conformance::every_cancelled_verb(),
                         skein::conformance::cancelled_verb_name);

class CancelledReading : public skein::support::running_queue {};

TEST_F(CancelledReading, ReportsAbortedExactlyWhenItsCallbackHasNotRun)
{
    std::map<bool, int> outcomes;
    bool is_done_before = false;
    for (int point = 0; !is_done_before; ++point) {
        bool was_read = false;
        const auto look = [&](const SQLite::Database&) { was_read = true; };
        auto reading = db_.start(db_.database().read(look));
        db_.poll(point);
        is_done_before = reading.is_done();
        reading.cancel();
        db_.settle();
        ASSERT_TRUE(reading.is_done()) << point;
        EXPECT_EQ(reading.error() == skein::support::operation_aborted, !was_read) << point;
        ++outcomes[was_read];
    }
    EXPECT_EQ(outcomes.size(), 2U) << "it was never in time, or never too late";
}

class CancelledWaiter : public skein::support::running_queue {};

TEST_F(CancelledWaiter, PassesOnItsWakeUpIfCancelledDuringItsBatch)
{
    auto first = start_claim();
    db_.settle();
    auto second = start_claim();
    db_.settle();
    auto work = start_transaction([&](transaction& tx) {
        first.cancel();
        queue_.publish(tx, "g", "m");
    });
    db_.settle();
    EXPECT_FALSE(work.has_failed());
    EXPECT_EQ(first.error(), skein::support::operation_aborted);
    ASSERT_TRUE(second.is_done());
    EXPECT_EQ(second.result().payload(), "m");
}

class CancelledOperation : public skein::support::running_queue {};

TEST_F(CancelledOperation, DoesNothingIfCancelledDuringItsBatch)
{
    std::optional<operation<skein::published_message>> second;
    const auto first = start_transaction([&](auto&) { second->cancel(); });
    second = start_publish("cancelled");
    auto third = start_publish("kept");
    db_.settle();
    EXPECT_FALSE(first.has_failed());
    EXPECT_EQ(second->error(), skein::support::operation_aborted);
    EXPECT_FALSE(third.has_failed());
    EXPECT_EQ(payloads(), std::vector<std::string>{"kept"});
}

} // namespace
