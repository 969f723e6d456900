#pragma once

#include <skein/clock.hpp>

#include <functional>

namespace skein::support {

/// While it lives, the C library tells all of this process the time that a function says. Timers
/// keep their pace, as when somebody sets the machine's clock.
class machine_time {
public:
    /// `wall` is called from any thread. End those that read the time before this object.
    explicit machine_time(std::function<clock::wall_time()> wall);
    ~machine_time();

    machine_time(const machine_time&) = delete;
    machine_time& operator=(const machine_time&) = delete;

private:
    const std::function<clock::wall_time()> wall_;
};

} // namespace skein::support
