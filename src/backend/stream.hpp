#pragma once

#include "backend/bulk.hpp"
#include "backend/lock.hpp"
#include "core/page_size.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/asio.hpp>
#include <skein/channel.hpp>
#include <skein/consumer.hpp>
#include <skein/stream.hpp>
#include <skein/stream_event.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

// Topics and channels. Both are append-only logs of numbered entries, which readers follow with a
// cursor; see api/log_follower.hpp.

/// A reader's position in a log.
struct log_cursor {
    std::int64_t read = 0;    ///< the number of the last entry read
    std::int64_t removed = 0; ///< it knows that the entries up to this number were removed
};

/// Returns an entry's position in its log.
[[nodiscard]] inline std::int64_t number_of(const stream_event& entry) noexcept
{
    return entry.offset;
}
[[nodiscard]] inline std::int64_t number_of(const notification& entry) noexcept
{
    return entry.id;
}

/// The entries that one read found after a cursor.
template <class Entry>
struct log_page {
    std::vector<Entry> entries; ///< in order; more may follow
    /// The highest number that has been removed from the log; 0 if none or unknown.
    std::int64_t removed_through = 0;
    /// Whether several readers may hold this page. If so, it must not be modified.
    bool is_shared = true;

    /// Whether entries were removed that a reader at this cursor has not seen.
    [[nodiscard]] bool has_gap_after(const log_cursor& cursor) const noexcept
    {
        return removed_through > std::max(cursor.read, cursor.removed);
    }
};

/// The interface that topics and channels have in common.
template <class Entry>
class followed_log : public std::enable_shared_from_this<followed_log<Entry>> {
public:
    using page_handle = std::shared_ptr<log_page<Entry>>;

    followed_log(const followed_log&) = delete;
    followed_log& operator=(const followed_log&) = delete;
    virtual ~followed_log() = default;

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }
    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// Waits for entries after the cursor and returns at most `max_count`. Waiters at the same
    /// cursor may share one page. On timeout, the page is null or empty.
    [[nodiscard]] virtual runtime::request<page_handle>
    next_page(const log_cursor& cursor, std::size_t max_count, runtime::timeout timeout) const = 0;

protected:
    followed_log(std::shared_ptr<runtime::engine> engine, std::string name)
        : engine_(std::move(engine)), name_(std::move(name))
    {
    }

private:
    const std::shared_ptr<runtime::engine> engine_;
    const std::string name_;
};

/// An event to publish. It owns its strings.
struct new_event {
    std::optional<std::string> key;
    std::string payload;
    std::optional<std::string> headers; ///< see `header_text`
};
using new_events = runtime::small_vector<new_event>;

/// The checked form of `skein::event_filter`.
struct event_filter {
    std::optional<std::string> key;
    std::optional<std::int64_t> created_since; ///< epoch seconds
};

/// The checked form of `consumer_options::start`. The first member that applies decides; if none
/// does, the consumer starts at the first event.
struct consumer_origin {
    std::optional<std::int64_t> after = {};
    bool ignores_saved = false; ///< otherwise a saved offset applies
    bool starts_at_end = false;
};

/// The checked form of `event_retention`.
struct event_limits {
    std::optional<std::int64_t> older_than; ///< seconds
    std::optional<std::int64_t> keep;
    bool passed_by_all = false;
    /// Removes the events up to this offset. It stands in for all of the above.
    std::optional<std::int64_t> through = {};
};

/// Makes a page from the events of an unfiltered read. A full page gets a cursor, since more events
/// may follow.
[[nodiscard]] inline list_page<stream_event, std::int64_t> page_of(std::vector<stream_event> events,
                                                                   std::int64_t limit)
{
    list_page<stream_event, std::int64_t> page{std::move(events)};
    if (std::cmp_equal(page.size(), limit) || core::fills_a_page(page)) {
        page.next = page.back().offset;
    }
    return page;
}

/// Where a consumer starts, and its saved offset.
struct consumer_position {
    log_cursor start;
    std::int64_t saved = 0;
};

/// The object behind a `stream` handle and its consumers.
class topic : public followed_log<stream_event> {
public:
    /// Returns a lock of the same database. Relays use it so that only one of them runs.
    [[nodiscard]] virtual std::shared_ptr<const named_lock>
    make_lock(lock_settings settings) const = 0;

    /// Appends events, all or none. The result holds their offsets.
    [[nodiscard]] virtual runtime::request<std::vector<std::int64_t>>
    publish(new_events events) const = 0;

    // Reading.

    [[nodiscard]] virtual runtime::request<list_page<stream_event, std::int64_t>>
    read_since(std::int64_t offset, std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<list_page<stream_event, std::int64_t>>
    read_since(std::int64_t offset, event_filter filter, std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<std::int64_t> first_offset() const = 0;
    [[nodiscard]] virtual runtime::request<std::int64_t> last_offset() const = 0;

    // Consumers.

    /// Finds where a consumer starts, and registers its name if it is new.
    [[nodiscard]] virtual asio::awaitable<consumer_position>
    open_consumer(std::string consumer, consumer_origin origin) const = 0;
    /// The result says whether the saved offset moved. Without an offset, nothing is written.
    [[nodiscard]] virtual runtime::request<bool>
    save_offset(std::string consumer, std::optional<std::int64_t> offset) const = 0;
    /// For a user's transaction: locks the saved offset, moves it forward, and returns what it was.
    /// A name without one is not registered.
    [[nodiscard]] virtual runtime::request<std::optional<std::int64_t>>
    exchange_offset(std::string consumer, std::int64_t offset) const = 0;
    [[nodiscard]] virtual runtime::request<std::map<std::string, std::int64_t>>
    consumers() const = 0;
    [[nodiscard]] virtual runtime::request<bool> forget_consumer(std::string name) const = 0;
    [[nodiscard]] virtual runtime::request<stream_backlog> backlog(std::string consumer) const = 0;

    /// Removes the events that exceed the limits.
    [[nodiscard]] virtual bulk_operation prune(event_limits limits) const = 0;

protected:
    using followed_log::followed_log;
};

/// The object behind a `channel` handle and its listeners.
class channel : public followed_log<notification> {
public:
    /// Appends a notification. `payload` is JSON text, and `headers` comes from `header_text`. The
    /// result is the notification's id.
    [[nodiscard]] virtual runtime::request<std::int64_t>
    notify(std::string payload, std::optional<std::string> headers) const = 0;

    /// Returns the cursor at which a new listener starts: after every notification so far,
    /// including removed ones.
    [[nodiscard]] virtual asio::awaitable<log_cursor> end() const = 0;

protected:
    using followed_log::followed_log;
};

} // namespace skein::backend
