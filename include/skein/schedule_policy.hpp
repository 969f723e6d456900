#pragma once

namespace skein::inline v1_0 {

/// How a schedule treats occurrences that it missed, because no scheduler ran, the schedule was
/// paused, or it has waited for room in its queue.
enum class missed_occurrences {
    /// Each missed occurrence gets its job, up to the first 64 in a row. The others are skipped.
    all,
    once, ///< all missed occurrences together get one job
    skip, ///< occurrences more than 60 s ago get no job; to change that time, see `skip_after`
};

/// What a schedule does if its previous job is still waiting or running at the next occurrence. A
/// dead letter counts as neither.
enum class overlap_policy {
    allow, ///< the occurrence gets its job anyway
    skip,  ///< short for `unique_options` with a key of its own, and `holds_while_running`
};

} // namespace skein::inline v1_0
