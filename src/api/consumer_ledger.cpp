#include "api/consumer_ledger.hpp"

#include "core/format.hpp"

#include <algorithm>
#include <cstddef>
#include <new>
#include <utility>

namespace skein::api {

namespace {

// Bounds the memory of a consumer that never saves.
constexpr std::size_t max_unsaved_calls = 10'000;

} // namespace

void consumer_ledger::note_returned(std::span<const stream_event> events) noexcept
{
    const std::lock_guard lock(mutex_);
    for (const stream_event& event : events) {
        if (event.offset > saved_at_start_) {
            break;
        }
        repeated_ = event.offset;
    }
    const std::int64_t previous = std::exchange(latest_call_, events.back().offset);
    if (previous <= confirmed_) {
        return;
    }
    if (earlier_calls_.size() == max_unsaved_calls) {
        forgotten_call_ = std::max(forgotten_call_, earlier_calls_.front());
        earlier_calls_.pop_front();
    }
    try {
        earlier_calls_.push_back(previous);
    } catch (const std::bad_alloc&) {
        forgotten_call_ = previous; // throwing would lose the events
    }
}

std::shared_ptr<consumer_ledger::own_save> consumer_ledger::begin_save(std::int64_t offset,
                                                                       save_kind kind)
{
    return std::make_shared<own_save>(shared_from_this(), offset, kind);
}

std::optional<std::string> consumer_ledger::find_objection(std::optional<std::int64_t> stored,
                                                           std::int64_t offset) const
{
    if (!stored) {
        return "its name was forgotten; make a new consumer";
    }
    const std::lock_guard lock(mutex_);
    const std::int64_t expected = std::max(saved_at_start_, confirmed_);
    bool is_own = *stored == expected;
    // What a transaction has booked counts only through `stored`, since it may have been undone.
    std::int64_t declared = confirmed_;
    for (const pending_save& save : pending_) {
        is_own = is_own || save.offset == *stored;
        declared = save.kind == save_kind::declared ? std::max(declared, save.offset) : declared;
    }
    if (repeated_ > declared) {
        return "it has started below the saved offset " + std::to_string(saved_at_start_) +
               "; to apply those events again, call forget_consumer, and make a new consumer";
    }
    if (!is_own) {
        return core::format("the saved offset is {} instead of {}, so another consumer has used "
                            "its name; make a new consumer",
                            *stored, expected);
    }
    if (const auto unsaved = find_skipped(std::max(*stored, declared), offset)) {
        return "it has returned the event " + std::to_string(*unsaved) +
               " earlier, and has not saved it; make a new consumer";
    }
    return std::nullopt;
}

/// Returns an event that a save of `offset` would pass over: one after `done` that a call has
/// returned before the call that has returned `offset`.
std::optional<std::int64_t> consumer_ledger::find_skipped(std::int64_t done,
                                                          std::int64_t offset) const noexcept
{
    if (forgotten_call_ > done && offset > done) {
        return forgotten_call_;
    }
    const auto call = std::ranges::upper_bound(earlier_calls_, done);
    return call != earlier_calls_.end() && *call < offset ? std::optional(*call) : std::nullopt;
}

consumer_ledger::own_save::own_save(std::shared_ptr<consumer_ledger> ledger, std::int64_t offset,
                                    save_kind kind)
    : ledger_(std::move(ledger))
{
    const std::lock_guard lock(ledger_->mutex_);
    entry_ = ledger_->pending_.insert(ledger_->pending_.end(), {offset, kind});
}

consumer_ledger::own_save::~own_save()
{
    const std::lock_guard lock(ledger_->mutex_);
    ledger_->pending_.erase(entry_);
}

void consumer_ledger::own_save::confirm() noexcept
{
    const std::lock_guard lock(ledger_->mutex_);
    ledger_->confirmed_ = std::max(ledger_->confirmed_, entry_->offset);
    std::deque<std::int64_t>& calls = ledger_->earlier_calls_;
    calls.erase(calls.begin(), std::ranges::upper_bound(calls, ledger_->confirmed_));
}

} // namespace skein::api
