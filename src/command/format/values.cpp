#include "command/format/values.hpp"

#include "command/failure.hpp"
#include "text/percent_codes.hpp"
#include <CLI/Error.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <string_view>

namespace skein::command {

namespace {

struct unit {
    std::string_view name;
    double seconds;
};

constexpr std::array units{
    unit{"", 1},     unit{"s", 1},    unit{"ms", 0.001}, unit{"m", 60},
    unit{"min", 60}, unit{"h", 3600}, unit{"d", 86400},
};

} // namespace

duration parse_duration(const std::string& text)
{
    if (text == "forever") {
        return duration::max();
    }
    duration total{0};
    std::string_view rest = text;
    do { // "1h30m"
        double number = 0;
        const auto [end, status] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
        const bool is_first = rest.size() == text.size();
        rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
        const std::string_view suffix = rest.substr(0, rest.find_first_of("0123456789"));
        const auto* const match = std::ranges::find(units, suffix, &unit::name);
        if (status != std::errc{} || match == units.end() || !(number >= 0) ||
            (suffix.empty() && !is_first)) {
            throw CLI::ValidationError("'" + text +
                                       "' is not a duration; examples: 30s, 5min, 1h30m, 7d");
        }
        total += duration(number * match->seconds);
        rest.remove_prefix(suffix.size());
    } while (!rest.empty());
    return total;
}

clock::wall_time parse_time(const std::string& text)
{
    const bool is_utc = text.ends_with('Z');
    const std::string local = text.substr(0, text.size() - (is_utc ? 1 : 0));
    for (const char* const format : {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M:%S",
                                     "%Y-%m-%d %H:%M", "%Y-%m-%d"}) {
        std::tm parts = {};
        parts.tm_isdst = -1; // let mktime determine daylight saving time
        const char* const end = ::strptime(local.c_str(), format, &parts);
        if (end != nullptr && *end == '\0') {
            const std::chrono::seconds since(is_utc ? ::timegm(&parts) : std::mktime(&parts));
            if (std::chrono::abs(since) >=
                std::chrono::floor<std::chrono::seconds>(clock::wall_time::duration::max())) {
                throw CLI::ValidationError(
                    "'" + text + "' is too far away; the years 1678 to 2261 are accepted");
            }
            return clock::wall_time(since);
        }
    }
    throw CLI::ValidationError("'" + text + "' is not a time; example: 2026-12-24 18:00");
}

CLI::Option& add_duration(CLI::App& command, const std::string& name, duration& value,
                          const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_duration(text); };
    return *command.add_option_function<std::string>(name, read, description)
                ->type_name("DURATION");
}

CLI::Option& add_duration(CLI::App& command, const std::string& name,
                          std::optional<duration>& value, const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_duration(text); };
    return *command.add_option_function<std::string>(name, read, description)
                ->type_name("DURATION");
}

CLI::Option& add_time(CLI::App& command, const std::string& name,
                      std::optional<clock::wall_time>& value, const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_time(text); };
    return *command.add_option_function<std::string>(name, read, description)
                ->type_name("DATETIME");
}

std::optional<std::string> json_time(const std::optional<clock::wall_time>& time)
{
    return time ? std::optional(text::utc(*time)) : std::nullopt;
}

std::string distance(const std::optional<clock::wall_time>& time)
{
    return time ? distance(*time) : std::string();
}

std::string local_time(clock::wall_time time, const std::string& zone)
{
    if (!zone.empty()) {
        ::setenv("TZ", zone.c_str(), 1); // NOLINT(concurrency-mt-unsafe): there is one thread
        ::tzset();
    }
    const std::time_t seconds = std::chrono::system_clock::to_time_t(time);
    std::tm parts = {};
    ::localtime_r(&seconds, &parts);
    std::array<char, 64> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%a %F %T %Z", &parts)};
}

std::optional<due_time> due_arguments::time() const
{
    if (delay && moment) {
        throw failure(exit_code::misuse, "--delay and --at: both are given; give one of them");
    }
    return delay ? std::optional<due_time>(*delay) : std::optional<due_time>(moment);
}

std::string shell_word(const std::string& name)
{
    if (!name.empty() && !name.starts_with('~') && text::percent_encoded(name) == name) {
        return name;
    }
    std::string word = "'";
    for (const char character : name) {
        word += character == '\'' ? std::string("'\\''") : std::string(1, character);
    }
    return word + '\'';
}

} // namespace skein::command
