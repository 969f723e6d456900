#pragma once

#include "postgres/engine/batch.hpp"
#include "postgres/wire/connection.hpp"
#include "postgres/wire/rows.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace skein::postgres {

/// Which call serves each group of a batch.
///
/// Most groups have a call of their own. But a service with a worker for each of many queues polls
/// many wait queues of one waiter each, and a commit for each would cost more than their jobs. So
/// such groups share calls, and so do those that wait for locks, permits or results. If a shared
/// call fails, each of its groups gets a call of its own next.
class call_plan {
public:
    explicit call_plan(const batch& groups);

    /// The calls, in the order of their first groups. `groups` must be those of the constructor.
    [[nodiscard]] std::vector<call> encode(const batch& groups) const;

    // These take the index of a group.

    [[nodiscard]] bool is_shared(std::size_t group) const noexcept
    {
        return calls_[places_[group].call_index].sharers.size() > 1;
    }

    /// `outcomes` has one element for each call.
    [[nodiscard]] const outcome& outcome_of(std::size_t group,
                                            const std::vector<outcome>& outcomes) const noexcept
    {
        return outcomes[places_[group].call_index];
    }

    /// The group's part of the result of its call.
    [[nodiscard]] result_splitter rows_of(std::size_t group,
                                          const shared_result& result) const noexcept;

private:
    struct planned_call {
        std::size_t first_group = 0;
        std::vector<std::shared_ptr<waiter>> sharers; ///< empty unless it can be shared
        std::size_t size = 0;                         ///< of all sharers together
    };

    struct place {
        std::size_t call_index = 0;
        std::size_t offset = 0; ///< the size of the sharers before it
        std::size_t size = 0;
    };

    std::vector<planned_call> calls_;
    std::vector<place> places_; ///< for each group
};

} // namespace skein::postgres
