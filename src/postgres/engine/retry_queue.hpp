#pragma once

#include "postgres/engine/batch.hpp"

#include <cstddef>
#include <list>
#include <optional>
#include <string>

namespace skein::postgres {

/// Why a batch runs, which decides the connections that it may take.
enum class batch_role {
    general,
    leases,  ///< see `command::is_about_leases`
    blocked, ///< its operations have waited for locks in vain; one such batch runs at a time
};

/// A batch, from its first attempt to its last.
struct pending_batch {
    batch groups;
    batch_role role = batch_role::general;
    std::string lane = {}; ///< the lane that it holds, if any; see `command::lane`
    int failures = 0;
};

/// Removes the operations that must not be tried again from a batch that had no effect, and returns
/// them: those whose deadline is not after `now`, and those that do not wait for a lock.
///
/// `is_locked`: whether a lock was in the way. `command::lock_policy` then applies.
[[nodiscard]] batch take_expired(batch& groups, real_time now, bool is_locked);

/// The batches that had no effect and are to be tried again, because they got no connection or no
/// lock. They wait here, where they occupy no connection.
class retry_queue {
public:
    /// Queues a batch, or merges it into one that already waits.
    void add(pending_batch failed, real_time now);

    /// Removes and returns the first batch that is due and that `can_start` accepts.
    template <class Predicate>
    [[nodiscard]] std::optional<pending_batch> take_due(real_time now, Predicate can_start)
    {
        for (auto next = entries_.begin(); next != entries_.end(); ++next) {
            if (next->due <= now && can_start(next->pending.role)) {
                std::optional<pending_batch> taken(std::move(next->pending));
                entries_.erase(next);
                return taken;
            }
        }
        return std::nullopt;
    }

    /// When the next batch falls due, after `now`.
    [[nodiscard]] real_time next_due(real_time now) const noexcept;

    /// Makes all batches due.
    void end_pauses() noexcept;

    /// Calls `visit(op&)` for each operation.
    template <class Visit>
    void for_each(Visit visit) const
    {
        for (const entry& waiting : entries_) {
            for (const call_group& group : waiting.pending.groups) {
                group.for_each(visit);
            }
        }
    }

    [[nodiscard]] std::size_t count_blocked() const noexcept;
    [[nodiscard]] bool is_empty() const noexcept { return entries_.empty(); }
    void clear() noexcept { entries_.clear(); }

private:
    struct entry {
        pending_batch pending;
        real_time due;
    };

    std::list<entry> entries_;
};

} // namespace skein::postgres
