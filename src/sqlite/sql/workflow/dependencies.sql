-- The dependencies of jobs, and the holds of jobs that wait for them. The triggers in
-- tables/dependencies.sql, which explains the design, record the ends.

-- fragment: open_dependencies
_skein_dependencies INDEXED BY _skein_dependencies_awaited
WHERE job_id = :job_id AND is_awaited AND outcome IS NULL

-- fragment: has_failed
job_id = :job_id AND is_awaited AND is_required AND outcome <> 'finished'

-- ---- Records -----------------------------------------------------------------------------------

-- name: find(job_id: int, dependency_id: int) -> one (outcome: text?, died_at: int?, error: text?)
SELECT outcome, died_at, error FROM _skein_dependencies
WHERE job_id = :job_id AND dependency_id = :dependency_id;

-- name: find_result(job_id: int, dependency_id: int) -> one text
SELECT result FROM _skein_dependencies WHERE job_id = :job_id AND dependency_id = :dependency_id;

-- name: add(job_id: int, dependency_id: int, is_child: bool, is_after: bool, is_required: bool,
--     is_awaited: bool, outcome: text?, died_at: int?, error: text?)
INSERT INTO _skein_dependencies (
    job_id, dependency_id, is_child, is_after, is_required, is_awaited, outcome, died_at, error,
    result)
VALUES (
    :job_id, :dependency_id, :is_child, :is_after, :is_required, :is_awaited, :outcome, :died_at,
    :error, (SELECT value FROM _honker_results WHERE job_id = :dependency_id))
ON CONFLICT (job_id, dependency_id) DO UPDATE
SET is_child = is_child OR :is_child, is_awaited = is_awaited OR :is_awaited;

-- name: add_side_row(job_id: int)
-- The dependencies of a job are removed together with this row.
INSERT INTO _skein_jobs (id, queue) SELECT id, queue FROM _honker_live WHERE id = :job_id
ON CONFLICT (id) DO NOTHING;

-- name: add_child(id: int, parent_id: int)
-- A full queue may have dropped the child already.
INSERT INTO _skein_jobs (id, queue, parent_id, root_id)
SELECT id, queue, :parent_id,
    coalesce((SELECT root_id FROM _skein_jobs WHERE id = :parent_id), :parent_id)
FROM _honker_live WHERE id = :id
ON CONFLICT (id) DO UPDATE SET parent_id = excluded.parent_id, root_id = excluded.root_id
WHERE parent_id IS NULL;

-- name: await_none(job_id: int)
UPDATE _skein_dependencies INDEXED BY _skein_dependencies_awaited
SET is_awaited = 0 WHERE job_id = :job_id AND is_awaited;

-- name: await_only_after(job_id: int)
UPDATE _skein_dependencies INDEXED BY _skein_dependencies_awaited
SET is_awaited = 0 WHERE job_id = :job_id AND is_awaited AND NOT is_after;

-- name: remove_unless_after(job_id: int)
DELETE FROM _skein_dependencies WHERE job_id = :job_id AND NOT is_after;

-- name: disown_children(job_id: int)
UPDATE _skein_dependencies SET is_child = 0 WHERE job_id = :job_id AND is_child;

-- name: record_cancelled(id: int)
UPDATE _skein_dependencies SET outcome = 'cancelled'
WHERE dependency_id = :id AND outcome = 'finished';

-- name: has_dependents(id: int) -> exists
SELECT 1 FROM _skein_dependencies WHERE dependency_id = :id LIMIT 1;

-- name: has_open(job_id: int) -> exists
SELECT 1 FROM {{open_dependencies}} LIMIT 1;

-- name: last_deadline(job_id: int) -> one int
SELECT deadline FROM _skein_steps WHERE job_id = :job_id AND kind = 'jobs'
ORDER BY number DESC LIMIT 1;

-- name: has_failure(job_id: int) -> exists
SELECT 1 FROM _skein_dependencies WHERE {{has_failed}} LIMIT 1;

-- ---- Holds -------------------------------------------------------------------------------------

-- name: find_failure(job_id: int) -> one (dependency_id: int, outcome: text)
SELECT hold_place AS dependency_id, hold_subject AS outcome FROM _skein_jobs
WHERE id = :job_id AND hold_reason = 'failed_dependency';

-- name: add_hold(job_id: int, began_at: int, run_at: int?)
INSERT INTO _skein_jobs (
    id, queue, is_on_hold, hold_reason, hold_subject, hold_place, hold_run_at, hold_attempt)
SELECT id, queue, 1, 'jobs', '', :began_at, coalesce(:run_at, run_at), attempts
FROM _honker_live WHERE id = :job_id
ON CONFLICT (id) DO UPDATE
SET queue = excluded.queue, is_on_hold = 1, hold_reason = 'jobs', hold_subject = '',
    hold_place = :began_at, hold_run_at = excluded.hold_run_at,
    hold_attempt = excluded.hold_attempt;

-- name: remove_from_pause(job_id: int)
-- A pause lists every new job, even one that is inserted as held.
DELETE FROM _skein_paused_jobs WHERE id = :job_id;

-- name: apply_failures(job_id: int)
-- Fires _skein_fail_dependent for the failures that precede the hold.
UPDATE _skein_dependencies SET outcome = outcome WHERE {{has_failed}};

-- name: remove_hold(job_id: int)
UPDATE _skein_jobs SET is_on_hold = 0, hold_reason = NULL
WHERE id = :job_id AND is_on_hold AND hold_reason = 'jobs';
