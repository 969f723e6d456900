#include "sqlite/store/locks.hpp"

#include "core/error.hpp"
#include "core/saturating.hpp"

#include <algorithm>
#include <string>

namespace skein::sqlite::store {

lock_attempt acquire_lock(session& db, const lock_request& request, std::int64_t now)
{
    const auto [name, owner, ttl] = request;
    const std::int64_t expiry = core::saturating_add(now, ttl);
    sql::locks::delete_expired(db, {.name = name, .now = now});
    sql::locks::insert_if_free(db, {.name = name, .owner = owner, .expires_at = expiry});
    // There is no row if a user's trigger has ignored the insert.
    return sql::locks::check_owner(db, {.name = name, .owner = owner}).value_or(lock_attempt());
}

bool renew_lock(session& db, const lock_request& request, std::int64_t now)
{
    const auto [name, owner, ttl] = request;
    if (ttl <= 0) {
        throw core::invalid_argument("ttl_s must be positive, got " + std::to_string(ttl));
    }
    const std::int64_t expiry = core::saturating_add(now, ttl);
    return sql::locks::renew(db, {.name = name, .owner = owner, .expires_at = expiry}) == 1;
}

std::optional<sql::locks::lock_row> find_lock_holder(session& db, std::string_view name,
                                                     std::int64_t now)
{
    std::optional<sql::locks::lock_row> lock = sql::locks::find(db, {.name = name});
    return lock && lock->expires_at > now ? lock : std::nullopt;
}

std::optional<std::int64_t> next_lock_expiry(session& db, std::string_view name, std::int64_t now)
{
    const std::optional<std::int64_t> expiry =
        sql::locks::next_expiry(db, {.name = name, .now = now});
    if (!expiry) {
        return std::nullopt;
    }
    // Another program may have stored a fraction, which was rounded down.
    return std::max(*expiry, core::saturating_add(now, 1));
}

} // namespace skein::sqlite::store
