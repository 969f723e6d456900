#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/log.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

// A log is the events of a topic, or the notifications of a channel. It need not be created: its
// name is a string that its entries carry. All logs of one kind share a sequence of numbers, which
// are never reused, so gaps within one log are normal. Nothing is deleted automatically.
//
// Times are epoch seconds, and changes need a write transaction.

namespace skein::sqlite::store {

/// The shared format has separate tables for the two kinds.
enum class log_kind : std::uint8_t { events, notifications };

struct log_id {
    log_kind kind;
    std::string_view name; ///< of the topic or channel
};

struct new_entry {
    std::string_view name;                              ///< of the topic or channel
    std::string_view payload;                           ///< `require_json` must accept it
    std::optional<std::string_view> key = std::nullopt; ///< only events have one
    std::optional<std::string_view> headers = std::nullopt;
};

/// Adds an entry with its headers, and returns its number. A notification may remove old ones.
std::int64_t append(session& db, log_kind kind, const new_entry& entry, std::int64_t now);

/// For honker's `notify`, which never removes anything.
std::int64_t append_without_cleanup(session& db, log_kind kind, const new_entry& entry,
                                    std::int64_t now);

/// Adds several entries, which may belong to different logs of one kind. Returns their numbers, in
/// order.
[[nodiscard]] std::vector<std::int64_t>
append(session& db, log_kind kind, std::span<const new_entry> entries, std::int64_t now);

/// Passes the entries after a number to `sink`, in order: at most `limit`, and at most the length
/// of a page. Returns `last_removed` of the same snapshot.
[[nodiscard]] std::int64_t read_page(session& db, log_id log, std::int64_t after,
                                     std::int64_t limit,
                                     const std::function<void(sql::log::entry_row&&)>& sink);

/// The number of the last entry, even if that has been removed; 0 if there was none.
[[nodiscard]] std::int64_t end_of_log(session& db, log_id log);

/// The highest number that has been removed; 0 if there is none. A reader that stopped at a lower
/// number has missed that entry, and perhaps others before it.
[[nodiscard]] std::int64_t last_removed(session& db, log_id log);

} // namespace skein::sqlite::store
