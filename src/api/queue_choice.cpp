#include "backend/queue.hpp"
#include "core/format.hpp"

#include <skein/error.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

namespace {

using queue_handles = std::vector<std::shared_ptr<const backend::queue>>;

// Each poll for a waiting claim queries all of its queues.
constexpr std::size_t max_queues = 100;

void require_choice(const queue_handles& queues)
{
    if (queues.empty() || queues.size() > max_queues) {
        throw error(errc::invalid_argument, core::format("queues: {} given; 1 to {} are accepted",
                                                         queues.size(), max_queues));
    }
    for (auto queue = queues.begin(); queue != queues.end(); ++queue) {
        const auto is_same = [&](const auto& other) { return other->is_same_as(**queue); };
        if (std::any_of(queues.begin(), queue, is_same)) {
            throw error(errc::invalid_argument,
                        "queues: '" + (*queue)->name() + "' is listed twice; list each queue once");
        }
        if ((*queue)->engine() != queues.front()->engine()) {
            throw error(errc::invalid_argument, "queues: '" + queues.front()->name() + "' and '" +
                                                    (*queue)->name() +
                                                    "' belong to different database objects. Use "
                                                    "one run, or one claim, for each database");
        }
    }
}

} // namespace

queue_choice::queue_choice(const queue& only) noexcept : claims_(only.state_) {}

queue_choice::queue_choice(std::span<const queue> queues)
{
    queue_handles states;
    for (const queue& queue : queues) {
        states.push_back(queue.state_);
    }
    require_choice(states);
    claims_ = states.front()->choice(states);
}

queue_choice::queue_choice(std::initializer_list<queue> queues)
    : queue_choice(std::span<const queue>(queues.begin(), queues.size()))
{
}

} // namespace skein::inline v1_0
