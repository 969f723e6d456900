#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/streams.hpp"
#include "sqlite/store/log.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// What a topic has beyond a log (see log.hpp): filtered reads, consumers and trimming.
//
// Trimming removes only the first events of a topic, so nothing is missing among the rest. A call
// deletes at most `limit` events, or all if `limit` is negative, and returns the number deleted;
// call again until that is below `limit`.

namespace skein::sqlite::store {

struct event_page {
    std::vector<sql::log::entry_row> events;
    std::optional<std::int64_t> next; ///< where the next page begins; `nullopt` after the last one
};

/// At most `limit` events that meet every given condition. Of the other events, it reads only what
/// the conditions need.
[[nodiscard]] event_page select_events(session& db,
                                       const sql::streams::select_since_parameters& selection,
                                       std::int64_t limit);

/// How far a consumer has read; `nullopt` if there is no such consumer.
[[nodiscard]] std::optional<std::int64_t> saved_offset(session& db, std::string_view consumer,
                                                       std::string_view topic);

/// The offset after which a reader finds the first event that remains.
[[nodiscard]] std::int64_t offset_before_first(session& db, std::string_view topic);

/// Removes the events that were created before this time, up to the first that was not. An event
/// that is dated in the future, or before the clock was set, is removed with a later one.
std::int64_t trim_older(session& db, std::string_view topic, std::int64_t created_before,
                        std::int64_t limit, std::int64_t now);

/// Removes the events that all consumers have passed. Without consumers it removes none, since a
/// consumer may be added later.
std::int64_t trim_consumed(session& db, std::string_view topic, std::int64_t limit);

} // namespace skein::sqlite::store
