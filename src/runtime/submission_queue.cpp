#include "runtime/submission_queue.hpp"

namespace skein::runtime {

bool submission_queue::push(std::shared_ptr<operation>& op)
{
    const std::lock_guard lock(mutex_);
    if (op->is_allowed_while_closing() ? is_finished_ : is_closed_) {
        return false;
    }
    can_all_join_batch_ = can_all_join_batch_ && op->can_join_batch();
    can_all_wait_ = can_all_wait_ && op->can_wait_for_company();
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

submission_queue::contents submission_queue::take(bool may_leave)
{
    const std::lock_guard lock(mutex_);
    is_wake_pending_ = false;
    contents taken;
    taken.cancelled.swap(contents_.cancelled);
    taken.is_closing = is_closed_;
    if (may_leave && can_all_wait_ && !is_closed_) {
        taken.has_left_operations = !contents_.operations.empty();
    } else {
        take_operations(taken.operations);
    }
    return taken;
}

void submission_queue::hurry()
{
    const std::lock_guard lock(mutex_);
    if (can_all_wait_ && !contents_.operations.empty()) {
        can_all_wait_ = false;
        wake_once();
    }
}

std::vector<std::shared_ptr<operation>> submission_queue::take_late_arrivals()
{
    std::vector<std::shared_ptr<operation>> taken;
    const std::lock_guard lock(mutex_);
    if (!is_closed_ && can_all_join_batch_) {
        take_operations(taken);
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

void submission_queue::take_operations(std::vector<std::shared_ptr<operation>>& taken) noexcept
{
    taken.swap(contents_.operations);
    can_all_join_batch_ = true;
    can_all_wait_ = true;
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
