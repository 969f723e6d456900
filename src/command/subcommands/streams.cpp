// stream: publish, read, follow and prune the events of a topic.

#include "command/format/records.hpp"
#include "command/format/values.hpp"
#include "command/payloads.hpp"
#include "command/process/child_process.hpp"
#include "command/process/stop_signals.hpp"
#include "command/session.hpp"
#include "command/subcommands.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"

#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <cmath>
#include <iostream>
#include <limits>
#include <map>
#include <memory>
#include <utility>

namespace skein::command {

namespace {

struct event_arguments {
    std::string topic;
    payload_options payloads;
    std::optional<std::string> key;
    skein::headers headers;
};

asio::awaitable<std::vector<sent_payload>>
publish_events(skein::stream stream, std::shared_ptr<const event_arguments> args,
               std::vector<std::string> payloads)
{
    std::vector<new_event> events;
    events.reserve(payloads.size());
    for (const std::string& payload : payloads) {
        events.push_back({payload, {.headers = args->headers, .key = args->key}});
    }
    const std::vector<std::int64_t> offsets = co_await stream.publish_many(events);
    std::vector<sent_payload> sent;
    sent.reserve(offsets.size());
    for (const std::int64_t offset : offsets) {
        sent.push_back({std::to_string(offset), json_object().add("offset", offset)});
    }
    co_return sent;
}

asio::awaitable<exit_code> publish_to_stream(session ctx, event_arguments args)
{
    const auto shared_args = std::make_shared<const event_arguments>(args);
    const payload_sender send = [shared_args](const skein::database& db,
                                              const std::vector<std::string>& payloads) {
        return publish_events(db.stream(shared_args->topic), shared_args, payloads);
    };
    co_return co_await send_payloads(ctx, args.payloads, send);
}

void add_stream_publish(const command_group& stream)
{
    const auto args = std::make_shared<event_arguments>();
    CLI::App& command = stream.add("publish", "Append events to a topic", args, publish_to_stream);
    command.add_option("TOPIC", args->topic, "The topic; it need not exist")->required();
    add_payloads(command, args->payloads);
    command.add_option("--event-key", args->key, "A key by which readers can filter the events");
    add_headers(command, args->headers);
}

constexpr std::size_t largest_page = 500;

struct read_arguments {
    std::string topic;
    std::optional<std::int64_t> after;
    std::optional<std::string> key;
    std::optional<clamped_time> since;
    std::optional<std::string> consumer;
    std::vector<std::string> command;
    std::size_t count = std::numeric_limits<std::size_t>::max();
};

std::string lines_of(const output& out, const std::string& topic,
                     const std::vector<stream_event>& events)
{
    std::string lines;
    for (const stream_event& event : events) {
        lines += line_of(out, topic, event) + '\n';
    }
    return lines;
}

void filter_by_key(std::vector<stream_event>& events, const read_arguments& args)
{
    std::erase_if(events, [&](const auto& event) { return args.key && event.key != args.key; });
}

asio::awaitable<exit_code> read_stream(session ctx, read_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::stream stream = db.stream(args.topic);
    event_filter filter;
    filter.key = args.key;
    filter.created_since = args.since;
    std::optional<std::int64_t> next = args.after.value_or(0);
    std::size_t remaining = args.count;
    while (next && remaining > 0) {
        const list_page<stream_event, std::int64_t> page =
            co_await stream.read_since(*next, std::min(remaining, largest_page), filter);
        ctx.out.write_stored(lines_of(ctx.out, args.topic, page));
        remaining -= page.size();
        next = page.next;
    }
    co_return remaining < args.count ? exit_code::done : exit_code::nothing;
}

/// Follows a topic without leaving a trace in the database.
asio::awaitable<void> follow(session ctx, skein::database db, read_arguments args)
{
    const skein::stream stream = db.stream(args.topic);
    std::int64_t offset = args.after.value_or(0);
    if (!args.after) {
        offset = co_await retry_transient([&] { return stream.last_offset(); });
    }
    std::int64_t seen = 0;
    while (args.count > 0) {
        auto events = co_await retry_transient(
            [&] { return stream.read_since(offset, std::min(args.count, largest_page)); });
        if (events.empty()) {
            seen = co_await db.changed(seen);
        } else {
            offset = events.back().offset;
            filter_by_key(events, args);
            args.count -= events.size();
            ctx.out.write_stored(lines_of(ctx.out, args.topic, events));
        }
    }
}

/// Hands lines to a command until it succeeds, with growing pauses.
asio::awaitable<void> deliver(std::vector<std::string> command, std::string lines)
{
    constexpr backoff pauses{std::chrono::seconds{1}, std::chrono::minutes{1}};
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    child_options options;
    options.command = std::move(command);
    options.input = std::move(lines);
    for (std::int64_t failures = 1;; ++failures) {
        child_process child(executor, options);
        const child_end end = co_await child.run();
        if (end.code == 0 && !end.saw_sigterm) {
            co_return;
        }
        const duration pause = pauses.delay(failures, 1.0);
        print_error(end.text + "; the next try is in " +
                    std::to_string(std::llround(pause.count())) + " s");
        asio::steady_timer timer(executor,
                                 std::chrono::duration_cast<std::chrono::nanoseconds>(pause));
        co_await timer.async_wait(asio::use_awaitable);
    }
}

/// Returns the next events. If some were pruned before they were read, warns and returns none.
asio::awaitable<std::vector<stream_event>> next_events(std::shared_ptr<skein::consumer> reader,
                                                       std::size_t limit)
{
    std::vector<stream_event> events;
    try {
        events = co_await reader->next_many(limit);
    } catch (const lagged& gap) {
        print_error(gap.what());
    }
    co_return events;
}

/// Follows a topic under a name. What is printed or delivered counts as done: the next reader of
/// that name goes on after it.
asio::awaitable<void> follow_as_consumer(session ctx, skein::database db, read_arguments args)
{
    consumer_options options;
    if (args.after) {
        options.start = after_offset{*args.after};
    }
    skein::consumer opened = co_await retry_transient(
        [&] { return db.stream(args.topic).consumer(*args.consumer, options); });
    const auto reader = std::make_shared<skein::consumer>(std::move(opened));
    while (args.count > 0) {
        std::vector<stream_event> events =
            co_await next_events(reader, std::min(args.count, largest_page));
        filter_by_key(events, args);
        args.count -= events.size();
        const std::string lines = lines_of(ctx.out, args.topic, events);
        if (args.command.empty()) {
            ctx.out.write_stored(lines);
        } else if (!lines.empty()) {
            co_await deliver(args.command, lines);
        }
        co_await reader->save();
    }
}

asio::awaitable<exit_code> tail_stream(session ctx, read_arguments args)
{
    if (!args.command.empty()) {
        require_program(args.command.front());
    }
    const intent access = args.consumer ? intent::change : intent::read;
    const skein::database db = co_await ctx.open(access, on_outage::wait);
    if (args.consumer) {
        co_await until_stopped(follow_as_consumer(ctx, db, args));
    } else {
        co_await until_stopped(follow(ctx, db, args));
    }
    co_return exit_code::done;
}

void add_stream_read(const command_group& stream)
{
    const auto args = std::make_shared<read_arguments>();
    CLI::App& reading = stream.add("read", "Print the stored events", args, read_stream);
    CLI::App& tailing = stream.add("tail", "Print events as they arrive", args, tail_stream);
    for (CLI::App* const command : {&reading, &tailing}) {
        command->add_option("TOPIC", args->topic, "The topic")->required();
        command->add_option("--after-offset", args->after, "Begin after this offset");
        command->add_option("--event-key", args->key, "Only events with this key");
        command->add_option("-n", args->count, "Exit after printing this many")->type_name("COUNT");
    }
    add_time(reading, "--since", args->since, "Only events published at this time or later");
    CLI::Option* const consumer = tailing.add_option(
        "--consumer", args->consumer,
        "Continue from this consumer's saved offset; a new consumer begins with the first event");
    tailing
        .add_option("COMMAND", args->command,
                    "After --: a command that reads the events, one per line. It is retried until "
                    "its exit code is 0")
        ->needs(consumer);
}

struct topic_arguments {
    std::string topic;
    std::string consumer;
    bool is_confirmed = false;
};

struct stream_prune_arguments {
    std::string topic;
    event_retention limits;
    bool is_dry_run = false;
    bool is_confirmed = false;
};

asio::awaitable<exit_code> list_consumers(session ctx, topic_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::stream stream = db.stream(args.topic);
    table rows({{"CONSUMER"}, {"OFFSET", true}, {"BEHIND", true}, {"SINCE"}});
    const std::map<std::string, std::int64_t> consumers = co_await stream.consumers();
    const auto ranked = text::slowest_first(consumers);
    for (const auto& entry : ranked) {
        const std::int64_t saved = entry.first;
        const std::string& consumer = entry.second;
        stream_backlog backlog;
        try {
            backlog = co_await stream.backlog(consumer);
        } catch (const error& thrown) {
            skip_refused_name(thrown, "consumer", consumer);
            continue;
        }
        if (ctx.out.is_json()) {
            json_object object;
            object.add("consumer", consumer)
                .add("offset", saved)
                .add("behind", backlog.events)
                .add("age_s", backlog.age.count());
            ctx.out.print(object);
        } else {
            const std::string since = backlog.events > 0 ? distance(text::ago(backlog.age)) : "";
            rows.add(
                {consumer, saved, text::or_more(backlog.events, text::is_capped(backlog)), since});
        }
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    co_return consumers.empty() ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> forget_consumer(session ctx, topic_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const skein::stream stream = db.stream(args.topic);
    const std::map<std::string, std::int64_t> offsets = co_await stream.consumers();
    if (!offsets.contains(args.consumer)) {
        throw failure(exit_code::nothing,
                      "'" + args.topic + "' has no consumer '" + args.consumer + "'");
    }
    const stream_backlog backlog = co_await stream.backlog(args.consumer);
    if (backlog.events != 0 && !args.is_confirmed) {
        const std::string question = "Forget '" + args.consumer + "', although it has not read " +
                                     text::at_least(text::is_capped(backlog)) +
                                     counted(backlog.events, "event") + '?';
        co_await confirm(question);
    }
    co_await stream.forget_consumer(args.consumer);
    co_return exit_code::done;
}

asio::awaitable<exit_code> prune_stream(session ctx, stream_prune_arguments args)
{
    if (!args.limits.keep && !args.limits.older_than && !args.limits.passed_by_all) {
        throw failure(exit_code::misuse, "which events? Give --keep, --older-than or --passed");
    }
    const intent access = args.is_dry_run ? intent::read : intent::change;
    const skein::database db = co_await ctx.open(access);
    const skein::stream stream = db.stream(args.topic);
    if (args.is_dry_run || !args.is_confirmed) {
        const std::size_t matching = co_await stream.count_prunable(args.limits);
        if (args.is_dry_run) {
            co_return ctx.out.print_count(matching, "to remove");
        }
        co_await confirm("Remove " + counted(matching, "event") + " of '" + args.topic +
                         "' for good?");
        args.limits.at_most = matching;
    }
    const std::size_t count = co_await stream.prune(args.limits);
    co_return ctx.out.print_count(count, "removed");
}

void add_stream_admin(const command_group& stream)
{
    const auto args = std::make_shared<topic_arguments>();
    CLI::App& listing = stream.add("consumers", "List the consumers of a topic, with their offsets",
                                   args, list_consumers);
    listing.add_option("TOPIC", args->topic, "The topic")->required();

    CLI::App& forgetting =
        stream.add("forget", "Forget a consumer, so that prune --passed does not wait for it", args,
                   forget_consumer);
    forgetting.add_option("TOPIC", args->topic, "The topic")->required();
    forgetting.add_option("CONSUMER", args->consumer, "The name of the consumer")->required();
    forgetting.add_flag("--yes", args->is_confirmed, "Do not ask if it has unread events");

    const auto prune_args = std::make_shared<stream_prune_arguments>();
    CLI::App& pruning = stream.add("prune", "Remove old events", prune_args, prune_stream);
    pruning.add_option("TOPIC", prune_args->topic, "The topic")->required();
    pruning.add_option("--keep", prune_args->limits.keep,
                       "Keep only this many of the newest events");
    add_duration(pruning, "--older-than", prune_args->limits.older_than,
                 "Remove events older than this");
    pruning.add_flag("--passed", prune_args->limits.passed_by_all,
                     "Remove events that all consumers have read");
    pruning.add_flag("--dry-run", prune_args->is_dry_run,
                     "Only count the events that would be removed");
    pruning.add_flag("--yes", prune_args->is_confirmed, "Do not ask for confirmation");
}

} // namespace

void add_streams(const command_group& program)
{
    const command_group stream = program.group(
        "stream", "Stored events, which every consumer reads at its own pace", "Events");
    add_stream_publish(stream);
    add_stream_read(stream);
    add_stream_admin(stream);
}

} // namespace skein::command
