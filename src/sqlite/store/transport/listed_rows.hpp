#pragma once

#include "sqlite/c_api/query.hpp"
#include "sqlite/sql/transport/listed_rows.hpp"

#include <cstdint>
#include <span>

// Reads many rows of a transport with one statement, in the order in which they are listed.
// Consecutive numbers cost least. The session must adapt its queries to the transport's prefix.

namespace skein::sqlite::store {

using group_head = sql::transport::listed_rows::head_row;
using locked_message = sql::transport::listed_rows::locked_message_row;

/// The groups with these rowids, each with its oldest message. Skips groups that do not exist.
[[nodiscard]] cursor<group_head> read_heads(session& db, std::span<const std::int64_t> rowids,
                                            double now);

/// The messages with these numbers. Skips those that do not exist or have no `locked_by`.
[[nodiscard]] cursor<locked_message> read_locked_messages(session& db,
                                                          std::span<const std::int64_t> seqs);

} // namespace skein::sqlite::store
