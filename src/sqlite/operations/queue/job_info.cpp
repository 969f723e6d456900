#include "sqlite/operations/queue/job_info.hpp"

#include "backend/headers.hpp"
#include "backend/job.hpp"
#include "core/envelope.hpp"
#include "runtime/time.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/metadata.hpp"
#include "sqlite/sql/queue/states.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/due_times.hpp"

#include <nlohmann/json.hpp>

#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

namespace {

job_state parse_state(std::string_view stored) noexcept
{
    return stored == "pending"      ? job_state::pending
           : stored == "scheduled"  ? job_state::scheduled
           : stored == "processing" ? job_state::processing
                                    : job_state::other;
}

std::optional<clock::wall_time> optional_wall_time(const std::optional<std::int64_t>& seconds)
{
    return seconds.transform(runtime::from_seconds);
}

clock::wall_time shown_time(std::int64_t seconds)
{
    return runtime::from_seconds(seconds);
}

clock::wall_time shown_time(const stored_time& time)
{
    return runtime::from_seconds(time.rounded_up());
}

/// Skips malformed entries, since any program may have written the text.
std::vector<attempt_error> parse_errors(std::string_view text)
{
    std::vector<attempt_error> errors;
    const nlohmann::json entries = nlohmann::json::parse(text, nullptr, false);
    for (const nlohmann::json& entry : entries) {
        try {
            errors.push_back({entry.at("attempt").get<std::int64_t>(),
                              runtime::from_seconds(entry.at("at").get<std::int64_t>()),
                              entry.at("text").get<std::string>()});
        } catch (const nlohmann::json::exception&) {
            continue;
        }
    }
    return errors;
}

/// The members that live, finished and dead jobs have in common. Moves the texts out of `job`.
template <class StoredJob>
job_info common_info(StoredJob& job, job_state state, store::stored_metadata metadata,
                     core::attempt_history history)
{
    job_info info;
    info.id = job.id;
    info.queue = std::move(job.queue);
    info.payload = std::move(job.payload);
    info.kind = core::kind_of(info.payload);
    info.state = state;
    info.priority = job.priority;
    info.run_at = shown_time(job.run_at);
    info.attempts = history.attempts_of(job.attempts);
    info.max_attempts = history.max_attempts_of(job.max_attempts);
    info.lapses = history.lapses;
    info.created_at = shown_time(job.created_at);
    if (metadata.headers) {
        info.headers = backend::read_headers(*metadata.headers);
    }
    if (metadata.errors) {
        info.errors = parse_errors(*metadata.errors);
    }
    info.progress = progress_of(std::move(metadata));
    return info;
}

void add_keys(job_info& info, std::optional<sql::queue::metadata::keys_row> keys)
{
    if (keys) {
        info.unique_key = std::move(keys->unique_key);
        info.concurrency_key = std::move(keys->concurrency_key);
    }
}

} // namespace

job_info make_info(session& db, store::live_job job, core::exact_time now)
{
    const job_state stored_state = parse_state(job.state);
    const bool is_processing = stored_state == job_state::processing;
    const bool is_scheduled = stored_state == job_state::scheduled;
    const core::exact_time due =
        is_scheduled ? store::exact_due_time(db, job.id, job.held_run_at.value_or(job.run_at))
                     : job.run_at;
    const job_state state =
        is_scheduled ? core::to_job_state(
                           store::find_live_state(db, job.id, now).value_or(live_state::scheduled))
                     : stored_state;

    job_info info = common_info(job, state, store::find_job_metadata(db, job.id),
                                store::find_attempt_history(db, job.id, job.attempts));
    add_keys(info, sql::queue::metadata::find_live_keys(db, {.id = job.id}));
    if (state == job_state::held || state == job_state::suspended) {
        const auto reasons =
            sql::queue::held_jobs::find_reasons(db, {.id = job.id, .queue = info.queue}).value();
        info.holds = backend::holds_of(reasons.is_paused, reasons.key, reasons.list);
    }
    if (state == job_state::suspended || job.expires_at == 0) {
        job_wait wait = backend::wait_of(sql::queue::states::find_wait(db, {.id = job.id}).value());
        if (wait.is_over) {
            job.expires_at.reset(); // it only marks the failed dependency
        }
        if (state == job_state::suspended || wait.is_over) {
            info.wait = std::move(wait);
        }
    }
    info.run_at = runtime::from_exact_time(due > now ? due : due.second);
    info.worker = std::move(job.worker_id);
    info.leased_until = optional_wall_time(job.claim_expires_at);
    if (is_processing && job.claim_expires_at && *job.claim_expires_at >= now.second) {
        info.claimed_at = optional_wall_time(job.claimed_at);
    }
    info.expires_at = optional_wall_time(job.expires_at);

    // The cursor takes the stored times, because those above are clamped to the clock's range.
    constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
    const backend::job_cursor cursor{.priority = job.priority,
                                     .time = is_processing ? job.claim_expires_at.value_or(never)
                                                           : job.run_at,
                                     .id = job.id,
                                     .state = stored_state};
    info.cursor = cursor.text();
    return info;
}

job_info make_info(store::finished_job job)
{
    job_info info = common_info(job, job_state::finished,
                                {.headers = std::move(job.headers),
                                 .errors = std::move(job.errors),
                                 .progress = job.progress,
                                 .progress_text = std::move(job.progress_text)},
                                {.uncounted = job.uncounted, .lapses = job.lapses});
    info.finished_at = runtime::from_seconds(job.finished_at);
    const backend::job_cursor cursor{.priority = job.priority,
                                     .time = job.finished_at,
                                     .id = job.id,
                                     .state = job_state::finished};
    info.cursor = cursor.text();
    return info;
}

job_info make_info(session& db, store::dead_job job)
{
    job_info info = common_info(job, job_state::dead, store::find_dead_job_metadata(db, job),
                                store::find_attempt_history(db, job.id, job.attempts));
    add_keys(info, sql::queue::metadata::find_dead_keys(db, {.id = job.id}));
    info.last_error = std::move(job.last_error);
    info.died_at = runtime::from_seconds(job.died_at.second);
    if (auto origin = sql::queue::dead_letters::find_origin(db, {.id = job.id})) {
        info.origin = message_origin{std::move(origin->transport), std::move(origin->group_id)};
    }
    const backend::job_cursor cursor{.priority = job.priority,
                                     .time = job.died_at.second,
                                     .id = job.id,
                                     .fraction = job.died_at.fraction,
                                     .state = job_state::dead};
    info.cursor = cursor.text();
    return info;
}

std::optional<job_info> make_info(session& db, store::found_job job, core::exact_time now)
{
    if (auto* const live = std::get_if<store::live_job>(&job)) {
        return make_info(db, std::move(*live), now);
    }
    if (auto* const finished = std::get_if<store::finished_job>(&job)) {
        return make_info(std::move(*finished));
    }
    if (auto* const dead = std::get_if<store::dead_job>(&job)) {
        return make_info(db, std::move(*dead));
    }
    return std::nullopt;
}

std::optional<job_progress> progress_of(store::stored_metadata metadata)
{
    if (!metadata.progress) {
        return std::nullopt;
    }
    return job_progress{*metadata.progress, std::move(metadata.progress_text)};
}

} // namespace skein::sqlite::operations
