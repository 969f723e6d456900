#pragma once

#include "runtime/io_thread.hpp"

#include <chrono>
#include <functional>

namespace skein::runtime {

/// Calls functions after a real delay, on a thread of its own. The destructor waits for a call that
/// is running, and drops the others.
class alarm_thread {
public:
    alarm_thread() = default;
    alarm_thread(const alarm_thread&) = delete;
    alarm_thread& operator=(const alarm_thread&) = delete;
    ~alarm_thread();

    /// `function` must not throw, and must not destroy this object.
    void call_after(std::chrono::nanoseconds delay, std::function<void()> function);

private:
    io_thread thread_;
};

} // namespace skein::runtime
