// Commits a batch, and then completes or requeues its operations.

#include "sqlite/engine/commit.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/errors.hpp"

#include <algorithm>
#include <cstddef>
#include <new>
#include <utility>

namespace skein::sqlite::engine {

void committer::commit_and_complete(batch& batch, std::deque<std::shared_ptr<write_op>>& writes,
                                    wait_list& waiters)
{
    waiters_go_first_ = !waiters_go_first_ && !has_room() && waiters.has_dirty();
    if (!batch_error_) {
        commit();
    }
    if (batch_error_) {
        rollback_.run();
        waiters.set_all_dirty(); // what the wait queues found was rolled back
    }
    const bool is_repeated = throttle_.end_batch(batch_error_);
    if (is_repeated) {
        repeat_later(writes, waiters);
    }
    const bool is_reported = !members_.empty() || !unserved_.empty();
    if (is_reported || !is_repeated) {
        complete_members(batch);
    }
    last_ = is_repeated ? outcome() : outcome{batch_error_, is_reported};
    reset();
}

/// Takes the writes and claims out of a batch that was rolled back, and queues them in their order.
void committer::repeat_later(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters)
{
    members_.reserve(members_.size() + unserved_.size());
    for (std::shared_ptr<waiter>& unserved : std::exchange(unserved_, {})) {
        members_.push_back({std::move(unserved), nullptr});
    }
    std::ptrdiff_t position = 0;
    for (auto entry = members_.begin(); entry != members_.end();) {
        const bool is_write = entry->op->op_category() == file_operation::category::write;
        if (is_write && !static_cast<write_op&>(*entry->op).is_callback()) {
            writes.insert(writes.begin() + position++,
                          std::static_pointer_cast<write_op>(entry->op));
        } else if (!is_write && static_cast<waiter&>(*entry->op).is_claim()) {
            waiters.add(std::static_pointer_cast<waiter>(entry->op), time_.steady_now());
        } else {
            ++entry;
            continue;
        }
        entry = members_.erase(entry);
    }
    waiters.set_all_dirty();
}

void committer::commit()
{
    if (sink_.has_observer()) {
        commit_begun_ = time_.steady_now();
    }
    try {
        space_.check_transaction();
        commit_.run();
    } catch (const sqlite::api_error& failure) {
        batch_error_ = to_error(failure, file_);
    }
    committed_ = time_.steady_now();
    if (!batch_error_) {
        owner_.grace().note_access(started_, committed_);
    }
}

void committer::reset() noexcept
{
    members_.clear();
    unserved_.clear();
    events_.discard_from(0);
    batch_error_.reset();
    has_worked_ = false;
    has_lost_lock_ = false;
}

/// Must not fail: everything that it needs was allocated before the commit.
void committer::complete_members(batch& batch) noexcept
{
    if (!batch_error_) {
        batch.run_actions();
    }
    if (sink_.has_observer()) {
        emit_batch_finished();
    }
    runtime::caller_group callers;
    for (member& entry : members_) {
        if (entry.failure) {
            entry.op->complete(std::move(entry.failure), callers);
        } else if (batch_error_) {
            entry.op->complete(std::make_exception_ptr(*batch_error_), callers);
        } else {
            entry.op->committed();
            entry.op->complete(nullptr, callers);
        }
    }
    for (const std::shared_ptr<waiter>& unserved : unserved_) {
        unserved->complete(batch_error_ ? std::make_exception_ptr(*batch_error_) : nullptr,
                           callers);
    }
}

/// Called before any caller is resumed, so that the observer's counts never lag behind what a
/// caller knows.
void committer::emit_batch_finished() noexcept
{
    if (batch_error_) {
        sink_.emit_storage(storage_event::commit_failed{members_.size(), *batch_error_});
        return;
    }
    try {
        events_.flush();
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): drops the other events
    }
    const auto failed = std::ranges::count_if(members_, &member::has_failed);
    sink_.emit_storage(storage_event::commit_finished{
        .duration = committed_ - started_,
        .operations = unreported_failures_ + members_.size(),
        .failed = unreported_failures_ + static_cast<std::size_t>(failed),
        .commit = committed_ - commit_begun_});
    unreported_failures_ = 0;
}

} // namespace skein::sqlite::engine
