#include "runtime/engine.hpp"

#include "core/saturating.hpp"
#include "platform/process.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"

#include <skein/detail/defer_errors.hpp>

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <iterator>
#include <new>
#include <random>
#include <system_error>
#include <utility>

namespace skein::runtime {

using std::chrono::nanoseconds;

/// An operation that needs the strand, but not the storage: a timer, or a posted function.
class local_operation final : public operation {
public:
    /// `may_be_slow` is true if the function may call user code, such as the log function.
    local_operation(std::function<nanoseconds()> function, bool may_be_slow)
        : time_left(std::move(function)), may_be_slow_(may_be_slow)
    {
    }

    bool is_local() const noexcept override { return true; }
    bool can_join_batch() const noexcept override { return !may_be_slow_; }

    [[nodiscard]] bool is_in_background() const noexcept { return is_allowed_while_closing(); }

    const std::function<nanoseconds()> time_left;

private:
    const bool may_be_slow_;
};

namespace {

constexpr nanoseconds max_sleep = std::chrono::seconds{60};

// A claim loop goes from its ack to its next claim within microseconds, unless it is preempted.
constexpr nanoseconds max_wait_for_company = std::chrono::milliseconds{1};

std::shared_ptr<operation> make_call(std::function<void()> function)
{
    // No caller awaits the function, so an exception could not be reported.
    auto call_once = [function = std::move(function)]() noexcept {
        function();
        return nanoseconds::zero();
    };
    return std::make_shared<local_operation>(std::move(call_once), true);
}

std::string make_instance_id()
{
    constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuv";
    std::random_device random;
    std::string id = "skein-";
    while (id.size() != 15) {
        id += digits[random() % digits.size()];
    }
    return id;
}

} // namespace

engine::engine(std::string name, asio::any_io_executor strand, const database_options& options)
    : name_(std::move(name)), instance_id_(make_instance_id()), host_name_(platform::host_name()),
      process_id_(platform::process_id()),
      process_name_(host_name_ + ':' + std::to_string(process_id_)),
      clock_(options.clock ? options.clock : system_clock()),
      has_system_clock_(clock_ == system_clock()), logger_(name_, options.log, *clock_),
      has_log_(options.log), closed_(closed_error(name_)), is_read_only_(options.read_only),
      reports_loops_(options.report_status),
      events_(options.observer, [this](const std::string& text) { log(log_level::warning, text); }),
      strand_(std::move(strand)),
      // The queue calls this under its lock, so never after the context has ended. It is `noexcept`
      // because Asio's strand runs nothing more once a post has failed.
      submissions_([this]() noexcept {
          asio::post(strand_, [self = shared_from_this()] { self->drain(); });
      })
{
}

/// In a child process everything is leaked on purpose. Closing a connection could delete the
/// parent's log or end its session, and threads that do not exist there may hold mutexes.
void engine::destroy(engine* doomed) noexcept
{
    if (!doomed->is_forked_child()) {
        delete doomed;
    }
}

void engine::submit(std::shared_ptr<operation> op)
{
    if (is_forked_child()) {
        op->complete(std::make_exception_ptr(forked_error(name_)));
        return;
    }
    try {
        if (!submissions_.push(op)) {
            op->complete(std::make_exception_ptr(closed_));
        }
    } catch (const std::bad_alloc&) {
        op->complete(std::make_exception_ptr(std::bad_alloc()));
    }
}

void engine::submit_together(const std::function<void()>& submit_all)
{
    if (is_forked_child()) {
        submit_all();
        return;
    }
    submissions_.begin_group();
    const absl::Cleanup end_group = [this] { submissions_.end_group(); };
    submit_all();
}

void engine::cancel(const std::shared_ptr<operation>& op)
{
    if (!is_forked_child()) {
        op->request_cancel();
        submissions_.push_cancellation(op);
    }
}

void engine::hurry()
{
    if (!is_forked_child()) {
        submissions_.hurry();
    }
}

/// Queues the timer like a cancellation but without setting its flag, so `drain` only updates it.
void engine::recheck(const std::weak_ptr<operation>& timer)
{
    if (!is_forked_child()) {
        submissions_.push_cancellation(timer);
    }
}

void engine::close(std::shared_ptr<operation> close_op)
{
    is_close_requested_ = true;
    if (is_forked_child() || !submissions_.push_close(close_op)) {
        close_op->complete();
    }
}

std::shared_ptr<io_thread> engine::add_hold() noexcept
{
    ++holds_;
    return thread_.lock();
}

void engine::remove_hold() noexcept
{
    if (--holds_ == 0 && is_close_requested_ && !is_forked_child()) {
        schedule_work();
    }
}

void engine::post(std::function<void()> function)
{
    submit(make_call(std::move(function)));
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function
void engine::post_while_held(std::function<void()> function)
{
    std::shared_ptr<operation> call = make_call(std::move(function));
    call->allow_while_closing();
    submit(std::move(call));
}

void engine::log_soon(log_level level, std::string text)
{
    post_while_held([this, level, text = std::move(text)] { log(level, text); });
}

void engine::warn_of_loss(const std::string& text)
{
    std::shared_ptr<operation> call = make_call([this, text] { log(log_level::warning, text); });
    call->allow_while_closing();
    if (!is_forked_child() && !submissions_.push(call) && has_log_) {
        log_to_stderr(log_level::warning, name_ + ": " + text);
    }
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

std::shared_ptr<operation> engine::make_pause(timeout length, std::string warning)
{
    const bool has_warning = !warning.empty();
    auto time_left = [this, start = steady_now(), limit = length.limit.value_or(nanoseconds::max()),
                      warning = std::move(warning)]() mutable {
        if (!warning.empty()) {
            log(log_level::warning, std::exchange(warning, {}));
        }
        return limit - (steady_now() - start);
    };
    return std::make_shared<local_operation>(std::move(time_left), has_warning);
}

std::shared_ptr<operation> engine::make_timer(std::function<nanoseconds()> time_left)
{
    return std::make_shared<local_operation>(std::move(time_left), false);
}

std::shared_ptr<operation> engine::make_background_timer(std::function<nanoseconds()> time_left)
{
    std::shared_ptr<operation> timer = make_timer(std::move(time_left));
    timer->allow_while_closing();
    return timer;
}

void engine::when_done(operation& op, std::function<void(const std::exception_ptr&)> on_done)
{
    auto handler = [self = shared_from_this(),
                    on_done = std::move(on_done)](const std::exception_ptr& failure) {
        if (!self->is_forked_child()) {
            on_done(self->has_finished() ? std::make_exception_ptr(self->closed_) : failure);
        }
    };
    op.set_caller(asio::bind_executor(strand_, std::move(handler)), [] {});
}

/// A forked child that runs its parent's context also reaches this function and `update_timer`.
void engine::drain()
{
    if (has_finished() || is_forked_child()) {
        return;
    }
    logger_.summarize_due();
    // A test with a clock of its own must not depend on real time.
    const submission_queue::contents submitted = submissions_.take(has_system_clock());
    limit_wait_for_company(submitted.has_left_operations);
    accept_all(submitted.operations);
    for (const std::weak_ptr<operation>& entry : submitted.cancelled) {
        const std::shared_ptr<operation> cancelled = entry.lock();
        if (cancelled == nullptr || cancelled->is_complete()) {
            continue;
        }
        if (!cancelled->is_local()) {
            withdraw(cancelled);
        } else if (auto* const composed = dynamic_cast<composed_operation*>(cancelled.get())) {
            composed->withdraw();
        } else if (const auto timer = std::static_pointer_cast<local_operation>(cancelled);
                   timers_.contains(timer)) {
            update_timer(timer);
        }
    }
    if (submitted.is_closing) {
        end_timers_for_closing();
        shut_down();
    } else {
        work();
    }
}

void engine::limit_wait_for_company(bool is_any_waiting)
{
    try {
        if (!is_any_waiting) {
            company_alarm_.reset();
        } else if (company_alarm_ == nullptr) {
            company_alarm_ = make_alarm(strand_);
            company_alarm_->set(max_wait_for_company, [this] {
                company_alarm_.reset();
                hurry();
            });
        }
    } catch (const std::bad_alloc&) {
        company_alarm_.reset();
        hurry();
    }
}

bool engine::accept_late_arrivals()
{
    const std::vector<std::shared_ptr<operation>> operations = submissions_.take_late_arrivals();
    accept_all(operations);
    return !operations.empty();
}

void engine::accept_all(const std::vector<std::shared_ptr<operation>>& operations)
{
    for (const std::shared_ptr<operation>& op : operations) {
        try {
            if (op->is_abandoned()) {
                op->complete(cancelled_failure());
            } else if (!op->is_local()) {
                accept(op);
            } else if (auto* const composed = dynamic_cast<composed_operation*>(op.get())) {
                composed->begin();
            } else {
                update_timer(std::static_pointer_cast<local_operation>(op));
            }
        } catch (const std::bad_alloc&) {
            op->complete(std::make_exception_ptr(std::bad_alloc()));
        }
    }
}

/// Completes a timer, or sets its alarm.
void engine::update_timer(const std::shared_ptr<local_operation>& timer)
{
    if (is_forked_child()) {
        return;
    }
    const bool is_cancelled = timer->is_abandoned();
    const nanoseconds remaining = is_cancelled ? nanoseconds::zero() : timer->time_left();
    if (remaining <= nanoseconds::zero()) {
        timers_.erase(timer);
        timer->complete(is_cancelled ? cancelled_failure() : nullptr);
        return;
    }
    std::unique_ptr<alarm>& timer_alarm = timers_[timer];
    if (timer->is_in_background() && !has_own_thread() && has_system_clock() &&
        try_wake_from_outside(timer, std::min(remaining, max_sleep))) {
        return;
    }
    if (timer_alarm == nullptr) {
        timer_alarm = make_alarm(strand_);
    }
    const auto on_alarm = [this, timer] { update_timer(timer); };
    timer_alarm->set(std::min(remaining, max_sleep), on_alarm);
    // The alarm counts from when it is set. A manual clock may have passed the deadline just before
    // that, and then never advance again.
    if (timer->time_left() <= nanoseconds::zero()) {
        timer_alarm->set({}, on_alarm);
    }
}

/// Every timer of Asio counts as work of its context, so a thread waits instead. Returns false if
/// the process can start no more threads.
bool engine::try_wake_from_outside(const std::shared_ptr<local_operation>& timer, nanoseconds delay)
{
    try {
        if (alarm_thread_ == nullptr) {
            alarm_thread_ = std::make_unique<alarm_thread>();
        }
    } catch (const std::system_error&) {
        return false;
    }
    alarm_thread_->call_after(delay, [this, weak = std::weak_ptr(timer)] { recheck(weak); });
    return true;
}

void engine::end_timers_for_closing()
{
    for (auto entry = timers_.begin(); entry != timers_.end();) {
        if (entry->first->is_in_background()) {
            ++entry;
        } else {
            const auto ended = timers_.extract(entry++);
            ended.key()->complete(std::make_exception_ptr(closed_));
        }
    }
}

void engine::fail_timers(const error& failure)
{
    for (const auto& [timer, timer_alarm] : std::exchange(timers_, {})) {
        timer->complete(std::make_exception_ptr(failure));
    }
}

void engine::add_lease_holder(const std::shared_ptr<lease_holder>& holder)
{
    std::erase_if(lease_holders_, [&](const std::weak_ptr<lease_holder>& entry) {
        return entry.expired() || entry.lock() == holder;
    });
    lease_holders_.push_back(holder);
}

bool engine::has_overdue_leases() const
{
    return std::ranges::any_of(lease_holders_, [](const std::weak_ptr<lease_holder>& entry) {
        const std::shared_ptr<lease_holder> holder = entry.lock();
        return holder != nullptr && holder->is_overdue();
    });
}

std::vector<std::shared_ptr<operation>> engine::overdue_heartbeats()
{
    std::vector<std::shared_ptr<operation>> heartbeats;
    for (const std::weak_ptr<lease_holder>& entry : lease_holders_) {
        if (const std::shared_ptr<lease_holder> holder = entry.lock();
            holder != nullptr && holder->is_overdue()) {
            std::ranges::move(holder->extend_now(), std::back_inserter(heartbeats));
        }
    }
    return heartbeats;
}

void engine::context_ended() noexcept
{
    if (has_finished() || is_forked_child()) {
        return;
    }
    is_close_requested_ = true;
    fail_timers(closed_); // a decision that is pausing submits its last attempt
    const submission_queue::contents remaining = submissions_.finish();
    forget_callbacks_if_disowned();
    try {
        commit_without_strand(remaining.operations);
        if (const auto last_writes = take_last_writes(); !last_writes.empty()) {
            commit_without_strand(last_writes);
        }
        if (holds_ != 0) {
            log(log_level::warning,
                "its executor has ended while work was in progress, whose leases stay until they "
                "run out; let the coroutines end instead of stopping the io_context");
        }
    } catch (const std::exception&) { // NOLINT(bugprone-empty-catch): `finish` fails what is left
    }
    finish(remaining);
}

void engine::finish_closing() noexcept
{
    // A handle submits its decision before it removes its hold, so the holds are read first.
    const bool is_held = holds_ != 0;
    submit_last_writes();
    const auto close_requests = submissions_.take_close_requests();
    if (!close_requests) {
        return;
    }
    if (is_held) {
        logger_.summarize_all();
        forget_callbacks_if_disowned();
    } else {
        finish(submissions_.finish());
    }
    for (const std::shared_ptr<operation>& close_op : *close_requests) {
        close_op->complete();
    }
}

/// They are not worth another wait for a database that has just been locked or absent.
std::vector<std::shared_ptr<operation>> engine::take_last_writes()
{
    if (attachment_ == nullptr || is_write_lock_taken() || connection_failure()) {
        return {};
    }
    std::vector<std::shared_ptr<operation>> writes = attachment_->take_last_writes();
    std::ranges::for_each(writes, &operation::allow_while_closing);
    return writes;
}

void engine::submit_last_writes() noexcept
try {
    for (const std::shared_ptr<operation>& write : take_last_writes()) {
        auto time_left = [this, weak = std::weak_ptr(write), start = steady_now()] {
            const nanoseconds left = last_write_timeout - (steady_now() - start);
            if (const auto late = left <= nanoseconds::zero() ? weak.lock() : nullptr) {
                cancel(late);
            }
            return left;
        };
        submit(make_background_timer(std::move(time_left)));
        submit(write);
    }
} catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): closing goes on without them
}

/// The user's log and observer may refer to objects that are destroyed with the `database`.
void engine::forget_callbacks_if_disowned() noexcept
{
    if (is_disowned_) {
        logger_.fall_back_to_default();
        events_.forget_observer();
    }
}

/// Ends the engine. The remaining operations fail with `errc::closed`.
void engine::finish(const submission_queue::contents& remaining) noexcept
{
    // `release` may drop the last other owner.
    const std::shared_ptr<engine> self = shared_from_this();
    logger_.summarize_all();
    alarm_thread_.reset();
    company_alarm_.reset();
    fail_timers(closed_);
    for (const std::shared_ptr<operation>& op : remaining.operations) {
        op->complete(std::make_exception_ptr(closed_));
    }
    release();
    strand_ = nullptr; // it belongs to the context, which this object may outlive
    for (const std::shared_ptr<operation>& close_op : remaining.close_requests) {
        close_op->complete();
    }
}

void engine::require_not_forked() const
{
    if (is_forked_child()) {
        throw forked_error(name_);
    }
}

void engine::require_writable(std::string_view verb) const
{
    if (is_read_only_) {
        throw error(errc::storage_failure,
                    name_ + ": opened with read_only, but " + std::string(verb) + " has to write");
    }
}

void engine::require_outside_callback() const
{
    const callback_mode running = running_callback();
    if (running == callback_mode::off) {
        return;
    }
    const char* const advice =
        running == callback_mode::writing
            ? "call the overload that takes the transaction, such as enqueue(tx, payload); "
              "if there is none, await it after the callback"
            : "await it after the callback";
    throw detail::inside_callback(
        name_ +
        ": an operation was awaited inside a callback of this database, which would deadlock; " +
        advice);
}

void engine::set_user_executor(const asio::any_io_executor& executor)
{
    user_context_ = context_lifetime::of(executor.context());
    // The stored executor must not keep the context running.
    user_executor_ =
        user_context_->retain(asio::prefer(executor, asio::execution::outstanding_work.untracked));
}

asio::any_io_executor engine::user_executor() const
{
    asio::any_io_executor executor =
        user_executor_ ? user_context_->copy_retained(*user_executor_) : asio::any_io_executor();
    if (!executor) {
        executor = asio::system_executor();
    }
    return executor;
}

clock::wall_time engine::to_wall_time(steady_time time) const
{
    const auto wait =
        std::chrono::duration_cast<clock::wall_time::duration>(time - clock_->steady_now());
    const clock::wall_time now = clock_->wall_now();
    const bool overflows = wait > wait.zero() && now > clock::wall_time::max() - wait;
    return overflows ? clock::wall_time::max() : now + wait;
}

nanoseconds engine::time_since(const clock_reading& start) const noexcept
{
    using wall_duration = clock::wall_time::duration;
    constexpr auto longest = std::chrono::floor<wall_duration>(nanoseconds::max());
    const wall_duration wall_elapsed(core::saturating_subtract(
        wall_now().time_since_epoch().count(), start.wall.time_since_epoch().count()));
    return std::max<nanoseconds>(steady_now() - start.steady,
                                 std::clamp(wall_elapsed, -longest, longest));
}

} // namespace skein::runtime
