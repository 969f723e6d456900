#pragma once

#include "runtime/engine.hpp"
#include "worker/run_settings.hpp"
#include "worker/task.hpp"

#include <skein/asio.hpp>

#include <atomic>
#include <chrono>
#include <exception>
#include <memory>
#include <random>
#include <vector>

namespace skein::worker {

/// The state that the parts of a run share, and the callbacks through which they report to it.
/// `worker_run` implements it. Used on the run's strand.
class run_context : public std::enable_shared_from_this<run_context> {
public:
    run_context(asio::any_io_executor caller_executor, std::shared_ptr<task_source> tasks,
                run_settings options);
    run_context(const run_context&) = delete;
    run_context& operator=(const run_context&) = delete;
    virtual ~run_context() = default;

    virtual void on_claimed(std::vector<std::shared_ptr<task>> claimed) = 0;
    virtual void on_handled(std::shared_ptr<task> claimed, handled&& outcome,
                            cancel_reason reason) = 0;
    /// Lets the run learn from an outcome whether its destination is available. `on_handled` does
    /// that too.
    virtual void watch_for_outage(task& claimed, const handled& outcome) = 0;
    /// A handler has begun to count as hung, or such a handler has ended.
    virtual void on_hung_handlers_changed() = 0;
    /// A clock has jumped, or the process has stood still.
    virtual void on_time_skipped() = 0;
    /// Gives a task back without counting the attempt. Call `request_update` afterwards.
    virtual void give_back(std::shared_ptr<task> claimed) = 0;
    /// The outcome of a task has been committed.
    virtual void on_recorded(const task& claimed, const verdict& decision, task_end end) = 0;
    /// Lets a task's lease lapse, because its outcome may never be written.
    virtual void stop_extending(const task& claimed) = 0;
    /// Stops the run after an error that no retry can fix.
    virtual void on_fatal_error(std::exception_ptr failure) = 0;
    /// Asks the run to check soon whether it can write, launch, claim or end.
    virtual void request_update() = 0;

    [[nodiscard]] runtime::engine& engine() const noexcept { return *source->engine(); }
    /// Returns a number from 0 to 1, for jitter.
    [[nodiscard]] double random() { return std::uniform_real_distribution<>(0, 1)(random_); }
    void warn(std::string text) const;

    /// Runs `callback` on the strand after `delay`, unless the returned alarm is destroyed first.
    template <class Callback>
    [[nodiscard]] std::unique_ptr<skein::alarm> set_alarm(std::chrono::nanoseconds delay,
                                                          const Callback& callback) const
    {
        std::unique_ptr<skein::alarm> alarm = engine().make_alarm(strand);
        alarm->set(delay, callback);
        return alarm;
    }

    const asio::any_io_executor executor; ///< the caller's
    const runtime::strand strand;
    const std::shared_ptr<task_source> source;
    const run_settings settings;

    /// Set directly by the thread that requests a stop, since handlers may be blocking the strand.
    std::atomic<bool> is_stop_requested = false;

private:
    std::mt19937_64 random_;
};

/// Returns how long to back off after this many consecutive failures of the database, or of a
/// handler's destination.
[[nodiscard]] std::chrono::nanoseconds pause_after_failures(std::int64_t failures, double random);

} // namespace skein::worker
