#include "text/workers.hpp"
#include "web/html/values.hpp"
#include "web/pages/page.hpp"

#include <algorithm>

namespace skein::web {

namespace {

markup sources_of(const worker_info& worker)
{
    markup links;
    for (const std::string& queue : worker.queues) {
        links += html("{}{}", links.empty() ? "" : ", ", queue_link(queue));
    }
    if (worker.transport) {
        links += html("transport {}",
                      link(url("groups", {{"transport", *worker.transport}}), *worker.transport));
    }
    return links;
}

markup jobs_of(const worker_info& worker)
{
    constexpr std::size_t max_links = 10;
    markup links;
    for (std::size_t index = 0; index != std::min(worker.jobs.size(), max_links); ++index) {
        links += html("{}{}", links.empty() ? "" : ", ", job_link(worker.jobs[index].id));
    }
    if (worker.jobs.size() > max_links) {
        links += html(" and {} more", worker.jobs.size() - max_links);
    }
    if (!worker.hung_handlers.empty()) {
        links += html(R"(<span class="later"><span class="badge warning">hung</span> {}</span>)",
                      text::hung_handlers_of(worker));
    }
    return links;
}

markup worker_row(const page_context& ctx, const worker_info& worker)
{
    const std::string_view state =
        !worker.is_alive && ctx.monitor->may_miss_reports() ? "unknown" : text::state_of(worker);
    const markup outage =
        worker.outage ? html(R"(<span class="badge warning">outage</span> {})", *worker.outage)
                      : markup();
    return html(R"(<tr><th scope="row">{}<span class="later">{}, pid {}, skein {}</span>{}</th>)"
                R"(<td><span class="badge {}">{}</span></td><td>{}</td><td class="n">{} of {}</td>)"
                R"(<td>{}</td>{}{}<td class="wide">{}</td><td>{}</td></tr>)",
                preview(worker.name), worker.host, worker.pid, worker.version, outage, state, state,
                sources_of(worker), worker.busy_slots, worker.slots, jobs_of(worker),
                number_cell(static_cast<std::size_t>(worker.finished), "wide"),
                number_cell(static_cast<std::size_t>(worker.failed), "wide failed"),
                time_element(worker.started_at), time_element(worker.last_heartbeat));
}

markup worker_table(const page_context& ctx, const std::vector<worker_info>& workers)
{
    markup rows;
    for (const worker_info& worker : workers) {
        rows += worker_row(ctx, worker);
    }
    if (rows.empty()) {
        return nothing(
            "No worker is registered. Programs that claim in SQL are listed only if they report.");
    }
    return table("Workers",
                 {{"Worker"},
                  {"State"},
                  {"Queues"},
                  {"Slots in use", "n"},
                  {"Jobs"},
                  {"Finished", "n wide"},
                  {"Failed", "n wide"},
                  {"Started", "wide"},
                  {"Heartbeat"}},
                 rows);
}

} // namespace

asio::awaitable<reply> show_workers(context_ptr ctx)
{
    const std::vector<worker_info> workers = co_await ctx->monitor->db.workers();
    co_return in_frame(*ctx, "Workers",
                       html(R"(<h1>Workers</h1><div id="workers" data-live>{}</div>)",
                            worker_table(*ctx, workers)));
}

} // namespace skein::web
