#include "operations/queue/many_jobs.hpp"

#include "operations/slices.hpp"
#include "operations/small_unit.hpp"
#include "runtime/seconds.hpp"
#include "store/slice.hpp"

#include <limits>
#include <optional>
#include <utility>

namespace skein::operations {

namespace {

struct job_task {
    std::shared_ptr<const file_queue> queue;
    port::job_filter filter;
    job_action action;
};

struct job_progress {
    std::int64_t after = std::numeric_limits<std::int64_t>::min();
    std::optional<std::int64_t> last; ///< the last job that existed when it began
    std::size_t count = 0;
    bool is_done = false;
};

job_progress do_slice(const job_task& task, engine::batch& batch, job_progress progress)
{
    const file_queue& queue = *task.queue;
    store::job_selection& selection = queue.ready(batch).selection;
    if (!progress.last) {
        progress.last = selection.last_id();
    }
    const std::int64_t now = runtime::to_seconds(batch.now());
    store::run_slice(batch.connection(), most_in_slice, [&](std::int64_t most) {
        const store::job_slice step = selection.next_slice(
            queue.name(), task.filter.view(), progress.after, *progress.last, most, now);
        for (const std::int64_t id : step.ids) {
            progress.count += task.action(queue, batch, id) ? 1U : 0U;
        }
        progress.after = step.end;
        progress.is_done = step.is_last;
        return step.is_last ? 0 : most;
    });
    return progress;
}

asio::awaitable<std::size_t> do_slices(std::shared_ptr<const job_task> task)
{
    job_progress progress;
    while (!progress.is_done) {
        auto slice = [task, progress](engine::batch& batch) {
            return do_slice(*task, batch, progress);
        };
        progress = co_await write(task->queue->engine(), slice);
    }
    co_return progress.count;
}

} // namespace

asio::awaitable<std::size_t> for_each_job(std::shared_ptr<const file_queue> queue,
                                          port::job_filter filter, job_action action)
{
    return do_slices(std::make_shared<const job_task>(
        job_task{std::move(queue), std::move(filter), std::move(action)}));
}

} // namespace skein::operations
