#include "backend/rate_limit.hpp"
#include "api/arguments/common.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/standing_clock.hpp"
#include "runtime/wait.hpp"

#include <skein/rate_limit.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace skein::inline v1_0 {

namespace {

using limit_handle = std::shared_ptr<const backend::rate_limit>;

asio::awaitable<void> expect_permit(asio::awaitable<bool> wait)
{
    // Without a time limit it ends with a permit, or throws.
    co_await std::move(wait);
}

asio::awaitable<bool> wait_for_permit(const limit_handle& state, runtime::timeout timeout)
{
    return runtime::await_wait(
        state->engine(), timeout,
        [state](runtime::timeout time_left) { return state->take(time_left); },
        [](permit_outcome permit, bool /*is_cancelled*/) { return permit.is_taken; });
}

/// Advances the manual clock of a drain to the next permit, since waiting would never end.
asio::awaitable<bool> advance_to_permit(limit_handle state, duration limit)
{
    using std::chrono::microseconds;
    constexpr std::chrono::years longest_step{100}; // a clock overflows after 292 years
    const runtime::steady_time began = state->engine()->steady_now();
    while (true) {
        const runtime::steady_time asked_at = state->engine()->steady_now();
        const permit_outcome permit =
            co_await runtime::await_request(state->engine(), state->try_take());
        if (permit || asked_at - began + permit.retry_after > limit) {
            co_return permit.is_taken;
        }
        if (permit.retry_after > longest_step) {
            break;
        }
        const auto step = std::chrono::round<microseconds>(permit.retry_after);
        runtime::standing_clock::advance_to(*state->engine(),
                                            asked_at + std::max(step, microseconds(1)));
    }
    co_return co_await wait_for_permit(state, arguments::checked_timeout(limit));
}

asio::awaitable<bool> await_permit(const limit_handle& state, duration limit)
{
    const runtime::timeout timeout = arguments::checked_timeout(limit);
    if (!timeout.is_immediate() && runtime::standing_clock::affects(*state->engine())) {
        return advance_to_permit(state, limit);
    }
    return wait_for_permit(state, timeout);
}

} // namespace

rate_limit::rate_limit(std::shared_ptr<const backend::rate_limit> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

std::string_view rate_limit::name() const noexcept
{
    return state_->settings().name;
}

asio::awaitable<permit_outcome> rate_limit::try_take() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->try_take(); });
}

permit_outcome rate_limit::try_take(transaction& tx) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->try_take());
    });
}

asio::awaitable<void> rate_limit::take() const
{
    return runtime::await_verb(
        state_->engine(), [&] { return expect_permit(await_permit(state_, duration::max())); });
}

asio::awaitable<bool> rate_limit::take_within(duration limit) const
{
    return runtime::await_verb(state_->engine(), [&] { return await_permit(state_, limit); });
}

bool rate_limit::operator==(const rate_limit& other) const noexcept
{
    return state_->is_same_as(*other.state_);
}

} // namespace skein::inline v1_0
