-- The steps of jobs; see tables/steps.sql. Times are epoch microseconds.

-- The job has not been claimed since it was suspended in this step.
-- fragment: is_suspended
EXISTS (SELECT 1 FROM _honker_live WHERE id = job_id AND attempts = suspended_attempt)

-- row: step_row(number: int, kind: text, name: text, began_at: int, ended_at: int?, deadline: int?,
--     is_awaited: bool, value: text?, error: text?, follows: int?, reached_instead: text?)

-- fragment: step_columns
number, kind, name, began_at, ended_at, deadline,
    ended_at IS NULL AND {{is_suspended}} AS is_awaited,
    value, error, follows,
    (SELECT reached_instead FROM _honker_live WHERE id = job_id AND attempts = bypassed_attempt)
        AS reached_instead

-- name: list(job_id: int) -> many step_row
SELECT {{step_columns}} FROM _skein_steps WHERE job_id = :job_id ORDER BY number;

-- name: find(job_id: int, number: int) -> one step_row
SELECT {{step_columns}} FROM _skein_steps WHERE job_id = :job_id AND number = :number;

-- name: has_step(job_id: int, number: int) -> exists
SELECT 1 FROM _skein_steps WHERE job_id = :job_id AND number = :number;

-- name: has_any(job_id: int) -> exists
SELECT 1 FROM _skein_steps WHERE job_id = :job_id LIMIT 1;

-- name: find_priority(job_id: int) -> one int
SELECT priority FROM _honker_live WHERE id = :job_id;

-- name: save(job_id: int, number: int, kind: text, name: text, began_at: int, ended_at: int?,
--     value: text?, error: text?, follows: int?)
-- Changes no row if another handle of the claim has used the number for another step.
INSERT INTO _skein_steps (job_id, number, kind, name, began_at, ended_at, value, error, follows)
VALUES (:job_id, :number, :kind, :name, :began_at, :ended_at, CAST(:value AS BLOB), :error,
    :follows)
ON CONFLICT (job_id, number) DO UPDATE SET ended_at = excluded.ended_at, value = excluded.value
WHERE kind = :kind AND name = :name AND kind NOT IN ('function', 'children');

-- name: begin_wait(job_id: int, number: int, kind: text, name: text, time: int, limit: int?,
--     follows: int?)
INSERT INTO _skein_steps (job_id, number, kind, name, began_at, deadline, follows)
VALUES (:job_id, :number, :kind, :name, :time, :time + :limit, :follows)
ON CONFLICT (job_id, number) DO NOTHING;

-- name: reopen_wait(job_id: int, number: int)
UPDATE _skein_steps SET ended_at = NULL, value = NULL
WHERE job_id = :job_id AND number = :number AND kind = 'signal';

-- name: note_bypassed(job_id: int, number: int, attempt: int?, reached: text)
UPDATE _skein_steps SET bypassed_attempt = :attempt, reached_instead = :reached
WHERE job_id = :job_id AND number = :number;

-- name: end_wait(job_id: int, time: int)
-- A redriven job may be held in its wait for jobs without having been suspended again.
UPDATE _skein_steps SET deadline = iif(deadline <= :time, deadline, :time)
WHERE job_id = :job_id AND ended_at IS NULL AND ({{is_suspended}} OR (kind = 'jobs' AND EXISTS (
    SELECT 1 FROM _skein_jobs WHERE id = :job_id AND is_on_hold AND hold_reason = 'jobs')));

-- name: mark_suspended(job_id: int, number: int, attempt: int?)
UPDATE _skein_steps SET suspended_attempt = :attempt WHERE job_id = :job_id AND number = :number;

-- name: is_job_suspended(job_id: int) -> one bool
-- NULL if the job has no steps.
SELECT max({{is_suspended}}) FROM _skein_steps WHERE job_id = :job_id;

-- name: last_number_of(job_id: int, name: text) -> one int
SELECT number FROM _skein_steps WHERE job_id = :job_id AND name = :name
ORDER BY number DESC LIMIT 1;

-- name: remove(job_id: int, first_number: int)
DELETE FROM _skein_steps WHERE job_id = :job_id AND number >= :first_number;

-- name: mark_begun(job_id: int)
INSERT INTO _skein_jobs (id, queue, has_begun)
SELECT id, queue, 1 FROM _honker_live WHERE id = :job_id
ON CONFLICT (id) DO UPDATE SET has_begun = 1;

-- name: remove_expiry(job_id: int)
-- The expiry of a job whose dependency has failed is what makes it a dead letter.
UPDATE _honker_live SET expires_at = NULL
WHERE id = :job_id AND expires_at IS NOT NULL AND NOT EXISTS (
    SELECT 1 FROM _skein_jobs WHERE id = :job_id AND hold_reason = 'failed_dependency');

-- name: forget_beginning(job_id: int)
UPDATE _skein_jobs SET has_begun = 0, wakes_at = NULL WHERE id = :job_id;
