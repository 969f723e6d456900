#include "web/html/chart.hpp"

#include <algorithm>
#include <cmath>

namespace skein::web {

namespace {

constexpr int chart_height = 100;
constexpr int chart_margin = 3; // so that no line is cut

/// Has no text if there are no values.
chart_value highest_of(const chart& data)
{
    chart_value highest;
    for (const chart_line& line : data.lines) {
        for (const auto& [x, value] : line.values) {
            if (value.height >= highest.height) {
                highest = value;
            }
        }
    }
    return highest;
}

/// Returns the commands of an SVG path in which each value lasts for its interval. It has a gap
/// where values are missing. An area is closed along the baseline.
std::string path_of(const chart_line& line, double highest, bool is_area)
{
    const std::string baseline = std::to_string(chart_height);
    std::string path;
    for (const auto& [x, value] : line.values) {
        const double depth = 1 - value.height / std::max(highest, 1.0);
        const std::string y =
            std::to_string(chart_margin + std::lround(depth * (chart_height - 2 * chart_margin)));
        if (x == 0 || !line.values.contains(x - 1)) {
            path += 'M' + std::to_string(x) + ' ' + (is_area ? baseline : y);
        }
        path += 'V' + y + 'H' + std::to_string(x + 1);
        if (is_area && !line.values.contains(x + 1)) {
            path += 'V' + baseline + 'Z';
        }
    }
    return path;
}

/// Returns a path that covers the intervals without values.
std::string unknown_path_of(const chart& data)
{
    const auto is_known = [&](std::size_t x) {
        return std::ranges::any_of(data.lines,
                                   [x](const chart_line& line) { return line.values.contains(x); });
    };
    std::string path;
    std::size_t gap_start = 0;
    for (std::size_t x = 0; x <= data.interval_count; ++x) {
        if (x != data.interval_count && !is_known(x)) {
            continue;
        }
        if (gap_start != x) {
            path += 'M' + std::to_string(gap_start) + " 0V" + std::to_string(chart_height) + 'H' +
                    std::to_string(x) + "V0Z";
        }
        gap_start = x + 1;
    }
    return path;
}

/// Returns what the script shows on hover: "finished||3|5;failed||0|1".
std::string hover_text_of(const chart& data)
{
    std::string result;
    for (const chart_line& line : data.lines) {
        result.append(result.empty() ? "" : ";").append(line.name);
        for (std::size_t x = 0; x != data.interval_count; ++x) {
            result += '|';
            if (const auto found = line.values.find(x); found != line.values.end()) {
                result += found->second.text;
            }
        }
    }
    return result;
}

std::string axis_label(std::chrono::seconds age)
{
    const auto hours = std::chrono::floor<std::chrono::hours>(age).count();
    if (hours == 0) {
        return std::to_string(age.count() / 60) + " min";
    }
    return hours <= 24 ? std::to_string(hours) + " h" : std::to_string(hours / 24) + " d";
}

} // namespace

markup sparkline(const chart& data)
{
    const chart_value highest = highest_of(data);
    markup paths = html(R"(<path class="unknown" d="{}"/>)", unknown_path_of(data));
    for (const chart_line& line : data.lines) {
        const bool is_zero = std::ranges::none_of(
            line.values, [](const auto& entry) { return entry.second.height > 0; });
        if (is_zero && &line != &data.lines.front()) {
            continue; // it would only cover the first line
        }
        paths += html(R"(<path class="area {}" d="{}"/><path class="line {}" d="{}"/>)", line.style,
                      path_of(line, highest.height, true), line.style,
                      path_of(line, highest.height, false));
    }
    return html(R"(<svg class="chart" viewBox="0 0 {} {}" preserveAspectRatio="none" role="img")"
                R"( aria-label="{}: {}{}" data-begin="{}" data-interval="{}")"
                R"( data-lines="{}">{}</svg>)",
                data.interval_count, chart_height, data.title,
                highest.text.empty() ? "nothing reported" : "the peak was ", highest.text,
                std::chrono::floor<std::chrono::seconds>(data.begin.time_since_epoch()).count(),
                data.interval.count(), hover_text_of(data), paths);
}

markup chart_with_axes(const chart& data)
{
    const std::string top = highest_of(data).text;
    markup legend;
    if (data.lines.size() > 1 && !top.empty()) {
        for (const chart_line& line : data.lines) {
            legend += html(R"( <span class="key {}">{}</span>)", line.style, line.name);
        }
    }
    const std::chrono::seconds length = data.interval * static_cast<int>(data.interval_count);
    return html(R"(<div class="plot"><div class="top"><span>{}</span>{}</div>{}<div class="axis">)"
                "<span>{} ago</span><span>{}</span><span>now</span></div></div>",
                top.empty() ? "nothing reported" : top, legend, sparkline(data), axis_label(length),
                axis_label(length / 2));
}

} // namespace skein::web
