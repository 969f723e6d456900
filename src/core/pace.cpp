#include "core/pace.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <system_error>

namespace skein::core {

namespace {

/// The range of times to which a whole burst can be added.
constexpr std::int64_t max_time = std::numeric_limits<std::int64_t>::max() / 2;

} // namespace

std::string absurd_burst_error(const pace& rate)
{
    return "burst: " + std::to_string(rate.burst) +
           " is not accepted; expected a burst that this rate saves up within 100,000 years";
}

std::optional<pace> read_pace(std::string_view text)
{
    pace rate;
    const char* next = text.data();
    const char* const end = next + text.size();
    for (std::int64_t* const field : {&rate.permits, &rate.per, &rate.burst}) {
        const auto [stop, problem] = std::from_chars(next, end, *field);
        const bool is_last = field == &rate.burst;
        if (problem != std::errc() || (is_last ? stop != end : stop == end)) {
            return std::nullopt;
        }
        next = stop + (is_last ? 0 : 1);
    }
    return rate.is_valid() ? std::optional(rate) : std::nullopt;
}

std::int64_t permits_in_use(const pace& rate, std::int64_t arrival, std::int64_t now)
{
    const token_bucket bucket(rate, arrival, now);
    const std::int64_t left = bucket.arrival - bucket.now;
    return left / bucket.interval + (left % bucket.interval == 0 ? 0 : 1);
}

permit_spacing::permit_spacing(const pace& rate)
    : interval(rate.interval()), tolerance((rate.burst - 1) * interval)
{
}

token_bucket::token_bucket(const pace& rate, std::optional<std::int64_t> stored_arrival,
                           std::int64_t time)
    : permit_spacing(rate), now(std::clamp(time, -max_time, max_time)),
      arrival(std::clamp(stored_arrival.value_or(now), now, now + tolerance + interval))
{
}

} // namespace skein::core
