// What each feature of a job costs: 64 callers enqueue 12,800 jobs, and then `skein::run` works
// them off with 64 slots. Through the extension, one connection does the same with 64 jobs in each
// transaction. No commit waits for the disk.
//
//   enqueue_us, work_us   microseconds for one job
//   against_plain         their sum, against that of plain jobs in the same turn
//   work_against_plain    the same for `work_us` alone

#include "support/own_server.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"
#include "support/side_by_side.hpp"

#include <skein/json.hpp>
#include <skein/postgres/open.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/SQLiteCpp.h>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>

#include <array>
#include <chrono>
#include <stop_token>
#include <string>
#include <vector>

namespace {

using benchmarks::seconds_of;

constexpr int at_once = 64;
constexpr int job_count = 200 * at_once;
const std::string payload = '"' + std::string(98, 'x') + '"';
const skein::headers trace{{"trace", "4bf92f3577b34da6"}};

struct feature {
    const char* name;
    bool has_header = false;
    bool has_result = false;
    bool keeps_finished = false;
    bool has_stored_limit = false; ///< one that is never reached
    bool is_unique = false;
    bool has_own_priority = false;
    int concurrency_keys = 0;
    int limit = 0;

    [[nodiscard]] std::string key_of(int number) const
    {
        return "key " + std::to_string(concurrency_keys == 0 ? number : number % concurrency_keys);
    }
};

constexpr feature plain{.name = "plain"};
constexpr std::array features{
    plain,
    feature{.name = "header", .has_header = true},
    feature{.name = "result", .has_result = true},
    feature{.name = "keep_finished", .keeps_finished = true},
    feature{.name = "stored_limit", .has_stored_limit = true},
    feature{.name = "unique_key", .is_unique = true},
    feature{.name = "own_priority", .has_own_priority = true},
    feature{.name = "header_and_both_keys",
            .has_header = true,
            .is_unique = true,
            .concurrency_keys = 1000,
            .limit = 2},
    feature{.name = "1000_keys_limit_2", .concurrency_keys = 1000, .limit = 2},
    feature{.name = "hot_key_limit_64", .concurrency_keys = 1, .limit = 64},
    feature{.name = "hot_key_limit_1000", .concurrency_keys = 1, .limit = 1000},
    feature{.name = "hot_key_limit_100000", .concurrency_keys = 1, .limit = 100'000},
};

/// Seconds for all jobs.
struct cost {
    double enqueue = 0;
    double work = 0;
};

asio::awaitable<void> enqueue_share(skein::queue jobs, feature used, int caller)
{
    for (int number = caller; number < job_count; number += at_once) {
        const std::string unique_key = "key " + std::to_string(number);
        const std::string key = used.key_of(number);
        skein::enqueue_options options;
        options.priority = used.has_own_priority ? number : 0;
        if (used.has_header) {
            options.headers = trace;
        }
        if (used.is_unique) {
            options.unique = {.key = unique_key};
        }
        if (used.concurrency_keys != 0) {
            options.concurrency = {.key = key, .limit = used.limit};
        }
        co_await jobs.enqueue(payload, options);
    }
}

template <class Result>
void work_off(const skein::queue& jobs)
{
    std::stop_source stopper;
    int left = job_count;
    const auto handle = [&](skein::job& /*held*/) -> asio::awaitable<Result> {
        if (--left == 0) {
            stopper.request_stop();
        }
        co_return Result();
    };
    skein::sync_wait(skein::run(jobs, handle, {.concurrency = at_once}, stopper.get_token()));
}

cost in_library(const skein::database& db, const feature& used)
{
    const skein::queue jobs = db.queue("q");
    if (used.keeps_finished) {
        skein::sync_wait(jobs.replace_settings({.keep_finished = std::chrono::hours{1}}));
    } else if (used.has_stored_limit) {
        skein::sync_wait(jobs.replace_settings({.concurrency = 1000}));
    }
    skein::sync_wait(jobs.sweep_expired()); // makes the tables
    asio::io_context io;
    for (int caller = 0; caller != at_once; ++caller) {
        asio::co_spawn(io, enqueue_share(jobs, used, caller), benchmarks::rethrow);
    }
    const auto work = used.has_result ? work_off<int> : work_off<void>;
    return {seconds_of([&] { io.run(); }), seconds_of([&] { work(jobs); })};
}

cost on_file(const feature& used)
{
    const benchmarks::scratch_file file;
    return in_library(skein::database(file.path(), {.durability = skein::durability::off}), used);
}

cost on_server(const feature& used)
{
    static const benchmarks::own_server server;
    static int runs = 0;
    const skein::database_options options{.durability = skein::durability::off,
                                          .postgres = {.schema = "run" + std::to_string(++runs)}};
    return in_library(skein::postgres::open(server.connection(), options), used);
}

std::string json_options(const feature& used, int number)
{
    nlohmann::json options{{"priority", used.has_own_priority ? number : 0}};
    if (used.has_header) {
        options["headers"] = trace;
    }
    if (used.is_unique) {
        options["unique_key"] = "key " + std::to_string(number);
    }
    if (used.concurrency_keys != 0) {
        options["concurrency_key"] = used.key_of(number);
        options["concurrency_limit"] = used.limit;
    }
    return options.dump();
}

cost in_extension(const feature& used)
{
    const benchmarks::scratch_file file;
    SQLite::Database db(file.path(), SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    db.loadExtension(SKEIN_EXTENSION, nullptr);
    db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; SELECT honker_bootstrap()");
    std::vector<std::string> options;
    for (int number = 0; number != job_count; ++number) {
        options.push_back(json_options(used, number));
    }
    const auto enqueue = [&] {
        SQLite::Statement call(db, "SELECT skein_enqueue('q', '" + payload + "', ?)");
        for (auto next = options.begin(); next != options.end();) {
            SQLite::Transaction batch(db);
            for (int count = 0; count != at_once; ++count) {
                call.bind(1, *next++);
                call.executeStep();
                call.reset();
            }
            batch.commit();
        }
    };
    const std::string work_on_batch =
        std::string("BEGIN; SELECT honker_ack(value ->> 'id', 'w', 1)") +
        (used.has_result ? ", honker_result_save(value ->> 'id', '0', 3600)" : "") +
        " FROM json_each(honker_claim_batch('q', 'w', 64, 300)); COMMIT";
    const auto work = [&] {
        while (db.execAndGet("SELECT EXISTS (SELECT 1 FROM _honker_live)").getInt() != 0) {
            db.exec(work_on_batch);
        }
    };
    return {seconds_of(enqueue), seconds_of(work)};
}

void add(const std::string& place, cost (*measure)(const feature&), const feature& used)
{
    const auto run = [=](benchmark::State& state) {
        for ([[maybe_unused]] auto turn : state) {
            const cost reference = measure(plain);
            const cost taken = measure(used);
            state.counters["enqueue_us"] = 1e6 * taken.enqueue / job_count;
            state.counters["work_us"] = 1e6 * taken.work / job_count;
            state.counters["work_against_plain"] = taken.work / reference.work;
            state.counters["against_plain"] =
                (taken.enqueue + taken.work) / (reference.enqueue + reference.work);
        }
    };
    benchmark::RegisterBenchmark((place + '/' + used.name).c_str(), run)
        ->Iterations(1)
        ->Repetitions(3)
        ->DisplayAggregatesOnly()
        ->Unit(benchmark::kMillisecond);
}

[[maybe_unused]] const bool is_registered = [] {
    for (const feature& used : features) {
        add("file", on_file, used);
        add("postgres", on_server, used);
        if (!used.keeps_finished && !used.has_stored_limit) { // only `in_library` stores settings
            add("extension", in_extension, used);
        }
    }
    return true;
}();

} // namespace
