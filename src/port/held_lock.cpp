#include "port/held_lock.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <random>

namespace skein::port {

namespace {

std::string make_token()
{
    std::random_device random;
    std::array<char, 17> token{};
    std::snprintf(token.data(), token.size(), "%08x%08x", random(), random());
    return token.data();
}

} // namespace

held_lock::held_lock(std::shared_ptr<const named_lock> lock)
    : lock_(std::move(lock)), owner_(lock_->settings().owner + '#' + make_token())
{
}

runtime::steady_time held_lock::held_until() const noexcept
{
    return runtime::steady_time(runtime::steady_time::duration(held_until_));
}

bool held_lock::is_held() const noexcept
{
    // A forked child has a copy, not the lock.
    return stage_ == stage::held && !engine()->is_left_behind() &&
           engine()->steady_now() < held_until() &&
           engine()->wall_now().time_since_epoch().count() < wall_until_;
}

std::chrono::nanoseconds held_lock::renewal_pause() const noexcept
{
    const auto longest = std::chrono::duration_cast<std::chrono::seconds>(longest_hold);
    const std::chrono::nanoseconds ttl =
        std::min(std::chrono::seconds{lock_->settings().ttl}, longest);
    return ttl / 3;
}

bool held_lock::end() noexcept
{
    return stage_.exchange(stage::over) != stage::over;
}

bool held_lock::begin() noexcept
{
    stage before = stage::pending;
    return stage_.compare_exchange_strong(before, stage::held);
}

void held_lock::set_time(lock_time until) noexcept
{
    held_until_ = until.held_until.time_since_epoch().count();
    wall_until_ = until.wall_until.time_since_epoch().count();
    leased_until_ = until.leased_until;
}

} // namespace skein::port
