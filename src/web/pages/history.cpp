#include "web/pages/history.hpp"

#include "core/immortal.hpp"
#include "text/inventories.hpp"
#include "web/html/chart.hpp"
#include "web/html/values.hpp"
#include "web/pages/backlog.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <numeric>
#include <optional>
#include <utility>

namespace skein::web {

namespace {

struct span_choice {
    std::string_view name;
    history_span span;
    std::string_view interval;
};

constexpr std::array<span_choice, 3> span_choices{{
    {"hour", history_span::hour, "a minute"},
    {"day", history_span::day, "15 minutes"},
    {"month", history_span::month, "6 hours"},
}};

const span_choice& chosen_span(const form& query)
{
    const auto found =
        std::ranges::find(span_choices, query.find("span").value_or("hour"), &span_choice::name);
    if (found == span_choices.end()) {
        throw error(errc::invalid_argument, "span: it is unknown; hour, day or month is accepted");
    }
    return *found;
}

struct timing {
    std::string_view title;
    duration_histogram work_totals::* histogram;
    double precision; ///< of the measurement, in seconds
};

constexpr timing waiting_timing{"Waiting time", &work_totals::waiting, 1};
constexpr timing running_timing{"Running time", &work_totals::running, 0};

std::string bound_text(double seconds)
{
    if (seconds < 1) {
        return std::to_string(std::lround(seconds * 1000)) + " ms";
    }
    return seconds < 60 ? std::to_string(std::lround(seconds)) + " s"
                        : std::to_string(std::lround(seconds / 60)) + " min";
}

/// Returns the bucket that has a percentile, since nothing more exact is known. The height is its
/// number, which makes the scale roughly logarithmic.
std::optional<chart_value> percentile_of(const work_totals& work, const timing& measured,
                                         int percent)
{
    const auto& bounds = duration_histogram::bounds;
    const auto& counts = (work.*measured.histogram).counts;
    const auto total = static_cast<double>(std::reduce(counts.begin(), counts.end()));
    if (total == 0) {
        return std::nullopt;
    }
    double below = 0;
    double level = 1;
    for (std::size_t index = 0; index != bounds.size(); ++index) {
        below += static_cast<double>(counts.at(index));
        if (bounds.at(index) < measured.precision) {
            continue;
        }
        if (below * 100 >= total * percent) {
            return chart_value{level, "≤ " + bound_text(bounds.at(index))};
        }
        ++level;
    }
    return chart_value{level, "> " + bound_text(bounds.back())};
}

std::string percentile_text(const work_totals& work, const timing& measured, int percent)
{
    return percentile_of(work, measured, percent).value_or(chart_value{0, "–"}).text;
}

std::size_t finished_attempts(const work_totals& work)
{
    return static_cast<std::size_t>(work.finished);
}

std::size_t failed_attempts(const work_totals& work)
{
    return static_cast<std::size_t>(work.retried + work.dead);
}

chart_value count_value(std::size_t count)
{
    return {static_cast<double>(count), grouped(count)};
}

work_totals total_work(const history_series& series)
{
    work_totals total;
    for (const auto& [number, point] : series) {
        total += point.work;
    }
    return total;
}

/// Returns cells for numbers that nobody has reported.
markup unknown_cells(int count, std::string_view style = "")
{
    markup cells;
    for (int index = 0; index != count; ++index) {
        cells += html(R"(<td class="n zero {}" title="Nothing was reported">–</td>)", style);
    }
    return cells;
}

chart chart_over(const work_history& history, std::string_view title, std::vector<chart_line> lines)
{
    return {title, history.begin, history.interval, history.interval_count, std::move(lines)};
}

chart throughput_chart(const work_history& history, const history_series& series)
{
    chart_line finished{"finished"};
    chart_line failed{"failed", "failed"};
    for (const auto& [number, point] : series) {
        finished.values[number] = count_value(finished_attempts(point.work));
        failed.values[number] = count_value(failed_attempts(point.work));
    }
    return chart_over(history, "Throughput", {finished, failed});
}

markup chart_tile(const chart& data, const markup& summary)
{
    return html(R"(<div class="tile"><h2>{}</h2><p>{}</p>{}</div>)", data.title, summary,
                chart_with_axes(data));
}

markup timing_tile(const work_history& history, const history_series& series,
                   const timing& measured)
{
    chart_line median{"p50"};
    chart_line tail{"p99", "second"};
    for (const auto& [number, point] : series) {
        if (const auto value = percentile_of(point.work, measured, 50)) {
            median.values[number] = *value;
            tail.values[number] = percentile_of(point.work, measured, 99).value();
        }
    }
    const work_totals work = total_work(series);
    return chart_tile(chart_over(history, measured.title, {median, tail}),
                      median.values.empty() ? html("<b>–</b>")
                                            : html("<b>{}</b> p50, <span>{} p99</span>",
                                                   percentile_text(work, measured, 50),
                                                   percentile_text(work, measured, 99)));
}

markup work_cells(const work_totals& work)
{
    markup cells = html("{}{}", number_cell(finished_attempts(work)),
                        number_cell(failed_attempts(work), "failed"));
    for (const timing& measured : {waiting_timing, running_timing}) {
        cells += html(R"(<td class="n">{}</td><td class="n">{}</td>)",
                      percentile_text(work, measured, 50), percentile_text(work, measured, 99));
    }
    return cells;
}

std::vector<column> with_work_columns(std::vector<column> columns)
{
    for (const char* const name :
         {"Finished", "Failed", "Waiting p50", "Waiting p99", "Running p50", "Running p99"}) {
        columns.push_back({name, "n"});
    }
    return columns;
}

/// The values of the charts as a table, for screen readers and browsers without a mouse or scripts.
markup interval_table(const work_history& history, const history_series& series,
                      const chart_line& backlog)
{
    markup rows;
    for (std::size_t number = history.interval_count; number-- != 0;) {
        if (!series.contains(number) && !backlog.values.contains(number)) {
            continue;
        }
        rows +=
            html(R"(<tr><th scope="row">{}</th><td class="n">{}</td>{}</tr>)",
                 text::utc(history.begin + history.interval * static_cast<int>(number),
                           "%Y-%m-%d %H:%M"),
                 backlog.values.contains(number) ? backlog.values.at(number).text : "–",
                 series.contains(number) ? work_cells(series.at(number).work) : unknown_cells(6));
    }
    if (rows.empty()) {
        return rows;
    }
    return html("<details><summary>The charts as a table</summary>{}</details>",
                table("Intervals", with_work_columns({{"From (UTC)"}, {"Backlog", "n"}}), rows));
}

markup kind_table(const form& query, const work_history& history, const source_history& source)
{
    constexpr std::size_t max_shown = 100;
    std::multimap<std::size_t, std::string, std::greater<>> by_attempts;
    for (const auto& [kind, series] : source.kinds) {
        const work_totals work = total_work(series);
        by_attempts.emplace(finished_attempts(work) + failed_attempts(work), kind);
    }
    markup rows;
    std::size_t count = 0;
    for (const auto& [attempts, kind] : by_attempts) {
        if (++count > max_shown) {
            break;
        }
        const history_series& series = source.kinds.at(kind);
        rows += html(R"(<tr><th scope="row">{}</th><td class="past wide">{}</td>{}</tr>)",
                     link(url("history", query.with("kind", kind)), kind),
                     sparkline(throughput_chart(history, series)), work_cells(total_work(series)));
    }
    if (rows.empty()) {
        return rows;
    }
    return html("<h2>{}</h2>{}", count > max_shown ? "The busiest kinds" : "Kinds",
                table("Kinds", with_work_columns({{"Kind"}, {"Throughput", "wide"}}), rows));
}

markup span_links(const form& query)
{
    markup links;
    for (const span_choice& choice : span_choices) {
        links += html(R"(<li><a href="{}"{}>Last {}</a></li>)",
                      url("history", query.with("span", choice.name)),
                      choice.span == chosen_span(query).span ? html(R"( aria-current="true")")
                                                             : markup(),
                      choice.name);
    }
    return html(R"(<nav class="spans" aria-label="Time span"><ul>{}</ul></nav>)", links);
}

/// `backlog`: has no values for a kind or a transport.
markup history_content(const form& query, const work_history& history, const source_history& source,
                       const chart_line& backlog)
{
    static const core::immortal<history_series> no_points;
    const std::string kind(query["kind"]);
    const history_series& series = kind.empty()                  ? source.total
                                   : source.kinds.contains(kind) ? source.kinds.at(kind)
                                                                 : *no_points;
    markup content = span_links(query);
    if (!kind.empty()) {
        content +=
            html(R"(<p>Only the kind <span class="badge">{}</span>. {}</p>)", beginning(kind, 100),
                 link(url("history", query.with("kind", "")), "Show all kinds"));
    }
    markup tiles = work_tiles(history, series);
    if (!backlog.values.empty()) {
        const auto peak = std::ranges::max_element(
            backlog.values, {}, [](const auto& entry) { return entry.second.height; });
        const markup summary = html("<b>{}</b> pending at the highest count", peak->second.text);
        tiles = html("{}{}", backlog_tile(history, backlog, summary), tiles);
    }
    content += html(R"(<div class="tiles large">{}</div><p class="remark">Each interval is {}, )"
                    "and the last one is not over yet. Grey means that reports are missing: the "
                    "workers were idle, or a queue had none.</p>",
                    tiles, chosen_span(query).interval);
    return html("{}{}{}", content, interval_table(history, series, backlog),
                kind_table(query, history, source));
}

reply history_reply(const page_context& ctx, const work_history& history)
{
    const form& query = ctx.request.query;
    // The longer spans cost more to read, and hardly change.
    const bool is_live = chosen_span(query).span == history_span::hour;
    const auto content_of = [&](const source_history& source, const chart_line& backlog) {
        return html(
            R"(<div id="history"{}>{}</div>)", is_live ? html(" data-live") : markup(),
            history_content(query, history, source, query.find("kind") ? chart_line() : backlog));
    };
    if (query.find("transport")) {
        const auto& [prefix, source] = *history.transports.begin();
        return in_frame(
            ctx, "History",
            html("<h1>History of the transport {}</h1>{}", prefix, content_of(source, {})));
    }
    if (query.find("all")) {
        const markup content =
            content_of({history.all_queues, {}}, total_backlog(history, ctx.latest()));
        return in_frame(ctx, "History", html("<h1>History of all queues</h1>{}", content));
    }
    const auto& [name, source] = *history.queues.begin();
    const queue_counts counts =
        text::find_named(ctx.latest().queues, name).value_or(queue_counts());
    return in_queue_frame(ctx, content_of(source, queue_backlog(history, source.total, counts)),
                          is_live);
}

} // namespace

markup backlog_tile(const work_history& history, const chart_line& backlog, const markup& summary)
{
    return chart_tile(chart_over(history, "Backlog", {backlog}), summary);
}

markup work_tiles(const work_history& history, const history_series& series)
{
    const work_totals work = total_work(series);
    markup summary = series.empty() ? html("<b>–</b>")
                                    : html("<b>{}</b> finished", grouped(finished_attempts(work)));
    if (failed_attempts(work) != 0) {
        summary +=
            html(R"(, <span class="failed">{} failed</span>)", grouped(failed_attempts(work)));
    }
    return html("{}{}{}", chart_tile(throughput_chart(history, series), summary),
                timing_tile(history, series, waiting_timing),
                timing_tile(history, series, running_timing));
}

markup backlog_cell(const work_history& history, const chart_line& backlog)
{
    return html(R"(<td class="past wide">{}</td>)",
                sparkline(chart_over(history, "Backlog", {backlog})));
}

markup throughput_cells(const work_history& history, const history_series& series)
{
    const work_totals work = total_work(series);
    const markup numbers = series.empty()
                               ? unknown_cells(2, "wide")
                               : html("{}{}", number_cell(finished_attempts(work), "wide"),
                                      number_cell(failed_attempts(work), "wide failed"));
    return html(R"(<td class="past wide wider">{}</td>{})",
                sparkline(throughput_chart(history, series)), numbers);
}

asio::awaitable<reply> show_history(context_ptr ctx)
{
    const form& query = ctx->request.query;
    std::vector<std::string> names(1, std::string(query.find("transport").value_or(query["name"])));
    history_options options{.span = chosen_span(query).span, .includes_kinds = true};
    if (query.find("transport")) {
        options.transports = names;
    } else if (query.find("all")) {
        names = fullest_queues(ctx->latest());
        options.queues = names;
        options.includes_kinds = false;
    } else {
        options.queues = names;
    }
    const work_history history = co_await ctx->monitor->db.history(options);
    co_return history_reply(*ctx, history);
}

} // namespace skein::web
