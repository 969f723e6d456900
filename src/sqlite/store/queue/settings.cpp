#include "sqlite/store/queue/settings.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/waiting_lists.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::store {

namespace settings_sql = sql::queue::settings;

namespace {

/// How many keys one call reviews, and how many jobs one review releases.
constexpr std::int64_t review_slice = 500;

using queue_row = settings_sql::find_for_queue_row;

std::optional<core::pace> rate_of(const queue_row& row)
{
    const core::pace rate{row.permits.value_or(0), row.per.value_or(0), row.burst.value_or(0)};
    return rate.is_valid() ? std::optional(rate) : std::nullopt;
}

std::optional<core::token_bucket> bucket_of(const queue_row& row, core::exact_time now)
{
    const std::optional<core::pace> rate = rate_of(row);
    if (!rate) {
        return std::nullopt;
    }
    return core::token_bucket(*rate, row.arrival, now.microseconds());
}

/// Whether the stored arrival was written before the clock was set back. It must then be written
/// again, or the next permit would always be one interval away.
bool is_clamped(const queue_row& row, const std::optional<core::token_bucket>& bucket)
{
    return bucket && row.arrival > bucket->arrival;
}

std::optional<std::int64_t> part_of(const std::optional<core::pace>& rate,
                                    std::int64_t core::pace::* part)
{
    return rate ? std::optional((*rate).*part) : std::nullopt;
}

/// Sets the slots of a key to its limit, and returns whether their number has changed.
bool review_key(session& db, std::string_view queue, std::string_view key)
{
    const auto state = settings_sql::find_key_state(db, {.queue = queue, .key = key});
    if (!state) {
        return false;
    }
    std::optional<std::int64_t> requested_limit = state->requested_limit.value_or(state->slots);
    std::int64_t slots = state->stored_limit.value_or(*requested_limit);
    if (state->has_blocked_jobs && slots > core::saturating_add(state->slots, review_slice)) {
        // The claims of the released jobs review the key again, and so release the next slice.
        const std::int64_t running =
            settings_sql::count_running(db, {.queue = queue, .key = key}).value_or(0);
        slots = std::min(slots, std::max(state->slots, running + review_slice));
    }
    if (slots != state->slots) {
        settings_sql::set_slots(db, {.queue = queue, .key = key, .slots = slots});
    }
    if (!state->stored_limit && slots == requested_limit) {
        requested_limit.reset();
    }
    if (requested_limit != state->requested_limit) {
        settings_sql::set_requested_limit(db,
                                          {.queue = queue, .key = key, .limit = requested_limit});
    }
    return slots != state->slots;
}

/// Applies the queue's `key_concurrency` to the next slice of its keys.
void review_keys_from(session& db, std::string_view queue, std::string_view first)
{
    std::vector<std::string> keys = settings_sql::select_keys_from(
        db, {.queue = queue, .key = first, .limit = review_slice + 1});
    std::optional<std::string> next;
    if (std::ssize(keys) > review_slice) {
        next = std::move(keys.back());
        keys.pop_back();
    }
    for (const std::string& key : keys) {
        review_key(db, queue, key);
    }
    settings_sql::set_next_key(db, {.queue = queue, .key = next});
}

} // namespace

stored_settings find_queue_settings(session& db, std::string_view queue)
{
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    return row ? stored_settings{row->concurrency, row->key_concurrency, rate_of(*row)}
               : stored_settings();
}

bool set_queue_settings(session& db, std::string_view queue, const stored_settings& settings,
                        core::exact_time now)
{
    if (settings == find_queue_settings(db, queue)) {
        return false;
    }
    sql::queue::held_jobs::add_features(db, {.queue = queue});
    settings_sql::set_for_queue(db, {.queue = queue,
                                     .concurrency = settings.concurrency,
                                     .key_concurrency = settings.key_concurrency,
                                     .permits = part_of(settings.rate, &core::pace::permits),
                                     .per = part_of(settings.rate, &core::pace::per),
                                     .burst = part_of(settings.rate, &core::pace::burst)});
    apply_settings(db, queue, now);
    return true;
}

bool set_key_limit(session& db, std::string_view queue, std::string_view key,
                   std::optional<std::int64_t> limit)
{
    if (limit == settings_sql::find_key_limit(db, {.queue = queue, .key = key})) {
        return false;
    }
    sql::queue::held_jobs::add_features(db, {.queue = queue});
    if (limit) {
        settings_sql::set_for_key(db, {.queue = queue, .key = key, .concurrency = *limit});
    } else {
        settings_sql::clear_for_key(db, {.queue = queue, .key = key});
        settings_sql::remove_key_without_jobs(db, {.queue = queue, .key = key});
    }
    review_key(db, queue, key);
    return true;
}

std::optional<std::int64_t> find_keep_finished(session& db, std::string_view queue)
{
    return settings_sql::find_keep_finished(db, {.queue = queue});
}

bool replace_settings(session& db, std::string_view queue, const stored_settings& limits,
                      const core::capacity& capacity, std::optional<std::int64_t> keep_finished,
                      core::exact_time now)
{
    const bool has_new_capacity = set_capacity(db, queue, capacity);
    const bool has_new_limits = set_queue_settings(db, queue, limits, now);
    if (keep_finished == find_keep_finished(db, queue)) {
        return has_new_capacity || has_new_limits;
    }
    // Unlike a limit, this adds no work to the queue's claims.
    settings_sql::set_keep_finished(db, {.queue = queue, .seconds = keep_finished});
    settings_sql::remove_if_plain(db, {.queue = queue});
    return true;
}

claim_allowance find_allowance(session& db, std::string_view queue, core::exact_time now)
{
    claim_allowance allowance{.next_review = next_list_release(db, queue, now)};
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    if (!row) {
        return allowance;
    }
    if (row->concurrency) {
        const std::int64_t leased =
            settings_sql::count_leased(db, {.queue = queue, .now = now.second}).value_or(0);
        allowance.is_full = leased >= *row->concurrency;
        allowance.max_jobs = allowance.is_full ? 0 : *row->concurrency - leased;
    }
    const std::optional<core::token_bucket> bucket = bucket_of(*row, now);
    if (bucket) {
        allowance.max_jobs = std::min(allowance.max_jobs, bucket->permits());
    }
    if (bucket && !bucket->has_permit()) {
        allowance.next_permit = core::exact_time::from_microseconds(bucket->free_at());
    }
    if (row->next_key || is_clamped(*row, bucket)) {
        allowance.next_review = now;
    }
    return allowance;
}

void apply_settings(session& db, std::string_view queue, core::exact_time now)
{
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    if (!row) {
        return;
    }
    if (const auto bucket = bucket_of(*row, now); is_clamped(*row, bucket)) {
        settings_sql::set_queue_arrival(db, {.queue = queue, .arrival = bucket->arrival});
    }
    if (row->next_key) {
        review_keys_from(db, queue, *row->next_key);
    }
}

bool review_keys_of(session& db, std::string_view queue, std::span<const std::int64_t> ids)
{
    const std::vector<std::string> keys = settings_sql::select_keys_to_review(db, {.ids = ids});
    bool has_changed = false;
    for (const std::string& key : std::set(keys.begin(), keys.end())) {
        has_changed = review_key(db, queue, key) || has_changed;
    }
    return has_changed;
}

void charge_jobs(session& db, std::string_view queue, std::int64_t count, core::exact_time now)
{
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    if (!row) {
        return;
    }
    if (std::optional<core::token_bucket> bucket = bucket_of(*row, now)) {
        bucket->take(count);
        settings_sql::set_queue_arrival(db, {.queue = queue, .arrival = bucket->arrival});
    }
    if (row->concurrency) {
        count_job_lapses(
            db, settings_sql::end_excess_leases(
                    db, {.queue = queue, .concurrency = *row->concurrency, .now = now.second}));
    }
}

} // namespace skein::sqlite::store
