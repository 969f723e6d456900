#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace skein::backend {

/// The lines in which calls of a database object wait, by the name of their queue or transport.
/// Only the strand changes it. What a line is, only the code that adds it knows.
class line_directory {
public:
    /// Safe from any thread. Every enqueue asks, so it takes no lock while nobody waits.
    [[nodiscard]] bool contains(const std::string& queue) const
    {
        if (is_empty_.load(std::memory_order_relaxed)) {
            return false;
        }
        const std::lock_guard lock(mutex_);
        return lines_.contains(queue);
    }

    /// Returns null if nobody waits. Call it on the strand.
    [[nodiscard]] std::shared_ptr<void> find(const std::string& queue) const
    {
        const auto entry = lines_.find(queue);
        return entry == lines_.end() ? nullptr : entry->second.lock();
    }

    void add(const std::string& queue, const std::shared_ptr<void>& line)
    {
        const std::lock_guard lock(mutex_);
        lines_[queue] = line;
        is_empty_ = false;
    }

    void remove(const std::string& queue)
    {
        const std::lock_guard lock(mutex_);
        lines_.erase(queue);
        is_empty_ = lines_.empty();
    }

private:
    mutable std::mutex mutex_;
    std::map<std::string, std::weak_ptr<void>> lines_;
    std::atomic<bool> is_empty_ = true;
};

} // namespace skein::backend
