#include "api/arguments/rate_limits.hpp"

#include "api/arguments/common.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>

#include <concepts>
#include <cstdint>
#include <string>
#include <variant>

namespace skein::arguments {

namespace {

void require_positive(std::string_view argument, std::int64_t value)
{
    if (value <= 0) {
        throw error(errc::invalid_argument, std::string(argument) + ": " + std::to_string(value) +
                                                " is not accepted; more than zero is");
    }
}

template <class Algorithm>
backend::rate_limit_settings checked_algorithm(const Algorithm& options)
{
    backend::rate_limit_settings settings;
    require_positive("permits", options.permits);
    settings.permits = options.permits;
    settings.per = checked_seconds("per", options.per, accepted_length::more_than_zero);
    if constexpr (std::same_as<Algorithm, paced>) {
        require_positive("burst", options.burst);
        settings.pace = {options.permits, runtime::to_microseconds(options.per), options.burst};
    }
    return settings;
}

} // namespace

backend::rate_limit_settings checked_rate_limit(std::string_view name,
                                                const rate_limit_options& options)
{
    backend::rate_limit_settings settings =
        std::visit([](const auto& algorithm) { return checked_algorithm(algorithm); }, options);
    settings.name = owned_name("name", name);
    return settings;
}

} // namespace skein::arguments
