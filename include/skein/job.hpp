#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/headers.hpp>
#include <skein/job_state.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {
struct job_lease;
}

namespace skein::inline v0_3 {

/// A claimed job and its lease. Move-only.
///
/// Dropping an unsettled job gives it back at once: after a throw, when `claim() || timer` loses
/// its race, when a suspended coroutine is destroyed. The attempt counts only if the payload or the
/// checkpoint was read, so a handler that always throws ends in the dead letters. Once `ack()` has
/// been tried, the work counts as done: if `ack()` fails with an error, dropping the handle keeps
/// the lease, which then runs out.
///
/// Functions that finish the job act only while it is still ours, and return whether they did.
/// After its lease has lapsed, a job is still ours until another worker claims it.
///
/// Threads: use one handle from one thread at a time; different handles are independent.
class SKEIN_EXPORT job {
public:
    /// Makes an empty handle; claims return handles that hold a job.
    job() noexcept;
    job(job&& other) noexcept;
    job& operator=(job&& other) noexcept;
    ~job();

    /// Returns whether the handle holds a job: false if default constructed or moved from.
    /// Everything below except assignment requires one.
    [[nodiscard]] explicit operator bool() const noexcept { return lease_ != nullptr; }

    /// Returns the job's id, which no other job of the file has or ever had.
    [[nodiscard]] std::int64_t id() const noexcept;

    /// Returns the name of its queue; valid as long as this handle.
    [[nodiscard]] std::string_view queue() const noexcept;

    /// Returns the payload as it was enqueued, byte for byte; valid as long as this handle. After
    /// this call the attempt counts, see above.
    ///
    /// `Value`: by default `std::string_view`, the text as it is; `std::string` is a copy of it.
    /// Any other type is decoded, see `decode_payload` and <skein/json.hpp>.
    /// Throws: what the codec throws, or `errc::invalid_payload`, as skein's does. The lease is
    /// unaffected: the job can still be finished, see `fail`.
    template <class Value = std::string_view>
    [[nodiscard]] Value payload() const noexcept(std::same_as<Value, std::string_view>)
    {
        return decode_payload<Value>(payload_text());
    }

    /// Returns the kind that the payload names, see `job_kind` and `of_kind`; empty if none. It
    /// reads the payload anew at each call, but does not make the attempt count.
    [[nodiscard]] std::string kind() const;

    /// Returns the job's headers, see `enqueue_options::headers`; valid as long as this handle.
    /// Reading them does not make the attempt count.
    [[nodiscard]] const skein::headers& headers() const noexcept;

    /// Returns what an earlier attempt saved with `save_checkpoint`, byte for byte; valid as long
    /// as this handle. After this call the attempt counts, see above.
    ///
    /// `Value`: as for `payload`.
    /// Returns: nothing when no attempt has saved anything. What this attempt saves is for the next
    /// one.
    /// Throws: what the codec throws, see `payload`.
    template <class Value = std::string_view>
    [[nodiscard]] std::optional<Value> checkpoint() const
        noexcept(std::same_as<Value, std::string_view>)
    {
        const std::optional<std::string_view> saved = checkpoint_text();
        return saved ? std::optional<Value>(decode_payload<Value>(*saved)) : std::nullopt;
    }

    /// Returns the number of this attempt, counted from 1. A claim that ends with `release` or
    /// `snooze` uses no attempt, so the next claim has the same number. After a redrive or a new
    /// payload, attempts count from 1 again.
    [[nodiscard]] std::int64_t attempt() const noexcept;
    /// Returns how many attempts are allowed.
    [[nodiscard]] std::int64_t max_attempts() const noexcept;

    /// Returns the second of the claim, by the machine's wall clock.
    [[nodiscard]] clock::wall_time claimed_at() const noexcept;
    /// Returns the last second in which the lease holds, by the machine's wall clock.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Removes the job for good: its work is done.
    ///
    /// Returns: true when this call removed it. False when it is no longer ours: another worker
    /// claimed it, it was cancelled, or it was finished before. Nothing has changed then.
    /// Throws: `skein::error` (see `database`). The lease is kept. Unless the code is `errc::busy`,
    /// the job may or may not be gone.
    /// Cancellation: all types, until its batch begins; nothing has been done then, and the lease
    /// is kept.
    /// Threads: resumes on the caller's executor.
    [[nodiscard]] asio::awaitable<bool> ack();

    /// Gives the job back for another attempt or, if this was the last, makes it a dead letter.
    ///
    /// `delay`: until it is due again. Zero or negative: at once.
    /// `error`: the reason, made valid UTF-8. A dead letter keeps the first 4096 bytes; a job that
    /// waits for another attempt keeps the first 1024, see `job_info::errors`. If empty, a dead
    /// letter says "max attempts exceeded".
    /// Returns: the outcome; the lease is over either way.
    /// Throws, cancellation: as `ack`; dropping the handle then gives the job back.
    [[nodiscard]] asio::awaitable<retry_outcome> retry(duration delay = {},
                                                       std::string_view error = {});

    /// Makes the job a dead letter, even if attempts are left.
    ///
    /// `error`: the reason, kept as by `retry`.
    /// Returns: whether the job was ours, see `ack`; the lease is over either way.
    /// Throws, cancellation: as `retry`.
    [[nodiscard]] asio::awaitable<bool> fail(std::string_view error);

    /// Sets the lease to end `visibility` from now, rounded up to whole seconds: a heartbeat. The
    /// new end may be earlier than before. Under `run`, a length below the worker's counts as that.
    ///
    /// Returns: true, and `leased_until` returns the new end; false when the job is no longer ours.
    /// Throws, cancellation: as `ack`, and `errc::invalid_argument` for a negative length. The
    /// lease is unchanged then.
    [[nodiscard]] asio::awaitable<bool> extend(duration visibility);

    /// Reports how far the work has come, to those who inspect the job (`job_info::progress`) or
    /// wait for its progress (`results::next_progress`).
    ///
    /// Only remembers the progress. Under `run`, it is written within about a second. It is also
    /// written by `extend` and `save_checkpoint`, and with the outcome of the attempt. Only the
    /// latest value is written.
    /// `fraction`: from 0 to 1.
    /// `text`: the current step; the first 1024 bytes are kept, made valid UTF-8.
    /// Throws: `errc::invalid_argument` for another fraction.
    void set_progress(double fraction, std::string_view text = {});

    /// Saves a checkpoint, replacing the previous one, so that the next attempt can continue from
    /// there: see `checkpoint`. It survives retries, releases and lapsed leases, and stays with a
    /// dead letter; it is removed when the job is done, or gets another payload.
    ///
    /// `state`: a value or JSON text, as for `queue::enqueue`.
    /// Returns: true when it is saved; false when the job is no longer ours, see `ack`. Nothing has
    /// changed then.
    /// Throws: `errc::invalid_payload` and `errc::payload_too_large`; otherwise as `retry`. The
    /// lease is unchanged.
    /// Cancellation: as `ack`.
    [[nodiscard]] asio::awaitable<bool> save_checkpoint(const awaited_payload& state);

    /// Returns whether a stop of this claim was requested (see `queue::request_stop`), as of the
    /// last `extend`. The holder decides what to do; the lease goes on.
    [[nodiscard]] bool stop_requested() const noexcept;

    /// Gives the job back at once, in its old place, without counting the attempt.
    ///
    /// Returns: whether the job was ours, see `ack`; the lease is over either way.
    /// Throws, cancellation: as `retry`.
    [[nodiscard]] asio::awaitable<bool> release();

    /// Postpones the job without counting the attempt: like `release`, but due after `delay`.
    ///
    /// `delay`: as for `retry`.
    /// Returns: as `release`.
    [[nodiscard]] asio::awaitable<bool> snooze(duration delay);

    /// Like the overload without `tx`, but takes effect if and when the transaction commits. Call
    /// it only from the transaction's callback.
    ///
    /// Returns: as above.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool ack(transaction& tx);
    [[nodiscard]] retry_outcome retry(transaction& tx, duration delay = {},
                                      std::string_view error = {});
    [[nodiscard]] bool fail(transaction& tx, std::string_view error);
    [[nodiscard]] bool extend(transaction& tx, duration visibility);
    [[nodiscard]] bool release(transaction& tx);
    [[nodiscard]] bool snooze(transaction& tx, duration delay);
    [[nodiscard]] bool save_checkpoint(transaction& tx, const new_payload& state);

    /// Returns the fence, which identifies this claim. Its text can be stored or sent.
    [[nodiscard]] job_fence fence() const;

    /// Gives up the handle but keeps the lease. `queue::attach` resumes the claim, here or in
    /// another process; otherwise the job comes back when the lease ends.
    ///
    /// Returns: the fence of the claim.
    [[nodiscard]] job_fence detach();

private:
    friend struct backend::job_lease;

    explicit job(std::shared_ptr<backend::job_lease> lease) noexcept;
    void drop() noexcept;
    [[nodiscard]] std::string_view payload_text() const noexcept;
    [[nodiscard]] std::optional<std::string_view> checkpoint_text() const noexcept;

    std::shared_ptr<backend::job_lease> lease_;
};

} // namespace skein::inline v0_3
