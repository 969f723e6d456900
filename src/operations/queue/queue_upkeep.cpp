#include "operations/queue/any_queue.hpp"
#include "operations/queue/file_queue.hpp"
#include "operations/queue/job_events.hpp"
#include "operations/queue/many_jobs.hpp"
#include "operations/slices.hpp"
#include "operations/small_unit.hpp"
#include "runtime/seconds.hpp"
#include "store/queue/throughput.hpp"

#include <utility>

namespace skein::operations {

namespace {

bool cancel_in(const file_queue& queue, engine::batch& batch, std::int64_t id)
{
    const bool is_cancelled = queue.ready(batch).canceller.cancel(queue.name(), id);
    if (is_cancelled) {
        queue_store::touch_end(batch, id);
        batch.touch(*queue.source); // another job with its key may have taken its place
        note_cancelled(batch, queue.name(), id);
    }
    return is_cancelled;
}

bool cancel_anywhere(queue_store& store, engine::batch& batch, std::int64_t id)
{
    queue_statements& there = store.ready(batch);
    // Once it is cancelled, its queue can no longer be found.
    const auto live = batch.is_observed() ? there.inspection.find_live(id) : std::nullopt;
    const bool is_cancelled = there.canceller.cancel(id);
    if (is_cancelled) {
        queue_store::touch_end(batch, id);
        batch.touch_everything(); // as above, but the queue is unknown
        note_cancelled(batch, live ? live->queue : std::string(), id);
    }
    return is_cancelled;
}

/// Buries at most `most` jobs; a negative number means all.
std::int64_t sweep_in(const file_queue& queue, engine::batch& batch, std::int64_t most)
{
    store::queue_housekeeping& housekeeping = queue.ready(batch).housekeeping;
    const std::int64_t swept =
        housekeeping.sweep(queue.name(), runtime::to_seconds(batch.now()), most);
    if (swept != 0) {
        batch.touch(*queue.store);
        batch.touch(*queue.source);
    }
    note_buried(batch, *queue.source, housekeeping.buried());
    return swept;
}

} // namespace

runtime::request<bool> file_queue::cancel(std::int64_t id) const
{
    return make_unit(
        [queue = self(), id](engine::batch& batch) { return cancel_in(*queue, batch, id); });
}

asio::awaitable<std::size_t> file_queue::cancel_many(port::job_filter filter) const
{
    return for_each_job(self(), std::move(filter), cancel_in);
}

asio::awaitable<std::size_t> file_queue::sweep() const
{
    return remove_in_slices(engine(), {[queue = self()](engine::batch& batch, std::int64_t most) {
                                return sweep_in(*queue, batch, most);
                            }});
}

runtime::request<std::size_t> file_queue::sweep_at_once() const
{
    return make_unit([queue = self()](engine::batch& batch) {
        return static_cast<std::size_t>(sweep_in(*queue, batch, -1));
    });
}

runtime::request<bool> cancel_job(engine::file_engine& engine, std::int64_t id)
{
    return make_unit([store = queue_store_of(engine), id](engine::batch& batch) {
        return cancel_anywhere(*store, batch, id);
    });
}

runtime::request<bool> count_throughput(engine::file_engine& engine, bool is_on)
{
    return make_unit([store = queue_store_of(engine), is_on](engine::batch& batch) {
        static_cast<void>(store->ready(batch)); // first, since the triggers are on its tables
        if (is_on) {
            store::begin_counting_throughput(batch.connection());
        } else {
            store::end_counting_throughput(batch.connection());
        }
        return is_on;
    });
}

} // namespace skein::operations
