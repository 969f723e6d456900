#include "api/arguments/rate_limits.hpp"

#include "api/arguments/common.hpp"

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
                                                " is not accepted; expected more than zero");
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
        settings.pace = backend::stored_pace(options);
        if (!settings.pace->is_valid()) {
            throw error(errc::invalid_argument, core::absurd_burst_error(*settings.pace));
        }
    } else if (settings.per > core::max_window) {
        throw error(errc::invalid_argument, "per" + std::string(core::long_window_error));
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

void require_settings(const queue_settings& settings)
{
    require_positive("concurrency", settings.concurrency.value_or(1));
    if (settings.rate) {
        checked_algorithm(*settings.rate);
    }
    require_positive("key_concurrency", settings.key_concurrency.value_or(1));
    require_positive("max_jobs", settings.max_jobs.value_or(1));
    require_positive("max_bytes", settings.max_bytes.value_or(1));
    require_positive("max_dead_letters", settings.max_dead_letters.value_or(1));
    if (settings.keep_finished) {
        checked_length("keep_finished", *settings.keep_finished, accepted_length::more_than_zero);
    }
    if (settings.on_death) {
        static_cast<void>(owned_name("on_death", *settings.on_death));
    }
    if (settings.when_full != overflow_policy::wait && !settings.max_jobs && !settings.max_bytes) {
        throw error(errc::invalid_argument, "when_full: the queue has no capacity, so it can never "
                                            "be full; also set max_jobs or max_bytes");
    }
}

void require_settings(const key_settings& settings)
{
    if (settings.concurrency.value_or(0) < 0) {
        throw error(errc::invalid_argument,
                    "concurrency: " + std::to_string(*settings.concurrency) +
                        " is not accepted; expected zero or more");
    }
}

} // namespace skein::arguments
