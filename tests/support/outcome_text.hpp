#pragma once

#include <skein/job_keys.hpp>

#include <string_view>

namespace skein::support {

/// What an `enqueue` did, in one word that depends on both flags.
inline std::string_view outcome_text(const enqueued_job& job)
{
    if (job.is_created) {
        return job.is_changed ? "created and changed" : "created";
    }
    return job.is_changed ? "changed" : "skipped";
}

} // namespace skein::support
