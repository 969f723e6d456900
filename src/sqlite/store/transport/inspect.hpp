#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/transport/inspect.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Counts and lists what a transport has. Only reads. Times are epoch seconds.

namespace skein::sqlite::store {

using message_counts = sql::transport::inspect::count_all_row;
using group_row = sql::transport::inspect::group_row;

/// Selects groups that meet every given condition.
struct group_filter {
    std::string_view name_prefix;
    std::optional<std::string_view> state = std::nullopt; ///< as in `group_row`
    std::optional<std::int64_t> min_priority = std::nullopt;
    std::optional<std::string_view> routing_key = std::nullopt;
    std::int64_t max_messages = -1; ///< where the count of each group stops; negative: nowhere
};

struct group_page {
    std::vector<group_row> groups;
    std::optional<std::string> next; ///< where the next page begins; `nullopt` after the last one
};

/// Reads the oldest message of every group, and an index of all messages.
[[nodiscard]] message_counts count_transport(session& db, double now);

/// At most `limit` selected groups after `after`, by name. Reads them, their index entries, and the
/// groups that it skips.
[[nodiscard]] group_page list_groups(session& db, const group_filter& filter, std::int64_t limit,
                                     std::optional<std::string_view> after, double now);

} // namespace skein::sqlite::store
