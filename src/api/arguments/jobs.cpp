#include "api/arguments/jobs.hpp"

#include "api/arguments/common.hpp"
#include "backend/headers.hpp"
#include "core/json.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>
#include <vector>

namespace skein::arguments {

namespace {

using optional_text = std::optional<std::string_view>;
using action_kind = backend::job_action::kind;

/// When a job is due, in the form that engines take. It has a delay or a moment, or neither.
struct stored_due_time {
    std::optional<core::exact_length> delay;
    std::optional<core::exact_time> run_at;
};

stored_due_time checked_due_time(const std::optional<due_time>& due)
{
    stored_due_time stored;
    if (!due) {
        return stored;
    }
    if (const auto* const delay = std::get_if<duration>(&*due)) {
        stored.delay =
            core::length_of_seconds(checked_length("due", *delay, accepted_length::any).count());
    } else {
        stored.run_at = core::exact_time::from_microseconds(
            std::chrono::ceil<std::chrono::microseconds>(
                std::get<clock::wall_time>(*due).time_since_epoch())
                .count());
    }
    return stored;
}

core::on_conflict stored_conflict(const unique_options& unique) noexcept
{
    using enum core::on_conflict;
    if (unique.replaces_payload) {
        return unique.moves_due_time ? replace_and_move : replace_payload;
    }
    return unique.moves_due_time ? move_due_time : skip;
}

live_state checked_state(live_state state)
{
    switch (state) {
    case live_state::pending:
    case live_state::scheduled:
    case live_state::held:
    case live_state::suspended:
    case live_state::processing:
        return state;
    }
    throw error(errc::invalid_argument,
                "state: must be pending, scheduled, held, suspended or processing");
}

/// Filters compare the stored whole seconds, so comparing them with a time that is rounded up is
/// exact.
std::optional<std::int64_t> seconds_of(const std::optional<clock::wall_time>& time)
{
    return time ? std::optional(runtime::to_seconds_or_later(*time)) : std::nullopt;
}

std::optional<std::string> owned_key(const backend::queue& queue, std::string_view argument,
                                     const std::optional<std::string>& key)
{
    return owned_condition(*queue.engine(), argument, checked_key(argument, key));
}

template <class Filter, class Checked>
void require_all_alone(const Filter& filter, const Checked& parsed)
{
    if (filter.all && !parsed.selects_all()) {
        throw error(errc::invalid_argument,
                    "all: cannot be combined with a condition; set only one of them");
    }
}

template <class Filter, class Checked>
void require_all_or_condition(const Filter& filter, const Checked& parsed)
{
    if (!filter.all && parsed.selects_all()) {
        throw error(errc::invalid_argument, "filter: has no condition; set at least one, or write "
                                            "{.all = true} to select everything");
    }
}

backend::job_action make_action(action_kind type, std::int64_t seconds = 0,
                                std::string_view error = {})
{
    backend::job_action action;
    action.what = type;
    action.seconds = seconds;
    action.error = error;
    return action;
}

backend::job_action make_delayed_action(action_kind type, duration delay, std::string_view error)
{
    backend::job_action action = make_action(type, 0, error);
    action.delay = checked_length("delay", delay, accepted_length::any);
    return action;
}

/// Returns how many bytes the job's texts take in `backend::new_jobs`.
std::size_t checked_size(const job_target& target, std::string_view payload,
                         const enqueue_options& options)
{
    const std::string_view unique_key = checked_key("unique.key", options.unique.key).value_or("");
    const std::string_view concurrency_key =
        checked_key("concurrency.key", options.concurrency.key).value_or("");
    require_name("queue", target.queue);
    require_room(target.length_limit, payload,
                 {{"queue", target.queue},
                  {"unique.key", unique_key},
                  {"concurrency.key", concurrency_key}});
    return payload.size() + unique_key.size() + concurrency_key.size();
}

/// Returns a request with views of the arguments.
backend::job_request checked_job(const job_target& target, std::string_view payload,
                                 const enqueue_options& options)
{
    const stored_due_time due = checked_due_time(options.due);
    backend::job_request request{
        {.queue = target.queue,
         .payload = payload,
         .run_at = due.run_at,
         .delay = due.delay,
         .priority = options.priority.value_or(0),
         .max_attempts = options.max_attempts.value_or(target.max_attempts)},
        stored_keys(options.unique, options.concurrency),
        backend::header_text(options.headers),
        options.expires_in,
        options.unique.period};
    if (options.expires_in) {
        request.job.expires_in =
            checked_seconds("expires_in", *options.expires_in, accepted_length::any);
    }
    if (!options.after.empty()) {
        request.after = sorted_and_distinct(options.after);
        request.plain_keys.even_if_failed = options.even_if_failed;
    }
    checked([&] {
        core::require_job(request.job);
        core::require_keys(request.plain_keys);
    });
    return request;
}

void add_job(backend::new_jobs& owned, const job_target& target, std::string_view payload,
             const enqueue_options& options)
{
    owned.jobs.push_back(checked_job(target, owned.keep(payload), options));
    core::job_keys& keys = owned.jobs.back().plain_keys;
    if (keys.unique) {
        keys.unique->key = owned.keep(keys.unique->key);
    }
    if (keys.limit) {
        keys.limit->key = owned.keep(keys.limit->key);
    }
}

} // namespace

job_target::job_target(const backend::queue& handle)
    : queue(handle.name()), length_limit(handle.engine()->length_limit()),
      max_attempts(handle.settings().max_attempts)
{
}

std::int64_t checked_visibility(duration visibility)
{
    return checked_seconds("visibility", visibility, accepted_length::zero_or_more);
}

backend::queue_defaults checked_settings(const queue_options& options)
{
    checked([&] { core::require_max_attempts(options.max_attempts); });
    backend::queue_defaults settings;
    if (options.visibility) {
        settings.visibility = checked_visibility(*options.visibility);
    }
    settings.max_attempts = options.max_attempts;
    return settings;
}

core::job_keys stored_keys(const unique_options& unique, const concurrency_options& concurrency)
{
    core::job_keys keys;
    if (const auto key = checked_key("unique.key", unique.key)) {
        require_name("unique.key", *key);
        keys.unique = {*key, unique.holds_while_running};
        if (unique.period) {
            keys.unique->period = checked_seconds("period", *unique.period, accepted_length::any);
        }
        if (unique.max_wait) {
            keys.unique->max_wait = core::length_of_seconds(
                checked_length("max_wait", *unique.max_wait, accepted_length::more_than_zero)
                    .count());
        }
        keys.on_conflict = stored_conflict(unique);
    }
    if (const auto key = checked_key("concurrency.key", concurrency.key)) {
        require_name("concurrency.key", *key);
        keys.limit = {*key, concurrency.limit};
    }
    return keys;
}

backend::new_jobs checked_jobs(const job_target& target, std::string_view payload,
                               const enqueue_options& options)
{
    backend::new_jobs owned(1, checked_size(target, payload, options));
    add_job(owned, target, payload, options);
    return owned;
}

backend::new_jobs checked_jobs(const job_target& target, range_of<new_job> range)
{
    std::vector<new_job> buffer;
    const std::span<const new_job> jobs = range.items(buffer);
    std::size_t length = 0;
    for (const new_job& job : jobs) {
        length += checked_size(target, job.payload(), job.options());
    }
    backend::new_jobs owned(jobs.size(), length);
    for (const new_job& job : jobs) {
        add_job(owned, target, job.payload(), job.options());
    }
    return owned;
}

std::vector<std::int64_t> sorted_and_distinct(std::span<const std::int64_t> job_ids)
{
    std::vector<std::int64_t> ids(job_ids.begin(), job_ids.end());
    std::ranges::sort(ids);
    ids.erase(std::ranges::unique(ids).begin(), ids.end());
    return ids;
}

std::string owned_step_name(std::string_view argument, std::string_view name)
{
    if (name.empty()) {
        throw error(errc::invalid_argument,
                    std::string(argument) + ": empty; 1 to 1000 bytes are accepted");
    }
    return owned_name(argument, name);
}

core::new_signal checked_signal(std::size_t limit, std::string_view name, const new_payload& value,
                                time_to_live ttl)
{
    core::new_signal signal{
        .name = owned_step_name("name", name),
        .value = {},
        .ttl = checked_result_ttl("ttl", ttl.value_or(duration(core::default_signal_ttl)))};
    std::string encoded;
    const std::string_view text = value.text(encoded);
    require_room(limit, text, {{"name", name}});
    checked([&] { core::require_json(text); });
    signal.value = text;
    return signal;
}

core::job_change checked_change(const backend::queue& queue, const job_change& changes)
{
    core::job_change change{.priority = changes.priority, .starts_over = changes.starts_over};
    if (changes.payload) {
        const std::string& payload = changes.payload->text();
        require_room(*queue.engine(), payload, {{"queue", queue.name()}});
        change.payload = payload;
    }
    if (changes.starts_over_from) {
        change.starts_over = true;
        change.first_step = owned_step_name("starts_over_from", *changes.starts_over_from);
    }
    if (changes.queue && *changes.queue != queue.name()) {
        change.queue = owned_name("queue", *changes.queue);
    }
    const stored_due_time due = checked_due_time(changes.due);
    change.run_at = due.run_at;
    change.delay = due.delay;
    checked([&] { core::require_change(change); });
    return change;
}

backend::job_claim_request checked_claim(const runtime::engine& database, std::size_t max_count,
                                         const claim_options& options)
{
    backend::job_claim_request request;
    request.max_count = checked_max_count(max_count);
    request.worker = owned_worker(database, options.worker);
    if (options.visibility) {
        request.visibility = checked_visibility(*options.visibility);
    }
    return request;
}

core::job_filter checked_filter(const backend::queue& queue, const job_filter& filter)
{
    core::job_filter result;
    result.min_priority = filter.min_priority;
    result.created_before = seconds_of(filter.created_before);
    result.created_since = seconds_of(filter.created_since);
    result.due_before = seconds_of(filter.due_before);
    result.unique_key = owned_key(queue, "unique_key", filter.unique_key);
    result.concurrency_key = owned_key(queue, "concurrency_key", filter.concurrency_key);
    result.payload_part = owned_part(*queue.engine(), "payload_contains", filter.payload_contains);
    result.kind = owned_part(*queue.engine(), "kind", filter.kind);
    result.is_retrying = filter.is_retrying;
    if (filter.state) {
        result.state = checked_state(*filter.state);
    }
    result.ids = filter.ids ? core::id_condition(*filter.ids) : core::id_condition();
    require_all_alone(filter, result);
    return result;
}

core::dead_letter_filter checked_filter(const backend::queue& queue,
                                        const dead_letter_filter& filter)
{
    core::dead_letter_filter result;
    result.died_before = seconds_of(filter.died_before);
    result.died_since = seconds_of(filter.died_since);
    result.last_error = owned_condition(*queue.engine(), "last_error", filter.last_error);
    result.error_part = owned_part(*queue.engine(), "error_contains", filter.error_contains);
    result.payload_part = owned_part(*queue.engine(), "payload_contains", filter.payload_contains);
    result.kind = owned_part(*queue.engine(), "kind", filter.kind);
    result.error_group = owned_part(*queue.engine(), "error_group", filter.error_group);
    result.unique_key = owned_key(queue, "unique_key", filter.unique_key);
    result.concurrency_key = owned_key(queue, "concurrency_key", filter.concurrency_key);
    result.ids = filter.ids ? core::id_condition(*filter.ids) : core::id_condition();
    require_all_alone(filter, result);
    return result;
}

core::job_filter checked_selection(const backend::queue& queue, const job_filter& filter)
{
    core::job_filter result = checked_filter(queue, filter);
    require_all_or_condition(filter, result);
    return result;
}

core::dead_letter_filter checked_selection(const backend::queue& queue,
                                           const dead_letter_filter& filter)
{
    core::dead_letter_filter result = checked_filter(queue, filter);
    require_all_or_condition(filter, result);
    return result;
}

} // namespace skein::arguments

namespace skein::arguments::job_actions {

backend::job_action ack()
{
    return make_action(action_kind::ack);
}

backend::job_action retry(std::optional<duration> delay, std::string_view error)
{
    backend::job_action action =
        make_delayed_action(action_kind::retry, delay.value_or(duration::zero()), error);
    if (!delay) {
        action.backoff = {backoff(), 1};
    }
    return action;
}

backend::job_action fail(std::string_view error)
{
    return make_action(action_kind::fail, 0, error);
}

backend::job_action extend(duration visibility)
{
    return make_action(action_kind::extend, checked_visibility(visibility));
}

backend::job_action release()
{
    return make_action(action_kind::release);
}

backend::job_action snooze(duration delay)
{
    return make_delayed_action(action_kind::snooze, delay, {});
}

} // namespace skein::arguments::job_actions
