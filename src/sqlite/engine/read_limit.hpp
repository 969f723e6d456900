#pragma once

#include "runtime/time.hpp"

#include <exception>

struct sqlite3;

namespace skein::sqlite::engine {

class file_engine;

/// For progress handlers. SQLite takes less than a millisecond for this many steps.
inline constexpr int steps_between_checks = 10'000;

/// While it exists, interrupts the statements of a read that has blocked the strand for so long
/// that leases are in danger, because their heartbeat needs that strand.
class read_limit {
public:
    read_limit(const file_engine& owner, sqlite3* connection) noexcept;
    read_limit(const read_limit&) = delete;
    read_limit& operator=(const read_limit&) = delete;
    ~read_limit();

    /// Returns the error for the caller of the read; null unless it was interrupted.
    [[nodiscard]] std::exception_ptr failure() const noexcept;

private:
    static int should_interrupt(void* self);

    const file_engine& owner_;
    sqlite3* const connection_;
    const runtime::steady_time began_at_;
    bool has_interrupted_ = false;
};

} // namespace skein::sqlite::engine
