-- The exact due times of jobs; see tables/side_rows.sql. run_at is in epoch seconds, and all other
-- times are in epoch microseconds.

-- name: store(id: int, run_at: int, due_at: int?)
-- Stores nothing if the job's own row says enough.
INSERT INTO _skein_jobs (id, queue, due_run_at, due_at)
SELECT id, queue, :run_at, :due_at FROM _honker_live
WHERE id = :id AND (:due_at IS NOT NULL OR created_at <> :run_at)
ON CONFLICT (id) DO UPDATE SET queue = excluded.queue, due_run_at = :run_at, due_at = :due_at;

-- name: forget(id: int)
UPDATE _skein_jobs SET due_run_at = NULL, due_at = NULL WHERE id = :id AND due_run_at IS NOT NULL;

-- name: find(id: int, run_at: int) -> one int
SELECT due_at FROM _skein_jobs WHERE id = :id AND due_run_at = :run_at AND due_at IS NOT NULL;

-- name: first_between(queue: text, after: int, last: int) -> one int
SELECT due_at FROM _skein_jobs INDEXED BY _skein_jobs_by_due_time
WHERE queue = :queue AND due_at > :after AND due_at <= :last ORDER BY due_at LIMIT 1;

-- name: select_due(queue: text, now: int, limit: int) -> many (id: int, run_at: int, due_at: int)
SELECT id, due_run_at AS run_at, due_at FROM _skein_jobs INDEXED BY _skein_jobs_by_due_time
WHERE queue = :queue AND due_at <= :now ORDER BY due_at LIMIT :limit;

-- name: move_scheduled(id: int, old_run_at: int, run_at: int)
UPDATE _honker_live SET run_at = :run_at
WHERE id = :id AND state = 'scheduled' AND run_at = :old_run_at;

-- name: move_paused like move_scheduled
UPDATE _skein_paused_jobs SET run_at = :run_at
WHERE id = :id AND state = 'scheduled' AND run_at = :old_run_at;

-- name: move_held like move_scheduled
UPDATE _skein_jobs SET hold_run_at = :run_at
WHERE id = :id AND is_on_hold AND hold_run_at = :old_run_at;

-- name: promote_paused(id: int, run_at: int)
-- No claim promotes a job of a paused queue, so one that has fallen due becomes pending here. The
-- triggers of held jobs then give it a slot in its key, and hold it again.
UPDATE _honker_live SET run_at = :run_at, state = 'pending'
WHERE id = :id AND EXISTS (
    SELECT 1 FROM _skein_paused_jobs CROSS JOIN _skein_queues USING (queue)
    WHERE id = :id AND is_paused AND state = 'scheduled' AND run_at = :run_at);
