#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/plain_connection.hpp"
#include "support/platform/process.hpp"
#include "support/run_coroutine.hpp"
#include "support/temporary_directory.hpp"
#include "support/value_in.hpp"

#include <skein/database.hpp>
#include <skein/dead_letters.hpp>
#include <skein/error.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <thread>

namespace {

using skein::errc;
using skein::support::operation;
using skein::support::value_in;

constexpr const char* endless = "WITH RECURSIVE c(v) AS (SELECT 1 UNION ALL SELECT v + 1 FROM c)"
                                " SELECT count(*) FROM c";

/// A database with the machine's clock, on the test's context.
class ReadingThread : public ::testing::Test {
protected:
    static skein::database_options quick()
    {
        skein::database_options options;
        options.durability = skein::durability::off;
        return options;
    }

    template <class Result>
    Result run(asio::awaitable<Result> work)
    {
        return skein::support::run_coroutine(context_, std::move(work));
    }

    template <class Function>
    auto read(const Function& look)
    {
        return run(db_->read_long(look));
    }

    /// Starts a read that has begun when this returns, and that lasts until `release_` is set.
    operation<std::string> start_long_reading()
    {
        look_ = [this](const SQLite::Database& file) {
            begun_.set_value();
            release_.get_future().wait();
            return value_in(file, "SELECT count(*) FROM _honker_live");
        };
        operation<std::string> started(context_, db_->read_long(look_));
        skein::support::settle(context_);
        begun_.get_future().wait();
        return started;
    }

    /// Starts a read that would never end, and returns when it has begun.
    operation<std::string> start_endless_reading(asio::io_context& callers)
    {
        look_ = [this](const SQLite::Database& file) {
            begun_.set_value();
            return value_in(file, endless);
        };
        operation<std::string> started(callers, db_->read_long(look_));
        skein::support::settle(callers);
        skein::support::settle(context_);
        begun_.get_future().wait();
        return started;
    }

    void finish(const operation<std::string>& reading)
    {
        skein::support::run_until(context_, [&] { return reading.is_done(); });
    }

    skein::support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
    std::function<std::string(const SQLite::Database&)> look_;
    std::promise<void> begun_;
    std::promise<void> release_;
    asio::io_context context_;
    std::optional<skein::database> db_{std::in_place, context_.get_executor(), path_, quick()};
    skein::queue queue_ = db_->queue("q");
};

TEST_F(ReadingThread, LetsAClaimCompleteWhileALongReadGoesOn)
{
    run(queue_.enqueue("1"));
    operation<std::string> reading = start_long_reading();
    skein::job job = run(queue_.claim());
    EXPECT_TRUE(run(job.ack()));
    EXPECT_FALSE(reading.is_done());
    release_.set_value();
    finish(reading);
    EXPECT_EQ(reading.result(), "1") << "it reads the state that it began with";
}

TEST_F(ReadingThread, CountsAHundredThousandJobsWhileOthersArePublished)
{
    run(queue_.enqueue("null"));
    skein::support::plain_connection(path_).sql(
        "WITH RECURSIVE c(v) AS (SELECT 2 UNION ALL SELECT v + 1 FROM c LIMIT 99999)"
        " INSERT INTO _honker_live (queue, payload) SELECT 'q', 'null' FROM c");
    std::size_t published = 0;
    operation<skein::queue_counts> counting(context_, queue_.counts());
    while (!counting.is_done()) {
        run(queue_.enqueue("null"));
        ++published;
    }
    const std::size_t counted = counting.result().pending;
    EXPECT_GE(counted, 100'000U);
    EXPECT_LE(counted, 100'000U + published);
    EXPECT_EQ(run(queue_.counts()).pending, 100'000U + published);
}

TEST_F(ReadingThread, CountsAndListsWhileAUsersReadGoesOn)
{
    run(queue_.enqueue("1"));
    operation<std::string> reading = start_long_reading();
    EXPECT_EQ(run(queue_.counts()).pending, 1U);
    EXPECT_EQ(run(queue_.list()).size(), 1U);
    EXPECT_FALSE(reading.is_done());
    release_.set_value();
    finish(reading);
}

TEST_F(ReadingThread, SeesEveryCommitThatWasAwaitedBefore)
{
    for (std::size_t index = 1; index != 100; ++index) {
        const std::int64_t id = run(queue_.enqueue("null")).id;
        EXPECT_EQ(run(queue_.counts()).pending, index);
        EXPECT_EQ(run(queue_.list({.state = skein::live_state::pending})).back().id, id);
    }
    const auto all = run(db_->queues());
    ASSERT_EQ(all.size(), 1U);
    EXPECT_EQ(all.begin()->second.pending, 99U);
}

TEST_F(ReadingThread, ServesCountsAndListsOfEveryFeature)
{
    const skein::transport messages = db_->transport();
    const skein::stream events = db_->stream("s");
    EXPECT_EQ(run(messages.counts()).messages, 0U) << "there are no tables yet";
    EXPECT_TRUE(run(events.read_since(0)).empty());
    run(messages.publish("g", "m"));
    run(events.publish("1"));
    run(db_->scheduler().add("s", "q", "@every 1h", "null"));
    EXPECT_EQ(run(messages.counts()).messages, 1U);
    EXPECT_EQ(run(messages.groups()).size(), 1U);
    EXPECT_EQ(run(events.read_since(0)).size(), 1U);
    EXPECT_EQ(run(db_->scheduler().list()).size(), 1U);
    EXPECT_TRUE(run(queue_.dead_letters().list()).empty());
}

TEST_F(ReadingThread, DiffersFromTheThreadOfTheStrand)
{
    const auto look = [](const SQLite::Database&) { return std::this_thread::get_id(); };
    EXPECT_EQ(run(db_->read(look)), std::this_thread::get_id());
    EXPECT_NE(read(look), std::this_thread::get_id());
}

TEST_F(ReadingThread, IsNotUsedWhereReadersWouldBlockWriters)
{
    const auto look = [](const SQLite::Database&) { return std::this_thread::get_id(); };
    skein::database_options options = quick();
    options.sqlite.journal = skein::journal_mode::truncate;
    const skein::database other(context_.get_executor(), directory_ / "other.db", options);
    EXPECT_EQ(run(other.read_long(look)), std::this_thread::get_id());
    const skein::database memory(context_.get_executor(), ":memory:");
    EXPECT_EQ(run(memory.read_long(look)), std::this_thread::get_id());
    run(memory.queue("q").enqueue("1"));
    EXPECT_EQ(run(memory.queue("q").counts()).pending, 1U);
}

TEST_F(ReadingThread, CanOnlyRead)
{
    const auto write = [](const SQLite::Database& file) {
        value_in(file, "DROP TABLE _honker_live");
    };
    run(queue_.enqueue("1"));
    EXPECT_THROW(read(write), SQLite::Exception);
    EXPECT_EQ(run(queue_.counts()).pending, 1U);
}

TEST_F(ReadingThread, PassesOnWhatItsCallbackThrows)
{
    const auto fail = [](const SQLite::Database&) { throw std::runtime_error("mine"); };
    EXPECT_THROW(read(fail), std::runtime_error);
    EXPECT_EQ(run(queue_.counts()).pending, 0U);
}

TEST_F(ReadingThread, RefusesToWaitForItself)
{
    const auto wait = [&](const SQLite::Database&) {
        try {
            static_cast<void>(queue_.counts());
        } catch (const skein::error& refusal) {
            return refusal.code();
        }
        return std::error_code();
    };
    EXPECT_EQ(read(wait), errc::invalid_argument);
}

TEST_F(ReadingThread, IsInterruptedByACancellation)
{
    operation<std::string> reading = start_endless_reading(context_);
    reading.cancel();
    finish(reading);
    EXPECT_EQ(reading.error(), skein::support::operation_aborted);
    EXPECT_EQ(run(queue_.counts()).pending, 0U);
}

TEST_F(ReadingThread, DoesNotRunAReadThatIsCancelledWhileQueued)
{
    run(queue_.enqueue("1"));
    operation<std::string> first = start_long_reading();
    bool was_called = false;
    const auto look = [&](const SQLite::Database&) { was_called = true; };
    operation<void> second(context_, db_->read_long(look));
    skein::support::settle(context_);
    second.cancel();
    skein::support::settle(context_);
    EXPECT_EQ(second.error(), skein::support::operation_aborted);
    release_.set_value();
    finish(first);
    EXPECT_FALSE(first.has_failed());
    EXPECT_FALSE(was_called);
}

TEST_F(ReadingThread, IsInterruptedByTheClosing)
{
    operation<std::string> reading = start_endless_reading(context_);
    const auto look = [](const SQLite::Database&) {};
    operation<void> waiting(context_, db_->read_long(look));
    run(db_->close());
    EXPECT_EQ(reading.error(), errc::closed);
    EXPECT_EQ(waiting.error(), errc::closed);
    // Both connections are closed.
    EXPECT_EQ(skein::support::plain_connection(path_).value("PRAGMA journal_mode = delete"),
              "delete");
}

TEST_F(ReadingThread, ClosingWaitsForAReadWithoutBlockingTheStrand)
{
    operation<std::string> reading = start_long_reading();
    operation<void> closing(context_, db_->close());
    skein::support::settle(context_);
    EXPECT_FALSE(closing.is_done());
    release_.set_value(); // by the thread that a blocking wait would have stopped
    skein::support::run_until(context_, [&] { return closing.is_done(); });
    EXPECT_TRUE(reading.is_done());
}

TEST_F(ReadingThread, IsInterruptedWhenTheDatabasesContextEnds)
{
    auto context = std::make_unique<asio::io_context>();
    db_.emplace(context->get_executor(), directory_ / "other.db", quick());
    const auto look = [&](const SQLite::Database& file) {
        begun_.set_value();
        value_in(file, endless);
    };
    const operation<void> reading(*context, db_->read_long(look));
    skein::support::settle(*context);
    begun_.get_future().wait();
    context.reset();
    EXPECT_FALSE(reading.is_done());
}

TEST_F(ReadingThread, IsInterruptedWhenTheCallersContextEnds)
{
    auto callers = std::make_unique<asio::io_context>();
    const operation<std::string> reading = start_endless_reading(*callers);
    callers.reset();
    EXPECT_FALSE(reading.is_done());
    EXPECT_EQ(run(queue_.counts()).pending, 0U);
}

TEST_F(ReadingThread, MayDropTheLastHandleOfADatabaseWithAThread)
{
    auto last =
        std::make_shared<std::optional<skein::database>>(std::in_place, directory_ / "own.db");
    const auto drop = [last](const SQLite::Database&) { last->reset(); };
    operation<void> reading(context_, (*last)->read_long(drop));
    skein::support::run_until(context_, [&] { return reading.is_done(); });
    EXPECT_FALSE(*last);
}

TEST_F(ReadingThread, ReportsNothingFromAFileThatWasReplaced)
{
    run(queue_.enqueue("1"));
    operation<std::string> reading = start_long_reading();
    std::filesystem::remove(path_);
    release_.set_value();
    finish(reading);
    EXPECT_EQ(reading.error(), errc::file_replaced);
    operation<skein::queue_counts> later(context_, queue_.counts());
    skein::support::run_until(context_, [&] { return later.is_done(); });
    EXPECT_EQ(later.error(), errc::file_replaced);
    EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(ReadingThread, DoesNotOpenAFileThatHasReplacedTheDatabase)
{
    run(queue_.enqueue("1"));
    std::filesystem::remove(path_);
    skein::support::plain_connection(path_).sql("CREATE TABLE theirs (v)");
    operation<skein::queue_counts> counting(context_, queue_.counts());
    skein::support::run_until(context_, [&] { return counting.is_done(); });
    EXPECT_EQ(counting.error(), errc::file_replaced);
}

TEST_F(ReadingThread, StaysWithTheParentOfAFork)
{
    run(queue_.enqueue("1"));
    EXPECT_EQ(run(queue_.counts()).pending, 1U); // the child does not have this thread
    EXPECT_EQ(skein::support::in_child([&] {
                  asio::io_context own;
                  const operation<skein::queue_counts> refused(own, queue_.counts());
                  own.run();
                  db_.reset();
                  return refused.error() == errc::forked ? 0 : 1;
              }),
              0);
    EXPECT_EQ(run(queue_.counts()).pending, 1U);
}

} // namespace
