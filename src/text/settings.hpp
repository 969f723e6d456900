#pragma once

#include "text/durations.hpp"
#include "text/rates.hpp"
#include "text/typed_values.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The stored settings of a queue, as the command and the dashboard write and read them.

namespace skein::text {

/// Stands for a setting that is absent.
inline constexpr const char* no_setting = "none";

[[nodiscard]] inline bool lifts_setting(std::string_view typed)
{
    return keyword(typed) == no_setting;
}

[[nodiscard]] inline std::string setting_text(const std::optional<std::int64_t>& limit)
{
    return limit ? std::to_string(*limit) : no_setting;
}

[[nodiscard]] inline std::string setting_text(const std::optional<paced>& rate)
{
    return rate ? rate_in_words(*rate) : no_setting;
}

[[nodiscard]] inline std::string setting_text(const std::optional<duration>& length)
{
    return length ? duration_text(*length) : no_setting;
}

} // namespace skein::text
