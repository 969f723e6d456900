#include "api/workflow/step_call.hpp"

#include "api/arguments/deadlines.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/events.hpp"
#include "backend/local_state.hpp"
#include "core/attempts.hpp"
#include "core/format.hpp"
#include "core/hash.hpp"
#include "runtime/decision.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>
#include <skein/middleware.hpp>
#include <skein/retry.hpp>

#include <chrono>
#include <utility>

namespace skein::api {

namespace {

/// The write of a step whose work is done. Its time does not count toward the time limit.
class step_write final : public runtime::decision {
public:
    step_write(leased_job lease, core::finished_step step)
        : decision(lease->engine()), lease_(std::move(lease)), step_(std::move(step)),
          has_worker_(lease_->handler.has_worker)
    {
        pause_.emplace(*lease_, lease_->engine());
        lease_->begin_step_write();
    }
    step_write(const step_write&) = delete;
    step_write& operator=(const step_write&) = delete;
    ~step_write() override { end_write(); }

    bool result = false;

private:
    std::shared_ptr<runtime::operation> make_attempt() override
    {
        auto attempt = lease_->queue->make_workflows()->save_step(lease_, step_);
        step_.is_repeated = true;
        attempt_result_ = attempt.result;
        return std::move(attempt.op);
    }

    void on_end(bool is_committed) noexcept override
    {
        result = is_committed && *attempt_result_;
        if (result && step_.key.kind == step_kind::function) {
            lease_->attempt = 1; // also if the handler no longer waits
        }
        end_write();
    }

    void end_write() noexcept
    {
        if (pause_) {
            pause_.reset();
            lease_->end_step_write(lease_->engine());
        }
    }

    [[nodiscard]] std::string subject() const override
    {
        return "the step '" + step_.key.name + "' of " +
               backend::name_of_job(lease_->queue->name(), lease_->fence.id);
    }

    [[nodiscard]] bool can_pile_up() const noexcept override { return !has_worker_; }

    /// If the disk stays full, the job must give way to jobs that can finish and make room.
    [[nodiscard]] bool outlasts(const std::exception_ptr& failure) const override
    {
        constexpr std::int64_t tries_on_full_disk = 5;
        if (runtime::is_disk_full(failure)) {
            return backend::local_state::of(lease_->engine()).failures.add(subject()) <
                   tries_on_full_disk;
        }
        return runtime::is_transient(failure);
    }

    const leased_job lease_;
    core::finished_step step_;
    const bool has_worker_;
    const bool* attempt_result_ = nullptr;
    std::optional<backend::uncounted_wait> pause_; ///< until the write has ended
};

backend::job_action failed_attempt(const backend::job_lease& lease, const std::string& reason)
{
    return arguments::job_actions::retry(backoff().delay(lease.attempt, 1), reason);
}

/// Returns a number from 0 to 1, for jitter that a test can repeat.
double fraction_of(const std::string& text)
{
    return static_cast<double>(core::stable_hash(text) % 500) / 500;
}

void warn_occasionally(runtime::engine& database, std::string text)
{
    database.post([&database, warning = runtime::in_one_line(std::move(text))] {
        database.warn_occasionally(warning);
    });
}

/// Ends the claim with `action`, and throws `suspension`.
[[noreturn]] void unwind(backend::job_lease& lease, backend::job_action action)
{
    lease.steps->require_running();
    lease.handler.is_suspended = true;
    lease.steps->end_claim(std::move(action), std::make_exception_ptr(suspension()));
}

/// Ends the claim without using an attempt. A worker's handler gets `suspension`. A user's own
/// claim loop gets `reason`, as from its other calls of the database.
[[noreturn]] void give_job_back(backend::job_lease& lease, duration pause,
                                std::exception_ptr reason)
{
    namespace actions = arguments::job_actions;
    backend::job_action action =
        pause > duration::zero() ? actions::snooze(pause) : actions::release();
    if (lease.handler.has_worker) {
        unwind(lease, std::move(action));
    }
    lease.steps->end_claim(std::move(action), std::move(reason));
}

} // namespace

backend::step_log& log_of(backend::job_lease& lease)
{
    lease.note_touch();
    if (!lease.steps) {
        lease.steps = std::make_shared<backend::step_log>();
    }
    return *lease.steps;
}

/// A loop that resumes from a checkpoint skips calls, so it would find the steps of earlier rounds.
void refuse_mix_with_checkpoint(backend::job_lease& lease)
{
    lease.steps->refuse("a job has steps or a checkpoint, not both; store the position of a loop "
                        "as the value of a step, or move the loop to a child, and then start the "
                        "job over if it has saved a checkpoint");
}

step_call::step_call(const leased_job& holder, step_kind kind, std::string name)
    : call(log_of(*holder), kind, std::move(name)), lease(holder),
      workflows(holder->queue->make_workflows())
{
}

asio::awaitable<void> step_call::run(leased_job lease, step_kind kind, std::string name, body work)
{
    step_call current(lease, kind, std::move(name));
    if (lease->uses_checkpoint || lease->checkpoint) {
        refuse_mix_with_checkpoint(*lease);
    }
    try {
        if (!lease->steps->is_loaded()) {
            co_await current.load();
        }
        if (lease->steps->last_failure) {
            co_await current.store_caught_failure();
        }
        lease->steps->require_running();
        if (const core::step_key* const bypassed = current.find_bypassed()) {
            co_await current.refuse_order(*bypassed);
        }
        current.begin();
        co_await work(&current);
        current.pass();
    } catch (...) {
        if (!current.has_failed_) {
            current.end_claim_after(std::current_exception());
        }
        throw;
    }
}

/// Loads the steps, and checks the fence. Steps are deleted when a job ends or starts over, so a
/// holder that has lost the job would otherwise run them again.
asio::awaitable<void> step_call::load()
{
    const auto read = workflows->load(lease);
    std::optional<backend::stored_workflow> workflow = co_await perform(read);
    require_fence(workflow.has_value());
    lease->steps->load(std::move(workflow).value());
}

void step_call::require_fence(bool is_valid) const
{
    if (!is_valid) {
        throw error(errc::lease_lost,
                    "the step '" + key().name + "' of job " + std::to_string(lease->fence.id) +
                        " was not stored, because this worker no longer holds the job");
    }
}

asio::awaitable<bool> step_call::write(core::finished_step step) const
{
    return runtime::decide(std::make_shared<step_write>(lease, std::move(step)));
}

void step_call::note_progress(bool has_ended, std::optional<std::string> value)
{
    if (stored() == nullptr) {
        lease->attempt = 1;
    }
    note_stored(has_ended, std::move(value));
}

bool step_call::is_stopping() const
{
    return lease->handler.has_worker && *lease->handler.is_worker_stopping;
}

// ---- Steps that have failed for good ------------------------------------------------------------

void step_call::throw_step_failure(std::optional<core::finished_step> unstored)
{
    const step_failure failure(key().name, stored()->error.value_or(""));
    pass();
    lease->steps->last_failure = {failure.what(), std::move(unstored)};
    has_failed_ = true;
    throw step_failure(failure);
}

/// A failure is stored only now that the handler goes on from it. If it had escaped, a redrive
/// would run its step again.
asio::awaitable<void> step_call::store_caught_failure()
{
    auto caught = std::exchange(lease->steps->last_failure, std::nullopt).value();
    if (caught.unstored) {
        auto commit = write(std::move(*caught.unstored));
        const bool is_saved = co_await std::move(commit);
        require_fence(is_saved);
    }
}

// ---- Ends of the claim --------------------------------------------------------------------------

void step_call::suspend(std::optional<std::int64_t> time_left) const
{
    backend::job_action action{.what = backend::job_action::kind::snooze};
    action.wait = std::make_shared<const core::suspended_wait>(
        core::suspended_wait{key().number, key().kind, key().name, time_left.has_value()});
    if (time_left) {
        action.delay = std::chrono::microseconds{*time_left};
    } else if (key().kind != step_kind::jobs) {
        action.delay = arguments::longest_run;
    }
    unwind(*lease, std::move(action));
}

/// Gives the job back for a worker with the handler that has stored its steps. Under `run`, the
/// worker chooses the pause and logs the warning, as it does for an unknown kind.
asio::awaitable<void> step_call::refuse_order(core::step_key bypassed)
{
    const std::string reached = core::describe_step(key().kind, key().name);
    const auto note = workflows->note_bypassed(lease, bypassed.number, reached);
    const bool is_held = co_await perform(note);
    require_fence(is_held);

    const std::string job = backend::name_of_job(lease->queue->name(), lease->fence.id);
    const std::int64_t claims = lease->fence.attempts.value_or(1);
    backend::job_action action = arguments::job_actions::snooze(
        core::pause_for_other_worker(claims, fraction_of(job + std::to_string(claims))));
    action.error = core::order_error(reached, core::describe_step(bypassed.kind, bypassed.name));
    if (!lease->handler.has_worker) {
        warn_occasionally(lease->engine(), job + " is given back: " + action.error);
    }
    lease->steps->is_out_of_order = true;
    unwind(*lease, std::move(action));
}

void step_call::fail_attempt(const std::exception_ptr& failure) const
{
    unwind(*lease, failed_attempt(*lease, runtime::text_of(failure)));
}

/// Giving the job back already waits for the database, so the first tries need no pause.
duration step_call::pause_after(const std::exception_ptr& obstacle) const
{
    constexpr backoff pauses{.initial = std::chrono::milliseconds{250},
                             .max = std::chrono::seconds{30}};
    constexpr std::int64_t silent_pauses = 5;
    runtime::engine& database = lease->engine();
    const std::string step = core::format("step {} of job {}", key().number, lease->fence.id);
    const std::int64_t count = backend::local_state::of(database).failures.add(step) -
                               (runtime::is_queue_full(obstacle) ? 0 : 3);
    if (count > silent_pauses) {
        warn_occasionally(database,
                          "jobs of '" + lease->queue->name() +
                              "' keep being given back by a step: " + runtime::text_of(obstacle));
    }
    return count > 0 ? pauses.delay(count, 1 - fraction_of(step + std::to_string(count)))
                     : duration::zero();
}

void step_call::end_claim_after(const std::exception_ptr& failure) const
{
    backend::step_log& log = *lease->steps;
    log.require_running();
    if (runtime::is_obstacle(failure) || runtime::is_queue_full(failure) ||
        runtime::is_disk_failure(failure)) {
        give_job_back(*lease, pause_after(failure), failure);
    }
    if (is_cancellation(failure) && is_stopping()) {
        give_job_back(*lease, duration::zero(), failure);
    }
    if (is_cancellation(failure)) {
        log.end_claim(
            failed_attempt(
                *lease,
                "'" + key().name +
                    "' was cancelled; to limit the time of a step, do so inside its function"),
            failure);
    }
    try {
        std::rethrow_exception(failure);
    } catch (const snooze& request) {
        log.end_claim(arguments::job_actions::snooze(request.delay()), failure);
    } catch (const unavailable&) {
        log.end_claim(lease->handler.has_worker ? arguments::job_actions::release()
                                                : failed_attempt(*lease, runtime::text_of(failure)),
                      failure);
    } catch (const permanent_failure& reason) {
        log.end_claim(arguments::job_actions::fail(reason.what()), failure);
    } catch (...) {
        log.end_claim(failed_attempt(*lease, runtime::text_of(failure)), failure);
    }
}

} // namespace skein::api

namespace skein::detail {

void rewind_steps(const job& held, std::optional<std::size_t>& position)
{
    const api::leased_job& lease = backend::job_lease::of(held);
    backend::step_log* const log = lease ? lease->steps.get() : nullptr;
    if (position && log != nullptr) {
        log->rewind(*position);
    }
    position = log != nullptr ? log->position() : 0;
}

void leave_steps(const job& held) noexcept
{
    const api::leased_job& lease = backend::job_lease::of(held);
    if (lease && lease->steps) {
        lease->steps->leave_handler();
    }
}

} // namespace skein::detail
