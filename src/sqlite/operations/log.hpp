#pragma once

#include "backend/stream.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/store/log.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// The operations that topics and channels have in common.

namespace skein::sqlite::operations {

/// A topic or a channel, as its operations see it.
struct file_log {
    /// `name` must outlive the log.
    file_log(engine::file_engine& engine, store::log_kind kind, std::string_view name);

    const store::log_id id;
    const std::string wait_key_prefix; ///< the prefix of its followers' wait keys
    const std::shared_ptr<engine::wait_source> source;
};

/// Points into the topic or channel, and keeps that alive.
using log_handle = std::shared_ptr<const file_log>;

[[nodiscard]] stream_event public_event(sql::log::entry_row&& row);

/// Appends one entry. The result is its number.
[[nodiscard]] runtime::request<std::int64_t> append_to_log(log_handle log,
                                                           backend::new_event&& entry);

/// Appends entries, all or none. The result has their numbers.
[[nodiscard]] runtime::request<std::vector<std::int64_t>>
append_to_log(log_handle log, backend::new_events&& entries);

/// See `backend::followed_log::next_page`. `Entry` is `stream_event` or `notification`.
template <class Entry>
[[nodiscard]] runtime::request<std::shared_ptr<backend::log_page<Entry>>>
wait_for_page(log_handle log, const backend::log_cursor& cursor, std::size_t max_count,
              runtime::timeout timeout);

/// Finds where a new follower starts, with `read(db)`, which returns an optional. The result is
/// also empty if the schema should be upgraded first: only its triggers tell a follower that it has
/// missed entries.
template <class Read>
[[nodiscard]] auto read_start(const std::shared_ptr<runtime::engine>& engine, Read read)
{
    const database_options& options = static_cast<engine::file_engine&>(*engine).options();
    const bool may_upgrade = options.create_schema && !options.read_only;
    auto read_if_ready = [may_upgrade,
                          read = std::move(read)](const engine::read_context& context) {
        const bool needs_upgrade = may_upgrade && !context.tables.is_current();
        return needs_upgrade ? std::nullopt : read(context.tables.to_read());
    };
    return runtime::await_result(
        engine, make_file_read_op(engine::read_length::lookup, std::move(read_if_ready)));
}

} // namespace skein::sqlite::operations
