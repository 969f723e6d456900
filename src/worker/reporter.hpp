#pragma once

#include "backend/worker_registry.hpp"
#include "runtime/engine.hpp"
#include "worker/task.hpp"

#include <skein/inspection/worker_info.hpp>

#include <chrono>
#include <cstddef>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::worker {

/// Keeps the entry of one run in the worker registry; see `worker_info`. Like the heartbeat, it
/// runs on the engine's strand, so that a blocking handler does not make its worker look dead.
///
/// A report that fails never affects the work. Its numbers are sent with the next one.
class reporter final : public std::enable_shared_from_this<reporter> {
public:
    /// `worker` has the name, the source and the slots.
    reporter(std::shared_ptr<runtime::engine> engine,
             std::shared_ptr<const backend::worker_registry> registry, worker_info worker);

    // The run calls these, on any thread.

    void start();
    void set_busy_slots(std::size_t count);
    /// `names`: each is a `task::name`. Only the first ten are reported.
    void set_hung_handlers(std::vector<std::string> names);
    void set_outage(const std::optional<std::string>& reason);
    void record(const task& ended, const verdict& decision, task_end end);
    void record_unknown_kind(const task& refused);

    /// Returns an operation that writes the last report, which removes the entry. It gives up after
    /// a second.
    [[nodiscard]] std::shared_ptr<runtime::operation> make_stop();

private:
    /// What has happened since the last report.
    struct activity {
        std::map<std::string, work_totals> totals;                       ///< by queue or transport
        std::map<std::string, std::map<std::string, work_totals>> kinds; ///< `totals` by kind
        std::map<std::int64_t, core::message_error> errors;
    };

    void mark_changed();
    void update_unknown_kinds();

    // These run on the engine's strand.

    void write();
    [[nodiscard]] core::worker_report make_report();
    void add_history(core::worker_report& report);
    void on_written(bool was_last, const std::exception_ptr& failure);
    void wait_for_next_report(bool has_failed);
    [[nodiscard]] std::chrono::nanoseconds continue_stop(runtime::steady_time deadline);

    const std::shared_ptr<runtime::engine> engine_;
    const std::shared_ptr<const backend::worker_registry> registry_;
    const std::string id_;
    const runtime::steady_time started_at_;

    std::mutex mutex_; ///< guards the members up to the next blank line
    worker_info worker_;
    activity recent_;
    /// When each unknown kind was last given back, by its queue or transport and its name.
    std::map<std::pair<std::string, std::string>, runtime::steady_time> refused_at_;
    std::optional<runtime::steady_time> changed_at_; ///< the first change since the last report
    std::weak_ptr<runtime::operation> timer_;
    std::weak_ptr<runtime::operation> stop_;

    activity unconfirmed_; ///< sent, but not known to be committed
    std::optional<runtime::steady_time> all_queues_reported_at_;
    std::weak_ptr<runtime::operation> write_;
    bool is_writing_ = false;
    bool is_stopping_ = false;
    bool has_ended_ = false;
    bool has_warned_ = false;
};

} // namespace skein::worker
