#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/engine/notifications.hpp"
#include "postgres/engine/transaction_pool.hpp"
#include "postgres/engine/wait_queue.hpp"
#include "runtime/engine.hpp"

#include <cstddef>
#include <exception>
#include <optional>
#include <string>

namespace skein::postgres {

/// The number of a group's operations that an observer is told of. The engine's own do not count.
[[nodiscard]] std::size_t count_reported(const call_group& group) noexcept;

/// Ends operations, and tells everybody whom that concerns: their callers, the waiters of all
/// processes, the observer and the log. Used on the strand.
class settlement {
public:
    /// All three must outlive this object.
    settlement(runtime::engine& engine, wait_list& waits, notifier& notifications) noexcept
        : engine_(engine), waits_(waits), notifier_(notifications)
    {
    }

    /// Gives the operations of a committed call their rows. A waiter may go on waiting.
    void settle(const call_group& group, result_splitter splitter,
                const std::vector<dropped_job>& drops);

    /// Completes a user's transaction that has committed or failed.
    void settle(user_transaction& tx);

    /// `was_sent`: whether the server may have received the operations.
    void fail(const call_group& group, const std::exception_ptr& failure, bool was_sent);

    /// Fails every operation of a batch, and notifies the observer.
    void fail(const batch& groups, const std::exception_ptr& failure, bool was_sent);

    /// Completes and removes the operations that have been cancelled since the batch was formed.
    void drop_cancelled(batch& groups);

    /// Wakes the sources, and logs the warnings, that the functions of a call have raised.
    void pass_on_notices(const outcome& answer);

    /// Appends the call that wakes the waiters of other processes, if it is due.
    void add_notification(batch& groups) noexcept;

    /// Reports a batch of one operation to the observer. `started_at` is absent if it never began,
    /// or if nobody observes.
    void report_single(const std::optional<runtime::steady_time>& started_at,
                       bool has_failed) noexcept;

private:
    void report_drops(const std::vector<dropped_job>& drops) noexcept;
    void wake(const std::string& source) noexcept;
    void log_throttled(const std::string& text);

    runtime::engine& engine_;
    wait_list& waits_;
    notifier& notifier_;
    runtime::steady_time next_log_line_at_ = runtime::steady_time::min();
};

/// Like `to_public_error`. A server that refuses all writes, as it does in a failover, is
/// `errc::unavailable`, unless the database was opened read-only.
[[nodiscard]] std::exception_ptr to_error_of(const runtime::engine& database,
                                             const std::exception_ptr& failure, bool was_sent);

} // namespace skein::postgres
