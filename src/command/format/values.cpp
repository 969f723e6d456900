#include "command/format/values.hpp"

#include "command/failure.hpp"
#include "text/durations.hpp"
#include "text/percent_codes.hpp"

#include <CLI/Error.hpp>
#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <set>
#include <string_view>

namespace skein::command {

namespace {

/// Reads the fields of a time from left to right.
struct time_reader {
    /// Skips the next character if it is one of these.
    bool skip(std::string_view characters)
    {
        const bool is_next = rest.find_first_of(characters) == 0;
        rest.remove_prefix(is_next ? 1 : 0);
        return is_next;
    }

    /// `may_be_short`: whether a leading zero may be missing, as in "9:00".
    int field(std::string_view separator, std::size_t width, unsigned maximum,
              bool may_be_short = false)
    {
        const bool is_separated = separator.empty() || skip(separator);
        const std::string_view digits =
            rest.substr(0, std::min(width, rest.find_first_not_of("0123456789")));
        const unsigned number = text::parse_number<unsigned>(digits).value_or(maximum + 1);
        is_valid = is_valid && is_separated && (may_be_short || digits.size() == width) &&
                   number <= maximum;
        rest.remove_prefix(digits.size());
        return static_cast<int>(number);
    }

    std::chrono::microseconds seconds()
    {
        time_reader whole_part{rest};
        whole_part.field("", 2, 59);
        const double count = std::min(text::take_decimal(rest).value_or(60), 60.0);
        is_valid = is_valid && whole_part.is_valid && !whole_part.skip("0123456789") && count < 60;
        return std::chrono::round<std::chrono::microseconds>(std::chrono::duration<double>(count));
    }

    /// Reads "+01:00", "-0500" or "+01".
    std::chrono::minutes offset()
    {
        const int sign = rest.starts_with('-') ? -1 : 1;
        const int hours = field("+-", 2, 23);
        const int minutes = skip(":") || !rest.empty() ? field("", 2, 59) : 0;
        return std::chrono::minutes(sign * (60 * hours + minutes));
    }

    std::string_view rest;
    bool is_valid = true;
};

/// Returns the moments at which this machine's clock shows a minute: none for an hour that daylight
/// saving time skips, and two for an hour that it repeats.
///
/// Abseil cannot do this, since it takes rules in TZ, such as "CET-1CEST", for UTC.
std::set<std::time_t> local_moments_of(absl::CivilMinute minute)
{
    std::set<std::time_t> moments;
    for (const int is_summer : {0, 1}) {
        std::tm parts =
            absl::ToTM(absl::FromCivil(minute, absl::UTCTimeZone()), absl::UTCTimeZone());
        parts.tm_isdst = is_summer;
        const std::time_t moment = std::mktime(&parts); // normalizes a time that does not exist
        if (parts.tm_mday == minute.day() && parts.tm_hour == minute.hour() &&
            parts.tm_min == minute.minute()) {
            moments.insert(moment);
        }
    }
    return moments;
}

} // namespace

std::int64_t parse_integer(const std::string& text, std::int64_t minimum)
{
    const std::optional<std::int64_t> number = text::parse_integer(text);
    if (!number || *number < minimum) {
        const std::string range = minimum < 0 ? "" : " of at least " + std::to_string(minimum);
        throw CLI::ValidationError("'" + text + "' is not accepted; expected a 64-bit integer" +
                                   range + ", in decimal digits without leading zeros");
    }
    return *number;
}

duration parse_duration(const std::string& text)
{
    const std::optional<duration> length = text::parse_duration(text);
    if (!length) {
        throw CLI::ValidationError("'" + text +
                                   "' is not a duration with a unit, of up to 1,000 years; "
                                   "examples: 30s, 5min, 1h30m, 7d");
    }
    return *length;
}

clock::wall_time parse_time(const std::string& text)
{
    const auto require = [&text](bool holds, const std::string& complaint) {
        if (!holds) {
            throw CLI::ValidationError("'" + text + "' " + complaint);
        }
    };
    const std::string_view typed = text::trimmed(text);
    if (constexpr std::string_view ago = " ago"; text::in_lower_case(typed).ends_with(ago)) {
        const duration age = parse_duration(std::string(typed, 0, typed.size() - ago.size()));
        require(age <= std::chrono::years(200), "is too far away; 200 years are accepted");
        return std::chrono::system_clock::now() -
               std::chrono::round<clock::wall_time::duration>(age);
    }
    time_reader reader{typed};
    const int year = reader.field("", 4, 9999);
    const int month = reader.field("-", 2, 12, true);
    const int day = reader.field("-", 2, 31, true);
    absl::CivilMinute minute(year, month, day);
    std::chrono::microseconds addend{0};
    bool has_offset = false;
    if (reader.skip("Tt ")) {
        minute += std::int64_t{60} * reader.field("", 2, 23, true);
        minute += reader.field(":", 2, 59);
        addend = reader.skip(":") ? reader.seconds() : addend;
        reader.skip(" ");
        has_offset = reader.rest.find_first_of("+-") == 0;
        addend -= has_offset ? reader.offset() : std::chrono::minutes(0);
    }
    const std::string zone = text::keyword(reader.rest);
    const bool is_local = !has_offset && zone != "z" && zone != "utc";
    require(reader.is_valid && (zone.empty() || (!has_offset && !is_local)),
            "is not a time; examples: 2026-12-24 18:00, 2026-12-24T18:00:00+01:00, 10min ago");
    require(year >= 1678 && year <= 2261, "is too far away; the years 1678 to 2261 are accepted");
    require(minute.month() == month && minute.day() == day, "names a day that does not exist");
    if (!is_local) {
        return absl::ToChronoTime(absl::FromCivil(minute, absl::UTCTimeZone())) + addend;
    }
    const std::set<std::time_t> moments = local_moments_of(minute);
    require(moments.size() == 1,
            "is skipped or repeated when the clocks change; add an offset, such as +01:00");
    return clock::wall_time(std::chrono::seconds(*moments.begin()) + addend);
}

CLI::Option& add_parsed(CLI::App& command, const std::string& name, const std::string& type,
                        const std::function<void(const std::string&)>& read,
                        const std::string& description)
{
    return *command.add_option(name, description)->each(read)->type_name(type);
}

CLI::Validator one_of(const std::vector<std::string>& keywords)
{
    return CLI::IsMember(keywords, [](const std::string& typed) { return text::keyword(typed); });
}

CLI::Option& add_duration(CLI::App& command, const std::string& name, duration& value,
                          const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_duration(text); };
    return add_parsed(command, name, "DURATION", read, description);
}

CLI::Option& add_duration(CLI::App& command, const std::string& name,
                          std::optional<duration>& value, const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_duration(text); };
    return add_parsed(command, name, "DURATION", read, description);
}

CLI::Option& add_time(CLI::App& command, const std::string& name,
                      std::optional<clamped_time>& value, const std::string& description)
{
    const auto read = [&value](const std::string& text) { value = parse_time(text); };
    return add_parsed(command, name, "DATETIME", read, description);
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
    if (absl::TimeZone named; !zone.empty() && absl::LoadTimeZone(zone, &named)) {
        return absl::FormatTime("%a %F %T %Z", absl::FromChrono(time), named);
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
        if (static_cast<unsigned char>(character) < ' ') { // the output would replace it
            word += "'$'\\x" + text::percent_encoded(std::string(1, character)).substr(1) + "''";
        } else {
            word += character == '\'' ? std::string("'\\''") : std::string(1, character);
        }
    }
    return word + '\'';
}

} // namespace skein::command
