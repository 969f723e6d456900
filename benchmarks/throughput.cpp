// Each operation by 1, 8, 64 and 512 coroutines at once, beside three plain loops with as many rows
// in a transaction: `rows`, `sets` and `format`, see support/plain_loop.hpp. Each has its own file.
// A run is long enough for the write-ahead log to fill and be used again, as in a service.
//
// read: one consumer takes so many events a call, beside one SELECT for as many.

#include "support/operations.hpp"
#include "support/plain_loop.hpp"
#include "support/scratch_file.hpp"
#include "support/settings.hpp"
#include "support/side_by_side.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace benchmarks;
using namespace benchmarks::operations;

/// The same work by skein and by a loop.
struct task {
    operation ours = nullptr;
    void (plain_loop::*plain)(std::size_t) = nullptr;
    std::size_t rounds = 8; ///< of a turn, at least
};

struct reference {
    reference(skein::durability level, plain_loop::style how) : loop(file.path(), level, how)
    {
        loop.create_tables();
    }

    void run(const task& what, std::size_t count, std::size_t rounds)
    {
        for (std::size_t round = 0; what.plain != nullptr && round != rounds; ++round) {
            (loop.*what.plain)(count);
        }
    }

    scratch_file file;
    plain_loop loop;
};

void change(benchmark::State& state, setting with, task measured, task supply)
{
    const auto count = static_cast<std::size_t>(state.range(0));
    const std::size_t rounds = std::max(measured.rounds, 256 / count);
    asio::io_context io;
    const scratch_file file;
    const skein::database database = open(with, io, file.path());
    const handles ours(database);
    reference rows(with.level, plain_loop::style::rows);
    reference sets(with.level, plain_loop::style::sets);
    reference format(with.level, plain_loop::style::format);
    const auto before = [&] {
        run_all(io, ours, supply.ours, count, rounds);
        for (reference* const each : {&rows, &sets, &format}) {
            each->run(supply, count, rounds);
        }
    };
    compare(state, rounds * count, before, [&] { run_all(io, ours, measured.ours, count, rounds); },
            {{"rows", [&] { rows.run(measured, count, rounds); }},
             {"sets", [&] { sets.run(measured, count, rounds); }},
             {"format", [&] { format.run(measured, count, rounds); }}});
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
    const handles ours(database);
    std::optional<skein::consumer> reader;
    reference sets(with.level, plain_loop::style::sets);
    const auto before = [&] {
        run_all(io, ours, publish_event, 512, events_of_a_turn / 512);
        sets.run(streaming, 512, events_of_a_turn / 512);
    };
    const auto consume = [&] {
        asio::co_spawn(io, read_on(ours.events, reader, at_once), rethrow);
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
    for (const auto& [how, with] : {std::pair{"/full/own_thread", full_own},
                                    {"/full/callers_executor", full_callers},
                                    {"/normal/own_thread", normal_own},
                                    {"/normal/callers_executor", normal_callers}}) {
        benchmark::RegisterBenchmark((name + how).c_str(), measure, with, tasks...)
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
