// ls and show: views of `database::inspect`.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/format/workflows.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/output.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"

#include <skein/inspection/inventory.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

/// One row of `skein ls`: a queue, a transport, a stream, a lock, …
struct inventory_entry {
    std::string kind;
    std::string name;
    std::string count; ///< of its jobs, messages or permits; empty if nothing is counted
    std::string detail;
    json_object object; ///< the same for all commands
};

/// Parts of a sentence: "3 pending, 1 processing".
class parts {
public:
    void add(std::string text)
    {
        text_ += text_.empty() ? "" : ", ";
        text_ += text;
    }
    void add(std::size_t count, std::string_view label, bool is_estimated = false)
    {
        if (count != 0) {
            add(text::marked(count, is_estimated) + ' ' + std::string(label));
        }
    }
    void add_size(std::uint64_t bytes)
    {
        if (bytes != 0) {
            add("about " + text::size_in_words(bytes));
        }
    }
    [[nodiscard]] std::string take() { return std::move(text_); }

private:
    std::string text_;
};

json_object begin_object(std::string_view kind, const std::string& name)
{
    json_object object;
    object.add("kind", std::string(kind)).add("name", name);
    return object;
}

inventory_entry describe(const std::string& name, const queue_counts& counts,
                         const inventory& snapshot)
{
    const bool is_paused = snapshot.paused_queues.contains(name);
    parts detail;
    if (is_paused) {
        detail.add("paused");
    }
    if (text::is_limited(snapshot, name)) {
        detail.add("limited");
    }
    detail.add(counts.pending, "pending", counts.estimated.pending);
    detail.add(counts.processing - counts.lapsed, "processing", counts.estimated.processing);
    detail.add(counts.lapsed, "without their worker", counts.estimated.processing);
    detail.add(counts.scheduled, "scheduled", counts.estimated.scheduled);
    detail.add(counts.finished, "finished", counts.estimated.finished);
    detail.add(counts.dead, "dead", counts.estimated.dead);
    if (counts.oldest_ready) {
        detail.add("the first due " + distance(counts.oldest_ready));
    }
    const std::uint64_t bytes = text::queue_vitals(snapshot, name).payload_bytes;
    detail.add_size(bytes);
    json_object object = begin_object("queue", name);
    object.add("is_paused", is_paused)
        .add("pending", counts.pending)
        .add("scheduled", counts.scheduled)
        .add("held", counts.held)
        .add("processing", counts.processing)
        .add("lapsed", counts.lapsed)
        .add("finished", counts.finished)
        .add("dead", counts.dead)
        .add("oldest_ready", json_time(counts.oldest_ready))
        .add("next_due", json_time(counts.next_due))
        .add("bytes", bytes)
        .add("estimated", text::estimated_names(counts.estimated));
    return {"queue", name,
            text::marked(counts.pending + counts.scheduled + counts.processing,
                         counts.estimated.live()),
            detail.take(), object};
}

inventory_entry describe(const std::string& prefix, const transport_counts& counts,
                         const inventory& snapshot)
{
    parts detail;
    detail.add(counts.groups, counts.groups == 1 ? "group" : "groups", counts.is_estimated);
    detail.add(counts.waiting, "waiting", counts.is_estimated);
    detail.add(counts.in_flight, "in flight", counts.is_estimated);
    detail.add(counts.parked, "parked", counts.is_estimated);
    detail.add(counts.orphans, "groups lost: see `skein check`", counts.is_estimated);
    const message_vitals vitals = text::transport_vitals(snapshot, prefix);
    if (vitals.waiting_since) {
        detail.add("the first published " + distance(vitals.waiting_since));
    }
    detail.add_size(vitals.payload_bytes);
    json_object object = begin_object("transport", prefix);
    object.add("messages", counts.messages)
        .add("groups", counts.groups)
        .add("waiting", counts.waiting)
        .add("in_flight", counts.in_flight)
        .add("parked", counts.parked)
        .add("orphans", counts.orphans)
        .add("ghosts", counts.ghosts)
        .add("last_seq", snapshot.last_seqs.at(prefix))
        .add("waiting_since", json_time(vitals.waiting_since))
        .add("bytes", vitals.payload_bytes)
        .add("is_estimated", counts.is_estimated);
    return {"transport", text::transport_label(prefix),
            text::marked(counts.messages, counts.is_estimated), detail.take(), object};
}

inventory_entry describe(const std::string& topic, const stream_inventory& stream)
{
    parts detail;
    detail.add("offsets " + std::to_string(stream.first_offset) + " to " +
               std::to_string(stream.last_offset));
    detail.add(stream.consumers, stream.consumers == 1 ? "consumer" : "consumers");
    json_object object = begin_object("stream", topic);
    object.add("first_offset", stream.first_offset)
        .add("last_offset", stream.last_offset)
        .add("consumers", stream.consumers);
    return {"stream", topic, "", detail.take(), object};
}

inventory_entry describe(const std::string& channel, std::size_t notifications,
                         const inventory& snapshot)
{
    const bool is_estimated = snapshot.estimated_channels.contains(channel);
    json_object object = begin_object("channel", channel);
    object.add("notifications", notifications).add("is_estimated", is_estimated);
    return {"channel", channel, text::marked(notifications, is_estimated), "", object};
}

inventory_entry describe(const std::string& name, const lock_holder& lock)
{
    json_object object = begin_object("lock", name);
    object.add("owner", lock.owner)
        .add("leased_until", json_time(lock.leased_until))
        .add("fence", lock.fence ? std::optional(lock.fence->number()) : std::nullopt);
    return {"lock", name, "", "held by " + lock.owner + ", expires " + distance(lock.leased_until),
            object};
}

inventory_entry describe_schedules(const inventory& snapshot)
{
    json_object object;
    object.add("kind", "schedules")
        .add("active", snapshot.active_schedules)
        .add("next_at", json_time(snapshot.next_schedule_at));
    return {"schedules", "", grouped(snapshot.active_schedules),
            "the next " + distance(snapshot.next_schedule_at), object};
}

inventory_entry describe(const rate_limit_inventory& limit)
{
    json_object object = begin_object("limit", limit.name);
    object.add("algorithm", limit.pace ? "paced" : "fixed_window").add("taken", limit.taken);
    if (!limit.pace) {
        object.add("window", json_time(limit.window));
        return {"limit", limit.name, grouped(static_cast<std::size_t>(limit.taken)),
                "taken in the window that began " + distance(limit.window), object};
    }
    const std::int64_t burst = limit.pace->burst;
    const double seconds = limit.pace->per.count();
    object.add("permits", limit.pace->permits).add("per_s", seconds).add("burst", burst);
    return {"limit", limit.name, grouped(static_cast<std::size_t>(limit.taken)),
            "taken of a burst of " + std::to_string(burst), object};
}

template <class Map, class... More>
void add_described(std::vector<inventory_entry>& result, const Map& entries, const More&... context)
{
    for (const auto& [name, value] : entries) {
        result.push_back(describe(name, value, context...));
    }
}

/// Lists everything in an inventory, kind by kind.
std::vector<inventory_entry> list_entries(const inventory& snapshot)
{
    std::vector<inventory_entry> entries;
    add_described(entries, snapshot.queues, snapshot);
    for (const auto& [prefix, counts] : snapshot.transports) {
        if (!text::is_unused_default(snapshot, prefix)) {
            entries.push_back(describe(prefix, counts, snapshot));
        }
    }
    add_described(entries, snapshot.streams);
    add_described(entries, snapshot.channels, snapshot);
    if (snapshot.active_schedules != 0) {
        entries.push_back(describe_schedules(snapshot));
    }
    add_described(entries, snapshot.locks);
    for (const rate_limit_inventory& rate_limit : snapshot.rate_limits) {
        entries.push_back(describe(rate_limit));
    }
    return entries;
}

/// Returns `exit_code::nothing` if there are no entries.
exit_code print_entries(const output& out, const inventory& snapshot)
{
    table rows({{"KIND"}, {"NAME"}, {"COUNT", true}, {"DETAIL"}});
    std::string objects;
    for (const inventory_entry& entry : list_entries(snapshot)) {
        rows.add({entry.kind, entry.name, entry.count, entry.detail});
        objects += entry.object.text() + '\n';
    }
    if (out.is_json()) {
        out.write_stored(objects);
    } else if (!rows.empty()) {
        out.print(rows);
    }
    return rows.empty() ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> list_all(session ctx)
{
    const skein::database db = ctx.open(intent::read);
    const inventory snapshot = co_await db.inspect();
    co_return print_entries(ctx.out, snapshot);
}

struct show_arguments {
    std::string queue;
    std::vector<std::int64_t> ids;
};

/// Prints an object: as it is, or a line for each member.
void print_facts(const output& out, const json_object& facts)
{
    if (out.is_json()) {
        out.print(facts);
        return;
    }
    const auto members = nlohmann::ordered_json::parse(facts.text());
    table rows({{"FACT"}, {"VALUE"}});
    for (const auto& [name, value] : members.items()) {
        rows.add({cell(name), value.is_string() ? value.get<std::string>() : value.dump()});
    }
    out.print(rows);
}

json_object storage_object(const inventory& snapshot)
{
    json_object object;
    object.add("place", snapshot.place)
        .add("engine", snapshot.engine)
        .add("version", snapshot.version)
        .add("size", snapshot.size)
        .add("log_size", snapshot.log_size)
        .add("page_size", snapshot.page_size)
        .add("free_pages", snapshot.free_pages)
        .add("additions", snapshot.additions);
    return object;
}

/// Shows a job of any queue. `name` is the argument that has turned out to be no queue.
asio::awaitable<void> show_by_id(output out, skein::database db, std::string name)
{
    const std::optional<std::int64_t> id = text::parse_number(name);
    if (!id) {
        throw failure(exit_code::nothing, "there is no queue '" + name + "'");
    }
    const std::optional<job_info> job = co_await db.find_job(*id);
    if (!job) {
        throw failure(exit_code::nothing,
                      "no job " + name + " is stored. To learn why: skein why " + name);
    }
    co_await print_job(out, db, *job);
}

asio::awaitable<exit_code> show(session ctx, show_arguments args)
{
    const skein::database db = ctx.open(intent::read);
    if (args.ids.empty()) {
        const inventory snapshot = co_await db.inspect();
        if (args.queue.empty()) {
            print_facts(ctx.out, storage_object(snapshot));
            co_return exit_code::done;
        }
        for (const inventory_entry& entry : list_entries(snapshot)) {
            if (entry.kind == "queue" && entry.name == args.queue) {
                print_facts(ctx.out, entry.object);
                co_return exit_code::done;
            }
        }
        co_await show_by_id(ctx.out, db, args.queue);
        co_return exit_code::done;
    }
    const skein::queue queue = db.queue(args.queue);
    for (const std::int64_t id : args.ids) {
        const std::optional<job_info> job = co_await queue.find(id);
        if (!job) {
            throw failure(exit_code::nothing,
                          "'" + args.queue + "' has no job " + std::to_string(id));
        }
        co_await print_job(ctx.out, db, *job);
    }
    co_return exit_code::done;
}

} // namespace

void add_ls(const command_group& program)
{
    CLI::App& command =
        program.add("ls", "List what is in the database: queues, streams, locks, …", list_all);
    command.group("Database");
    command.footer(
        R"text(~ marks a count that is estimated from a sample. With --json, a queue names such
counts in `estimated`, and a transport or a channel has `is_estimated`.

With --json, each has a kind, a name, and its counts and times:

  queue      is_paused pending scheduled held processing lapsed finished dead
             oldest_ready next_due bytes
  transport  messages groups waiting in_flight parked orphans ghosts last_seq
             waiting_since bytes
  stream     first_offset last_offset consumers
  channel    notifications
  schedules  active next_at (there is no name)
  lock       owner leased_until fence
  limit      algorithm taken; window, or permits per_s burst)text");
}

void add_show(const command_group& program)
{
    const auto args = std::make_shared<show_arguments>();
    CLI::App& command = program.add(
        "show", "Print the details of the database, of a queue, or of jobs", args, show);
    command.group("Database");
    command.add_option("QUEUE", args->queue,
                       "The queue, or the id of a job in any queue; without it, the database");
    command.add_option("ID", args->ids,
                       "The ids of jobs in the queue, which may be finished or dead");
    command.footer(R"text(With --json, the database has the members place, engine, version, size,
log_size, page_size, free_pages and additions, with sizes in bytes. Queues and
jobs are as `ls` and `find` print them. A job of a workflow also has:

  waits_for     sleep, signal or jobs
  steps         number kind name began_at ended_at deadline duration_s
                is_awaited value error
  dependencies  id is_child is_awaited outcome; at most 100, the awaited first
  parent, parent_has_ended, dependents (at most 100), dependency_count and
  awaited_count)text");
}

} // namespace skein::command
