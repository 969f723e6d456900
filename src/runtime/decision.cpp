#include "runtime/decision.hpp"

#include "runtime/errors.hpp"

#include <chrono>
#include <new>

namespace skein::runtime {

namespace {

// How long a decision that nobody awaits is retried: the default length of a lease. Without a
// limit, these decisions would pile up during an outage.
constexpr std::chrono::minutes max_unawaited_time{5};

} // namespace

void decision::start(timing when)
{
    if (std::shared_ptr<operation> prerequisite = make_prerequisite()) {
        is_pausing_ = true;
        submit(std::move(prerequisite));
    } else {
        submit_attempt(when);
    }
}

void decision::submit_attempt(timing when)
{
    std::shared_ptr<operation> attempt = make_attempt();
    attempt->allow_while_closing();
    if (when == timing::with_company) {
        attempt->let_wait_for_company();
    }
    submit(std::move(attempt));
}

void decision::submit(std::shared_ptr<operation> op)
{
    op->set_listener(shared_from_this());
    engine_.submit(std::move(op));
}

void decision::on_complete(std::exception_ptr failure, caller_group& callers) noexcept
{
    try {
        if (std::exchange(is_pausing_, false)) {
            submit_attempt(); // also if closing has ended the pause
            return;
        }
        if (failure && try_again_after(failure)) {
            return;
        }
        if (failure && state_ != state::awaited) {
            engine_.warn_of_loss(in_one_line(subject() + " was not recorded: " + text_of(failure)));
        }
    } catch (const std::bad_alloc&) {
        failure = failure ? failure : std::make_exception_ptr(std::bad_alloc());
    }
    end(std::move(failure), callers);
}

bool decision::outlasts(const std::exception_ptr& failure) const
{
    return is_transient(failure);
}

/// Starts the pause before the next attempt, unless the decision is given up.
bool decision::try_again_after(const std::exception_ptr& failure)
{
    if (!outlasts(failure) || engine_.is_close_requested()) {
        return false;
    }
    if (state_ != state::awaited && can_pile_up()) {
        const steady_time now = engine_.steady_now();
        unawaited_since_ = unawaited_since_.value_or(now);
        if (now - *unawaited_since_ >= max_unawaited_time) {
            return false;
        }
    }
    std::shared_ptr<operation> pause = engine_.make_pause(
        {pause_after_obstacles(++failures_)},
        in_one_line(subject() +
                    " is not recorded yet, and will be tried again: " + text_of(failure)));
    is_pausing_ = true;
    submit(std::move(pause));
    return true;
}

void decision::end(std::exception_ptr failure, caller_group& callers) noexcept
{
    on_end(!failure);
    failure_ = std::move(failure);
    if (state_.exchange(state::ended) == state::awaited) {
        callers.add(caller_, std::move(failure_));
    }
}

void decision::cancel_wait() noexcept
{
    if (!engine_.is_forked_child() && change_state(state::awaited, state::unawaited)) {
        caller_.resume(cancelled_failure());
    }
}

refusal::~refusal()
{
    try {
        if (failure_) {
            engine_->warn_of_loss("a decision that nobody awaits was refused: " +
                                  one_line_of(failure_));
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): there is nowhere to report it
    }
}

} // namespace skein::runtime
