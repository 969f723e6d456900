#include "worker/kind_policy.hpp"

#include "api/arguments/deadlines.hpp"
#include "core/envelope.hpp"

#include <algorithm>
#include <optional>
#include <string>

namespace skein::worker {

const job_kind* kind_for(const detail::handler_kinds& kinds, std::string_view payload)
{
    if (kinds.by_name.empty()) {
        return kinds.only;
    }
    const std::string name = core::kind_of(payload);
    const auto match = std::ranges::find(kinds.by_name, std::string_view(name), &job_kind::name);
    return match != kinds.by_name.end() ? *match : nullptr;
}

std::chrono::nanoseconds time_limit_of(const task& claimed, const run_settings& settings)
{
    if (claimed.declared_kind == nullptr || !claimed.declared_kind->time_limit) {
        return settings.deadlines.time_limit;
    }
    const duration limit = *claimed.declared_kind->time_limit;
    return limit < arguments::longest_run ? std::chrono::ceil<std::chrono::nanoseconds>(limit)
                                          : no_limit;
}

verdict with_backoff_of(const task& ended, verdict decision)
{
    if (decision.type != verdict::kind::retry) {
        return decision;
    }
    if (const std::optional<backoff> policy = ended.declared_kind->backoff.exponential()) {
        decision.retry_policy = {capped_delay(policy->initial), capped_delay(policy->max)};
    } else if (const kind_backoff::function_type function =
                   ended.declared_kind->backoff.function()) {
        try {
            // A backoff with equal bounds and no jitter gives exactly this pause.
            const duration pause = capped_delay(function(ended.attempt()));
            decision.retry_policy = {pause, pause};
            decision.random = 1;
        } catch (...) { // NOLINT(bugprone-empty-catch): the worker's backoff applies
        }
    }
    return decision;
}

} // namespace skein::worker
