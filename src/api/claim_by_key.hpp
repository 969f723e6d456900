#pragma once

#include "backend/key_watch.hpp"
#include "backend/transport.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "runtime/wait.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::api {

/// Like `runtime::await_wait`, for a claim that selects by key and may wait. Beside many others,
/// it looks once and then waits for its keys; see backend/key_watch.hpp.
template <class HandOut>
asio::awaitable<std::invoke_result_t<HandOut&, std::vector<message>, bool>>
claim_by_key(std::shared_ptr<const backend::transport> source,
             backend::message_claim_request request, runtime::timeout limit, HandOut hand_out)
{
    // A group may look free while no claim can take it. Without this, the search would spin.
    static constexpr std::chrono::nanoseconds stay_after_wake = std::chrono::milliseconds(100);
    const std::shared_ptr<runtime::engine>& engine = source->engine();
    const backend::keyed_claim counted(*engine);
    hand_out.begin();
    runtime::wait_attempts attempts(engine, limit);
    std::chrono::nanoseconds stay{};
    for (bool has_time = true; has_time; stay = stay_after_wake) {
        const runtime::timeout left = attempts.time_left();
        const auto attempt = source->claim(
            request, counted.is_among_few()
                         ? left
                         : runtime::timeout{std::min(stay, left.limit.value_or(stay))});
        std::exception_ptr failure;
        try {
            co_await runtime::await_operation(engine, attempt.op);
        } catch (const error&) {
            failure = std::current_exception();
        }
        if (failure) {
            has_time = co_await attempts.pause_after(std::move(failure));
        } else if (!attempt.result->empty() || attempt.op->is_cancel_requested()) {
            co_return hand_out(std::move(*attempt.result), attempt.op->is_cancel_requested());
        } else if (!attempts.update_time_left()) {
            has_time = false;
        } else {
            co_await runtime::await_operation(
                engine,
                backend::make_key_wait(source, *request.filter.routing_keys, attempts.time_left()));
            std::ignore = attempts.update_time_left(); // the last look needs no time
        }
    }
    co_return hand_out(std::vector<message>(), false);
}

} // namespace skein::api
