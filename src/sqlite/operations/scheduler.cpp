#include "sqlite/operations/scheduler.hpp"

#include "backend/scheduler.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/enqueue.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/results.hpp"
#include <algorithm>
#include <exception>
#include <memory>
#include <optional>
#include <skein/log.hpp>
#include <span>
#include <string>
#include <utility>

namespace skein::sqlite::operations {

/// Waits until schedules are due, and enqueues their jobs.
class schedule_ticker final : public engine::waiter {
public:
    /// `last` is the result of the previous ticker.
    schedule_ticker(std::shared_ptr<const file_scheduler> owner,
                    const std::optional<backend::tick_backoff>& last, runtime::timeout timeout);

    engine::wait_source& origin() const noexcept override { return *scheduler_->store; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    engine::poll_result poll(sqlite::connection connection, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> text, engine::batch* tx) override;
    void failed(const std::exception_ptr& failure) noexcept override;

    std::optional<backend::tick_backoff> result; ///< passed to the next ticker

private:
    /// Whether the only due schedules are those that the previous tick refused.
    [[nodiscard]] bool are_only_refused_due(schedule_statements& statements) const;
    /// Whether a schedule is due; sets `next_poll_` to the time of the next poll.
    [[nodiscard]] bool is_due(schedule_statements& statements, clock::wall_time now);

    std::shared_ptr<const file_scheduler> scheduler_;
    const std::string wait_key_ = "tick";
    const backend::tick_failures failures_;
    std::optional<clock::wall_time> next_poll_;
};

schedule_ticker::schedule_ticker(std::shared_ptr<const file_scheduler> owner,
                                 const std::optional<backend::tick_backoff>& last,
                                 runtime::timeout timeout)
    : waiter(kind::taker, timeout), scheduler_(std::move(owner)),
      failures_(scheduler_->engine(), last)
{
}

engine::poll_result schedule_ticker::poll(sqlite::connection connection, clock::wall_time now)
{
    const std::optional<backend::tick_backoff>& last = failures_.last();
    if (failures_.is_pausing() && !last->tried) {
        return {.next_poll = scheduler_->engine()->to_wall_time(last->until)};
    }
    schedule_statements* const statements = scheduler_->store->find(connection);
    // Report work so that the next batch creates the missing tables.
    const bool has_work = statements == nullptr || is_due(*statements, now);
    return has_work ? engine::work_if(true) : engine::poll_result{.next_poll = next_poll_};
}

/// The due schedules are counted again, because one that was resumed, or added by another program,
/// may be due in the past.
bool schedule_ticker::are_only_refused_due(schedule_statements& statements) const
{
    const std::optional<backend::tick_backoff>& last = failures_.last();
    return failures_.is_pausing() && last->tried &&
           statements.rows.count_due(*last->tried) == last->refused;
}

bool schedule_ticker::is_due(schedule_statements& statements, clock::wall_time now)
{
    const bool is_backing_off = are_only_refused_due(statements);
    const std::optional<std::int64_t> soonest =
        is_backing_off ? statements.rows.soonest_after(*failures_.last()->tried)
                       : statements.rows.soonest();
    next_poll_ = soonest ? std::optional(runtime::from_seconds(*soonest)) : std::nullopt;
    if (is_backing_off) {
        const clock::wall_time retry = scheduler_->engine()->to_wall_time(failures_.last()->until);
        next_poll_ = std::min(next_poll_.value_or(retry), retry);
    }
    return soonest && *soonest <= runtime::to_seconds(now);
}

engine::serve_result schedule_ticker::serve(std::span<waiter* const> /*waiters*/, engine::batch* tx)
{
    engine::batch& batch = *tx;
    schedule_statements& statements = scheduler_->ready(batch);
    if (!is_due(statements, batch.now())) {
        return {.served = 0, .next_poll = next_poll_};
    }
    scheduler_->ready_to_enqueue(batch);
    batch.note_addition();
    const std::int64_t now = runtime::to_seconds(batch.now());
    const store::tick_outcome outcome = statements.tick.tick(now, now);
    for (const store::schedule_fire& fire : outcome.fires) {
        const std::shared_ptr<queue_source> queue = queue_source_of(scheduler_->file(), fire.queue);
        batch.notify_waiters(*queue);
        if (fire.outcome == store::enqueue_outcome::created) {
            emit_enqueued(batch, *queue, fire.job, backend::job_origin::schedule);
        }
    }
    result = failures_.after_refusals(outcome.refusals, now, [&](const std::string& text) {
        batch.after_commit(
            [owner = scheduler_, text] { owner->engine()->log(log_level::warning, text); });
    });
    const std::optional<std::int64_t> soonest = statements.rows.soonest();
    return {.served = 1,
            .next_poll = soonest ? std::optional(runtime::from_seconds(*soonest)) : std::nullopt};
}

void schedule_ticker::failed(const std::exception_ptr& failure) noexcept
{
    if (!runtime::is_final_or_corrupt(failure)) {
        result = failures_.after_failure(failure);
    }
}

namespace {

using scheduler_handle = std::shared_ptr<const file_scheduler>;

/// `work(batch)` returns whether it changed a schedule; if so, waiters are woken.
template <class Work>
auto make_change(scheduler_handle owner, Work work)
{
    return make_write_op([owner = std::move(owner), work = std::move(work)](engine::batch& batch) {
        const bool has_changed = work(*owner, batch);
        if (has_changed) {
            batch.notify_waiters(*owner->store);
        }
        return has_changed;
    });
}

/// Returns the statements on schedules, after creating the tables that these job options need.
store::schedules& rows_for(const file_scheduler& owner, engine::batch& batch,
                           const core::job_options& jobs)
{
    return (jobs.any() ? owner.ready_to_enqueue(batch, jobs) : owner.ready(batch)).rows;
}

std::optional<enqueued_job> run_now_in(const file_scheduler& owner, engine::batch& batch,
                                       std::string_view name)
{
    const std::optional<store::started_job> started =
        owner.ready_to_enqueue(batch).tick.run_now(name, runtime::to_seconds(batch.now()));
    if (!started) {
        return std::nullopt;
    }
    batch.note_addition();
    const auto queue = queue_source_of(owner.file(), started->queue);
    const enqueued_job job = to_public(started->job);
    batch.notify_waiters(*queue);
    if (job.is_created()) {
        emit_enqueued(batch, *queue, job.id, backend::job_origin::schedule);
    }
    return job;
}

} // namespace

file_scheduler::file_scheduler(const std::shared_ptr<engine::file_engine>& engine)
    : scheduler(engine), store(engine->registry().get<schedule_store>(engine->creates_schema())),
      queues(queue_store_of(*engine))
{
}

schedule_statements& file_scheduler::ready_to_enqueue(engine::batch& batch,
                                                      const core::job_options& jobs) const
{
    schedule_statements& statements = ready(batch);
    queues->ready(batch);
    if (store->creates_schema()) {
        store::create_scheduled_jobs(batch.connection());
        store::create_tables_of(batch.connection(), jobs.keys());
    }
    return statements;
}

runtime::request<void> file_scheduler::add(backend::new_schedule definition) const
{
    return make_change(self(), [definition = std::move(definition)](const file_scheduler& owner,
                                                                    engine::batch& batch) {
        const core::new_schedule view = definition.view();
        rows_for(owner, batch, view.jobs).add(view, runtime::to_seconds(batch.now()));
        return true;
    });
}

runtime::request<bool> file_scheduler::update(std::string name,
                                              backend::schedule_change change) const
{
    return make_change(self(), [name = std::move(name), change = std::move(change)](
                                   const file_scheduler& owner, engine::batch& batch) {
        const core::schedule_change view = change.view();
        return rows_for(owner, batch, view.jobs())
            .update(name, view, runtime::to_seconds(batch.now()));
    });
}

runtime::request<bool> file_scheduler::remove(std::string name) const
{
    return make_change(self(),
                       [name = std::move(name)](const file_scheduler& owner, engine::batch& batch) {
                           return owner.ready(batch).rows.unregister(name);
                       });
}

runtime::request<bool> file_scheduler::pause(std::string name) const
{
    return make_change(self(),
                       [name = std::move(name)](const file_scheduler& owner, engine::batch& batch) {
                           return owner.ready(batch).rows.pause(name);
                       });
}

runtime::request<bool> file_scheduler::resume(std::string name) const
{
    return make_change(self(),
                       [name = std::move(name)](const file_scheduler& owner, engine::batch& batch) {
                           return owner.ready(batch).rows.resume(name);
                       });
}

runtime::request<std::optional<enqueued_job>> file_scheduler::run_now(std::string name) const
{
    return make_write_op([owner = self(), name = std::move(name)](engine::batch& batch) {
        return run_now_in(*owner, batch, name);
    });
}

runtime::request<std::optional<backend::tick_backoff>>
file_scheduler::tick(const std::optional<backend::tick_backoff>& last, bool waits) const
{
    const runtime::timeout immediate{runtime::steady_time::duration::zero()};
    return std::make_shared<schedule_ticker>(self(), last, waits ? runtime::timeout() : immediate);
}

namespace {

void set_last_job(schedule& result, store::last_job last)
{
    result.last_job_id = last.id;
    result.is_last_job_running = last.is_running;
    if (last.enqueued_at) {
        result.last_job_at = runtime::from_seconds(*last.enqueued_at);
    }
    if (last.end) {
        result.last_job_end = public_end(*std::move(last.end));
    }
}

schedule with_last_job(schedule_statements& statements, core::schedule stored, std::int64_t now)
{
    std::optional<store::last_job> last = statements.last_jobs.find(stored, now);
    schedule result = backend::to_public_schedule(std::move(stored));
    if (last) {
        set_last_job(result, *std::move(last));
    }
    return result;
}

} // namespace

runtime::request<std::vector<schedule>> file_scheduler::list() const
{
    return make_scan_op(engine(), store, [](schedule_statements& statements, std::int64_t now) {
        std::vector<schedule> schedules;
        for (core::schedule& stored : statements.rows.list()) {
            schedules.push_back(with_last_job(statements, std::move(stored), now));
        }
        return schedules;
    });
}

runtime::request<list_page<schedule>> file_scheduler::list(backend::schedule_filter filter,
                                                           std::int64_t limit,
                                                           std::optional<std::string> after) const
{
    const auto read = [filter = std::move(filter), limit, after = std::move(after)](
                          schedule_statements& statements, std::int64_t now) {
        store::schedule_page stored_page = statements.rows.page(filter.view(), limit, after);
        list_page<schedule> page;
        for (core::schedule& stored : stored_page.schedules) {
            page.push_back(with_last_job(statements, std::move(stored), now));
        }
        page.next = std::move(stored_page.next);
        return page;
    };
    return make_scan_op(engine(), store, read);
}

runtime::request<std::optional<schedule>> file_scheduler::find(std::string name) const
{
    return make_read_op(
        engine(), store,
        [name = std::move(name)](schedule_statements& statements, std::int64_t now) {
            std::optional<core::schedule> stored = statements.rows.find(name);
            return stored ? std::optional(with_last_job(statements, *std::move(stored), now))
                          : std::nullopt;
        });
}

runtime::request<std::optional<clock::wall_time>> file_scheduler::next_due() const
{
    return make_read_op(engine(), store, [](schedule_statements& statements, std::int64_t /*now*/) {
        const std::optional<std::int64_t> soonest = statements.rows.soonest();
        return soonest ? std::optional(runtime::from_seconds(*soonest)) : std::nullopt;
    });
}

} // namespace skein::sqlite::operations
