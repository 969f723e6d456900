// What steps and waiting jobs cost, on a file and on a server. No commit waits for the disk.
//
// steps: a worker with 64 slots runs jobs of ten steps, against ten times as many plain jobs.
//
//   step_us, job_us, ratio          a step includes its share of the claim and the ack
//
// sleepers: a queue with 100,000 suspended jobs against an empty one. Half of the jobs sleep for a
// day, and the others wait as long for a signal.
//
//   idle_cpu_ms, idle_cpu_ms_base   processor time of an idle worker in 10 s, with that of its
//                                   sessions on the server
//   idle_statements, …_base         the statements that it runs on a file in that time
//   p50_us, p50_us_base, ratio      the median of a claim and its ack, measured in turns
//
// children: a parent enqueues 100,000 children and waits for them, against one with 10,000.
//
//   us_per_child, …_base, ratio     from the parent's enqueue to its end
//   entries                         calls of the parent's handler; it fails unless they are two

#include "support/own_server.hpp"
#include "support/quantile.hpp"
#include "support/rethrow.hpp"
#include "support/scratch_file.hpp"
#include "support/side_by_side.hpp"
#include "support/statement_trace.hpp"

#include <skein/postgres/open.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <benchmark/benchmark.h>
#include <libpq-fe.h>

#include <chrono>
#include <ctime>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <vector>

namespace {

using namespace benchmarks;
using namespace std::chrono_literals;
using skein::engine_kind;
using skein::sync_wait;

constexpr std::size_t few = 10'000;
constexpr std::size_t many = 100'000;
constexpr int claims = 2'000;
constexpr int claims_before = 200;
const skein::worker_options busy_worker{.concurrency = 256};

const std::string& connection()
{
    static const own_server server;
    static const std::string text = server.connection();
    return text;
}

/// Returns the first column.
std::vector<std::string> ask_server(const std::string& statement)
{
    const std::unique_ptr<PGconn, decltype(&PQfinish)> session(PQconnectdb(connection().c_str()),
                                                               PQfinish);
    const std::unique_ptr<PGresult, decltype(&PQclear)> result(
        PQexec(session.get(), statement.c_str()), PQclear);
    if (*PQerrorMessage(session.get()) != '\0') {
        throw std::runtime_error(PQerrorMessage(session.get()));
    }
    std::vector<std::string> values;
    for (int row = 0; row != PQntuples(result.get()); ++row) {
        values.emplace_back(PQgetvalue(result.get(), row, 0));
    }
    return values;
}

/// A new database with a thread of its own.
class trial {
public:
    explicit trial(engine_kind engine) : is_file_(engine == engine_kind::sqlite), db_(open())
    {
        sync_wait(jobs_.sweep_expired()); // makes the tables
    }

    void add_sleepers(std::size_t count) const
    {
        const std::vector<skein::new_job> sleepers(count, skein::new_job("0"));
        sync_wait(jobs_.enqueue_many(sleepers));
        std::stop_source stopper;
        const auto wait = [&](skein::job& held) -> asio::awaitable<void> {
            if (--count == 0) {
                stopper.request_stop(); // the handlers that have begun may still end
            }
            if (held.id() % 2 == 0) {
                co_await held.sleep("a day", 24h);
            } else {
                const std::string name = "approval " + std::to_string(held.id());
                [[maybe_unused]] const auto approval = co_await held.wait_for(name, 24h);
            }
        };
        sync_wait(skein::run(jobs_, wait, busy_worker, stopper.get_token()));
        if (!is_file_) {
            ask_server("VACUUM ANALYZE"); // as the server would do long before the jobs wake
        }
    }

    void report_idle_worker(benchmark::State& state, const std::string& suffix)
    {
        const auto refuse = [](skein::job& /*held*/) -> asio::awaitable<void> {
            throw std::logic_error("a suspended job has run");
        };
        if (is_file_) {
            sync_wait(trace_.start(db_));
        }
        asio::io_context io;
        std::stop_source stopper;
        asio::co_spawn(io, skein::run(jobs_, refuse, {}, stopper.get_token()), rethrow);
        io.run_for(3s); // a worker registers after 2 s
        const double server_before = server_cpu_ms();
        const long statements_before = trace_.statements();
        const std::clock_t before = std::clock();
        io.run_for(10s);
        const double own_ms = 1e3 * static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC;
        state.counters["idle_cpu_ms" + suffix] = own_ms + server_cpu_ms() - server_before;
        if (is_file_) {
            state.counters["idle_statements" + suffix] =
                static_cast<double>(trace_.statements() - statements_before);
        }
        stopper.request_stop();
        io.run();
    }

    /// Returns microseconds.
    [[nodiscard]] double claim_and_ack() const
    {
        const std::int64_t id = sync_wait(jobs_.enqueue("1")).id;
        return 1e6 * seconds_of([&] {
                   skein::job held = sync_wait(jobs_.claim());
                   if (held.id() != id || !sync_wait(held.ack())) {
                       throw std::logic_error("the claim took a suspended job");
                   }
               });
    }

    /// Returns the microseconds for each job.
    [[nodiscard]] double run_jobs(std::size_t job_count, int step_count) const
    {
        const std::vector<skein::new_job> backlog(job_count, skein::new_job("0"));
        sync_wait(jobs_.enqueue_many(backlog));
        std::stop_source stopper;
        const auto handle = [&](skein::job& held) -> asio::awaitable<void> {
            for (int number = 0; number != step_count; ++number) {
                const std::string name = "step " + std::to_string(number);
                co_await held.step(name, [] { return std::string(100, 'x'); });
            }
            if (--job_count == 0) {
                stopper.request_stop();
            }
        };
        const double seconds = seconds_of([&] {
            sync_wait(skein::run(jobs_, handle, {.concurrency = 64}, stopper.get_token()));
        });
        return 1e6 * seconds / static_cast<double>(backlog.size());
    }

    /// Returns the microseconds for each child.
    [[nodiscard]] double run_parent(std::size_t child_count, int& entries) const
    {
        const skein::queue children = db_.queue("children");
        const std::vector<skein::new_job> parts(child_count, skein::new_job("0"));
        std::stop_source stopper;
        const auto parent = [&](skein::job& held) -> asio::awaitable<void> {
            ++entries;
            const auto ids = co_await held.enqueue_children("parts", children, parts);
            [[maybe_unused]] const auto ends = co_await held.wait_all(ids);
            stopper.request_stop();
        };
        const auto child = [](skein::job& /*held*/) -> asio::awaitable<void> { co_return; };
        asio::io_context io;
        asio::co_spawn(io, skein::run(jobs_, parent, {}, stopper.get_token()), rethrow);
        asio::co_spawn(io, skein::run(children, child, busy_worker, stopper.get_token()), rethrow);
        const double seconds = seconds_of([&] {
            sync_wait(jobs_.enqueue("0"));
            io.run();
        });
        return 1e6 * seconds / static_cast<double>(child_count);
    }

private:
    [[nodiscard]] skein::database open() const
    {
        skein::database_options options{.durability = skein::durability::off};
        if (is_file_) {
            return skein::database(file_.path(), options);
        }
        options.postgres.schema = schema_;
        return skein::postgres::open(connection() + " application_name=" + schema_, options);
    }

    [[nodiscard]] double server_cpu_ms() const
    {
        if (is_file_) {
            return 0;
        }
        double total = 0;
        for (const std::string& process : ask_server(
                 "SELECT pid FROM pg_stat_activity WHERE application_name = '" + schema_ + "'")) {
            double nanoseconds = 0;
            std::ifstream("/proc/" + process + "/schedstat") >> nanoseconds;
            total += nanoseconds / 1e6;
        }
        return total;
    }

    static inline int trials = 0;

    const bool is_file_;
    const scratch_file file_;
    const std::string schema_ = "trial" + std::to_string(++trials);
    statement_trace trace_;
    const skein::database db_;
    const skein::queue jobs_ = db_.queue("q");
};

void steps(benchmark::State& state, engine_kind engine)
{
    for ([[maybe_unused]] auto turn : state) {
        state.counters["job_us"] = trial(engine).run_jobs(20'000, 0);
        state.counters["step_us"] = trial(engine).run_jobs(2'000, 10) / 10;
        state.counters["ratio"] = state.counters["step_us"] / state.counters["job_us"];
    }
}

void sleepers(benchmark::State& state, engine_kind engine)
{
    trial empty(engine);
    trial crowded(engine);
    crowded.add_sleepers(many);
    std::vector<double> base;
    std::vector<double> beside;
    for (int count = 0; count != claims_before; ++count) {
        benchmark::DoNotOptimize(empty.claim_and_ack() + crowded.claim_and_ack());
    }
    for ([[maybe_unused]] auto turn : state) {
        base.push_back(empty.claim_and_ack());
        beside.push_back(crowded.claim_and_ack());
        state.SetIterationTime(beside.back() / 1e6);
    }
    state.counters["p50_us_base"] = quantile(base, 0.5);
    state.counters["p50_us"] = quantile(beside, 0.5);
    state.counters["ratio"] = quantile(beside, 0.5) / quantile(base, 0.5);
    empty.report_idle_worker(state, "_base");
    crowded.report_idle_worker(state, "");
}

void children(benchmark::State& state, engine_kind engine)
{
    for ([[maybe_unused]] auto turn : state) {
        int base_entries = 0;
        int entries = 0;
        const double base = trial(engine).run_parent(few, base_entries);
        const double large = trial(engine).run_parent(many, entries);
        state.counters["us_per_child_base"] = base;
        state.counters["us_per_child"] = large;
        state.counters["ratio"] = large / base;
        state.counters["entries"] = entries;
        if (base_entries != 2 || entries != 2) {
            state.SkipWithError("the handler of a parent was not called exactly twice");
        }
    }
}

void for_claims(benchmark::internal::Benchmark* benchmark)
{
    benchmark->Iterations(claims)->UseManualTime()->Unit(benchmark::kMicrosecond);
}

void once(benchmark::internal::Benchmark* benchmark)
{
    benchmark->Iterations(1)->Unit(benchmark::kMillisecond);
}

BENCHMARK_CAPTURE(steps, file, engine_kind::sqlite)->Apply(once)->Repetitions(3);
BENCHMARK_CAPTURE(steps, postgres, engine_kind::postgres)->Apply(once)->Repetitions(3);
BENCHMARK_CAPTURE(sleepers, file, engine_kind::sqlite)->Apply(for_claims);
BENCHMARK_CAPTURE(sleepers, postgres, engine_kind::postgres)->Apply(for_claims);
BENCHMARK_CAPTURE(children, file, engine_kind::sqlite)->Apply(once);
BENCHMARK_CAPTURE(children, postgres, engine_kind::postgres)->Apply(once);

} // namespace
