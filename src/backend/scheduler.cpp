#include "backend/scheduler.hpp"

#include "backend/headers.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <skein/log.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <ranges>
#include <utility>

namespace skein::backend {

namespace {

std::optional<clock::wall_time> to_public(const std::optional<std::int64_t>& seconds)
{
    return seconds.transform(runtime::from_seconds);
}

void copy_job_options(schedule& result, core::job_options jobs)
{
    if (jobs.unique) {
        using enum core::on_conflict;
        const core::on_conflict conflict = jobs.unique->on_conflict;
        result.unique_key = std::move(jobs.unique->key);
        result.unique_holds_while_running = jobs.unique->while_running;
        if (jobs.unique->period) {
            result.unique_period = std::chrono::seconds(*jobs.unique->period);
        }
        result.unique_replaces_payload =
            conflict == replace_payload || conflict == replace_and_move;
        result.unique_moves_due_time = conflict == move_due_time || conflict == replace_and_move;
    }
    if (jobs.limit) {
        result.concurrency_key = std::move(jobs.limit->key);
        result.concurrency_limit = jobs.limit->max_concurrent;
    }
    if (jobs.headers) {
        result.headers = backend::read_headers(*jobs.headers);
    }
}

constexpr std::chrono::seconds min_pause{1};
constexpr std::chrono::seconds max_pause{60};

/// Further refusals in the same tick are only counted in the log.
constexpr int max_logged_refusals = 5;

std::string next_try_text(const tick_backoff& pause)
{
    return "; the next try is in " + std::to_string(pause.length.count()) + " s";
}

} // namespace

schedule to_public_schedule(core::schedule stored)
{
    schedule result;
    result.name = std::move(stored.name);
    result.queue = std::move(stored.queue);
    result.expression = std::move(stored.expression);
    result.payload = std::move(stored.payload);
    result.priority = stored.priority;
    if (stored.expires_in) {
        result.expires_in = std::chrono::seconds(*stored.expires_in);
    }
    result.max_attempts = stored.max_attempts;
    result.is_paused = !stored.is_enabled;
    result.next_at = to_public(stored.next_fire_at);
    result.ends_at = to_public(stored.ends_at);
    result.runs_left = stored.runs_left;
    result.missed = stored.missed;
    if (result.missed == missed_occurrences::skip) {
        result.grace = std::chrono::seconds(stored.grace);
    }
    result.skips_overlap = stored.overlap == overlap_policy::skip;
    copy_job_options(result, std::move(stored.jobs));
    return result;
}

tick_failures::tick_failures(std::shared_ptr<const runtime::engine> engine,
                             std::optional<tick_backoff> last)
    : engine_(std::move(engine)), last_(last)
{
}

bool tick_failures::is_pausing() const noexcept
{
    return last_ && engine_->steady_now() < last_->until;
}

std::optional<tick_backoff>
tick_failures::after_refusals(const std::vector<core::schedule_refusal>& refusals,
                              const std::vector<core::waiting_schedule>& waiting, std::int64_t due,
                              const std::function<void(const std::string&)>& warn) const
{
    if (refusals.empty() && waiting.empty()) {
        return std::nullopt;
    }
    tick_backoff pause = is_pausing() ? *last_ : longer_pause();
    if (std::ranges::any_of(waiting, &core::waiting_schedule::has_advanced)) {
        pause = {.length = min_pause, .until = engine_->steady_now() + min_pause};
    }
    pause.tried = due;
    pause.refused = std::ssize(refusals) + std::ssize(waiting);
    if (is_pausing()) {
        return pause;
    }
    const std::string end = next_try_text(pause);
    for (const core::schedule_refusal& refusal : refusals | std::views::take(max_logged_refusals)) {
        warn(runtime::in_one_line(core::describe_schedule(refusal.name) +
                                  " is not served: " + refusal.reason + end));
    }
    if (std::ssize(refusals) > max_logged_refusals) {
        warn(std::to_string(std::ssize(refusals) - max_logged_refusals) +
             " more schedules are not served" + end);
    }
    if (!waiting.empty() && pause.length == max_pause) { // a short wait is ordinary back-pressure
        warn(runtime::in_one_line("schedules wait, because the queue '" + waiting.front().queue +
                                  "' is full" + end));
    }
    return pause;
}

tick_backoff tick_failures::after_failure(const std::exception_ptr& failure) const noexcept
{
    const tick_backoff pause = longer_pause();
    try {
        engine_->log(log_level::warning, "schedules are not served: " +
                                             runtime::one_line_of(failure) + next_try_text(pause));
    } catch (...) { // NOLINT(bugprone-empty-catch): the pause matters more than the log line
    }
    return pause;
}

tick_backoff tick_failures::longer_pause() const noexcept
{
    const std::chrono::seconds last = last_ ? last_->length : std::chrono::seconds{0};
    const auto length = std::clamp(last * 2, min_pause, max_pause);
    return {.length = length, .until = engine_->steady_now() + length};
}

} // namespace skein::backend
