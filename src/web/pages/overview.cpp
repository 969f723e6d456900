#include "core/immortal.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/states.hpp"
#include "web/html/values.hpp"
#include "web/pages/backlog.hpp"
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
    if (problem.job && problem.subject == finding_subject::queue) {
        return url("job", {{"id", std::to_string(*problem.job)}});
    }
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
                "have reported in the last hour, and are grey where reports are missing. {}</p>",
                backlog_tile(history, total_backlog(history, ctx.latest()), backlog),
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

/// Shows how full a bounded queue is, and what it has dropped.
markup usage_lines(const inventory& snapshot, const std::string& name)
{
    const std::optional<queue_usage> usage = text::find_named(snapshot.bounded_queues, name);
    const std::optional<queue_settings> limits = text::find_named(snapshot.configured_queues, name);
    markup lines;
    if (!usage || !limits) {
        return lines;
    }
    const auto add_level = [&](std::int64_t level, std::optional<std::int64_t> limit,
                               std::string (*format)(std::uint64_t), std::string_view unit) {
        if (limit) {
            lines += html(R"(<span class="later"><meter value="{}" max="{}" high="{}")"
                          R"( optimum="0" aria-hidden="true"></meter>{} of {}{}</span>)",
                          level, *limit, *limit - *limit / 10 - 1,
                          format(static_cast<std::uint64_t>(level)),
                          format(static_cast<std::uint64_t>(*limit)), unit);
        }
    };
    const auto add_drops = [&](std::int64_t count, std::string_view noun) {
        if (count > 0) {
            lines += html(R"(<span class="later dropped">{} dropped</span>)",
                          counted(static_cast<std::uint64_t>(count), noun));
        }
    };
    add_level(usage->jobs, limits->max_jobs, grouped, " jobs");
    add_level(usage->bytes, limits->max_bytes, size_in_words, "");
    add_drops(usage->dropped_jobs, "job");
    add_drops(usage->dropped_dead_letters, "dead letter");
    return lines;
}

/// Returns a cell for each state, with a link to its jobs.
markup state_cells(const std::string& name, const queue_counts& counts)
{
    markup cells;
    for (const text::counted_state& entry : text::counted_states) {
        const std::string state = to_string(entry.state);
        const std::string count =
            text::marked(counts.*entry.count, counts.estimated.*entry.is_estimated);
        const std::string address = entry.state == job_state::dead
                                        ? url("errors", {{"name", name}})
                                        : url("queue", {{"name", name}, {"state", state}});
        cells += count == "0" ? number_cell(0)
                              : html(R"(<td class="n {}">{}</td>)", state, link(address, count));
    }
    return cells;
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
    const history_series& series = total_of(history.queues, name);
    return html("<tr><th scope=\"row\">{}{}{}{}</th>{}{}<td class=\"n\">{}</td>{}{}{}</tr>\n",
                queue_link(name), paused, lapsed, usage_lines(ctx.latest(), name),
                backlog_cell(history, queue_backlog(history, series, counts)),
                state_cells(name, counts), time_element(text::oldest_due(ctx.latest(), name)),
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
    std::vector<column> columns{{"Queue"}, {"Backlog", "wide"}};
    for (const text::counted_state& entry : text::counted_states) {
        columns.push_back({capitalized(to_string(entry.state)), "n"});
    }
    columns.insert(columns.end(), {{"Oldest due", "n"}, {"Workers", "n wide"}, {"Size", "n wide"}});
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
    const bool has_estimates = text::sum_of(by_name).estimated.any();
    result +=
        html(R"(<p class="remark"><q>Finished</q> counts the jobs that a queue keeps. {}</p>)",
             has_estimates ? text::estimate_legend : "");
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
    std::ranges::move(fullest_queues(ctx->latest()), std::back_inserter(shown));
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
