#pragma once

#include <chrono>
#include <memory>
#include <string>

namespace skein::platform {

/// The pause between two polls of a quiet database, where the system refuses file events. It costs
/// about as much as waiting with them.
inline constexpr std::chrono::milliseconds quiet_poll_interval{25};

/// Reports that somebody has written to a database's file, its write-ahead log or its journal, or
/// that one of them has appeared or disappeared. It is a hint: it comes before its commit is
/// visible, or without one, and it may be lost.
///
/// It opens none of the files: closing any descriptor of one would release the locks that SQLite
/// holds on it for this process.
class file_events {
public:
    /// The directory must exist, the files need not. Throws `std::system_error`.
    explicit file_events(const std::string& database);
    file_events(const file_events&) = delete;
    file_events& operator=(const file_events&) = delete;
    ~file_events();

    /// Takes all events up to now. Returns whether there were any.
    [[nodiscard]] bool take() noexcept;

private:
    friend class interruptible_sleep;

    struct state;
    std::unique_ptr<state> state_;
};

/// A sleep that ends early when another thread interrupts it or a file event is pending.
class interruptible_sleep {
public:
    /// Throws `std::system_error` when the process has no descriptors left.
    interruptible_sleep();
    interruptible_sleep(const interruptible_sleep&) = delete;
    interruptible_sleep& operator=(const interruptible_sleep&) = delete;
    ~interruptible_sleep();

    /// Ends the current sleep, or else the next one. Safe from any thread.
    void interrupt() noexcept;

    /// `events` may be null.
    void sleep(std::chrono::nanoseconds timeout, const file_events* events) noexcept;

private:
    struct state;
    std::unique_ptr<state> state_;
};

} // namespace skein::platform
