#include "sqlite/engine/write_throttle.hpp"

#include "sqlite/engine/engine.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// No batch, claim or slice has more rows.
constexpr std::int64_t full_size_rows = 1024;

constexpr duration first_growth_pause = std::chrono::milliseconds{250};
constexpr duration longest_growth_pause = std::chrono::hours{1};

// The pause doubles about this many times while claims use half of the room.
constexpr double doublings_per_half = 16;

} // namespace

void write_throttle::begin_step(batch& batch)
{
    write_limits limits = space_.begin_write();
    // A batch may usually try more rows than surely fit, because it is repeated if it fails. The
    // exception is while the log has pages that the file still needs room for.
    const bool is_cautious =
        limits.max_rows < std::min(max_rows_, full_size_rows) && space_.has_growth_at_risk();
    limits.max_rows = is_cautious ? std::min(limits.max_rows, max_rows_) : max_rows_;
    batch.set_limits(limits);
    if (limits.keeps_details) {
        grown_at_.reset();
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
    const auto growth = space_.find_scarce_growth();
    if (!growth) {
        return;
    }
    const runtime::steady_time now = batch.engine().steady_now();
    const bool is_first = !grown_at_ || growth->used_bytes < used_bytes_then_;
    if (max_rows_ > 1 || (!is_first && now - *grown_at_ < pause_)) {
        throw sqlite::api_error(SQLITE_FULL,
                                "the disk is full: claims that enlarge the file are slowed down "
                                "until jobs have ended or were removed, or the disk has more room");
    }
    const duration pause =
        is_first ? first_growth_pause : pause_ * (1 + doublings_per_half * growth->share_of_room);
    batch.after_commit([this, now, pause, used_bytes = growth->used_bytes] {
        grown_at_ = now;
        used_bytes_then_ = used_bytes;
        pause_ = std::min(pause, longest_growth_pause);
    });
}

/// If the disk seems to have room, the cause may be a quota or a fault. The callers then get the
/// error, and their next tries are only somewhat smaller.
bool write_throttle::shrink() noexcept
{
    constexpr std::int64_t fewest_rows_with_room = 16;
    space_.measure();
    const std::int64_t fewest = space_.is_ample() ? fewest_rows_with_room : 1;
    const std::int64_t rows = std::max(std::min(max_rows_, full_size_rows) / 4, fewest);
    return std::exchange(max_rows_, rows) > 1 && !space_.is_ample();
}

void write_throttle::grow() noexcept
{
    max_rows_ =
        max_rows_ < full_size_rows ? max_rows_ + max_rows_ / 8 + 1 : write_limits::unlimited;
}

} // namespace skein::sqlite::engine
