#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <string_view>
#include <variant>

namespace skein::backend {
class rate_limit;
}

namespace skein::inline v1_0 {

/// Allows `permits` in each window of length `per`. The windows follow each other, and are counted
/// from the epoch. Around the end of a window, twice as many may be taken.
struct fixed_window {
    /// Sets `permits` and `per`.
    constexpr fixed_window(std::int64_t permit_count, duration length) noexcept
        : permits(permit_count), per(length)
    {
    }

    /// Refuses a floating-point count at compile time, since its fraction would be cut off.
    template <std::floating_point Count>
    constexpr fixed_window(Count /*permit_count*/, duration length) : fixed_window(0, length)
    {
        static_assert(std::integral<Count>,
                      "permits are whole numbers: for 2.5 a second, write fixed_window(5, 2s)");
    }

    std::int64_t permits; ///< more than zero
    duration per;         ///< more than zero, and at most 32 days; rounded up to whole seconds

    friend bool operator==(const fixed_window&, const fixed_window&) = default;
};

/// A token bucket: one permit comes every `per / permits`, and up to `burst` can be saved up while
/// nobody takes any. In any period, callers can take at most the permits that arrive in it, plus
/// one burst.
struct paced {
    /// Sets `permits`, `per` and `burst`.
    constexpr paced(std::int64_t permit_count, duration period, std::int64_t max_saved = 1) noexcept
        : permits(permit_count), per(period), burst(max_saved)
    {
    }

    /// Refuses a floating-point count at compile time, since its fraction would be cut off.
    template <class Count, class Burst = int>
        requires std::floating_point<Count> || std::floating_point<Burst>
    constexpr paced(Count /*permit_count*/, duration period, Burst /*max_saved*/ = 1)
        : paced(0, period)
    {
        static_assert(std::integral<Count> && std::integral<Burst>,
                      "permits and bursts are whole numbers: for 2.5 a second, write paced(5, 2s)");
    }

    std::int64_t permits; ///< more than zero
    duration per;         ///< more than zero
    /// More than zero; with one, permits come one at a time. The rate must save up a whole burst
    /// within 100,000 years.
    std::int64_t burst;

    friend bool operator==(const paced&, const paced&) = default;
};

/// What a limit allows: `skein::fixed_window(100, 60s)`, `skein::paced(1, 2s)`, or, with a burst of
/// five, `skein::paced(1, 2s, 5)`.
using rate_limit_options = std::variant<fixed_window, paced>;

/// The result of `rate_limit::try_take`. As a condition, it says whether a permit was taken.
struct permit_outcome {
    bool is_taken = false;

    /// How long it is until the next permit is free, though another caller may get that one. Zero
    /// if a permit was taken.
    duration retry_after{0};

    /// Returns `is_taken`.
    [[nodiscard]] explicit operator bool() const noexcept { return is_taken; }
};

/// Limits how often something may be done, across all processes that use the database. Take a
/// permit each time before you do it:
///
///     const skein::rate_limit mails = db.rate_limit("mails", skein::paced(10, 60s));
///     while (auto job = co_await skein::until(stop, emails.claim())) {
///         co_await mails.take();
///         …
///     }
///
/// Under `run`, wrap the handler with `throttled` instead, so that waiting jobs hold no slots.
///
/// Limits need not be created: a limit is a name, and each handle states what it allows. Give the
/// same options everywhere, because different options make separate limits. Paced limits share a
/// count only if `permits`, `per` and `burst` are equal. Windows of the same length share one
/// count, which each handle compares with its own `permits`; windows of different lengths count
/// separately, except where two windows begin at the same time. The two algorithms share nothing.
///
/// Within one database object, waiters of equal handles (see `operator==`) get permits in order of
/// arrival. Other processes, other handles, and transactions take what is free when they ask.
/// Waiting costs no query, since the time of the next permit is known, and takes no write lock
/// while no permit is free. After a commit of another process, each awaited limit is looked up
/// once.
///
/// Times are those of the wall clock. If the clock is set back, a limit does not freeze until the
/// old time is reached again: waiters notice within a minute, or when their permit was due if that
/// is earlier, and ask again. A fixed window then uses the count of the window that contains the
/// earlier time. With a paced limit, the wait for the next permit is never longer than it is right
/// after a full burst. A clock that is set forward is noticed within a minute.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::rate_limit`. A moved-from handle may only be assigned to
/// or destroyed.
///
/// All operations own their arguments, and throw as described at `database`.
class SKEIN_EXPORT rate_limit : public database_handle {
public:
    /// Returns the limit's name; valid as long as the handle, or a copy of it.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Takes a permit if one is free now and no waiting call is ahead in line.
    ///
    /// Returns: whether it took one and, if not, how long to wait. A call that gets no permit
    /// writes nothing.
    /// Cancellation: possible until its group commit begins; nothing is taken then. After that it
    /// returns its result.
    [[nodiscard]] asio::awaitable<permit_outcome> try_take() const;

    /// Takes a permit inside a transaction, if one is free, ahead of all waiters. It counts if and
    /// when the transaction commits. Other callers wait for that, so keep the transaction short. On
    /// PostgreSQL, such a caller may get its permit from a fixed window that has ended meanwhile.
    ///
    /// Returns: whether it took a permit and, if not, how long to wait.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] permit_outcome try_take(transaction& tx) const;

    /// Takes a permit; waits for it indefinitely.
    ///
    /// While a `testing::drain` runs on a `manual_clock`, this advances that clock to the next
    /// permit, whoever calls it.
    ///
    /// Throws: `errc::closed` when the database is closed during the wait.
    /// Cancellation: ends with `asio::error::operation_aborted` and has taken nothing; once its
    /// group commit has begun, it returns with the permit.
    [[nodiscard]] asio::awaitable<void> take() const;

    /// Takes a permit; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: false when the limit passes. Nothing was taken then. In a `testing::drain` on a
    /// `manual_clock`, the call advances the clock as `take` does. If the permit would come after
    /// `limit`, it returns at once instead.
    /// Throws: `errc::invalid_argument` for a `limit` that is not a number.
    [[nodiscard]] asio::awaitable<bool> take_within(duration limit) const;

    /// Handles are equal when they have the same database object, name and options.
    [[nodiscard]] bool operator==(const rate_limit& other) const noexcept;

private:
    friend class database;
    friend class backend::rate_limit;

    explicit rate_limit(std::shared_ptr<const backend::rate_limit> state) noexcept;

    std::shared_ptr<const backend::rate_limit> state_;
};

} // namespace skein::inline v1_0
