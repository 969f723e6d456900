#include "extension/interface/arguments.hpp"

#include "core/error.hpp"
#include "core/format.hpp"
#include "core/json.hpp"

#include <chrono>
#include <string>

namespace skein::extension {

std::string_view checked_name(std::string_view argument, std::string_view name,
                              std::size_t max_bytes)
{
    const std::size_t length = core::counted_length(name);
    if (length > max_bytes) {
        throw core::invalid_argument(
            core::format("{}: {} bytes; at most {} are accepted", argument, length, max_bytes));
    }
    return name;
}

std::string_view checked_json(std::string_view argument, std::string_view text)
{
    try {
        core::require_json(text);
    } catch (const core::invalid_payload& refusal) {
        constexpr std::string_view subject = "payload"; // with which the message begins
        throw core::invalid_argument(
            std::string(refusal.what()).replace(0, subject.size(), argument));
    }
    return text;
}

std::int64_t max_count_of(const function_call& call, std::size_t index, std::int64_t default_count)
{
    constexpr std::int64_t max_rows = 1000;
    const std::int64_t count = index < call.count() ? call.integer(index) : default_count;
    if (count < 1 || count > max_rows) {
        throw core::invalid_argument(
            core::format("max_count: {} is not accepted; expected 1 to {}", count, max_rows));
    }
    return count;
}

core::exact_length positive_length_of(const function_call& call, std::size_t index,
                                      std::string_view argument)
{
    const double seconds = call.number(index);
    if (seconds <= 0) {
        throw core::invalid_argument(std::string(argument) + " must be more than zero");
    }
    return core::length_of_seconds(seconds);
}

std::int64_t time_to_live_of(const json_options& options, const char* name,
                             std::chrono::seconds default_length)
{
    return options.value(name) == "forever"
               ? 0
               : rounded_up(options.positive_seconds(name)).value_or(default_length.count());
}

std::int64_t whole_seconds_from(core::exact_time now, core::exact_length length)
{
    const bool is_positive = length > core::exact_length();
    return (is_positive ? core::time_after({0, now.microsecond}, length) : length).rounded_up();
}

} // namespace skein::extension
