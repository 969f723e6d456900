#pragma once

#include <skein/clock.hpp>

#include <functional>
#include <memory>
#include <utility>

namespace skein::support {

/// The machine's timers, with a wall clock that shows what a function says.
class stepped_clock final : public clock {
public:
    /// `wall` is called from any thread.
    explicit stepped_clock(std::function<wall_time()> wall) : wall_(std::move(wall)) {}

    wall_time wall_now() const noexcept override { return wall_(); }
    std::chrono::steady_clock::time_point steady_now() const noexcept override
    {
        return machine_->steady_now();
    }

    std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) override
    {
        return machine_->make_alarm(std::move(executor));
    }

private:
    const std::function<wall_time()> wall_;
    const std::shared_ptr<clock> machine_ = system_clock();
};

} // namespace skein::support
