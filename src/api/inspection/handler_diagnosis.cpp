// The findings about jobs and messages whose handlers hang, crash or have changed.

#include "api/inspection/diagnosis.hpp"
#include "api/inspection/wait_reasons.hpp"
#include "api/inspection/wording.hpp"
#include "core/format.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

/// A queue or a transport.
using work_source = std::pair<finding_subject, std::string>;

/// The start times of dead workers, keyed by the time of their last report.
using worker_lives = std::multimap<clock::wall_time, clock::wall_time>;

/// Counts the workers that each started after the previous one's last report. Those that died
/// together, for example with their host, count once.
std::size_t count_successive_deaths(const worker_lives& lives)
{
    std::size_t count = 0;
    clock::wall_time last_death = clock::wall_time::min();
    for (const auto& [death, start] : lives) {
        if (start > last_death) {
            ++count;
            last_death = death;
        }
    }
    return count;
}

class handler_diagnosis {
public:
    handler_diagnosis(const inventory& contents, const check_options& options,
                      std::vector<finding>& findings)
        : inventory_(contents), options_(options), findings_(findings)
    {
    }

    void run()
    {
        for (const auto& [name, vitals] : inventory_.queue_vitals) {
            check_running({finding_subject::queue, name},
                          "job " + std::to_string(vitals.running_job), vitals.running_since);
            check_crashes(name, vitals);
        }
        for (const auto& [prefix, vitals] : inventory_.transport_vitals) {
            check_running({finding_subject::transport, prefix},
                          "a message of the group " + in_quotes(vitals.running_group),
                          vitals.running_since);
        }
        check_deaths();
        for (const out_of_order_jobs& jobs : inventory_.out_of_order) {
            warn(finding_kind::out_of_order, {finding_subject::queue, jobs.queue},
                 "a handler does not keep the order of the stored steps of " +
                     counted(jobs.count, "job") + ", the first of which is job " +
                     std::to_string(jobs.first_job),
                 out_of_order_advice, jobs.first_job);
        }
    }

private:
    void warn(finding_kind kind, const work_source& source, const std::string& what,
              const char* advice, std::optional<std::int64_t> job = std::nullopt)
    {
        const auto& [subject, name] = source;
        const std::string place =
            subject == finding_subject::transport ? "in the transport " : "in the queue ";
        findings_.push_back({kind, log_level::warning, place + in_quotes(name) + ", " + what,
                             advice, subject, name, job});
    }

    /// Work that always takes hours must not be reported, so the limit follows its average.
    [[nodiscard]] duration longest_usual_run(const work_source& source) const
    {
        constexpr duration least = std::chrono::minutes{15};
        const auto& totals = source.first == finding_subject::queue ? inventory_.queue_totals
                                                                    : inventory_.transport_totals;
        const duration_histogram runs =
            text::find_named(totals, source.second).value_or(work_totals()).running;
        const auto count = std::accumulate(runs.counts.begin(), runs.counts.end(), std::int64_t{0});
        const duration average = runs.sum / std::max(static_cast<double>(count), 1.0);
        return std::max({least, options_.max_job_age, 10.0 * average});
    }

    void check_running(const work_source& source, const std::string& work,
                       const std::optional<clock::wall_time>& since)
    {
        const duration length = runtime::time_between(since.value_or(inventory_.at), inventory_.at);
        if (length > longest_usual_run(source)) {
            warn(finding_kind::long_running, source,
                 work + " has been running for " + format_duration(length),
                 "if its handler hangs, stop it or restart its worker, and give the handler a time "
                 "limit");
        }
    }

    /// One lost lease says nothing about a job, since any worker can be killed.
    void check_crashes(const std::string& name, const job_vitals& vitals)
    {
        if (vitals.most_lapses > 1) {
            warn(finding_kind::crashing_job, {finding_subject::queue, name},
                 core::format("job {} has lost its worker {} times", vitals.lapsing_job,
                              vitals.most_lapses),
                 "read the logs of the workers, and cancel the job if it crashes them",
                 vitals.lapsing_job);
        }
        if (vitals.crashed_job) {
            warn(finding_kind::crashing_job, {finding_subject::dead_letters, name},
                 "job " + std::to_string(*vitals.crashed_job) +
                     " is a dead letter because its worker died or lost its lease",
                 "find out whether it crashes its workers, then redrive or remove it",
                 vitals.crashed_job);
        }
    }

    /// Reports workers that die one after another. Messages do not count their lost leases, so this
    /// is the only sign of a poison message.
    void check_deaths()
    {
        constexpr std::size_t suspicious_deaths = 3;
        std::map<work_source, worker_lives> dead;
        for (const worker_info& worker : inventory_.workers) {
            if (worker.is_alive) {
                continue;
            }
            const std::pair life(worker.last_heartbeat, worker.started_at);
            for (const std::string& name : worker.queues) {
                dead[{finding_subject::queue, name}].insert(life);
            }
            if (worker.transport) {
                dead[{finding_subject::transport, *worker.transport}].insert(life);
            }
        }
        for (const auto& [source, lives] : dead) {
            if (const std::size_t count = count_successive_deaths(lives);
                count >= suspicious_deaths) {
                warn(finding_kind::crashing_workers, source,
                     counted(count, "worker") + " have died one after the other in the last hour",
                     "read their logs: one job or message may crash them all");
            }
        }
    }

    const inventory& inventory_;
    const check_options& options_;
    std::vector<finding>& findings_;
};

} // namespace

void diagnose_handlers(const inventory& contents, const check_options& options,
                       std::vector<finding>& findings)
{
    handler_diagnosis(contents, options, findings).run();
}

} // namespace skein::api
