#pragma once

#include "runtime/time.hpp"
#include "worker/run_context.hpp"
#include "worker/task.hpp"

#include <skein/clock.hpp>

#include <optional>
#include <stdexcept>
#include <string_view>

namespace skein::worker {

/// What a handler throws for a kind that it does not know. During a rolling deploy, a newer worker
/// may know the kind, so the task is given back without using an attempt.
class unknown_kind : public std::runtime_error {
public:
    using runtime_error::runtime_error;
};

/// Decides for how long a run gives back the tasks of kinds that it does not know, and logs them.
class unknown_kinds {
public:
    explicit unknown_kinds(run_context& run) : run_(run) {}

    /// Returns the pause after which the task is due again.
    [[nodiscard]] duration on_refused(const task& refused, std::string_view reason);

    /// Call this when a handler has taken its task.
    void on_accepted() noexcept { refusing_since_.reset(); }

private:
    void log(const task& refused, std::string_view reason, runtime::steady_time now);

    run_context& run_;
    /// The first refusal since a handler has last taken a task.
    std::optional<runtime::steady_time> refusing_since_;
    std::optional<runtime::steady_time> logged_at_;
};

} // namespace skein::worker
