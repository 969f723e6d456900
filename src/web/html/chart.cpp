#include "web/html/chart.hpp"

#include "text/format.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace skein::web {

namespace {

constexpr int height = 40;
constexpr int margin = 2; // so that no line is cut

float highest_of(const std::vector<chart_line>& lines)
{
    float highest = 1;
    for (const chart_line& line : lines) {
        for (const float value : line.values) {
            highest = std::isnan(value) ? highest : std::max(highest, value);
        }
    }
    return highest;
}

/// Returns the commands of an SVG path. An area is closed along the baseline.
std::string path_of(const std::vector<float>& values, float highest, bool is_area)
{
    const auto first_known =
        std::ranges::find_if(values, [](float value) { return !std::isnan(value); });
    if (first_known == values.end()) {
        return {};
    }
    // Each value lasts for a step, so that even the first one can be seen.
    std::string path;
    for (auto point = first_known; point != values.end(); ++point) {
        const float y = static_cast<float>(height - 2 * margin) *
                        (1 - (std::isnan(*point) ? 0 : *point) / highest);
        const std::string row = std::to_string(margin + std::lround(y));
        const std::string x = std::to_string(point - values.begin());
        path.append(path.empty() ? "M" : "L").append(x).append(" ").append(row);
    }
    path += 'H' + std::to_string(values.size());
    if (is_area) {
        path +=
            'V' + std::to_string(height) + 'H' + std::to_string(first_known - values.begin()) + 'Z';
    }
    return path;
}

/// Returns what the script shows on hover: "pending,,3,5;processing,,1,1".
std::string hover_data(const std::vector<chart_line>& lines)
{
    std::string data;
    for (const chart_line& line : lines) {
        data.append(data.empty() ? "" : ";").append(line.name);
        for (const float value : line.values) {
            data.append(",").append(std::isnan(value) ? "" : std::to_string(std::llround(value)));
        }
    }
    return data;
}

} // namespace

markup chart(const std::vector<chart_line>& lines, std::string_view description)
{
    const float highest = highest_of(lines);
    markup paths;
    std::size_t width = 1;
    for (const chart_line& line : lines) {
        width = std::max(width, line.values.size());
        if (std::ranges::none_of(line.values, [](float value) { return value > 0; })) {
            continue; // a line at zero would only cover the frame
        }
        paths += html(R"(<path class="area {}" d="{}"/>)", line.style,
                      path_of(line.values, highest, true));
        paths += html(R"(<path class="line {}" d="{}"/>)", line.style,
                      path_of(line.values, highest, false));
    }
    return html(R"(<svg class="chart" viewBox="0 0 {} {}" preserveAspectRatio="none" role="img")"
                R"( aria-label="{}" data-lines="{}">{}</svg>)",
                width, height, description, hover_data(lines), paths);
}

markup chart_with_axes(const std::vector<chart_line>& lines, std::string_view description)
{
    return html(R"(<div class="plot"><span class="top">{}</span>{}<div class="axis">)"
                "<span>1 h ago</span><span>30 min</span><span>now</span></div></div>",
                text::grouped(static_cast<std::size_t>(std::llround(highest_of(lines)))),
                chart(lines, description));
}

} // namespace skein::web
