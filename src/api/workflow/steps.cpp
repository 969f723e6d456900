// `job::step` and `job::enqueue_children`.

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/workflow/step_call.hpp"
#include "core/error.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "text/capacity.hpp"

#include <skein/error.hpp>
#include <skein/job.hpp>
#include <skein/queue.hpp>

#include <nlohmann/json.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

/// Thrown if the value of a step cannot be stored. The job then fails permanently, because another
/// attempt would only repeat the step's work.
class unstorable_value : public std::runtime_error {
public:
    using runtime_error::runtime_error;
};

/// A step whose work is about to run.
class new_step {
public:
    /// Throws a cancellation if the handler must not begin more work.
    explicit new_step(const step_call& call)
        : engine_(call.lease->engine()), start_(engine_.steady_now())
    {
        const backend::handler_state& handler = call.lease->handler;
        if (call.is_stopping() || (handler.has_worker && handler.is_cancelled())) {
            std::rethrow_exception(runtime::cancelled_failure());
        }
        step.key = call.key();
    }

    /// Sets the time that the work has taken, and checks the size of its value.
    void finish()
    {
        step.elapsed =
            std::chrono::floor<std::chrono::microseconds>(engine_.steady_now() - start_).count();
        try {
            arguments::require_room(engine_, step.value);
        } catch (const error& refusal) {
            throw unstorable_value(refusal.what());
        }
    }

    core::finished_step step;
    std::exception_ptr failure; ///< what the user's function has thrown

private:
    const runtime::engine& engine_;
    const runtime::steady_time start_;
};

/// Commits the writes of `work` together with the step. The pointers outlive the coroutine.
asio::awaitable<void> commit_step(step_call* call, new_step* running,
                                  std::function<void(transaction&)> work)
{
    std::optional<backend::uncounted_wait> wait_for_lock(std::in_place, *call->lease,
                                                         call->lease->engine());
    const auto with_step = [&](transaction& tx) {
        wait_for_lock.reset();
        work(tx);
        running->finish();
        call->require_fence(
            runtime::run_in(runtime::open_transaction::of(tx), call->lease->engine(),
                            call->workflows->save_step(call->lease, running->step)));
    };
    const auto commit =
        call->workflows->transaction(with_step, call->key().kind == step_kind::function);
    co_await runtime::await_request(call->lease->queue->engine(), commit);
    call->note_progress(true, running->step.value);
}

// ---- Functions ----------------------------------------------------------------------------------

/// Asio's `&&` and `||` wrap the exceptions of their branches, and keep only one of them.
std::exception_ptr unwrapped(std::exception_ptr failure)
{
    while (true) {
        try {
            std::rethrow_exception(failure);
        } catch (const asio::multiple_exceptions& several) {
            if (!several.first_exception()) {
                return failure;
            }
            failure = several.first_exception();
        } catch (...) {
            return failure;
        }
    }
}

/// Whether an exception is a failure of the step itself, rather than a problem of the database or a
/// request of the handler. Unless the handler is being stopped, a cancellation is such a failure:
/// it comes from a time limit inside the step.
bool is_own_failure(const step_call& call, const std::exception_ptr& failure)
{
    if (is_cancellation(failure)) {
        return !call.is_stopping();
    }
    return !runtime::is_obstacle(failure) && !runtime::is_final_or_corrupt(failure) &&
           !runtime::is_disk_failure(failure) && !runtime::is_queue_full(failure) &&
           !runtime::is_caught_as<snooze>(failure) && !runtime::is_caught_as<suspension>(failure) &&
           !runtime::is_caught_as<unavailable>(failure) &&
           !runtime::is_caught_as<unstorable_value>(failure);
}

/// Handles what the step's function has thrown.
[[noreturn]] void fail_step(step_call& call, new_step& running,
                            const detail::step_function& function)
{
    const backend::job_lease& lease = *call.lease;
    const std::exception_ptr& failure = running.failure;
    lease.steps->require_running(); // the function may have broken a rule, such as by a nested step
    if (runtime::is_queue_full(failure) && !function.in_transaction) {
        call.fail_attempt(failure); // giving the job back would repeat the effects forever
    }
    if (!is_own_failure(call, failure)) {
        std::rethrow_exception(failure);
    }
    if (lease.handler.has_worker && lease.handler.is_cancelled()) {
        std::rethrow_exception(runtime::cancelled_failure()); // which may be the cause
    }
    if (lease.attempt < lease.max_attempts && !runtime::is_caught_as<permanent_failure>(failure)) {
        call.fail_attempt(failure);
    }
    running.step.value.clear();
    running.step.error =
        core::storable_error_text(runtime::text_of(failure), core::max_attempt_error_bytes);
    running.finish();
    call.note_failure(*running.step.error);
    call.throw_step_failure(std::move(running.step));
}

asio::awaitable<void> run_in_transaction(step_call* call, new_step* running,
                                         const detail::step_function* function)
{
    auto commit = commit_step(call, running, [=](transaction& tx) {
        try {
            running->failure = nullptr;
            running->step.value = function->in_transaction(tx);
            runtime::open_transaction::of(tx).require_not_failed();
        } catch (...) {
            running->failure = std::current_exception();
            throw;
        }
    });
    try {
        co_await std::move(commit);
    } catch (...) {
        // A deferred constraint fails at the commit, after the user's function has returned.
        if (!running->failure && !runtime::violates_constraint(std::current_exception())) {
            throw;
        }
        running->failure = std::current_exception(); // as the engine has translated it
    }
}

/// A function that has seen a cancellation may have turned it into a value or another exception,
/// so neither is stored.
asio::awaitable<void> run_plainly(step_call* call, new_step* running,
                                  const detail::step_function* function)
{
    try {
        if (function->coroutine) {
            running->step.value = co_await function->coroutine();
        } else {
            running->step.value = function->plain();
        }
    } catch (...) {
        running->failure = unwrapped(std::current_exception());
    }
    const asio::cancellation_state state = co_await asio::this_coro::cancellation_state;
    const backend::handler_state& handler = call->lease->handler;
    if (state.cancelled() != asio::cancellation_type::none ||
        (handler.has_worker && handler.has_token() && handler.is_cancelled())) {
        std::rethrow_exception(runtime::cancelled_failure());
    }
    if (!running->failure) {
        running->finish();
        auto commit = call->write(running->step);
        const bool is_saved = co_await std::move(commit);
        call->require_fence(is_saved);
        call->note_progress(true, std::move(running->step.value));
    }
}

asio::awaitable<void> run_new_function(step_call* call, const detail::step_function* function)
{
    new_step running(*call);
    try {
        auto work = function->in_transaction ? run_in_transaction(call, &running, function)
                                             : run_plainly(call, &running, function);
        co_await std::move(work);
        if (running.failure) {
            fail_step(*call, running, *function);
        }
    } catch (const unstorable_value& reason) {
        throw permanent_failure("the step '" + call->key().name +
                                "' has run, but its value cannot be stored: " + reason.what());
    }
}

asio::awaitable<void> run_function(step_call* call, const detail::step_function* function,
                                   const detail::step_decoder* decode)
{
    if (call->stored() == nullptr) {
        co_await run_new_function(call, function);
    } else if (call->stored()->error) {
        call->throw_step_failure();
    }
    try {
        (*decode)(call->stored()->value.value_or(""));
    } catch (...) {
        throw error(errc::invalid_payload,
                    "the value of the step '" + call->key().name +
                        "' cannot be decoded: " + runtime::text_of(std::current_exception()));
    }
}

// ---- Children -----------------------------------------------------------------------------------

/// The arguments and the result of `enqueue_children`.
struct fan_out {
    queue target;
    std::vector<new_job> children;
    std::vector<std::int64_t> ids = {};
};

new_job inherit(const backend::job_lease& parent, const new_job& child)
{
    enqueue_options options = child.options();
    options.headers.insert(parent.headers.begin(), parent.headers.end());
    options.priority = options.priority.value_or(parent.steps->priority());
    return {child.payload(), std::move(options)};
}

void record_children(std::int64_t parent_id, const std::vector<enqueued_job>& children,
                     core::finished_step& step)
{
    std::vector<std::int64_t> ids;
    std::vector<std::int64_t> created_ids;
    for (const enqueued_job& child : children) {
        if (child.id == parent_id) {
            throw permanent_failure("the child at position " + std::to_string(ids.size()) +
                                    " of '" + step.key.name +
                                    "' has the unique key that its parent holds");
        }
        ids.push_back(child.id);
        if (child.is_created()) {
            created_ids.push_back(child.id);
        }
    }
    step.value = nlohmann::json(ids).dump();
    step.children = arguments::sorted_and_distinct(ids);
    step.created_children = arguments::sorted_and_distinct(created_ids);
}

/// Throws if waiting for room is pointless. In its own queue, the parent takes room, too.
void require_capacity(const step_call& call, const fan_out& plan, const queue_settings& settings)
{
    core::job_load load;
    if (plan.target.name() == call.lease->queue->name()) {
        load = {1, std::ssize(call.lease->payload)};
    }
    for (const new_job& child : plan.children) {
        load = load + core::job_load{1, std::ssize(child.payload())};
    }
    if (!backend::capacity_of(settings).holds(load)) {
        throw permanent_failure("the step '" + call.key().name + "' needs room for " +
                                text::load_in_words(load.jobs, load.bytes) +
                                ", which can never fit into the queue '" +
                                std::string(plan.target.name()) + "', whose capacity is " +
                                text::load_in_words(settings.max_jobs, settings.max_bytes));
    }
}

asio::awaitable<void> enqueue_new_children(step_call* call, fan_out* plan)
{
    new_step running(*call);
    for (new_job& child : plan->children) {
        child = inherit(*call->lease, child);
    }
    auto commit = commit_step(call, &running, [&](transaction& tx) {
        record_children(call->lease->fence.id, plan->target.enqueue_many(tx, plan->children),
                        running.step);
    });
    std::exception_ptr refusal;
    try {
        co_await std::move(commit);
        co_return;
    } catch (const error&) {
        refusal = std::current_exception();
    }
    if (runtime::is_queue_full(refusal)) {
        const queue_settings settings = co_await plan->target.settings();
        require_capacity(*call, *plan, settings);
    }
    std::rethrow_exception(refusal);
}

asio::awaitable<void> find_or_enqueue_children(step_call* call, fan_out* plan)
{
    if (call->stored() == nullptr) {
        co_await enqueue_new_children(call, plan);
    }
    nlohmann::json::parse(call->stored()->value.value_or("[]")).get_to(plan->ids);
}

asio::awaitable<std::vector<std::int64_t>> run_fan_out(leased_job lease, std::string name,
                                                       fan_out plan)
{
    auto step = step_call::run(lease, step_kind::children, std::move(name), [&](step_call* call) {
        return find_or_enqueue_children(call, &plan);
    });
    co_await std::move(step);
    co_return std::move(plan.ids);
}

} // namespace

} // namespace skein::api

void skein::detail::refuse_step_value(const std::exception_ptr& failure)
{
    throw api::unstorable_value(runtime::text_of(failure));
}

namespace skein::inline v1_0 {

asio::awaitable<void> job::run_step(std::string_view name, detail::step_function function,
                                    detail::step_decoder decode)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        return api::step_call::run(
            lease_, step_kind::function, arguments::owned_step_name("name", name),
            [function = std::move(function), decode = std::move(decode)](api::step_call* call) {
                return api::run_function(call, &function, &decode);
            });
    });
}

asio::awaitable<std::vector<std::int64_t>>
job::enqueue_children(std::string_view name, const skein::queue& target, range_of<new_job> children)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        std::vector<new_job> buffer;
        const std::span<const new_job> items = children.items(buffer);
        if (buffer.empty()) {
            buffer.assign(items.begin(), items.end());
        }
        return api::run_fan_out(lease_, arguments::owned_step_name("name", name),
                                {target, std::move(buffer)});
    });
}

} // namespace skein::inline v1_0
