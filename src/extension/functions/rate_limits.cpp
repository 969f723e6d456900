// Rate limits, with a fixed window or paced.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "sqlite/store/rate_limits.hpp"

#include <algorithm>
#include <limits>

namespace skein::extension {

namespace {

void try_take(function_call& call)
{
    const std::string_view name = call.text(0);
    const std::int64_t limit = call.integer(1);
    const std::int64_t per = call.integer(2);
    store::require_rate_limit(limit, per);
    call.result(call.host().atomically_anywhere([&] {
        return store::take_window_permit(call.host().tables(),
                                         {.name = name, .permits = limit, .per = per}, call.now())
            .is_taken;
    }));
}

void sweep(function_call& call)
{
    const std::int64_t older_than = call.integer(0);
    call.result(call.host().with_write_lock([&] {
        return store::prune_windows(call.host().tables(), older_than, no_limit, call.now());
    }));
}

constexpr std::int64_t microseconds_per_second = 1'000'000;

std::int64_t to_microseconds(std::int64_t seconds)
{
    constexpr std::int64_t max_seconds =
        std::numeric_limits<std::int64_t>::max() / microseconds_per_second;
    return std::clamp(seconds, -max_seconds, max_seconds) * microseconds_per_second;
}

/// The clock of SQL has whole seconds, so permits become available at the start of a second.
void try_take_paced(function_call& call)
{
    const std::string_view name = call.text(0);
    const core::pace pace{call.integer(1), to_microseconds(call.integer(2)), call.integer(3)};
    core::require_pace(pace);
    call.result(call.host().atomically_anywhere([&] {
        const std::int64_t now = to_microseconds(call.now());
        return store::take_paced_permit(call.host().tables(), name, pace, now).is_taken;
    }));
}

} // namespace

std::vector<function> rate_limit_functions()
{
    return {{"honker_rate_limit_try", {"name", "limit", "per"}, try_take},
            {"honker_rate_limit_sweep", {"older_than_s"}, sweep},
            {"skein_rate_limit_try_paced", {"name", "permits", "per_s", "burst"}, try_take_paced}};
}

} // namespace skein::extension
