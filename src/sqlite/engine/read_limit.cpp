#include "sqlite/engine/read_limit.hpp"

#include "sqlite/engine/engine.hpp"

#include <skein/error.hpp>

#include <sqlite3.h>

#include <chrono>

namespace skein::sqlite::engine {

namespace {

/// A lease may be overdue for other reasons, such as a jump of the clock. A short read is not to
/// blame then.
constexpr std::chrono::seconds time_without_limit{1};

} // namespace

read_limit::read_limit(const file_engine& owner, sqlite3* connection) noexcept
    : owner_(owner), connection_(connection), began_at_(owner.steady_now())
{
    sqlite3_progress_handler(connection_, steps_between_checks, &should_interrupt, this);
}

read_limit::~read_limit()
{
    sqlite3_progress_handler(connection_, 0, nullptr, nullptr);
}

std::exception_ptr read_limit::failure() const noexcept
try {
    if (!has_interrupted_) {
        return nullptr;
    }
    throw error(errc::invalid_argument,
                owner_.name() + ": a read was interrupted, because it held up the renewal of " +
                    "leases; use read_long for a read that takes seconds");
} catch (...) {
    return std::current_exception();
}

/// SQLite's progress handler.
int read_limit::should_interrupt(void* self)
{
    auto& limit = *static_cast<read_limit*>(self);
    limit.has_interrupted_ = limit.has_interrupted_ ||
                             (limit.owner_.steady_now() - limit.began_at_ > time_without_limit &&
                              limit.owner_.has_overdue_leases());
    return limit.has_interrupted_ ? 1 : 0;
}

} // namespace skein::sqlite::engine
