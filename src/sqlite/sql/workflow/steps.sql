-- The steps of jobs; see tables/steps.sql. Times are epoch microseconds.

-- The job has not been claimed since it was suspended in this step.
-- fragment: is_suspended
EXISTS (SELECT 1 FROM _honker_live WHERE id = job_id AND attempts = suspended_attempt)

-- row: step_row(number: int, kind: text, name: text, began_at: int, ended_at: int?, deadline: int?,
--     is_awaited: bool, value: text?)

-- fragment: step_columns
number, kind, name, began_at, ended_at, deadline,
    ended_at IS NULL AND {{is_suspended}} AS is_awaited,
    value

-- name: list(job_id: int) -> many step_row
SELECT {{step_columns}} FROM _skein_steps WHERE job_id = :job_id ORDER BY number;

-- name: find(job_id: int, number: int) -> one step_row
SELECT {{step_columns}} FROM _skein_steps WHERE job_id = :job_id AND number = :number;

-- name: save(job_id: int, number: int, kind: text, name: text, began_at: int, ended_at: int?,
--     value: text?)
-- Changes no row if another handle of the claim has used the number for another step.
INSERT INTO _skein_steps (job_id, number, kind, name, began_at, ended_at, value)
VALUES (:job_id, :number, :kind, :name, :began_at, :ended_at, CAST(:value AS BLOB))
ON CONFLICT (job_id, number) DO UPDATE SET ended_at = excluded.ended_at, value = excluded.value
WHERE kind = :kind AND name = :name AND kind NOT IN ('function', 'children');

-- name: begin_wait(job_id: int, number: int, kind: text, name: text, time: int, limit: int?)
-- A wait that has begun in the future begins again, and keeps its length.
INSERT INTO _skein_steps (job_id, number, kind, name, began_at, deadline)
VALUES (:job_id, :number, :kind, :name, :time, :time + :limit)
ON CONFLICT (job_id, number) DO UPDATE
SET began_at = :time, deadline = :time + (deadline - began_at)
WHERE ended_at IS NULL AND began_at > :time + :MAX_CLOCK_SKEW * 1000000;

-- name: mark_suspended(job_id: int, number: int, attempt: int?)
UPDATE _skein_steps SET suspended_attempt = :attempt WHERE job_id = :job_id AND number = :number;

-- name: is_job_suspended(job_id: int) -> one bool
-- NULL if the job has no steps.
SELECT max({{is_suspended}}) FROM _skein_steps WHERE job_id = :job_id;

-- name: remove(job_id: int)
DELETE FROM _skein_steps WHERE job_id = :job_id;
