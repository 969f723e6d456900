#include "backend/lock.hpp"
#include "api/arguments/common.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/decision.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"
#include "runtime/wait.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>
#include <skein/named_lock.hpp>

#include <exception>
#include <memory>
#include <optional>
#include <utility>

namespace skein::api {

namespace {

std::exception_ptr lost_failure(const backend::held_lock& held)
{
    return std::make_exception_ptr(
        error(errc::lock_lost,
              held.engine()->name() + ": lock '" + held.name() +
                  "': the lock was lost or released before the work under it had ended"));
}

std::shared_ptr<runtime::simple_decision>
make_release(const std::shared_ptr<backend::held_lock>& held)
{
    return std::make_shared<runtime::simple_decision>(
        *held->engine(), "the release of the lock '" + held->name() + "'",
        [held] { return held->release(); });
}

void run_as_holder(runtime::open_transaction& tx, const backend::held_lock& held,
                   const runtime::request<bool>& call)
{
    if (!runtime::run_in(tx, *held.engine(), call)) {
        throw runtime::lost_right("the lock '" + held.name() + "' was lost or released");
    }
}

/// Implements `lock_guard::run`. It runs two coroutines: the work, and a wait for the loss of the
/// lock. When one ends, it cancels the other, and the caller resumes when both have ended.
/// Everything runs on one strand, so that the cancellation signals can be emitted safely.
///
/// If the database's executor is stopped, the wait never completes although the lock still expires.
/// An alarm covers that case.
class guarded_run : public std::enable_shared_from_this<guarded_run> {
public:
    guarded_run(const asio::any_io_executor& executor, std::shared_ptr<backend::held_lock> held,
                asio::awaitable<void> work)
        : strand_(executor), held_(std::move(held)), work_(std::move(work))
    {
    }

    // Thread-safe.

    void start(std::unique_ptr<runtime::caller> caller)
    {
        caller_ = std::move(caller);
        asio::post(strand_, [self = shared_from_this()] { self->begin(); });
    }

    void cancel()
    {
        asio::post(strand_, [self = shared_from_this()] { self->cancel_work(); });
    }

private:
    using end = void (guarded_run::*)(std::exception_ptr);

    void begin()
    {
        alarm_ = held_->engine()->make_alarm(strand_);
        set_alarm();
        spawn(*std::move(work_), work_signal_, &guarded_run::on_work_ended);
        spawn(runtime::await_operation(held_->engine(), held_->wait_for_loss()), loss_signal_,
              &guarded_run::on_wait_ended);
    }

    void spawn(asio::awaitable<void> part, asio::cancellation_signal& signal, end on_end)
    {
        const auto completion = [self = shared_from_this(), on_end](std::exception_ptr failure) {
            ((*self).*on_end)(std::move(failure));
        };
        asio::co_spawn(
            strand_, std::move(part),
            asio::bind_cancellation_slot(signal.slot(), asio::bind_executor(strand_, completion)));
    }

    void set_alarm()
    {
        const auto left = held_->held_until() - held_->engine()->steady_now();
        alarm_->set(left, [weak = weak_from_this()] {
            if (const auto self = weak.lock()) {
                self->check_time();
            }
        });
    }

    void check_time()
    {
        if (work_result_ || wait_result_) {
            return;
        }
        if (held_->is_held()) {
            set_alarm(); // the lock was renewed
        } else {
            lock_failure_ = lost_failure(*held_);
            cancel_work();
        }
    }

    void cancel_work() { work_signal_.emit(asio::cancellation_type::terminal); }

    void on_work_ended(std::exception_ptr failure)
    {
        work_result_ = std::move(failure);
        if (!wait_result_ && !held_->is_held()) {
            lock_failure_ = lost_failure(*held_);
        }
        loss_signal_.emit(asio::cancellation_type::terminal);
        finish_if_over();
    }

    void on_wait_ended(std::exception_ptr failure)
    {
        wait_result_ = std::move(failure);
        if (!work_result_ && !lock_failure_) {
            // A failed wait can no longer report a loss, so the work must stop too.
            lock_failure_ = *wait_result_ ? *wait_result_ : lost_failure(*held_);
            cancel_work();
        }
        finish_if_over();
    }

    /// Resumes the caller in a posted handler. The coroutines also refer to their exceptions, and
    /// must be gone before the caller uses one on another thread.
    void finish_if_over()
    {
        if (work_result_ && wait_result_) {
            alarm_.reset();
            asio::post(strand_,
                       [self = shared_from_this()] { self->caller_->resume(self->outcome()); });
        }
    }

    /// The work's own failure takes precedence, since nothing else reports it. A mere cancellation
    /// does not.
    [[nodiscard]] std::exception_ptr outcome()
    {
        const bool has_failed = *work_result_ != nullptr && !is_cancellation(*work_result_);
        std::exception_ptr failure =
            lock_failure_ && !has_failed ? std::move(lock_failure_) : std::move(*work_result_);
        work_result_.reset();
        wait_result_.reset();
        lock_failure_ = nullptr;
        return failure;
    }

    const runtime::strand strand_;
    std::shared_ptr<backend::held_lock> held_;
    std::optional<asio::awaitable<void>> work_;
    std::unique_ptr<runtime::caller> caller_;
    std::unique_ptr<skein::alarm> alarm_;
    asio::cancellation_signal work_signal_;
    asio::cancellation_signal loss_signal_;
    std::optional<std::exception_ptr> work_result_;
    std::optional<std::exception_ptr> wait_result_;
    std::exception_ptr lock_failure_; ///< set if the lock may not have covered all of the work
};

/// Runs `work`, and cancels it when the lock is lost; see `lock_guard::run`.
asio::awaitable<void> run_guarded(std::shared_ptr<backend::held_lock> held,
                                  asio::awaitable<void> work)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    auto run = std::make_shared<guarded_run>(executor, std::move(held), std::move(work));
    co_await runtime::await_run(std::move(run));
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

lock_guard::lock_guard() noexcept = default;

lock_guard::lock_guard(std::shared_ptr<backend::held_lock> held) noexcept : held_(std::move(held))
{
    held_->hold.begin(*held_->engine());
}

lock_guard::lock_guard(lock_guard&& other) noexcept = default;

lock_guard& lock_guard::operator=(lock_guard&& other) noexcept
{
    if (this != &other) {
        drop();
        held_ = std::move(other.held_);
    }
    return *this;
}

lock_guard::~lock_guard()
{
    drop();
}

/// Releases the lock in the background. If even that cannot be submitted, the lock expires, since
/// it is no longer renewed.
void lock_guard::drop() noexcept
{
    if (held_ == nullptr) {
        return;
    }
    runtime::engine_hold until_submitted; // `end` gives up the lock's own hold
    until_submitted.begin(*held_->engine());
    try {
        if (held_->end()) {
            api::make_release(held_)->start();
        }
    } catch (...) { // NOLINT(bugprone-empty-catch): see above
    }
    held_->hold.release();
}

std::string_view lock_guard::name() const noexcept
{
    return held_->name();
}

std::optional<lock_fence> lock_guard::fence() const noexcept
{
    return std::optional<lock_fence>(held_->fence());
}

clock::wall_time lock_guard::leased_until() const noexcept
{
    return runtime::from_seconds(held_->leased_until());
}

bool lock_guard::is_held() const noexcept
{
    return held_ != nullptr && held_->is_held();
}

asio::awaitable<bool> lock_guard::renew()
{
    return runtime::await_verb(held_->engine(), [&] { return held_->renew(); });
}

void lock_guard::renew(transaction& tx)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::run_as_holder(open, *held_, held_->renew());
    });
}

decision<bool> lock_guard::release()
{
    return runtime::decision_verb(held_->engine(),
                                  [&] { return runtime::decide(api::make_release(held_)); });
}

void lock_guard::release(transaction& tx)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::run_as_holder(open, *held_, held_->release());
    });
}

asio::awaitable<void> lock_guard::run_work(asio::awaitable<void> work)
{
    return runtime::await_verb(held_->engine(),
                               [&] { return api::run_guarded(held_, std::move(work)); });
}

namespace {

asio::awaitable<lock_guard> expect_guard(asio::awaitable<std::optional<lock_guard>> wait)
{
    std::optional<lock_guard> guard = co_await std::move(wait);
    co_return *std::move(guard);
}

} // namespace

named_lock::named_lock(std::shared_ptr<const backend::named_lock> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

std::string_view named_lock::name() const noexcept
{
    return state_->name();
}

asio::awaitable<lock_guard> named_lock::acquire() const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return expect_guard(acquire_within(forever)); });
}

asio::awaitable<std::optional<lock_guard>> named_lock::acquire_within(duration limit) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return runtime::await_wait(
            state_->engine(), arguments::checked_timeout(limit),
            [lock = state_](runtime::timeout timeout) { return lock->acquire(timeout); });
    });
}

asio::awaitable<std::optional<lock_guard>> named_lock::try_acquire() const
{
    return acquire_within(duration::zero());
}

std::optional<lock_guard> named_lock::try_acquire(transaction& tx) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->acquire({}));
    });
}

asio::awaitable<std::optional<lock_holder>> named_lock::holder() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->holder(); });
}

bool named_lock::operator==(const named_lock& other) const noexcept
{
    return state_->engine() == other.state_->engine() && name() == other.name();
}

} // namespace skein::inline v1_0
