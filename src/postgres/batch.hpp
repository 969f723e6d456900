#pragma once

#include "postgres/step.hpp"
#include "runtime/memory.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace skein::postgres {

/// The operations of one call: verbs of one kind, or the first waiters of a line.
struct batch_part {
    std::vector<std::shared_ptr<verb>> verbs;
    std::vector<std::shared_ptr<waiter>> waiters;

    [[nodiscard]] std::size_t size() const noexcept { return verbs.size() + waiters.size(); }

    [[nodiscard]] call ask() const
    {
        return verbs.empty() ? waiters.front()->ask(waiters) : verbs.front()->ask(verbs);
    }

    /// Adds a part for each operation.
    void split(std::vector<batch_part>& to) const
    {
        for (const std::shared_ptr<verb>& each : verbs) {
            runtime::once_there_is_memory([&] { to.push_back({{each}, {}}); });
        }
        for (const std::shared_ptr<waiter>& each : waiters) {
            runtime::once_there_is_memory([&] { to.push_back({{}, {each}}); });
        }
    }
};

/// What one connection sends together.
using batch = std::vector<batch_part>;

[[nodiscard]] inline std::size_t count_operations(const batch& all) noexcept
{
    std::size_t count = 0;
    for (const batch_part& each : all) {
        count += each.size();
    }
    return count;
}

/// The first verb of a batch that is a turn, see `verb::turn`; otherwise null.
[[nodiscard]] inline std::shared_ptr<const verb> first_of_turn(const batch& all) noexcept
{
    const bool has_verbs = !all.empty() && !all.front().verbs.empty();
    return has_verbs && !all.front().verbs.front()->turn().empty() ? all.front().verbs.front()
                                                                   : nullptr;
}

} // namespace skein::postgres
