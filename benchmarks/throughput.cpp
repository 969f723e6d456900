// Each operation by 1, 8, 64 and 512 coroutines at once, beside three plain loops with as many rows
// in a transaction: `rows`, `sets` and `format`, see support/plain_loop.hpp. Each has its own file.
// A run is long enough for the write-ahead log to fill and be used again, as in a service.
//
// `waking`, beside a database on its own thread: `sets`, but after each commit it wakes a thread
// that does nothing, and spins until that has run. One caller whose thread sleeps costs as much.
//
// read: one consumer takes so many events a call, beside one SELECT for as many.

#include "support/operations.hpp"
#include "support/plain_loop.hpp"
#include "support/scratch_file.hpp"
#include "support/settings.hpp"
#include "support/side_by_side.hpp"

#include <asio/post.hpp>
#include <asio/thread_pool.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace {

using namespace benchmarks;
using namespace benchmarks::operations;

/// The same work by skein and by a loop.
struct task {
    operation library = nullptr;
    void (plain_loop::*plain)(std::size_t) = nullptr;
    std::size_t rounds = 8; ///< of a turn, at least
};

struct reference {
    reference(skein::durability level, plain_loop::style mode) : loop(file.path(), level, mode)
    {
        loop.create_tables();
    }

    void run(const task& workload, std::size_t count, std::size_t rounds)
    {
        for (std::size_t round = 0; workload.plain != nullptr && round != rounds; ++round) {
            (loop.*workload.plain)(count);
        }
    }

    scratch_file file;
    plain_loop loop;
};

void wake(asio::thread_pool& sleeping)
{
    std::atomic<bool> has_run = false;
    asio::post(sleeping, [&] { has_run = true; });
    while (!has_run) {
        std::this_thread::yield();
    }
}

void change(benchmark::State& state, setting with, task measured, task supply)
{
    const auto count = static_cast<std::size_t>(state.range(0));
    const std::size_t rounds = std::max(measured.rounds, 256 / count);
    asio::io_context io;
    const scratch_file file;
    const skein::database database = open(with, io, file.path());
    const handles library(database);
    asio::thread_pool callers(1);
    std::map<std::string, reference> loops;
    loops.try_emplace("rows", with.level, plain_loop::style::rows);
    loops.try_emplace("sets", with.level, plain_loop::style::sets);
    loops.try_emplace("format", with.level, plain_loop::style::format);
    if (with.kind == form::own_thread) {
        reference& waking =
            loops.try_emplace("waking", with.level, plain_loop::style::sets).first->second;
        waking.loop.committed = [&] { wake(callers); };
    }
    const auto before = [&] {
        run_all(io, library, supply.library, count, rounds);
        for (auto& [name, baseline] : loops) {
            baseline.run(supply, count, rounds);
        }
    };
    std::map<std::string, timed_work> turns;
    for (auto& [name, baseline] : loops) {
        turns[name] = [&, plain = &baseline] { plain->run(measured, count, rounds); };
    }
    compare(
        state, rounds * count, before,
        [&] { run_all(io, library, measured.library, count, rounds); }, turns);
}

constexpr task enqueuing{enqueue, &plain_loop::enqueue, 64};
constexpr task publishing{publish, &plain_loop::publish};
constexpr task streaming{publish_event, &plain_loop::publish_events, 64};
constexpr std::size_t events_of_a_turn = 4096;

asio::awaitable<void> read_on(skein::stream from, std::optional<skein::consumer>& reader,
                              std::size_t at_once)
{
    if (!reader) {
        reader = co_await from.consumer("c");
    }
    for (std::size_t count = 0; count != events_of_a_turn;) {
        const std::vector<skein::stream_event> events = co_await reader->next_many(at_once);
        count += events.size();
    }
}

void follow(benchmark::State& state, setting with)
{
    const auto at_once = static_cast<std::size_t>(state.range(0));
    asio::io_context io;
    const scratch_file file;
    const skein::database database = open(with, io, file.path());
    const handles library(database);
    std::optional<skein::consumer> reader;
    reference sets(with.level, plain_loop::style::sets);
    const auto before = [&] {
        run_all(io, library, publish_event, 512, events_of_a_turn / 512);
        sets.run(streaming, 512, events_of_a_turn / 512);
    };
    const auto consume = [&] {
        asio::co_spawn(io, read_on(library.events, reader, at_once), rethrow);
        io.restart();
        io.run();
    };
    const auto select = [&] {
        for (std::size_t count = 0; count != events_of_a_turn; count += at_once) {
            sets.loop.read_events(at_once);
        }
    };
    compare(state, events_of_a_turn, before, consume, {{"sets", select}});
}

template <class... Tasks>
void add(const std::string& name, void (*measure)(benchmark::State&, setting, Tasks...),
         Tasks... tasks)
{
    for (const auto& [suffix, with] : {std::pair{"/full/own_thread", full_own},
                                       {"/full/callers_executor", full_callers},
                                       {"/normal/own_thread", normal_own},
                                       {"/normal/callers_executor", normal_callers}}) {
        benchmark::RegisterBenchmark((name + suffix).c_str(), measure, with, tasks...)
            ->Range(1, 512)
            ->Apply(five_times);
    }
}

} // namespace

int main(int count, char** arguments)
{
    add("enqueue", change, enqueuing, task{});
    add("job", change, task{do_job, &plain_loop::claim_and_ack_jobs, 24}, enqueuing);
    add("publish", change, publishing, task{});
    add("message", change, task{do_message, &plain_loop::claim_and_ack_messages}, publishing);
    add("event", change, streaming, task{});
    add("read", follow);
    benchmark::Initialize(&count, arguments);
    benchmark::RunSpecifiedBenchmarks();
}
