#include "worker/filling_batch.hpp"

#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace skein::worker {

claim_size filling_batch::room() const noexcept
{
    const arguments::batch_limits& limits = *run_.settings.batches;
    if (bytes_ >= limits.max_bytes) {
        return {};
    }
    return {limits.max_size - tasks_.size(), limits.max_bytes - bytes_};
}

bool filling_batch::admits(const task& claimed)
{
    if (claimed.can_be_prefetched()) {
        return true;
    }
    if (claimed.attempt() == 1 && !std::exchange(has_warned_, true)) {
        run_.warn(runtime::in_one_line(claimed.name() +
                                       " has only one attempt, so it runs alone; jobs need a "
                                       "max_attempts of 2 or more to share a batch"));
    }
    return false;
}

void filling_batch::add(std::shared_ptr<task> claimed)
{
    const std::chrono::nanoseconds max_wait = run_.settings.batches->max_wait;
    if (is_empty() && max_wait.count() != 0 && run_.settings.mode == run_mode::endless) {
        alarm_ = run_.set_alarm(max_wait, [this, weak = run_.weak_from_this()] {
            if (const auto run = weak.lock()) {
                alarm_.reset();
                run->request_update();
            }
        });
    }
    bytes_ += std::ssize(claimed->payload());
    tasks_.push_back(std::move(claimed));
}

std::shared_ptr<task> filling_batch::take(const backend::lease& lease)
{
    const auto position =
        std::ranges::find(tasks_, &lease, [](const auto& member) { return &member->lease(); });
    if (position == tasks_.end()) {
        return nullptr;
    }
    std::shared_ptr<task> claimed = std::move(*position);
    tasks_.erase(position);
    bytes_ -= std::ssize(claimed->payload());
    if (is_empty()) {
        alarm_.reset();
    }
    return claimed;
}

std::vector<std::shared_ptr<task>> filling_batch::take_all()
{
    alarm_.reset();
    bytes_ = 0;
    return std::exchange(tasks_, {});
}

} // namespace skein::worker
