// The checks and defaults that several functions of the SQL interface share. A check throws
// `core::invalid_argument` or `bad_argument`.

#pragma once

#include "core/job_due.hpp"
#include "core/names.hpp"
#include "extension/call.hpp"
#include "extension/options.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skein::extension {

inline constexpr std::string_view default_prefix = "harel";

[[nodiscard]] inline std::string_view prefix_of(const json_options& options)
{
    return options.text_or_null("prefix").value_or(default_prefix);
}

/// Refuses a name or a key that is too long.
[[nodiscard]] std::string_view checked_name(std::string_view argument, std::string_view name,
                                            std::size_t max_bytes = core::max_name_bytes);

/// Refuses what `core::require_json` refuses, under the name of the argument.
[[nodiscard]] std::string_view checked_json(std::string_view argument, std::string_view text);

/// Reads how many rows a call may return.
[[nodiscard]] std::int64_t max_count_of(const function_call& call, std::size_t index,
                                        std::int64_t default_count);

/// Reads a number of seconds that must be more than zero.
[[nodiscard]] core::exact_length positive_length_of(const function_call& call, std::size_t index,
                                                    std::string_view argument);

inline constexpr std::chrono::days default_result_ttl{7};

/// Reads for how many seconds a result or a signal is kept; 0 means forever.
[[nodiscard]] std::int64_t
time_to_live_of(const json_options& options, const char* name,
                std::chrono::seconds default_length = default_result_ttl);

[[nodiscard]] inline std::optional<std::int64_t>
rounded_up(const std::optional<core::exact_length>& length) noexcept
{
    return length ? std::optional(length->rounded_up()) : std::nullopt;
}

/// The store counts whole seconds from the start of the current second. Returns how many of those
/// last for at least `length` from `now`.
[[nodiscard]] std::int64_t whole_seconds_from(core::exact_time now, core::exact_length length);

} // namespace skein::extension
