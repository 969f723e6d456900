#pragma once

#include "text/format.hpp"
#include "web/html/markup.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::web {

using text::counted;
using text::grouped;
using text::size_in_words;

[[nodiscard]] std::string capitalized(std::string text);

/// Adds a capital and a full stop to a text of the library, unless it is empty.
[[nodiscard]] std::string sentence(std::string text);

/// Returns a number as a cell of a table; a zero is dimmed.
///
/// `style`: "wide" hides it on a phone.
[[nodiscard]] markup number_cell(std::size_t number, std::string_view style = "");

/// Return a table cell for a count that may be an estimate, and for one that may be a lower bound.
[[nodiscard]] markup estimate_cell(std::size_t count, bool is_estimated);
[[nodiscard]] markup lower_bound_cell(std::size_t count, bool is_lower_bound);

/// Returns a relative time, "3 min ago", with the exact time in UTC as its tooltip. The script
/// converts that to the viewer's zone.
[[nodiscard]] markup time_element(clock::wall_time time);
[[nodiscard]] markup time_element(const std::optional<clock::wall_time>& time);

/// Returns a date with its time of day, on a line of its own. The script converts it, too.
[[nodiscard]] markup date_element(clock::wall_time time);

/// Returns the first bytes of a text, with an ellipsis if it is cut.
[[nodiscard]] markup shortened(std::string_view text, std::size_t limit);

/// Returns the beginning of a text on one line, for a list, with an ellipsis if it is cut.
[[nodiscard]] markup preview(std::string_view text);

/// Returns a payload: JSON is indented, and its needless escapes are decoded. Above 100 kB, only
/// its beginning.
[[nodiscard]] markup payload_block(std::string_view payload);

} // namespace skein::web
