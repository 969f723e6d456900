#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/page.hpp"

#include <algorithm>

namespace skein::web {

namespace {

std::string progress_text(const bulk_task& task)
{
    std::string done = counted(task.changed, "job");
    switch (task.state) {
    case bulk_task::phase::working:
        return done + " so far.";
    case bulk_task::phase::done:
        if (task.changed < task.total) {
            done += "; " + grouped(task.total - task.changed) + ' ' + task.rest;
        }
        return "Finished: " + done + ".";
    case bulk_task::phase::stopped:
        return "Stopped after " + done + ".";
    case bulk_task::phase::failed:
        return "Failed after " + done + ": " + task.last_error;
    }
    return done;
}

bool is_open(const bulk_task& task)
{
    return task.state == bulk_task::phase::working;
}

markup stop_form(const page_context& ctx, const bulk_task& task)
{
    return ctx.may_change() && is_open(task)
               ? post_form(ctx, ctx.address(), button("do", "stop", "Stop"))
               : markup();
}

} // namespace

asio::awaitable<reply> show_task(context_ptr ctx)
{
    const bulk_task* const task =
        ctx->monitor->find_task(ctx->request.query.number("id").value_or(0));
    if (task == nullptr) {
        co_return message_page(*ctx, 404, "No such task",
                               "The task has ended, or the dashboard was restarted.");
    }
    // Without JavaScript, the page reloads itself.
    const markup reload =
        is_open(*task) ? html(R"(<noscript><meta http-equiv="refresh" content="2"></noscript>)")
                       : markup();
    const std::string title =
        task->title + ": " + (task->queue.empty() ? "(no name)" : task->queue);
    const markup bar =
        is_open(*task) ? html(R"(<progress aria-label="Jobs"></progress>)") : markup();
    co_return in_frame(
        *ctx, beginning(title, 100),
        html("<div id=\"task\" data-live><h1>{}</h1><p class=\"progress\">{} <span "
             "role=\"status\">{}</span></p>"
             "{}</div><p class=\"pages\">{}</p>",
             title, bar, progress_text(*task), stop_form(*ctx, *task),
             link(ctx->sees_payloads() ? task->back : url("queue", {{"name", task->queue}}),
                  "Back to the queue")),
        200, reload);
}

asio::awaitable<reply> change_task(context_ptr ctx)
{
    expect_fields(ctx->request.body);
    if (ctx->request.body["do"] != "stop") {
        refuse_action();
    }
    bulk_task* const task = ctx->monitor->find_task(ctx->request.query.number("id").value_or(0));
    if (task != nullptr) {
        log_change(*ctx, "stop " + task->audit.action, task->audit.target, is_open(*task) ? 1 : 0);
        task->stop.emit(asio::cancellation_type::terminal);
    }
    co_return see_other(ctx->address());
}

} // namespace skein::web
