#include "runtime/submission_queue.hpp"

namespace skein::runtime {

bool submission_queue::push(std::shared_ptr<operation>& op)
{
    const std::lock_guard lock(mutex_);
    if (op->is_allowed_while_closing() ? is_finished_ : is_closed_) {
        return false;
    }
    can_all_join_batch_ = can_all_join_batch_ && op->can_join_batch();
    contents_.operations.push_back(std::move(op));
    wake_once();
    return true;
}

void submission_queue::push_cancellation(std::weak_ptr<operation> cancelled)
{
    const std::lock_guard lock(mutex_);
    if (!is_finished_) {
        contents_.cancelled.push_back(std::move(cancelled));
        wake_once();
    }
}

bool submission_queue::push_close(std::shared_ptr<operation> close_op)
{
    const std::lock_guard lock(mutex_);
    if (is_finished_) {
        return false;
    }
    is_closed_ = true;
    contents_.close_requests.push_back(std::move(close_op));
    wake_once();
    return true;
}

void submission_queue::schedule_work()
{
    const std::lock_guard lock(mutex_);
    if (!is_finished_) {
        wake_once();
    }
}

void submission_queue::begin_group() noexcept
{
    const std::lock_guard lock(mutex_);
    ++open_groups_;
}

void submission_queue::end_group() noexcept
{
    const std::lock_guard lock(mutex_);
    --open_groups_;
    if (std::exchange(is_wake_deferred_, false) && !is_finished_ &&
        !std::exchange(is_wake_pending_, true)) {
        wake_();
    }
}

submission_queue::contents submission_queue::take()
{
    const std::lock_guard lock(mutex_);
    is_wake_pending_ = false;
    can_all_join_batch_ = true;
    contents taken = std::exchange(contents_, {});
    taken.is_closing = is_closed_;
    taken.close_requests.swap(contents_.close_requests); // they stay queued
    return taken;
}

std::vector<std::shared_ptr<operation>> submission_queue::take_late_arrivals()
{
    std::vector<std::shared_ptr<operation>> taken;
    const std::lock_guard lock(mutex_);
    if (!is_closed_ && can_all_join_batch_) {
        taken.swap(contents_.operations);
    }
    return taken;
}

std::optional<std::vector<std::shared_ptr<operation>>> submission_queue::take_close_requests()
{
    const std::lock_guard lock(mutex_);
    if (!contents_.operations.empty()) {
        return std::nullopt;
    }
    return std::exchange(contents_.close_requests, {});
}

submission_queue::contents submission_queue::finish()
{
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    is_finished_ = true;
    return std::exchange(contents_, {});
}

void submission_queue::wake_once()
{
    if (open_groups_ != 0) {
        is_wake_deferred_ = true;
    } else if (!is_wake_pending_) {
        wake_();
        is_wake_pending_ = true;
    }
}

} // namespace skein::runtime
