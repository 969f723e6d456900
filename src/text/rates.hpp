#pragma once

#include <skein/clock.hpp>
#include <skein/rate_limit.hpp>

#include <locale>
#include <sstream>
#include <string>

namespace skein::text {

/// Returns a length in seconds, without a unit: "60", "0.25".
[[nodiscard]] inline std::string in_seconds(duration length)
{
    std::ostringstream digits;
    digits.imbue(std::locale::classic());
    digits.precision(15);
    digits << length.count();
    return digits.str();
}

/// Returns "1 in 0.25 s", or "100 in 1 s, with a burst of 10".
[[nodiscard]] inline std::string rate_in_words(const paced& rate)
{
    return std::to_string(rate.permits) + " in " + in_seconds(rate.per) + " s" +
           (rate.burst == 1 ? "" : ", with a burst of " + std::to_string(rate.burst));
}

} // namespace skein::text
