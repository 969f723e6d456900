#include "api/arguments/batches.hpp"

#include "api/arguments/common.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>

namespace skein::arguments {

batch_limits checked_batch_limits(const batch_options& options)
{
    if (options.max_size == 0 || options.max_size > max_claim_count) {
        throw error(errc::invalid_argument, "max_size: " + std::to_string(options.max_size) +
                                                " is not accepted; expected 1 to " +
                                                std::to_string(max_claim_count));
    }
    // The wait must end, since a limit or a capacity may keep a batch from ever filling.
    const double seconds = options.max_wait.count();
    if (std::isnan(seconds) || seconds < 0 || options.max_wait > std::chrono::hours{24}) {
        throw error(errc::invalid_argument, "max_wait: " + runtime::seconds_text(options.max_wait) +
                                                " is not accepted; expected zero to 24 hours");
    }
    if (options.max_bytes == 0) {
        throw error(errc::invalid_argument, "max_bytes: 0 is not accepted; expected 1 or more");
    }
    const auto max_bytes =
        std::min<std::uint64_t>(options.max_bytes, std::numeric_limits<std::int64_t>::max());
    return {options.max_size, std::chrono::round<std::chrono::nanoseconds>(options.max_wait),
            static_cast<std::int64_t>(max_bytes)};
}

} // namespace skein::arguments
