// Whatever other programs have stored in a column of times, waits do not spin, lists end, and
// housekeeping gets done.

#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using skein::support::manual_database;
using skein::support::operation;
using skein::support::plain_connection;

struct time_column {
    std::string table;
    std::string name;

    friend void PrintTo(const time_column& printed, std::ostream* out)
    {
        *out << printed.table << '.' << printed.name;
    }
};

/// A database with some of everything, and a clock that the test moves.
class odd_world {
public:
    odd_world()
    {
        for (const char* character : {"1", "2", "3", "4"}) {
            run(jobs_.enqueue(character, {.concurrency = {.key = "c", .limit = 2}}));
        }
        run(jobs_.enqueue("5", {.due = 900s, .expires_in = 9000s}));
        run(jobs_.enqueue("6", {.due = 900s, .unique = {.key = "u", .period = 900s}}));
        static_cast<void>(run(jobs_.claim({.visibility = 900s})).detach());
        EXPECT_TRUE(run(run(jobs_.claim()).fail("no")));
        run(db_.database().results().save(99, "1", 900s));
        for (const char* character : {"a", "b", "c"}) {
            run(messages_.publish(character, "1"));
        }
        static_cast<void>(run(messages_.claim()).detach());
        EXPECT_TRUE(run(run(messages_.claim()).nack(900s)));
        run(plans_.add("shared", "made", "@every 1d", "1"));
        run(plans_.add("own", "made", "@every 1d", "1", {.runs = 9}));
        run(db_.database().channel("channel").notify("1"));
        run(events_.publish("1"));
        run(fixed_.take());
        run(paced_.take());
        held_ = run(db_.database().lock("held").acquire());
    }

    /// Returns false if the column does not accept the value.
    bool store(const time_column& where, const std::string& value) const
    {
        other_.sql("UPDATE OR IGNORE " + where.table + " SET " + where.name + " = " + value);
        return other_.value("SELECT count(*) FROM " + where.table + " WHERE " + where.name +
                            " IS " + value) != "0";
    }

    /// Each entry of each list comes exactly once.
    void look()
    {
        const queue_counts counts = run(jobs_.counts());
        EXPECT_EQ(list(live_state::pending), counts.pending);
        EXPECT_EQ(list(live_state::scheduled), counts.scheduled);
        EXPECT_EQ(list(live_state::processing), counts.processing);
        EXPECT_EQ(run(jobs_.dead_letters().list()).size(), counts.dead);
        EXPECT_EQ(list_groups(), run(messages_.counts()).groups);
        EXPECT_EQ(run(plans_.list()).size(), 2U);
    }

    void wait()
    {
        const auto job = db_.start(jobs_.claim({.visibility = 900s}));
        const auto no_job = db_.start(db_.database().queue("empty").claim());
        const auto message = db_.start(messages_.claim());
        const auto end = db_.start(db_.database().results().wait(5));
        const auto lock = db_.start(db_.database().lock("held").acquire());
        const auto window = db_.start(fixed_.take());
        const auto pace = db_.start(paced_.take());
        const auto ticks = db_.start(plans_.run());
        settle();
        for (const std::chrono::seconds step : {0s, 1s, 1000s, 100'000s}) {
            db_.clock().advance(step + 1ms);
            settle();
        }
        EXPECT_FALSE(ticks.is_done());
    }

    void keep_house()
    {
        run(jobs_.sweep_expired());
        run(jobs_.dead_letters().redrive_many({.all = true}));
        run(jobs_.dead_letters().purge_many({.all = true}));
        run(db_.database().results().prune());
        run(db_.database().maintain_once({.rate_limits = 0s}));
        run(db_.database().prune_notifications({.older_than = 0s}));
        run(events_.prune({.older_than = 0s}));
        run(messages_.repair());
    }

private:
    /// Runs what is ready. That ends soon, unless something polls without a pause.
    void settle()
    {
        constexpr std::size_t max_rounds = 20'000;
        std::size_t steps = 0;
        db_.context().restart();
        while (db_.context().poll_one() != 0) {
            if (++steps == max_rounds) {
                throw std::runtime_error("it spins");
            }
        }
    }

    template <class Result>
    Result run(asio::awaitable<Result> work)
    {
        operation<Result> started = db_.start(std::move(work));
        settle();
        return started.result();
    }

    std::size_t list(live_state state)
    {
        std::set<std::int64_t> seen;
        std::optional<std::string> last;
        while (seen.size() < 20) {
            const auto page = run(jobs_.list({.state = state}, {.limit = 1, .after = last}));
            if (page.empty()) {
                break;
            }
            EXPECT_TRUE(seen.insert(page[0].id).second) << page[0].id << " comes again";
            last = page[0].cursor;
        }
        return seen.size();
    }

    std::size_t list_groups()
    {
        std::set<std::string> seen;
        std::optional<std::string> last;
        while (seen.size() < 20) {
            const auto page = run(messages_.groups({}, {.limit = 1, .after = last}));
            if (page.empty()) {
                break;
            }
            EXPECT_TRUE(seen.insert(page[0].name).second) << page[0].name << " comes again";
            last = page[0].name;
        }
        return seen.size();
    }

    manual_database db_;
    plain_connection other_{db_.path()};
    queue jobs_ = db_.database().queue("q");
    transport messages_ = db_.database().transport();
    stream events_ = db_.database().stream("topic");
    scheduler plans_ = db_.database().scheduler();
    rate_limit fixed_ = db_.database().rate_limit("l", fixed_window(1, 900s));
    rate_limit paced_ = db_.database().rate_limit("l", skein::paced(1, 900s));
    lock_guard held_;
};

class OddTimes : public ::testing::TestWithParam<time_column> {};

TEST_P(OddTimes, CauseNoBusyLoopOrEndlessListing)
{
    for (const std::string value : {"'soon'", "x'01'", "NULL", "9e999", "-9e999", "-5", "50.5"}) {
        SCOPED_TRACE(value);
        auto setup = std::make_unique<odd_world>();
        if (!setup->store(GetParam(), value)) {
            continue;
        }
        try {
            setup->look();
            setup->wait();
            setup->keep_house();
        } catch (const std::exception& failure) {
            ADD_FAILURE() << failure.what();
            static_cast<void>(setup.release()); // it could not be closed while it spins
        }
    }
}

INSTANTIATE_TEST_SUITE_P(
    InEachColumn, OddTimes,
    ::testing::Values(
        time_column{"_honker_live", "run_at"}, time_column{"_honker_live", "claim_expires_at"},
        time_column{"_honker_live", "claimed_at"}, time_column{"_honker_live", "created_at"},
        time_column{"_honker_live", "expires_at"}, time_column{"_honker_dead", "run_at"},
        time_column{"_honker_dead", "created_at"}, time_column{"_honker_dead", "died_at"},
        time_column{"_honker_results", "created_at"}, time_column{"_honker_results", "expires_at"},
        time_column{"_honker_scheduler_tasks", "next_fire_at"},
        time_column{"_skein_schedules", "next_fire_at"}, time_column{"_skein_schedules", "ends_at"},
        time_column{"_honker_locks", "expires_at"},
        time_column{"_honker_rate_limits", "window_start"},
        time_column{"_skein_rate_limits", "arrival"}, time_column{"_honker_stream", "created_at"},
        time_column{"_honker_notifications", "created_at"},
        time_column{"_skein_job_keys", "ends_at"}, time_column{"_skein_limited_jobs", "run_at"},
        time_column{"harel_transport_messages", "lock_expiry"},
        time_column{"harel_transport_groups", "last_claimed_at"},
        time_column{"harel_transport_groups", "blocked_until"}));

} // namespace
