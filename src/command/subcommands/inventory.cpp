// ls and info: views of `database::inspect`.

#include "command/failure.hpp"
#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/output.hpp"
#include "text/capacity.hpp"
#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"
#include "text/states.hpp"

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
    json_object object; ///< in the format that all commands share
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
    parts detail;
    if (snapshot.paused_queues.contains(name)) {
        detail.add("paused");
    }
    if (text::is_limited(snapshot, name)) {
        detail.add("limited");
    }
    if (const std::optional<double> ratio = text::fill_ratio(snapshot, name)) {
        detail.add(text::percent(*ratio) + " full");
    }
    for (const text::counted_state& entry : text::counted_states) {
        const bool is_estimated = counts.estimated.*entry.is_estimated;
        std::string label = to_string(entry.state);
        if (entry.state == job_state::processing && counts.lapsed != 0) {
            label += " (" + text::marked(counts.lapsed, is_estimated) + " without their worker)";
        }
        detail.add(counts.*entry.count, label, is_estimated);
    }
    if (const auto oldest = text::oldest_due(snapshot, name)) {
        detail.add("the first due " + distance(oldest));
    }
    detail.add_size(text::queue_vitals(snapshot, name).payload_bytes);
    return {"queue", name, text::marked(counts.live(), counts.estimated.live()), detail.take(),
            describe_queue(snapshot, name)};
}

std::vector<std::string> names_if(bool is_estimated, const std::vector<std::string>& names)
{
    return is_estimated ? names : std::vector<std::string>();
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
        .add("lost_groups", counts.orphans)
        .add("last_seq", snapshot.last_seqs.at(prefix))
        .add("oldest_due_at", json_time(vitals.waiting_since))
        .add("bytes", vitals.payload_bytes)
        .add("estimated", names_if(counts.is_estimated, {"messages", "groups", "waiting",
                                                         "in_flight", "parked", "lost_groups"}));
    return {"transport", prefix, text::marked(counts.messages, counts.is_estimated), detail.take(),
            object};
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
    object.add("notifications", notifications)
        .add("estimated", names_if(is_estimated, {"notifications"}));
    return {"channel", channel, text::marked(notifications, is_estimated), "", object};
}

inventory_entry describe(const std::string& name, const lock_holder& lock)
{
    json_object object = begin_object("lock", name);
    object.add("owner", lock.owner)
        .add("lease_ends_at", json_time(lock.leased_until))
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
        object.add("window_began_at", json_time(limit.window));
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
        const std::string label =
            entry.kind == "transport" ? text::transport_label(entry.name) : entry.name;
        rows.add({entry.kind, label, entry.count, entry.detail});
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
    const skein::database db = co_await ctx.open(intent::read);
    const inventory snapshot = co_await db.inspect();
    co_return print_entries(ctx.out, snapshot);
}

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
        .add("free_pages", snapshot.free_pages);
    return object;
}

asio::awaitable<exit_code> print_info(session ctx, std::optional<std::string> name)
{
    const skein::database db = co_await ctx.open(intent::read);
    const inventory snapshot = co_await db.inspect();
    if (!name) {
        print_facts(ctx.out, storage_object(snapshot));
        co_return exit_code::done;
    }
    std::vector<inventory_entry> entries = list_entries(snapshot);
    std::erase_if(entries, [&](const inventory_entry& entry) { return entry.name != *name; });
    if (entries.empty()) {
        throw failure(exit_code::nothing,
                      "nothing has the name '" + *name +
                          "'. `skein ls` lists the names, and `skein show ID` prints a job");
    }
    for (const inventory_entry& entry : entries) {
        print_facts(ctx.out, entry.object);
    }
    co_return exit_code::done;
}

} // namespace

void add_ls(const command_group& program)
{
    CLI::App& command =
        program.add("ls", "List what is in the database: queues, streams, locks, …", list_all);
    command.group("Database");
    command.footer(text::estimate_legend);
}

void add_info(const command_group& program)
{
    const auto name = std::make_shared<std::optional<std::string>>();
    CLI::App& command =
        program.add("info", "Print the details of the database, or of a queue, stream, lock, …",
                    name, print_info);
    command.group("Database");
    command.add_option("NAME", *name, "A name that `ls` lists (default: the database)");
}

} // namespace skein::command
