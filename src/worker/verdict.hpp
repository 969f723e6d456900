#pragma once

#include <skein/backoff.hpp>
#include <skein/clock.hpp>
#include <skein/detail/handler.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace skein::worker {

enum class cancel_reason { none, lost, stop_requested, time_limit, stopping };

/// What a worker does with a job or message once its handler has ended.
struct verdict {
    enum class kind { done, retry, bury, put_off, give_back };

    kind what = kind::give_back;
    duration delay{0};  ///< until it is due again; a retry uses `pauses`
    std::string reason; ///< why it was not done, or why its result is not kept
    std::optional<std::string> result;
    backoff pauses;
    double random = 0; ///< which of the possible pauses, see `backoff`

    /// The pause after this many failures.
    [[nodiscard]] duration pause_after(std::int64_t failures) const noexcept
    {
        return pauses.delay(failures, random);
    }
};

/// For a task given back unfinished because of a stop.
[[nodiscard]] verdict interrupted();

/// What an outcome came to. `lost`: the task was no longer ours, and nothing has changed.
enum class task_end { lost, finished, retried, dead, snoozed, given_back };

/// What an outcome comes to if the task is still ours.
[[nodiscard]] task_end end_of(verdict::kind what) noexcept;

/// `random`: 0 to 1.
[[nodiscard]] verdict judge(handled&& came, cancel_reason why, const backoff& pauses,
                            double random);

} // namespace skein::worker
