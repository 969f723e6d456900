#pragma once

#include "backend/worker_registry.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <skein/clock.hpp>
#include <skein/inspection/worker_info.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {

enum class attempt_end { finished, retried, dead };

/// An attempt whose outcome is committed.
struct ended_attempt {
    std::string_view source; ///< the name of its queue, or the prefix of its transport
    std::string_view payload;
    attempt_end end = attempt_end::finished;
    std::optional<duration> waiting = {}; ///< how long it was due before its claim
    std::optional<duration> running = {};
};

/// Keeps the entry of one worker in the registry; see `worker_info`. Like the heartbeat, it runs on
/// the engine's strand, so that a blocking handler does not make its worker look dead.
///
/// A report that fails never affects the work. Its numbers are sent with the next one.
class reporter final : public runtime::completion_listener,
                       public std::enable_shared_from_this<reporter> {
public:
    /// Whom it reports. For `loops`, it does not keep the database's context running.
    enum class role { run, loops };

    /// `worker` has the name, the source and the slots.
    reporter(std::shared_ptr<runtime::engine> engine,
             std::shared_ptr<const worker_registry> registry, worker_info worker, role served);

    // These are safe from any thread.

    /// Calls `enter` soon.
    void start();
    void set_slots(std::size_t count, std::size_t busy);
    void add_queue(const std::string& name);
    void remove_queue(const std::string& name);
    /// `names`: of jobs or messages, as in the log. Only the first ten are reported.
    void set_hung_handlers(std::vector<std::string> names);
    void set_outage(const std::optional<std::string>& reason);
    /// Returns whether it is the first attempt since the last report.
    bool record(const ended_attempt& attempt);
    void record_unknown_kind(const std::string& source, std::string_view payload);

    /// Returns an operation that calls `leave`, and waits up to a second for that report.
    [[nodiscard]] std::shared_ptr<runtime::operation> make_stop();

    // These run on the engine's strand.

    /// Adds the entry, and keeps it up to date.
    void enter();
    /// Writes a report that removes the entry.
    void leave();
    /// While it has not entered: writes what is left to report. Returns false if that is nothing.
    [[nodiscard]] bool write_remainder();
    /// For a database that is being closed: returns the write of what is left to report, which
    /// removes the entry, or null. Nothing is repeated if it fails.
    [[nodiscard]] std::shared_ptr<runtime::operation> make_last_report();

private:
    /// What has happened since the last report.
    struct activity {
        std::map<std::string, work_totals, std::less<>> totals;          ///< by queue or transport
        std::map<std::string, std::map<std::string, work_totals>> kinds; ///< `totals` by kind
    };

    void mark_changed() noexcept;
    void update_unknown_kinds();

    // These run on the engine's strand.

    [[nodiscard]] bool has_remainder();
    void write();
    [[nodiscard]] core::worker_report make_report();
    void add_history(core::worker_report& report);
    void on_complete(std::exception_ptr failure, runtime::caller_group& callers) noexcept override;
    void on_written(const std::exception_ptr& failure);
    void cancel_timer();
    void wait_for_next_report(bool has_failed);
    [[nodiscard]] std::chrono::nanoseconds continue_stop(runtime::steady_time deadline);

    const std::shared_ptr<runtime::engine> engine_;
    const std::shared_ptr<const worker_registry> registry_;
    const role role_;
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
    bool wants_entry_ = false;      ///< between `enter` and `leave`
    bool is_writing_entry_ = false; ///< whether the latest report has added or renewed the entry
    bool may_have_entry_ = false;   ///< until a report has removed it
    bool is_stopping_ = false;
    bool has_ended_ = false;
    bool has_warned_ = false;
};

} // namespace skein::backend
