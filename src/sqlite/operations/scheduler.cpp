#include "sqlite/operations/scheduler.hpp"

#include "backend/scheduler.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/results.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/store/schedule/last_jobs.hpp"
#include "sqlite/store/schedule/schedules.hpp"
#include "sqlite/store/schedule/tick.hpp"
#include <algorithm>
#include <exception>
#include <memory>
#include <optional>
#include <skein/log.hpp>
#include <span>
#include <string>
#include <utility>

namespace skein::sqlite::operations {

namespace {

std::optional<clock::wall_time> next_occurrence_of_any(session& db)
{
    const std::optional<std::int64_t> soonest = sql::schedule::read::soonest(db);
    return soonest.transform(runtime::from_seconds);
}

/// Notifies the waiters of the job's queue, and the observer if the job is new.
void announce_scheduled_job(engine::batch& batch, const std::string& queue_name,
                            const enqueued_job& job)
{
    const std::shared_ptr<queue_source> queue = queue_source_of(batch.engine(), queue_name);
    batch.notify_waiters(*queue);
    if (job.outcome == enqueue_outcome::created) {
        emit_enqueued(batch, *queue, job.id, backend::job_origin::schedule);
    }
}

} // namespace

/// Waits until schedules are due, and enqueues their jobs.
class schedule_ticker final : public engine::waiter {
public:
    /// `last` is the result of the previous ticker.
    schedule_ticker(std::shared_ptr<const file_scheduler> owner,
                    const std::optional<backend::tick_backoff>& last, runtime::timeout timeout);

    engine::wait_source& origin() const noexcept override { return scheduler_->source(); }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    void failed(const std::exception_ptr& failure) noexcept override;

    std::optional<backend::tick_backoff> result; ///< passed to the next ticker

private:
    /// Whether the only due schedules are those that the previous tick refused.
    [[nodiscard]] bool are_only_refused_due(session& db) const;
    /// Whether a schedule is due; sets `next_poll_` to the time of the next poll.
    [[nodiscard]] bool is_due(session& db, clock::wall_time now);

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

engine::poll_result schedule_ticker::poll(store::file_tables& file, clock::wall_time now)
{
    const std::optional<backend::tick_backoff>& last = failures_.last();
    if (failures_.is_pausing() && !last->tried) {
        return {.next_poll = scheduler_->engine()->to_wall_time(last->until)};
    }
    // If the schema is not current, the next batch upgrades it.
    const bool has_work = !file.is_current() || is_due(file.to_read(), now);
    return has_work ? engine::work_if(true) : engine::poll_result{.next_poll = next_poll_};
}

/// The due schedules are counted again, because one that was resumed, or added by another program,
/// may be due in the past.
bool schedule_ticker::are_only_refused_due(session& db) const
{
    const std::optional<backend::tick_backoff>& last = failures_.last();
    return failures_.is_pausing() && last->tried &&
           sql::schedule::read::count_due(db, {.now = *last->tried}) == last->refused;
}

bool schedule_ticker::is_due(session& db, clock::wall_time now)
{
    const bool is_backing_off = are_only_refused_due(db);
    const std::optional<std::int64_t> soonest =
        is_backing_off ? sql::schedule::read::soonest_after(db, {.time = *failures_.last()->tried})
                       : sql::schedule::read::soonest(db);
    next_poll_ = soonest.transform(runtime::from_seconds);
    if (is_backing_off) {
        const clock::wall_time retry = scheduler_->engine()->to_wall_time(failures_.last()->until);
        next_poll_ = std::min(next_poll_.value_or(retry), retry);
    }
    return soonest && *soonest <= runtime::to_seconds(now);
}

engine::serve_result schedule_ticker::serve(std::span<waiter* const> /*waiters*/, engine::batch* tx)
{
    engine::batch& batch = *tx;
    session& db = batch.tables();
    if (!is_due(db, batch.now())) {
        return {.served = 0, .next_poll = next_poll_};
    }
    const std::int64_t now = runtime::to_seconds(batch.now());
    const drop_watch drops(batch);
    const store::tick_outcome outcome = store::tick_schedules(db, now, now);
    for (const store::schedule_fire& fire : outcome.fires) {
        batch.space().note_job(db, fire.queue, 0);
        announce_scheduled_job(batch, fire.queue, {fire.job, fire.outcome});
    }
    for (const std::string& queue : outcome.bounded_queues) {
        announce_drops(batch, queue);
    }
    for (const std::string& queue : outcome.queues_with_deaths) {
        announce_notices(batch, queue);
    }
    drops.report();
    result = failures_.after_refusals(outcome.refusals, outcome.waiting, now,
                                      [&](const std::string& text) {
                                          batch.after_commit([owner = scheduler_, text] {
                                              owner->engine()->log(log_level::warning, text);
                                          });
                                      });
    return {.served = 1, .next_poll = next_occurrence_of_any(db)};
}

void schedule_ticker::failed(const std::exception_ptr& failure) noexcept
{
    if (!runtime::is_final_or_corrupt(failure)) {
        result = failures_.after_failure(failure);
    }
}

namespace {

using scheduler_handle = std::shared_ptr<const file_scheduler>;

/// `work(db, now)` returns whether it changed a schedule; if so, waiters are woken.
template <class Work>
auto make_change(scheduler_handle owner, Work work)
{
    return make_write_op([owner = std::move(owner), work = std::move(work)](engine::batch& batch) {
        const bool has_changed = work(batch.tables(), runtime::to_seconds(batch.now()));
        if (has_changed) {
            batch.notify_waiters(owner->source());
        }
        return has_changed;
    });
}

std::optional<enqueued_job> run_now_in(engine::batch& batch, std::string_view name)
{
    const drop_watch drops(batch);
    const std::optional<store::started_job> started =
        store::run_schedule_now(batch.tables(), name, runtime::to_seconds(batch.now()));
    if (started) {
        batch.space().note_job(batch.tables(), started->queue, 0);
        announce_scheduled_job(batch, started->queue, started->job);
        announce_drops(batch, started->queue);
    }
    drops.report();
    return started ? std::optional(started->job) : std::nullopt;
}

} // namespace

file_scheduler::file_scheduler(const std::shared_ptr<engine::file_engine>& engine)
    : scheduler(engine), source_(engine->registry().share<engine::wait_source>("schedules"))
{
}

runtime::request<void> file_scheduler::add(backend::new_schedule definition) const
{
    return make_change(self(), [definition = std::move(definition)](session& db, std::int64_t now) {
        store::add_schedule(db, definition.view(), now);
        return true;
    });
}

runtime::request<bool> file_scheduler::update(std::string name,
                                              backend::schedule_change change) const
{
    return make_change(self(), [name = std::move(name),
                                change = std::move(change)](session& db, std::int64_t now) {
        return store::update_schedule(db, name, change.view(), now);
    });
}

runtime::request<bool> file_scheduler::remove(std::string name) const
{
    return make_change(self(), [name = std::move(name)](session& db, std::int64_t /*now*/) {
        return store::remove_schedule(db, name);
    });
}

runtime::request<bool> file_scheduler::pause(std::string name) const
{
    return make_change(self(), [name = std::move(name)](session& db, std::int64_t /*now*/) {
        return store::pause_schedule(db, name);
    });
}

runtime::request<bool> file_scheduler::resume(std::string name) const
{
    return make_change(self(), [name = std::move(name)](session& db, std::int64_t now) {
        return store::resume_schedule(db, name, now);
    });
}

runtime::request<std::optional<enqueued_job>> file_scheduler::run_now(std::string name) const
{
    return make_write_op(
        [name = std::move(name)](engine::batch& batch) { return run_now_in(batch, name); });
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

schedule with_last_job(session& db, core::schedule stored, std::int64_t now)
{
    std::optional<store::last_job> last = store::find_last_job(db, stored, now);
    schedule result = backend::to_public_schedule(std::move(stored));
    if (last) {
        set_last_job(result, *std::move(last));
    }
    return result;
}

} // namespace

runtime::request<std::vector<schedule>> file_scheduler::list() const
{
    return make_scan_op(engine(), [](session& db, std::int64_t now) {
        std::vector<schedule> schedules;
        for (core::schedule& stored : store::list_schedules(db)) {
            schedules.push_back(with_last_job(db, std::move(stored), now));
        }
        return schedules;
    });
}

runtime::request<list_page<schedule>> file_scheduler::list(backend::schedule_filter filter,
                                                           std::int64_t limit,
                                                           std::optional<std::string> after) const
{
    const auto read = [filter = std::move(filter), limit,
                       after = std::move(after)](session& db, std::int64_t now) {
        store::schedule_page stored_page = store::list_schedules(db, filter.view(), limit, after);
        list_page<schedule> page;
        for (core::schedule& stored : stored_page.schedules) {
            page.push_back(with_last_job(db, std::move(stored), now));
        }
        page.next = std::move(stored_page.next);
        return page;
    };
    return make_scan_op(engine(), read);
}

runtime::request<std::optional<schedule>> file_scheduler::find(std::string name) const
{
    return make_read_op(engine(), [name = std::move(name)](session& db, std::int64_t now) {
        std::optional<core::schedule> stored = store::find_schedule(db, name);
        return stored ? std::optional(with_last_job(db, *std::move(stored), now)) : std::nullopt;
    });
}

runtime::request<std::optional<clock::wall_time>> file_scheduler::next_due() const
{
    return make_read_op(
        engine(), [](session& db, std::int64_t /*now*/) { return next_occurrence_of_any(db); });
}

} // namespace skein::sqlite::operations
