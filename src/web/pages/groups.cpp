#include "text/estimates.hpp"
#include "text/inventories.hpp"
#include "text/partial_work.hpp"
#include "text/percent_codes.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/selection.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

namespace skein::web {

namespace {

constexpr std::array<std::string_view, 3> state_names{"free", "in flight", "parked"};

group_filter group_filter_of(const form& query)
{
    group_filter filter;
    filter.name_prefix = query["prefix"];
    for (const auto state : {group_state::free, group_state::in_flight, group_state::parked}) {
        if (query["state"] == state_names.at(static_cast<std::size_t>(state))) {
            filter.state = state;
        }
    }
    if (query.find("state") && !filter.state) {
        throw error(errc::invalid_argument, "state: free, in flight and parked are accepted");
    }
    return filter;
}

markup group_row(const page_context& ctx, const transport_group& group)
{
    const std::string_view state = state_names.at(static_cast<std::size_t>(group.state));
    const bool is_parked = group.state == group_state::parked;
    const markup pick = is_parked ? pick_cell(ctx, picked_names, text::percent_encoded(group.name),
                                              "Group " + group.name)
                                  : html(R"(<td class="pick"></td>)");
    const markup unpark =
        is_parked && ctx.may_change() ? row_button("unpark", group.name, "Unpark") : markup();
    return html(
        "<tr>{}<th scope=\"row\">{}</th>{}<td><span class=\"badge {}\">{}</span></td><td>{}</td>"
        "<td class=\"wide\">{}</td><td class=\"wide\">{}</td><td class=\"n wide\">{}</td>"
        "<td class=\"wide\">{}</td><td class=\"do\">{}</td></tr>\n",
        pick,
        link(url("group", {{"transport", transport_of(ctx)}, {"name", group.name}}),
             group.name.empty() ? "(no name)" : group.name),
        lower_bound_cell(group.messages, group.has_more_messages), state, state,
        time_element(group.until), group.worker, time_element(group.last_claimed_at),
        group.priority, group.routing_key.value_or(""), unpark);
}

markup group_table(const page_context& ctx, const list_page<transport_group>& groups)
{
    markup rows;
    bool has_parked = false;
    for (const transport_group& group : groups) {
        rows += group_row(ctx, group);
        has_parked = has_parked || group.state == group_state::parked;
    }
    if (rows.empty()) {
        return nothing("There are no such groups. A group lasts as long as it has messages.");
    }
    const markup bar = has_parked && ctx.may_change()
                           ? selection_bar("Selected groups:", button("do", "unpark", "Unpark"))
                           : markup();
    const markup list = table("Groups",
                              {{"Select", "pick"},
                               {"Group"},
                               {"Messages", "n"},
                               {"State"},
                               {"Until"},
                               {"Worker", "wide"},
                               {"Last claimed", "wide"},
                               {"Priority", "n wide"},
                               {"Key", "wide"},
                               {"Action", "do"}},
                              rows);
    return selection_form(ctx, bar, list);
}

markup transport_links(const page_context& ctx, const std::string& current)
{
    markup links;
    for (const auto& [prefix, counts] : ctx.latest().transports) {
        if (text::is_unused_default(ctx.latest(), prefix)) {
            continue;
        }
        links += html(
            R"(<li><a href="{}"{}>{} <b>{}</b></a></li>)", url("groups", {{"transport", prefix}}),
            prefix == current ? html(R"( aria-current="true")") : markup(),
            text::transport_label(prefix), text::marked(counts.groups, counts.is_estimated));
    }
    return links.empty() ? links
                         : html(R"(<ul class="tabs" aria-label="Transports">{}</ul>)", links);
}

markup group_filter_form(const page_context& ctx, const std::string& transport)
{
    markup states;
    for (const std::string_view state_name : state_names) {
        states += html(R"(<option{}>{}</option>)",
                       ctx.request.query["state"] == state_name ? html(" selected") : markup(),
                       state_name);
    }
    return html(
        R"(<form class="filter" role="search"><input type="hidden" name="transport" value="{}">)"
        R"(<label>Name begins with <input name="prefix" value="{}"></label>)"
        R"(<label>State <select name="state"><option value="">any</option>{}</select></label>)"
        R"(<button>Find</button></form>)",
        transport, ctx.request.query["prefix"], states);
}

std::string audit_name(const std::string& prefix, std::string_view group)
{
    return "transport " + prefix + ": group " + std::string(group);
}

markup group_details(const page_context& ctx, const transport_group& group,
                     const message_info& first)
{
    const std::string_view state = state_names.at(static_cast<std::size_t>(group.state));
    const bool is_parked = group.state == group_state::parked;
    // A message stays in the way after its park has run out, until a worker claims it.
    const bool is_blocked = is_parked || (group.state == group_state::free && first.last_error);
    const markup controls =
        html("{}{}", is_parked ? row_button("unpark", group.name, "Unpark") : markup(),
             button("skip", std::to_string(first.seq), "Skip the message", true));
    const markup buttons =
        is_blocked && ctx.may_change() ? post_form(ctx, ctx.address(), controls) : markup();
    const markup age = first.published_at
                           ? html(" The oldest was published {}.", time_element(first.published_at))
                           : markup();
    const markup retry =
        is_parked ? html(" The first one is tried again {}.", time_element(group.until)) : markup();
    const markup routing =
        group.routing_key ? html(" Its routing key is <q>{}</q>.", *group.routing_key) : markup();
    const markup error =
        first.last_error ? html(R"(<p class="last error">{}</p>)", *first.last_error) : markup();
    return html(R"(<div class="head"><h1>{} <span class="badge {}">{}</span></h1>{}</div>)"
                "<p>This group has {}.{}{}{}</p>{}",
                shortened(group.name, 200), state, state, buttons,
                text::at_least(group.has_more_messages) + counted(group.messages, "message"), age,
                retry, routing, error);
}

/// Shows the message whose link was followed, or else the first one.
markup message_section(const page_context& ctx, const message_info& first,
                       const list_page<message_info>& messages)
{
    const std::int64_t seq = ctx.request.query.number("message").value_or(first.seq);
    const auto chosen = std::ranges::find(messages, seq, &message_info::seq);
    const message_info& shown = chosen == messages.end() ? first : *chosen;
    return html(R"(<div id="message">{}{}</div>)",
                payload_section(ctx, "Message " + std::to_string(shown.seq), shown.payload),
                header_section(ctx, shown.headers));
}

markup message_table(const page_context& ctx, const list_page<message_info>& messages)
{
    markup rows;
    for (const message_info& stored : messages) {
        const std::string seq = std::to_string(stored.seq);
        const form query = ctx.request.query.with("notice", "").with("message", seq);
        rows += html(R"(<tr><th scope="row" class="n">{}</th><td>{}</td><td class="rest">{}</td>)"
                     R"(<td class="do">{}</td></tr>)",
                     link(url("group", query) + "#message", seq), time_element(stored.published_at),
                     payload_line(ctx, stored.payload),
                     ctx.may_change() ? button("purge", seq, "Remove from here", true) : markup());
    }
    const markup next = next_page_link(ctx, messages.next);
    const std::vector<column> columns{
        {"Message", "n"}, {"Published"}, {"Payload"}, {"Action", "do"}};
    return rows.empty()
               ? rows
               : html("<h2>Messages</h2>{}{}",
                      post_form(ctx, ctx.address(), table("Messages", columns, rows)), next);
}

/// Asks about the messages from `from_seq` on. The answer is the last of those that were counted.
asio::awaitable<reply> ask_to_purge(context_ptr ctx, std::int64_t from_seq)
{
    const std::string prefix = transport_of(*ctx);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const std::string_view name = ctx->request.query["name"];
    std::size_t count = 0;
    std::int64_t last_seq = 0;
    std::optional<std::string> next;
    do {
        const list_options options{.limit = 1000, .after = next};
        const list_page<message_info> page = co_await transport.messages(name, options);
        for (const message_info& stored : page) {
            count += stored.seq >= from_seq ? 1 : 0;
            last_seq = stored.seq;
        }
        next = page.next;
    } while (next);
    co_return count == 0
        ? back(*ctx, "Nothing was done: those messages are gone.")
        : confirmation(*ctx, "Remove " + counted(count, "message"),
                       html("<p>Messages {} to {} of the group <q>{}</q> are removed for good. One "
                            "that is in flight stays.</p>",
                            from_seq, last_seq, shortened(name, 200)),
                       true, std::to_string(last_seq));
}

asio::awaitable<reply> purge_group(context_ptr ctx, std::int64_t from_seq)
{
    expect_selection(ctx->request.body, {"purge"});
    const message_range range{from_seq, ctx->request.body.number("sure")};
    if (!range.through_seq) {
        co_return co_await ask_to_purge(ctx, from_seq);
    }
    const std::string prefix = transport_of(*ctx);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const std::string_view name = ctx->request.query["name"];
    const std::size_t count = co_await transport.purge(name, range);
    log_change(*ctx, "purge", audit_name(prefix, name) + ", from " + std::to_string(from_seq),
               count);
    co_return back(*ctx, counted(count, "message") + " removed.");
}

} // namespace

std::string transport_of(const page_context& ctx)
{
    if (const std::optional<std::string_view> requested = ctx.request.query.find("transport")) {
        return std::string(*requested);
    }
    for (const auto& [prefix, counts] : ctx.latest().transports) {
        if (!text::is_unused_default(ctx.latest(), prefix)) {
            return prefix;
        }
    }
    return std::string(text::default_transport);
}

asio::awaitable<reply> show_groups(context_ptr ctx)
{
    const std::string prefix = transport_of(*ctx);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const list_options options{
        .limit = 100, .after = std::optional<std::string>(ctx->request.query.find("after"))};
    const list_page<transport_group> groups =
        co_await transport.groups(group_filter_of(ctx->request.query), options);
    const markup content = html("<h1>Groups</h1><p>Messages of a group are handled one after the "
                                "other; groups take turns.</p>"
                                R"(<div id="transports" data-live>{}</div>{})"
                                R"(<div id="groups" data-live>{}{}</div>)",
                                transport_links(*ctx, prefix), group_filter_form(*ctx, prefix),
                                group_table(*ctx, groups), next_page_link(*ctx, groups.next));
    co_return in_frame(*ctx, "Groups", content);
}

asio::awaitable<reply> change_groups(context_ptr ctx)
{
    expect_selection(ctx->request.body, {"unpark"});
    const std::string prefix = transport_of(*ctx);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const std::vector<std::string> names = names_for("unpark", ctx->request.body);
    if (names.empty()) {
        co_return back(*ctx, "Nothing was selected.");
    }
    std::size_t changed = 0;
    for (const std::string& name : names) {
        const bool was_parked = co_await text::after_items(changed, transport.unpark(name));
        log_change(*ctx, "unpark", audit_name(prefix, name), was_parked ? 1 : 0);
        changed += was_parked ? 1 : 0;
    }
    co_return back(*ctx,
                   done_text(changed, names.size(), "group", "unparked", "had changed meanwhile"));
}

asio::awaitable<reply> show_group(context_ptr ctx)
{
    const std::string prefix = transport_of(*ctx);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const std::string_view name = ctx->request.query["name"];
    const std::optional<message_info> first = co_await transport.peek(name);
    // A name sorts before all others that begin with it.
    const list_page<transport_group> groups =
        co_await transport.groups({.name_prefix = std::string(name)}, {.limit = 1});
    const list_options options{
        .limit = 50, .after = std::optional<std::string>(ctx->request.query.find("after"))};
    const list_page<message_info> messages = co_await transport.messages(name, options);
    const markup content =
        first && !groups.empty() && groups.front().name == name
            ? html("{}{}", group_details(*ctx, groups.front(), *first),
                   message_section(*ctx, *first, messages))
            : html("<h1>{}</h1>{}", shortened(name, 200), nothing("This group has no messages."));
    co_return in_frame(
        *ctx, beginning(name, 100),
        html(R"(<div id="group" data-live>{}{}</div>)", content, message_table(*ctx, messages)));
}

asio::awaitable<reply> change_group(context_ptr ctx)
{
    if (const std::optional<std::int64_t> from_seq = ctx->request.body.number("purge")) {
        co_return co_await purge_group(ctx, *from_seq);
    }
    const std::optional<std::int64_t> seq = ctx->request.body.number("skip");
    if (!seq) {
        co_return co_await change_groups(ctx);
    }
    expect_selection(ctx->request.body, {"skip"});
    const std::string prefix = transport_of(*ctx);
    const std::string subject = "message " + std::to_string(*seq);
    const skein::transport transport = ctx->monitor->db.transport({.prefix = prefix});
    const std::string_view name = ctx->request.query["name"];
    const std::optional<message_info> first = co_await transport.peek(name);
    if (first && first->seq == *seq && ctx->request.body["sure"] != plain_yes) {
        co_return confirmation(
            *ctx, "Skip " + subject,
            html("<p>It becomes a dead letter of the queue {}, and the group <q>{}</q> continues "
                 "without it. A redrive returns it to the end of its group.</p>{}",
                 queue_link(prefix), shortened(name, 200),
                 payload_section(*ctx, "Payload", first->payload)),
            true);
    }
    const message_destination destination = to_dead_letters{prefix};
    const bool is_skipped = co_await transport.skip(name, *seq, destination);
    log_change(*ctx, "skip", audit_name(prefix, name) + ", " + subject, is_skipped ? 1 : 0);
    co_return back(*ctx, is_skipped ? "The message is skipped."
                                    : "Nothing was done: the message is in flight, or gone.");
}

} // namespace skein::web
