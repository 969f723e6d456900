#pragma once

#include "api/arguments/batches.hpp"
#include "api/arguments/deadlines.hpp"
#include "api/relay_delivery.hpp"
#include "backend/handler_state.hpp"
#include "backend/lock.hpp"
#include "backend/stream.hpp"
#include "runtime/asio.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"

#include <skein/clock.hpp>
#include <skein/named_lock.hpp>

#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace skein::api {

/// The checked arguments of `stream::relay`.
struct relay_state {
    std::shared_ptr<const backend::topic> topic;
    std::shared_ptr<const backend::named_lock> lock; ///< only its holder relays
    std::string name;                                ///< of the consumer whose offset is saved
    runtime::steady_time::duration initial_pause;
    runtime::steady_time::duration max_pause;
    arguments::deadlines deadlines;
    std::optional<arguments::batch_limits> batches; ///< absent if the sink takes single events
};

/// Views are passed by reference, so that a sink may take them by reference and then suspend.
using relay_sink = std::function<asio::awaitable<void>(const std::span<const relayed_event>&)>;

/// One call of a relay's sink, for `runtime::await_run`. It owns everything that the sink refers
/// to, so that a stop can leave behind a sink that ignores its cancellation. Used on the relay's
/// strand.
class sink_call : public std::enable_shared_from_this<sink_call> {
public:
    /// The sink is cancelled once `holds_lock` returns false. That is called only until the caller
    /// has been resumed.
    sink_call(runtime::strand strand, std::shared_ptr<const relay_state> relay,
              std::shared_ptr<relay_sink> sink, relay_delivery part,
              std::function<bool()> holds_lock);

    /// Calls the sink. Resumes `caller` when the sink has ended, or at the hard deadline of a stop.
    void start(std::unique_ptr<runtime::caller> caller);

    /// The first call starts the deadlines of a stop. A second call cancels the sink immediately.
    void cancel();

    [[nodiscard]] bool is_running() const noexcept { return is_running_; }

    /// Holds the relay's lock until the sink has ended, so that no other relay starts beside it.
    void keep_lock(lock_guard guard) noexcept { guard_ = std::move(guard); }

private:
    using step = void (sink_call::*)();

    static asio::awaitable<void> call(std::shared_ptr<sink_call> self);
    [[nodiscard]] std::unique_ptr<alarm> after(std::chrono::nanoseconds delay, step then);
    void exceed_time_limit();
    void check_lock();
    void interrupt();
    void cancel_sink();
    void warn_of_hang();
    void leave_behind();
    void finish(std::exception_ptr failure);

    const runtime::strand strand_;
    const std::shared_ptr<const relay_state> relay_;
    const std::shared_ptr<relay_sink> sink_;
    const relay_delivery delivery_;
    const std::function<bool()> holds_lock_;
    std::unique_ptr<runtime::caller> caller_; ///< null once it has been resumed
    asio::cancellation_signal signal_;
    backend::handler_state handler_;
    std::unique_ptr<alarm> time_limit_;
    std::unique_ptr<alarm> lock_check_;
    std::unique_ptr<alarm> soft_deadline_;
    std::unique_ptr<alarm> hard_deadline_;
    std::unique_ptr<alarm> hang_warning_;
    lock_guard guard_;
    bool is_running_ = true;
    bool is_stopping_ = false;
    bool has_exceeded_limit_ = false;
};

} // namespace skein::api
