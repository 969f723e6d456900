#include "core/job.hpp"

#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/error_pattern.hpp"
#include "core/json.hpp"
#include "core/json_escapes.hpp"
#include "core/saturating.hpp"

#include <algorithm>
#include <utility>

namespace skein::core {

std::optional<std::int64_t> expiry_of(const new_job& job, std::int64_t now)
{
    if (!job.expires_in) {
        return std::nullopt;
    }
    return saturating_add(now, *job.expires_in);
}

void require_max_attempts(std::int64_t max_attempts)
{
    if (max_attempts < 1) {
        throw invalid_argument("max_attempts must be at least 1, got " +
                               std::to_string(max_attempts));
    }
}

void require_job(const new_job& job)
{
    require_max_attempts(job.max_attempts);
    require_json(job.payload);
}

void require_unique_key(const unique_key& unique)
{
    if (unique.period && *unique.period < 1) {
        throw invalid_argument("unique period must be at least 1 s, got " +
                               std::to_string(*unique.period) + " s");
    }
    if (unique.max_wait && *unique.max_wait <= exact_length()) {
        throw invalid_argument("the longest wait of a unique job must be more than zero");
    }
}

void require_limit(const job_limit& limit)
{
    if (limit.max_concurrent < 1) {
        throw invalid_argument("concurrency limit must be at least 1, got " +
                               std::to_string(limit.max_concurrent));
    }
}

std::string_view text_of(on_conflict conflict) noexcept
{
    switch (conflict) {
    case on_conflict::skip:
        break;
    case on_conflict::replace_payload:
        return "replace_payload";
    case on_conflict::move_due_time:
        return "move_due_time";
    case on_conflict::replace_and_move:
        return "replace_and_move";
    }
    return "skip";
}

on_conflict conflict_of(std::string_view name) noexcept
{
    using enum on_conflict;
    for (const auto conflict : {replace_payload, move_due_time, replace_and_move}) {
        if (name == text_of(conflict)) {
            return conflict;
        }
    }
    return skip;
}

void require_keys(const job_keys& keys)
{
    if (keys.unique) {
        require_unique_key(*keys.unique);
        if (keys.unique->max_wait && !moves_due_time(keys.on_conflict)) {
            throw invalid_argument("the longest wait of a unique job can be set only if later "
                                   "enqueues move its due time");
        }
    }
    if (keys.limit) {
        require_limit(*keys.limit);
    }
}

void require_change(const job_change& change)
{
    if (change.payload) {
        require_json(*change.payload);
    }
}

id_condition::id_condition(std::span<const std::int64_t> ids)
{
    std::vector<std::int64_t> sorted(ids.begin(), ids.end());
    std::ranges::sort(sorted);
    sorted_ = std::make_shared<const std::vector<std::int64_t>>(std::move(sorted));
}

bool id_condition::accepts(std::int64_t id) const noexcept
{
    return !is_set() || std::ranges::binary_search(*sorted_, id);
}

bool job_filter::accepts(std::string_view payload) const
{
    return (!payload_part || json_contains(payload, *payload_part)) &&
           (!kind || kind_of(payload) == *kind);
}

bool dead_letter_filter::accepts(std::string_view payload, std::string_view error) const
{
    return (!payload_part || json_contains(payload, *payload_part)) &&
           (!kind || kind_of(payload) == *kind) &&
           (!error_group || error_group_of(error) == *error_group);
}

} // namespace skein::core
