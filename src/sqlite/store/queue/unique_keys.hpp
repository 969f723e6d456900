#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// Which job holds each unique key of a queue. Times are epoch seconds. Changes need a write
// transaction with a savepoint.

namespace skein::sqlite::store {

/// The id of the job that holds the key; `nullopt` if the key is free.
[[nodiscard]] std::optional<std::int64_t> find_key_holder(session& db, std::string_view queue,
                                                          std::string_view key, std::int64_t now);

/// Gives a free key to a new job. The previous holder gets the key back if it is retried while
/// the key is free.
void acquire_unique_key(session& db, std::string_view queue, std::int64_t id,
                        const core::unique_key& unique, std::int64_t now);

/// Gives a dead job its key back, if it had one, unless another job holds that now. A period that
/// has not ended goes on. Call it just before the job is live again.
void restore_unique_key(session& db, std::string_view queue, std::int64_t id, std::int64_t now);

/// Gives a live job its key in another queue, where that key must be free. Its period goes on.
void move_unique_key(session& db, std::string_view queue, std::int64_t id,
                     const core::unique_key& unique, std::int64_t now);

/// Visits at most `limit` keys whose period has ended, and removes those without a live job.
/// Returns how many it removed.
std::int64_t prune_unique_keys(session& db, std::int64_t limit, std::int64_t now);

/// Records when the holder of a key was first requested. Its longest wait counts from then.
void record_first_request(session& db, std::int64_t holder, core::exact_time now);

/// When the holder of a key was first requested; `nullopt` if it is no live job.
[[nodiscard]] std::optional<core::exact_time> first_request_of(session& db, std::int64_t holder);

/// The live job that holds the unique key of a dead letter, and keeps it while it runs.
[[nodiscard]] std::optional<std::int64_t>
find_exclusive_holder(session& db, std::string_view queue, std::int64_t letter, std::int64_t now);

} // namespace skein::sqlite::store
