#pragma once

#include "backend/local_state.hpp"
#include "backend/queue.hpp"
#include "runtime/await.hpp"

#include <exception>
#include <memory>
#include <new>
#include <utility>
#include <vector>

// Lets an awaited enqueue wait for room in a full queue.
//
// An enqueue first goes straight to the engine. Only if that refuses it, or if others already wait
// for the same queue, is it replaced with an operation that waits in line. A coroutine could say
// that more briefly, but every enqueue would pay for its frame.

namespace skein::api {

using enqueue_request = runtime::request<std::vector<enqueued_job>>;

/// Returns an operation that takes over the jobs of `first`, and waits in their queue's line.
/// `refusal` is the failure of `first`, or null if it was never submitted.
[[nodiscard]] enqueue_request make_waiting_enqueue(const enqueue_request& first,
                                                   std::exception_ptr refusal);

/// The completion handler of an enqueue's first attempt.
template <class Handler, class Convert>
class first_enqueue_handler
    : public runtime::result_handler<Handler, std::vector<enqueued_job>, Convert> {
    using base = runtime::result_handler<Handler, std::vector<enqueued_job>, Convert>;

public:
    /// The operation of `call` keeps `target` alive.
    first_enqueue_handler(Handler&& handler, const backend::queue* target, enqueue_request&& call)
        : base(std::move(handler), std::move(call), Convert()), target_(target)
    {
    }

    void operator()(std::exception_ptr failure)
    {
        if (failure && runtime::is_queue_full(failure)) {
            wait_in_line(std::move(failure));
        } else {
            base::operator()(std::move(failure));
        }
    }

    void wait_in_line(std::exception_ptr refusal)
    {
        try {
            this->request_ = make_waiting_enqueue(this->request_, std::move(refusal));
        } catch (const std::bad_alloc&) {
            runtime::fail_unsubmitted(std::move(*this), std::current_exception());
            return;
        }
        runtime::start_operation()(std::move(this->handler_), target_->engine(),
                                   std::move(this->request_), Convert());
    }

private:
    const backend::queue* target_;
};

template <class Convert>
struct start_enqueue {
    template <class Handler>
    void operator()(Handler handler, const backend::queue* target, enqueue_request call) const
    {
        using first_handler = first_enqueue_handler<Handler, Convert>;
        // The call may end on another thread, and release its queue, before `start` has returned.
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
        const std::shared_ptr<runtime::engine> engine = target->engine();
        if (!engine->is_forked_child() &&
            backend::local_state::of(*engine).enqueue_lines.contains(target->name())) {
            first_handler(std::move(handler), target, std::move(call)).wait_in_line(nullptr);
            return;
        }
        const auto slot = asio::get_associated_cancellation_slot(handler);
        std::shared_ptr<runtime::operation> attempt = call.op;
        runtime::start_operation::start(slot,
                                        first_handler(std::move(handler), target, std::move(call)),
                                        *engine, std::move(attempt));
    }
};

/// Enqueues the jobs, and returns `Convert()(result)`; see `runtime::await_request`.
template <class Convert>
auto await_enqueue(const backend::queue& target, backend::new_jobs&& jobs)
{
    using result = std::invoke_result_t<Convert&, std::vector<enqueued_job>>;
    return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr, result)>(
        start_enqueue<Convert>(), asio::use_awaitable, &target, target.enqueue(std::move(jobs)));
}

} // namespace skein::api
