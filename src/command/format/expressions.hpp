#pragma once

#include <string>
#include <string_view>

namespace skein::command {

/// The expression of a schedule, and its time zone.
struct zoned_expression {
    std::string text; ///< begins with `CRON_TZ=` if there is a zone
    std::string zone;
    std::string typed; ///< what `text` was made from

    /// Returns the library's complaint about `text`, with its position counted in `typed`.
    [[nodiscard]] std::string as_typed(std::string complaint) const;
};

/// Spells an expression as the library reads it: "@every 90m" for "@every 1h 30min", and
/// "CRON_TZ=UTC 0 9 * * MON,WED" for "0 9 * * Monday, Wed" in "utc". It leaves mistakes as they
/// are, for the library to name.
///
/// `zone`: may be empty.
[[nodiscard]] zoned_expression spell_expression(std::string_view typed, std::string_view zone);

} // namespace skein::command
