#include "text/cron_words.hpp"
#include "text/format.hpp"
#include "text/occurrences.hpp"
#include "text/partial_work.hpp"
#include "text/percent_codes.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/selection.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>

namespace skein::web {

namespace {

/// Lists the occurrences after the next one; none if only another program understands the
/// expression.
markup later_occurrences(const schedule& entry)
{
    // An overdue schedule shows what lies ahead, unless it ends sooner.
    schedule ahead = entry;
    if (ahead.next_at && !ahead.runs_left) {
        ahead.next_at = std::max(*ahead.next_at, std::chrono::system_clock::now());
    }
    markup result;
    try {
        const std::vector<clock::wall_time> times = text::remaining_occurrences(ahead, 4);
        for (std::size_t i = 1; i < times.size(); ++i) {
            result += html("{}{}", result.empty() ? "" : ", ", time_element(times[i]));
        }
    } catch (const error&) {
        return {};
    }
    return result.empty() ? result : html(R"(<span class="later">then {}</span>)", result);
}

/// Returns nothing if only another program understands the expression.
std::string in_words(const schedule& entry)
{
    try {
        static_cast<void>(
            scheduler::occurrences(entry.expression, 1, std::chrono::system_clock::now()));
        return text::cron_words(entry.expression);
    } catch (const error&) {
        return {};
    }
}

markup outcome_of(const schedule& entry)
{
    if (!entry.last_job_id) {
        return html("none yet");
    }
    const std::string_view state = entry.last_job_end ? text::name_of(entry.last_job_end->outcome)
                                   : entry.is_last_job_running ? "processing"
                                                               : "live";
    return html(R"({} <span class="badge {}">{}</span> {})", job_link(*entry.last_job_id), state,
                state, time_element(entry.last_job_at));
}

struct schedule_command {
    std::string_view name;
    std::string_view text; ///< of its button
    std::string_view noun;
    std::string_view done; ///< "3 schedules paused"
    std::string_view rest; ///< "; 1 already paused"
    asio::awaitable<bool> (*act)(scheduler, std::string);
};

asio::awaitable<bool> run(scheduler schedules, std::string name)
{
    const std::optional<enqueued_job> job = co_await schedules.run_now(name);
    co_return job && job->is_created();
}

asio::awaitable<bool> pause(scheduler schedules, std::string name)
{
    co_return co_await schedules.pause(name);
}

asio::awaitable<bool> resume(scheduler schedules, std::string name)
{
    co_return co_await schedules.resume(name);
}

constexpr std::array<schedule_command, 3> schedule_commands{{
    {"run", "Run now", "job", "enqueued", "skipped as a duplicate, or for lack of room", run},
    {"pause", "Pause", "schedule", "paused", "already paused", pause},
    {"resume", "Resume", "schedule", "resumed", "not paused", resume},
}};

markup schedule_buttons(const page_context& ctx, const schedule& entry)
{
    if (!ctx.may_change()) {
        return {};
    }
    markup buttons;
    for (const schedule_command& command : schedule_commands) {
        if (command.name != (entry.is_paused ? "pause" : "resume")) {
            buttons += html("{} ", row_button(command.name, entry.name, command.text));
        }
    }
    return buttons;
}

markup next_occurrence(const page_context& ctx, const schedule& entry)
{
    if (entry.is_paused || !entry.next_at) {
        return html(R"(<span class="badge">{}</span>)", entry.is_paused ? "paused" : "ended");
    }
    const bool is_late = -text::from_now(*entry.next_at) >
                         ctx.monitor->guard.options().thresholds.max_schedule_delay;
    const char* const cause =
        ctx.monitor->may_miss_reports() ? "delayed by a locked file" : "no scheduler is running";
    return html("{}{}{}", time_element(entry.next_at),
                is_late ? html(R"( <span class="badge warning">{}</span>)", cause) : markup(),
                date_element(*entry.next_at));
}

markup schedule_row(const page_context& ctx, const schedule& entry)
{
    return html(
        "<tr>{}<th scope=\"row\">{}</th><td class=\"wide\">{}</td>"
        "<td>{}<code class=\"later\">{}</code></td>"
        "<td>{} {}</td><td>{}</td><td class=\"do\">{}</td></tr>\n",
        pick_cell(ctx, picked_names, text::percent_encoded(entry.name), "Schedule " + entry.name),
        preview(entry.name), queue_link(entry.queue), in_words(entry), entry.expression,
        next_occurrence(ctx, entry), later_occurrences(entry), outcome_of(entry),
        schedule_buttons(ctx, entry));
}

markup schedule_table(const page_context& ctx, const list_page<schedule>& schedules)
{
    markup rows;
    for (const schedule& schedule : schedules) {
        rows += schedule_row(ctx, schedule);
    }
    if (rows.empty()) {
        return nothing("There are no schedules.");
    }
    markup buttons;
    for (const schedule_command& command : schedule_commands) {
        buttons += button("do", command.name, command.text);
    }
    const markup bar = ctx.may_change() ? selection_bar("Selected schedules:", buttons) : markup();
    const markup list = table("Schedules",
                              {{"Select", "pick"},
                               {"Schedule"},
                               {"Queue", "wide"},
                               {"When"},
                               {"Next"},
                               {"Last job"},
                               {"Action", "do"}},
                              rows);
    return selection_form(ctx, bar, list);
}

/// Lists the queues that would drop older jobs to make room for those of "Run now", and how many.
asio::awaitable<markup> find_overflowing_queues(context_ptr ctx)
{
    const skein::database db = ctx->monitor->db;
    const std::vector<std::string> names = names_for("run", ctx->request.body);
    std::map<std::string, queue_usage> additions;
    for (const std::string& name : names) {
        const std::optional<schedule> entry = co_await db.scheduler().find(name);
        if (entry) {
            additions[entry->queue].jobs += 1;
            additions[entry->queue].bytes += std::ssize(entry->payload);
        }
    }
    markup links;
    for (const auto& [name, added] : additions) {
        const skein::queue queue = db.queue(name);
        queue_settings limits = co_await queue.settings();
        if (limits.when_full != overflow_policy::drop_oldest) {
            continue;
        }
        const queue_usage usage = co_await queue.usage();
        if ((limits.max_jobs && usage.jobs + added.jobs > *limits.max_jobs) ||
            (limits.max_bytes && usage.bytes + added.bytes > *limits.max_bytes)) {
            const auto less = [](std::optional<std::int64_t> limit, std::int64_t amount) {
                return limit ? std::optional(std::max<std::int64_t>(*limit - amount, 1)) : limit;
            };
            limits.max_jobs = less(limits.max_jobs, added.jobs);
            limits.max_bytes = less(limits.max_bytes, added.bytes);
            const queue_excess excess = co_await queue.count_excess(limits);
            links += html("<li>about {} of {}</li>",
                          counted(std::max<std::size_t>(excess.jobs, 1), "job"), queue_link(name));
        }
    }
    co_return links;
}

/// Applies the posted action, and returns the notice that reports it.
asio::awaitable<std::string> do_with_schedules(context_ptr ctx)
{
    const scheduler schedules = ctx->monitor->db.scheduler();
    for (const schedule_command& command : schedule_commands) {
        const std::vector<std::string> names = names_for(command.name, ctx->request.body);
        std::size_t changed = 0;
        std::size_t missing = 0;
        for (const std::string& name : names) {
            const std::optional<schedule> entry =
                co_await text::after_items(changed, schedules.find(name));
            missing += entry ? 0 : 1;
            const bool has_changed =
                co_await text::after_items(changed, command.act(schedules, name));
            log_change(*ctx, command.name, "schedule " + name, has_changed ? 1 : 0);
            changed += has_changed ? 1 : 0;
        }
        if (!names.empty()) {
            const std::string gone = ' ' + counted(missing, "schedule") + " had been removed.";
            co_return done_text(changed, names.size() - missing, command.noun, command.done,
                                command.rest) +
                (missing == 0 ? "" : gone);
        }
    }
    co_return "Nothing was selected.";
}

} // namespace

asio::awaitable<reply> show_schedules(context_ptr ctx)
{
    const scheduler handle = ctx->monitor->db.scheduler();
    const list_options options{
        .limit = 100, .after = std::optional<std::string>(ctx->request.query.find("after"))};
    const schedule_filter no_filter;
    const list_page<schedule> schedules = co_await handle.list(no_filter, options);
    co_return in_frame(*ctx, "Schedules",
                       html(R"(<h1>Schedules</h1><div id="schedules" data-live>{}{}</div>)",
                            schedule_table(*ctx, schedules), next_page_link(*ctx, schedules.next)));
}

asio::awaitable<reply> change_schedules(context_ptr ctx)
{
    expect_selection(ctx->request.body, {"run", "pause", "resume"});
    const markup queues = co_await find_overflowing_queues(ctx);
    if (!queues.empty() && ctx->request.body["sure"] != plain_yes) {
        const std::vector<std::string> names = names_for("run", ctx->request.body);
        const std::string what =
            names.size() == 1 ? "the schedule " + names.front() : counted(names.size(), "schedule");
        co_return confirmation(
            *ctx, "Run " + what + " and drop older jobs",
            html(
                "<p>There is not enough room, so new jobs displace the oldest ones:</p><ul>{}</ul>",
                queues),
            true);
    }
    std::string notice = co_await do_with_schedules(ctx);
    co_return back(*ctx, std::move(notice));
}

} // namespace skein::web
