#include "operations/lock/lock_keeper.hpp"

#include "runtime/failure.hpp"
#include "runtime/memory.hpp"
#include "runtime/seconds.hpp"

#include <algorithm>
#include <chrono>

namespace skein::operations {

namespace {

// The longest pause before a retry after a failure; shorter if little time is left.
constexpr std::chrono::nanoseconds pause_after_failed_renewal = std::chrono::seconds{1};

runtime::steady_time next_renewal(const held_file_lock& held)
{
    return held.engine()->steady_now() + held.renewal_pause();
}

} // namespace

lock_keeper::lock_keeper(std::shared_ptr<held_file_lock> held)
    : waiter(kind::timer, {}), held_(std::move(held)), accepts_(held_->line() + "renewal"),
      renew_at_(std::make_shared<runtime::steady_time>(next_renewal(*held_)))
{
}

/// Ends when the lock is over: there is nothing to renew.
engine::finding lock_keeper::look(sqlite::connection /*connection*/, clock::wall_time /*now*/)
{
    if (!held_->is_held()) {
        held_->end(); // even if the clock that showed the expiry steps back
        return {engine::finding::kind::answer};
    }
    return held_->engine()->steady_now() >= *renew_at_ ? engine::work_if(true)
                                                       : engine::finding{.look_again = next_look()};
}

clock::wall_time lock_keeper::next_look() const noexcept
{
    return held_->engine()->on_the_wall(*renew_at_);
}

engine::serving lock_keeper::serve(std::span<waiter* const> /*line*/, engine::batch* tx)
{
    if (tx == nullptr || !held_->renew_in(*tx)) {
        return {.served = 1};
    }
    const runtime::steady_time next = next_renewal(*held_);
    tx->after_commit([renew_at = renew_at_, next] { *renew_at = next; });
    return {.served = 0, .look_again = held_->engine()->on_the_wall(next)};
}

void lock_keeper::failed(const std::exception_ptr& failure) noexcept
{
    if (runtime::is_final(failure) || !held_->is_held()) {
        return;
    }
    // Otherwise the lock would be lost.
    runtime::once_there_is_memory([&] {
        auto next = std::make_shared<lock_keeper>(held_);
        const runtime::steady_time soon =
            held_->engine()->steady_now() + pause_after_failed_renewal;
        *next->renew_at_ = std::min(*next->renew_at_, soon);
        held_->engine()->submit(std::move(next));
    });
}

lock_loss_waiter::lock_loss_waiter(std::shared_ptr<held_file_lock> held)
    : waiter(kind::timer, {}), held_(std::move(held)), accepts_(held_->line() + "loss")
{
}

engine::finding lock_loss_waiter::look(sqlite::connection /*connection*/, clock::wall_time /*now*/)
{
    if (!held_->is_held()) {
        return {engine::finding::kind::answer};
    }
    return {.look_again = std::min(runtime::from_seconds(held_->leased_until()),
                                   held_->engine()->on_the_wall(held_->held_until()))};
}

engine::serving lock_loss_waiter::serve(std::span<waiter* const> line, engine::batch* /*tx*/)
{
    return {.served = line.size()};
}

} // namespace skein::operations
