#include "core/pace.hpp"

#include <algorithm>
#include <charconv>
#include <system_error>

namespace skein::core {

std::optional<pace> read_pace(std::string_view text)
{
    pace rate;
    const char* next = text.data();
    const char* const end = next + text.size();
    for (std::int64_t* const field : {&rate.permits, &rate.per, &rate.burst}) {
        const auto [stop, problem] = std::from_chars(next, end, *field);
        const bool is_last = field == &rate.burst;
        if (problem != std::errc() || *field <= 0 || (is_last ? stop != end : stop == end)) {
            return std::nullopt;
        }
        next = stop + (is_last ? 0 : 1);
    }
    return rate;
}

std::int64_t permits_in_use(const pace& rate, std::int64_t arrival, std::int64_t now)
{
    const token_bucket bucket(rate, arrival, now);
    const std::int64_t left = bucket.arrival - bucket.now;
    return left / bucket.interval + (left % bucket.interval == 0 ? 0 : 1);
}

permit_spacing::permit_spacing(const pace& rate)
{
    const std::int64_t burst = std::min(rate.burst, max_time);
    const std::int64_t rounded_up = (rate.per - 1) / rate.permits + 1;
    interval = std::min(rounded_up, max_time / burst);
    tolerance = (burst - 1) * interval;
}

token_bucket::token_bucket(const pace& rate, std::optional<std::int64_t> stored_arrival,
                           std::int64_t time)
    : permit_spacing(rate), now(std::clamp(time, -max_time, max_time)),
      arrival(std::clamp(stored_arrival.value_or(now), now, now + tolerance + interval))
{
}

} // namespace skein::core
