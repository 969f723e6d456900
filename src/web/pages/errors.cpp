// The dead letters of a queue, grouped by their error. The queue's page acts on a group.

#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/job_actions.hpp"

#include <algorithm>

namespace skein::web {

namespace {

constexpr std::size_t max_error_groups = 100;

markup error_buttons(const page_context& ctx, const std::string& address)
{
    if (!ctx.may_change()) {
        return {};
    }
    markup buttons;
    for (const job_command& command : commands_for("dead")) {
        buttons += html("{} ", button("do", command.name, command.text, command.is_destructive));
    }
    return post_form(ctx, address,
                     html(R"(<input type="hidden" name="which" value="all">{})", buttons));
}

markup error_row(const page_context& ctx, const error_group& group)
{
    constexpr std::size_t longest_error = 400;
    const std::string address =
        url("queue", {{"name", ctx.request.query["name"]}, {"state", "dead"}, {"group", group.id}});
    return html(R"(<tr><td class="n dead">{}</td><th scope="row">{}<span class="later">Job {}: {})"
                R"(</span></th><td class="wide">{}</td><td>{}</td><td class="do">{}</td></tr>)",
                link(address, text::or_more(group.count, group.is_partial)),
                group.pattern.empty() ? "No error was given"
                                      : text::error_excerpt(group.pattern, longest_error),
                job_link(group.sample_id), text::error_excerpt(group.sample_error, longest_error),
                time_element(group.first_died_at), time_element(group.last_died_at),
                error_buttons(ctx, address));
}

markup error_table(const page_context& ctx, const std::vector<error_group>& groups)
{
    if (groups.empty()) {
        return nothing("There are no dead letters.");
    }
    markup rows;
    for (std::size_t index = 0; index != std::min(groups.size(), max_error_groups); ++index) {
        rows += error_row(ctx, groups[index]);
    }
    markup content = table(
        "Errors",
        {{"Jobs", "n"}, {"Error, and a sample"}, {"First", "wide"}, {"Last"}, {"Action", "do"}},
        rows);
    if (groups.size() > max_error_groups) {
        content += html("<p>These are the largest of {}.</p>", counted(groups.size(), "group"));
    }
    if (groups.front().is_partial) {
        content +=
            html("<p>Only the newest 5,000 dead letters were counted, so errors that only "
                 "older ones have are missing here. The links and the buttons also cover the "
                 "older ones of a group.</p>");
    }
    return content;
}

} // namespace

asio::awaitable<reply> show_errors(context_ptr ctx)
{
    const skein::dead_letters letters =
        ctx->monitor->db.queue(ctx->request.query["name"]).dead_letters();
    const std::vector<error_group> groups = co_await letters.errors();
    const markup content = html(
        R"(<div id="errors"><p>Ids, email addresses and most numbers are shown as #.</p>{}</div>)",
        error_table(*ctx, groups));
    co_return in_queue_frame(*ctx, content, false);
}

} // namespace skein::web
