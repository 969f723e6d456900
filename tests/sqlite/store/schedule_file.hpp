#pragma once

#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/store/family_file.hpp"
#include "sqlite/store/schedule/schedules.hpp"
#include "sqlite/store/schedule/tick.hpp"
#include "support/process_zone.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace skein::sqlite::store {

/// Schedules and the queues that they enqueue into, in a process whose zone is UTC.
class schedule_file : public ::testing::Test {
protected:
    void add(const core::new_schedule& added, std::int64_t now)
    {
        tables_.write([&] { register_schedule(db_, added, now); });
    }

    /// A schedule that fires every `seconds`, added at 1000.
    void add_every(std::string_view name, const std::string& interval)
    {
        add({.name = name, .queue = "q", .expression = "@every " + interval, .payload = "1"}, 1000);
    }

    /// The result of a tick that may refuse some schedules.
    tick_outcome serve(std::int64_t due)
    {
        return tables_.write(
            [&] { return savepoint_.run([&] { return tick_schedules(db_, due, due); }); });
    }

    std::vector<schedule_fire> tick(std::int64_t due) { return tick(due, due); }

    /// A tick that fails as a whole.
    std::vector<schedule_fire> tick(std::int64_t due, std::int64_t now)
    {
        const auto all = [&] {
            tick_outcome outcome = tick_schedules(db_, due, now);
            require_no_refusal(outcome);
            return outcome.fires;
        };
        return tables_.write([&] { return savepoint_.run(all); });
    }

    /// The moments of a tick.
    std::vector<std::int64_t> fired(std::int64_t due)
    {
        std::vector<std::int64_t> moments;
        for (const schedule_fire& fired_job : tick(due)) {
            moments.push_back(fired_job.fire_at);
        }
        return moments;
    }

    [[nodiscard]] std::optional<std::int64_t> next_of(std::string_view name)
    {
        const std::optional<core::schedule> found = find_schedule(db_, name);
        return found ? found->next_fire_at : std::nullopt;
    }

    [[nodiscard]] std::optional<std::int64_t> soonest()
    {
        return sql::schedule::read::soonest(db_);
    }

    [[nodiscard]] std::optional<std::int64_t> soonest_after(std::int64_t time)
    {
        return sql::schedule::read::soonest_after(db_, {.time = time});
    }

    [[nodiscard]] std::int64_t count_due(std::int64_t time)
    {
        return sql::schedule::read::count_due(db_, {.now = time}).value();
    }

    [[nodiscard]] const support::plain_connection& file() const { return tables_.file(); }

    support::process_zone zone_{"UTC"};
    support::temporary_directory directory_;
    family_file tables_{directory_ / "test.db"};
    session db_{tables_.connection()};
    sqlite::savepoint savepoint_{tables_.connection(), "t"};
};

} // namespace skein::sqlite::store
