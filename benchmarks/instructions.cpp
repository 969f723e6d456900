// Lets 512 coroutines run one operation eight times each, for the script of this name, which counts
// the instructions of `counted` with callgrind.

#include "support/operations.hpp"
#include "support/scratch_file.hpp"

#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <asio/io_context.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <stop_token>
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

struct task {
    operation work;
    operation before = nullptr; ///< what `work` needs, not counted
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
        std::cerr << "usage: instructions "
                     "enqueue|job|worker|publish|message|event|notify|keyed_enqueue|keyed_job\n";
        return 2;
    }
    asio::io_context io;
    const scratch_file file;
    // The clock stands still. Under callgrind, a batch can take so long that the engine would renew
    // leases after it, and the count would depend on the machine's load.
    const skein::database database(io.get_executor(), file.path(),
                                   {.durability = skein::durability::normal,
                                    .clock = std::make_shared<skein::testing::manual_clock>(
                                        std::chrono::system_clock::now())});
    const handles with(database);
    const task& chosen = selected->second;
    const auto work = [&] { run_all(io, with, chosen.work, at_once, rounds); };

    run_all(io, with, chosen.before, at_once, rounds);
    work(); // makes the tables and prepares the statements
    run_all(io, with, chosen.before, at_once, rounds);
#ifdef CALLGRIND_START_INSTRUMENTATION
    CALLGRIND_START_INSTRUMENTATION; // until here, callgrind runs several times as fast
#endif
    counted(work);
}
