#pragma once

#include "sqlite/savepoint.hpp"
#include "store/table_family.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>

namespace skein::store {

/// Tells our triggers on messages that the groups are up to date already. For them to find that out
/// costs as much as to delete the message.
///
/// A trigger must work on every connection, so it can only ask SQLite's own functions. The sign is
/// therefore a value of `last_insert_rowid()`.
class trigger_bypass {
public:
    static constexpr std::int64_t sign = -495723047278; // "skein" in ASCII

    /// Only a complete transport updates its groups itself.
    trigger_bypass(sqlite::connection connection, family_shape shape);

    /// Whether to use `run` for a change of so many messages.
    [[nodiscard]] bool pays_for(std::size_t messages) const noexcept;

    /// Calls `change`, which returns how many messages it has changed, and returns that. If another
    /// trigger writes meanwhile, it is undone and called again without the sign.
    int run(const std::function<int()>& change);

private:
    sqlite::connection connection_;
    sqlite::savepoint savepoint_;
    bool is_possible_;
};

} // namespace skein::store
