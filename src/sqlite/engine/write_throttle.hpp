#pragma once

#include "runtime/time.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/disk_space.hpp"

#include <skein/error.hpp>

#include <cstdint>
#include <exception>
#include <optional>
#include <utility>

namespace skein::sqlite::engine {

class batch;

/// Makes batches fit on a disk that is nearly full. What does not fit is halved and tried again:
/// one limit bounds the operations of a batch, the jobs of a claim, and the rows of a slice.
///
/// A claim enlarges its rows, so pages split, and they stay split if the jobs are retried. Handlers
/// that fail their way through a backlog would use up any reserve within seconds. So once half of
/// it is gone, claims may enlarge the file for only one job a second, or after an ack.
class write_throttle {
public:
    explicit write_throttle(store::disk_space& space) noexcept : space_(space) {}

    [[nodiscard]] std::int64_t max_rows() const noexcept { return max_rows_; }

    /// Whether batches are smaller than usual, because the disk is nearly full.
    [[nodiscard]] bool is_limiting() const noexcept
    {
        return max_rows_ != write_limits::unlimited && !space_.is_ample();
    }

    /// Whether the current batch repeats one that did not fit, and cannot be made smaller.
    [[nodiscard]] bool is_last_try() const noexcept { return is_repeating_ && max_rows_ == 1; }

    /// Tells the batch how its next step must save space, and logs if that loses anything.
    void begin_step(batch& batch);

    /// Refuses the claim of the current step, with SQLITE_FULL, if it must be smaller or wait.
    void check_claim(batch& batch);

    /// Ends the pause, since handlers succeed again.
    void note_ack() noexcept { grown_at_.reset(); }

    /// Call it when work did not fit. Returns whether to try that work again at once.
    [[nodiscard]] bool halve() noexcept;

    /// Call it when a step has failed.
    void note_failure(const std::exception_ptr& failure);

    /// Adapts the limit to the outcome of a batch. Returns whether to repeat that batch.
    [[nodiscard]] bool end_batch(const std::optional<error>& failure) noexcept;

    /// Whether a step or a batch has failed for lack of space since the last call.
    [[nodiscard]] bool take_lack_of_space() noexcept { return std::exchange(lacks_space_, false); }

private:
    store::disk_space& space_;
    std::int64_t max_rows_ = write_limits::unlimited;
    bool lacks_space_ = false;
    bool is_repeating_ = false; ///< the last batch did not fit, and its operations wait again
    std::optional<runtime::steady_time> warned_at_;
    std::optional<runtime::steady_time> grown_at_; ///< by the last claim that was slowed down
};

} // namespace skein::sqlite::engine
