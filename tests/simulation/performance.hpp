#pragma once

#include "simulation/scenario.hpp"
#include "simulation/workflow_call.hpp"

#include <skein/retry.hpp>

#include <chrono>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <utility>

namespace skein::simulation {

/// One call of a handler: what it has chosen to do, and its entry in the ledger.
class performance {
public:
    performance(const stage& parts, call started)
        : chance_(parts.surroundings), book_(parts.book), plan_(parts.plan),
          host_(*started.runner->host), stop_(started.stop), call_(book_.begin(std::move(started)))
    {
        using namespace std::chrono_literals;

        if (plan_.is_winding_down) {
            return;
        }
        work =
            chance_.one_in(4) ? 0s : chance_.up_to(chance_.one_in(3) ? plan_.longest_work : 200ms);
        ignores_cancellation_ = plan_.has_stubborn_handlers && chance_.one_in(2);
        uses_database = plan_.has_busy_handlers && chance_.one_in(2);
        if (plan_.has_failures && chance_.one_in(3)) {
            intent_ = chance_.one_in(40)
                          ? ending::is_killed
                          : chance_.one_of({ending::fails, ending::fails, ending::snoozes,
                                            ending::fails_for_good});
        }
    }

    performance(const performance&) = delete;
    performance& operator=(const performance&) = delete;

    /// A handler that has not ended by itself was killed, or an operation has thrown.
    ~performance()
    {
        if (host_.state() == condition::killed) {
            end(ending::is_killed);
        } else if (steps && steps->has_failed_attempt()) {
            end(ending::fails);
        } else if (steps && steps->is_suspended()) {
            steps->report_suspension();
            end(ending::waits);
        } else {
            const bool is_interrupted = stop_.stop_requested() || (steps && steps->is_obstructed());
            end(is_interrupted ? ending::is_interrupted : ending::fails);
        }
    }

    [[nodiscard]] std::stop_token heeded_stop() const
    {
        return ignores_cancellation_ ? std::stop_token() : stop_;
    }

    /// Ends the call in the ledger, before an ack or a mark. Returns only if it succeeds.
    void conclude()
    {
        throw_unless_successful();
        end(ending::succeeds);
    }

    /// Ends the call in the ledger, before the handler returns. Once its token has fired, a handler
    /// has not succeeded, whether it gives up by returning or has ignored the token.
    void conclude_by_returning()
    {
        if (heeded_stop().stop_requested() && host_.state() != condition::killed &&
            chance_.one_in(2)) {
            chance_.reach("a handler returns at its stop");
        } else {
            throw_unless_successful();
        }
        end(stop_.stop_requested() ? ending::is_interrupted : ending::succeeds);
    }

    void throw_unless_successful()
    {
        // The ledger would never hear what has become of a call that has yet to be answered.
        if (intent_ == ending::is_killed && (host_.awaits_server() || host_.open_steps != 0)) {
            intent_ = ending::fails;
        }
        if (intent_ == ending::is_killed && !heeded_stop().stop_requested()) {
            chance_.note("", "a handler kills " + host_.name);
            host_.set_condition(condition::killed);
        }
        // A failure after a cancellation could not be told from the cancellation itself.
        const bool gives_up =
            heeded_stop().stop_requested() || (stop_.stop_requested() && intent_ == ending::fails);
        if (gives_up || host_.state() == condition::killed) {
            throw std::runtime_error("interrupted");
        }
        if (plan_.is_offline && !stop_.stop_requested()) {
            end(ending::finds_outage);
            throw unavailable("no route");
        }
        if (intent_ == ending::snoozes) {
            const instant length = chance_.milliseconds_up_to(std::chrono::seconds{3});
            book_.on_snooze(*call_, length);
            end(intent_);
            throw snooze(length);
        }
        if (intent_ == ending::fails) {
            end(intent_);
            throw std::runtime_error("broken");
        }
        if (intent_ == ending::fails_for_good) {
            end(intent_);
            throw permanent_failure("hopeless");
        }
    }

    void end(ending how)
    {
        if (!std::exchange(has_ended_, true)) {
            book_.end(call_, how);
        }
    }

    instant work{};
    bool uses_database = false;
    std::optional<workflow_call> steps; ///< of a workflow
    bool has_script_thrown = false;     ///< in a batch

private:
    world& chance_;
    ledger& book_;
    const scenario& plan_;
    process& host_;
    const std::stop_token stop_;
    const ledger::running_call call_;
    ending intent_ = ending::succeeds;
    bool ignores_cancellation_ = false;
    bool has_ended_ = false;
};

} // namespace skein::simulation
