#pragma once

#include "core/schedule.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <skein/clock.hpp>
#include <skein/job_keys.hpp>
#include <skein/schedule.hpp>
#include <skein/scheduler.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

/// A `core::new_schedule` that owns its strings.
struct new_schedule {
    std::string name;
    std::string queue;
    std::string expression;
    std::string payload;
    core::new_schedule options; ///< everything except the strings above

    /// Returns views into this object.
    [[nodiscard]] core::new_schedule view() const
    {
        core::new_schedule result = options;
        result.name = name;
        result.queue = queue;
        result.expression = expression;
        result.payload = payload;
        return result;
    }
};

/// A `core::schedule_change` that owns its strings.
struct schedule_change {
    std::optional<std::string> expression;
    std::optional<std::string> payload;
    core::schedule_change options; ///< everything except the strings above

    /// Returns views into this object.
    [[nodiscard]] core::schedule_change view() const
    {
        core::schedule_change result = options;
        result.expression = expression;
        result.payload = payload;
        return result;
    }
};

/// A `core::schedule_filter` that owns its strings.
struct schedule_filter {
    std::optional<std::string> queue;
    std::optional<std::string> name_part;
    std::optional<bool> is_enabled;
    std::optional<bool> has_ended;

    /// Returns views into this object.
    [[nodiscard]] core::schedule_filter view() const
    {
        return {.queue = queue,
                .name_part = name_part,
                .is_enabled = is_enabled,
                .has_ended = has_ended};
    }
};

/// The pause after a failed tick, which doubles with each consecutive failure.
struct tick_backoff {
    std::chrono::seconds length{0};
    runtime::steady_time until;
    /// Set if only some schedules were refused: the second up to which schedules were tried.
    /// Schedules that become due later still fire during the pause. Absent if the whole tick
    /// failed.
    std::optional<std::int64_t> tried = {};
    std::int64_t refused = 0; ///< the number of schedules that were refused or wait for room
};

/// The object behind a `scheduler` handle.
///
/// Inside a transaction, a change throws `core::invalid_argument` for errors that depend on the
/// stored schedule or on the time.
class scheduler : public std::enable_shared_from_this<scheduler> {
public:
    scheduler(const scheduler&) = delete;
    scheduler& operator=(const scheduler&) = delete;
    virtual ~scheduler() = default;

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }

    // Each `bool` result says whether a schedule was changed.

    [[nodiscard]] virtual runtime::request<void> add(new_schedule definition) const = 0;
    [[nodiscard]] virtual runtime::request<bool> update(std::string name,
                                                        schedule_change change) const = 0;
    [[nodiscard]] virtual runtime::request<bool> remove(std::string name) const = 0;
    [[nodiscard]] virtual runtime::request<bool> pause(std::string name) const = 0;
    [[nodiscard]] virtual runtime::request<bool> resume(std::string name) const = 0;

    /// Enqueues a schedule's job now. The result is empty if there is no such schedule.
    [[nodiscard]] virtual runtime::request<std::optional<enqueued_job>>
    run_now(std::string name) const = 0;

    [[nodiscard]] virtual runtime::request<std::vector<schedule>> list() const = 0;
    [[nodiscard]] virtual runtime::request<list_page<schedule>>
    list(schedule_filter filter, std::int64_t limit, std::optional<std::string> after) const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<schedule>>
    find(std::string name) const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<clock::wall_time>> next_due() const = 0;

    /// Waits until schedules are due, and enqueues their jobs. `last` is the result of the previous
    /// tick. The result is set even if the operation fails; `tick_failures` computes it. If `waits`
    /// is false, it ends at once when nothing is due.
    [[nodiscard]] virtual runtime::request<std::optional<tick_backoff>>
    tick(const std::optional<tick_backoff>& last, bool waits) const = 0;

protected:
    explicit scheduler(std::shared_ptr<runtime::engine> engine) : engine_(std::move(engine)) {}

private:
    const std::shared_ptr<runtime::engine> engine_;
};

/// Converts a stored schedule to the public type. The caller fills in its last job.
[[nodiscard]] schedule to_public_schedule(core::schedule stored);

/// The failure policy that the engines' `scheduler::tick` operations share: log the failure and
/// back off. The `after_` functions return the result of the tick.
class tick_failures {
public:
    /// `last` is the result of the previous tick.
    tick_failures(std::shared_ptr<const runtime::engine> engine, std::optional<tick_backoff> last);

    [[nodiscard]] const std::optional<tick_backoff>& last() const noexcept { return last_; }
    [[nodiscard]] bool is_pausing() const noexcept;

    /// Handles a tick at the second `due` that may have refused some schedules. Logs them through
    /// `warn`, unless they are refused again during a pause. Schedules that wait for room share
    /// the pause, which starts short again whenever one of them advances.
    [[nodiscard]] std::optional<tick_backoff>
    after_refusals(const std::vector<core::schedule_refusal>& refusals,
                   const std::vector<core::waiting_schedule>& waiting, std::int64_t due,
                   const std::function<void(const std::string&)>& warn) const;

    /// Handles a tick that failed as a whole with an error that is worth a retry.
    [[nodiscard]] tick_backoff after_failure(const std::exception_ptr& failure) const noexcept;

private:
    [[nodiscard]] tick_backoff longer_pause() const noexcept;

    const std::shared_ptr<const runtime::engine> engine_;
    const std::optional<tick_backoff> last_;
};

} // namespace skein::backend
