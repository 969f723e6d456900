#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

// Finds the next groups of a transport to claim, in round-robin order. Every query is a few lookups
// in an index of the free or the blocked groups. Its cost does not grow with groups that wait, are
// leased or parked, or have too low a priority or another key. Times are epoch seconds.

namespace skein::sqlite::store {

/// A group that may be claimed, according to its own row. Candidates sort in claim order: least
/// recently claimed first, then in order of arrival.
struct group_candidate {
    double last_claimed_at = 0;
    std::int64_t rowid = 0;

    auto operator<=>(const group_candidate&) const = default;
};

/// Whether a claim is worth a write transaction. Only reads.
[[nodiscard]] bool has_claimable_group(session& db, const core::claim_filter& filter, double now);

/// Those of the keys for which a claim is worth a write transaction. Only reads. The cost follows
/// `keys` or the keys of the free groups, whichever are fewer.
[[nodiscard]] std::vector<std::string>
find_keys_with_work(session& db, const std::set<std::string>& keys, double now);

/// Frees a bounded number of groups whose lease or park has ended at `now`. Returns the number
/// freed; unless it is 0, more may remain.
std::size_t free_lapsed_groups(session& db, double now);

/// At most `limit` groups whose turn it is, in order. If another program has written the file,
/// their oldest messages may be missing or still leased.
[[nodiscard]] std::vector<group_candidate>
next_groups(session& db, const core::claim_filter& filter, std::size_t limit);

/// Like `next_groups`, but considers only some of the groups that have messages. Any number of
/// ghosts costs nothing.
[[nodiscard]] std::vector<group_candidate> next_groups_by_message(session& db,
                                                                  const core::claim_filter& filter,
                                                                  double now, std::size_t limit);

/// The stamp of the latest claim, or 0.
[[nodiscard]] double largest_stamp(session& db);

} // namespace skein::sqlite::store
