#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/percent_codes.hpp"
#include "web/html/values.hpp"
#include "web/pages/page.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>

namespace skein::web {

namespace {

markup topic_link(std::string_view topic)
{
    return link(url("stream", {{"topic", topic}}), topic.empty() ? "(no name)" : topic);
}

constexpr std::int64_t max_events = 50;

/// Returns the offset that the last page of a topic follows. All topics share their offsets, so it
/// has to be searched for.
asio::awaitable<std::int64_t> find_last_page(skein::stream stream, std::int64_t last)
{
    const std::int64_t first = co_await stream.first_offset();
    std::int64_t too_early = first - 2;
    std::int64_t fitting = std::max(last, first) - 1;
    // The first guess is right for a topic that is alone.
    for (std::int64_t guess = std::max(last - max_events, first - 1); fitting - too_early > 1;
         guess = std::midpoint(too_early, fitting)) {
        const auto events = co_await stream.read_since(guess, max_events + 1);
        (events.next ? too_early : fitting) = guess;
        if (!events.next && std::ssize(events) == max_events) {
            break;
        }
    }
    co_return fitting;
}

asio::awaitable<markup> consumer_rows(skein::stream stream)
{
    markup rows;
    const std::map<std::string, std::int64_t> consumers = co_await stream.consumers();
    const auto ranked = text::slowest_first(consumers);
    for (const auto& entry : ranked) {
        const std::int64_t saved = entry.first;
        const std::string& consumer = entry.second;
        stream_backlog backlog;
        try {
            backlog = co_await stream.backlog(consumer);
        } catch (const error& thrown) {
            if (thrown.code() != errc::invalid_argument) {
                throw;
            }
            // Another program has written a name that is too long.
            rows += html(R"(<tr><th scope="row">{}</th><td colspan="3">Skipped: {}</td></tr>)",
                         preview(consumer), std::string(thrown.what()));
            continue;
        }
        const markup since = backlog.events == 0 ? markup() : time_element(text::ago(backlog.age));
        rows += html(R"(<tr><th scope="row">{}</th><td class="n">{}</td>{}<td>{}</td></tr>)",
                     preview(consumer), saved,
                     lower_bound_cell(backlog.events, text::is_capped(backlog)), since);
    }
    co_return rows;
}

markup consumers_table(const markup& rows)
{
    if (rows.empty()) {
        return nothing("No consumer has read this topic.");
    }
    return table("Consumers", {{"Consumer"}, {"Offset", "n"}, {"Behind", "n"}, {"Oldest unread"}},
                 rows);
}

markup events_table(const page_context& ctx, const list_page<stream_event, std::int64_t>& events)
{
    markup rows;
    for (const stream_event& event : events) {
        rows += html(R"(<tr><th scope="row" class="n">{}</th><td>{}</td><td>{}</td>)"
                     R"(<td class="rest">{}</td></tr>)",
                     event.offset, time_element(event.created_at), preview(event.key.value_or("")),
                     payload_line(ctx, event.payload));
    }
    if (rows.empty()) {
        return nothing(events.next ? "No match so far, but the search is not complete."
                                   : "There are no such events.");
    }
    return table("Events", {{"Offset", "n"}, {"Published"}, {"Key"}, {"Payload"}}, rows);
}

markup event_filter_form(const page_context& ctx)
{
    return html(
        R"(<form class="filter" role="search"><input type="hidden" name="topic*" value="{}">)"
        R"(<label>After offset <input name="after" value="{}" inputmode="numeric"></label>)"
        R"(<label>Key <input name="key" value="{}"></label><button>Find</button></form>)",
        text::percent_encoded(ctx.request.query["topic"]), ctx.request.query["after"],
        ctx.request.query["key"]);
}

/// Returns the cells about the consumer that is furthest behind.
markup lag_cells(const page_context& ctx, const stream_inventory& stream)
{
    const auto slowest = std::ranges::max_element(stream.backlogs, {}, [](const auto& entry) {
        return std::pair(entry.second.events, entry.second.age);
    });
    if (slowest == stream.backlogs.end() || slowest->second.events == 0) {
        return html("{}<td></td><td></td>", number_cell(0));
    }
    const auto& [consumer, backlog] = *slowest;
    const bool is_late = backlog.age > ctx.monitor->guard.options().thresholds.max_consumer_lag;
    return html("{}<td>{}{}</td><td>{}</td>",
                lower_bound_cell(backlog.events, text::is_capped(backlog)),
                time_element(text::ago(backlog.age)),
                is_late ? html(R"( <span class="badge warning">lagging</span>)") : markup(),
                preview(consumer));
}

markup topics(const page_context& ctx)
{
    markup rows;
    for (const auto& [topic, stream] : ctx.latest().streams) {
        rows += html(
            R"(<tr><th scope="row">{}</th><td class="n">{}</td><td class="n">{}</td>{}{}</tr>)",
            topic_link(topic), stream.first_offset, stream.last_offset,
            number_cell(stream.consumers), lag_cells(ctx, stream));
    }
    if (rows.empty()) {
        return nothing("There are no events. A topic appears here with its first one.");
    }
    return table("Streams",
                 {{"Topic"},
                  {"First offset", "n"},
                  {"Last offset", "n"},
                  {"Consumers", "n"},
                  {"Lag", "n"},
                  {"Oldest unread"},
                  {"Slowest consumer"}},
                 rows);
}

} // namespace

asio::awaitable<reply> show_streams(context_ptr ctx)
{
    co_return in_frame(
        *ctx, "Streams",
        html(R"(<h1>Streams</h1><div id="streams" data-live>{}</div>)", topics(*ctx)));
}

asio::awaitable<reply> show_stream(context_ptr ctx)
{
    const skein::stream stream = ctx->monitor->db.stream(ctx->request.query["topic"]);
    const markup consumers = co_await consumer_rows(stream);
    event_filter filter;
    filter.key = ctx->request.query.find("key");
    const std::int64_t last = co_await stream.last_offset();
    // Without an offset, a search begins with the first event. Otherwise the page shows the end.
    std::optional<std::int64_t> after = ctx->request.query.number("after");
    if (!after && !filter.key) {
        after = co_await find_last_page(stream, last);
    }
    list_page<stream_event, std::int64_t> events =
        co_await stream.read_since(after.value_or(0), max_events, filter);
    if (events.next >= last) {
        events.next.reset();
    }
    const markup next = next_page_link(
        *ctx, events.next.transform([](auto offset) { return std::to_string(offset); }),
        filter.key && std::ssize(events) < max_events);
    const markup content =
        html("<h1>{}</h1><section id=\"consumers\" data-live><h2>Consumers</h2>{}</section>"
             "<h2>Events</h2>{}<div id=\"events\" data-live>{}{}</div>",
             preview(ctx->request.query["topic"]), consumers_table(consumers),
             event_filter_form(*ctx), events_table(*ctx, events), next);
    co_return in_frame(*ctx, beginning(ctx->request.query["topic"], 100), content);
}

} // namespace skein::web
