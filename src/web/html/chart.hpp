#pragma once

#include "web/html/markup.hpp"

#include <string_view>
#include <vector>

namespace skein::web {

/// A line of a chart, with a value for each minute of the last hour. NaN where nothing is known.
struct chart_line {
    std::vector<float> values;
    const char* style = "first"; ///< the class that colours it
    const char* name = "";       ///< follows its value on hover
};

/// Draws lines over each other, on one scale that begins with zero.
///
/// `description`: the text for screen readers.
[[nodiscard]] markup chart(const std::vector<chart_line>& lines, std::string_view description);

/// The same with the top of its scale and a time axis, for a chart outside a table.
[[nodiscard]] markup chart_with_axes(const std::vector<chart_line>& lines,
                                     std::string_view description);

} // namespace skein::web
