#pragma once

#include "backend/job.hpp"
#include "core/workflow.hpp"

#include <skein/inspection/workflow_info.hpp>

#include <cstddef>
#include <cstdint>
#include <exception>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

/// The steps of a job as one claim knows them, and how far its handler has come. Like the job's
/// handle, it is used by one thread at a time.
class step_log {
public:
    /// A stored step.
    struct record {
        std::int64_t number = 0;
        bool has_ended = false;
        std::optional<std::string> value = {};
    };

    /// One call of a step or a wait, from its start until it returns or throws.
    class call;

    [[nodiscard]] bool is_loaded() const noexcept { return is_loaded_; }
    /// Does nothing if another call has loaded the steps meanwhile.
    void load(std::vector<step_info> steps);

    /// Throws if the handler must not go on with steps: the job is suspended, has misused a step,
    /// or does not know what is stored.
    void require_running() const;

    /// Records what the end of the claim must do, and throws `suspension`.
    [[noreturn]] void suspend(core::suspended_wait wait, duration delay);
    /// Makes `require_running` throw `failure`, after a write whose outcome is unknown.
    void give_up(std::exception_ptr failure) noexcept { unknown_outcome_ = std::move(failure); }

    /// The action that replaces the handler's own outcome: a suspension, or the failure of a
    /// misuse.
    [[nodiscard]] const std::optional<job_action>& ending() const noexcept { return ending_; }

    /// How many calls have succeeded. `rewind` makes all later calls count as not made.
    [[nodiscard]] std::size_t position() const noexcept { return passed_.size(); }
    void rewind(std::size_t position) noexcept;

private:
    /// The steps of one kind and name, in the order of their numbers.
    struct series {
        std::vector<record> records;
        std::size_t passed_count = 0;
        bool has_failed = false; ///< whether the last call has thrown
    };

    /// Decides that the claim ends with a `retry` or a `fail`, and throws.
    void refuse(job_action::kind consequence, const std::string& reason);

    std::map<std::pair<step_kind, std::string>, series> series_;
    std::vector<series*> passed_;
    std::int64_t last_number_ = 0;
    bool is_loaded_ = false;
    const call* running_ = nullptr;
    std::optional<job_action> ending_;
    std::exception_ptr unknown_outcome_;
};

class step_log::call {
public:
    /// Throws as `require_running` does, also if this call is a misuse.
    call(step_log& log, step_kind kind, std::string name);
    call(const call&) = delete;
    call& operator=(const call&) = delete;
    ~call();

    // The log must be loaded for these.

    /// Returns null if this step is not stored.
    [[nodiscard]] const record* stored() const noexcept;
    /// Whether it is stored, and no step after it.
    [[nodiscard]] bool is_latest() const noexcept;

    /// Returns the key under which it is stored, or a new one.
    [[nodiscard]] core::step_key key();
    /// Notes what the database has stored under `key`.
    void note_stored(record step);
    /// Counts the call as one that has succeeded, and returns the stored value.
    std::optional<std::string> pass();

private:
    step_log& log_;
    const step_kind kind_;
    const std::string name_;
    series& series_;
    bool has_passed_ = false;
};

} // namespace skein::backend
