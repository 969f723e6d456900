#include "api/arguments/schedules.hpp"

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/headers.hpp"
#include "core/cron_expression.hpp"
#include "core/json.hpp"
#include "runtime/time.hpp"

#include <limits>
#include <variant>

namespace skein::arguments {

namespace {

constexpr std::int64_t unlimited = std::numeric_limits<std::int64_t>::max();

void require_expression(std::string_view text, bool match_both_days)
{
    checked([&] { core::require_unambiguous_days(text, match_both_days); });
}

/// The checked form of `schedule_options::missed`.
struct missed_rule {
    missed_occurrences policy = missed_occurrences::all;
    std::optional<std::int64_t> grace = {}; ///< seconds; present if missed moments are skipped
};

missed_rule checked_missed(const std::variant<missed_occurrences, skip_after>& missed)
{
    if (const auto* const skipping = std::get_if<skip_after>(&missed)) {
        return {missed_occurrences::skip,
                checked_seconds("grace", skipping->grace, accepted_length::zero_or_more)};
    }
    switch (std::get<missed_occurrences>(missed)) {
    case missed_occurrences::all:
        return {missed_occurrences::all};
    case missed_occurrences::once:
        return {missed_occurrences::once};
    case missed_occurrences::skip:
        return {missed_occurrences::skip, runtime::whole_seconds(skip_after().grace)};
    }
    throw error(errc::invalid_argument, "missed: not a value of missed_occurrences");
}

/// The checked form of `schedule_options::overlap`.
struct overlap_rule {
    overlap_policy policy = overlap_policy::allow;
    unique_options unique = {.key = detail::left_out};
};

overlap_rule checked_overlap(const std::variant<overlap_policy, unique_options>& overlap)
{
    if (const auto* const unique = std::get_if<unique_options>(&overlap)) {
        return {.unique = *unique};
    }
    switch (std::get<overlap_policy>(overlap)) {
    case overlap_policy::allow:
        return {};
    case overlap_policy::skip:
        return {.policy = overlap_policy::skip};
    }
    throw error(errc::invalid_argument, "overlap: not a value of overlap_policy");
}

std::optional<std::string_view> expression_of(const schedule_change& change)
{
    if (!change.expression) {
        return std::nullopt;
    }
    const auto* const confirmed = std::get_if<match_both_days>(&*change.expression);
    return confirmed != nullptr ? std::string_view(confirmed->expression)
                                : std::string_view(std::get<0>(*change.expression));
}

std::optional<std::int64_t> to_core(std::string_view argument, const std::optional<duration>& time)
{
    return time ? std::optional(checked_seconds(argument, *time, accepted_length::any))
                : std::nullopt;
}

std::optional<std::int64_t> to_core(const std::optional<clock::wall_time>& time)
{
    return time ? std::optional(runtime::to_seconds(*time)) : std::nullopt;
}

/// Converts a member of a change. The largest number removes the limit: the inner value is empty.
std::optional<std::optional<std::int64_t>>
unless_unlimited(const std::optional<std::int64_t>& value)
{
    if (!value) {
        return std::nullopt;
    }
    return *value == unlimited ? std::optional<std::int64_t>() : value;
}

/// Copies the keys and headers, since the schedule outlives the call.
core::job_options to_core(const core::job_keys& keys, const headers& job_headers)
{
    core::job_options jobs = core::copy_of(keys);
    jobs.headers = backend::header_text(job_headers);
    return jobs;
}

/// Converts everything except the expression and the payload. `jobs` holds the new keys and
/// headers.
core::schedule_change to_core(const schedule_change& change, const core::job_options& jobs)
{
    core::schedule_change result;
    result.priority = change.priority;
    result.expires_in = unless_unlimited(to_core("expires_in", change.expires_in));
    result.max_attempts = change.max_attempts;
    result.ends_at =
        unless_unlimited(change.ends_at == clock::wall_time::max() ? std::optional(unlimited)
                                                                   : to_core(change.ends_at));
    result.runs = unless_unlimited(change.runs);
    if (change.missed) {
        const missed_rule missed = checked_missed(*change.missed);
        result.missed = missed.policy;
        result.grace = missed.grace;
    }
    if (change.overlap) {
        result.overlap = checked_overlap(*change.overlap).policy;
        result.unique = jobs.unique;
    }
    if (change.concurrency) {
        result.limit = jobs.limit;
    }
    if (change.headers) {
        result.headers = jobs.headers;
    }
    return result;
}

std::optional<std::string> copy_of(const std::optional<std::string_view>& text)
{
    return text ? std::optional(std::string(*text)) : std::nullopt;
}

} // namespace

backend::new_schedule checked_schedule(const runtime::engine& database, std::string_view name,
                                       std::string_view queue, std::string_view expression,
                                       std::string_view payload, const schedule_options& options)
{
    const missed_rule missed = checked_missed(options.missed);
    const overlap_rule overlap = checked_overlap(options.overlap);
    require_name("name", name);
    require_name("queue", queue);
    const core::job_keys keys = stored_keys(overlap.unique, options.concurrency);
    require_room(database, payload,
                 {{"name", name},
                  {"queue", queue},
                  {"expression", expression},
                  {"unique.key", keys.unique ? keys.unique->key : ""},
                  {"concurrency.key", keys.limit ? keys.limit->key : ""}});
    checked([&] { core::require_json(payload); });
    require_expression(expression, options.match_both_days);
    backend::new_schedule result{.name = std::string(name),
                                 .queue = std::string(queue),
                                 .expression = std::string(expression),
                                 .payload = std::string(payload),
                                 .options = {}};
    core::new_schedule& definition = result.options;
    definition.jobs = to_core(keys, options.headers);
    definition.priority = options.priority.value_or(0);
    definition.expires_in = to_core("expires_in", options.expires_in);
    definition.max_attempts = options.max_attempts.value_or(queue_options().max_attempts);
    definition.ends_at = to_core(options.ends_at);
    definition.runs = options.runs;
    definition.missed = missed.policy;
    definition.grace = missed.grace.value_or(definition.grace);
    definition.overlap = overlap.policy;
    checked([&] { core::require_schedule(result.view()); });
    return result;
}

backend::schedule_change checked_change(const runtime::engine& database, std::string_view name,
                                        const schedule_change& change)
{
    const unique_options unique =
        checked_overlap(change.overlap.value_or(overlap_policy::allow)).unique;
    const concurrency_options concurrency = change.concurrency.value_or(no_concurrency_key);
    const std::optional<std::string_view> expression = expression_of(change);
    std::optional<std::string_view> payload;
    if (change.payload) {
        payload = change.payload->text();
    }
    const core::job_keys keys = stored_keys(unique, concurrency);
    require_room(database, payload.value_or(""),
                 {{"name", name},
                  {"expression", expression.value_or("")},
                  {"unique.key", keys.unique ? keys.unique->key : ""},
                  {"concurrency.key", keys.limit ? keys.limit->key : ""}});
    if (payload) {
        checked([&] { core::require_json(*payload); });
    }
    if (expression) {
        require_expression(*expression,
                           std::holds_alternative<match_both_days>(*change.expression));
        checked([&] { core::require_fitting_steps(*expression); });
    }
    const core::job_options jobs = to_core(keys, change.headers.value_or(headers()));
    backend::schedule_change result{.expression = copy_of(expression),
                                    .payload = copy_of(payload),
                                    .options = to_core(change, jobs)};
    checked([&] { core::require_change(result.view()); });
    return result;
}

backend::schedule_filter checked_filter(const runtime::engine& database,
                                        const schedule_filter& filter)
{
    return {.queue = owned_condition(database, "queue", filter.queue),
            .name_part = owned_part(database, "name_contains", filter.name_contains),
            .is_enabled = filter.is_paused ? std::optional(!*filter.is_paused) : std::nullopt,
            .has_ended = filter.has_ended};
}

} // namespace skein::arguments
