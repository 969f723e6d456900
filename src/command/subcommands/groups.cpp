// publish and group: the messages and groups of a transport. `group work` is in work.cpp.

#include "command/format/values.hpp"
#include "command/payloads.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/partial_work.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

namespace skein::command {

namespace {

struct publish_arguments {
    std::string group;
    payload_options payloads{{}, payload_format::any};
    std::string transport = "harel";
    int priority = 0;
    std::optional<std::string> routing_key;
    skein::headers headers;
    std::optional<std::string> unique_key;
    std::optional<duration> unique_for;
};

asio::awaitable<std::vector<sent_payload>>
publish_batch(skein::transport transport, std::shared_ptr<const publish_arguments> args,
              std::vector<std::string> payloads)
{
    publish_options options;
    options.priority = args->priority;
    options.routing_key = args->routing_key;
    options.headers = args->headers;
    options.unique.key = args->unique_key;
    options.unique.period = args->unique_for.value_or(options.unique.period);
    std::vector<new_message> messages;
    messages.reserve(payloads.size());
    for (const std::string& payload : payloads) {
        messages.emplace_back(args->group, payload, options);
    }
    std::vector<sent_payload> sent;
    for (const published_message& published : co_await transport.publish_many(messages)) {
        json_object object;
        object.add("group", args->group).add("seq", published.seq).add("is_new", published.is_new);
        sent.push_back({published.is_new
                            ? ""
                            : "not published: message " + std::to_string(published.seq) +
                                  " has taken the unique key",
                        std::move(object)});
    }
    co_return sent;
}

/// Reads the payload for a unique key. A second one would be dropped as a duplicate of the first.
asio::awaitable<void> require_single_payload(payload_options* payloads)
{
    std::vector<std::string>& values = payloads->values;
    if (values.empty()) {
        payload_reader source(payloads->format);
        for (bool has_more = true; has_more && values.size() < 2;) {
            std::vector<input_text> texts = co_await source.next();
            has_more = !texts.empty();
            for (input_text& line : texts) {
                values.push_back(std::move(line.text));
            }
        }
    }
    if (values.size() != 1) {
        throw failure(values.empty() ? exit_code::nothing : exit_code::misuse,
                      "nothing was sent: --unique-key needs exactly one payload");
    }
}

asio::awaitable<exit_code> publish(session ctx, publish_arguments args)
{
    if (args.unique_key) {
        co_await require_single_payload(&args.payloads);
    }
    const auto shared_args = std::make_shared<const publish_arguments>(args);
    const payload_sender send = [shared_args](const skein::database& db,
                                              const std::vector<std::string>& payloads) {
        return publish_batch(db.transport({.prefix = shared_args->transport}), shared_args,
                             payloads);
    };
    co_return co_await send_payloads(ctx, args.payloads, send);
}

struct group_arguments {
    std::string transport = "harel";
    std::vector<std::string> names;
    std::string name;
    std::int64_t seq = 0;
    bool includes_in_flight = false;
    std::optional<std::string> dead_letter_queue;
    std::string beginning;
    std::string state;
    std::size_t limit = 100;
};

constexpr std::array<std::string_view, 3> state_names{"free", "in_flight", "parked"};
constexpr std::array<std::string_view, 3> state_choices{"free", "in-flight", "parked"};

std::string_view name_of(group_state state)
{
    return state_names.at(static_cast<std::size_t>(state));
}

json_object group_object(const transport_group& group)
{
    json_object object;
    object.add("name", group.name)
        .add("messages", group.messages)
        .add("is_partial", group.has_more_messages)
        .add("state", std::string(name_of(group.state)))
        .add("free_at", json_time(group.until))
        .add("priority", group.priority)
        .add("routing_key", group.routing_key)
        .add("last_claimed_at", json_time(group.last_claimed_at));
    if (!group.worker.empty()) {
        object.add("worker", group.worker);
    }
    return object;
}

void print_groups(const output& out, const std::vector<transport_group>& groups)
{
    const bool shows_keys = std::ranges::any_of(
        groups, [](const transport_group& group) { return group.routing_key.has_value(); });
    std::vector<column> columns{{"GROUP"}, {"MESSAGES", true}, {"STATE"}, {"UNTIL"}, {"WORKER"}};
    if (shows_keys) {
        columns.insert(columns.begin() + 1, column{"ROUTING KEY"});
    }
    table rows(std::move(columns));
    std::string objects;
    for (const transport_group& group : groups) {
        std::vector<cell> cells{group.name, text::or_more(group.messages, group.has_more_messages),
                                name_of(group.state), distance(group.until), group.worker};
        if (shows_keys) {
            cells.emplace(cells.begin() + 1, group.routing_key.value_or(""));
        }
        rows.add(std::move(cells));
        objects += group_object(group).text() + '\n';
    }
    if (out.is_json()) {
        out.write_stored(objects);
    } else if (!rows.empty()) {
        out.print(rows);
    }
}

/// The result holds views into `args`.
group_filter groups_of(const group_arguments& args)
{
    group_filter filter{.name_prefix = args.beginning};
    if (!args.state.empty()) {
        const auto* const match = std::ranges::find(state_choices, args.state);
        filter.state = static_cast<group_state>(match - state_choices.begin());
    }
    return filter;
}

asio::awaitable<exit_code> list_groups(session ctx, group_arguments args)
{
    constexpr std::size_t largest_page = 500;
    const skein::database db = co_await ctx.open(intent::read);
    const skein::transport transport = db.transport({.prefix = args.transport});
    std::vector<transport_group> groups;
    std::optional<std::string> next;
    do {
        const list_options options{std::min(args.limit - groups.size(), largest_page), next};
        const list_page<transport_group> page = co_await transport.groups(groups_of(args), options);
        groups.insert(groups.end(), page.begin(), page.end());
        next = page.next;
    } while (next && groups.size() < args.limit);
    if (groups.empty()) {
        co_await require_transport(db, args.transport);
    }
    print_groups(ctx.out, groups);
    co_return groups.empty() ? exit_code::nothing : exit_code::done;
}

void print_first_message(const output& out, const transport_group& group, const message_info& first)
{
    if (out.is_json()) {
        out.print(group_object(group)
                      .add("published_at", json_time(first.published_at))
                      .add("seq", first.seq)
                      .add("last_error", first.last_error)
                      .add("headers", first.headers)
                      .add("payload", first.payload));
        return;
    }
    print_groups(out, {group});
    out.print("\nmessage " + std::to_string(first.seq) + ": " +
              without_controls(text::readable_json(first.payload)));
    if (first.published_at) {
        out.print("published " + distance(first.published_at));
    }
    if (first.last_error) {
        out.print("last error: " + without_controls(*first.last_error, "\n\t"));
    }
}

asio::awaitable<exit_code> show_group(session ctx, group_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::transport transport = db.transport({.prefix = args.transport});
    const std::optional<message_info> first = co_await transport.peek(args.name);
    // A name sorts before all others that begin with it.
    const list_page<transport_group> groups =
        co_await transport.groups({.name_prefix = args.name}, {.limit = 1});
    if (!first || groups.empty() || groups.front().name != args.name) {
        throw failure(exit_code::nothing, "there is no group '" + args.name + "'");
    }
    print_first_message(ctx.out, groups.front(), *first);
    co_return exit_code::done;
}

asio::awaitable<exit_code> skip_message(session ctx, group_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const skein::transport transport = db.transport({.prefix = args.transport});
    co_await require_transport(db, args.transport);
    const std::string queue = args.dead_letter_queue.value_or(args.transport);
    const message_destination destination = to_dead_letters{queue};
    const bool is_skipped = co_await transport.skip(
        args.name, args.seq, destination, {.includes_in_flight = args.includes_in_flight});
    const std::string subject = "message " + std::to_string(args.seq);
    if (!is_skipped) {
        const std::optional<message_info> first = co_await transport.peek(args.name);
        throw failure(exit_code::nothing,
                      first && first->seq == args.seq
                          ? subject + " is in flight. To skip it anyway, add --in-flight"
                          : subject + " is not the first of '" + args.name +
                                "'. See `skein group show`");
    }
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("seq", args.seq).add("queue", queue));
    } else {
        ctx.out.print(subject + " is now a dead letter of '" + without_controls(queue) + "'");
    }
    co_return exit_code::done;
}

asio::awaitable<exit_code> unpark(session ctx, group_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const skein::transport transport = db.transport({.prefix = args.transport});
    co_await require_transport(db, args.transport);
    std::size_t count = 0;
    auto code = exit_code::done;
    for (const std::string& name : args.names) {
        const std::optional<message_info> first =
            co_await text::after_items(count, transport.peek(name));
        if (!first) {
            print_error("there is no group '" + name + "'");
            code = exit_code::nothing;
            continue;
        }
        const bool was_parked = co_await text::after_items(count, transport.unpark(name));
        count += was_parked ? 1 : 0;
    }
    static_cast<void>(ctx.out.print_count(count, "unparked"));
    co_return code;
}

asio::awaitable<exit_code> repair_groups(session ctx, group_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const skein::transport transport = db.transport({.prefix = args.transport});
    co_await require_transport(db, args.transport);
    const std::size_t repaired = co_await transport.repair();
    static_cast<void>(ctx.out.print_count(repaired, "repaired"));
    co_return exit_code::done; // also if all was well
}

CLI::App& add_group_command(CLI::App& command, group_arguments& args)
{
    command.add_option("--transport", args.transport,
                       "The table prefix of the transport (default: harel)");
    return command;
}

} // namespace

void add_publish(const command_group& program)
{
    const auto args = std::make_shared<publish_arguments>();
    CLI::App& command =
        program.add("publish", "Append messages to a group, whose messages are handled in order",
                    args, publish);
    command.group("Messages");
    command.add_option("GROUP", args->group, "The group; it need not exist")->required();
    add_payloads(command, args->payloads);
    command
        .add_option("--priority", args->priority,
                    "The priority of a new group, from 0 to 4; see `group work --min-priority`")
        ->check(CLI::Range(0, 4).description(""));
    command.add_option("--routing-key", args->routing_key,
                       "The routing key of a new group, which selects its workers");
    command.add_option("--transport", args->transport,
                       "The table prefix of the transport (default: harel)");
    CLI::Option* const key = command.add_option(
        "--unique-key", args->unique_key, "Publish nothing if a recent message has had this key");
    add_duration(command, "--unique-for", args->unique_for,
                 "Keep the unique key taken for this long (default: 1d)")
        .needs(key);
    add_headers(command, args->headers);
}

void add_groups(const command_group& program)
{
    const auto args = std::make_shared<group_arguments>();
    const command_group group =
        program.group("group", "Groups of messages, which are handled in order", "Messages");

    CLI::App& listing = add_group_command(group.add("ls", "List groups", args, list_groups), *args);
    listing.add_option("--name-prefix", args->beginning,
                       "Only groups whose name begins with this text");
    listing.add_option("--state", args->state, "free, in-flight or parked")
        ->transform(one_of({state_choices.begin(), state_choices.end()}));
    listing.add_option("-n", args->limit, "List at most this many (default: 100)")
        ->type_name("COUNT");

    CLI::App& unparking = add_group_command(
        group.add("unpark", "Retry the first message of parked groups now", args, unpark), *args);
    unparking.add_option("GROUP", args->names, "The groups")->required();

    CLI::App& showing = add_group_command(
        group.add("show", "Print a group with its first message and its error", args, show_group),
        *args);
    showing.add_option("GROUP", args->name, "The group")->required();

    add_group_messages(group);

    CLI::App& skipping = add_group_command(
        group.add("skip",
                  "Turn a group's first message into a dead letter, so that the group continues",
                  args, skip_message),
        *args);
    skipping.add_option("GROUP", args->name, "The group")->required();
    skipping.add_option("MESSAGE", args->seq, "The number of the message, from `group show`")
        ->required();
    skipping.add_option("--dead-queue", args->dead_letter_queue,
                        "The queue of the dead letter (default: the name of the transport)");
    skipping.add_flag("--in-flight", args->includes_in_flight,
                      "Even if a worker holds it; the group then waits for the end of that lease");
    skipping.footer("`dead redrive` returns the message to the end of its group.");

    add_group_work(group);
    add_group_command(group.add("repair",
                                "Restore groups whose row another program has failed to write",
                                args, repair_groups),
                      *args);
}

} // namespace skein::command
