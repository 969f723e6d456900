#include "text/format.hpp"
#include "text/inventories.hpp"
#include "web/html/chart.hpp"
#include "web/html/values.hpp"
#include "web/pages/page.hpp"

#include <skein/finding.hpp>

#include <algorithm>
#include <iterator>
#include <tuple>

namespace skein::web {

namespace {

constexpr std::size_t max_queues = 100;
constexpr std::size_t max_findings = 6;

/// Returns the page on which to act on a finding; empty if there is none.
std::string page_of(const finding& problem)
{
    switch (problem.subject) {
    case finding_subject::queue:
        return url("queue", {{"name", problem.name}});
    case finding_subject::dead_letters:
        return url("errors", {{"name", problem.name}});
    case finding_subject::transport:
        return url("groups", {{"transport", problem.name}});
    case finding_subject::stream:
        return url("stream", {{"topic", problem.name}});
    case finding_subject::schedule:
        return "schedules";
    case finding_subject::worker:
        return "workers";
    case finding_subject::database:
        break;
    }
    return {};
}

markup finding_item(const finding& problem)
{
    const std::string_view level = text::name_of(problem.level);
    const std::string page = page_of(problem);
    return html(R"(<li class="{}"><b>{}</b><p>{} <span>{}</span></p>{}</li>)", level, level,
                sentence(problem.what), sentence(problem.advice),
                page.empty() ? markup() : link(page, "Show"));
}

/// Notes about the database itself rarely change, so they are folded away.
markup findings(const page_context& ctx)
{
    std::vector<finding> problems = ctx.monitor->storage_findings;
    std::ranges::copy(ctx.monitor->work_findings, std::back_inserter(problems));
    std::ranges::sort(problems, [](const finding& a, const finding& b) {
        return std::tie(b.level, a.subject, a.name, a.what) <
               std::tie(a.level, b.subject, b.name, b.what);
    });
    markup shown;
    markup folded;
    std::size_t shown_count = 0;
    for (const finding& problem : problems) {
        const bool is_remark =
            problem.level == log_level::info && problem.subject == finding_subject::database;
        const bool is_shown = !is_remark && shown_count < max_findings;
        (is_shown ? shown : folded) += finding_item(problem);
        shown_count += is_shown ? 1 : 0;
    }
    markup content = shown.empty() ? html(R"(<p class="well">{}</p>)",
                                          ctx.monitor->is_checked ? "Nothing is wrong."
                                                                  : "Looking for what is wrong …")
                                   : html(R"(<div class="findings"><ul>{}</ul></div>)", shown);
    if (!folded.empty()) {
        content +=
            html(R"(<details><summary>{}</summary><div class="findings"><ul>{}</ul></div>)"
                 "</details>",
                 counted(problems.size() - shown_count, shown.empty() ? "note" : "more finding"),
                 folded);
    }
    return content;
}

markup tile(std::string_view name, std::size_t number, const markup& unit,
            const std::vector<chart_line>& lines)
{
    const std::string description = std::string(name) + " in the last hour, now " + grouped(number);
    return html(R"(<div class="tile"><h3>{}</h3><p><b>{}</b> {}</p>{}</div>)", name,
                grouped(number), unit, chart_with_axes(lines, description));
}

markup tiles(const page_context& ctx)
{
    const queue_counts totals = text::sum_of(ctx.latest().queues);
    const series& samples = ctx.monitor->history.jobs();
    const std::vector<chart_line> depth = depth_lines(samples);
    const std::vector<chart_line> flow = flow_lines(samples);
    const std::size_t failed = samples.last_minute(&sample::failed);
    const markup failures =
        failed == 0 ? markup()
                    : html(R"(, <span class="failed">{} failed</span>)", grouped(failed));
    markup result = tile("Pending", totals.pending, html("jobs"), {depth.front()});
    result += tile("Processing", totals.processing, html("jobs"), {depth.back()});
    result +=
        tile("Enqueued", samples.last_minute(&sample::added), html("per minute"), {flow.front()});
    result += tile("Ended", samples.last_minute(&sample::ended), html("per minute{}", failures),
                   {flow.begin() + 1, flow.end()});
    return html(R"(<div class="tiles">{}</div>)", result);
}

markup depth_chart(const series* samples)
{
    return samples == nullptr ? markup() : chart(depth_lines(*samples), "Depth in the last hour");
}

markup throughput_cells(const series* samples)
{
    const auto rate = [&](float sample::* metric, std::string_view style) {
        return number_cell(samples == nullptr ? 0 : samples->last_minute(metric), style);
    };
    return html(R"(<td class="past wide wider">{}</td>{}{}{})",
                samples == nullptr ? markup()
                                   : chart(flow_lines(*samples), "Throughput in the last hour"),
                rate(&sample::added, "wide"), rate(&sample::ended, "wide"),
                rate(&sample::failed, "wide failed"));
}

std::vector<column> with_throughput(std::vector<column> columns)
{
    columns.insert(columns.end(), {{"Throughput", "wide wider"},
                                   {"In / min", "n wide"},
                                   {"Out / min", "n wide"},
                                   {"Failed / min", "n wide"}});
    return columns;
}

markup queue_row(const page_context& ctx, const std::string& name, const queue_counts& counts)
{
    const markup paused = ctx.latest().paused_queues.contains(name)
                              ? html(R"( <span class="badge">paused</span>)")
                              : markup();
    const markup lapsed =
        counts.lapsed == 0
            ? markup()
            : html(R"( <span class="badge warning">{} lapsed</span>)", grouped(counts.lapsed));
    const markup dead = counts.dead == 0
                            ? number_cell(0)
                            : html(R"(<td class="n dead">{}</td>)",
                                   link(url("errors", {{"name", name}}), grouped(counts.dead)));
    const series* const samples = ctx.monitor->history.queue(name);
    return html("<tr><th scope=\"row\">{}{}{}</th><td class=\"past wide\">{}</td>{}{}{}{}"
                "<td class=\"wide\">{}</td>{}{}</tr>\n",
                queue_link(name), paused, lapsed, depth_chart(samples), number_cell(counts.pending),
                number_cell(counts.processing), number_cell(counts.scheduled), dead,
                time_element(counts.oldest_ready),
                number_cell(text::queue_capacity(ctx.latest().workers, name).workers, "wide"),
                throughput_cells(samples));
}

markup name_filter(std::string_view search)
{
    return html(R"(<form class="filter"><label>Name contains <input type="search" name="name")"
                R"( value="{}"></label> <button>Find</button></form>)",
                search);
}

markup queue_table(const markup& rows)
{
    std::vector<column> columns{{"Queue"},
                                {"Last hour", "wide"},
                                {"Pending", "n"},
                                {"Processing", "n"},
                                {"Scheduled", "n"},
                                {"Dead", "n"},
                                {"Oldest pending", "wide"},
                                {"Workers", "n wide"}};
    return table("Queues", with_throughput(std::move(columns)), rows);
}

markup queues(const page_context& ctx)
{
    const std::string_view search = ctx.request.query["name"];
    const auto& by_name = ctx.latest().queues;
    markup rows;
    std::size_t count = 0;
    for (const auto& [name, counts] : by_name) {
        if (name.find(search) != std::string::npos && ++count <= max_queues) {
            rows += queue_row(ctx, name, counts);
        }
    }
    if (by_name.empty()) {
        return nothing("There are no jobs yet. A queue appears here with its first job.");
    }
    markup result = rows.empty() ? nothing("No queue has such a name.") : queue_table(rows);
    if (count > max_queues) {
        result += html("<p>These are the first {} of {}.</p>", max_queues, grouped(count));
    }
    return result += html(R"(<p class="remark">{}</p>)",
                          "Out and Failed are what registered workers report. In is an estimate: "
                          "Out plus the growth of the queue.");
}

markup transport_row(const page_context& ctx, const std::string& prefix,
                     const transport_counts& counts)
{
    const series* const samples = ctx.monitor->history.transport(prefix);
    return html("<tr><th scope=\"row\">{}</th><td class=\"past wide\">{}</td>{}{}{}{}{}</tr>\n",
                link(url("groups", {{"transport", prefix}}), prefix), depth_chart(samples),
                number_cell(counts.waiting), number_cell(counts.in_flight),
                number_cell(counts.parked), number_cell(counts.groups), throughput_cells(samples));
}

markup transports(const page_context& ctx)
{
    markup rows;
    for (const auto& [prefix, counts] : ctx.latest().transports) {
        rows += transport_row(ctx, prefix, counts);
    }
    if (rows.empty()) {
        return {};
    }
    return html(R"(<section id="transports" data-live><h2>Messages</h2>{}</section>)",
                table("Transports",
                      with_throughput({{"Transport"},
                                       {"Last hour", "wide"},
                                       {"Waiting", "n"},
                                       {"In flight", "n"},
                                       {"Parked", "n"},
                                       {"Groups", "n"}}),
                      rows));
}

} // namespace

asio::awaitable<reply> show_overview(context_ptr ctx)
{
    const bool has_many = ctx->latest().queues.size() > 20;
    const markup content = html(
        "<h1 class=\"unseen\">Overview</h1>\n"
        "<section id=\"findings\" data-live aria-label=\"What is wrong\">{}</section>\n"
        "<section id=\"now\" data-live aria-label=\"All jobs\">{}</section>\n"
        "<section><h2>Queues</h2>{}<div id=\"queues\" data-live>{}</div></section>\n{}",
        findings(*ctx), tiles(*ctx), has_many ? name_filter(ctx->request.query["name"]) : markup(),
        queues(*ctx), transports(*ctx));
    co_return in_frame(*ctx, "Overview", content);
}

} // namespace skein::web
