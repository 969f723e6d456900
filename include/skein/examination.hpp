#pragma once

#include <skein/asio.hpp>
#include <skein/database.hpp>
#include <skein/export.hpp>
#include <skein/finding.hpp>
#include <skein/inventory.hpp>

#include <optional>
#include <vector>

namespace skein::inline v0_3 {

/// The findings of a check, with the inventory that they were drawn from.
struct examination {
    std::vector<finding> findings;     ///< the worst first; none when all is well
    std::optional<inventory> contents; ///< absent if a finding says why it cannot be read
};

/// Does what `database::check` does, and also returns the inventory, so that an exporter of metrics
/// need not take a second one. It keeps the database open until it has ended.
///
/// Throws: as `database::check`.
/// Cancellation: at any time.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<examination> examine(const database& db,
                                                                check_options options = {});

} // namespace skein::inline v0_3
