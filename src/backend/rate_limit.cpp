#include "backend/rate_limit.hpp"

#include <chrono>
#include <utility>

namespace skein::backend {

namespace {

std::string pace_text(const rate_limit_settings& limit)
{
    const core::pace counted =
        limit.pace.value_or(core::pace{limit.permits, limit.per, /*burst=*/0});
    return std::to_string(counted.permits) + '/' + std::to_string(counted.per) + '/' +
           std::to_string(counted.burst);
}

/// The name comes last, since it may contain any character.
std::string key_of(const rate_limit_settings& limit)
{
    return "permit " + pace_text(limit) + ' ' + limit.name;
}

} // namespace

paced public_pace(const core::pace& pace)
{
    return {pace.permits, std::chrono::microseconds(pace.per), pace.burst};
}

core::pace stored_pace(const paced& rate)
{
    return {rate.permits, runtime::to_microseconds(rate.per), rate.burst};
}

rate_limit::rate_limit(std::shared_ptr<runtime::engine> engine, rate_limit_settings settings)
    : engine_(std::move(engine)), settings_(std::move(settings)), key_(key_of(settings_))
{
}

} // namespace skein::backend
