#include "core/cron_expression.hpp"

#include "core/error.hpp"
#include "core/format.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace skein::core {

namespace {

/// The fields of an expression, in the order in which they are written.
enum class cron_unit { second, minute, hour, day, month, weekday };

/// A syntax error. `parse_cron` turns it into an `invalid_argument` that gives the position.
struct cron_refusal {
    std::string_view at; ///< the offending part of the expression
    std::string reason;
};

constexpr std::array<std::string_view, 12> month_names{"JAN", "FEB", "MAR", "APR", "MAY", "JUN",
                                                       "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"};
constexpr std::array<std::string_view, 7> weekday_names{"SUN", "MON", "TUE", "WED",
                                                        "THU", "FRI", "SAT"};
constexpr unsigned days_of_week = 7;

struct unit_range {
    std::string_view name;
    unsigned lowest;
    unsigned highest;
    std::span<const std::string_view> names = {};
};

const unit_range& range_of(cron_unit unit)
{
    static constexpr std::array<unit_range, 6> ranges{{{"second", 0, 59},
                                                       {"minute", 0, 59},
                                                       {"hour", 0, 23},
                                                       {"day of the month", 1, 31},
                                                       {"month", 1, 12, month_names},
                                                       {"day of the week", 0, 6, weekday_names}}};
    return ranges[static_cast<std::size_t>(unit)];
}

std::optional<unsigned> read_number(std::string_view text)
{
    if (text.starts_with('+')) {
        text.remove_prefix(1);
    }
    const bool is_number =
        !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
    if (!is_number) {
        return std::nullopt;
    }
    text.remove_prefix(std::min(text.find_first_not_of('0'), text.size() - 1));
    if (text.size() > 9) {
        return 1'000'000'000; // more than any field accepts
    }
    unsigned number = 0;
    for (const char digit : text) {
        number = number * 10 + static_cast<unsigned>(digit - '0');
    }
    return number;
}

bool same_name(std::string_view text, std::string_view name)
{
    return std::ranges::equal(text, name, [](char a, char b) {
        return (a >= 'a' && a <= 'z' ? static_cast<char>(a - 'a' + 'A') : a) == b;
    });
}

/// Names the dialect that a value is from; empty if it is from none. They stay refused, since the
/// same expression means other days there: Quartz counts the weekdays from Sunday as 1.
std::string_view dialect_hint(std::string_view value)
{
    if (value == "?") {
        return "? is from Quartz and AWS, whose weekdays begin with 1 for Sunday. Write *, and "
               "give the weekdays by name";
    }
    if (value == "H" || value.starts_with("H(")) {
        return "H is from Jenkins, where it stands for a hashed value. Give a number";
    }
    const bool is_relative_day =
        value.contains('#') ||
        ((value.ends_with('L') || value.ends_with('W')) &&
         (value.size() <= 2 || read_number(value.substr(0, value.size() - 1))));
    return is_relative_day ? "L, W and # are from Quartz and AWS, and have no equivalent. Fire on "
                             "more days, and let the handler check the date"
                           : "";
}

/// One element of a field's list: the values `first`, `first + step`, … up to `last`.
struct cron_part {
    unsigned first = 0;
    unsigned last = 0;
    unsigned step = 1;
    bool is_star = false;
    bool is_range = false;
};

/// Parses and prints the elements of one field.
class field_reader {
public:
    field_reader(cron_unit unit, cron_grammar grammar)
        : range_(range_of(unit)), is_weekday_(unit == cron_unit::weekday), grammar_(grammar)
    {
    }

    [[nodiscard]] cron_part read(std::string_view text) const
    {
        const std::size_t slash = text.find('/');
        cron_part part = read_base(text.substr(0, slash), text);
        if (slash != std::string_view::npos) {
            part.step = read_step(text.substr(slash + 1), text);
            if (!part.is_star && !part.is_range) {
                refuse_lone_step(part, text);
            }
        }
        return part;
    }

    [[nodiscard]] std::string print(const cron_part& part) const
    {
        if (is_weekday_ && part.last == days_of_week) {
            return print_values(part);
        }
        std::string text = part.is_star ? "*" : std::to_string(part.first);
        if (part.is_range) {
            text += '-' + std::to_string(part.last);
        }
        if (part.step != 1 && (part.is_star || part.is_range)) {
            text += '/' + std::to_string(part.step);
        }
        return text;
    }

private:
    cron_part read_base(std::string_view base, std::string_view part) const
    {
        if (base == "*") {
            return {.first = range_.lowest, .last = range_.highest, .is_star = true};
        }
        const std::size_t dash = base.find('-');
        const unsigned first = read_value(base.substr(0, dash), part);
        if (dash == std::string_view::npos) {
            return {.first = first, .last = first};
        }
        unsigned last = read_value(base.substr(dash + 1), part);
        // A range may end with Sunday by name as well as with the number 7.
        if (is_weekday_ && last == 0 && first > 0 && !read_number(base.substr(dash + 1))) {
            last = days_of_week;
        }
        if (first > last) {
            throw cron_refusal{part,
                               "the range \"" + std::string(base) + "\" ends before it begins"};
        }
        return {.first = first, .last = last, .is_range = true};
    }

    unsigned read_value(std::string_view text, std::string_view part) const
    {
        if (text.empty()) {
            throw cron_refusal{part, "a number is missing"};
        }
        if (grammar_ != cron_grammar::shared) {
            for (std::size_t index = 0; index < range_.names.size(); ++index) {
                if (same_name(text, range_.names[index])) {
                    return range_.lowest + static_cast<unsigned>(index);
                }
            }
        }
        const std::optional<unsigned> number = read_number(text);
        if (!number) {
            const std::string hint(dialect_hint(text));
            throw cron_refusal{text, hint.empty() ? "not a number" + names_hint() : hint};
        }
        if (*number < range_.lowest || *number > highest()) {
            throw cron_refusal{text, "not within " + limits()};
        }
        return *number;
    }

    unsigned read_step(std::string_view text, std::string_view part) const
    {
        const std::optional<unsigned> step = read_number(text);
        if (!step) {
            throw cron_refusal{text.empty() ? part : text, "the step is not a number"};
        }
        if (*step == 0) {
            throw cron_refusal{text, "the step must not be 0"};
        }
        return *step;
    }

    void refuse_lone_step(const cron_part& part, std::string_view text) const
    {
        if (grammar_ != cron_grammar::registered) {
            return;
        }
        const std::string first = std::to_string(part.first);
        throw cron_refusal{text, "to some programs this means \"" + first + "\" alone; write \"" +
                                     first + "-" + std::to_string(range_.highest) + "/" +
                                     std::to_string(part.step) + "\", or \"" + first + "\""};
    }

    /// Lists single values: not every cron accepts 7, for Sunday, as the end of a range.
    static std::string print_values(const cron_part& part)
    {
        std::string text;
        for (unsigned value = part.first; value <= part.last; value += part.step) {
            if (!text.empty()) {
                text += ',';
            }
            text += std::to_string(value % days_of_week);
        }
        return text;
    }

    [[nodiscard]] unsigned highest() const
    {
        return is_weekday_ && grammar_ != cron_grammar::shared ? days_of_week : range_.highest;
    }

    [[nodiscard]] std::string limits() const
    {
        return std::to_string(range_.lowest) + "-" + std::to_string(highest());
    }

    [[nodiscard]] std::string names_hint() const
    {
        if (range_.names.empty() || grammar_ == cron_grammar::shared) {
            return "";
        }
        return core::format(", nor a name from {} to {}", range_.names.front(),
                            range_.names.back());
    }

    const unit_range& range_;
    bool is_weekday_;
    cron_grammar grammar_;
};

std::uint64_t values_of(const cron_part& part, cron_unit unit)
{
    std::uint64_t values = 0;
    for (unsigned value = part.first; value <= part.last; value += part.step) {
        values |= std::uint64_t{1} << (unit == cron_unit::weekday ? value % days_of_week : value);
    }
    return values;
}

/// Parses one field, and appends it to `normalized` in the shared grammar.
cron_field read_cron_field(std::string_view text, cron_unit unit, cron_grammar grammar,
                           std::string& normalized)
{
    const field_reader reader(unit, grammar);
    cron_field field{.starts_with_star = text.starts_with('*')};
    try {
        for (std::string_view remainder = text;;) {
            const std::size_t comma = remainder.find(',');
            const std::string_view piece = remainder.substr(0, comma);
            if (piece.empty()) {
                throw cron_refusal{text, "a part of the list is empty"};
            }
            const cron_part part = reader.read(piece);
            field.values |= values_of(part, unit);
            normalized += reader.print(part);
            if (comma == std::string_view::npos) {
                return field;
            }
            normalized += ',';
            remainder.remove_prefix(comma + 1);
        }
    } catch (cron_refusal& refusal) {
        refusal.reason = std::string(range_of(unit).name) + ": " + refusal.reason;
        throw;
    }
}

constexpr std::string_view white_space = " \t\n\v\f\r";
constexpr std::string_view every_prefix = "@every";

struct cron_alias {
    std::string_view name;
    std::string_view fields;
};

constexpr std::array<cron_alias, 7> aliases{{
    {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
    {"@monthly", "0 0 1 * *"},
    {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"},
    {"@hourly", "0 * * * *"},
}};

std::string_view trim_front(std::string_view text)
{
    text.remove_prefix(std::min(text.find_first_not_of(white_space), text.size()));
    return text;
}

std::string_view trim(std::string_view text)
{
    text = trim_front(text);
    text.remove_suffix(text.size() - (text.find_last_not_of(white_space) + 1));
    return text;
}

std::vector<std::string_view> split(std::string_view text)
{
    std::vector<std::string_view> pieces;
    for (text = trim_front(text); !text.empty(); text = trim_front(text)) {
        const std::size_t end = std::min(text.find_first_of(white_space), text.size());
        pieces.push_back(text.substr(0, end));
        text.remove_prefix(end);
    }
    return pieces;
}

std::int64_t seconds_of(char unit)
{
    switch (unit) {
    case 's':
        return 1;
    case 'm':
        return 60;
    case 'h':
        return 3600;
    case 'd':
        return 86400;
    default:
        return 0;
    }
}

/// `text` is what follows "@every", without leading white space.
std::int64_t read_interval(std::string_view text, std::string_view expression)
{
    const std::size_t end = std::min(text.find_first_not_of("0123456789"), text.size());
    if (end == 0 || end + 1 != text.size() || seconds_of(text[end]) == 0) {
        throw cron_refusal{
            text.empty() ? expression : text,
            "@every must be followed by a number and one of s, m, h, d, as in \"@every 30s\""};
    }
    constexpr std::int64_t max_seconds = std::numeric_limits<std::int64_t>::max();
    std::int64_t count = 0;
    for (const char character : text.substr(0, end)) {
        const int digit = character - '0';
        if (count > (max_seconds - digit) / 10) {
            throw cron_refusal{text, "the interval is too long"};
        }
        count = count * 10 + digit;
    }
    if (count == 0) {
        throw cron_refusal{text, "the interval must not be 0"};
    }
    if (count > max_seconds / seconds_of(text[end])) {
        throw cron_refusal{text, "the interval is too long"};
    }
    return count * seconds_of(text[end]);
}

cron_expression read_every(std::string_view text, cron_grammar grammar)
{
    const std::string_view length = trim_front(text.substr(every_prefix.size()));
    cron_expression expression;
    expression.interval = read_interval(length, text);
    if (grammar == cron_grammar::registered && expression.interval > cron_horizon) {
        throw cron_refusal{length, "the interval is longer than 100 years"};
    }
    // Kept as written: neither leading zeros nor another unit would change the meaning.
    expression.text = std::string(every_prefix) + " " + std::string(length);
    return expression;
}

/// No field has a letter behind a slash, as "Europe/Berlin" does.
bool looks_like_zone(std::string_view piece)
{
    const std::string_view place = piece.substr(std::min(piece.find('/'), piece.size()));
    return same_name(piece, "UTC") || same_name(piece, "GMT") ||
           (place.size() > 1 && place[1] >= 'A' && piece.front() >= 'A');
}

cron_expression read_fields(std::string_view text, cron_grammar grammar)
{
    const std::vector<std::string_view> pieces = split(text);
    if (grammar != cron_grammar::shared && pieces.size() > 1 && looks_like_zone(pieces.back())) {
        throw cron_refusal{pieces.back(),
                           "a time zone stands in front, as in \"CRON_TZ=UTC 0 9 * * *\""};
    }
    if (pieces.size() == 7 && text.contains('?')) {
        throw cron_refusal{pieces.back(), "a field for the year is from Quartz. Leave it out"};
    }
    if (pieces.size() != 5 && pieces.size() != 6) {
        throw invalid_argument("schedule expression requires 5 or 6 cron fields, or '@every "
                               "<n><unit>'; got " +
                               std::to_string(pieces.size()));
    }
    cron_expression expression;
    std::string& normalized = expression.text;
    auto read = [&, next = std::size_t{0}](cron_unit unit) mutable {
        normalized += next == 0 ? "" : " ";
        return read_cron_field(pieces[next++], unit, grammar, normalized);
    };
    expression.second = pieces.size() == 6 ? read(cron_unit::second) : cron_field{.values = 1};
    expression.minute = read(cron_unit::minute);
    expression.hour = read(cron_unit::hour);
    expression.day = read(cron_unit::day);
    expression.month = read(cron_unit::month);
    expression.weekday = read(cron_unit::weekday);
    return expression;
}

cron_expression read_unzoned(std::string_view text, cron_grammar grammar)
{
    if (text.starts_with(every_prefix)) {
        return read_every(text, grammar);
    }
    if (grammar != cron_grammar::shared) {
        const auto alias = std::ranges::find(aliases, text, &cron_alias::name);
        if (alias != aliases.end()) {
            return read_fields(alias->fields, grammar);
        }
    }
    return read_fields(text, grammar);
}

cron_expression read_zoned(std::string_view text, cron_grammar grammar)
{
    const std::size_t end = std::min(text.find_first_of(white_space), text.size());
    const std::string_view zone = text.substr(0, end).substr(zone_prefix.size());
    const std::string_view fields = trim_front(text.substr(end));
    if (zone.empty()) {
        throw cron_refusal{text.substr(0, end), "CRON_TZ= lacks the name of a zone"};
    }
    if (fields.starts_with(every_prefix)) {
        throw cron_refusal{fields, "@every is a fixed interval, so it cannot have a time zone"};
    }
    cron_expression expression = read_unzoned(fields, grammar);
    expression.zone = zone;
    expression.text = std::string(zone_prefix) + expression.zone + " " + expression.text;
    return expression;
}

std::string excerpt(std::string_view text)
{
    constexpr std::size_t max_bytes = 40;
    return storable_error_text(text.substr(0, max_bytes)) + (text.size() > max_bytes ? "…" : "");
}

} // namespace

cron_expression parse_cron(std::string_view text, cron_grammar grammar)
{
    if (grammar == cron_grammar::registered && text.size() > max_cron_bytes) {
        throw invalid_argument(core::format("schedule expression has {} bytes; the maximum is {}",
                                            text.size(), max_cron_bytes));
    }
    const std::string_view trimmed = trim(text);
    try {
        return grammar != cron_grammar::shared && trimmed.starts_with(zone_prefix)
                   ? read_zoned(trimmed, grammar)
                   : read_unzoned(trimmed, grammar);
    } catch (const cron_refusal& refusal) {
        throw invalid_argument("schedule expression, character " +
                               std::to_string(refusal.at.data() - text.data() + 1) + " (\"" +
                               excerpt(refusal.at) + "\"): " + refusal.reason);
    }
}

void require_unambiguous_days(std::string_view text, bool match_both_days)
{
    const cron_expression parsed = parse_cron(text, cron_grammar::registered);
    if (!parsed.restricts_both_days()) {
        return;
    }
    if (parsed.zone.empty() && !match_both_days) {
        throw invalid_argument("expression: \"" + parsed.text +
                               "\" restricts the day of the month and the day of the week. To fire "
                               "when either matches, write \"CRON_TZ=<zone> " +
                               parsed.text +
                               "\"; to fire only when both match, set match_both_days");
    }
    if (!parsed.zone.empty() && match_both_days) {
        throw invalid_argument(
            "match_both_days: cannot be combined with the time zone \"" + parsed.zone +
            "\", because an expression with a time zone fires when either day field matches");
    }
}

void require_fitting_steps(std::string_view text)
{
    const cron_expression parsed = parse_cron(text, cron_grammar::registered);
    const std::vector<std::string_view> pieces = split(parsed.text);
    auto piece = pieces.rbegin();
    for (int unit = static_cast<int>(cron_unit::weekday);
         unit >= 0 && piece != pieces.rend() && !piece->starts_with(zone_prefix); --unit, ++piece) {
        const unit_range& range = range_of(static_cast<cron_unit>(unit));
        for (std::string_view rest = *piece; rest.contains('/');) {
            rest.remove_prefix(rest.find('/') + 1);
            const std::string_view step = rest.substr(0, rest.find(','));
            if (read_number(step) > range.highest - range.lowest + 1) {
                throw invalid_argument(core::format(
                    "expression: the step {} is longer than the field {}, so only its first value "
                    "would match. For a fixed interval, use @every, as in \"@every 90m\"",
                    step, range.name));
            }
        }
    }
}

} // namespace skein::core
