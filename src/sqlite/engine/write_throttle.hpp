#pragma once

#include "runtime/time.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/disk_space.hpp"

#include <cstdint>
#include <optional>

namespace skein::sqlite::engine {

class batch;

/// Makes batches fit on a disk that is nearly full. What does not fit is tried again smaller: one
/// limit bounds the operations of a batch, the jobs of a claim, and the rows of a slice.
///
/// A claim enlarges its rows, so pages split, and they stay split if the jobs are retried. Handlers
/// that fail their way through a backlog would use up any reserve within seconds. So once half of
/// it is gone, claims may enlarge the file for only one job a second, or after an ack.
class write_throttle {
public:
    explicit write_throttle(store::disk_space& space) noexcept : space_(space) {}

    [[nodiscard]] std::int64_t max_rows() const noexcept { return max_rows_; }

    /// Tells the batch how its next step must save space, and logs if that loses anything.
    void begin_step(batch& batch);

    /// Refuses the claim of the current step, with SQLITE_FULL, if it must be smaller or wait.
    void check_claim(batch& batch);

    /// Ends the pause, since handlers succeed again.
    void note_ack() noexcept { grown_at_.reset(); }

    /// Call it when work did not fit. Returns whether to try that work again at once.
    [[nodiscard]] bool halve() noexcept;

    /// Call it after a commit for which the room was enough.
    void grow() noexcept;

private:
    store::disk_space& space_;
    std::int64_t max_rows_ = write_limits::unlimited;
    std::optional<runtime::steady_time> warned_at_;
    std::optional<runtime::steady_time> grown_at_; ///< by the last claim that was slowed down
};

} // namespace skein::sqlite::engine
