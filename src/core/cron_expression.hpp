#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skein::core {

/// The syntax that an expression may use, which depends on where it comes from.
enum class cron_grammar {
    shared,     ///< from the table shared with other programs: numbers only
    extended,   ///< adds names, 7 for Sunday, aliases and a time zone
    registered, ///< like `extended`, minus forms that other cron programs read differently
};

/// The values that a field of an expression allows.
struct cron_field {
    std::uint64_t values = 0;      ///< one bit per value
    bool starts_with_star = false; ///< cron treats such a field as unrestricted

    [[nodiscard]] bool has(unsigned value) const noexcept { return (values >> value & 1) != 0; }
    bool operator==(const cron_field&) const = default;
};

/// A parsed cron expression or `@every` interval.
struct cron_expression {
    /// The normalized text that is stored: the zone prefix, if any, and then numbers only.
    std::string text;
    std::string zone; ///< "Europe/Berlin"; empty: the zone of the process
    /// The seconds between two occurrences of an `@every`; 0 for an expression with fields.
    std::int64_t interval = 0;
    cron_field second;
    cron_field minute;
    cron_field hour;
    cron_field day;
    cron_field month;
    cron_field weekday; ///< 0 is Sunday

    /// Whether it restricts both day fields; see `next_occurrence`.
    [[nodiscard]] bool restricts_both_days() const noexcept
    {
        return interval == 0 && !day.starts_with_star && !weekday.starts_with_star;
    }

    bool operator==(const cron_expression&) const = default;
};

/// Starts an expression that has a time zone. The zone's name and a space follow.
inline constexpr std::string_view zone_prefix = "CRON_TZ=";

/// The longest expression that can be registered, in bytes.
inline constexpr std::size_t max_cron_bytes = 1024;

/// An expression must occur within this many seconds (100 years).
inline constexpr std::int64_t cron_horizon = std::int64_t{36525} * 86400;

/// Reads an expression, with any white space around it and between its fields:
///
///     minute hour day-of-month month day-of-week, or the same after a field of seconds;
///     each a list of *, N, A-B, any of them with /step (N/step means N);
///     @every <n><unit>, where the unit is s, m, h or d.
///
/// Beyond the shared grammar, it accepts the names JAN to DEC and SUN to SAT in any case, 7 for
/// Sunday, the aliases @yearly @annually @monthly @weekly @daily @midnight @hourly, and
/// `CRON_TZ=<zone> ` before fields or an alias, without looking up the zone. An expression to
/// register must not contain N/step or exceed `max_cron_bytes`, and its @every must not exceed
/// `cron_horizon`.
///
/// Throws `core::invalid_argument`; the text says where and why.
[[nodiscard]] cron_expression parse_cron(std::string_view text, cron_grammar grammar);

/// Checks an expression to register. Cron programs disagree about one that restricts both day
/// fields, so it needs either a time zone or `match_both_days`. Throws `core::invalid_argument`.
void require_unambiguous_days(std::string_view text, bool match_both_days);

/// Throws `core::invalid_argument` for a step that is longer than its field, as in `*/90 * * * *`.
/// That is no interval: it matches only the first value.
void require_fitting_steps(std::string_view text);

} // namespace skein::core
