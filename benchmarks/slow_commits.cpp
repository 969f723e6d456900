// PostgreSQL with commits of 20 ms: 16 writers enqueue one job after the other, beside 8 workers
// that are mostly idle. Each writer and each worker has connections of its own, as in a process of
// its own.
//
//   silent_per_s     jobs a second through outboxes that wake nobody
//   database         the rate through databases, against that one
//   outbox           the same for outboxes that wake waiters
//   claims_per_job   of all workers together, while the databases write

#include "support/own_server.hpp"
#include "support/plain_session.hpp"

#include <skein/postgres/open.hpp>
#include <skein/postgres/outbox.hpp>
#include <skein/skein.hpp>

#include <benchmark/benchmark.h>
#include <libpq-fe.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;

constexpr int writers = 16;
constexpr int workers = 8;
constexpr std::chrono::seconds length{4};

using benchmarks::connect;
using benchmarks::query;

/// Each writer calls `make_enqueue` once, and its result until the time is over. Returns the number
/// of jobs.
template <class MakeEnqueue>
double write_jobs(const std::string& server, MakeEnqueue make_enqueue)
{
    const auto handle = [](skein::job&) -> asio::awaitable<void> { co_return; };
    std::vector<std::jthread> working;
    for (int worker = 0; worker != workers; ++worker) {
        working.emplace_back([&](const std::stop_token& stop) {
            const skein::database db = skein::postgres::open(server);
            skein::sync_wait(skein::run(db.queue("q"), handle, {.concurrency = 16}, stop));
        });
    }
    std::atomic<int> jobs = 0;
    {
        std::vector<std::jthread> writing;
        for (int writer = 0; writer != writers; ++writer) {
            writing.emplace_back([&] {
                const auto enqueue = make_enqueue();
                enqueue(); // connects
                const auto end = std::chrono::steady_clock::now() + length;
                for (; std::chrono::steady_clock::now() < end; ++jobs) {
                    enqueue();
                }
            });
        }
    }
    skein::sync_wait(skein::postgres::open(server).queue("q").cancel_many({.all = true}));
    return jobs;
}

/// A session reports its calls when it ends.
double count_claims(const std::string& server)
{
    while (query(server,
                 "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'skein'") != "0") {
        std::this_thread::sleep_for(10ms);
    }
    std::this_thread::sleep_for(1s);
    return std::stod(query(server, "SELECT coalesce(sum(calls), 0) FROM pg_stat_user_functions"
                                   " WHERE funcname ~ '^_skein_claim_(plain_)?jobs$'"));
}

void slow_commits(benchmark::State& state)
{
    const benchmarks::own_server own;
    const std::string server = own.connection();
    skein::sync_wait(skein::postgres::open(server).queue("q").try_claim()); // makes the tables
    for (const char* const setting :
         {"ALTER SYSTEM SET fsync = on", "ALTER SYSTEM SET commit_delay = 20000",
          "ALTER SYSTEM SET commit_siblings = 0", "ALTER SYSTEM SET track_functions = pl",
          "SELECT pg_reload_conf()"}) {
        query(server, setting);
    }
    const auto outboxes = [&](bool wakes_waiters) {
        return [&server, wakes_waiters] {
            return [connection = std::shared_ptr(connect(server)), wakes_waiters] {
                skein::postgres::outbox(connection.get(), {.wakes_waiters = wakes_waiters})
                    .enqueue("q", "1");
            };
        };
    };
    const auto databases = [&] {
        return
            [db = skein::postgres::open(server)] { skein::sync_wait(db.queue("q").enqueue("1")); };
    };
    for ([[maybe_unused]] auto iteration : state) {
        const double by_databases = write_jobs(server, databases);
        state.counters["claims_per_job"] = count_claims(server) / by_databases;
        const double silent = write_jobs(server, outboxes(false));
        state.counters["silent_per_s"] = silent / static_cast<double>(length.count());
        state.counters["database"] = by_databases / silent;
        state.counters["outbox"] = write_jobs(server, outboxes(true)) / silent;
    }
}
BENCHMARK(slow_commits)->Iterations(1)->UseRealTime()->Unit(benchmark::kSecond);

} // namespace
