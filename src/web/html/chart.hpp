#pragma once

#include "web/html/markup.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

struct chart_value {
    double height = 0;
    std::string text; ///< without `;` and `|`
};

struct chart_line {
    const char* name = "";
    const char* style = "first";                    ///< the class that colours it
    std::map<std::size_t, chart_value> values = {}; ///< by interval; the others are unknown
};

/// Lines on one scale that begins with zero, over intervals of time that end now.
struct chart {
    std::string_view title;
    clock::wall_time begin;
    std::chrono::seconds interval{0};
    std::size_t interval_count = 0;
    std::vector<chart_line> lines = {};
};

/// Draws a chart for a cell of a table. Intervals without a value are grey.
[[nodiscard]] markup sparkline(const chart& data);

/// Draws a large chart, with the top of its scale, a legend and a time axis.
[[nodiscard]] markup chart_with_axes(const chart& data);

} // namespace skein::web
