#include "api/inspection/diagnosis.hpp"

#include "api/arguments/common.hpp"
#include "api/inspection/known_kinds.hpp"
#include "api/inspection/outages.hpp"
#include "api/inspection/wording.hpp"
#include "backend/capacity.hpp"
#include "runtime/time.hpp"
#include "text/capacity.hpp"
#include "text/estimates.hpp"
#include "text/workers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace skein::api {

namespace {

// The clocks of two processes may differ by this much without being reported.
constexpr std::chrono::seconds max_clock_lag{5};

constexpr std::uint64_t megabyte = std::uint64_t{1024} * 1024;
constexpr std::uint64_t large_wal_bytes = 128 * megabyte;

class diagnosis {
public:
    diagnosis(const inventory& contents, const check_options& options)
        : inventory_(contents), options_(options)
    {
    }

    std::vector<finding> make()
    {
        for (const auto& [prefix, counts] : inventory_.transports) {
            check_groups(prefix, counts);
            check_messages(prefix, counts);
            if (counts.messages != 0) {
                check_kinds(known_kinds::of_transport(inventory_.workers, prefix),
                            finding_subject::transport, prefix);
            }
        }
        diagnose_queues(inventory_, options_, findings_);
        for (const auto& [name, counts] : inventory_.queues) {
            if (counts.live() != 0) {
                check_kinds(known_kinds::of_queue(inventory_.workers, name), finding_subject::queue,
                            name);
            }
        }
        for (const auto& [name, usage] : inventory_.bounded_queues) {
            check_capacity(name, usage);
        }
        for (const queue_waits& waits : inventory_.waits) {
            check_waits(waits);
        }
        for (const auto& [topic, stream] : inventory_.streams) {
            check_consumers(topic, stream);
        }
        check_schedules();
        check_workers();
        diagnose_handlers(inventory_, options_, findings_);
        sort_worst_first(findings_);
        return std::move(findings_);
    }

private:
    [[nodiscard]] duration age_of(clock::wall_time time) const
    {
        return runtime::time_between(time, inventory_.at);
    }

    void check_groups(const std::string& prefix, const transport_counts& counts)
    {
        const std::string transport = "the transport " + in_quotes(prefix);
        if (counts.orphans != 0) {
            findings_.push_back(
                {finding_kind::orphaned_groups, log_level::warning,
                 "claims cannot find " + text::at_least(counts.is_estimated) +
                     counted(counts.orphans, "group") + " of " + transport +
                     ", because rows are missing from its table of groups",
                 "repair the transport, unless another program is publishing right now",
                 finding_subject::transport, prefix});
        }
        check_failing_message(prefix);
        if (counts.parked != 0) { // only a note, since every retry parks its group for a while
            findings_.push_back({finding_kind::parked_groups, log_level::info,
                                 transport + " has " + text::about(counts.is_estimated) +
                                     counted(counts.parked, "parked group"),
                                 "if one stays parked, show the group to read its error, then fix "
                                 "the cause or skip the message",
                                 finding_subject::transport, prefix});
        }
        if (counts.ghosts != 0) {
            findings_.push_back(
                {finding_kind::empty_groups, log_level::info,
                 transport + " has " + text::at_least(counts.is_estimated) +
                     counted(counts.ghosts, "group") + " without messages",
                 "no action is needed, because claims remove them; a repair removes them at once",
                 finding_subject::transport, prefix});
        }
    }

    void check_failing_message(const std::string& prefix)
    {
        const message_vitals vitals = text::transport_vitals(inventory_, prefix);
        const duration age = age_of(vitals.failing_since.value_or(inventory_.at));
        if (const log_level level = severity_of(age, options_.max_job_age);
            level != log_level::info) {
            findings_.push_back(
                {finding_kind::failing_message, level,
                 "in the transport " + in_quotes(prefix) + ", a message that was published " +
                     format_duration(age) + " ago has failed, and blocks the group " +
                     in_quotes(vitals.failing_group),
                 "show the group to read its error, then fix the cause or skip the message",
                 finding_subject::transport, prefix});
        }
    }

    /// Messages without an age may have just arrived, so they only get a note.
    void check_messages(const std::string& prefix, const transport_counts& counts)
    {
        const std::optional<clock::wall_time> since =
            text::transport_vitals(inventory_, prefix).waiting_since;
        const duration age = age_of(since.value_or(inventory_.at));
        const log_level level = severity_of(age, options_.max_job_age);
        const text::worker_capacity capacity = text::transport_capacity(inventory_.workers, prefix);
        const std::string transport = "the transport " + in_quotes(prefix);
        const std::string backlog =
            text::about(counts.is_estimated) + counted(counts.waiting, "message") +
            (since ? ": the oldest has waited for " + format_duration(age) : " of unknown age");
        const bool is_idle = capacity.workers == 0 && counts.in_flight == 0 &&
                             counts.groups > counts.parked + counts.orphans &&
                             (!since || age > options_.max_job_age / error_factor);
        if (is_idle && has_had_worker(inventory_, finding_subject::transport, prefix)) {
            findings_.push_back({finding_kind::no_worker,
                                 since ? std::max(level, log_level::warning) : log_level::info,
                                 "nobody works on " + transport + ", which has " + backlog,
                                 "start a worker for the transport", finding_subject::transport,
                                 prefix});
        } else if (is_idle) { // a script may be between two messages
            findings_.push_back({finding_kind::backlog, level,
                                 transport + " has no registered worker, and " + backlog,
                                 unregistered_advice, finding_subject::transport, prefix});
        } else if (const auto outage =
                       find_outage(inventory_.workers, finding_subject::transport, prefix);
                   outage && counts.waiting != 0) {
            findings_.push_back({finding_kind::backlog, level,
                                 transport + " has a backlog of " + backlog + "; " + *outage,
                                 outage_advice, finding_subject::transport, prefix});
        } else if (level != log_level::info) {
            findings_.push_back({finding_kind::backlog, level,
                                 transport + " has a backlog of " + backlog,
                                 "see whether the group " + in_quotes(counts.oldest_waiting_group) +
                                     " is parked or slow, or has no worker for its routing key; "
                                     "otherwise add workers",
                                 finding_subject::transport, prefix});
        }
    }

    /// A queue counts as full if it has no room for one more job of its average size.
    void check_capacity(const std::string& name, const queue_usage& usage)
    {
        const queue_settings settings =
            text::find_named(inventory_.configured_queues, name).value_or(queue_settings());
        const std::int64_t average_bytes = usage.bytes / std::max<std::int64_t>(usage.jobs, 1);
        const std::string queue = "the queue " + in_quotes(name);
        const core::job_load load{usage.jobs, usage.bytes};
        if (!backend::capacity_of(settings).holds(load + core::job_load{1, average_bytes})) {
            constexpr std::array effects{"its producers wait", "it refuses new jobs",
                                         "it drops its oldest jobs"};
            findings_.push_back({finding_kind::queue_full, log_level::warning,
                                 queue + " is full, with " +
                                     text::load_in_words(usage.jobs, usage.bytes) + ", so " +
                                     effects.at(static_cast<std::size_t>(settings.when_full)),
                                 settings.when_full == overflow_policy::wait
                                     ? "add workers or raise its capacity, and make sure that its "
                                       "own handlers do not wait for room in it"
                                     : "add workers or raise its capacity",
                                 finding_subject::queue, name});
        }
    }

    /// Only a wait that may never end gets a warning. A wait with a time limit ends by itself, and
    /// an awaited job that is stuck has its own finding.
    void check_waits(const queue_waits& waits)
    {
        const bool is_for_signal = waits.kind == step_kind::signal;
        const bool is_endless = is_for_signal ? !waits.has_deadline : waits.is_deadlocked;
        const duration age = std::max(age_of(waits.since), duration::zero());
        const std::string subject = is_for_signal ? "the signal " + in_quotes(waits.signal)
                                                  : "job " + std::to_string(waits.awaited_job);
        findings_.push_back(
            {finding_kind::waiting_jobs,
             is_endless && is_neglected(age, options_) ? log_level::warning : log_level::info,
             "in the queue " + in_quotes(waits.queue) + ", " + text::at_least(waits.is_partial) +
                 counted(waits.count, "job") + (waits.count == 1 ? " waits for " : " wait for ") +
                 (is_for_signal ? "a signal" : "other jobs") + ": job " +
                 std::to_string(waits.oldest_job) + " has waited for " + subject + " for " +
                 format_duration(age) + (waits.is_deadlocked ? ", in a deadlock" : ""),
             is_for_signal ? "if that is too long, send the signal with its value, end the wait, "
                             "or cancel the job"
                           : "if that is too long, ask why the awaited job has not ended",
             finding_subject::queue, waits.queue, waits.oldest_job});
    }

    void check_kinds(const known_kinds& known, finding_subject subject, const std::string& name)
    {
        const std::string source =
            (subject == finding_subject::queue ? "the queue " : "the transport ") + in_quotes(name);
        for (const std::string& kind : known.missing()) {
            findings_.push_back(
                {finding_kind::unknown_kind, log_level::warning,
                 "no live worker of " + source + " knows the kind " + in_quotes(kind),
                 unknown_kind_advice, subject, name});
        }
    }

    void check_consumers(const std::string& topic, const stream_inventory& stream)
    {
        for (const auto& [consumer, backlog] : stream.backlogs) {
            const log_level level = severity_of(duration(backlog.age), options_.max_consumer_lag);
            if (level != log_level::info) {
                findings_.push_back({finding_kind::consumer_lag, level,
                                     "the consumer " + in_quotes(consumer) + " is " +
                                         format_duration(backlog.age) + " behind the stream " +
                                         in_quotes(topic),
                                     "start the consumer, or forget it if it is no longer used",
                                     finding_subject::stream, topic});
            }
        }
    }

    void check_schedules()
    {
        const bool has_full_queue =
            std::ranges::count(findings_, finding_kind::queue_full, &finding::kind) != 0;
        const std::string advice =
            std::string(has_full_queue ? "make room if its queue is full; otherwise " : "") +
            "run a scheduler, or pause the schedule";
        for (const auto& [name, due_at] : inventory_.overdue_schedules) {
            const log_level level = severity_of(age_of(due_at), options_.max_schedule_delay);
            if (level != log_level::info) {
                findings_.push_back({finding_kind::overdue_schedule, level,
                                     "the schedule " + in_quotes(name) + " is overdue by " +
                                         format_duration(age_of(due_at)),
                                     advice, finding_subject::schedule, name});
            }
        }
    }

    /// A dead worker is only a note. If nobody replaces it, its queue gets a warning.
    void check_workers()
    {
        for (const worker_info& worker : inventory_.workers) {
            if (!worker.is_alive) {
                findings_.push_back({finding_kind::dead_worker, log_level::info,
                                     "the worker " + in_quotes(worker.name) +
                                         " has not reported for " +
                                         format_duration(age_of(worker.last_heartbeat)),
                                     "find out whether its process has crashed or hangs",
                                     finding_subject::worker, worker.name});
            } else if (!worker.hung_handlers.empty()) {
                findings_.push_back(
                    {finding_kind::hung_handler, log_level::warning,
                     "the worker " + in_quotes(worker.name) +
                         " has handlers that keep running after their cancellation: " +
                         runtime::in_one_line(text::hung_handlers_of(worker)),
                     hung_handler_advice, finding_subject::worker, worker.name});
            }
        }
    }

    const inventory& inventory_;
    const check_options& options_;
    std::vector<finding> findings_;
};

/// Returns a sentence to append to some advice; empty if nothing is stored.
std::string name_largest_payloads(const inventory& contents)
{
    std::pair<std::uint64_t, std::string> largest;
    for (const auto& [name, vitals] : contents.queue_vitals) {
        largest = std::max(largest, std::pair(vitals.payload_bytes, "queue " + in_quotes(name)));
    }
    for (const auto& [prefix, vitals] : contents.transport_vitals) {
        largest =
            std::max(largest, std::pair(vitals.payload_bytes, "transport " + in_quotes(prefix)));
    }
    return largest.first == 0 ? ""
                              : ". The " + largest.second + " is the largest, with about " +
                                    text::size_in_words(largest.first) + " of payloads";
}

} // namespace

void require_thresholds(const check_options& options)
{
    constexpr auto accepted = arguments::accepted_length::zero_or_more;
    arguments::checked_length("max_job_age", options.max_job_age, accepted);
    arguments::checked_length("max_consumer_lag", options.max_consumer_lag, accepted);
    arguments::checked_length("max_schedule_delay", options.max_schedule_delay, accepted);
}

bool has_had_worker(const inventory& contents, finding_subject subject, const std::string& name)
{
    const auto& totals =
        subject == finding_subject::transport ? contents.transport_totals : contents.queue_totals;
    const std::optional<work_totals> work = text::find_named(totals, name);
    const bool is_all_unregistered =
        work && work->unregistered != 0 &&
        work->unregistered >= work->finished + work->retried + work->dead;
    return (work && !is_all_unregistered) ||
           std::ranges::any_of(contents.workers, [&](const worker_info& worker) {
               return serves(worker, subject, name);
           });
}

void diagnose_storage(const inventory& contents, std::vector<finding>& findings)
{
    for (finding& problem : findings) {
        if (problem.kind == finding_kind::low_disk || problem.kind == finding_kind::disk_full) {
            problem.advice += name_largest_payloads(contents);
        }
    }
    const duration clock_lag =
        runtime::time_between(contents.at, contents.newest.value_or(contents.at));
    if (clock_lag > max_clock_lag) {
        findings.push_back(
            {finding_kind::wrong_clock, log_level::warning,
             "the clock is " + format_duration(clock_lag) +
                 " behind the newest job, event or notification",
             "set the clock, and keep it right with NTP: leases and delays depend on it"});
    }
    if (contents.log_size > large_wal_bytes) {
        findings.push_back({finding_kind::large_log, log_level::warning,
                            "the write-ahead log has grown to " +
                                std::to_string(contents.log_size / megabyte) + " MB",
                            "end the transaction that some program keeps open, even if it only "
                            "reads. A tool that replicates the log, such as Litestream, does that "
                            "on purpose: make sure that it keeps up"});
    }
}

void sort_worst_first(std::vector<finding>& findings)
{
    std::ranges::stable_sort(findings, std::greater(), &finding::level);
}

} // namespace skein::api

namespace skein::inline v1_0 {

std::vector<finding> diagnose(const inventory& contents, const check_options& options)
{
    api::require_thresholds(options);
    return api::diagnosis(contents, options).make();
}

} // namespace skein::inline v1_0
