#pragma once

#include "backend/local_state.hpp"
#include "backend/loop_worker.hpp"
#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"

#include <concepts>
#include <exception>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::api {

/// Accompanies a user's own claim in `runtime::await_wait`, and hands out its jobs or messages.
template <class Lease, class Source, class Convert>
class hand_out {
public:
    /// `source` must outlive the wait. `worker` is the name in the options of the claim.
    hand_out(const Source& source, std::string_view worker)
        : source_(&source),
          worker_(backend::local_state::of(*source.engine()).loops.of(source, worker))
    {
    }

    /// Only before `begin`.
    hand_out(hand_out&& other) noexcept : source_(other.source_), worker_(std::move(other.worker_))
    {
    }

    hand_out& operator=(hand_out&&) = delete;
    ~hand_out() = default;

    void begin() noexcept { slot_.begin_wait(worker_, *source_); }

    /// A coroutine that was cancelled while its claim was being committed could not work on the
    /// items, so they are given back.
    template <class Handle>
    auto operator()(std::vector<Handle> claimed, bool is_cancelled)
    {
        if (is_cancelled) {
            claimed.clear();
            std::rethrow_exception(runtime::cancelled_failure());
        }
        for (const Handle& handle : claimed) {
            Lease& lease = *Lease::of(handle);
            lease.handout = std::same_as<Convert, runtime::whole_result> ? backend::handout::of_many
                                                                         : backend::handout::single;
            if (!lease.slot.take_over(slot_)) {
                slot_.end();
                lease.take_slot(worker_);
            }
        }
        slot_.end();
        return Convert()(std::move(claimed));
    }

private:
    const Source* source_;
    std::shared_ptr<backend::loop_worker> worker_;
    backend::loop_slot slot_;
};

} // namespace skein::api
