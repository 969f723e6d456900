#include "operations/queue/dead_letter_slice.hpp"
#include "operations/queue/job_events.hpp"
#include "operations/queue/job_info.hpp"
#include "operations/small_unit.hpp"
#include "operations/table_reading.hpp"

#include <utility>

namespace skein::operations {

namespace {

using queue_handle = std::shared_ptr<const file_queue>;
using action = dead_letter_task::action;

std::optional<store::time_place> stored_place(const std::optional<port::job_cursor>& place)
{
    return place ? std::optional(store::time_place{place->time, place->fraction, place->id})
                 : std::nullopt;
}

list_page<job_info> public_page(store::dead_letter_page found, store::job_notes& notes)
{
    list_page<job_info> page;
    for (store::dead_letter& each : found.letters) {
        page.push_back(make_info(std::move(each), notes));
    }
    if (found.next) {
        const port::job_cursor next{.time = found.next->second,
                                    .id = found.next->id,
                                    .fraction = found.next->fraction,
                                    .state = job_state::dead};
        page.next = next.text();
    }
    return page;
}

std::optional<std::int64_t> redrive_in(const file_queue& queue, engine::batch& batch,
                                       std::int64_t id)
{
    if (queue.ready(batch).dead.find(id)) {
        static_cast<void>(queue.notes_if_possible(batch)); // holds why the old job died
    }
    const std::optional<std::int64_t> job =
        queue.ready(batch).dead.redrive(queue.name(), id, runtime::to_seconds(batch.now()));
    if (job) {
        batch.touch(*queue.source);
        queue_store::touch_end(batch, id);
        note_enqueued(batch, *queue.source, {&*job, 1}, item_event::redriven);
    }
    return job;
}

bool remove_in(const file_queue& queue, engine::batch& batch, std::int64_t id)
{
    store::dead_letters& letters = queue.ready(batch).dead;
    const std::optional<store::dead_letter> found = letters.find(id);
    if (!found || found->queue != queue.name()) {
        return false;
    }
    letters.remove(id);
    queue_store::touch_end(batch, id);
    return true;
}

using letter_task = std::shared_ptr<const dead_letter_task>;

asio::awaitable<std::map<std::int64_t, std::int64_t>> redrive_in_slices(queue_handle where,
                                                                        letter_task task)
{
    std::map<std::int64_t, std::int64_t> all;
    dead_letter_progress progress;
    while (!progress.is_done) {
        const auto slice = std::make_shared<dead_letter_slice>(where, task, progress);
        co_await runtime::await_operation(where->engine(), slice);
        all.insert(slice->result.begin(), slice->result.end());
        progress = slice->end();
    }
    co_return all;
}

asio::awaitable<std::size_t> remove_letters_in_slices(queue_handle where, letter_task task)
{
    std::size_t count = 0;
    dead_letter_progress progress;
    while (!progress.is_done) {
        const auto slice = std::make_shared<dead_letter_slice>(where, task, progress);
        co_await runtime::await_operation(where->engine(), slice);
        count += slice->result.size();
        progress = slice->end();
    }
    co_return count;
}

} // namespace

runtime::request<std::optional<job_info>> file_queue::find_letter(std::int64_t id) const
{
    const auto look = [queue = self(), id](queue_statements& there, std::int64_t /*now*/) {
        std::optional<store::dead_letter> found = there.dead.find(id);
        return found && found->queue == queue->name()
                   ? std::optional(make_info(*std::move(found), there.notes))
                   : std::nullopt;
    };
    return make_look(engine(), store, look);
}

runtime::request<list_page<job_info>>
file_queue::list_letters(port::letter_filter filter, const std::optional<port::job_cursor>& after,
                         std::int64_t limit) const
{
    const auto direction =
        filter.newest_first ? store::time_direction::descending : store::time_direction::ascending;
    const auto look = [queue = self(), wanted = std::move(filter), direction,
                       place = stored_place(after),
                       limit](queue_statements& there, std::int64_t /*now*/) {
        return public_page(there.dead.list(wanted.view(queue->name()), direction, place, limit),
                           there.notes);
    };
    return make_scan(engine(), store, look);
}

runtime::request<std::optional<std::int64_t>> file_queue::redrive(std::int64_t id) const
{
    return make_unit(
        [queue = self(), id](engine::batch& batch) { return redrive_in(*queue, batch, id); });
}

asio::awaitable<std::map<std::int64_t, std::int64_t>>
file_queue::redrive_many(port::letter_filter filter) const
{
    return redrive_in_slices(self(), std::make_shared<const dead_letter_task>(dead_letter_task{
                                         .what = action::redrive, .filter = std::move(filter)}));
}

runtime::request<bool> file_queue::remove_letter(std::int64_t id) const
{
    return make_unit(
        [queue = self(), id](engine::batch& batch) { return remove_in(*queue, batch, id); });
}

asio::awaitable<std::size_t> file_queue::remove_letters(port::letter_filter filter,
                                                        rules::dead_letter_limits limits) const
{
    return remove_letters_in_slices(
        self(), std::make_shared<const dead_letter_task>(dead_letter_task{
                    .what = action::remove, .filter = std::move(filter), .limits = limits}));
}

} // namespace skein::operations
