// group messages and group purge: list and remove the messages of one group.

#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "text/excerpt.hpp"

#include <skein/transport.hpp>

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <string>

namespace skein::command {

namespace {

constexpr std::size_t messages_of_a_page = 500;

struct message_arguments {
    std::string transport = "harel";
    std::string group;
    std::optional<std::size_t> limit;
    std::int64_t from_seq = 0;
    bool is_dry_run = false;
    bool is_confirmed = false;
};

void print_or_add(const output& out, const std::string& group, const message_info& stored,
                  table& rows)
{
    constexpr std::size_t longest_in_table = 4096;
    if (out.is_json()) {
        out.print(json_object()
                      .add("group", group)
                      .add("seq", stored.seq)
                      .add("published_at", json_time(stored.published_at))
                      .add("last_error", stored.last_error)
                      .add("headers", stored.headers)
                      .add("payload", stored.payload));
    } else {
        rows.add({stored.seq, distance(stored.published_at),
                  text::readable_json(stored.payload.substr(0, longest_in_table))});
    }
}

asio::awaitable<exit_code> list_messages(session ctx, message_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::transport transport = db.transport({.prefix = args.transport});
    const std::size_t max_count = args.limit.value_or(100);
    table rows({{"SEQ", true}, {"PUBLISHED"}, {"PAYLOAD"}});
    std::size_t count = 0;
    std::optional<std::string> next;
    do {
        const list_options options{std::min(max_count - count, messages_of_a_page), next};
        const list_page<message_info> page = co_await transport.messages(args.group, options);
        for (const message_info& stored : page) {
            print_or_add(ctx.out, args.group, stored, rows);
        }
        count += page.size();
        next = page.next;
    } while (next && count < max_count);
    if (count == 0) {
        co_await require_transport(db, args.transport);
        throw failure(exit_code::nothing, "there is no group '" + args.group + "'");
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    if (next && !args.limit) {
        std::cerr << "There may be more. Use -n to raise the limit.\n";
    }
    co_return exit_code::done;
}

struct counted_messages {
    std::size_t count = 0;
    std::optional<std::int64_t> last_seq;
};

asio::awaitable<counted_messages> count_messages(skein::transport transport, message_arguments args)
{
    counted_messages counted;
    std::optional<std::string> next;
    do {
        const list_options options{messages_of_a_page, next};
        const list_page<message_info> page = co_await transport.messages(args.group, options);
        for (const message_info& stored : page) {
            counted.count += stored.seq >= args.from_seq ? 1 : 0;
            counted.last_seq = stored.seq;
        }
        next = page.next;
    } while (next);
    co_return counted;
}

/// The answer applies only to the messages that the question has counted.
asio::awaitable<exit_code> purge_messages(session ctx, message_arguments args)
{
    const skein::database db = co_await ctx.open(args.is_dry_run ? intent::read : intent::change);
    co_await require_transport(db, args.transport);
    const skein::transport transport = db.transport({.prefix = args.transport});
    message_range range{.from_seq = args.from_seq};
    if (args.is_dry_run || !args.is_confirmed) {
        const counted_messages selected = co_await count_messages(transport, args);
        const std::string amount = counted(selected.count, "message");
        if (args.is_dry_run || selected.count == 0) {
            std::cerr << amount << " would be removed\n";
            co_return selected.count == 0 ? exit_code::nothing : exit_code::done;
        }
        const std::string question = "Remove " + amount + " of '" + args.group + "' for good?";
        co_await confirm(question);
        range.through_seq = selected.last_seq;
    }
    const std::size_t count = co_await transport.purge(args.group, range);
    const std::optional<message_info> first = co_await transport.peek(args.group);
    const list_page<transport_group> busy = co_await transport.groups(
        {.name_prefix = args.group, .state = group_state::in_flight}, {.limit = 1});
    if (first && first->seq >= args.from_seq && !busy.empty() && busy.front().name == args.group) {
        print_error("message " + std::to_string(first->seq) + " is in flight, and stays");
    }
    co_return ctx.out.print_count(count, "removed");
}

} // namespace

void add_group_messages(const command_group& group)
{
    const auto args = std::make_shared<message_arguments>();
    CLI::App& listing =
        group.add("messages", "List the messages of a group, in their order", args, list_messages);
    CLI::App& purging =
        group.add("purge", "Remove the messages of a group permanently", args, purge_messages);
    for (CLI::App* const command : {&listing, &purging}) {
        command->add_option("--transport", args->transport,
                            "The table prefix of the transport (default: harel)");
        command->add_option("GROUP", args->group, "The group")->required();
    }
    add_count(listing, args->limit);
    purging.add_option("--from-seq", args->from_seq,
                       "Only this message and the later ones; see `group messages`");
    purging.add_flag("--dry-run", args->is_dry_run, "Only count the messages");
    purging.add_flag("--yes", args->is_confirmed, "Do not ask for confirmation");
    purging.footer("A message that is in flight stays.");
}

} // namespace skein::command
