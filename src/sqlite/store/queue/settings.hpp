#pragma once

#include "core/exact_time.hpp"
#include "core/pace.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The stored settings of queues and concurrency keys. Changes need a write transaction with a
// savepoint.
//
// A claim applies the queue's limit and rate itself, by asking for fewer jobs. The settings of a
// key become its number of slots, which the triggers of held jobs enforce for every program. A
// *review* computes that number: the sum of the key's running jobs, its permits and its due jobs
// that have begun, capped at its limit. So the jobs that lack a permit are held. The key stores
// when its next permit is free; those jobs have no due time.

namespace skein::sqlite::store {

struct stored_settings {
    std::optional<std::int64_t> concurrency = {};
    std::optional<std::int64_t> key_concurrency = {}; ///< only of a queue
    std::optional<core::pace> rate = {};

    friend bool operator==(const stored_settings&, const stored_settings&) = default;
};

struct key_with_settings {
    std::string key;
    stored_settings settings;
};

[[nodiscard]] stored_settings find_queue_settings(session& db, std::string_view queue);
[[nodiscard]] stored_settings find_key_settings(session& db, std::string_view queue,
                                                std::string_view key);
[[nodiscard]] std::vector<key_with_settings>
list_key_settings(session& db, std::string_view queue, std::optional<std::string_view> after,
                  std::int64_t limit);

/// Both return whether the settings have changed.
bool set_queue_settings(session& db, std::string_view queue, const stored_settings& settings,
                        core::exact_time now);
bool set_key_settings(session& db, std::string_view queue, std::string_view key,
                      const stored_settings& settings, core::exact_time now);

/// For how many seconds the queue keeps its finished jobs, if it does.
[[nodiscard]] std::optional<std::int64_t> find_keep_finished(session& db, std::string_view queue);

/// Returns whether the setting has changed. Unlike a limit, it adds no work to the queue's claims.
bool set_keep_finished(session& db, std::string_view queue, std::optional<std::int64_t> seconds);

/// What the settings of a queue mean for a claim at one time.
struct claim_allowance {
    /// How many jobs the queue's limit allows.
    std::int64_t max_jobs = std::numeric_limits<std::int64_t>::max();
    /// How many new jobs the queue's rate allows. Jobs that have begun need no permit.
    std::int64_t permits = std::numeric_limits<std::int64_t>::max();
    /// Whether its limit allows none, so that a job must end or lapse first.
    bool is_full = false;
    /// When its rate allows the next job, if it allows none now.
    std::optional<core::exact_time> next_permit = {};
    /// When `apply_settings` or `serve_waiting_lists` next has something to do; it may be in the
    /// past.
    std::optional<core::exact_time> next_review = {};

    [[nodiscard]] bool lets_jobs_begin() const noexcept { return !is_full && permits > 0; }
};

/// Only reads. The cost grows with the running jobs if the queue has a limit.
[[nodiscard]] claim_allowance find_allowance(session& db, std::string_view queue,
                                             core::exact_time now);

/// Precedes a claim, and reviews a slice of the keys that need it.
void apply_settings(session& db, std::string_view queue, core::exact_time now);

/// Reviews the keys of jobs that a claim has selected. Returns false if that has held or released
/// jobs, so that the claim must select again. `ids` must be sorted.
[[nodiscard]] bool admit_jobs(session& db, std::string_view queue,
                              std::span<const std::int64_t> ids, core::exact_time now);

/// Takes the permits for jobs that a claim has leased. Returns whether that has released other
/// jobs. `ids` must be sorted, and `permits` is the number of those jobs that have not begun.
bool charge_jobs(session& db, std::string_view queue, std::span<const std::int64_t> ids,
                 std::int64_t permits, core::exact_time now);

} // namespace skein::sqlite::store
