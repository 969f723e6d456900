#include "worker/list_pacer.hpp"

#include "backend/queue.hpp"
#include "runtime/await.hpp"

#include <chrono>
#include <exception>

namespace skein::worker {

void list_pacer::start()
{
    queues_ = run_.source->throttled_queues();
    if (!queues_.empty()) {
        run_slice(0);
    }
}

void list_pacer::stop()
{
    queues_.clear();
    alarm_.reset();
    if (slice_) {
        run_.engine().cancel(slice_);
    }
}

/// A failure is left to the next round. The claims of the run report what is wrong.
void list_pacer::run_slice(std::size_t index)
{
    const auto slice = queues_[index].queue->speed_up_lists(queues_[index].rate);
    slice_ = slice.op;
    runtime::perform(
        run_.engine(), run_.strand, slice_,
        [this, run = run_.shared_from_this(), slice, index](const std::exception_ptr& failure) {
            slice_.reset();
            const bool has_more = !failure && *slice.result;
            const std::size_t next = has_more ? index : index + 1;
            if (next < queues_.size()) {
                run_slice(next);
            } else if (!queues_.empty()) {
                pause();
            }
            run->request_update();
        });
}

void list_pacer::pause()
{
    constexpr std::chrono::seconds interval{30};
    alarm_ = run_.set_alarm(interval, [this, weak = run_.weak_from_this()] {
        if (const auto run = weak.lock()) {
            run_slice(0);
        }
    });
}

} // namespace skein::worker
