#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/decision.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/step.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/job_state.hpp>
#include <skein/payload.hpp>
#include <skein/range_of.hpp>
#include <skein/results.hpp>
#include <skein/retry.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::backend {
struct job_lease;
}

namespace skein::inline v1_0 {

class new_job;
class queue;

/// A claimed job and its lease. Move-only.
///
/// **The job stays yours while the handle lives.** skein renews its lease in the background, until
/// your decision is committed. That includes a job that you have moved out of a handler. A lease is
/// fixed if you have named its `visibility` in `claim_options` or `queue_options`, and so is that
/// of a handle from `queue::attach`.
///
/// **A decision is final.** Calling `ack`, `retry`, `fail`, `release` or `snooze` records the
/// outcome at once, and awaiting the call only reports it; see `decision`. The outcome is committed
/// even if the call is never awaited, the coroutine is cancelled, the handle is dropped, or the
/// database is closed. So a `catch` block can settle the job with `job.retry({}, error);`. A later
/// decision does not replace it. `database` describes what happens after a transient error.
///
/// **Dropping an unsettled job fails its attempt** if you have called any of its functions. The job
/// gets an error text, a warning is logged, and the job is due again after a pause. The pause
/// starts at 5 s, and doubles with each attempt up to an hour. A destructor cannot inspect an
/// exception, so a stop or a cancellation that interrupts the work also fails the attempt, unless
/// you call `release`.
///
/// An untouched handle fails its attempt, too, if an exception drops it, or if this database object
/// has dropped the same job before. So only the first drop, such as that of a claim that has lost a
/// race, gives the job back at once and without using an attempt. Untouched handles of `claim_many`
/// never use one, so that one job's failure does not cost the others; such a job pauses for up to a
/// minute once it has been dropped ten times.
///
/// No drop uses an attempt if the database is closed, or if the coroutine is destroyed with its
/// `io_context`. If `ack` has failed with an error, dropping the handle keeps the lease, which then
/// runs out.
///
/// Functions that settle the job act only while it still belongs to this claim, and return whether
/// they did. Even after its lease has lapsed, a job belongs to this claim until another worker
/// claims it. A decision that is then refused logs a warning.
///
/// **Steps and waits** let a handler outlive its process; examples/guide/11_workflows.md has the
/// rules. `step` and `enqueue_children` store what they have done. `sleep`, `wait_for` and
/// `wait_all` *suspend* the job if they cannot end at once: they throw `suspension`, the handler
/// unwinds, and the job gives up its slot, its lease and its place in its concurrency key. When the
/// wait is over, any worker calls the handler again from its first line, and the stored steps and
/// waits return at once. So any code that has a side effect, or whose result may vary, belongs in a
/// step. All steps and waits:
/// - are identified by their `step_kind` and their name. A name may repeat, as in a loop: the
///   second call is the second step of that name;
/// - must be passed in the order in which the job has stored them, and all before a new one. A wait
///   that has not ended may be left out. Otherwise the call runs nothing and throws `suspension`,
///   and the job is given back with a warning, without using an attempt;
/// - mean that the job **has begun**, once one of them is stored. Such a job does not expire, and
///   is never dropped. Its unique key acts as that of a running job;
/// - reset the job's attempts and its backoff when they are newly stored;
/// - stay stored through retries, through a change of the payload, and with a dead letter. They are
///   removed when the job ends otherwise, or with `job_change::starts_over`;
/// - give the job back, without using an attempt, if the database is locked or out of reach, if
///   their transaction finds a queue full, or if the worker is stopping. Under `run` they throw
///   `suspension` then. In your own claim loop, they throw the error;
/// - throw `errc::lease_lost` if they find that the job no longer belongs to this claim;
///   `errc::invalid_argument` for a name that is empty or longer than 1,000 bytes; and the other
///   errors of `database`;
/// - throw `permanent_failure` if two are awaited concurrently, or one is awaited inside a step's
///   function;
/// - cost one read in each claim, which loads all stored steps, and one commit for each new step. A
///   wait that suspends the job takes about three commits, and nothing while it lasts.
///
/// A handler can go on after a `step_failure`. Any other exception of a step or a wait ends the
/// claim even if the handler catches it: further steps throw it again, and `ack` is refused.
///
/// In your own claim loop, catch `suspension` and drop the handle, which suspends the job or fails
/// its attempt. After a `suspension`, `retry`, `fail`, `release` and `snooze` do the same, except
/// that `retry` may choose the delay of a failed attempt. Dropping the handle after a
/// `step_failure`, before any further step or wait, makes the job a dead letter.
///
/// Threads: use one handle from one thread at a time; different handles are independent.
class SKEIN_EXPORT job {
public:
    /// Makes an empty handle; claims return handles that hold a job.
    job() noexcept;
    job(job&& other) noexcept;
    job& operator=(job&& other) noexcept;
    ~job();

    /// Returns whether the handle holds a job: false if default constructed or moved from. All
    /// other functions except assignment require a handle that holds a job.
    [[nodiscard]] explicit operator bool() const noexcept { return lease_ != nullptr; }

    /// Returns the job's id, which no other job of the database has or ever had.
    [[nodiscard]] std::int64_t id() const noexcept;

    /// Returns the name of its queue; valid as long as this handle.
    [[nodiscard]] std::string_view queue() const noexcept;

    /// Returns the payload as it was enqueued, byte for byte; valid as long as this handle.
    ///
    /// `Value`: by default `std::string_view`, the text as it is; `std::string` is a copy of it.
    /// Any other type is decoded; see `decode_payload` and <skein/json.hpp>.
    /// Throws: what the codec throws; skein's JSON codec throws `errc::invalid_payload`. The lease
    /// is unaffected: the job can still be settled; see `fail`.
    template <class Value = std::string_view>
    [[nodiscard]] Value payload() const noexcept(std::same_as<Value, std::string_view>)
    {
        return decode_payload<Value>(payload_text());
    }

    /// Returns the kind that the payload names, see `job_kind` and `of_kind`; empty if none. It
    /// reads the payload again on each call.
    [[nodiscard]] std::string kind() const;

    /// Returns the job's headers, see `enqueue_options::headers`; valid as long as this handle.
    [[nodiscard]] const skein::headers& headers() const noexcept;

    /// Returns the occurrence of the schedule that this job is for, which is earlier than its start
    /// if the schedule has caught up. After `scheduler::run_now`, it is the time of that call. It
    /// comes from the header `skein-occurrence`, so retries, redrives and children keep it. It is
    /// absent for a job that no schedule has enqueued.
    [[nodiscard]] std::optional<clock::wall_time> occurrence() const;

    /// Return the keys that the job was enqueued with, see `enqueue_options::unique` and
    /// `concurrency`; valid as long as this handle.
    [[nodiscard]] std::optional<std::string_view> unique_key() const noexcept;
    [[nodiscard]] std::optional<std::string_view> concurrency_key() const noexcept;

    /// Returns what an earlier attempt saved with `save_checkpoint`, byte for byte; valid as long
    /// as this handle.
    ///
    /// `Value`: as for `payload`.
    /// Returns: nothing when no attempt has saved anything. What this attempt saves is for the next
    /// one.
    /// Throws: what the codec throws; see `payload`.
    template <class Value = std::string_view>
    [[nodiscard]] std::optional<Value> checkpoint() const
        noexcept(std::same_as<Value, std::string_view>)
    {
        const std::optional<std::string_view> saved = checkpoint_text();
        return saved ? std::optional<Value>(decode_payload<Value>(*saved)) : std::nullopt;
    }

    /// Returns the number of this attempt, counted from 1. A claim that ends with `release` or
    /// `snooze` uses no attempt, so the next claim has the same number. After a newly stored step,
    /// a redrive or `job_change::starts_over`, attempts count from 1 again.
    [[nodiscard]] std::int64_t attempt() const noexcept;
    /// Returns how many attempts are allowed.
    [[nodiscard]] std::int64_t max_attempts() const noexcept;

    /// Returns the time of the claim in whole seconds, by `database_options::clock`.
    [[nodiscard]] clock::wall_time claimed_at() const noexcept;
    /// Returns the last second in which the lease holds, by `database_options::clock`.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Acknowledges the job: its work is done, so it is removed from the queue.
    ///
    /// Returns: true when this call removed the job. False when the job no longer belongs to this
    /// claim: another worker claimed it, it was cancelled, or it was finished before. Nothing has
    /// changed then.
    /// Throws: `skein::error` if the database refuses the write (see `database`), and the lease is
    /// kept then. It throws `errc::invalid_argument` after a step or a wait has ended the claim.
    /// In a handler that returns a value, it throws `permanent_failure`, because the job would end
    /// without that result; to commit your own writes exactly once there, use `step`.
    /// Cancellation: any type ends the wait, but does not take back the decision.
    /// Threads: resumes on the caller's executor.
    decision<bool> ack();

    /// Gives the job back for another attempt or, if this was the last, makes it a dead letter.
    ///
    /// `delay`: the time until the job is due again. Zero or negative: at once. Absent: the pause
    /// of the default `backoff` without jitter, which is 5 s and doubles with each failure.
    /// `error`: the reason, made valid UTF-8. A dead letter keeps the first 4096 bytes; a job that
    /// waits for another attempt keeps the first 1024; see `job_info::errors`. If empty, a dead
    /// letter says "max attempts exceeded". A warning is logged for an error and for a dead letter.
    /// Returns: the outcome; the lease is over either way.
    /// Throws, cancellation: the same as for `ack`; dropping the handle then tries the same
    /// decision again.
    decision<retry_outcome> retry(std::optional<duration> delay = {}, std::string_view error = {});

    /// Makes the job a dead letter, even if attempts are left.
    ///
    /// `error`: the reason, kept and logged as by `retry`.
    /// Returns: whether the job still belonged to this claim (see `ack`). The lease is over either
    /// way.
    /// Throws, cancellation: the same as for `retry`.
    decision<bool> fail(std::string_view error);

    /// Sets the lease to end `visibility` from now, rounded up to whole seconds. A fixed lease may
    /// end earlier than before. One that skein renews is never shortened, and gets at least the
    /// length of its claim.
    ///
    /// Returns: true if the lease was changed; `leased_until` then returns the new end. False when
    /// the job no longer belongs to this claim.
    /// Throws: the errors of `database`, and `errc::invalid_argument` for a negative length. The
    /// lease is unchanged then.
    /// Cancellation: possible until its group commit begins.
    [[nodiscard]] asio::awaitable<bool> extend(duration visibility);

    /// Reports how far the work has come, to those who inspect the job (`job_info::progress`) or
    /// wait for its progress (`results::next_progress`).
    ///
    /// This call only stores the progress in memory. Under `run`, the progress is written within
    /// about a second. It is also written by each renewal, `extend` and `save_checkpoint`, and with
    /// the outcome of the attempt. Only the latest value is written.
    ///
    /// `fraction`: from 0 to 1.
    /// `text`: what the handler is doing; the first 1024 bytes are kept, made valid UTF-8.
    /// Throws: `errc::invalid_argument` if `fraction` is out of range.
    void set_progress(double fraction, std::string_view text = {});

    /// Saves a checkpoint, replacing the previous one, so that the next attempt can continue from
    /// there: see `checkpoint`. It survives retries, releases and lapsed leases, and stays with a
    /// dead letter; it is removed when the job is done or starts over. A checkpoint suits a
    /// position in a long loop, since it overwrites the previous one, while each `step` takes
    /// additional space.
    ///
    /// **A job has steps or a checkpoint, not both.** After a step or a wait, this call throws
    /// `permanent_failure`, and the job becomes a dead letter. Steps and waits do the same if the
    /// job has a checkpoint, or if its handler has read or saved one.
    ///
    /// `state`: a value or JSON text, as for `queue::enqueue`.
    /// Returns: true when it is saved; false when the job no longer belongs to this claim; see
    /// `ack`. Nothing has changed then.
    /// Throws: `errc::invalid_payload` and `errc::payload_too_large`; otherwise as `extend`. The
    /// lease is unchanged.
    /// Cancellation: the same as for `extend`.
    [[nodiscard]] asio::awaitable<bool> save_checkpoint(const new_payload& state);

    /// Runs `function` and stores its value, unless an earlier claim has done so:
    ///
    ///     const receipt paid = co_await job.step("charge", [&] { return charge(order); });
    ///     co_await job.step("book", [&](skein::transaction& tx) { book(tx, paid); });
    ///
    /// `function`: is copied or moved; it may capture the handler's variables by reference. A
    /// function without a parameter is a plain function or a coroutine. It runs on the caller's
    /// executor, **at least once**: again if the job is interrupted before the value is stored. A
    /// function that takes a transaction runs as in `database::transaction`, and its writes are
    /// committed together with its value, so they happen **exactly once**. It must not settle the
    /// job.
    /// Returns: the stored value: nothing, a `std::string` of any bytes (in a file whose encoding
    /// is UTF-16, of valid UTF-8), or a type with a `payload_codec`.
    /// Throws: `suspension` if `function` throws and attempts are left. The handler does not see
    /// the original exception. The attempt fails with its message, and the next attempt runs
    /// `function` again. So return an outcome that you expect, such as a declined card, as a value.
    ///
    /// The step throws `step_failure` if `function` throws `permanent_failure`, or throws in the
    /// job's last attempt. If the handler goes on to another step or wait, the failure is stored
    /// first, and later calls throw it again without running `function`.
    ///
    /// These never become a `step_failure`: a database that is locked, out of reach, full or
    /// closed, a full queue, `snooze`, `unavailable`, a cancellation of the handler, and a lost
    /// lease. A full queue fails the attempt if `function` takes no transaction, because its
    /// effects stay.
    ///
    /// The step also throws `permanent_failure` if its value cannot be encoded or is too large, and
    /// `errc::invalid_payload` if the stored value cannot be decoded.
    /// Cancellation: is passed on to `function`, and ends the attempt. What `function` returns then
    /// is not stored if it is a coroutine, or if the handler takes a `std::stop_token`. A value
    /// that is being stored is as final as an `ack`.
    /// Stability: provisional.
    template <class Function>
    [[nodiscard]] auto step(std::string_view name, Function&& function)
    {
        detail::require_step<Function>();
        return detail::defer_errors([&] {
            const detail::step_result<detail::step_value_of<std::decay_t<Function>>> result;
            return result.after(
                run_step(name, detail::make_step_function(std::forward<Function>(function)),
                         result.decoder()));
        });
    }

    /// Suspends the job until `length` has passed since the first call with this name.
    ///
    /// `length`: zero or negative does not wait. Later claims use the length of the first call, and
    /// only `database::end_wait` ends the sleep early.
    /// Cancellation: the same as for `extend`.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<void> sleep(std::string_view name, duration length);

    /// Suspends the job until a signal has been sent; see `database::signal`. It ends at once if
    /// the signal was sent before and is still kept. Waiting does not use up the signal.
    /// After its limit has passed, a job may wait for the same signal again.
    ///
    /// `Value`: a type with a `payload_codec`, or `std::string` for the JSON text itself.
    /// `signal`: the name of the signal, which is also that of the wait.
    /// `limit`: the longest wait, which is measured like the `length` of `sleep`; `skein::forever`
    /// for no limit.
    /// Returns: the value of the signal; nothing if the limit has passed first. Later claims return
    /// the same.
    /// Throws: `errc::invalid_payload` if the value cannot be decoded. The job does not keep such a
    /// value; see `database::replace_signal`. Throws `permanent_failure` if the job has already
    /// received this signal; give each round of a loop a name of its own.
    /// Cancellation: the same as for `extend`.
    /// Stability: provisional.
    template <class Value = std::string>
    [[nodiscard]] asio::awaitable<std::optional<Value>> wait_for(std::string_view signal,
                                                                 duration limit)
    {
        static_assert(detail::decodable<Value> && !std::same_as<Value, std::string_view>,
                      "a signal is read as std::string, or as a type with a payload_codec (see "
                      "<skein/json.hpp>)");
        return detail::defer_errors([&] {
            const detail::step_result<Value> result;
            return result.optional_after(receive_signal(signal, limit, result.decoder()));
        });
    }

    /// Enqueues jobs exactly once, as a step in a transaction, and records them as children of this
    /// job. Use it with `wait_all` for fan-out and fan-in. Children inherit the priority and the
    /// headers that they do not set themselves. They continue if their parent ends or is cancelled;
    /// see `database::cancel_with_descendants`. While `target` has no room for all of them, this
    /// job is given back for pauses of up to 30 s.
    ///
    /// `target`: any queue of the same database, including that of this job.
    /// `children`: as for `queue::enqueue_many`.
    /// Returns: their ids, in order; for a unique child that is not created, the id of the job that
    /// holds the key.
    /// Throws: the same errors as `queue::enqueue_many`; `permanent_failure` if this job holds the
    /// unique key of a child.
    /// Cancellation: the same as for `database::transaction`.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<std::int64_t>>
    enqueue_children(std::string_view name, const skein::queue& target, range_of<new_job> children);

    /// Suspends the job until all of these jobs have ended. A job that dies, expires or is
    /// cancelled has ended, too. A job that is redriven before the wait is over is awaited again.
    /// An expiry takes effect with the next claim of that job's queue, or with
    /// `database::maintain`.
    ///
    /// `job_ids`: children, or any other jobs of the database; copied. An id may repeat.
    /// Returns: how each job has ended, in the order of the ids; empty for no ids. The result of
    /// a child, or of a job that is awaited, lasts as long as this job. Later claims return the
    /// same, with one exception: if one of the jobs did not finish successfully and no later step
    /// is stored, a first attempt checks the jobs again. So you can redrive a child and then its
    /// parent. After `database::end_wait`, a job that is still live has the outcome
    /// `job_outcome::unknown`.
    /// Throws: `permanent_failure` for this job's own id, and for an id that no job has had.
    /// Cancellation: the same as for `extend`.
    /// Cost: linear in the number of jobs. The handler is called again only after the last job has
    /// ended.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<job_end>>
    wait_all(std::span<const std::int64_t> job_ids);
    [[nodiscard]] asio::awaitable<std::vector<job_end>>
    wait_all(std::initializer_list<std::int64_t> job_ids)
    {
        return wait_all(std::span(job_ids));
    }

    /// Suspends the job until all of these jobs have ended, but for at most `limit`.
    ///
    /// `limit`: as for `wait_for`.
    /// Returns: one element for each id, which is empty if that job was still live when this job
    /// resumed after the limit. Such jobs keep running. Later claims return the same.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<std::optional<job_end>>>
    wait_all(std::span<const std::int64_t> job_ids, duration limit);
    [[nodiscard]] asio::awaitable<std::vector<std::optional<job_end>>>
    wait_all(std::initializer_list<std::int64_t> job_ids, duration limit)
    {
        return wait_all(std::span(job_ids), limit);
    }

    /// Returns whether the job is no longer wanted from this holder: it was cancelled, another
    /// worker has taken it over, or `queue::request_stop` was called. The holder decides what to
    /// do; after a request to stop, the lease stays valid.
    ///
    /// While skein renews the lease, this becomes true within about 5 s, and under `run` within a
    /// second. With a fixed lease, it tells only of a request that `extend` has found.
    [[nodiscard]] bool stop_requested() const noexcept;

    /// Gives the job back at once, in its old place, without counting the attempt.
    ///
    /// Returns: whether the job still belonged to this claim (see `ack`). The lease is over either
    /// way.
    /// Throws, cancellation: the same as for `retry`.
    decision<bool> release();

    /// Postpones the job without counting the attempt: like `release`, but due after `delay`.
    ///
    /// `delay`: zero or negative means at once.
    /// Returns: the same as for `release`.
    decision<bool> snooze(duration delay);

    /// Like the overload without `tx`, but takes effect if and when the transaction commits. Call
    /// it only from the transaction's callback. `retry` returns whether the job waits for another
    /// attempt or is a dead letter.
    ///
    /// Throws: `errc::lease_lost` if the job no longer belongs to this claim. The transaction then
    /// cannot commit, even if the callback catches that error. `errc::invalid_argument` for a
    /// transaction of another database.
    void ack(transaction& tx);
    retry_outcome retry(transaction& tx, std::optional<duration> delay = {},
                        std::string_view error = {});
    void fail(transaction& tx, std::string_view error);
    void extend(transaction& tx, duration visibility);
    void release(transaction& tx);
    void snooze(transaction& tx, duration delay);
    void save_checkpoint(transaction& tx, const new_payload& state);

    /// Returns the fence, which identifies this claim. Its string form can be stored or sent.
    [[nodiscard]] job_fence fence() const;

    /// Gives up the handle but keeps the lease, which is no longer renewed. `queue::attach` resumes
    /// the claim, here or in another process; otherwise the job comes back when the lease ends.
    ///
    /// Returns: the fence of the claim.
    [[nodiscard]] job_fence detach();

private:
    friend struct backend::job_lease;

    explicit job(std::shared_ptr<backend::job_lease> lease) noexcept;
    void drop() noexcept;
    [[nodiscard]] std::string_view payload_text() const noexcept;
    [[nodiscard]] std::optional<std::string_view> checkpoint_text() const noexcept;
    [[nodiscard]] asio::awaitable<void>
    run_step(std::string_view name, detail::step_function function, detail::step_decoder decode);
    [[nodiscard]] asio::awaitable<void> receive_signal(std::string_view signal, duration limit,
                                                       detail::step_decoder decode);

    std::shared_ptr<backend::job_lease> lease_;
};

} // namespace skein::inline v1_0
