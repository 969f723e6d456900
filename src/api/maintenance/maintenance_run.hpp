#pragma once

#include "port/named_lock.hpp"

#include <skein/maintenance.hpp>

#include <asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string_view>
#include <vector>

namespace skein::api {

/// Removes what is no longer needed of one kind, and returns how much. Creates no tables.
struct upkeep_step {
    std::size_t maintenance_report::* kind;
    std::function<asio::awaitable<std::size_t>()> remove;
};

/// The upkeep of one database.
struct upkeep {
    std::shared_ptr<const port::named_lock> lock; ///< only its holder makes pass after pass
    std::vector<upkeep_step> steps;
};

/// The name of that lock, and how long it is held without being renewed.
inline constexpr std::string_view maintenance_lock = "skein maintenance";
inline constexpr std::chrono::seconds maintenance_lock_ttl{30};

// See `database::maintain` and `maintain_once`. They throw `errc::invalid_argument` from the call
// itself.

[[nodiscard]] asio::awaitable<void> maintain(std::shared_ptr<const upkeep> what,
                                             const maintenance_options& options,
                                             std::stop_token stop);
[[nodiscard]] asio::awaitable<maintenance_report> maintain_once(std::shared_ptr<const upkeep> what,
                                                                const maintenance_options& options);

} // namespace skein::api
