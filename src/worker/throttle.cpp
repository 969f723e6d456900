// Gives each job of a throttled handler a turn of its own; see `skein::throttled`.
//
// Turns only say when it is worth trying. A job runs once it has taken a real permit, so the limit
// holds even if turns are lost, shared or overdue. Four kinds of rows record them:
//
// - The *line* is the next free slot; see `core::turn_rule`. New jobs book their turns there.
// - A *ticket* is the turn of one postponed job. It distinguishes that job from a new one.
// - The *late line* reaches only a second ahead. It is for jobs that find no permit in their turn,
//   and lets a worker that lags behind still reach the rate.
// - The *lifeline* lapses when no job has run for a while. The line is then abandoned: its jobs
//   were cancelled, or it was stored before the clock was set back.

#include "api/arguments/common.hpp"
#include "backend/queue.hpp"
#include "backend/rate_limit.hpp"
#include "backend/transport.hpp"
#include "core/turns.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "worker/task.hpp"

#include <skein/handler_outcome.hpp>
#include <skein/throttled.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::worker {

namespace {

using core::turn_rule;
using std::chrono::microseconds;

// The labels of the rows, besides `core::ticket_label`. They are stored, and shared by all
// processes.
constexpr const char* line_label = "1";
constexpr const char* late_line_label = "2";
constexpr const char* lifeline_label = "3";

/// A row can be pruned once its time has passed, so a ticket stores its turn plus this.
constexpr std::int64_t ticket_lifetime = microseconds(std::chrono::hours{1}).count();

/// Just short of a second, so that the late line fits into the waiting room and costs no claims.
constexpr microseconds almost_a_second = std::chrono::seconds{1} - std::chrono::milliseconds{1};

constexpr std::int64_t lifeline_margin = microseconds(std::chrono::seconds{5}).count();
constexpr std::chrono::seconds pause_after_failure{1};

/// Other programs may have stored any number.
std::int64_t bounded(std::int64_t time) noexcept
{
    return std::clamp(time, -turn_rule::max_time, turn_rule::max_time);
}

/// When a job that has got no permit tries again.
struct postponement {
    duration delay;
    bool may_keep_lease = true;
};

/// One attempt of a job to get a permit. It must outlive its coroutines.
class applicant {
public:
    /// `is_last_attempt`: a crash would make a dead letter of the job, so it is not claimed before
    /// its turn.
    applicant(std::shared_ptr<const backend::rate_limit> limit, std::string ticket,
              bool is_last_attempt)
        : limit_(std::move(limit)), rule_(rule_of(limit_->settings())), ticket_(std::move(ticket)),
          is_last_attempt_(is_last_attempt)
    {
    }

    /// Takes a permit and returns nothing, or returns when to try again.
    asio::awaitable<std::optional<postponement>> apply()
    {
        times_ = co_await run(limit_->read_turn_times(ticket_, line_label, lifeline_label));
        now_ = bounded(times_.now);
        read_at_ = limit_->engine()->steady_now();
        if (times_.ticket) {
            stored_turn_ = bounded(*times_.ticket) - ticket_lifetime;
        }
        std::int64_t turn = stored_turn_.value_or(0);
        if (!stored_turn_ || is_abandoned(turn)) {
            turn = co_await join_line();
        }
        const bool has_turn_come = turn <= now_;
        std::int64_t next_try = turn;
        if (has_turn_come) {
            const permit_outcome permit = co_await run(limit_->try_take());
            if (permit) {
                leave_line();
                co_return std::nullopt;
            }
            const std::int64_t wait = bounded(runtime::to_microseconds(permit.retry_after));
            // Each job takes its permit slightly late, which delays the next. That keeps its turn.
            if (wait <= rule_.spacing() / 2) {
                next_try = now_ + runtime::to_microseconds(time_spent()) + wait;
            } else {
                turn = co_await turn_after_miss(wait);
                next_try = turn;
            }
        }
        if (turn != stored_turn_) {
            co_await run(limit_->write_turn_time(ticket_, turn + ticket_lifetime));
        }
        co_return postponed_until(microseconds(next_try), has_turn_come);
    }

private:
    static turn_rule rule_of(const backend::rate_limit_settings& limit)
    {
        return limit.pace ? turn_rule::of_pace(*limit.pace)
                          : turn_rule::of_windows(limit.permits, limit.per);
    }

    template <class Result>
    asio::awaitable<Result> run(runtime::request<Result> step) const
    {
        return runtime::await_request(limit_->engine(), std::move(step));
    }

    [[nodiscard]] postponement postponed_until(microseconds next_try, bool has_turn_come) const
    {
        const duration delay = next_try - microseconds(now_) - time_spent();
        if (!is_last_attempt_ || (has_turn_come && delay < std::chrono::seconds{1})) {
            return {delay};
        }
        return {delay + (std::chrono::ceil<std::chrono::seconds>(next_try) - next_try), false};
    }

    [[nodiscard]] bool has_lifeline() const { return times_.lifeline.value_or(now_) > now_; }

    /// Returns the turn that follows the last one in the line.
    [[nodiscard]] std::int64_t end_of_line() const
    {
        return times_.line ? rule_.turn_of(bounded(*times_.line)) : now_;
    }

    /// Whether a job that was made due early has its turn in a line that is no longer served. A
    /// turn beyond the end belongs to an earlier line.
    [[nodiscard]] bool is_abandoned(std::int64_t turn) const
    {
        return microseconds(turn - now_) > std::chrono::seconds{1} &&
               (!has_lifeline() || turn > end_of_line());
    }

    /// Returns the turn of a job that has no valid ticket.
    asio::awaitable<std::int64_t> join_line()
    {
        if (!has_lifeline()) {
            // This comes first, so that nobody finds a new line without a lifeline.
            co_await run(renew_lifeline());
            if (end_of_line() > now_) {
                co_await run(limit_->write_turn_time(line_label, std::nullopt));
            }
        }
        const std::int64_t turn = co_await book_at_end(rule_.first_slot(now_));
        co_return turn;
    }

    /// Returns another turn for a job that has found no permit for the next `wait` microseconds.
    asio::awaitable<std::int64_t> turn_after_miss(std::int64_t wait)
    {
        const std::int64_t earliest = rule_.first_slot_after(now_, wait);
        const std::int64_t latest = rule_.last_slot_until(now_ + almost_a_second.count());
        if (earliest <= latest) {
            const backend::slot_range slots{earliest, latest, rule_.spacing()};
            const std::optional<std::int64_t> slot =
                co_await run(limit_->book_slot(late_line_label, slots));
            if (slot) {
                co_return rule_.turn_of(*slot);
            }
        }
        if (!has_lifeline() && end_of_line() > now_) {
            // The line is still served if the permit went to one of its jobs. That job has renewed
            // the lifeline meanwhile, and this booking then fails.
            const backend::slot_range if_lapsed{now_, now_, lifeline_length()};
            const std::optional<std::int64_t> renewal =
                co_await run(limit_->book_slot(lifeline_label, if_lapsed));
            if (renewal) {
                co_await run(limit_->write_turn_time(line_label, std::nullopt));
            }
        }
        const std::int64_t turn = co_await book_at_end(earliest);
        co_return turn;
    }

    asio::awaitable<std::int64_t> book_at_end(std::int64_t earliest)
    {
        const backend::slot_range slots{bounded(earliest), turn_rule::max_time, rule_.spacing()};
        const std::optional<std::int64_t> slot = co_await run(limit_->book_slot(line_label, slots));
        co_return slot ? rule_.turn_of(*slot) : now_ + rule_.longest_gap();
    }

    /// These writes are not awaited, so that the handler starts right after its permit. If they
    /// fail, the job's next attempt skips the line, and pruning removes the ticket.
    void leave_line() const
    {
        limit_->engine()->submit(renew_lifeline().op);
        if (stored_turn_) {
            limit_->engine()->submit(limit_->write_turn_time(ticket_, std::nullopt).op);
        }
    }

    [[nodiscard]] std::int64_t lifeline_length() const
    {
        return 2 * rule_.longest_gap() + lifeline_margin;
    }

    [[nodiscard]] runtime::request<bool> renew_lifeline() const
    {
        return limit_->write_turn_time(lifeline_label, now_ + lifeline_length());
    }

    [[nodiscard]] duration time_spent() const { return limit_->engine()->steady_now() - read_at_; }

    const std::shared_ptr<const backend::rate_limit> limit_;
    const turn_rule rule_;
    const std::string ticket_;
    const bool is_last_attempt_;
    backend::turn_times times_;
    std::optional<std::int64_t> stored_turn_;
    std::int64_t now_ = 0;         ///< by the database, which on a server has its own clock
    runtime::steady_time read_at_; ///< when `now_` arrived
};

/// Excludes its lifetime from a handler's time limit.
class uncounted_wait {
public:
    uncounted_wait(backend::lease& held, const runtime::engine& database)
        : held_(held), database_(database)
    {
        held_.handler.begin_wait(database_.steady_now());
    }
    uncounted_wait(const uncounted_wait&) = delete;
    uncounted_wait& operator=(const uncounted_wait&) = delete;
    ~uncounted_wait() { held_.handler.end_wait(database_.steady_now()); }

private:
    backend::lease& held_;
    const runtime::engine& database_;
};

/// A job or a message, as far as its turn depends on it.
struct throttled_task {
    std::shared_ptr<backend::lease> lease;
    std::shared_ptr<runtime::engine> engine; ///< not always that of the limit
    std::string ticket;
    bool is_last_attempt = false; ///< only of a job, whose due time is a whole second
};

[[noreturn]] void postpone(const postponement& wait)
{
    constexpr duration shortest = microseconds(1);
    // A queue rounds this up to the beginning of the second in which the delay ends.
    throw snooze(std::max<duration>(wait.delay - almost_a_second, shortest));
}

asio::awaitable<void> take_turn(std::shared_ptr<const backend::rate_limit> limit,
                                throttled_task waiting)
{
    const uncounted_wait pause(*waiting.lease, *waiting.engine);
    applicant attempt(limit, waiting.ticket, waiting.is_last_attempt);
    std::optional<postponement> wait;
    try {
        wait = co_await attempt.apply();
    } catch (const error& failure) {
        // It is not the job's fault, so it must not cost an attempt.
        waiting.engine->log_soon(log_level::warning,
                                 runtime::in_one_line("no permit of '" + limit->settings().name +
                                                      "' can be taken: " + failure.what()));
        throw snooze(pause_after_failure);
    }
    if (wait) {
        postpone(*wait);
    }
}

std::shared_ptr<const backend::rate_limit> limit_for(const rate_limit& handle,
                                                     const std::optional<std::string>& key)
{
    const std::shared_ptr<const backend::rate_limit>& limit = backend::rate_limit::of(handle);
    if (!key) {
        return limit;
    }
    backend::rate_limit_settings settings = limit->settings();
    settings.name =
        arguments::owned_name("key, with the name of its rate limit", settings.name + '/' + *key);
    return limit->sibling(std::move(settings));
}

} // namespace

} // namespace skein::worker

namespace skein::detail {

asio::awaitable<void> await_turn(const rate_limit& limit, const std::optional<std::string>& key,
                                 const job& held)
{
    const std::shared_ptr<backend::job_lease>& lease = backend::job_lease::of(held);
    return worker::take_turn(worker::limit_for(limit, key),
                             {lease, lease->queue->engine(),
                              core::ticket_label(held.queue(), held.id()),
                              held.attempt() >= held.max_attempts()});
}

asio::awaitable<void> await_turn(const rate_limit& limit, const std::optional<std::string>& key,
                                 const message& held)
{
    const std::shared_ptr<backend::message_lease>& lease = backend::message_lease::of(held);
    return worker::take_turn(
        worker::limit_for(limit, key),
        {lease, lease->transport->engine(), core::ticket_label(held.group(), held.seq())});
}

} // namespace skein::detail
