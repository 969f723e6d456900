#include "sqlite/store/queue/settings.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/waiting_lists.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace skein::sqlite::store {

namespace settings_sql = sql::queue::settings;

namespace {

/// How many keys one call reviews, and how many jobs one review releases.
constexpr std::int64_t review_slice = 500;

/// `Row` has the columns of a rate.
template <class Row>
std::optional<core::pace> rate_of(const Row& row)
{
    const core::pace rate{row.permits.value_or(0), row.per.value_or(0), row.burst.value_or(0)};
    return std::min({rate.permits, rate.per, rate.burst}) > 0 ? std::optional(rate) : std::nullopt;
}

template <class Row>
std::optional<core::token_bucket> bucket_of(const Row& row, core::exact_time now)
{
    const std::optional<core::pace> rate = rate_of(row);
    if (!rate) {
        return std::nullopt;
    }
    return core::token_bucket(*rate, row.arrival, now.microseconds());
}

/// Whether the stored arrival was written before the clock was set back. It must then be written
/// again, or the next permit would always be one interval away.
template <class Row>
bool is_clamped(const Row& row, const std::optional<core::token_bucket>& bucket)
{
    return bucket && row.arrival > bucket->arrival;
}

std::optional<std::int64_t> part_of(const std::optional<core::pace>& rate,
                                    std::int64_t core::pace::* part)
{
    return rate ? std::optional((*rate).*part) : std::nullopt;
}

std::int64_t limit_of_key(const settings_sql::find_key_state_row& state)
{
    return state.concurrency.value_or(state.requested_limit.value_or(state.slots));
}

std::int64_t slots_for(session& db, std::string_view queue, std::string_view key,
                       const settings_sql::find_key_state_row& state,
                       const std::optional<core::token_bucket>& bucket, std::int64_t begun_jobs)
{
    const std::int64_t limit = limit_of_key(state);
    const bool is_steep_rise = state.has_blocked_jobs && limit - state.slots > review_slice;
    if (!bucket && !is_steep_rise) {
        return limit;
    }
    const std::int64_t running =
        settings_sql::count_running(db, {.queue = queue, .key = key}).value_or(0);
    const std::int64_t allowed =
        bucket ? std::min(limit, core::saturating_add(running + begun_jobs, bucket->permits()))
               : limit;
    // The claims of the released jobs review the key again, and so release the next slice.
    return is_steep_rise ? std::min(allowed, std::max(state.slots, running + review_slice))
                         : allowed;
}

/// The triggers grant slots by priority, so jobs without a permit may have got those that were
/// added for jobs that have begun. Passes these slots on, and returns whether there were any.
bool pass_slots_to_begun_jobs(session& db, std::string_view queue, std::string_view key,
                              std::int64_t permits)
{
    const int slots =
        settings_sql::block_without_permit(db, {.queue = queue, .key = key, .permits = permits});
    settings_sql::grant_to_begun(db, {.queue = queue, .key = key, .limit = slots});
    return slots != 0;
}

/// What a review may have done to the jobs of its key.
struct key_review {
    bool has_held = false;
    bool has_released = false;
};

/// Takes `taken_permits` from the key's bucket, and sets its slots.
key_review review_key(session& db, std::string_view queue, std::string_view key,
                      core::exact_time now, std::int64_t taken_permits = 0)
{
    const auto state = settings_sql::find_key_state(db, {.queue = queue, .key = key});
    if (!state) {
        return {};
    }
    std::optional<core::token_bucket> bucket = bucket_of(*state, now);
    if (bucket && (taken_permits != 0 || is_clamped(*state, bucket))) {
        bucket->take(taken_permits);
        settings_sql::set_key_arrival(db, {.queue = queue, .key = key, .arrival = bucket->arrival});
    }
    std::int64_t begun_jobs = 0;
    if (bucket) {
        const std::int64_t limit = std::min(limit_of_key(*state), review_slice);
        begun_jobs = settings_sql::count_due_begun(db, {.queue = queue, .key = key, .limit = limit})
                         .value_or(0);
    }
    const std::int64_t slots = slots_for(db, queue, key, *state, bucket, begun_jobs);
    if (slots != state->slots) {
        settings_sql::set_slots(db, {.queue = queue, .key = key, .slots = slots});
    }
    const bool has_passed_slots =
        bucket && begun_jobs != 0 && pass_slots_to_begun_jobs(db, queue, key, bucket->permits());

    std::optional<std::int64_t> requested_limit = state->requested_limit.value_or(state->slots);
    if (!state->concurrency && !bucket && slots == requested_limit) {
        requested_limit.reset();
    }
    std::optional<std::int64_t> review_at;
    if (bucket && !bucket->has_permit()) {
        review_at = bucket->free_at();
    }
    if (requested_limit != state->requested_limit || review_at || state->review_at) {
        settings_sql::record_review(db, {.queue = queue,
                                         .key = key,
                                         .requested_limit = requested_limit,
                                         .review_at = review_at,
                                         .time = now.microseconds()});
    }
    return {.has_held = has_passed_slots || slots < state->slots,
            .has_released = has_passed_slots || slots > state->slots};
}

/// Applies the queue's `key_concurrency` to the next slice of its keys.
void review_keys_from(session& db, std::string_view queue, std::string_view first,
                      core::exact_time now)
{
    std::vector<std::string> keys = settings_sql::select_keys_from(
        db, {.queue = queue, .key = first, .limit = review_slice + 1});
    std::optional<std::string> next;
    if (std::ssize(keys) > review_slice) {
        next = std::move(keys.back());
        keys.pop_back();
    }
    for (const std::string& key : keys) {
        review_key(db, queue, key, now);
    }
    settings_sql::set_next_key(db, {.queue = queue, .key = next});
    settings_sql::remove_if_empty(db, {.queue = queue});
}

/// How many permits the jobs need of each key, among the keys that need reviews.
std::map<std::string, std::int64_t> count_by_key(session& db, std::span<const std::int64_t> ids)
{
    std::map<std::string, std::int64_t> counts;
    for (auto& job : settings_sql::select_keys_of_jobs(db, {.ids = ids})) {
        counts[std::move(job.key)] += job.has_begun ? 0 : 1;
    }
    return counts;
}

} // namespace

stored_settings find_queue_settings(session& db, std::string_view queue)
{
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    return row ? stored_settings{row->concurrency, row->key_concurrency, rate_of(*row)}
               : stored_settings();
}

stored_settings find_key_settings(session& db, std::string_view queue, std::string_view key)
{
    const auto row = settings_sql::find_for_key(db, {.queue = queue, .key = key});
    return row ? stored_settings{.concurrency = row->concurrency, .rate = rate_of(*row)}
               : stored_settings();
}

std::vector<key_with_settings> list_key_settings(session& db, std::string_view queue,
                                                 std::optional<std::string_view> after,
                                                 std::int64_t limit)
{
    std::vector<key_with_settings> keys;
    for (auto& row :
         settings_sql::list_keys(db, {.queue = queue, .after = after, .limit = limit})) {
        const stored_settings settings{.concurrency = row.concurrency, .rate = rate_of(row)};
        keys.push_back({std::move(row.key), settings});
    }
    return keys;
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
    settings_sql::remove_if_empty(db, {.queue = queue});
    apply_settings(db, queue, now);
    return true;
}

bool set_key_settings(session& db, std::string_view queue, std::string_view key,
                      const stored_settings& settings, core::exact_time now)
{
    if (settings == find_key_settings(db, queue, key)) {
        return false;
    }
    sql::queue::held_jobs::add_features(db, {.queue = queue});
    if (settings == stored_settings()) {
        settings_sql::remove_for_key(db, {.queue = queue, .key = key});
    } else {
        settings_sql::set_for_key(db, {.queue = queue,
                                       .key = key,
                                       .concurrency = settings.concurrency,
                                       .permits = part_of(settings.rate, &core::pace::permits),
                                       .per = part_of(settings.rate, &core::pace::per),
                                       .burst = part_of(settings.rate, &core::pace::burst)});
    }
    review_key(db, queue, key, now);
    return true;
}

std::optional<std::int64_t> find_keep_finished(session& db, std::string_view queue)
{
    return settings_sql::find_keep_finished(db, {.queue = queue});
}

bool set_keep_finished(session& db, std::string_view queue, std::optional<std::int64_t> seconds)
{
    if (seconds == find_keep_finished(db, queue)) {
        return false;
    }
    settings_sql::set_keep_finished(db, {.queue = queue, .seconds = seconds});
    settings_sql::remove_if_empty(db, {.queue = queue});
    return true;
}

claim_allowance find_allowance(session& db, std::string_view queue, core::exact_time now)
{
    claim_allowance allowance;
    if (const auto review_at =
            settings_sql::first_review(db, {.queue = queue, .time = now.microseconds()})) {
        allowance.next_review = core::exact_time::from_microseconds(*review_at);
    }
    if (const auto release_at = next_list_release(db, queue, now)) {
        allowance.next_review = std::min(*release_at, allowance.next_review.value_or(*release_at));
    }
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
        allowance.permits = bucket->permits();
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
    for (const std::string& key : settings_sql::select_due_keys(
             db, {.queue = queue, .time = now.microseconds(), .limit = review_slice})) {
        review_key(db, queue, key, now);
    }
    const auto row = settings_sql::find_for_queue(db, {.queue = queue});
    if (!row) {
        return;
    }
    if (const auto bucket = bucket_of(*row, now); is_clamped(*row, bucket)) {
        settings_sql::set_queue_arrival(db, {.queue = queue, .arrival = bucket->arrival});
    }
    if (row->next_key) {
        review_keys_from(db, queue, *row->next_key, now);
    }
}

bool admit_jobs(session& db, std::string_view queue, std::span<const std::int64_t> ids,
                core::exact_time now)
{
    bool is_unchanged = true;
    for (const auto& [key, count] : count_by_key(db, ids)) {
        const key_review review = review_key(db, queue, key, now);
        is_unchanged = is_unchanged && !review.has_held && !review.has_released;
    }
    return is_unchanged;
}

bool charge_jobs(session& db, std::string_view queue, std::span<const std::int64_t> ids,
                 std::int64_t permits, core::exact_time now)
{
    if (const auto row = settings_sql::find_for_queue(db, {.queue = queue})) {
        if (std::optional<core::token_bucket> bucket = bucket_of(*row, now);
            bucket && permits > 0) {
            bucket->take(permits);
            settings_sql::set_queue_arrival(db, {.queue = queue, .arrival = bucket->arrival});
        }
        if (row->concurrency) {
            count_job_lapses(
                db, settings_sql::end_excess_leases(
                        db, {.queue = queue, .concurrency = *row->concurrency, .now = now.second}));
        }
    }
    bool has_released = false;
    for (const auto& [key, count] : count_by_key(db, ids)) {
        has_released = review_key(db, queue, key, now, count).has_released || has_released;
    }
    return has_released;
}

} // namespace skein::sqlite::store
