#pragma once

#include "support/asio.hpp"
#include "support/manual_fixture.hpp"
#include "support/process_zone.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::conformance {

/// The schedules of an engine, in UTC.
class schedule_fixture : public support::manual_fixture {
protected:
    /// Adds a schedule of the queue "q".
    void add(std::string_view name, std::string_view expression,
             const schedule_options& options = {})
    {
        db_.run(scheduler_.add(name, "q", expression, "null", options));
    }

    /// Finds a schedule, which must exist.
    schedule find(std::string_view name)
    {
        std::optional<schedule> found = db_.run(scheduler_.find(name));
        EXPECT_TRUE(found) << name;
        return found ? *std::move(found) : schedule();
    }

    /// Starts a scheduler, which runs while the test settles.
    support::operation<void> serve() { return db_.launch(scheduler_.run()); }

    /// How many live jobs there are.
    std::size_t jobs()
    {
        std::size_t count = 0;
        for (const auto& [name, queue_state] : db_.run(db_.database().queues())) {
            count += queue_state.live();
        }
        return count;
    }

    support::process_zone zone_{"UTC"};
    scheduler scheduler_ = db_.database().scheduler();
    queue queue_ = db_.database().queue("q");
};

inline std::vector<std::string> names_of(const std::vector<schedule>& schedules)
{
    std::vector<std::string> all;
    for (const schedule& schedule : schedules) {
        all.push_back(schedule.name);
    }
    return all;
}

class schedule_list_fixture : public schedule_fixture {
protected:
    /// All pages of this size; `between` runs after each.
    std::vector<std::string> pages(
        std::size_t size, const schedule_filter& filter = {},
        const std::function<void()>& between = [] {})
    {
        std::vector<std::string> all;
        std::optional<std::string> next;
        do {
            list_page<schedule> page =
                db_.run(scheduler_.list(filter, {.limit = size, .after = next}));
            EXPECT_LE(page.size(), size);
            for (std::string& listed_name : names_of(page)) {
                all.push_back(std::move(listed_name));
            }
            next = std::move(page.next);
            between();
        } while (next);
        return all;
    }
};

/// The state of a schedule's last job. In a file, one schedule is in the table that all programs
/// share, the other in ours.
class last_job_fixture : public schedule_fixture {
protected:
    last_job_fixture()
    {
        add("shared", "@every 10s", {.expires_in = std::chrono::hours{1}});
        add("own", "CRON_TZ=UTC */10 * * * * *", {.expires_in = std::chrono::hours{1}});
    }

    /// The schedule, which has a last job.
    schedule last(std::string_view name)
    {
        schedule found = find(name);
        EXPECT_TRUE(found.last_job_id) << name;
        return found;
    }
};

class scheduler_cancellation_fixture : public schedule_fixture {
protected:
    /// More handlers than a tick runs, from the alarm to the next sleep.
    static constexpr int steps_of_a_tick = 30;

    scheduler_cancellation_fixture() { add("s", "@every 10s"); }

    /// Lets a moment come and cancels at every step of its tick. Expects that the scheduler ends,
    /// and has either enqueued the job or left the moment to come.
    template <class Start>
    void cancel_at_every_step(Start start)
    {
        for (int step = 0; step < steps_of_a_tick; ++step) {
            support::operation<void> running = db_.start(start());
            db_.settle();
            const std::size_t before = jobs();
            const clock::wall_time occurrence = find("s").next_at.value();
            db_.clock().advance(std::chrono::seconds{10});
            db_.poll(step);
            running.cancel();
            db_.settle();
            ASSERT_TRUE(running.is_done()) << step;
            ASSERT_EQ(jobs(), find("s").next_at == occurrence ? before : before + 1) << step;
        }
    }

    /// Runs in a coroutine that checks for its cancellation by itself.
    static asio::awaitable<void> run_unthrown(scheduler running)
    {
        co_await asio::this_coro::throw_if_cancelled(false);
        co_await running.run();
    }
};

} // namespace skein::conformance
