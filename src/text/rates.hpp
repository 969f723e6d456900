#pragma once

#include "text/durations.hpp"

#include <skein/rate_limit.hpp>

#include <string>

namespace skein::text {

/// Returns a rate as `parse_rate` reads it: "100/s", "1/250ms".
[[nodiscard]] inline std::string rate_text(const paced& rate)
{
    const std::string period = duration_text(rate.per);
    const bool is_one_unit =
        period.starts_with('1') && period.find_first_not_of("0123456789.") == 1;
    return std::to_string(rate.permits) + '/' + period.substr(is_one_unit ? 1 : 0);
}

/// Returns "1/250ms", or "100/s, with a burst of 10".
[[nodiscard]] inline std::string rate_in_words(const paced& rate)
{
    return rate_text(rate) +
           (rate.burst == 1 ? "" : ", with a burst of " + std::to_string(rate.burst));
}

} // namespace skein::text
