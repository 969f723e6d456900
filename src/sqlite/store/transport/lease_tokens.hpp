#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skein::sqlite::store {

/// The values of `locked_by` for messages that are claimed together: the worker's name, for people
/// who read the table, then '#' and a unique token of random digits and the message's number.
struct lease_tokens {
    std::string prefix; ///< the part that all these values share

    /// Must compute the same token as `lease` in `sql/transport/messages.sql`.
    [[nodiscard]] std::string of(std::int64_t seq) const;
};

[[nodiscard]] lease_tokens make_lease_tokens(std::string_view worker);

/// The worker's name in a `locked_by`; the whole text if another program wrote it.
[[nodiscard]] std::string worker_of(std::string_view locked_by);

} // namespace skein::sqlite::store
