#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/engine/operation.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace skein::sqlite::engine {

struct wait_queue;

/// Wait queues, ordered by the ticket of their first waiter.
using wait_queue_index = std::map<std::uint64_t, wait_queue*>;

/// The waiters with one `wait_key`, in order of arrival.
struct wait_queue {
    std::string_view wait_key;
    std::list<std::shared_ptr<waiter>> waiters;
    std::size_t immediate_count = 0; ///< waiters with an immediate timeout
    std::uint64_t ticket = 0;        ///< of the first waiter, or of the last one to leave
    wait_source* origin = nullptr;
    bool has_work = false; ///< according to its last poll
    /// Whether something may have become claimable since the queue last found nothing.
    bool is_dirty = false;
    /// Holds its node of `wait_list::dirty_` while it is clean, so that making it dirty needs no
    /// allocation.
    wait_queue_index::node_type dirty_node;
    /// When to poll again, according to its last poll.
    std::optional<clock::wall_time> next_poll;
    /// Since when it has been unable to claim because another process holds the lock.
    std::optional<runtime::steady_time> locked_since;
};

/// All waiters of a database, grouped into wait queues. Waiting costs no queries: a queue polls
/// once for all its waiters, and only while it is dirty.
///
///                  ┌───────┐        it finds nothing         ┌───────┐
///   new queue ───▶ │ dirty │ ──────────────────────────────▶ │ clean │
///                  └───────┘ ◀────────────────────────────── └───────┘
///                              a batch notifies its source,
///                              another connection commits,
///                              or a due time has come
///
/// Used on the strand only.
class wait_list {
public:
    /// Adds a waiter at the end of its queue; its timeout counts from `now`. Has no effect if it
    /// throws.
    void add(std::shared_ptr<waiter> op, runtime::steady_time now);

    /// Removes a waiter from any position in its queue.
    std::shared_ptr<waiter> remove(waiter& op) noexcept;

    [[nodiscard]] static bool contains(const waiter& op) noexcept { return op.queue_ != nullptr; }
    [[nodiscard]] std::size_t size() const noexcept;

    /// Whether any waiter is willing to wait, as opposed to having an immediate timeout.
    [[nodiscard]] bool has_blocking() const noexcept { return blocking_count_ != 0; }

    [[nodiscard]] bool has_queues_for(wait_source& source) const noexcept
    {
        return sources_.contains(&source);
    }

    /// Whether any queue needs to poll.
    [[nodiscard]] bool has_dirty() const noexcept { return !dirty_.empty(); }

    /// These make queues poll again, because something may have become claimable.
    void set_dirty(const wait_source& changed);
    void set_dirty_by_prefix(const std::string& prefix);
    void set_all_dirty();

    /// For a commit of another connection, which may have changed anything. Of many queues, it
    /// leaves those asleep that wait for jobs where there are none.
    void notice_other_commit(store::file_tables& tables);

    /// Calls `visit` for each dirty queue, in the order in which their first waiters arrived, until
    /// it returns false. `visit` may empty its queue.
    void visit_dirty(const std::function<bool(wait_queue&)>& visit);

    /// Makes a queue clean that found nothing at `polled_at`. It polls again after a change, or at
    /// `next_poll`. Removes and returns its waiters with an immediate timeout.
    [[nodiscard]] std::vector<std::shared_ptr<waiter>>
    put_to_sleep(wait_queue& queue, clock::wall_time polled_at,
                 std::optional<clock::wall_time> next_poll);

    /// Completes the waiters whose deadline has passed.
    void expire(runtime::steady_time now);
    [[nodiscard]] std::optional<runtime::steady_time> next_deadline() const;

    /// Makes the queues dirty whose source or scheduled poll is due at `now`.
    void set_due_dirty(clock::wall_time now);

    /// Makes all queues dirty that wait for a time. Call it after the wall clock was set.
    void set_dated_dirty();

    /// The next time at which something may become claimable without a commit. It may already have
    /// passed. Queries only the sources that have changed.
    [[nodiscard]] std::optional<clock::wall_time> next_due(store::file_tables& tables,
                                                           clock::wall_time now);
    /// These fail all waiters of one queue, or of all queues. Each waiter gets its own exception,
    /// because they may be thrown on different threads.
    void fail(wait_queue& queue, const error& reason);
    void fail_all(const error& reason);

    /// Fails the queues that have waited for the lock for `timeout`. Returns how many waiters they
    /// had.
    std::size_t fail_overdue(runtime::steady_time now, runtime::steady_time::duration timeout,
                             const error& reason);

private:
    struct source_state {
        std::unordered_set<wait_queue*> queues;
        bool due_is_known = false;
        std::optional<clock::wall_time> due;
        /// When the first of its queues found nothing, since the source last changed.
        std::optional<clock::wall_time> polled_at;
    };

    void register_queue(wait_queue& queue, std::string_view wait_key, const waiter& first);
    bool visit_one(wait_queue& queue, const std::function<bool(wait_queue&)>& visit);
    void erase_queue(wait_queue& queue) noexcept;
    void count_in(const waiter& member) noexcept;
    void count_out(const waiter& member) noexcept;
    void after_removal(wait_queue& queue) noexcept;
    void make_dirty(wait_queue& queue) noexcept;
    void cancel_scheduled_poll(wait_queue& queue) noexcept;
    void make_clean(wait_queue& queue) noexcept;
    static void reset_due(source_state& state) noexcept;

    std::map<std::string, wait_queue, std::less<>> queues_;
    wait_queue_index dirty_;
    std::map<wait_source*, source_state> sources_;
    std::multimap<runtime::steady_time, waiter*> deadlines_;
    std::set<std::pair<clock::wall_time, wait_queue*>> scheduled_polls_;
    std::size_t blocking_count_ = 0;
    const wait_queue* visited_ = nullptr; ///< not erased, even if its last waiter leaves
    std::uint64_t last_ticket_ = 0;
};

} // namespace skein::sqlite::engine
