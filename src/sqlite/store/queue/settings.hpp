#pragma once

#include "core/capacity.hpp"
#include "core/exact_time.hpp"
#include "core/pace.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string_view>

// The stored settings of queues and concurrency keys. Changes need a write transaction with a
// savepoint.
//
// A claim applies the queue's limit and rate itself, by asking for fewer jobs. The limit of a key
// becomes its number of slots, which the triggers of held jobs enforce for every program. A
// *review* sets that number. A change that concerns many keys or jobs takes several reviews, which
// claims carry out.

namespace skein::sqlite::store {

struct stored_settings {
    std::optional<std::int64_t> concurrency = {};
    std::optional<std::int64_t> key_concurrency = {};
    std::optional<core::pace> rate = {};

    friend bool operator==(const stored_settings&, const stored_settings&) = default;
};

[[nodiscard]] stored_settings find_queue_settings(session& db, std::string_view queue);

/// Both return whether the settings have changed.
bool set_queue_settings(session& db, std::string_view queue, const stored_settings& settings,
                        core::exact_time now);
bool set_key_limit(session& db, std::string_view queue, std::string_view key,
                   std::optional<std::int64_t> limit);

/// For how many seconds the queue keeps its finished jobs, if it does.
[[nodiscard]] std::optional<std::int64_t> find_keep_finished(session& db, std::string_view queue);

/// Stores all settings of a queue, and returns whether any has changed. `keep_finished` is in
/// seconds. A new capacity applies once `count_earlier_jobs` has finished.
bool replace_settings(session& db, std::string_view queue, const stored_settings& limits,
                      const core::capacity& capacity, std::optional<std::int64_t> keep_finished,
                      core::exact_time now);

/// What the settings of a queue mean for a claim at one time.
struct claim_allowance {
    /// How many jobs the queue's limit and rate allow.
    std::int64_t max_jobs = std::numeric_limits<std::int64_t>::max();
    /// Whether its limit allows none, so that a job must end or lapse first.
    bool is_full = false;
    /// When its rate allows the next job, if it allows none now.
    std::optional<core::exact_time> next_permit = {};
    /// When `apply_settings` or `serve_waiting_lists` next has something to do; it may be in the
    /// past.
    std::optional<core::exact_time> next_review = {};
};

/// Only reads. The cost grows with the running jobs if the queue has a limit.
[[nodiscard]] claim_allowance find_allowance(session& db, std::string_view queue,
                                             core::exact_time now);

/// Precedes a claim, and reviews a slice of the keys that a new `key_concurrency` has not reached.
void apply_settings(session& db, std::string_view queue, core::exact_time now);

/// Reviews the keys of these jobs, and returns whether that may have held or released any job.
/// `ids` must be sorted.
bool review_keys_of(session& db, std::string_view queue, std::span<const std::int64_t> ids);

/// Takes the permits and the places for the jobs that a claim has leased.
void charge_jobs(session& db, std::string_view queue, std::int64_t count, core::exact_time now);

} // namespace skein::sqlite::store
