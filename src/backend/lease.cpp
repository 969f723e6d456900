#include "backend/lease.hpp"

#include "backend/heartbeat.hpp"
#include "runtime/errors.hpp"

namespace skein::backend {

lease::~lease()
{
    if (shared_heartbeat) {
        shared_heartbeat->remove(*this);
    }
}

std::optional<std::string> lease::warning_of_refusal(const runtime::engine& database,
                                                     const std::string& name) const
{
    if (is_refusal_expected || !has_run_out(database.read_clocks())) {
        return std::nullopt;
    }
    return runtime::in_one_line("the outcome of " + name +
                                " was refused, because its lease had run out; it was held for " +
                                runtime::seconds_text(database.time_since(received_at)));
}

} // namespace skein::backend
