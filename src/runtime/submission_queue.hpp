#pragma once

#include "runtime/operation.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace skein::runtime {

/// Carries operations, cancellations and requests to close from any thread to the strand.
class submission_queue {
public:
    struct contents {
        std::vector<std::shared_ptr<operation>> operations;
        std::vector<std::weak_ptr<operation>> cancelled;
        bool is_closing = false;
        bool has_left_operations = false;                       ///< see `take`
        std::vector<std::shared_ptr<operation>> close_requests; ///< only `finish` returns them
    };

    /// `wake` must make the strand call `take`. It is called under the queue's lock, for the first
    /// entry after a `take`, and never after `finish`.
    explicit submission_queue(std::function<void()> wake) : wake_(std::move(wake)) {}

    /// Moves from `op` and returns true, unless the queue is closed to it. If it throws, `op` is
    /// unchanged.
    bool push(std::shared_ptr<operation>& op);
    void push_cancellation(std::weak_ptr<operation> cancelled);

    /// Requests closing; the queue then accepts only the operations that are allowed while
    /// closing. Returns false after `finish`.
    bool push_close(std::shared_ptr<operation> close_op);

    /// Wakes the strand, even if nothing has arrived.
    void schedule_work();

    /// Between these two, nothing wakes the strand. Each `end_group` makes up for that, even while
    /// the group of another thread is open.
    void begin_group() noexcept;
    void end_group() noexcept;

    /// With `may_leave`, it leaves the operations in the queue if all of them can wait for company.
    [[nodiscard]] contents take(bool may_leave);

    /// Makes the next `take` leave nothing, and wakes the strand unless the queue is empty.
    void hurry();

    /// Takes only the operations, during a batch. Takes none if one of them cannot join a batch, or
    /// if the queue is closed; they then wait for `take`.
    [[nodiscard]] std::vector<std::shared_ptr<operation>> take_late_arrivals();

    /// Takes the requests to close. Returns nothing while operations wait for `take`.
    [[nodiscard]] std::optional<std::vector<std::shared_ptr<operation>>> take_close_requests();

    /// The final `take`; the strand is never woken again.
    [[nodiscard]] contents finish();

private:
    void take_operations(std::vector<std::shared_ptr<operation>>& taken) noexcept;
    void wake_once();

    std::mutex mutex_;
    std::function<void()> wake_;
    contents contents_;
    bool can_all_join_batch_ = true;
    bool can_all_wait_ = true;
    bool is_closed_ = false;
    bool is_finished_ = false;
    bool is_wake_pending_ = false;
    std::size_t open_groups_ = 0;
    bool is_wake_deferred_ = false;
};

} // namespace skein::runtime
