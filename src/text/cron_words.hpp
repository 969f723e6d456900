#pragma once

#include "text/format.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <iterator>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::text {

namespace cron_parts {

inline constexpr std::array<std::string_view, 13> months{
    "",     "January", "February",  "March",   "April",    "May",     "June",
    "July", "August",  "September", "October", "November", "December"};
inline constexpr std::array<std::string_view, 8> days{"Sunday",   "Monday", "Tuesday",  "Wednesday",
                                                      "Thursday", "Friday", "Saturday", "Sunday"};
inline constexpr std::array<std::pair<std::string_view, std::string_view>, 7> aliases{{
    {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
    {"@monthly", "0 0 1 * *"},
    {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"},
    {"@hourly", "0 * * * *"},
}};

inline std::vector<std::string> split(std::string_view text, char separator)
{
    std::istringstream source{std::string(text)};
    std::vector<std::string> parts;
    for (std::string part; std::getline(source, part, separator);) {
        if (!part.empty()) {
            parts.push_back(part);
        }
    }
    return parts;
}

inline bool is_number(std::string_view text)
{
    return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Expands a number or an abbreviation ("5", "MON") to its entry in `names`. Returns other values
/// unchanged.
inline std::string named(const std::string& value, std::span<const std::string_view> names)
{
    if (is_number(value)) {
        const auto number = static_cast<std::size_t>(std::stoul(value));
        return number < names.size() ? std::string(names[number]) : value;
    }
    const auto begins_alike = [&](std::string_view name) {
        return name.size() >= value.size() &&
               std::ranges::equal(name.substr(0, value.size()), value, [](char a, char b) {
                   return std::toupper(static_cast<unsigned char>(a)) ==
                          std::toupper(static_cast<unsigned char>(b));
               });
    };
    const auto match = std::ranges::find_if(names, begins_alike);
    return match == names.end() ? value : std::string(*match);
}

inline std::string joined(const std::vector<std::string>& parts)
{
    std::string text;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        text += i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ";
        text += parts[i];
    }
    return text;
}

/// A field in words: "1, 15 to 20 and every 2nd"; `names` for those that have some.
inline std::string listed(const std::string& field, std::span<const std::string_view> names = {})
{
    std::vector<std::string> parts;
    for (const std::string& item : split(field, ',')) {
        const std::vector<std::string> step = split(item, '/');
        const std::vector<std::string> range = split(step.front(), '-');
        std::string part = named(range.front(), names);
        if (range.size() > 1) {
            part += " to " + named(range.back(), names);
        }
        // A step after a single number has no effect.
        if (step.size() > 1 && (part == "*" || range.size() > 1)) {
            const std::string from = part == "*" ? "" : " from " + part;
            part.assign("every ").append(step.back()).append(from);
        }
        parts.push_back(part);
    }
    return joined(parts);
}

/// Lists the values of a field such as "*/45". A step starts again at the field's lowest value, so
/// it is a true interval only if it divides the `size` of the field.
inline void spell_out_uneven_step(std::string& field, unsigned lowest, unsigned size)
{
    const unsigned step =
        field.starts_with("*/") ? parse_number<unsigned>(field.substr(2)).value_or(0) : 0;
    if (step == 0 || (size % step == 0 && step < size)) {
        return;
    }
    field = std::to_string(lowest);
    for (unsigned offset = step; offset < size; offset += step) {
        field += ',' + std::to_string(lowest + offset);
    }
}

/// The times of the day, if there are only a few: "at 09:00 and 18:00".
inline std::string clock_times(const std::string& minute, const std::string& hour)
{
    constexpr std::size_t limit = 6;
    std::vector<std::string> times;
    for (const std::string& h : split(hour, ',')) {
        for (const std::string& m : split(minute, ',')) {
            if (!is_number(h) || !is_number(m)) {
                return {};
            }
            times.emplace_back(h.size() < 2 ? "0" : "")
                .append(h)
                .append(m.size() < 2 ? ":0" : ":")
                .append(m);
        }
    }
    return times.size() <= limit ? "at " + joined(times) : std::string();
}

inline std::string time_words(const std::string& minute, const std::string& hour)
{
    if (std::string times = clock_times(minute, hour); !times.empty()) {
        return times;
    }
    std::string text = "at minute " + listed(minute);
    if (minute == "*") {
        text = "every minute";
    } else if (minute.starts_with("*/") && !minute.contains(',')) {
        text = "every " + minute.substr(2) + " minutes";
    }
    if (hour == "*") {
        return text + (text.starts_with("at") ? " of every hour" : "");
    }
    return text + ", in hour " + listed(hour);
}

inline std::string day_words(const std::string& day, const std::string& weekday,
                             bool takes_either_day)
{
    const bool has_day = day != "*";
    const bool has_weekday = weekday != "*";
    const std::string of_month = "on day " + listed(day) + " of the month";
    const std::string of_week = "on " + listed(weekday, days);
    if (has_day && has_weekday) {
        return ", " + of_month + (takes_either_day ? " or " : ", if that is ") +
               (takes_either_day ? of_week : of_week.substr(3));
    }
    return has_day ? ", " + of_month : has_weekday ? ", " + of_week : "";
}

} // namespace cron_parts

/// Returns what a valid cron expression means: "at 03:00, on Monday to Friday".
[[nodiscard]] inline std::string cron_words(std::string_view expression)
{
    using namespace cron_parts;
    std::istringstream words{std::string(expression)}; // splits at any white space
    std::vector<std::string> fields(std::istream_iterator<std::string>(words), {});
    std::string zone;
    if (fields.front().starts_with("CRON_TZ=")) {
        zone = fields.front().substr(fields.front().find('=') + 1);
        fields.erase(fields.begin());
    }
    if (fields.front().starts_with("@every")) { // the space after it may be missing
        return "every " + fields.back().substr(fields.back().find_first_of("0123456789"));
    }
    for (const auto& [alias, meaning] : aliases) {
        if (fields.front() == alias) {
            fields = split(meaning, ' ');
        }
    }
    std::string second;
    if (fields.size() > 5) {
        spell_out_uneven_step(fields.front(), 0, 60);
        second = ", at second " + listed(fields.front());
        fields.erase(fields.begin());
    }
    // Like cron, the library requires both day fields to match if one begins with a star.
    const bool takes_either_day =
        !zone.empty() && !fields.at(2).starts_with('*') && !fields.at(4).starts_with('*');
    constexpr std::array<std::array<unsigned, 2>, 5> ranges{
        {{0, 60}, {0, 24}, {1, 31}, {1, 12}, {0, 7}}};
    for (std::size_t i = 0; i < ranges.size(); ++i) {
        spell_out_uneven_step(fields.at(i), ranges.at(i)[0], ranges.at(i)[1]);
    }
    std::string text = time_words(fields.at(0), fields.at(1)) + second +
                       day_words(fields.at(2), fields.at(4), takes_either_day);
    if (fields.at(3) != "*") {
        text += ", in " + listed(fields.at(3), months);
    }
    return text + (zone.empty() ? "" : ", in the time zone " + zone);
}

} // namespace skein::text
