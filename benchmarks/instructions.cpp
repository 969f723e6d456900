// Lets 512 coroutines run one operation eight times each, for the script of this name, which counts
// the instructions of `counted` with callgrind.

#include "support/operations.hpp"
#include "support/scratch_file.hpp"

#include <skein/schema.hpp>
#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#endif

namespace {

using namespace benchmarks;
using namespace benchmarks::operations;

constexpr std::size_t at_once = 512;
constexpr std::size_t rounds = 8;

/// The first coroutine does the jobs of all, with one worker. The script records no count for
/// it: compare two builds side by side.
asio::awaitable<void> run_worker(const handles& with, share portion)
{
    if (portion.which != 0) {
        co_return;
    }
    std::stop_source stop;
    std::size_t jobs_left = at_once * rounds;
    const auto handler = [&](std::string_view /*payload*/) -> asio::awaitable<void> {
        if (--jobs_left == 0) {
            stop.request_stop();
        }
        co_return;
    };
    const skein::worker_options options{.concurrency = at_once};
    co_await skein::run(with.jobs, handler, options, stop.get_token());
}

/// Each job has a header, a unique key and a concurrency key.
asio::awaitable<void> enqueue_with_features(const handles& to, share portion)
{
    static std::size_t job_count = 0; // of all runs, so that no job is a duplicate
    const skein::headers trace{{"trace", "4bf92f3577b34da6"}};
    const std::string group = std::to_string(portion.which);
    for (std::size_t round = 0; round != portion.rounds; ++round) {
        const std::string key = std::to_string(++job_count);
        const skein::enqueue_options options{
            .unique = {.key = key}, .concurrency = {.key = group, .limit = 2}, .headers = trace};
        co_await to.jobs.enqueue(plain_loop::payload, options);
    }
}

/// The first attempt of each job fails.
asio::awaitable<void> retry_and_ack(const handles& from, share portion)
{
    for (std::size_t round = 0; round != 2 * portion.rounds; ++round) {
        skein::job held = co_await from.jobs.claim();
        if (held.attempt() == 1) {
            co_await held.retry(std::chrono::seconds{0}, "timeout");
        } else {
            co_await held.ack();
        }
    }
}

/// Gives the file the optional triggers of all features.
void create_all_triggers(const std::string& path)
{
    SQLite::Database file(path, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    SQLite::Transaction creation(file);
    for (const std::string& statement : skein::schema::create(skein::schema::tables::main)) {
        file.exec(statement);
    }
    creation.commit();
}

struct task {
    operation work;
    operation before = nullptr; ///< what `work` needs, not counted
    bool has_all_triggers = false;
};

const std::map<std::string_view, task> tasks{
    {"enqueue", {enqueue}},
    {"job", {do_job, enqueue}},
    {"worker", {run_worker, enqueue}},
    {"publish", {publish}},
    {"message", {do_message, publish}},
    {"event", {publish_event}},
    {"notify", {notify}},
    {"keyed_enqueue", {enqueue_keyed}},
    {"keyed_job", {do_job, enqueue_keyed}},
    {"featured_enqueue", {enqueue_with_features}},
    {"featured_job", {do_job, enqueue_with_features}},
    {"retried_job", {retry_and_ack, enqueue}},
    {"enqueue_beside_features", {.work = enqueue, .has_all_triggers = true}},
    {"job_beside_features", {.work = do_job, .before = enqueue, .has_all_triggers = true}},
};

} // namespace

/// callgrind finds it by its name.
extern "C" [[gnu::noinline]] void counted(const std::function<void()>& work)
{
    work();
}

int main(int argc, char** argv)
{
    const auto selected = tasks.find(argc == 2 ? argv[1] : "");
    if (selected == tasks.end()) {
        std::cerr << "usage: instructions <operation>, which is one of:\n";
        for (const auto& [name, ignored] : tasks) {
            std::cerr << "  " << name << '\n';
        }
        return 2;
    }
    asio::io_context io;
    const task& chosen = selected->second;
    const scratch_file file;
    if (chosen.has_all_triggers) {
        create_all_triggers(file.path());
    }
    // The clock stands still. Under callgrind, a batch can take so long that the engine would renew
    // leases after it, and the count would depend on the machine's load.
    const skein::database database(io.get_executor(), file.path(),
                                   {.durability = skein::durability::normal,
                                    .clock = std::make_shared<skein::testing::manual_clock>(
                                        std::chrono::system_clock::now())});
    const handles with(database);
    const auto work = [&] { run_all(io, with, chosen.work, at_once, rounds); };

    run_all(io, with, chosen.before, at_once, rounds);
    work(); // makes the tables and prepares the statements
    run_all(io, with, chosen.before, at_once, rounds);
#ifdef CALLGRIND_START_INSTRUMENTATION
    CALLGRIND_START_INSTRUMENTATION; // until here, callgrind runs several times as fast
#endif
    counted(work);
}
