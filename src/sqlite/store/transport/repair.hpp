#pragma once

#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <limits>
#include <optional>

// Repairs what remains when a program that publishes in two commits dies between them. Needs a
// write transaction with a savepoint.

namespace skein::sqlite::store {

/// How many groups were repaired.
struct repaired_groups {
    int orphans = 0; ///< had messages but no row
    int ghosts = 0;  ///< had a row but no messages
};

/// The progress of a repair in one table. It covers the rows that existed when it began.
struct repaired_rows {
    std::int64_t after = std::numeric_limits<std::int64_t>::min();
    std::optional<std::int64_t> last;
    bool is_done = false;
};

struct repair_progress {
    repaired_rows messages;
    repaired_rows groups;
    repaired_groups repaired;

    [[nodiscard]] bool is_done() const noexcept { return groups.is_done; }
};

/// Runs the next slice of a repair. Reads `limit` messages and adds the rows that their groups
/// lack, in the order of the groups' first messages. After the last message, reads `limit` groups
/// and removes those without messages.
[[nodiscard]] repair_progress repair_next_slice(session& db, repair_progress progress,
                                                std::int64_t limit);

/// Runs the whole repair at once.
repaired_groups repair_transport(session& db);

} // namespace skein::sqlite::store
