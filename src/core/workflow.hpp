#pragma once

#include <skein/job_state.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What the engines store for the steps and waits of a job. backend/workflows.hpp has the rules.

namespace skein::core {

/// Identifies a step among those of its job. The holder of the lease chooses the number.
struct step_key {
    std::int64_t number = 0;
    step_kind kind = step_kind::function;
    std::string name;
    /// The number of the step that the handler had passed last, or 0 at its start. Absent for a job
    /// whose steps have no order; see `backend::step_order`.
    std::optional<std::int64_t> follows = {};
};

/// Returns, for example: the sleep 'pause'.
[[nodiscard]] std::string describe_step(step_kind kind, std::string_view name);

/// Returns why a job is given back whose handler has not kept the order of its steps. Both
/// arguments come from `describe_step`.
[[nodiscard]] std::string order_error(std::string_view reached, std::string_view stored);

/// A step that has ended.
struct finished_step {
    step_key key;
    std::string value;                       ///< any bytes
    std::int64_t elapsed = 0;                ///< the microseconds since it began
    std::vector<std::int64_t> children = {}; ///< sorted and distinct; for `step_kind::children`
    /// The `children` that the step has created. The others existed, with the same unique key.
    std::vector<std::int64_t> created_children = {};
    std::optional<std::string> error = {}; ///< valid UTF-8; see `step_info::error`
    /// Whether an earlier try of this write may have been committed.
    bool is_repeated = false;
};

/// A sleep, a wait for jobs, or a wait for the signal that `key` names.
struct timed_wait {
    step_key key;
    /// Microseconds, from zero to about 100 years. Absent: it has no deadline.
    std::optional<std::int64_t> limit;
};

/// The state of a `timed_wait`.
struct wait_status {
    bool has_ended = false;
    std::optional<std::string> value = {}; ///< of the signal, if that has ended the wait
    /// Microseconds until the deadline, more than zero. Absent after the end, and without one.
    std::optional<std::int64_t> time_left = {};
};

/// The wait in which a job is suspended. `kind` is `sleep`, `signal` or `jobs`.
struct suspended_wait {
    std::int64_t step_number = 0;
    step_kind kind = step_kind::sleep;
    std::string name = {};
    bool has_deadline = false;
};

/// How many seconds a signal is kept by default: 400 days, which outlast a yearly sleep.
inline constexpr std::int64_t default_signal_ttl = std::int64_t{400} * 24 * 60 * 60;

struct new_signal {
    std::string name;
    std::string value;    ///< JSON text
    std::int64_t ttl = 0; ///< in seconds; 0 keeps it forever
    /// Whether to overwrite the value and lifetime of a stored signal, but not its time of sending.
    bool replaces = false;
};

/// Convert to and from the name that is stored, which is that of the enumerator. An unknown name
/// means `function`.
[[nodiscard]] std::string_view text_of(step_kind kind) noexcept;
[[nodiscard]] step_kind step_kind_of(std::string_view name) noexcept;

/// Begins the error of a job that has died because of `enqueue_options::after`.
inline constexpr std::string_view dependency_error_prefix = "dependency failed: ";

/// Returns the error of a job whose dependency has failed. `outcome` is `dead`, `cancelled` or
/// `gone`. The SQL of both engines repeats these texts.
[[nodiscard]] std::string dependency_error(std::int64_t dependency_id, job_outcome outcome);

/// Returns the text that refuses an id in `enqueue_options::after` which no job has had.
[[nodiscard]] std::string unknown_dependency_error(std::int64_t dependency_id);

} // namespace skein::core
