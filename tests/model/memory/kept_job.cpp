#include "model/memory/kept_job.hpp"

#include "core/error.hpp"
#include "runtime/time.hpp"

namespace skein::memory {

core::claimed_job kept_job::claimed() const
{
    core::claimed_job job;
    job.fence = {id, worker, attempts};
    job.payload = payload;
    job.max_attempts = max_attempts;
    job.claimed_at = claimed_at;
    job.claim_expires_at = leased_until;
    job.run_at = run_at;
    job.metadata = {headers, checkpoint, unique_key, concurrency_key()};
    job.history = history;
    return job;
}

void kept_job::add_error(std::int64_t attempt, std::int64_t at, const std::string& text)
{
    if (errors.size() == core::max_attempt_errors) {
        errors.erase(errors.begin());
    }
    errors.push_back({attempt, runtime::from_seconds(at),
                      core::storable_error_text(text, core::max_attempt_error_bytes)});
}

} // namespace skein::memory
