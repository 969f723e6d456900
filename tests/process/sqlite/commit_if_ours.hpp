#pragma once

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <functional>
#include <utility>

namespace skein::process {

/// Commits a transaction. Returns false if it has lost a lease.
inline asio::awaitable<bool> commit_if_ours(database db, std::function<void(transaction&)> work)
{
    try {
        co_await db.transaction(std::move(work));
        co_return true;
    } catch (const error& failure) {
        if (failure.code() != errc::lease_lost) {
            throw;
        }
        co_return false;
    }
}

} // namespace skein::process
