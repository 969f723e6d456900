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
/// that fail their way through a backlog would thus use up any reserve. So in the inner reserve,
/// only a claim of one job may enlarge the file, and the pauses between such claims grow. Jobs that
/// finish leave free pages, and claims that use those are not delayed.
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
    [[nodiscard]] bool shrink() noexcept;

    /// Call it after a commit for which the room was enough.
    void grow() noexcept;

private:
    store::disk_space& space_;
    std::int64_t max_rows_ = write_limits::unlimited;
    std::optional<runtime::steady_time> warned_at_;

    // The last claim that has enlarged the file in the inner reserve.
    std::optional<runtime::steady_time> grown_at_;
    std::uint64_t used_bytes_then_ = 0;
    duration pause_{};
};

} // namespace skein::sqlite::engine
