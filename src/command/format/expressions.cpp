#include "command/format/expressions.hpp"

#include "command/failure.hpp"
#include "text/cron_words.hpp"
#include "text/durations.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <ranges>
#include <span>
#include <system_error>
#include <utility>

namespace skein::command {

namespace {

constexpr std::string_view zone_prefix = "CRON_TZ=";

/// Returns the name under which the system's database has a zone; `typed` if it has none.
std::string spell_zone(std::string_view typed)
{
    const char* const configured = std::getenv("TZDIR"); // NOLINT(concurrency-mt-unsafe)
    const std::filesystem::path root = configured != nullptr ? configured : "/usr/share/zoneinfo";
    std::filesystem::path zone;
    for (const std::filesystem::path& part : std::filesystem::path(text::trimmed(typed))) {
        std::error_code ignored;
        const std::filesystem::directory_iterator folder(root / zone, ignored);
        const auto match = std::find_if(begin(folder), end(folder), [&](const auto& entry) {
            return text::keyword(entry.path().filename().string()) == text::keyword(part.string());
        });
        if (match == end(folder)) {
            return std::string(typed);
        }
        zone /= match->path().filename();
    }
    return zone.string();
}

/// Other programs read the stored text, and know only one number with a unit of one letter.
std::string spell_interval(std::string_view typed)
{
    const std::optional<duration> length = text::parse_duration(typed);
    const bool is_plain = !typed.empty() &&
                          typed.find_first_not_of("0123456789") == typed.size() - 1 &&
                          typed.find_first_of("smhd") != std::string_view::npos;
    if (is_plain || !length || *length == duration::max()) {
        return std::string(typed);
    }
    const std::int64_t seconds = std::llround(length->count());
    if (std::abs(length->count() - static_cast<double>(seconds)) > 1e-6) {
        throw failure(exit_code::misuse, "@every " + std::string(typed) +
                                             ": an interval is a whole number of seconds");
    }
    constexpr auto units = std::to_array<std::pair<char, std::int64_t>>(
        {{'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}});
    const auto [letter, size] =
        *std::ranges::find_if(units, [&](const auto& unit) { return seconds % unit.second == 0; });
    return std::to_string(seconds / size) + letter;
}

void abbreviate(std::string& fields, std::span<const std::string_view> names)
{
    constexpr std::size_t kept = 3;
    for (const std::string_view name : names) {
        const std::size_t at = text::in_lower_case(fields).find(text::in_lower_case(name));
        if (at != std::string::npos && name.size() > kept) {
            fields.erase(at + kept, name.size() - kept);
        }
    }
}

std::string spell_fields(std::string_view typed)
{
    constexpr std::string_view every = "@every";
    if (text::in_lower_case(typed).starts_with(every)) {
        return "@every " + spell_interval(text::trimmed(typed.substr(every.size())));
    }
    if (typed.starts_with('@')) {
        return text::in_lower_case(typed);
    }
    std::string fields;
    for (const char character : typed) {
        if (character != ' ' || !fields.ends_with(',')) { // no field can end with a comma
            fields += character;
        }
    }
    abbreviate(fields, text::cron_parts::months);
    abbreviate(fields, text::cron_parts::days);
    return fields;
}

} // namespace

zoned_expression spell_expression(std::string_view typed, std::string_view zone)
{
    const std::string whole(typed);
    typed = text::trimmed(typed);
    if (zone.empty() && text::in_lower_case(typed).starts_with(text::in_lower_case(zone_prefix))) {
        const std::string_view word = typed.substr(0, typed.find_first_of(text::white_space));
        zone = word.substr(zone_prefix.size());
        typed = zone.empty() ? typed : text::trimmed(typed.substr(word.size()));
    }
    if (zone.empty()) {
        return {spell_fields(typed), "", whole};
    }
    std::string name = spell_zone(zone);
    return {std::string(zone_prefix) + name + ' ' + spell_fields(typed), std::move(name), whole};
}

std::string zoned_expression::as_typed(std::string complaint) const
{
    constexpr std::string_view lead = "schedule expression, character ";
    if (!complaint.starts_with(lead)) {
        return complaint;
    }
    const std::size_t digits = complaint.find(' ', lead.size()) - lead.size();
    const std::size_t position =
        text::parse_number<std::size_t>(complaint.substr(lead.size(), digits)).value_or(1);
    // Spelling only leaves characters out of the fields, so the two texts match from their ends.
    const std::string longer = text::in_lower_case(typed);
    std::size_t at = longer.size();
    for (const char letter : text::in_lower_case(text.substr(position - 1)) | std::views::reverse) {
        const std::size_t match = at == 0 ? std::string::npos : longer.rfind(letter, at - 1);
        at = match == std::string::npos ? 0 : match;
    }
    return complaint.replace(lead.size(), digits, std::to_string(at + 1));
}

} // namespace skein::command
