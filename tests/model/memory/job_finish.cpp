#include "model/memory/job_finish.hpp"

#include "core/saturating.hpp"

#include <utility>

namespace skein::memory {

void write_progress(kept_job& job, backend::job_lease& lease)
{
    if (const backend::pending_progress::value latest = lease.progress.get()) {
        job.progress = *latest;
        lease.progress.mark_written(latest);
    }
}

tried job_finish::attempt(plain_engine& engine)
{
    for (const backend::job_update& ended : updates_) {
        backend::job_lease& lease = *ended.lease;
        const auto& queue = static_cast<const plain_queue&>(*lease.queue);
        kept_job* const job = queue.jobs().find_held(lease.fence);
        std::optional<std::int64_t> leased_until;
        if (job == nullptr) {
            result.push_back(retry_outcome::stale);
        } else {
            write_progress(*job, lease);
            result.push_back(queue.jobs().finish(*job, ended.action, engine.wall_now()));
        }
        if (job != nullptr && ended.action.what == backend::job_action::kind::extend) {
            leased_until = job->leased_until;
            lease.is_stop_requested =
                lease.is_stop_requested || job->stopping_attempt == job->attempts;
        }
        apply_commit(ended, leased_until, result.back());
    }
    return tried::done;
}

} // namespace skein::memory
