// The findings about jobs that are stuck, dropped or dead.

#include "api/inspection/diagnosis.hpp"
#include "api/inspection/outages.hpp"
#include "api/inspection/wording.hpp"
#include "text/capacity.hpp"
#include "text/estimates.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

/// Names the setting that limits a queue's throughput, so that more workers would not help.
std::optional<std::string> find_binding_setting(const queue_settings& settings,
                                                const queue_counts& counts,
                                                const text::worker_capacity& capacity)
{
    if (settings.concurrency && std::cmp_greater_equal(counts.processing, *settings.concurrency)) {
        return "its limit of " + std::to_string(*settings.concurrency);
    }
    if (settings.rate && (capacity.workers == 0 || capacity.busy_slots < capacity.slots)) {
        return "its rate of " + text::rate_in_words(*settings.rate);
    }
    return std::nullopt;
}

std::string oldest_wait(duration age)
{
    return ": a job has waited for " + format_duration(age);
}

class queue_diagnosis {
public:
    queue_diagnosis(const inventory& contents, const std::string& name,
                    const check_options& options, std::vector<finding>& findings)
        : inventory_(contents), options_(options), findings_(findings), name_(name),
          queue_("the queue " + in_quotes(name)), counts_(contents.queues.at(name)),
          vitals_(text::queue_vitals(contents, name)),
          capacity_(text::queue_capacity(contents.workers, name))
    {
    }

    void run()
    {
        if (inventory_.paused_queues.contains(name_)) {
            check_pause();
        } else {
            check_lapses();
            check_due_jobs();
            check_held_jobs();
            check_paused_key();
        }
        check_drops();
        check_dead_letters();
    }

private:
    [[nodiscard]] duration age_of(std::optional<clock::wall_time> time) const
    {
        return age_in(inventory_, time);
    }

    [[nodiscard]] bool is_too_old(std::optional<clock::wall_time> time) const
    {
        return age_of(time) > options_.max_job_age;
    }

    void add(finding_kind kind, log_level level, std::string what, std::string advice,
             std::optional<std::int64_t> job = std::nullopt)
    {
        findings_.push_back(
            {kind, level, std::move(what), std::move(advice), finding_subject::queue, name_, job});
    }

    /// A pause is intended, so it gets a warning only when a backlog would be an error.
    void check_pause()
    {
        if (const auto rates = text::find_named(inventory_.former_key_rates, name_)) {
            add(finding_kind::paused, log_level::error, paused_by_upgrade(queue_, *rates),
                former_key_rates_advice);
            return;
        }
        const std::size_t waiting = counts_.live() - counts_.processing + counts_.lapsed;
        if (waiting == 0) {
            return;
        }
        const duration age =
            std::max({age_of(vitals_.paused_due_since), age_of(text::oldest_due(inventory_, name_)),
                      age_of(vitals_.lapsed_since), age_of(vitals_.resumable_since)});
        const bool is_forgotten = severity_of(age, options_.max_job_age) == log_level::error;
        add(finding_kind::paused, is_forgotten ? log_level::warning : log_level::info,
            queue_ + " is paused, with " + text::about(counts_.estimated.live()) +
                counted(waiting, "job") + " in it" + (is_forgotten ? oldest_wait(age) : ""),
            "resume it when its jobs may run again");
    }

    void check_lapses()
    {
        if (counts_.lapsed != 0 && (capacity_.workers == 0 || is_too_old(vitals_.lapsed_since))) {
            add(finding_kind::lapsed_leases, log_level::warning,
                "in " + queue_ + ", the lease of " + text::about(counts_.estimated.processing) +
                    counted(counts_.lapsed, "job") + " has lapsed, and no worker takes over",
                "start a worker for the queue");
        }
    }

    /// A script need not register, and has no lease between two jobs. So only a queue that
    /// registered workers have served can be known to have none now. A worker that waits for a
    /// permit has no lease, so held jobs count only after all of `max_job_age`.
    void check_due_jobs()
    {
        const duration age = age_of(counts_.oldest_ready);
        const duration unclaimed_age = std::max(
            {age, age_of(vitals_.resumable_since),
             is_too_old(vitals_.held_since) ? age_of(vitals_.held_since) : duration::zero()});
        const log_level level = severity_of(age, options_.max_job_age);
        const auto outage = find_outage(inventory_.workers, finding_subject::queue, name_);
        const bool is_idle = capacity_.workers == 0 && counts_.processing == counts_.lapsed &&
                             unclaimed_age > options_.max_job_age / error_factor;
        if (is_idle && has_had_worker(inventory_, finding_subject::queue, name_)) {
            add(finding_kind::no_worker,
                std::max(severity_of(unclaimed_age, options_.max_job_age), log_level::warning),
                "nobody works on " + queue_ + oldest_wait(unclaimed_age),
                "start a worker for the queue");
        } else if (is_idle) {
            check_unregistered(unclaimed_age);
        } else if (outage && counts_.pending != 0) {
            add(finding_kind::backlog, level,
                queue_ + " has a backlog" + oldest_wait(age) + "; " + *outage, outage_advice);
        } else if (level != log_level::info) {
            check_backlog(level, age);
        }
    }

    void check_unregistered(duration age)
    {
        const log_level level = severity_of(age, options_.max_job_age);
        const bool is_paced = stored_settings().rate.has_value();
        add(is_paced ? finding_kind::limited_backlog : finding_kind::backlog,
            is_paced ? std::min(level, log_level::warning) : level,
            queue_ + " has a backlog, and no registered worker" + oldest_wait(age),
            unregistered_advice);
    }

    [[nodiscard]] queue_settings stored_settings() const
    {
        return text::find_named(inventory_.configured_queues, name_).value_or(queue_settings());
    }

    /// A backlog behind a setting may be intended, so it is never an error.
    void check_backlog(log_level level, duration age)
    {
        const std::optional<std::string> setting =
            find_binding_setting(stored_settings(), counts_, capacity_);
        const std::string backlog = queue_ + " has a backlog of " +
                                    text::about(counts_.estimated.pending) +
                                    counted(counts_.pending, "job");
        // A job that its key has just released looks as old as the jobs that the key still holds.
        // If it has a free slot, the key is the cause, which `check_held_jobs` reports.
        const bool is_due_to_hold = is_too_old(vitals_.held_since) &&
                                    capacity_.busy_slots + counts_.pending <= capacity_.slots;
        if (setting) {
            add(finding_kind::limited_backlog, log_level::warning,
                backlog + " behind " + *setting + oldest_wait(age),
                "raise that setting if the jobs must not wait so long");
        } else if (!is_due_to_hold) {
            const std::string workers =
                capacity_.workers == 0 ? "" : " (" + format_capacity(capacity_) + ')';
            add(finding_kind::backlog, level, backlog + oldest_wait(age) + workers,
                "add workers or slots, or find out why its jobs are slow");
        }
    }

    void check_held_jobs()
    {
        if (!is_too_old(vitals_.held_since)) {
            return;
        }
        const bool is_key = vitals_.hold.reason == hold_reason::concurrency_key;
        add(finding_kind::limited_backlog, log_level::warning,
            queue_ + " has " + text::about(counts_.estimated.held) +
                counted(counts_.held, "held job") + ": job " + std::to_string(vitals_.held_job) +
                " has waited for " + format_duration(age_of(vitals_.held_since)) +
                (is_key ? " behind the concurrency key " : " behind the rate limit ") +
                in_quotes(vitals_.hold.name),
            is_key ? "raise the limit or the rate of that key if its jobs must not wait so long"
                   : "start workers with a higher rate if the jobs must not wait so long",
            vitals_.held_job);
    }

    /// Like the pause of a queue, this gets a warning only when it seems to be forgotten.
    void check_paused_key()
    {
        if (!vitals_.key_paused_since) {
            return;
        }
        const duration age = age_of(vitals_.key_paused_since);
        const bool is_forgotten = severity_of(age, options_.max_job_age) == log_level::error;
        add(finding_kind::limited_backlog, is_forgotten ? log_level::warning : log_level::info,
            "in " + queue_ + ", the concurrency key " + in_quotes(vitals_.hold.name) +
                " is paused by a limit of 0" + (is_forgotten ? oldest_wait(age) : ""),
            "lift that limit when the jobs of the key may run again", vitals_.held_job);
    }

    /// A burst can fill a queue and drain between two checks, so the warning outlasts it.
    void check_drops()
    {
        const queue_usage usage =
            text::find_named(inventory_.bounded_queues, name_).value_or(queue_usage());
        if (usage.dropped_jobs == 0 && usage.dropped_dead_letters == 0) {
            return;
        }
        const bool is_recent = vitals_.dropped_at && std::chrono::abs(age_of(vitals_.dropped_at)) <=
                                                         std::chrono::hours{1};
        add(finding_kind::dropped_jobs, is_recent ? log_level::warning : log_level::info,
            queue_ + " has dropped " + text::drops_in_words(usage) +
                (is_recent ? ", some within the last hour" : ""),
            std::string("raise its capacity if it must keep more") +
                (is_recent ? "; this warning ends an hour after the last drop" : ""));
    }

    void check_dead_letters()
    {
        if (counts_.dead == 0) {
            return;
        }
        const duration age = age_of(vitals_.dead_since);
        const bool is_old = is_neglected(age, options_);
        const log_level level = severity_of(static_cast<double>(counts_.dead),
                                            static_cast<double>(options_.max_dead_letters));
        findings_.push_back(
            {finding_kind::dead_letters, is_old ? std::max(level, log_level::warning) : level,
             text::about(counts_.estimated.dead) + counted(counts_.dead, "dead letter") + " in " +
                 queue_ + (is_old ? ": the oldest died " + format_duration(age) + " ago" : ""),
             "read their errors, then redrive or remove them", finding_subject::dead_letters,
             name_});
        if (vitals_.expired_job) {
            findings_.push_back(
                {finding_kind::expired_jobs, log_level::warning,
                 "in " + queue_ + ", job " + std::to_string(*vitals_.expired_job) +
                     " has expired within the last hour",
                 "redrive or remove it, and add workers or give such jobs more time",
                 finding_subject::dead_letters, name_, vitals_.expired_job});
        }
    }

    const inventory& inventory_;
    const check_options& options_;
    std::vector<finding>& findings_;
    const std::string& name_;
    std::string queue_; ///< as a sentence names it
    const queue_counts& counts_;
    job_vitals vitals_;
    text::worker_capacity capacity_;
};

} // namespace

void diagnose_queues(const inventory& contents, const check_options& options,
                     std::vector<finding>& findings)
{
    for (const auto& [name, counts] : contents.queues) {
        queue_diagnosis(contents, name, options, findings).run();
    }
}

} // namespace skein::api
