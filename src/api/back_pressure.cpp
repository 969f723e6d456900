#include "api/back_pressure.hpp"

#include "runtime/errors.hpp"
#include "text/advice.hpp"
#include "text/capacity.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace skein::api {

namespace {

/// A line that has not moved for this long may be a deadlock, and is logged.
constexpr std::chrono::seconds max_silent_stall{10};

/// If the engine refuses jobs for which there seemed to be room, another writer has taken that
/// room. The room may be free again before the status shows a change, so the line retries after
/// this pause.
constexpr std::chrono::milliseconds pause_after_lost_room{100};

backend::enqueue_arguments& arguments_of(const enqueue_request& attempt)
{
    return dynamic_cast<backend::enqueue_arguments&>(*attempt.op);
}

/// Jobs that share a unique key count once.
core::job_load load_of(const backend::new_jobs& additions)
{
    core::job_load load;
    std::set<std::string_view> keys;
    for (const backend::job_request& request : additions.jobs) {
        if (!request.plain_keys.unique || keys.insert(request.plain_keys.unique->key).second) {
            load = load + core::job_load{1, std::ssize(request.job.payload)};
        }
    }
    return load;
}

bool has_unique_key(const backend::job_request& request) noexcept
{
    return request.plain_keys.unique.has_value();
}

/// Each caller needs its own exception, because callers may be on different threads.
std::exception_ptr copy_of_failure(const std::exception_ptr& failure) noexcept
{
    try {
        std::rethrow_exception(failure);
    } catch (const error& reason) {
        return std::make_exception_ptr(reason);
    } catch (const std::bad_alloc& shortage) {
        return std::make_exception_ptr(shortage);
    } catch (...) {
        return failure;
    }
}

} // namespace

/// One call of `enqueue` or `enqueue_many` in a line.
class waiting_enqueue final : public runtime::composed_operation,
                              public std::enable_shared_from_this<waiting_enqueue> {
public:
    waiting_enqueue(const enqueue_request& first, std::exception_ptr first_refusal)
        : target(arguments_of(first).target), load(load_of(arguments_of(first).additions)),
          may_be_duplicate(std::ranges::any_of(arguments_of(first).additions.jobs, has_unique_key)),
          // NOLINTNEXTLINE(bugprone-throw-keyword-missing): this only initializes a member
          attempt(first), refusal(std::move(first_refusal))
    {
    }

    void begin() override;
    void withdraw() override;

    [[nodiscard]] bool may_wait_under(const core::capacity& limits) const noexcept
    {
        return limits.when_full == overflow_policy::wait && limits.holds(load);
    }

    const std::shared_ptr<const backend::queue> target;
    const core::job_load load;
    const bool may_be_duplicate; ///< if so, it may need less room than its load
    enqueue_request attempt;     ///< the latest one, which has the jobs
    std::exception_ptr refusal;  ///< of that attempt, or null
    bool is_trying = false;      ///< whether the engine has that attempt
    std::vector<enqueued_job> result;
};

/// The enqueues of one database object that wait for room in one queue, in order of arrival. Used
/// on the strand only. The operation that it has under way keeps it alive.
///
///                      the status has room for the first enqueues
///        ┌──────────┐ ──────────────────────────────────────────▶ ┌────────┐
///   ───▶ │ watching │                                             │ trying │
///        └──────────┘ ◀────────────────────────────────────────── └────────┘
///                             all their attempts have ended
class enqueue_line : public std::enable_shared_from_this<enqueue_line> {
public:
    explicit enqueue_line(std::shared_ptr<const backend::queue> target)
        : queue_(std::move(target)), engine_(*queue_->engine()),
          closed_(std::make_exception_ptr(runtime::closed_error(engine_.name())))
    {
    }

    enqueue_line(const enqueue_line&) = delete;
    enqueue_line& operator=(const enqueue_line&) = delete;

    /// Enqueues are left only if the context of the strand has ended.
    ~enqueue_line()
    {
        if (!engine_.is_forked_child()) {
            fail_all(closed_);
        }
    }

    void join(const std::shared_ptr<waiting_enqueue>& call)
    {
        calls_.push_back(call);
        if (!watch_ && attempts_ == 0) {
            backend::local_state::of(engine_).enqueue_lines.add(queue_->name(), shared_from_this());
            watch(std::nullopt, {});
        } else if (!call->may_wait_under(status_.limits)) {
            has_misfits_ = true;
            look_again();
        }
    }

    /// Removes a call that has been cancelled. A smaller one behind it may fit.
    void leave(const waiting_enqueue& call)
    {
        const auto place =
            std::ranges::find(calls_, &call, [](const auto& member) { return member.get(); });
        if (place != calls_.end()) {
            has_tried_first_ = has_tried_first_ && place != calls_.begin();
            calls_.erase(place);
            look_again();
        }
    }

private:
    using status_request = runtime::request<std::optional<backend::capacity_status>>;

    void look_again()
    {
        if (watch_) {
            engine_.cancel(watch_);
        }
    }

    /// Waits until the status differs from `known`. Ends the line if nobody is left in it.
    void watch(const std::optional<backend::capacity_status>& known, runtime::timeout timeout)
    {
        if (!engine_.strand()) {
            fail_all(closed_);
        }
        while (!calls_.empty() && calls_.front()->is_complete()) {
            calls_.pop_front();
            has_tried_first_ = false;
        }
        if (calls_.empty()) {
            backend::local_state::of(engine_).enqueue_lines.remove(queue_->name());
            return;
        }
        const status_request next = queue_->next_capacity_status(known, timeout);
        start(next.op, [this, next](const std::exception_ptr& failure) {
            watch_.reset();
            if (failure && !is_cancellation(failure)) {
                fail_all(failure);
            }
            if (failure || !*next.result || !engine_.strand()) {
                watch(std::nullopt, {});
            } else {
                on_status(**next.result);
            }
        });
        watch_ = next.op;
    }

    void on_status(const backend::capacity_status& latest)
    {
        has_misfits_ = has_misfits_ || latest.limits != status_.limits;
        if (std::exchange(status_, latest) != latest) {
            moved_at_ = engine_.steady_now();
            has_tried_first_ = false;
        }
        has_lost_room_ = false;
        if (std::exchange(has_misfits_, false)) {
            dismiss_misfits();
        }
        admit_from_front();
        if (attempts_ == 0) {
            watch_for_room();
        }
    }

    [[nodiscard]] bool has_room_for(const core::job_load& load) const noexcept
    {
        return status_.limits.holds(load + core::job_load{status_.usage.jobs, status_.usage.bytes});
    }

    /// Gives the calls that may not wait a last attempt, unless they have already been refused.
    void dismiss_misfits()
    {
        std::erase_if(calls_, [](const auto& call) { return call->is_complete(); });
        for (const std::shared_ptr<waiting_enqueue>& call : calls_) {
            if (call->may_wait_under(status_.limits)) {
                continue;
            }
            if (call->refusal && !has_room_for(call->load) &&
                status_.limits.when_full != overflow_policy::drop_oldest) {
                refuse(*call);
            } else {
                try_again(call);
            }
        }
    }

    void admit_from_front()
    {
        core::job_load admitted;
        for (const std::shared_ptr<waiting_enqueue>& call : calls_) {
            if (call->is_complete() || call->is_trying) {
                continue;
            }
            admitted = admitted + call->load;
            if (!has_room_for(admitted)) {
                if (attempts_ == 0 && call->may_be_duplicate &&
                    !std::exchange(has_tried_first_, true)) {
                    try_again(call);
                }
                return;
            }
            try_again(call);
        }
    }

    void watch_for_room()
    {
        const auto time_to_warning = moved_at_ + max_silent_stall - engine_.steady_now();
        if (time_to_warning > time_to_warning.zero()) {
            watch(status_, {time_to_warning});
            return;
        }
        engine_.warn_occasionally(
            "the queue '" + queue_->name() + "' is full, and no job has left it for " +
            std::to_string(max_silent_stall.count()) +
            " s while enqueues wait for room. If its own handlers are the ones that wait, this is "
            "a "
            "deadlock: let them enqueue in the transaction that acknowledges their job. Otherwise "
            "start a worker, or raise the capacity");
        watch(status_, {});
    }

    void try_again(const std::shared_ptr<waiting_enqueue>& call)
    {
        call->attempt = call->target->enqueue(std::move(arguments_of(call->attempt).additions));
        start(call->attempt.op, [this, call](std::exception_ptr failure) {
            call->is_trying = false;
            --attempts_;
            settle(*call, std::move(failure));
            if (attempts_ == 0 && has_lost_room_) {
                watch(status_, {pause_after_lost_room});
            } else if (attempts_ == 0) {
                watch(std::nullopt, {});
            }
        });
        call->is_trying = true;
        ++attempts_;
    }

    void settle(waiting_enqueue& call, std::exception_ptr failure)
    {
        if (!failure) {
            moved_at_ = engine_.steady_now();
            call.result = std::move(*call.attempt.result);
        }
        if (!failure || !runtime::is_queue_full(failure)) {
            call.complete(std::move(failure));
            return;
        }
        call.refusal = std::move(failure);
        if (call.is_abandoned()) {
            call.complete(runtime::cancelled_failure());
        } else if (call.may_wait_under(status_.limits)) {
            has_lost_room_ = has_lost_room_ || has_room_for(call.load);
        } else {
            refuse(call);
        }
    }

    void refuse(waiting_enqueue& call) const
    {
        const core::capacity& limits = status_.limits;
        if (!limits.holds(call.load)) {
            call.refusal = std::make_exception_ptr(
                error(errc::queue_full,
                      engine_.name() +
                          ": queue full: " + text::load_in_words(call.load.jobs, call.load.bytes) +
                          text::never_fits_phrase + "'" + queue_->name() + "', whose capacity is " +
                          text::load_in_words(limits.max_jobs, limits.max_bytes)));
        }
        call.complete(std::exchange(call.refusal, nullptr));
    }

    void fail_all(const std::exception_ptr& failure) noexcept
    {
        for (const std::shared_ptr<waiting_enqueue>& call : calls_) {
            call->complete(copy_of_failure(failure));
        }
    }

    /// Runs an operation of the engine, and then `on_done(failure)` on the strand.
    template <class OnDone>
    void start(const std::shared_ptr<runtime::operation>& op, OnDone on_done)
    {
        runtime::perform(engine_, engine_.strand(), op,
                         [this, self = shared_from_this(), on_done](std::exception_ptr failure) {
                             try {
                                 if (!engine_.is_forked_child()) {
                                     on_done(std::move(failure));
                                 }
                             } catch (const std::bad_alloc&) {
                                 give_up_waiting();
                             }
                         });
    }

    /// Called when memory has run out. An attempt that is under way may still succeed.
    void give_up_waiting() noexcept
    {
        for (const std::shared_ptr<waiting_enqueue>& call : calls_) {
            if (!call->is_trying) {
                call->complete(std::make_exception_ptr(std::bad_alloc()));
            }
        }
    }

    const std::shared_ptr<const backend::queue> queue_;
    runtime::engine& engine_;
    const std::exception_ptr closed_;
    std::deque<std::shared_ptr<waiting_enqueue>> calls_; ///< complete ones leave at the front
    backend::capacity_status status_;                    ///< as it was last read
    runtime::steady_time moved_at_ = engine_.steady_now();
    std::shared_ptr<runtime::operation> watch_; ///< null while it is trying
    std::size_t attempts_ = 0;                  ///< those that are under way
    bool has_lost_room_ = false;                ///< see `pause_after_lost_room`
    bool has_misfits_ = false;     ///< whether some calls may not wait under the limits
    bool has_tried_first_ = false; ///< as a duplicate, since `status_` last changed
};

namespace {

std::shared_ptr<enqueue_line> find_line(const backend::queue& target)
{
    const backend::line_directory& lines = backend::local_state::of(*target.engine()).enqueue_lines;
    return std::static_pointer_cast<enqueue_line>(lines.find(target.name()));
}

} // namespace

void waiting_enqueue::begin()
{
    std::shared_ptr<enqueue_line> line = find_line(*target);
    try {
        line = line ? line : std::make_shared<enqueue_line>(target);
        line->join(shared_from_this());
    } catch (const std::bad_alloc&) {
        complete(std::make_exception_ptr(std::bad_alloc())); // before the line's destructor does
    }
}

void waiting_enqueue::withdraw()
{
    runtime::engine& engine = *target->engine();
    if (is_trying) {
        engine.cancel(attempt.op); // it may have taken effect, so its outcome counts
        return;
    }
    complete(runtime::cancelled_failure());
    if (const std::shared_ptr<enqueue_line> line = find_line(*target)) {
        line->leave(*this);
    }
}

enqueue_request make_waiting_enqueue(const enqueue_request& first, std::exception_ptr refusal)
{
    const auto call = std::make_shared<waiting_enqueue>(first, std::move(refusal));
    if (first.op->is_cancel_requested()) {
        call->request_cancel();
    }
    return call;
}

} // namespace skein::api
