#pragma once

#include "backend/job.hpp"
#include "backend/step_order.hpp"
#include "backend/workflows.hpp"
#include "core/workflow.hpp"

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
        std::optional<std::string> error = {};
    };

    /// A `step_failure` that the handler may be catching.
    struct thrown_failure {
        std::string text; ///< what the exception says
        /// Set if the failure is new. It is stored if the handler goes on.
        std::optional<core::finished_step> unstored = {};
    };

    /// One call of a step or a wait, from its start until it returns or throws.
    class call;

    [[nodiscard]] bool is_loaded() const noexcept { return is_loaded_; }
    void load(stored_workflow workflow);
    [[nodiscard]] std::int64_t priority() const noexcept { return priority_; }

    /// Decides that the claim ends with `action`, and throws `reason`, as all further steps do. If
    /// the end has been decided before, it throws the earlier reason.
    [[noreturn]] void end_claim(job_action action, std::exception_ptr reason);
    /// Ends the claim with a dead letter, because the handler has broken a rule.
    [[noreturn]] void refuse(const std::string& reason);
    /// Throws if the end of the claim has been decided.
    void require_running() const;
    /// Returns the action that replaces the handler's own outcome, or null.
    [[nodiscard]] const job_action* ending() const noexcept
    {
        return ending_ ? &*ending_ : nullptr;
    }
    /// Returns the exception that was passed to `end_claim`, or null.
    [[nodiscard]] const std::exception_ptr& ending_reason() const noexcept
    {
        return ending_reason_;
    }

    /// How many calls have ended with a stored step.
    [[nodiscard]] std::size_t position() const noexcept { return passed_.size(); }
    /// Notes that the handler has returned to its middleware, or has thrown.
    void leave_handler() noexcept { handler_end_ = passed_.size(); }
    /// Undoes the calls between `position` and `leave_handler`, so that a handler which is called
    /// again replays its stored steps.
    void rewind(std::size_t position) noexcept;

    std::optional<thrown_failure> last_failure; ///< cleared by the next call
    /// Whether the claim ends because the handler has not kept the order of the steps.
    bool is_out_of_order = false;

private:
    /// The steps of one kind and name, in the order of their numbers.
    struct series {
        std::vector<record> records;
        std::size_t passed_count = 0;
    };

    struct passed_step {
        series* of;
        std::int64_t number;
    };

    [[nodiscard]] std::optional<std::int64_t> last_passed_in_chain() const noexcept;

    std::map<std::pair<step_kind, std::string>, series> series_;
    std::vector<passed_step> passed_;
    step_order order_;
    bool is_loaded_ = false;
    std::int64_t priority_ = 0;
    std::int64_t last_number_ = 0;
    std::size_t handler_end_ = 0; ///< the position at `leave_handler`
    const call* running_ = nullptr;
    std::optional<job_action> ending_;
    std::exception_ptr ending_reason_;
};

class step_log::call {
public:
    /// Throws as `require_running` does, and ends the claim if another call is running.
    call(step_log& log, step_kind kind, std::string name);
    call(const call&) = delete;
    call& operator=(const call&) = delete;
    ~call() { log_.running_ = nullptr; }

    /// The number is set by `begin`.
    [[nodiscard]] const core::step_key& key() const noexcept { return key_; }

    /// Returns the step of the loaded log that the handler must pass before this one, or null.
    [[nodiscard]] const core::step_key* find_bypassed() const noexcept;

    /// Finds the step's place in the loaded log, which the following functions need.
    void begin();

    /// Return this step, and the one of the same name before it; null if that is not stored.
    [[nodiscard]] const record* stored() const noexcept;
    [[nodiscard]] const record* previous() const noexcept;
    /// Whether no step is stored after this one.
    [[nodiscard]] bool is_latest() const noexcept { return key_.number == log_.last_number_; }

    /// Notes what the database has stored under `key`.
    void note_stored(bool has_ended, std::optional<std::string> value = {});
    /// Notes that the step has failed for good. The next call stores it in the database.
    void note_failure(std::string error);
    /// Moves past the stored step, so that the next call of this name is another step.
    void pass();

private:
    step_log& log_;
    core::step_key key_;
    series& series_;
};

} // namespace skein::backend
