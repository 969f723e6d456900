#include "operations/queue/dead_letter_slice.hpp"

#include "operations/queue/job_events.hpp"
#include "operations/slices.hpp"
#include "runtime/seconds.hpp"
#include "store/slice.hpp"

namespace skein::operations {

void dead_letter_slice::run(engine::batch& batch)
{
    store::dead_letters& letters = where_->ready(batch).dead;
    end_ = begin_;
    if (!end_.last) {
        end_.last =
            letters.last_within(where_->name(), task_->limits, runtime::to_seconds(batch.now()));
    }
    result.clear();
    store::run_slice(batch.connection(), most_in_slice, [&](std::int64_t most) {
        const store::dead_letter_slice chosen = where_->ready(batch).dead.next_slice(
            {task_->filter.view(where_->name()), end_.after, *end_.last}, most);
        if (task_->what == dead_letter_task::action::redrive) {
            redrive(batch, chosen.ids);
        } else {
            remove(batch, chosen.ids);
        }
        end_.after = chosen.end;
        end_.is_done = chosen.is_last;
        return chosen.is_last ? 0 : most;
    });
}

void dead_letter_slice::redrive(engine::batch& batch, const std::vector<std::int64_t>& ids)
{
    if (!ids.empty()) {
        static_cast<void>(where_->notes_if_possible(batch)); // holds why the old jobs died
    }
    store::dead_letters& letters = where_->ready(batch).dead;
    const std::int64_t now = runtime::to_seconds(batch.now());
    for (const std::int64_t each : ids) {
        if (const auto job = letters.redrive(where_->name(), each, now)) {
            result.emplace_back(each, *job);
            queue_store::touch_end(batch, each);
            note_enqueued(batch, *where_->source, {&*job, 1}, item_event::redriven);
        }
    }
    if (!result.empty()) {
        batch.touch(*where_->source);
    }
}

void dead_letter_slice::remove(engine::batch& batch, const std::vector<std::int64_t>& ids)
{
    store::dead_letters& letters = where_->ready(batch).dead;
    for (const std::int64_t each : ids) {
        letters.remove(each);
        result.emplace_back(each, 0);
        queue_store::touch_end(batch, each);
    }
}

} // namespace skein::operations
