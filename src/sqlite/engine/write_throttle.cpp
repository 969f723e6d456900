#include "sqlite/engine/write_throttle.hpp"

#include "runtime/errors.hpp"
#include "sqlite/engine/engine.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// No batch, claim or slice has more rows.
constexpr std::int64_t full_size_rows = 1024;

// A claim of one job usually enlarges the file by one page, so a megabyte lasts about four minutes.
constexpr std::chrono::seconds pause_after_growth{1};

} // namespace

void write_throttle::begin_step(batch& batch)
{
    write_limits limits = space_.begin_write();
    // A batch may usually try more rows than surely fit, because it is repeated if it fails. The
    // exception is while the log has pages that the file still needs room for.
    limits.max_rows =
        space_.has_growth_at_risk() ? std::min(limits.max_rows, max_rows_) : max_rows_;
    batch.set_limits(limits);
    if (limits.keeps_details) {
        return;
    }
    const runtime::steady_time now = batch.engine().steady_now();
    if (!warned_at_ || now - *warned_at_ >= std::chrono::hours{1}) {
        warned_at_ = now;
        batch.engine().log(log_level::warning,
                           "the disk is full; until it has room, the errors of attempts, progress "
                           "and finished jobs are not kept, dead letters get shortened errors, and "
                           "retries may be due at whole seconds");
    }
}

void write_throttle::check_claim(batch& batch)
{
    if (!space_.has_grown_into_last_room()) {
        return;
    }
    const runtime::steady_time now = batch.engine().steady_now();
    if (max_rows_ > 1 || (grown_at_ && now - *grown_at_ < pause_after_growth)) {
        throw sqlite::api_error(SQLITE_FULL,
                                "the disk is full: claims that enlarge the file are slowed down "
                                "until jobs have ended or were removed, or the disk has more room");
    }
    batch.after_commit([this, now] { grown_at_ = now; });
}

bool write_throttle::halve() noexcept
{
    space_.measure();
    if (space_.is_ample() || max_rows_ == 1) {
        return false;
    }
    max_rows_ = std::min(max_rows_, full_size_rows) / 2;
    return true;
}

void write_throttle::note_failure(const std::exception_ptr& failure)
{
    lacks_space_ = lacks_space_ || runtime::is_disk_full(failure);
}

bool write_throttle::end_batch(const std::optional<error>& failure) noexcept
{
    const bool was_repeating = std::exchange(is_repeating_, false);
    if (failure && failure->code() == errc::disk_full) {
        lacks_space_ = true;
        // Even the smallest batch gets a second try, because a checkpoint comes first.
        is_repeating_ = halve() || (!was_repeating && !space_.is_ample());
    } else if (!failure && !was_repeating) {
        max_rows_ =
            max_rows_ < full_size_rows ? max_rows_ + max_rows_ / 8 + 1 : write_limits::unlimited;
    }
    return is_repeating_;
}

} // namespace skein::sqlite::engine
