// bench: measures throughput and latency on a temporary file.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/own_process.hpp"
#include "command/subcommands.hpp"

#include <skein/task_group.hpp>

#include <asio/this_coro.hpp>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <vector>

namespace skein::command {

namespace {

using steady = std::chrono::steady_clock;

struct bench_arguments {
    std::string folder = ".";
    duration time = std::chrono::seconds{3};
};

/// A database that is removed at the end, with what SQLite has put beside it.
class bench_file {
public:
    explicit bench_file(const std::string& folder)
        : path_(std::filesystem::path(folder) / ("skein-bench-" + std::to_string(own_process_id())))
    {
    }
    ~bench_file()
    {
        for (const char* const suffix : {"", "-wal", "-shm"}) {
            std::error_code ignored;
            std::filesystem::remove(path_.string() + suffix, ignored);
        }
    }
    bench_file(const bench_file&) = delete;
    bench_file& operator=(const bench_file&) = delete;

    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

private:
    std::filesystem::path path_;
};

/// Runs one iteration, and returns how many jobs or events it has handled.
using measured_work = std::function<asio::awaitable<std::size_t>()>;

struct measurement {
    std::string name;
    std::size_t callers = 1;
    measured_work work;
};

struct measured {
    std::size_t done = 0;
    std::vector<duration> times; ///< of each call
    duration taken{0};           ///< includes the calls that end after the deadline
};

// All of them live in the frame that awaits this.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> repeat(const measured_work& work, steady::time_point end, measured& total)
{
    steady::time_point begin = steady::now();
    do {
        const std::size_t count = co_await work();
        const steady::time_point now = steady::now();
        total.done += count;
        total.times.emplace_back(now - begin);
        begin = now;
    } while (begin < end);
}

asio::awaitable<measured> measure(measurement workload, duration time)
{
    measured total;
    const steady::time_point begin = steady::now();
    const steady::time_point end = begin + std::chrono::duration_cast<steady::duration>(time);
    task_group callers;
    for (std::size_t i = 0; i < workload.callers; ++i) {
        callers.start([&](const std::stop_token&) { return repeat(workload.work, end, total); });
    }
    co_await callers.join();
    total.taken = steady::now() - begin;
    co_return total;
}

asio::awaitable<std::size_t> enqueue_one(skein::queue queue)
{
    co_await queue.enqueue("{}");
    co_return 1;
}

asio::awaitable<std::size_t> enqueue_batch(skein::queue queue, std::size_t count)
{
    const std::vector<new_job> jobs(count, new_job{"{}"});
    co_await queue.enqueue_many(jobs);
    co_return count;
}

asio::awaitable<std::size_t> work_on_one(skein::queue queue)
{
    std::optional<skein::job> job = co_await queue.try_claim();
    if (!job) {
        co_return 0; // a very short run has enqueued too few
    }
    const bool is_ours = co_await job->ack();
    co_return is_ours ? 1 : 0;
}

asio::awaitable<std::size_t> publish_event(skein::stream stream)
{
    co_await stream.publish("{}");
    co_return 1;
}

std::vector<measurement> measurements_of(const skein::database& db)
{
    const skein::queue queue = db.queue("bench");
    const skein::stream stream = db.stream("bench");
    return {
        {"enqueue a job, one caller", 1, [=] { return enqueue_one(queue); }},
        {"enqueue a job, 64 callers", 64, [=] { return enqueue_one(queue); }},
        {"enqueue jobs, 1000 at once", 1, [=] { return enqueue_batch(queue, 1000); }},
        {"claim and finish a job, one caller", 1, [=] { return work_on_one(queue); }},
        {"claim and finish a job, 64 callers", 64, [=] { return work_on_one(queue); }},
        {"publish an event, 64 callers", 64, [=] { return publish_event(stream); }},
    };
}

std::string in_milliseconds(duration time)
{
    std::ostringstream text;
    text.precision(2);
    text << std::fixed << time.count() * 1000 << " ms";
    return text.str();
}

asio::awaitable<exit_code> bench(session ctx, bench_arguments args)
{
    const bench_file file(args.folder);
    const skein::database db(file.path());
    table rows({{"EACH COMMIT ON DISK"}, {"A SECOND", true}, {"MEDIAN", true}, {"SLOWEST", true}});
    for (const measurement& workload : measurements_of(db)) {
        if (leads_to_terminal(standard_error)) {
            std::cerr << "\r\x1b[K" << workload.name << " …" << std::flush;
        }
        measured total = co_await measure(workload, args.time);
        std::ranges::sort(total.times);
        const duration median = total.times.at(total.times.size() / 2);
        const auto rate =
            static_cast<std::size_t>(static_cast<double>(total.done) / total.taken.count());
        if (ctx.out.is_json()) {
            json_object object;
            object.add("name", workload.name)
                .add("per_second", rate)
                .add("median_s", median.count())
                .add("slowest_s", total.times.back().count());
            ctx.out.print(object);
        } else {
            rows.add({workload.name, grouped(rate), in_milliseconds(median),
                      in_milliseconds(total.times.back())});
        }
    }
    if (leads_to_terminal(standard_error)) {
        std::cerr << "\r\x1b[K";
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    co_return exit_code::done;
}

} // namespace

void add_bench(const command_group& program)
{
    const auto args = std::make_shared<bench_arguments>();
    CLI::App& command = program.add("bench", "Measure how fast queues are on a disk", args, bench);
    command.group("Database");
    command.add_option("FOLDER", args->folder, "The folder for a temporary database (default: .)");
    add_duration(command, "--time", args->time, "How long each measurement takes (default: 3s)");
}

} // namespace skein::command
