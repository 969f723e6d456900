#include "worker/worker_run.hpp"

#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "worker/kind_policy.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <utility>

namespace skein::worker {

/// A run whose context has ended is destroyed without a stop.
worker_run::~worker_run()
{
    if (reporter_ && !engine().is_forked_child()) {
        engine().submit(reporter_->make_stop());
    }
}

void worker_run::start(std::unique_ptr<runtime::caller> caller)
{
    asio::post(strand, [run = self(), caller = std::move(caller)]() mutable {
        run->caller_ = std::move(caller);
        run->register_worker();
        run->listen_to_heartbeat();
        run->list_pacer_.start();
        run->request_update();
    });
}

void worker_run::cancel()
{
    is_stop_requested = true;
    // The deadlines count from now, even if handlers keep the strand busy.
    asio::post(strand, [run = self(), at = engine().steady_now()] {
        if (!run->is_working()) {
            run->cancel_handlers();
        } else {
            run->stop(at);
        }
    });
}

std::shared_ptr<worker_run> worker_run::self()
{
    return std::static_pointer_cast<worker_run>(shared_from_this());
}

void worker_run::register_worker()
{
    const bool report_status =
        settings.report_status && !is_stop_requested && !engine().is_forked_child();
    if (auto registry = report_status ? source->make_registry() : nullptr) {
        worker_info worker = source->describe();
        worker.name = settings.worker.empty() ? engine().process_name() : settings.worker;
        worker.slots = settings.concurrency;
        reporter_ = std::make_shared<backend::reporter>(
            source->engine(), std::move(registry), std::move(worker), backend::reporter::role::run);
        reporter_->start();
    }
}

void worker_run::report_attempt(const task& ended, task_end end)
{
    using backend::attempt_end;
    const bool has_failed = end == task_end::retried || end == task_end::dead;
    if (!reporter_ || (!has_failed && end != task_end::finished)) {
        return;
    }
    reporter_->record({.source = ended.source_name(),
                       .payload = ended.payload(),
                       .end = !has_failed             ? attempt_end::finished
                              : end == task_end::dead ? attempt_end::dead
                                                      : attempt_end::retried,
                       .waiting = ended.time_in_queue(),
                       .running = ended.running_time});
}

/// Writes the last report. Past the hard deadline, the run does not wait for that.
void worker_run::leave()
{
    const std::shared_ptr<backend::reporter> leaving = std::exchange(reporter_, nullptr);
    stage_ = leaving && stage_ == run_stage::stopping ? run_stage::leaving : run_stage::returned;
    if (leaving) {
        runtime::perform(engine(), strand, leaving->make_stop(),
                         [run = self()](const std::exception_ptr& /*closed*/) {
                             run->stage_ = run_stage::returned;
                             run->advance_stop();
                         });
    }
}

void worker_run::on_claimed(std::vector<std::shared_ptr<task>> claimed)
{
    if (claimed.empty() && settings.mode == run_mode::until_empty) {
        stop(engine().steady_now());
    }
    for (std::shared_ptr<task>& next : claimed) {
        // The aliasing pointer makes the heartbeat extend the lease for as long as the task exists.
        heartbeat_->add(std::shared_ptr<backend::lease>(next, &next->lease()),
                        source->has_growing_lease(*next));
        if (is_working() && breaker_.admit(*next)) {
            must_write_first_ = must_write_first_ || next->is_crash_suspect();
            start_or_queue(std::move(next));
        } else {
            give_back(std::move(next));
        }
    }
    if (!handlers_.has_postponed() && !must_write_first_) {
        handlers_.launch();
    }
    request_update();
}

void worker_run::start_or_queue(std::shared_ptr<task> claimed)
{
    if (settings.batches) {
        add_to_batch(std::move(claimed));
    } else if (handlers_.size() < settings.concurrency && prefetched_.is_empty()) {
        handlers_.add(std::move(claimed));
    } else {
        prefetched_.add(std::move(claimed));
    }
}

/// A task that does not fit, or must run alone, ends the batch before it. It never waits for a
/// slot: it would overtake that batch if the batch were given back, or lose an attempt to its
/// crash.
void worker_run::add_to_batch(std::shared_ptr<task> claimed)
{
    const bool may_share = !claimed->is_probe && filling_.admits(*claimed);
    if (!filling_.is_empty() &&
        (!may_share || std::ssize(claimed->payload()) > filling_.room().bytes)) {
        handlers_.add_batch(filling_.take_all());
    }
    if (handlers_.size() >= settings.concurrency) {
        give_back(std::move(claimed));
    } else if (may_share) {
        filling_.add(std::move(claimed));
    } else {
        handlers_.add_batch({std::move(claimed)});
    }
}

/// Even an overdue batch first takes the tasks that are due. It also waits for the claim in flight,
/// whose task would otherwise have no slot.
void worker_run::start_batch_if_due()
{
    const bool may_find_more = intake_.should_prefetch() && !intake_.is_paused();
    if (filling_.room().tasks != 0 && (!filling_.is_overdue() || may_find_more)) {
        return;
    }
    if (intake_.is_idle()) {
        handlers_.add_batch(filling_.take_all());
    } else {
        intake_.look_again();
    }
}

void worker_run::start_due_tasks()
{
    if (!filling_.is_empty()) {
        start_batch_if_due();
    }
    while (!prefetched_.is_empty() && free_slots() != 0) {
        handlers_.add(prefetched_.take_next());
    }
}

void worker_run::give_back_waiting_tasks()
{
    for (std::shared_ptr<task>& claimed : filling_.take_all()) {
        give_back(std::move(claimed));
    }
    while (std::shared_ptr<task> claimed = prefetched_.take_next()) {
        give_back(std::move(claimed));
    }
}

void worker_run::give_back(std::shared_ptr<task> claimed)
{
    finish(std::move(claimed), interrupted());
}

void worker_run::finish(std::shared_ptr<task> claimed, verdict decision)
{
    if (decision.type == verdict::kind::give_back && claimed->is_crash_suspect()) {
        stop_extending(*claimed); // a message is left lapsed, which a heartbeat would undo
    }
    if (claimed->declared_kind != nullptr) {
        decision = with_backoff_of(*claimed, std::move(decision));
    }
    if ((prefetched_.is_enabled() || settings.batches) && !claimed->can_be_prefetched()) {
        must_write_first_ = true;
    }
    finisher_.add({std::move(claimed), std::move(decision)});
}

void worker_run::on_hung_handlers_changed()
{
    if (reporter_) {
        reporter_->set_hung_handlers(handlers_.hung_calls());
    }
}

void worker_run::listen_to_heartbeat()
{
    auto on_events = [run = self()](const std::exception_ptr& /*none*/) {
        run->take_lease_events();
    };
    const asio::any_io_executor completion_executor = strand;
    heartbeat_->notify(
        runtime::make_caller(asio::bind_executor(completion_executor, std::move(on_events))));
}

void worker_run::take_lease_events()
{
    for (const backend::lease_event& event : heartbeat_->take_events()) {
        if (const auto lease = event.lease.lock()) {
            const cancel_reason reason = event.status == backend::lease_status::lost
                                             ? cancel_reason::lost
                                             : cancel_reason::stop_requested;
            handlers_.cancel(*lease, reason);
            if (std::shared_ptr<task> unstarted =
                    settings.batches ? filling_.take(*lease) : prefetched_.take(*lease)) {
                on_handled(std::move(unstarted), {}, reason);
            }
        }
    }
    if (std::exception_ptr failure = heartbeat_->take_failure()) {
        on_fatal_error(std::move(failure));
    }
    if (caller_ || !is_idle()) {
        listen_to_heartbeat();
    }
}

void worker_run::on_handled(std::shared_ptr<task> claimed, handled&& outcome, cancel_reason reason)
{
    prefetched_.on_handler_ended();
    backend::lease& lease = claimed->lease();
    if (claimed->is_moved_away() || !lease.has_decision_under_way()) {
        conclude(std::move(claimed), std::move(outcome), reason);
        return;
    }
    // The handler has not awaited its own decision. Until that is written, the task keeps its
    // heartbeat and its slot.
    ++deciding_;
    auto wait = backend::lease::wait_while(std::shared_ptr<backend::lease>(claimed, &lease),
                                           &backend::lease::has_decision_under_way);
    runtime::perform(engine(), strand, std::move(wait),
                     [run = self(), claimed, outcome = std::move(outcome),
                      reason](const std::exception_ptr& /*closed*/) mutable {
                         --run->deciding_;
                         run->conclude(std::move(claimed), std::move(outcome), reason);
                     });
}

void worker_run::conclude(std::shared_ptr<task> claimed, handled&& outcome, cancel_reason reason)
{
    if (reason == cancel_reason::none && engine().is_close_requested()) {
        reason = cancel_reason::stopping; // the handler may have failed only because of that
    }
    // An error begins with the name of its database. Damage to another one is a plain failure.
    if (outcome.damage && outcome.reason.starts_with(engine().name() + ':')) {
        outcome.how = handled::way::released;
        outcome.reason.clear();
        on_fatal_error(outcome.damage);
    }
    const backend::lease_stage stage = claimed->lease().decided_stage();
    if (claimed->is_moved_away() || stage >= backend::lease_stage::acked) {
        ++counts_.settled;
        watch_for_outage(*claimed, outcome);
        if (outcome.result && stage == backend::lease_stage::acked) {
            warn(runtime::in_one_line("the result of " + claimed->name() +
                                      " is not kept, because its handler has acknowledged it"));
        }
        report_attempt(*claimed, end_of(stage));
        heartbeat_->remove(claimed->lease());
    } else if (std::optional<verdict> decided = claimed->unwritten_decision()) {
        watch_for_outage(*claimed, outcome);
        finish(std::move(claimed), *std::move(decided));
    } else {
        verdict decision = decide_call(*claimed, outcome, reason);
        finish(std::move(claimed), std::move(decision));
    }
    request_update();
}

verdict worker_run::decide_call(task& claimed, handled& outcome, cancel_reason reason)
{
    const bool has_unwound = outcome.how == handled::way::suspended;
    std::shared_ptr<const core::suspended_wait> wait = claimed.overrule(outcome);
    const bool is_kind_unknown = outcome.how == handled::way::kind_unknown;
    if (is_kind_unknown || outcome.how == handled::way::out_of_order) {
        outcome.delay = unknown_kinds_.on_refused(claimed, outcome.reason);
    } else {
        unknown_kinds_.on_accepted();
    }
    if (is_kind_unknown && reporter_) {
        reporter_->record_unknown_kind(claimed.source_name(), claimed.payload());
    }
    if (wait && !has_unwound) {
        warn(runtime::in_one_line("the handler of " + claimed.name() +
                                  " has caught its suspension; the job is suspended anyway"));
    }
    counts_.snoozed += outcome.how == handled::way::unavailable ? 1U : 0U;
    watch_for_outage(claimed, outcome);
    if (outcome.result) {
        try {
            source->check_result(*outcome.result);
        } catch (const error&) {
            detail::refuse_result(std::current_exception(), outcome);
        }
    }
    if (outcome.permit_wait) {
        outcome.delay = source->delay_for(*outcome.permit_wait, random());
    } else if (outcome.how == handled::way::snoozed && !outcome.reason.empty()) { // by a full disk
        outcome.delay = backoff().delay(source->count_refusal(claimed), random());
        warn(runtime::in_one_line(claimed.name() + " is postponed: " + outcome.reason));
    }
    verdict decision = decide(std::move(outcome), reason, settings.retry_policy, random());
    decision.wait = std::move(wait);
    return decision;
}

void worker_run::watch_for_outage(task& claimed, const handled& outcome)
{
    if (!breaker_.on_handled(claimed, outcome)) {
        return;
    }
    give_back_waiting_tasks();
    intake_.look_again();
    if (reporter_) {
        reporter_->set_outage(breaker_.outage());
    }
}

void worker_run::on_recorded(const task& claimed, const verdict& decision, task_end end)
{
    heartbeat_->remove(claimed.lease());
    // Dropping a suspect message must not release its lapsed lease.
    claimed.lease().advance_to(backend::lease_stage::left);
    if (claimed.is_crash_suspect()) {
        intake_.look_again(); // the claim that waits may have skipped the next suspect
    }
    if (end == task_end::lost && decision.type != verdict::kind::give_back) {
        if (auto warning = claimed.lease().warning_of_refusal(engine(), claimed.name())) {
            warn(*std::move(warning));
        }
    }
    if (!decision.is_handlers_own) {
        source->on_recorded(claimed, decision, end);
    }
    report_attempt(claimed, end);
    counts_.finished += end == task_end::finished ? 1U : 0U;
    counts_.retried += end == task_end::retried ? 1U : 0U;
    counts_.dead += end == task_end::dead ? 1U : 0U;
    if (end == task_end::snoozed) {
        ++(decision.wait          ? counts_.suspended
           : decision.permit_wait ? counts_.held
                                  : counts_.snoozed);
    }
    counts_.lost += end == task_end::lost ? 1U : 0U;
    if (settings.is_for_tests && (end == task_end::retried || end == task_end::dead)) {
        testing::failed_attempt& failure = failures_.emplace_back(claimed.identity());
        failure.is_dead = end == task_end::dead;
        failure.error = decision.reason;
    }
}

void worker_run::stop_extending(const task& claimed)
{
    heartbeat_->remove(claimed.lease());
}

void worker_run::on_fatal_error(std::exception_ptr failure)
{
    if (!failure_) {
        failure_ = std::move(failure);
    }
    stop(engine().steady_now());
    request_update(); // a run that was already stopping may be waiting for this
}

/// Coalesces requests, so that a hundred handlers that end together cause one commit and one claim.
void worker_run::request_update()
{
    if (!std::exchange(is_update_posted_, true)) {
        asio::post(strand, [run = self()] { run->update(); });
    }
}

void worker_run::update()
{
    is_update_posted_ = false;
    engine().submit_together([this] {
        finisher_.flush();
        start_due_tasks();
        if (may_launch()) {
            handlers_.launch();
        }
        claim_more();
    });
    if (reporter_) {
        reporter_->set_slots(settings.concurrency, handlers_.size());
    }
    advance_stop();
}

bool worker_run::may_launch()
{
    const bool has_written = finisher_.take_has_written();
    if (!finisher_.is_writing() || !is_working()) {
        must_write_first_ = false;
        return true;
    }
    // Postponed handlers may block the thread too, so outcomes are written before they start.
    return !must_write_first_ &&
           (has_written || (prefetched_.is_enabled() && !handlers_.has_postponed()));
}

void worker_run::claim_more()
{
    if (breaker_.outage()) {
        claim_probe();
        return;
    }
    if (settings.mode == run_mode::until_empty && !list_pacer_.is_idle()) {
        return; // a higher rate may make jobs due
    }
    if (settings.batches) {
        claim_for_batch();
        return;
    }
    // PostgreSQL runs claims in parallel with acks. If acks are slower, outcomes must not pile up.
    if (finisher_.unwritten() >= settings.concurrency + settings.prefetch) {
        return;
    }
    const std::size_t max_count = free_slots();
    const std::size_t ahead = prefetched_.refill_size();
    // A drain is not over while handlers or their outcomes can still make more tasks due.
    if (settings.mode == run_mode::until_empty && is_idle()) {
        intake_.claim_without_waiting(max_count);
    } else if (intake_.should_prefetch() && ahead != 0) {
        intake_.prefetch({max_count + ahead, prefetch_buffer::max_bytes});
    } else {
        intake_.claim(max_count);
    }
}

void worker_run::claim_for_batch()
{
    const std::size_t max_size = settings.batches->max_size;
    const std::size_t uncommitted_batches = (finisher_.uncommitted() + max_size - 1) / max_size;
    if (handlers_.size() + uncommitted_batches >= settings.concurrency) {
        return;
    }
    if (intake_.should_prefetch()) {
        intake_.prefetch(filling_.room());
    } else if (settings.mode == run_mode::until_empty && is_idle()) {
        intake_.claim_without_waiting(1);
    } else {
        intake_.claim(1);
    }
}

/// A probe waits for the tasks that are being given back, so that it gets the first of them.
void worker_run::claim_probe()
{
    if (settings.mode == run_mode::until_empty) {
        if (is_idle()) {
            stop(engine().steady_now());
        }
    } else if (free_slots() != 0 && !finisher_.is_writing() && intake_.is_idle() &&
               breaker_.begin_probe()) {
        intake_.claim(1);
    }
}

/// Whether no handler runs, and all outcomes are written.
bool worker_run::is_idle() const noexcept
{
    return handlers_.size() == 0 && deciding_ == 0 && prefetched_.is_empty() &&
           filling_.is_empty() && finisher_.is_idle();
}

std::size_t worker_run::free_slots() const noexcept
{
    const std::size_t taken = handlers_.size() + deciding_ + finisher_.stuck();
    return settings.concurrency - std::min(taken, settings.concurrency);
}

void worker_run::stop(runtime::steady_time at)
{
    if (is_working()) {
        stage_ = run_stage::stopping;
        stopped_at_ = at;
        is_stop_requested = true;
        intake_.stop();
        breaker_.stop();
        list_pacer_.stop();
        handlers_.withdraw_queued();
        give_back_waiting_tasks();
        set_deadline(settings.deadlines.soft, &worker_run::cancel_handlers);
        request_update();
    }
}

void worker_run::cancel_handlers()
{
    handlers_.cancel_all(cancel_reason::stopping);
    set_deadline(settings.deadlines.hard, &worker_run::stop_waiting);
}

void worker_run::stop_waiting()
{
    if (stage_ == run_stage::stopping) {
        stage_ = run_stage::overdue;
    } else if (stage_ == run_stage::leaving) {
        stage_ = run_stage::returned;
    }
    handlers_.mark_all_hung();
    finisher_.stop_waiting();
    request_update();
}

void worker_run::set_deadline(std::chrono::nanoseconds since_stop, void (worker_run::*then)())
{
    deadline_.reset();
    if (!caller_ || since_stop == no_limit) {
        return;
    }
    const auto passed = engine().steady_now() - stopped_at_;
    deadline_ = set_alarm(std::max(since_stop - passed, std::chrono::nanoseconds::zero()),
                          [weak = weak_from_this(), then] {
                              if (const auto run = weak.lock()) {
                                  ((*std::static_pointer_cast<worker_run>(run)).*then)();
                              }
                          });
}

void worker_run::advance_stop()
{
    const bool may_leave = stage_ == run_stage::stopping
                               ? is_idle()
                               : stage_ == run_stage::overdue && finisher_.is_idle();
    if (may_leave && intake_.is_idle()) {
        leave();
    }
    if (stage_ != run_stage::returned) {
        return;
    }
    deadline_.reset();
    finisher_.resume_waiting();
    if (is_idle()) {
        handlers_.stop_watching();
        heartbeat_->stop();
    }
    if (const std::unique_ptr<runtime::caller> caller = std::move(caller_)) {
        caller->resume(std::move(failure_));
    }
}

} // namespace skein::worker
