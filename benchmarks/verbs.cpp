// The operations of every feature, with 1 and with 64 callers, on both engines. Every commit is
// synced, and the payloads have 300 bytes.
//
//   items_per_second   rounds of the operation
//   of_enqueue         against the enqueues of as many callers, just before

#include "support/own_server.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"

#include <skein/open.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using step = asio::awaitable<void>;

/// What one coroutine works with. The names that have its number are its own.
struct caller {
    caller(skein::database database, const std::string& prefix, int number)
        : db(std::move(database)), name(prefix + std::to_string(number)), jobs(db.queue(prefix)),
          messages(db.transport()), events(db.stream(prefix)), lock(db.lock(name)),
          limit(db.rate_limit(name, skein::paced(1'000'000, 1s, 1000)))
    {
    }

    skein::database db;
    std::string name;
    skein::queue jobs;
    skein::transport messages;
    skein::stream events;
    skein::named_lock lock;
    skein::rate_limit limit;
    std::string payload = '"' + std::string(298, 'x') + '"';
    std::vector<std::int64_t> ids; ///< of its jobs
};

step enqueue(caller* self, int /*round*/)
{
    const skein::enqueued_job job = co_await self->jobs.enqueue(self->payload);
    self->ids.push_back(job.id);
}

step claim_and_await_ack(caller* self, int /*round*/)
{
    skein::job job = co_await self->jobs.claim();
    co_await job.ack();
}

step claim_and_ack(caller* self, int /*round*/)
{
    skein::job job = co_await self->jobs.claim();
    static_cast<void>(job.ack());
}

step write_row_and_job(caller* self, int round)
{
    const auto write = [&](skein::transaction& tx) {
        tx.execute("INSERT INTO orders VALUES ($1)", round);
        self->jobs.enqueue(tx, self->payload);
    };
    co_await self->db.transaction(write);
}

step write_row_and_ack(caller* self, int round)
{
    skein::job job = co_await self->jobs.claim();
    const auto write = [&](skein::transaction& tx) {
        tx.execute("INSERT INTO orders VALUES ($1)", round);
        job.ack(tx);
    };
    co_await self->db.transaction(write);
}

step await_result(caller* self, int /*round*/)
{
    const skein::enqueued_job wanted = co_await self->jobs.enqueue(self->payload);
    skein::job job = co_await self->jobs.claim();
    co_await job.ack();
    [[maybe_unused]] const skein::job_end end = co_await self->db.results().wait(wanted.id);
}

step find(caller* self, int round)
{
    [[maybe_unused]] const auto job =
        co_await self->jobs.find(self->ids.at(static_cast<std::size_t>(round)));
}

step change(caller* self, int round)
{
    const skein::job_change higher{.priority = 1};
    co_await self->jobs.change(self->ids.at(static_cast<std::size_t>(round)), higher);
}

step cancel(caller* self, int round)
{
    co_await self->jobs.cancel(self->ids.at(static_cast<std::size_t>(round)));
}

step publish(caller* self, int /*round*/)
{
    co_await self->messages.publish(self->name, self->payload);
}

step claim_message_and_await_ack(caller* self, int /*round*/)
{
    skein::message message = co_await self->messages.claim();
    co_await message.ack();
}

step claim_message_and_ack(caller* self, int /*round*/)
{
    skein::message message = co_await self->messages.claim();
    static_cast<void>(message.ack());
}

step publish_event(caller* self, int /*round*/)
{
    co_await self->events.publish(self->payload);
}

step notify(caller* self, int /*round*/)
{
    co_await self->db.channel("news").notify(self->payload);
}

step send_signal(caller* self, int round)
{
    const std::string name = self->name + '-' + std::to_string(round);
    co_await self->db.signal(name, self->payload);
}

step take_lock(caller* self, int /*round*/)
{
    skein::lock_guard guard = co_await self->lock.acquire();
    co_await guard.release();
}

step take_permit(caller* self, int /*round*/)
{
    co_await self->limit.take();
}

using verb = step (*)(caller*, int);

struct timed_verb {
    const char* name;
    verb run;
    verb prepare = nullptr; ///< runs as often before
};

constexpr auto verbs = std::to_array<timed_verb>({
    {"enqueue", enqueue},
    {"claim_await_ack", claim_and_await_ack, enqueue},
    {"claim_ack", claim_and_ack, enqueue},
    {"row_and_job", write_row_and_job},
    {"row_and_ack", write_row_and_ack, enqueue},
    {"result", await_result},
    {"find", find, enqueue},
    {"change", change, enqueue},
    {"cancel", cancel, enqueue},
    {"publish", publish},
    {"message_await_ack", claim_message_and_await_ack, publish},
    {"message_ack", claim_message_and_ack, publish},
    {"event", publish_event},
    {"notify", notify},
    {"signal", send_signal},
    {"lock", take_lock},
    {"permit", take_permit},
});

step repeat(verb run, caller* self, int rounds)
{
    for (int round = 0; round != rounds; ++round) {
        co_await run(self, round);
    }
}

/// Returns the rounds per second of all callers together.
double rate_of(const skein::database& db, const timed_verb& timed, int callers)
{
    static int runs = 0;
    const std::string prefix = "run " + std::to_string(++runs) + ' ';
    const int rounds = callers == 1 ? 400 : 40;
    std::vector<caller> all;
    for (int number = 0; number != callers; ++number) {
        all.emplace_back(db, prefix, number);
    }
    std::chrono::duration<double> time{};
    for (const verb run : {timed.prepare, timed.run}) {
        asio::io_context io;
        for (caller& one : all) {
            asio::co_spawn(io, repeat(run, &one, run == nullptr ? 0 : rounds), benchmarks::rethrow);
        }
        const auto begin = std::chrono::steady_clock::now();
        io.run();
        time = std::chrono::steady_clock::now() - begin;
    }
    return callers * rounds / time.count();
}

/// The arguments are the index of the verb, whether it runs on a server, and the callers.
void time_verb(benchmark::State& state)
{
    const timed_verb& timed = verbs.at(static_cast<std::size_t>(state.range(0)));
    const bool is_on_server = state.range(1) != 0;
    const auto callers = static_cast<int>(state.range(2));
    state.SetLabel(timed.name + std::string(is_on_server ? "/postgres/" : "/file/") +
                   std::to_string(callers));
    static const benchmarks::own_server server(benchmarks::own_server::syncs::on);
    const benchmarks::scratch_file file;
    const skein::database db = skein::open(is_on_server ? server.connection() : file.path());
    skein::sync_wait(db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS orders (number INTEGER)");
    }));
    rate_of(db, timed, callers); // creates the tables, and lets the sessions plan
    for ([[maybe_unused]] auto turn : state) {
        const double enqueues = rate_of(db, verbs.front(), callers);
        const double rate = rate_of(db, timed, callers);
        state.counters["items_per_second"] = rate;
        state.counters["of_enqueue"] = rate / enqueues;
    }
    // Later cases would claim them.
    while (auto message = skein::sync_wait(db.transport().try_claim())) {
        skein::sync_wait(db.transport().purge(message->group()));
        skein::sync_wait(message->ack());
    }
}
BENCHMARK(time_verb)
    ->ArgsProduct({benchmark::CreateDenseRange(0, verbs.size() - 1, 1), {0, 1}, {1, 64}})
    ->Iterations(1)
    ->Unit(benchmark::kSecond);

} // namespace
