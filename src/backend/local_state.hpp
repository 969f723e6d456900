#pragma once

#include "backend/line_directory.hpp"
#include "backend/loop_worker.hpp"
#include "backend/suspect_decisions.hpp"
#include "backend/suspect_gate.hpp"
#include "runtime/engine.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace skein::backend {

/// Counts the drops of untouched handles, which the database does not.
class failure_counts {
public:
    /// Returns how many failures the item has had, with this one. Safe from any thread.
    [[nodiscard]] std::int64_t add(const std::string& item)
    {
        constexpr std::size_t max_items = 10'000; // other processes may have finished them
        const std::lock_guard lock(mutex_);
        if (counts_.size() == max_items) {
            counts_.clear();
        }
        return ++counts_[item];
    }

private:
    std::mutex mutex_;
    std::map<std::string, std::int64_t> counts_;
};

/// What the policies above the engines remember about one database object, in this process only.
/// Each `driver` attaches one to its engine.
struct local_state final : runtime::attachment {
    [[nodiscard]] static local_state& of(const runtime::engine& database) noexcept
    {
        return static_cast<local_state&>(database.attached());
    }

    std::vector<std::shared_ptr<runtime::operation>> take_last_writes() override
    {
        return loops.make_last_reports();
    }

    failure_counts failures;
    line_directory enqueue_lines;
    line_directory key_watches;
    std::atomic<std::size_t> keyed_claims = 0; ///< see `keyed_claim`
    loop_workers loops;
    suspect_gate suspects;
    suspect_decisions decided_suspects;
};

} // namespace skein::backend
