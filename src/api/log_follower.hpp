#pragma once

#include "backend/stream.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/wait.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace skein::api {

/// Reads a topic or channel from a cursor onwards, one page at a time. It keeps a page until its
/// entries have been taken, so a cancellation never loses an entry.
///
/// Only one call at a time may use it, and that call holds a `call_guard`.
template <class Entry>
class log_follower {
public:
    using followed_log = backend::followed_log<Entry>;

    /// Throws `errc::invalid_argument` if another call is using the follower.
    class call_guard {
    public:
        explicit call_guard(log_follower& follower) : follower_(follower)
        {
            if (follower_.is_busy_.exchange(true)) {
                throw error(errc::invalid_argument,
                            "'" + follower_.log_->name() +
                                "': another call is already waiting for the next entry; only one "
                                "call may wait at a time");
            }
        }
        call_guard(const call_guard&) = delete;
        call_guard& operator=(const call_guard&) = delete;
        ~call_guard() { follower_.is_busy_ = false; }

    private:
        log_follower& follower_;
    };

    log_follower(std::shared_ptr<const followed_log> log, const backend::log_cursor& start)
        : log_(std::move(log)), cursor_(start)
    {
    }

    [[nodiscard]] const followed_log& log() const noexcept { return *log_; }

    /// Returns the number of entries that have been fetched but not taken.
    [[nodiscard]] std::size_t remaining() const noexcept
    {
        return page_ == nullptr ? 0 : page_->entries.size() - next_;
    }
    [[nodiscard]] bool is_empty() const noexcept { return remaining() == 0; }

    /// Waits for a page of up to `max_count` entries. The follower stays empty on timeout. Throws
    /// `lagged` if entries were missed; the page can still be taken afterwards.
    asio::awaitable<void> fetch(std::size_t max_count, runtime::timeout timeout)
    {
        const auto next_page = [this, max_count](runtime::timeout time_left) {
            return log_->next_page(cursor_, max_count, time_left);
        };
        const auto unless_cancelled = [](page_handle page, bool is_cancelled) {
            if (is_cancelled) { // the caller would not receive the result
                std::rethrow_exception(runtime::cancelled_failure());
            }
            return page;
        };
        const page_handle page =
            co_await runtime::await_wait(log_->engine(), timeout, next_page, unless_cancelled);
        set_page(page);
    }

    /// Call this before taking entries from a page that an earlier call fetched. A coroutine that
    /// never suspends completes some time after it returns, and a cancellation in between would
    /// lose its result. It throws if the caller is cancelled meanwhile.
    static asio::awaitable<void> suspend_once()
    {
        const asio::cancellation_state cancellation = co_await asio::this_coro::cancellation_state;
        const asio::cancellation_type before = cancellation.cancelled();
        co_await asio::post(asio::use_awaitable);
        if (cancellation.cancelled() != before) {
            std::rethrow_exception(runtime::cancelled_failure());
        }
    }

    /// Takes up to `max_count` entries from the page. If it throws, they remain available.
    [[nodiscard]] std::vector<Entry> take(std::size_t max_count)
    {
        if (is_empty()) {
            return {};
        }
        if (next_ == 0 && max_count >= page_->entries.size() && !page_->is_shared) {
            return std::move(std::exchange(page_, nullptr)->entries);
        }
        const std::size_t count = std::min(max_count, remaining());
        const std::span entries = std::span(page_->entries).subspan(next_, count);
        std::vector<Entry> taken = page_->is_shared
                                       ? std::vector<Entry>(entries.begin(), entries.end())
                                       : std::vector<Entry>(std::move_iterator(entries.begin()),
                                                            std::move_iterator(entries.end()));
        next_ += count;
        if (is_empty()) {
            page_.reset(); // frees the memory while the reader is idle
        }
        return taken;
    }

private:
    using page_handle = typename followed_log::page_handle;

    void set_page(const page_handle& page)
    {
        // Allocate the exception before changing any state. Otherwise a failure would hide the gap.
        std::optional<lagged> gap;
        if (page != nullptr && page->has_gap_after(cursor_)) {
            gap.emplace(log_->name(), std::max(cursor_.read, cursor_.removed) + 1,
                        page->removed_through);
        }
        page_ = page;
        next_ = 0;
        if (!is_empty()) {
            cursor_.read = backend::number_of(page_->entries.back());
        }
        if (gap) {
            cursor_.removed = gap->last();
            throw lagged(*gap);
        }
    }

    const std::shared_ptr<const followed_log> log_;
    backend::log_cursor cursor_;
    page_handle page_;     ///< may be shared with other followers
    std::size_t next_ = 0; ///< the index of the first entry not yet taken
    std::atomic<bool> is_busy_ = false;
};

} // namespace skein::api
