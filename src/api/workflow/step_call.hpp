#pragma once

#include "backend/queue.hpp"
#include "backend/step_log.hpp"
#include "backend/uncounted_wait.hpp"
#include "backend/workflows.hpp"
#include "runtime/await.hpp"

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>

// What all steps and waits of `job` have in common.
//
// A call ends in one of three ways. It returns what is stored. Or it throws `step_failure`, which
// is stored when the handler makes its next call. Or it ends the claim. So a handler never goes on
// from an outcome that a later claim would not see again.

namespace skein::api {

using leased_job = std::shared_ptr<backend::job_lease>;

/// Creates the log with the first step, so that other jobs do not pay for it.
[[nodiscard]] backend::step_log& log_of(backend::job_lease& lease);

/// Ends the claim of a job that uses both a checkpoint and the steps in `lease.steps`.
[[noreturn]] void refuse_mix_with_checkpoint(backend::job_lease& lease);

/// One call of a step or a wait. It outlives the coroutines that use it.
class step_call : public backend::step_log::call {
public:
    /// Runs the step unless it is stored, and decodes its stored value.
    using body = std::function<asio::awaitable<void>(step_call*)>;

    [[nodiscard]] static asio::awaitable<void> run(leased_job lease, step_kind kind,
                                                   std::string name, body work);

    /// Awaits a request. The wait does not count toward the handler's time limit, because an outage
    /// would otherwise fail jobs.
    template <class Result>
    [[nodiscard]] asio::awaitable<Result> perform(runtime::request<Result> request) const
    {
        const backend::uncounted_wait pause(*lease, lease->engine());
        co_return co_await runtime::await_request(lease->queue->engine(), request);
    }

    /// Throws `errc::lease_lost` if the engine has found the fence stale.
    void require_fence(bool is_valid) const;

    /// Starts to store a step. Like an ack, the write survives cancellation and outages. Pass the
    /// result to `require_fence`.
    [[nodiscard]] asio::awaitable<bool> write(core::finished_step step) const;
    /// Like `note_stored`, but also resets the attempts if the step is new, as the engine has.
    void note_progress(bool has_ended, std::optional<std::string> value = {});

    /// Whether the job has a worker, and that worker has been asked to stop.
    [[nodiscard]] bool is_stopping() const;

    /// Ends the claim in this wait. `time_left` is in microseconds.
    [[noreturn]] void suspend(std::optional<std::int64_t> time_left) const;

    /// Ends the claim with a failed attempt, and throws `suspension`.
    [[noreturn]] void fail_attempt(const std::exception_ptr& failure) const;
    /// Throws the `step_failure` of the noted step, after which the handler may go on. `unstored`
    /// is that step, unless the database has it.
    [[noreturn]] void throw_step_failure(std::optional<core::finished_step> unstored = {});

    const leased_job lease;
    const std::shared_ptr<const backend::workflows> workflows;

private:
    step_call(const leased_job& holder, step_kind kind, std::string name);

    asio::awaitable<void> load();
    asio::awaitable<void> store_caught_failure();
    asio::awaitable<void> refuse_order(core::step_key bypassed);
    [[noreturn]] void end_claim_after(const std::exception_ptr& failure) const;
    [[nodiscard]] duration pause_after(const std::exception_ptr& obstacle) const;

    bool has_failed_ = false; ///< whether it throws `step_failure`
};

} // namespace skein::api
