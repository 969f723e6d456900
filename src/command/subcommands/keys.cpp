// keys: lists the concurrency keys of a queue that have the most jobs.

#include "command/format/jobs.hpp"
#include "command/subcommands.hpp"
#include "text/estimates.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

namespace {

struct keys_arguments {
    std::string queue;
    std::optional<std::size_t> limit;
};

std::string limit_text(const key_settings& settings)
{
    if (!settings.concurrency) {
        return "none";
    }
    return *settings.concurrency == 0 ? "0 (paused)" : std::to_string(*settings.concurrency);
}

void print_key_counts(const output& out, const std::string& queue,
                      const std::vector<key_count>& keys)
{
    table rows({{"KEY"}, {"JOBS", true}, {"PROCESSING", true}, {"STORED LIMIT"}});
    for (const key_count& entry : keys) {
        if (out.is_json()) {
            out.print(json_object()
                          .add("queue", queue)
                          .add("concurrency_key", entry.key)
                          .add("live", entry.live)
                          .add("processing", entry.processing)
                          .add("is_estimated", entry.is_estimated)
                          .add("concurrency", entry.settings.concurrency));
        } else {
            rows.add({entry.key, text::marked(entry.live, entry.is_estimated), entry.processing,
                      limit_text(entry.settings)});
        }
    }
    if (!rows.empty()) {
        out.print(rows);
    }
    if (!rows.empty() && keys.front().is_estimated) {
        out.print(text::estimate_legend);
    }
}

asio::awaitable<exit_code> list_keys(session ctx, keys_arguments args)
{
    constexpr std::size_t usual_limit = 100;
    const skein::database db = co_await ctx.open(intent::read);
    const skein::queue queue = db.queue(args.queue);
    const std::vector<key_count> keys = co_await queue.key_counts(args.limit.value_or(usual_limit));
    if (keys.empty()) {
        co_await warn_if_unknown(db, args.queue);
    }
    print_key_counts(ctx.out, args.queue, keys);
    co_return keys.empty() ? exit_code::nothing : exit_code::done;
}

} // namespace

void add_keys(const command_group& program)
{
    const auto args = std::make_shared<keys_arguments>();
    CLI::App& command = program.add(
        "keys", "List the concurrency keys of a queue, the largest first", args, list_keys);
    command.group("Jobs");
    command.add_option("QUEUE", args->queue, "The queue")->required();
    add_count(command, args->limit);
    command.footer("It counts the jobs that have not ended. To pause a key:\n"
                   "skein configure QUEUE --concurrency-key KEY --concurrency 0");
}

} // namespace skein::command
