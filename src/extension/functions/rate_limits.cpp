// Rate limits with a fixed window.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "sqlite/store/rate_limits.hpp"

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

} // namespace

std::vector<function> rate_limit_functions()
{
    return {{"honker_rate_limit_try", {"name", "limit", "per"}, try_take},
            {"honker_rate_limit_sweep", {"older_than_s"}, sweep}};
}

} // namespace skein::extension
