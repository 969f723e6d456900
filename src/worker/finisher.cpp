#include "worker/finisher.hpp"

#include "core/format.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"

#include <utility>

namespace skein::worker {

std::size_t finisher::uncommitted() const noexcept
{
    std::size_t count = unwritten_.size() + stuck_.size();
    for (const std::shared_ptr<write_batch>& batch : submitted_) {
        count += batch->tasks.size();
    }
    return count;
}

bool finisher::is_idle() const noexcept
{
    return unwritten_.empty() && !is_writing_ && stuck() == 0;
}

void finisher::flush()
{
    if (!unwritten_.empty() && !is_writing_) {
        is_writing_ = true;
        submit(std::exchange(unwritten_, {}), false);
    }
}

void finisher::submit(std::vector<ended_task> tasks, bool is_retry)
{
    for (const ended_task& task : tasks) {
        task.claimed->begin_finish(task.decision);
    }
    std::shared_ptr<write_batch> batch = std::make_shared<write_batch>();
    batch->tasks = std::move(tasks);
    using backend::lock_wait;
    const lock_wait patience = is_retry ? lock_wait::wait : lock_wait::unless_row_is_locked;
    batch->request = run_.source->finish(batch->tasks, is_last_try_ ? lock_wait::fail : patience);
    submitted_.push_back(batch);
    runtime::perform(
        run_.engine(), run_.strand, batch->request.op,
        [this, run = run_.shared_from_this(), batch, is_retry](const std::exception_ptr& failure) {
            on_written(*batch, is_retry, failure);
        });
}

void finisher::on_written(write_batch& batch, bool is_retry, const std::exception_ptr& failure)
{
    std::erase_if(submitted_, [&](const auto& other) { return other.get() == &batch; });
    if (is_retry) {
        retried_ -= batch.tasks.size();
    } else {
        is_writing_ = false;
        has_written_ = true;
    }
    // A write is cancelled if a row is locked, and by `stop_waiting`. On a full disk, each outcome
    // may fit alone.
    if (failure && (is_cancellation(failure) || (!is_retry && runtime::is_disk_full(failure)))) {
        retry_all(std::move(batch.tasks));
    } else if (failure) {
        on_write_failed(std::move(batch.tasks), failure);
    } else {
        failures_ = 0;
        std::vector<task_end> ends = batch.request.ends();
        for (std::size_t index = 0; index != batch.tasks.size(); ++index) {
            run_.on_recorded(*batch.tasks[index].claimed, batch.tasks[index].decision, ends[index]);
        }
    }
    if (unlogged_.tasks != 0 && (!is_retry || retried_ == 0)) {
        log_failures();
    }
    run_.request_update();
}

void finisher::on_write_failed(std::vector<ended_task> tasks, const std::exception_ptr& failure)
{
    const bool is_final = runtime::is_final(failure) || run_.settings.mode == run_mode::until_empty;
    // A fence holds until another worker takes the task, so an outcome outlasts any outage.
    // Only a stop does not wait that long.
    const bool is_refusal = !runtime::is_obstacle(failure);
    const bool ends_with_lease = is_refusal || run_.is_stop_requested;
    const runtime::clock_reading now = run_.engine().read_clocks();
    for (ended_task& task : tasks) {
        const bool is_last_try =
            is_final || is_last_try_ || (ends_with_lease && task.claimed->lease().has_run_out(now));
        ++unlogged_.tasks;
        unlogged_.reason = runtime::one_line_of(failure);
        if (is_last_try && runtime::is_busy(failure)) {
            run_.stop_extending(*task.claimed);
            submit_detached(std::move(task));
        } else if (is_last_try) {
            ++unlogged_.given_up;
            give_up(task);
        } else {
            // If the database refuses only this outcome, heartbeats would keep the lease forever.
            if (is_refusal) {
                run_.stop_extending(*task.claimed);
            }
            stuck_.push_back(std::move(task));
        }
    }
    if (is_final || runtime::is_final_or_corrupt(failure)) {
        run_.on_fatal_error(failure);
    }
    set_pause();
}

/// Lets the lease lapse. Dropping the task must not write another outcome, but may try again to
/// give it back.
void finisher::give_up(const ended_task& ended)
{
    run_.stop_extending(*ended.claimed);
    if (ended.decision.type != verdict::kind::give_back || ended.claimed->is_crash_suspect()) {
        ended.claimed->lease().advance_to(backend::lease_stage::left);
    }
}

/// Logs one line for all the tasks that were tried together.
void finisher::log_failures()
{
    run_.warn(core::format("the outcome of {} {} was not recorded: {}; {} of these writes are "
                           "given up, and the others are retried",
                           unlogged_.tasks, run_.source->item_name(), unlogged_.reason,
                           unlogged_.given_up));
    unlogged_ = {};
}

void finisher::set_pause()
{
    if (stuck_.empty() || pause_) {
        return;
    }
    ++failures_;
    pause_ = run_.set_alarm(pause_after_failures(failures_, run_.random()),
                            [this, weak = run_.weak_from_this()] {
                                if (const auto run = weak.lock()) {
                                    retry();
                                }
                            });
}

void finisher::retry()
{
    pause_.reset();
    retry_all(std::exchange(stuck_, {}));
}

/// Retries each task separately, since one of them may have made the whole batch fail.
void finisher::retry_all(std::vector<ended_task> tasks)
{
    for (ended_task& task : tasks) {
        retry_alone(std::move(task));
    }
}

void finisher::retry_alone(ended_task ended)
{
    ++retried_;
    std::vector<ended_task> single;
    single.push_back(std::move(ended));
    submit(std::move(single), true);
}

void finisher::submit_detached(ended_task ended)
{
    std::vector<ended_task> single;
    single.push_back(std::move(ended));
    run_.engine().submit(run_.source->finish(single, backend::lock_wait::wait).op);
    // Dropping the task must not write a second outcome.
    single.front().claimed->lease().advance_to(backend::lease_stage::left);
}

void finisher::stop_waiting()
{
    is_last_try_ = true;
    for (const std::shared_ptr<write_batch>& batch : submitted_) {
        run_.engine().cancel(batch->request.op); // it may be waiting for a lock; its retry will not
    }
    if (pause_) {
        retry();
    }
}

} // namespace skein::worker
