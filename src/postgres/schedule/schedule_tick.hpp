#pragma once

#include "port/tick_failures.hpp"
#include "postgres/schedule/schedule_rows.hpp"
#include "postgres/schedule/server_scheduler.hpp"
#include "postgres/step.hpp"

#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace skein::postgres {

/// Waits until schedules are due, and enqueues their jobs. It reads them, computes their moments,
/// and tells the server how many jobs each gets and when it is due next.
class schedule_tick final : public waiter {
public:
    /// `last`: the result of the previous tick.
    schedule_tick(std::shared_ptr<const server_scheduler> where,
                  const std::optional<port::tick_pause>& last);

    std::vector<std::string> sources() const override;
    const std::string& accepts() const noexcept override { return accepts_; }
    std::size_t size() const noexcept override { return 1; }
    call ask(std::span<const std::shared_ptr<waiter>> line) const override;
    bool take(rows found) override;
    bool has_question() const noexcept override { return !due_.empty(); }
    void report(runtime::event_sink& to) const override { report_runs(to, runs_); }
    void touch(waiting_lines& lines) const override { touch_queues(lines, runs_); }
    void failed(const std::exception_ptr& failure) noexcept override;

    std::optional<port::tick_pause> result; ///< passed to the next tick

private:
    struct due_schedule {
        std::string name;
        std::int64_t version = 0;
        std::int64_t jobs = 0;
        std::optional<std::int64_t> next;
    };

    void plan(rows found);
    [[nodiscard]] call ask_to_fire() const;

    const std::shared_ptr<const server_scheduler> where_;
    const port::tick_failures failures_;
    const std::string accepts_ = line_of_its_own();
    std::vector<due_schedule> due_; ///< to be served next
    std::vector<scheduled_run> runs_;
};

} // namespace skein::postgres
