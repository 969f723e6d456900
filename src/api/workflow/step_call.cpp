#include "api/workflow/step_call.hpp"

#include "api/arguments/deadlines.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/events.hpp"
#include "core/error.hpp"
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

/// Limits how often a job is called again to test a stand-in exception; see `go_on_from_failure`.
/// Each rehearsal replays all steps, so a loop over many failing items would take quadratic time.
constexpr std::size_t max_rehearsals = 10;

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
            return lease_->engine().count_failure_of(subject()) < tries_on_full_disk;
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

void warn_occasionally(runtime::engine& database, const std::string& text)
{
    database.post(
        [&database, line = runtime::in_one_line(text)] { database.warn_occasionally(line); });
}

/// Ends the claim without using an attempt. A worker's handler gets `suspension`, so that it does
/// not mistake `reason` for a failure of its step. A user's own claim loop gets `reason`, since a
/// loop without waits does not expect `suspension`.
[[noreturn]] void give_job_back(backend::job_lease& lease, duration pause,
                                std::exception_ptr reason)
{
    namespace actions = arguments::job_actions;
    if (lease.handler.has_worker) {
        lease.handler.is_suspended = true;
        reason = std::make_exception_ptr(suspension());
    }
    lease.steps->end_claim(pause > duration::zero() ? actions::snooze(pause) : actions::release(),
                           std::move(reason));
}

} // namespace

backend::step_log& log_of(backend::job_lease& lease)
{
    lease.is_attempt_started = true;
    if (!lease.steps) {
        lease.steps = std::make_shared<backend::step_log>();
    }
    return *lease.steps;
}

/// A loop that resumes from a checkpoint skips calls, so it would find the steps of earlier rounds.
void refuse_mix_with_checkpoint(backend::job_lease& lease)
{
    lease.steps->refuse("a job has steps or a checkpoint, not both; store the position of a loop "
                        "as the value of a step, or move the loop to a child");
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
            co_await current.go_on_from_failure();
        }
        lease->steps->require_running();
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

// ---- Failures from which the handler goes on ----------------------------------------------------

void step_call::throw_new_failure(core::finished_step step, const std::exception_ptr& failure,
                                  failure_codecs codecs)
{
    stored_failure description = describe_failure(failure, codecs);
    description.attempt = lease->attempt;
    step.value = description.text();
    step.error = core::storable_error_text(description.message, core::max_attempt_error_bytes);
    lease->steps->last_failure = {.attempt = description.attempt, .unstored = std::move(step)};
    has_failed_ = true;
    std::rethrow_exception(failure);
}

/// If the exception is only a stand-in, the handler must go on to the same step as it did with the
/// original. After a successful rehearsal, that check ends, so that a new version of the handler
/// may take another path.
void step_call::throw_stored_failure(failure_codecs codecs)
{
    const stored_failure description = stored_failure::parse(stored()->value.value_or(""));
    const rebuilt_failure failure = rebuild_failure(description, codecs);
    const bool is_trusted =
        failure.type == description.type || (description.is_rehearsed && !is_latest());
    backend::step_log::thrown_failure thrown{.attempt = description.attempt};
    if (!is_trusted) {
        thrown.next_step = description.next_step;
        thrown.if_diverged = failed_attempt(
            *lease, "the handler has caught " + description.type + " from the step '" + key().name +
                        "' and gone on to '" + description.next_step +
                        "', but it takes another path when it is resumed, because the step does "
                        "not declare that type; declare it, as in job.step<my_error>(...)");
    }
    pass();
    lease->steps->last_failure = std::move(thrown);
    has_failed_ = true;
    std::rethrow_exception(failure.exception);
}

/// If later claims get only a stand-in for the failure, a worker *rehearses* that: it calls the
/// handler again before the next step. A handler that needs the original then fails in its author's
/// first test, and not after a crash in the middle of its compensation. Two clauses that lead to
/// the same step look alike even then, so a lost type is also logged.
asio::awaitable<void> step_call::go_on_from_failure()
{
    backend::step_log& log = *lease->steps;
    auto thrown = std::exchange(log.last_failure, std::nullopt).value();
    const std::string own_name =
        core::storable_error_text(key().name, core::max_attempt_error_bytes);
    if (thrown.if_diverged && thrown.next_step != own_name) {
        throw error(errc::invalid_argument, thrown.if_diverged->error);
    }
    if (!thrown.unstored) {
        co_return;
    }
    stored_failure description = stored_failure::parse(thrown.unstored->value);
    description.next_step = own_name;
    description.is_rehearsed =
        !description.is_exact && lease->handler.has_worker && log.failure_count() < max_rehearsals;
    thrown.unstored->value = description.text();
    auto commit = write(*thrown.unstored);
    const bool is_saved = co_await std::move(commit);
    require_fence(is_saved);
    log.add_failure(*thrown.unstored);
    if (!description.is_exact && description.declared_type.empty()) {
        warn_occasionally(lease->engine(),
                          "a handler of '" + lease->queue->name() + "' has caught " +
                              description.type +
                              " from a step that does not declare it, so later calls get a "
                              "standard exception instead; name the type that the handler catches, "
                              "as in job.step<std::exception>(...)");
    }
    if (description.is_rehearsed) {
        give_job_back(*lease, duration::zero(), std::make_exception_ptr(suspension()));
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
    lease->steps->require_running();
    lease->handler.is_suspended = true;
    lease->steps->end_claim(std::move(action), std::make_exception_ptr(suspension()));
}

/// Giving the job back already waits for the database, so the first tries need no pause.
duration step_call::pause_after(const std::exception_ptr& obstacle) const
{
    constexpr backoff pauses{.initial = std::chrono::milliseconds{250},
                             .max = std::chrono::seconds{30}};
    constexpr std::int64_t silent_pauses = 5;
    runtime::engine& database = lease->engine();
    const std::string step =
        "step " + std::to_string(key().number) + " of job " + std::to_string(lease->fence.id);
    const std::int64_t count =
        database.count_failure_of(step) - (runtime::is_queue_full(obstacle) ? 0 : 3);
    if (count > silent_pauses) {
        warn_occasionally(database,
                          "jobs of '" + lease->queue->name() +
                              "' keep being given back by a step: " + runtime::text_of(obstacle));
    }
    const auto jitter = static_cast<double>(core::stable_hash(step + std::to_string(count)) % 500);
    return count > 0 ? pauses.delay(count, 1 - jitter / 500) : duration::zero();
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
