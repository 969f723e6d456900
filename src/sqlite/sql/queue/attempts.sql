-- The uncounted attempts and the lapses of jobs; see tables/job_attempts.sql.

-- name: find_history(id: int) -> one (uncounted: int, lapses: int)
SELECT coalesce((SELECT attempts FROM _skein_uncounted_attempts WHERE id = :id), 0) AS uncounted,
    coalesce((SELECT lapses FROM _skein_job_lapses WHERE job_id = :id), 0) AS lapses;

-- name: set_uncounted(id: int, attempts: int)
INSERT INTO _skein_uncounted_attempts (id, attempts) VALUES (:id, :attempts)
ON CONFLICT (id) DO UPDATE SET attempts = excluded.attempts;

-- name: count_lapse(id: int)
INSERT INTO _skein_job_lapses (job_id, lapses) VALUES (:id, 1)
ON CONFLICT (job_id) DO UPDATE SET lapses = lapses + 1;

-- name: forget_lapses(id: int)
DELETE FROM _skein_job_lapses WHERE job_id = :id;
