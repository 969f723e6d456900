#include "operations/queue/file_queue.hpp"
#include "operations/queue/many_jobs.hpp"
#include "operations/slices.hpp"
#include "operations/small_unit.hpp"
#include "runtime/seconds.hpp"

#include <utility>

namespace skein::operations {

namespace {

using queue_handle = std::shared_ptr<const file_queue>;

bool change_in(const file_queue& queue, engine::batch& batch, std::int64_t id,
               const port::job_change& wanted)
{
    const bool has_changed = queue.ready(batch).changer.change(
        queue.name(), id, wanted.view(batch.now()), runtime::to_seconds(batch.now()));
    if (has_changed) {
        batch.touch(*queue.source);
    }
    return has_changed;
}

bool request_stop_in(const file_queue& queue, engine::batch& batch, std::int64_t id)
{
    static_cast<void>(queue.ready(batch)); // first, since the triggers are on its tables
    return queue.features->stops.ready(batch).requests.request(queue.name(), id,
                                                               runtime::to_seconds(batch.now()));
}

store::queue_pauses& pauses_of(const file_queue& queue, engine::batch& batch)
{
    static_cast<void>(queue.ready(batch)); // first, since the triggers are on its tables
    return queue.features->held.ready(batch).pauses;
}

/// The first slice of a pause or its end: whether it changed anything, and whether jobs are left.
struct first_slice {
    bool has_changed = false;
    bool has_more = false;
};

/// Returns whether more jobs may be left.
bool move_slice(const file_queue& queue, engine::batch& batch)
{
    batch.touch(*queue.source);
    return pauses_of(queue, batch).move_slice(queue.name(), most_in_slice).may_have_more;
}

/// `toggle` runs in the same commit as the first slice.
asio::awaitable<bool> move_jobs(queue_handle queue,
                                bool (store::queue_pauses::*toggle)(std::string_view))
{
    auto begin = [queue, toggle](engine::batch& batch) {
        const bool has_changed = (pauses_of(*queue, batch).*toggle)(queue->name());
        return first_slice{has_changed, move_slice(*queue, batch)};
    };
    auto go_on = [queue](engine::batch& batch) { return move_slice(*queue, batch); };
    const first_slice first = co_await write(queue->engine(), begin);
    bool has_more = first.has_more;
    while (has_more) {
        has_more = co_await write(queue->engine(), go_on);
    }
    co_return first.has_changed;
}

} // namespace

runtime::request<bool> file_queue::change(std::int64_t id, port::job_change wanted) const
{
    return make_unit([queue = self(), id, change = std::move(wanted)](engine::batch& batch) {
        return change_in(*queue, batch, id, change);
    });
}

asio::awaitable<std::size_t> file_queue::change_many(port::job_filter filter,
                                                     port::job_change wanted) const
{
    return for_each_job(self(), std::move(filter),
                        [change = std::move(wanted)](const file_queue& where, engine::batch& batch,
                                                     std::int64_t id) {
                            return change_in(where, batch, id, change);
                        });
}

runtime::request<bool> file_queue::request_stop(std::int64_t id) const
{
    return make_unit(
        [queue = self(), id](engine::batch& batch) { return request_stop_in(*queue, batch, id); });
}

asio::awaitable<bool> file_queue::pause() const
{
    return move_jobs(self(), &store::queue_pauses::pause);
}

asio::awaitable<bool> file_queue::resume() const
{
    return move_jobs(self(), &store::queue_pauses::resume);
}

} // namespace skein::operations
