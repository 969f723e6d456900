#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// A claim of one message.
struct claim_request {
    std::string_view worker;
    double visibility = 0; ///< seconds

    bool operator==(const claim_request&) const = default;
};

/// How a worker's claim treats crash suspects; see `core::is_suspect_message`. The group of one
/// that it may not take is blocked for a moment, and its message keeps the lapsed lease.
struct suspect_allowance {
    std::int64_t max_attempts = 0; ///< 0: no message is a suspect
    bool may_take_one = false;
};

struct claim_result {
    std::vector<core::claimed_message> messages;
    /// False if the call stopped early at its limit of corrected groups. Call again to continue,
    /// preferably in a new transaction.
    bool is_finished = true;
    /// Whether leases or parks had ended, whatever their groups' keys: another filter may now find
    /// something.
    bool has_freed = false;
};

/// Leases one message per request, in the order of the requests, until `now + visibility`: the
/// oldest message of each group whose turn it is. Returns fewer if the filter accepts fewer free
/// groups. Adjacent equal requests are cheapest. `now` is in epoch seconds. Needs a write
/// transaction with a savepoint.
[[nodiscard]] claim_result claim_messages(session& db, const core::claim_filter& filter,
                                          std::span<const claim_request> requests, double now,
                                          suspect_allowance suspects = {});

} // namespace skein::sqlite::store
