-- The fragments that the queries of several files share. :now is in epoch seconds.

-- Timestamps below this bound were written before the clock was set, so nothing expires or is
-- pruned by age because of them; see core/true_time.hpp.
-- fragment: first_true_time
iif(:now >= :EARLIEST_TRUE_TIME, :EARLIEST_TRUE_TIME, :MIN_INTEGER)

-- NULL for a job that never expires. The time 0 marks a job whose dependency has failed.
-- fragment: has_expired
(expires_at BETWEEN {{first_true_time}} AND :now OR expires_at = 0)

-- The job has attempts left and has not expired.
-- fragment: is_runnable
(attempts < max_attempts AND {{has_expired}} IS NOT TRUE)

-- The keys of the live job `job`; see tables/job_keys.sql and tables/held_jobs.sql.
-- fragment: keys_of_live_job
coalesce((SELECT key FROM _skein_job_keys WHERE id = job.id),
        (SELECT earlier_unique_key FROM _skein_jobs WHERE id = job.id)) AS unique_key,
    (SELECT key FROM _skein_limited_jobs WHERE id = job.id) AS concurrency_key
