#pragma once

namespace skein::inline v0_3 {

/// How a schedule treats moments that it missed, because no scheduler ran or it was paused.
enum class missed_moments {
    /// Each gets its job, but at most the first 64 in a row; the rest is left out.
    all,
    once, ///< together they get one job
    skip, ///< those more than 60 s ago get none; for another time, see `skip_after`
};

/// What a schedule does at a moment when its last job still waits or runs. A dead letter does
/// neither.
enum class overlap_policy {
    allow, ///< the moment gets its job all the same
    skip,  ///< short for `unique_options` with a key of its own, and `holds_while_running`
};

} // namespace skein::inline v0_3
