#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/locks.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// Named locks, which need not be created. An owner, any string, holds a lock until it releases the
// lock, or until another owner takes it after it has expired. Callers that pass the same string
// count as one owner. Times are epoch seconds, and changes need a write transaction.

namespace skein::sqlite::store {

/// A lock, and the owner that asks for it.
struct lock_request {
    std::string_view name;
    std::string_view owner;
    std::int64_t ttl = 0; ///< in seconds
};

/// Whether the requesting owner holds the lock, and the lock's expiry and fence, whoever holds it.
using lock_attempt = sql::locks::check_owner_row;

/// Takes the lock unless another owner holds it; if the TTL is not positive, the lock has already
/// expired. An owner that holds the lock keeps it, with its old fence and expiry.
lock_attempt acquire_lock(session& db, const lock_request& request, std::int64_t now);

/// Makes the lock expire one TTL from now, sooner or later than before. Works after its expiry,
/// too, until another owner takes it. Returns whether the lock is this owner's. Throws
/// `core::invalid_argument` unless the TTL is positive.
bool renew_lock(session& db, const lock_request& request, std::int64_t now);

/// `nullopt` if the lock is free or has expired.
[[nodiscard]] std::optional<sql::locks::lock_row>
find_lock_holder(session& db, std::string_view name, std::int64_t now);

/// When the lock will be free if nobody renews it, always later than `now`; `nullopt` if it is
/// free.
[[nodiscard]] std::optional<std::int64_t> next_lock_expiry(session& db, std::string_view name,
                                                           std::int64_t now);

} // namespace skein::sqlite::store
