#include "worker/prefetch_buffer.hpp"

#include <algorithm>
#include <utility>

namespace skein::worker {

std::size_t prefetch_buffer::refill_size() const noexcept
{
    const std::size_t room = limit_ - std::min(entries_.size(), limit_);
    const bool is_full = 2 * room < limit_ || bytes_ >= max_bytes;
    return is_full || is_stalled_ ? 0 : room;
}

void prefetch_buffer::add(std::shared_ptr<task> claimed)
{
    entries_.push_back({std::move(claimed), run_.engine().steady_now(), started_});
    bytes_ += entries_.back().claimed->payload().size();
    if (!alarm_) {
        give_back_overdue(); // only sets the alarm
    }
}

std::shared_ptr<task> prefetch_buffer::take_next()
{
    ++started_;
    if (entries_.size() == 1) {
        limit_ = std::min(2 * limit_, run_.settings.prefetch);
    }
    return remove(entries_.begin());
}

std::shared_ptr<task> prefetch_buffer::take(const backend::lease& lease)
{
    return remove(std::ranges::find(
        entries_, &lease, [](const entry& waiting) { return &waiting.claimed->lease(); }));
}

std::shared_ptr<task> prefetch_buffer::remove(const std::deque<entry>::iterator& position)
{
    if (position == entries_.end()) {
        return nullptr;
    }
    std::shared_ptr<task> claimed = std::move(position->claimed);
    entries_.erase(position);
    bytes_ -= claimed->payload().size();
    if (entries_.empty()) {
        alarm_.reset();
    }
    return claimed;
}

/// Sets the alarm for the first task that stays.
void prefetch_buffer::give_back_overdue()
{
    const runtime::steady_time now = run_.engine().steady_now();
    while (!entries_.empty() && entries_.front().added_at + max_wait <= now) {
        limit_ = std::clamp<std::size_t>(started_ - entries_.front().started_before, 1, limit_);
        is_stalled_ = true;
        run_.give_back(remove(entries_.begin()));
    }
    if (entries_.empty()) {
        return;
    }
    alarm_ = run_.set_alarm(entries_.front().added_at + max_wait - now,
                            [this, weak = run_.weak_from_this()] {
                                if (const auto run = weak.lock()) {
                                    give_back_overdue();
                                    run->request_update();
                                }
                            });
}

} // namespace skein::worker
