#pragma once

#include <condition_variable>
#include <mutex>

namespace skein::support {

/// Blocks threads until a number of them have arrived.
class rendezvous {
public:
    explicit rendezvous(int threads) : missing_(threads) {}

    void arrive_and_wait()
    {
        std::unique_lock lock(mutex_);
        --missing_;
        arrival_.notify_all();
        arrival_.wait(lock, [this] { return missing_ <= 0; });
    }

    [[nodiscard]] bool is_complete()
    {
        const std::lock_guard lock(mutex_);
        return missing_ <= 0;
    }

private:
    std::mutex mutex_;
    std::condition_variable arrival_;
    int missing_;
};

} // namespace skein::support
