#include "command/commands.hpp"
#include "command/file_copy.hpp"
#include "command/log/log_entry.hpp"
#include "command/queue/job_object.hpp"
#include "command/queue/job_pages.hpp"
#include "command/schedule/schedule_object.hpp"
#include "command/transfer/message_lines.hpp"

#include <skein/dead_letters.hpp>
#include <skein/testing/manual_clock.hpp>

#include <chrono>
#include <iostream>
#include <memory>

namespace skein::command {

namespace {

struct export_arguments {
    std::vector<std::string> queues;
    std::vector<std::string> topics;
    std::vector<std::string> transports;
};

asio::awaitable<void> export_jobs(output out, page_reader read)
{
    std::optional<std::string> next;
    do {
        const list_options options{.limit = 500, .after = next};
        const list_page<job_info> page = co_await read(options);
        std::string lines;
        for (const job_info& job : page) {
            lines += object_of(job).text() + '\n';
        }
        out.write(lines);
        next = page.next;
    } while (next);
}

asio::awaitable<void> export_events(output out, skein::stream stream)
{
    std::int64_t offset = 0;
    while (true) {
        const auto events = co_await stream.read_since(offset, 500);
        if (events.empty()) {
            break;
        }
        std::string lines;
        for (const stream_event& event : events) {
            lines += line_of(out, stream.topic(), event) + '\n';
        }
        out.write(lines);
        offset = events.back().offset;
    }
}

asio::awaitable<void> export_queue(output out, skein::queue queue)
{
    const page_reader live = [&](list_options options) { return queue.list({}, options); };
    co_await export_jobs(out, live);
    const skein::dead_letters letters = queue.dead_letters();
    const page_reader dead = [&](list_options options) { return letters.list({}, options); };
    co_await export_jobs(out, dead);
}

asio::awaitable<void> export_messages(output out, any_database db,
                                      std::vector<std::string> transports)
{
    if (transports.empty()) {
        co_return;
    }
    constexpr std::chrono::days long_enough{36500};
    const auto later =
        std::make_shared<testing::manual_clock>(std::chrono::system_clock::now() + long_enough);
    const std::shared_ptr<const skein::database> copy =
        co_await copy_of(db, "export of messages", later);
    for (const std::string& prefix : transports) {
        co_await print_messages(out, copy, prefix);
    }
}

/// Chooses everything that is there.
void add_all(export_arguments& given, const inventory& found, bool is_file)
{
    for (const auto& [name, queue] : found.queues) {
        given.queues.push_back(name);
    }
    for (const auto& [topic, stream] : found.streams) {
        given.topics.push_back(topic);
    }
    for (const auto& [prefix, counts] : found.transports) {
        if (counts.messages != 0 && is_file) {
            given.transports.push_back(prefix);
        } else if (counts.messages != 0) {
            std::cerr << "skein: warning: the messages of '" + prefix +
                             "' are left out: they can only be exported from a file\n";
        }
    }
}

asio::awaitable<exit_code> export_all(session here, export_arguments given)
{
    const output out = here.out.as_json();
    const any_database db = here.open();
    if (given.queues.empty() && given.topics.empty() && given.transports.empty()) {
        const inventory found = co_await db.inspect();
        add_all(given, found, db.is_file());
        const std::vector<skein::schedule> schedules = co_await db.scheduler().list();
        for (const skein::schedule& each : schedules) {
            out.print(object_of(each));
        }
    }
    for (const std::string& name : given.queues) {
        co_await export_queue(out, db.queue(name));
    }
    for (const std::string& topic : given.topics) {
        co_await export_events(out, db.stream(topic));
    }
    co_await export_messages(out, db, given.transports);
    co_return exit_code::done;
}

} // namespace

void add_export(const command_group& program)
{
    const auto given = std::make_shared<export_arguments>();
    CLI::App& command = program.add("export", "Print what is in the database as lines for `import`",
                                    given, export_all);
    command.group("Database");
    command.add_option("--queue", given->queues,
                       "Only the jobs of this queue, live and dead; can be repeated");
    command.add_option("--topic", given->topics, "Only the events of this topic; can be repeated");
    command.add_option("--transport", given->transports,
                       "Only the messages of this transport; can be repeated");
    command.footer(
        R"text(Without options: all schedules, jobs that wait or run, dead letters, events and messages.

`import` adds them as new ones. Jobs and events get new numbers, and all their attempts;
a dead letter has died just now, and its last error is in the header skein-error. Left
out are the unique and limited keys of jobs, which cannot be read; results, which belong
to the old numbers; and finished jobs. No queue is paused there. Messages are read from
a copy of the file, which needs room in TMPDIR; on a PostgreSQL server they are left out.
Bytes in them that are no UTF-8 are replaced. To copy a file as it is, see `skein backup`.)text");
}

} // namespace skein::command
