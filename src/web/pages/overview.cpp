#include "core/immortal.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "web/html/values.hpp"
#include "web/pages/history.hpp"
#include "web/pages/page.hpp"
#include "web/pages/queue_order.hpp"

#include <skein/inspection/finding.hpp>

#include <algorithm>
#include <iterator>
#include <tuple>

namespace skein::web {

namespace {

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
    std::vector<finding> problems = ctx.monitor->findings();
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
                                                                  : "Checking for problems …")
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

markup tiles(const page_context& ctx, const work_history& history)
{
    const queue_counts totals = text::sum_of(ctx.latest().queues);
    const markup backlog = html("<b>{}</b> pending now, <span>{} processing</span>",
                                text::marked(totals.pending, totals.estimated.pending),
                                text::marked(totals.processing, totals.estimated.processing));
    return html(R"(<div class="tiles">{}{}</div><p class="remark">The charts show what workers )"
                "have reported in the last hour, and are grey where none reported work. {}</p>",
                backlog_tile(history, history.all_queues, backlog),
                work_tiles(history, history.all_queues),
                link("history?all=1&span=day", "Earlier history"));
}

/// A name may be missing, because a newer inventory may arrive while the history is being read.
const history_series& total_of(const std::map<std::string, source_history>& sources,
                               const std::string& name)
{
    static const core::immortal<history_series> unknown;
    const auto found = sources.find(name);
    return found == sources.end() ? *unknown : found->second.total;
}

std::vector<column> with_throughput(std::vector<column> columns)
{
    columns.insert(
        columns.end(),
        {{"Throughput", "wide wider"}, {"Finished / h", "n wide"}, {"Failed / h", "n wide"}});
    return columns;
}

markup size_cell(std::uint64_t bytes)
{
    return html(R"(<td class="n wide" title="An estimate of all payloads">{}{}</td>)",
                bytes == 0 ? "" : "~", size_in_words(bytes));
}

markup queue_row(const page_context& ctx, const work_history& history, const std::string& name,
                 const queue_counts& counts)
{
    const markup paused = ctx.latest().paused_queues.contains(name)
                              ? html(R"( <span class="badge">paused</span>)")
                              : markup();
    const markup lapsed = counts.lapsed == 0
                              ? markup()
                              : html(R"( <span class="badge warning">{} lapsed</span>)",
                                     text::marked(counts.lapsed, counts.estimated.processing));
    const markup dead = counts.dead == 0
                            ? number_cell(0)
                            : html(R"(<td class="n dead">{}</td>)",
                                   link(url("errors", {{"name", name}}),
                                        text::marked(counts.dead, counts.estimated.dead)));
    const history_series& series = total_of(history.queues, name);
    return html("<tr><th scope=\"row\">{}{}{}</th>{}{}{}{}{}"
                "<td class=\"wide\">{}</td>{}{}{}</tr>\n",
                queue_link(name), paused, lapsed, backlog_cell(history, series),
                estimate_cell(counts.pending, counts.estimated.pending),
                estimate_cell(counts.processing, counts.estimated.processing),
                estimate_cell(counts.scheduled, counts.estimated.scheduled), dead,
                time_element(counts.oldest_ready),
                number_cell(text::queue_capacity(ctx.latest().workers, name).workers, "wide"),
                size_cell(text::queue_vitals(ctx.latest(), name).payload_bytes),
                throughput_cells(history, series));
}

markup name_filter(std::string_view search)
{
    return html(R"(<form class="filter"><label>Name contains <input type="search" name="name")"
                R"( value="{}"></label> <button>Find</button></form>)",
                search);
}

markup queue_table(const page_context& ctx, const markup& rows)
{
    std::vector<column> columns{
        {"Queue"},          {"Backlog", "wide"}, {"Pending", "n"},           {"Processing", "n"},
        {"Scheduled", "n"}, {"Dead", "n"},       {"Oldest pending", "wide"}, {"Workers", "n wide"},
        {"Size", "n wide"}};
    return table("Queues", with_sort_links(ctx, with_throughput(std::move(columns))), rows);
}

markup queues(const page_context& ctx, const work_history& history)
{
    const std::vector<std::string> names = sorted_queue_names(ctx);
    const auto& by_name = ctx.latest().queues;
    markup rows;
    for (std::size_t index = 0; index < std::min(names.size(), max_shown_queues); ++index) {
        rows += queue_row(ctx, history, names[index], by_name.at(names[index]));
    }
    if (by_name.empty()) {
        return nothing("There are no jobs yet. A queue appears here with its first job.");
    }
    markup result = rows.empty() ? nothing("No queue has such a name.") : queue_table(ctx, rows);
    if (names.size() > max_shown_queues) {
        result +=
            html("<p>These are the first {} of {}.</p>", max_shown_queues, grouped(names.size()));
    }
    if (text::sum_of(by_name).estimated.any()) {
        result += html(R"(<p class="remark">{}</p>)", std::string_view(text::estimate_legend));
    }
    return result;
}

markup transport_row(const work_history& history, const std::string& prefix,
                     const transport_counts& counts, const message_vitals& vitals)
{
    const history_series& series = total_of(history.transports, prefix);
    return html("<tr><th scope=\"row\">{}</th>{}{}{}{}{}<td class=\"wide\">{}</td>{}{}</tr>\n",
                link(url("groups", {{"transport", prefix}}), text::transport_label(prefix)),
                html("<td>{}</td>", link(url("history", {{"transport", prefix}}), "History")),
                estimate_cell(counts.waiting, counts.is_estimated),
                estimate_cell(counts.in_flight, counts.is_estimated),
                estimate_cell(counts.parked, counts.is_estimated),
                estimate_cell(counts.groups, counts.is_estimated),
                time_element(vitals.waiting_since), size_cell(vitals.payload_bytes),
                throughput_cells(history, series));
}

markup transports(const page_context& ctx, const work_history& history)
{
    markup rows;
    for (const auto& [prefix, counts] : ctx.latest().transports) {
        if (text::is_unused_default(ctx.latest(), prefix)) {
            continue;
        }
        rows +=
            transport_row(history, prefix, counts, text::transport_vitals(ctx.latest(), prefix));
    }
    if (rows.empty()) {
        return {};
    }
    return html(R"(<section id="transports" data-live><h2>Messages</h2>{}</section>)",
                table("Transports",
                      with_throughput({{"Transport"},
                                       {"Charts"},
                                       {"Waiting", "n"},
                                       {"In flight", "n"},
                                       {"Parked", "n"},
                                       {"Groups", "n"},
                                       {"Oldest waiting", "wide"},
                                       {"Size", "n wide"}}),
                      rows));
}

} // namespace

asio::awaitable<reply> show_overview(context_ptr ctx)
{
    std::vector<std::string> shown = sorted_queue_names(*ctx);
    shown.resize(std::min(shown.size(), max_shown_queues));
    std::vector<std::string> prefixes;
    for (const auto& [prefix, counts] : ctx->latest().transports) {
        prefixes.push_back(prefix);
    }
    const history_options wanted{.queues = shown, .transports = prefixes};
    const work_history history = co_await ctx->monitor->db.history(wanted);
    const bool has_many = ctx->latest().queues.size() > 20;
    const markup content =
        html("<h1 class=\"unseen\">Overview</h1>\n"
             "<section id=\"findings\" data-live aria-label=\"What is wrong\">{}</section>\n"
             "<section id=\"now\" data-live aria-label=\"All jobs\">{}</section>\n"
             "<section><h2>Queues</h2>{}<div id=\"queues\" data-live>{}</div></section>\n{}",
             findings(*ctx), tiles(*ctx, history),
             has_many ? name_filter(ctx->request.query["name"]) : markup(), queues(*ctx, history),
             transports(*ctx, history));
    co_return in_frame(*ctx, "Overview", content);
}

} // namespace skein::web
