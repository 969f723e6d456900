#include "core/capacity.hpp"
#include "core/job.hpp"
#include "core/workflow.hpp"
#include "text/format.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/job_explanation.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>
#include <skein/job_keys.hpp>
#include <skein/log.hpp>
#include <skein/queue_settings.hpp>

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace skein::inline v1_0 {

std::string to_string(job_state state)
{
    return std::string(core::text_of(state));
}

std::string to_string(live_state state)
{
    return to_string(core::to_job_state(state));
}

std::string to_string(job_outcome outcome)
{
    return std::string(text::name_of(outcome));
}

std::string to_string(hold_reason reason)
{
    constexpr std::array<std::string_view, 3> names{"pause", "concurrency_key", "rate_limit"};
    return std::string(names.at(static_cast<std::size_t>(reason)));
}

std::string to_string(enqueue_outcome outcome)
{
    constexpr std::array<std::string_view, 4> names{"created", "changed", "skipped", "dropped"};
    return std::string(names.at(static_cast<std::size_t>(outcome)));
}

std::string to_string(reason_kind kind)
{
    constexpr std::array names{"running",       "not_due",      "given_back",     "sleeping",
                               "awaits_signal", "awaits_jobs",  "rate_limited",   "paused",
                               "key_full",      "key_paused",   "queue_at_limit", "no_worker",
                               "unknown_kind",  "out_of_order", "unavailable",    "disk_full",
                               "queued",        "lease_lapsed", "crash_suspect",  "expired",
                               "dead",          "ended",        "unknown"};
    static_assert(names.size() == static_cast<std::size_t>(reason_kind::unknown) + 1);
    return names.at(static_cast<std::size_t>(kind));
}

std::string to_string(finding_kind kind)
{
    constexpr std::array names{"no_worker",        "backlog",       "limited_backlog",
                               "long_running",     "crashing_job",  "crashing_workers",
                               "lapsed_leases",    "unknown_kind",  "out_of_order",
                               "paused",           "queue_full",    "dropped_jobs",
                               "expired_jobs",     "waiting_jobs",  "dead_letters",
                               "failing_message",  "parked_groups", "orphaned_groups",
                               "empty_groups",     "consumer_lag",  "overdue_schedule",
                               "dead_worker",      "hung_handler",  "low_disk",
                               "disk_full",        "damage",        "unchecked",
                               "large_log",        "free_pages",    "wrong_clock",
                               "unsafe_location",  "sqlite_bug",    "altered_index",
                               "older_program",    "unknown_state", "open_transaction",
                               "ambiguous_schema", "no_tables",     "missing_jobs",
                               "unsafe_wrapper",   "locked"};
    static_assert(names.size() == static_cast<std::size_t>(finding_kind::locked) + 1);
    return names.at(static_cast<std::size_t>(kind));
}

std::string to_string(step_kind kind)
{
    return std::string(core::text_of(kind));
}

std::string to_string(overflow_policy policy)
{
    return std::string(core::text_of(policy));
}

std::string to_string(log_level level)
{
    // The command and the dashboard label a finding of the lowest level "note".
    return std::string(level == log_level::info ? "info" : text::name_of(level));
}

} // namespace skein::inline v1_0
