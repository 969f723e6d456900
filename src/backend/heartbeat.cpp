#include "backend/heartbeat.hpp"

#include "backend/events.hpp"
#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace skein::backend {

namespace {

using std::chrono::nanoseconds;

// Bounds how long a cancellation, a stop request or new progress takes to be noticed, and how soon
// a failed extension is retried.
constexpr nanoseconds max_tick = std::chrono::seconds{1};

// How often the jobs of claim loops are checked. Work that is shorter costs no statement.
constexpr nanoseconds handle_check_interval = std::chrono::seconds{5};

nanoseconds third_of(duration lease)
{
    // Three times as much must still fit into nanoseconds, which end at 292 years.
    constexpr duration longest = std::chrono::years{50};
    return std::chrono::duration_cast<nanoseconds>(std::min(lease / 3, longest));
}

/// The operation that extends a lease, a function that returns its result, and one that tells the
/// observer that the lease is lost.
struct extension {
    std::shared_ptr<runtime::operation> operation;
    std::function<lease_status()> status;
    std::function<void(runtime::event_sink&)> emit_loss;
};

// `length` is only a lower bound; see `lease::length_of_extension`.

extension extension_of(const std::shared_ptr<job_lease>& lease, duration length)
{
    const auto extending = lease->queue->finish({{lease,
                                                  {.what = job_action::kind::extend,
                                                   .seconds = runtime::whole_seconds(length),
                                                   .is_heartbeat = true}}});
    const auto status = [extending, lease] {
        if (extending.result->front() == retry_outcome::stale) {
            return lease_status::lost;
        }
        return lease->is_stop_requested ? lease_status::stop_requested : lease_status::held;
    };
    const auto emit_loss = [lease](runtime::event_sink& sink) {
        emit_lease_lost(sink, reported_claim(*lease), "extend");
    };
    return {extending.op, status, emit_loss};
}

extension extension_of(const std::shared_ptr<message_lease>& lease, duration length)
{
    constexpr auto extend = message_action::kind::extend;
    const auto extending = lease->transport->finish(
        {{lease,
          {.what = extend, .seconds = length.count(), .destination = {}, .is_heartbeat = true}}});
    const auto status = [extending] {
        return extending.result->front() ? lease_status::held : lease_status::lost;
    };
    const auto emit_loss = [lease](runtime::event_sink& sink) {
        emit_outcome(sink, lease->transport->prefix(), lease->fence,
                     time_since(lease->engine(), lease->held_since),
                     {.what = extend, .destination = {}}, false);
    };
    return {extending.op, status, emit_loss};
}

template <class Lease>
void join_shared_heartbeat(const std::shared_ptr<Lease>& held,
                           const std::shared_ptr<runtime::engine>& engine)
{
    if (held->shared_heartbeat || engine->is_forked_child()) {
        return;
    }
    const duration length(held->visibility);
    auto shared = std::static_pointer_cast<heartbeat>(engine->shared_lease_holder(length, [&] {
        return std::make_shared<heartbeat>(engine, length, heartbeat::role::handles);
    }));
    shared->add(held, false);
    held->shared_heartbeat = std::move(shared);
}

} // namespace

void renew_while_held(const std::shared_ptr<job_lease>& held)
{
    join_shared_heartbeat(held, held->queue->engine());
}

void renew_while_held(const std::shared_ptr<message_lease>& held)
{
    join_shared_heartbeat(held, held->transport->engine());
}

void renew_if_wanted(const job_claim_request& claim, const std::shared_ptr<job_lease>& held)
{
    if (!claim.has_heartbeats && !claim.visibility && !held->queue->settings().visibility) {
        renew_while_held(held);
    }
}

void renew_if_wanted(const message_claim_request& claim, const std::shared_ptr<message_lease>& held)
{
    if (claim.renews_handles) {
        renew_while_held(held);
    }
}

heartbeat::heartbeat(std::shared_ptr<runtime::engine> engine, duration shortest_lease, role served)
    : engine_(std::move(engine)), interval_(third_of(shortest_lease)), role_(served)
{
}

void heartbeat::add(const std::shared_ptr<backend::lease>& lease, bool grows)
{
    const runtime::clock_reading now = engine_->read_clocks();
    bool was_running = false;
    {
        const std::lock_guard lock(mutex_);
        leases_.emplace(lease.get(),
                        entry{lease, grows ? std::optional(now.steady) : std::nullopt});
        ++lease->heartbeats;
        was_running = std::exchange(is_running_, true);
    }
    if (!was_running) {
        engine_->post_while_held([self = shared_from_this(), now] { self->start(now); });
    }
    // The worker's executor may have been blocked since the claim, or the clock may have jumped.
    if (lease->time_left(now) < 2 * interval_) {
        engine_->post([self = shared_from_this()] { self->make_overdue(); });
    }
}

void heartbeat::remove(backend::lease& lease)
{
    if (!engine_->is_forked_child()) {
        const std::lock_guard lock(mutex_);
        lease.heartbeats -= static_cast<int>(leases_.erase(&lease));
    }
}

void heartbeat::look_at_clocks()
{
    std::unique_lock lock(mutex_);
    const std::weak_ptr<runtime::operation> timer = timer_;
    lock.unlock();
    engine_->recheck(timer);
}

void heartbeat::notify(std::unique_ptr<runtime::caller> listener)
{
    const std::lock_guard lock(mutex_);
    if (events_.empty() && !failure_) {
        listener_ = std::move(listener);
    } else {
        listener->resume(nullptr);
    }
}

std::vector<lease_event> heartbeat::take_events()
{
    const std::lock_guard lock(mutex_);
    return std::exchange(events_, {});
}

std::exception_ptr heartbeat::take_failure()
{
    const std::lock_guard lock(mutex_);
    return std::exchange(failure_, nullptr);
}

void heartbeat::stop()
{
    std::unique_ptr<runtime::caller> listener; // destroyed outside the lock
    std::shared_ptr<runtime::operation> timer;
    {
        const std::lock_guard lock(mutex_);
        is_stopped_ = true;
        listener = std::move(listener_);
        timer = timer_.lock();
    }
    if (timer) {
        engine_->cancel(timer); // its alarm would keep the database's context running
    }
}

/// Arranges for `then(failure)` to run on the strand. An error that makes the database unusable is
/// reported to the worker instead.
template <class Then>
void heartbeat::when_done(runtime::operation& awaited, Then then)
{
    engine_->when_done(awaited, [self = shared_from_this(),
                                 then = std::move(then)](const std::exception_ptr& failure) {
        if (failure && runtime::is_final(failure) && !is_cancellation(failure)) {
            self->report_final(failure);
        } else {
            then(failure);
        }
    });
}

void heartbeat::start(const runtime::clock_reading& first_claim)
{
    is_ticking_ = true;
    extended_at_ = first_claim;
    tried_at_ = first_claim;
    engine_->add_lease_holder(shared_from_this());
    wait_for_tick();
}

void heartbeat::make_overdue()
{
    extended_at_.steady = engine_->steady_now() - 2 * interval_;
    tried_at_ = extended_at_;
    look_at_clocks();
}

void heartbeat::wait_for_tick()
{
    if (!is_ticking_ || std::exchange(has_timer_, true)) {
        return;
    }
    const auto time_left = [this, start = engine_->steady_now()] {
        return std::min<nanoseconds>(max_tick - (engine_->steady_now() - start),
                                     interval_ - engine_->time_since(tried_at_));
    };
    const auto timer = role_ == role::worker ? runtime::engine::make_timer(time_left)
                                             : runtime::engine::make_background_timer(time_left);
    {
        const std::lock_guard lock(mutex_);
        if (is_stopped_) {
            return;
        }
        timer_ = timer;
    }
    when_done(*timer, [this](const std::exception_ptr& /*cancellation*/) { tick(); });
    engine_->submit(timer);
}

/// Starts a round. The timer for the next tick is set when the round ends.
void heartbeat::tick()
{
    has_timer_ = false;
    {
        const std::lock_guard lock(mutex_);
        // The lease of a handle lives until it has removed itself, which this lock holds up.
        std::erase_if(leases_, [this](const auto& known) {
            return role_ == role::handles ? known.first->has_ended() : known.second.lease.expired();
        });
        is_running_ = !leases_.empty() && !is_stopped_;
        is_ticking_ = is_running_;
    }
    const std::shared_ptr<const round> last = last_round_.lock();
    if (!is_ticking_ || (last != nullptr && !last->running.empty())) {
        return;
    }
    const operations started =
        begin_round(role_ == role::handles || has_failed_ || was_clock_set_back() ||
                    engine_->time_since(tried_at_) >= interval_);
    for (const std::shared_ptr<runtime::operation>& operation : started) {
        engine_->submit(operation);
    }
    if (role_ == role::handles) {
        check_handles();
    }
    if (started.empty()) {
        wait_for_tick();
    }
}

/// Such a clock would seem not to have jumped once it is set forward again, and would end the
/// leases that were taken in between.
bool heartbeat::was_clock_set_back() const
{
    return engine_->wall_now() < tried_at_.wall;
}

bool heartbeat::is_overdue() const
{
    if (is_ticking_ && was_clock_set_back()) {
        return true; // the next batch may claim, and the clock may return before the next tick
    }
    if (!is_ticking_ || engine_->time_since(extended_at_) < 2 * interval_) {
        return false;
    }
    const std::shared_ptr<const round> last = last_round_.lock();
    if (last == nullptr || !last->extends_all) {
        return true;
    }
    if (std::ranges::all_of(last->running, &runtime::operation::is_complete)) {
        // The round is complete, but its results have not been processed yet.
        return engine_->time_since(last->oldest_grant) >= 2 * interval_;
    }
    // If an extension is blocked by another writer, starting more would delay all other work.
    return engine_->steady_now() - last->start.steady < interval_;
}

heartbeat::operations heartbeat::extend_now()
{
    if (const std::shared_ptr<round> replaced = last_round_.lock()) {
        std::ranges::for_each(replaced->running, &runtime::operation::request_cancel);
    }
    return begin_round(true);
}

/// Returns a copy, because a lease that loses its last owner calls `remove`.
std::vector<heartbeat::entry> heartbeat::entries()
{
    std::vector<entry> copy;
    const std::lock_guard lock(mutex_);
    copy.reserve(leases_.size());
    for (const auto& [key, known] : leases_) {
        copy.push_back(known);
    }
    return copy;
}

/// Also sets the `oldest_grant` of the round.
std::vector<heartbeat::due_lease> heartbeat::leases_to_extend(round& current)
{
    constexpr duration longest_growth{default_visibility};
    const runtime::clock_reading& now = current.start;
    const bool spares_young_leases = role_ == role::handles && !was_clock_set_back();
    std::vector<due_lease> result;
    for (const entry& known : entries()) {
        std::shared_ptr<backend::lease> lease = known.lease.lock();
        if (!lease || !lease->needs_extending() || known.reported == lease_status::lost ||
            (role_ == role::handles && !lease->is_in_use())) {
            continue;
        }
        const duration used = std::max<duration>(3 * interval_ - lease->time_left(now), {});
        if (spares_young_leases && used < interval_) {
            const auto age = std::chrono::floor<std::chrono::microseconds>(used);
            if (now.steady - age < current.oldest_grant.steady) {
                current.oldest_grant = {now.steady - age, now.wall - age};
            }
            continue;
        }
        const duration age = now.steady - known.grows_since.value_or(now.steady);
        result.push_back({std::move(lease), std::min(age, longest_growth)});
    }
    return result;
}

heartbeat::operations heartbeat::begin_round(bool extends_all)
{
    const auto current = std::make_shared<round>(round{engine_->read_clocks(), extends_all});
    last_round_ = current;
    jobs checked;
    for (const due_lease& due : leases_to_extend(*current)) {
        const auto* const job = dynamic_cast<const job_lease*>(due.lease.get());
        if (extends_all || (job != nullptr && job->progress.get() != nullptr)) {
            add_extension(current, due);
        } else if (job != nullptr && job->is_being_handled()) {
            checked.push_back(std::static_pointer_cast<job_lease>(due.lease));
        }
    }
    if (!checked.empty()) {
        add_check(current, checked);
    }
    if (extends_all) {
        tried_at_ = current->start;
        extended_at_ = current->running.empty() ? current->oldest_grant : extended_at_;
    }
    return current->running;
}

void heartbeat::add_extension(const std::shared_ptr<round>& current, const due_lease& due)
{
    const auto job = std::dynamic_pointer_cast<job_lease>(due.lease);
    const extension extending =
        job ? extension_of(job, due.length)
            : extension_of(std::static_pointer_cast<message_lease>(due.lease), due.length);
    if (role_ == role::handles) {
        extending.operation->allow_while_closing();
    }
    current->running.push_back(extending.operation);
    when_done(*extending.operation,
              [this, current, lease = due.lease, extending](const std::exception_ptr& failure) {
                  if (failure) {
                      current->failure = failure;
                  } else if (const lease_status status = extending.status();
                             report(lease, status) && status == lease_status::lost &&
                             engine_->has_observer()) {
                      extending.emit_loss(engine_->events());
                  }
                  on_completed(*current);
              });
}

/// Does not log a failure: if the problem persists, the next extension fails and logs it.
void heartbeat::add_check(const std::shared_ptr<round>& current, const jobs& checked)
{
    const auto checking = checked.front()->queue->check(checked);
    current->running.push_back(checking.op);
    when_done(*checking.op, [this, current, checked, checking](const std::exception_ptr& failure) {
        if (!failure) {
            report_all(checked, *checking.result);
        }
        on_completed(*current);
    });
}

/// This check is no part of a round, and may fail in any way: the extensions must go on while it
/// waits, and after the database has been closed.
void heartbeat::check_handles()
{
    if (is_checking_handles_ || engine_->is_close_requested()) {
        return;
    }
    const runtime::steady_time now = engine_->steady_now();
    jobs checked;
    for (const entry& known : entries()) {
        auto job = std::dynamic_pointer_cast<job_lease>(known.lease.lock());
        if (job != nullptr && now - job->checked_at >= handle_check_interval &&
            job->is_being_handled() && known.reported != lease_status::lost) {
            job->checked_at = now;
            checked.push_back(std::move(job));
        }
    }
    if (checked.empty()) {
        return;
    }
    const auto checking = checked.front()->queue->check(checked);
    engine_->when_done(*checking.op, [self = shared_from_this(), checked,
                                      checking](const std::exception_ptr& failure) {
        self->is_checking_handles_ = false;
        if (!failure) {
            self->report_all(checked, *checking.result);
        }
    });
    is_checking_handles_ = true;
    engine_->submit(checking.op);
}

void heartbeat::report_all(const jobs& checked, const std::vector<lease_status>& statuses)
{
    for (std::size_t index = 0; index != checked.size(); ++index) {
        report(checked[index], statuses[index]);
    }
}

void heartbeat::on_completed(round& ended)
{
    if (++ended.completed != ended.running.size()) {
        return;
    }
    ended.running.clear();
    wait_for_tick();
    if (!ended.extends_all) {
        return;
    }
    if (ended.failure && is_cancellation(ended.failure)) {
        return; // another round has replaced it
    }
    // A refused extension is retried at each tick, but does not make the heartbeat overdue.
    if (!ended.failure || !(runtime::is_busy(ended.failure) || runtime::is_outage(ended.failure))) {
        extended_at_ = ended.oldest_grant;
    }
    // Without a pause, so that an extension is waiting at the moment when the lock is free.
    if (ended.failure && runtime::is_busy(ended.failure)) {
        make_overdue();
    }
    if (!std::exchange(has_failed_, ended.failure != nullptr) && has_failed_) {
        const std::string holders = role_ == role::worker ? "a worker" : "claimed jobs or messages";
        engine_->log(log_level::warning, "the leases of " + holders + " were not extended: " +
                                             runtime::one_line_of(ended.failure));
    }
}

/// Returns whether this status is reported for the first time.
bool heartbeat::report(const std::shared_ptr<backend::lease>& lease, lease_status status)
{
    if (status == lease_status::held || !lease->is_being_handled()) {
        return false;
    }
    if (auto* const job = dynamic_cast<job_lease*>(lease.get())) {
        job->is_stop_requested = true;
    }
    const std::lock_guard lock(mutex_);
    const auto known = leases_.find(lease.get());
    if (known == leases_.end() || known->second.reported >= status) {
        return false;
    }
    known->second.reported = status;
    if (status == lease_status::lost && !lease->has_run_out(engine_->read_clocks())) {
        lease->is_refusal_expected = true; // it was cancelled, and will seem to run out later
    }
    if (role_ == role::worker) {
        events_.push_back({lease, status});
    }
    if (listener_) {
        std::exchange(listener_, nullptr)->resume(nullptr);
    }
    return true;
}

/// Passes a fatal error to the worker, which may have no claim in flight to notice it.
void heartbeat::report_final(const std::exception_ptr& failure)
{
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopped_, true)) {
        return;
    }
    failure_ = failure;
    if (listener_) {
        std::exchange(listener_, nullptr)->resume(nullptr);
    }
}

} // namespace skein::backend
