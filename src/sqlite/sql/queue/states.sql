-- The states that users see. The shared table has only three, and stores a job as 'scheduled' in
-- four of ours:
--
--     pending     Its time has come, although only a claim changes its row.
--     suspended   It waits for other jobs, or in a step.
--     held        Its run_at is HELD_UNTIL for any other reason.
--     scheduled   None of these applies.
--
-- `live` is the job's row. :now is in epoch seconds, and :exact_now in microseconds. These
-- statements only read.

-- fragment: is_due_in_this_second
EXISTS (SELECT 1 FROM _skein_jobs
    WHERE id = live.id AND due_run_at = :now + 1 AND due_at <= :exact_now)

-- fragment: is_due
(run_at <= :now OR (run_at = :now + 1 AND {{is_due_in_this_second}}))

-- fragment: holds_for_jobs
_skein_jobs WHERE is_on_hold AND hold_reason IN ('jobs', 'failed_dependency')

-- fragment: awaits_jobs
EXISTS (SELECT 1 FROM {{holds_for_jobs}} AND id = live.id)

-- fragment: is_suspended
-- For a job that is stored as scheduled, and is not due. A pause puts the due time aside.
CASE WHEN NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = live.id AND (has_begun OR is_on_hold))
        THEN 0
    WHEN {{awaits_jobs}} THEN 1
    WHEN NOT (SELECT has_begun FROM _skein_jobs WHERE id = live.id) THEN 0
    WHEN live.run_at = :HELD_UNTIL AND NOT EXISTS (SELECT 1 FROM _skein_paused_jobs
        WHERE id = live.id AND state = 'scheduled' AND NOT {{is_due}}) THEN 0
    ELSE (SELECT 1 FROM _skein_steps
        WHERE job_id = live.id AND suspended_attempt = live.attempts AND ended_at IS NULL
        ORDER BY number DESC LIMIT 1) IS NOT NULL END

-- fragment: part_of_scheduled
-- The names are those of backend/census.hpp.
CASE WHEN {{is_due}} THEN 'due'
    WHEN {{is_suspended}} THEN 'suspended'
    WHEN run_at = :HELD_UNTIL THEN 'held'
    ELSE 'later' END

-- fragment: part
CASE state
    WHEN 'pending' THEN 'pending'
    WHEN 'scheduled' THEN {{part_of_scheduled}}
    WHEN 'processing' THEN iif(claim_expires_at < :now, 'lapsed', 'leased')
    ELSE '' END

-- ---- Single jobs -------------------------------------------------------------------------------

-- name: find_part(id: int, now: int, exact_now: int) -> one text
SELECT {{part}} FROM _honker_live AS live WHERE id = :id;

-- name: find_wait(id: int)
--     -> one (wait_kind: text?, wait_name: text, wait_deadline: int?, awaited_job: int?,
--     is_wait_over: bool)
-- A redriven job may be held in its wait for jobs without having been suspended again.
SELECT step.kind AS wait_kind, step.name AS wait_name, step.deadline AS wait_deadline,
    (SELECT max(dependency_id) FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
        WHERE job_id = :id AND is_awaited AND outcome IS NULL) AS awaited_job,
    EXISTS (SELECT 1 FROM _skein_jobs WHERE id = :id AND hold_reason = 'failed_dependency')
        AS is_wait_over
FROM _honker_live AS live
LEFT JOIN _skein_steps AS step ON step.job_id = live.id AND step.ended_at IS NULL
    AND iif({{awaits_jobs}}, step.kind = 'jobs', step.suspended_attempt = live.attempts)
WHERE live.id = :id ORDER BY step.number DESC LIMIT 1;

-- name: list_possibly_suspended(queue: text, after_id: int) -> many int
-- The cost does not grow with the jobs that are in no workflow.
SELECT id FROM _skein_jobs INDEXED BY _skein_jobs_in_waits
WHERE queue = :queue AND id > :after_id
    AND (wakes_at IS NOT NULL OR (is_on_hold AND hold_reason <> 'rate_limit'))
ORDER BY id;

-- ---- Counts ------------------------------------------------------------------------------------

-- fragment: pending_jobs
_honker_live INDEXED BY _honker_live_ready WHERE state = 'pending' AND queue = :queue

-- fragment: scheduled_jobs
_honker_live AS live INDEXED BY _honker_live_scheduled WHERE state = 'scheduled' AND queue = :queue

-- fragment: processing_jobs
_honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue

-- fragment: due_time
iif(run_at = :AWAITING_TURN,
    (SELECT jobs.run_at FROM _skein_limited_jobs AS jobs WHERE jobs.id = live.id), run_at)

-- name: count_scheduled(queue: text, now: int, exact_now: int)
--     -> one (due: int, later: int, held: int, suspended: int, oldest_due: int?, next_due: int?)
-- The limit keeps SQLite from working out a job's part again for each count.
SELECT count(*) FILTER (WHERE part = 'due') AS due,
    count(*) FILTER (WHERE part = 'later') AS later,
    count(*) FILTER (WHERE part = 'held') AS held,
    count(*) FILTER (WHERE part = 'suspended') AS suspended,
    min(time) FILTER (WHERE part = 'due') AS oldest_due,
    min(time) FILTER (WHERE part <> 'due' AND time <> :HELD_UNTIL AND time <= :MAX_INTEGER)
        AS next_due
FROM (SELECT {{part_of_scheduled}} AS part, {{due_time}} AS time FROM {{scheduled_jobs}} LIMIT -1);

-- name: count_part(queue: text, part: text, now: int, exact_now: int, limit: int)
--     -> one (count: int, skipped: int, earliest: int?)
-- Counts for a census. SQLite tests the part before it reads a row.
SELECT count(*) AS count, count(*) FILTER (WHERE is_skipped) AS skipped,
    iif(:part = 'pending' AND min(time) > :now, NULL, min(time)) AS earliest
FROM (
    SELECT run_at AS time, 0 AS is_skipped FROM {{pending_jobs}} AND :part = 'pending'
    UNION ALL
    SELECT {{due_time}}, 0 FROM {{scheduled_jobs}} AND :part = 'due' AND run_at <= :now
    UNION ALL
    SELECT run_at, {{is_suspended}}
    FROM {{scheduled_jobs}} AND :part = 'later' AND run_at > :now AND run_at < :HELD_UNTIL
    UNION ALL
    SELECT iif(run_at <= :MAX_INTEGER, run_at, NULL), {{is_suspended}}
    FROM {{scheduled_jobs}} AND :part = 'later' AND run_at > :HELD_UNTIL
    UNION ALL
    SELECT NULL, {{is_suspended}}
    FROM {{scheduled_jobs}} AND :part = 'held' AND run_at = :HELD_UNTIL
    UNION ALL
    SELECT NULL, 0 FROM {{holds_for_jobs}} AND queue = :queue AND :part = 'suspended'
    UNION ALL
    SELECT NULL, {{awaits_jobs}} OR NOT {{is_suspended}}
    FROM (SELECT id FROM _skein_jobs WHERE queue = :queue AND wakes_at > :now)
    CROSS JOIN _honker_live AS live USING (id)
    WHERE :part = 'suspended'
    UNION ALL
    SELECT NULL, 0 FROM {{processing_jobs}} AND :part = 'leased' AND claim_expires_at >= :now
    UNION ALL
    SELECT NULL, 0 FROM {{processing_jobs}} AND :part = 'leased' AND claim_expires_at IS NULL
    UNION ALL
    SELECT NULL, 0 FROM {{processing_jobs}} AND :part = 'lapsed' AND claim_expires_at < :now
    UNION ALL
    SELECT NULL, 0 FROM _skein_finished_jobs WHERE queue = :queue AND :part = 'finished'
    UNION ALL
    SELECT NULL, 0 FROM _honker_dead WHERE queue = :queue AND :part = 'dead'
    LIMIT :limit);

-- name: oldest_of_low_priorities(queue: text, now: int, limit: int) -> one int
WITH RECURSIVE levels (level) AS (
    SELECT (SELECT priority FROM {{pending_jobs}} ORDER BY priority LIMIT 1)
    UNION ALL
    SELECT (SELECT priority FROM {{pending_jobs}} AND priority > level ORDER BY priority LIMIT 1)
    FROM levels WHERE level IS NOT NULL LIMIT :limit
)
SELECT min((SELECT run_at FROM {{pending_jobs}} AND priority = level AND run_at <= :now
    ORDER BY run_at LIMIT 1)) FROM levels;

-- name: sample(first: int, last: int, now: int, exact_now: int) -> many (name: text, part: text)
SELECT queue AS name, {{part}} AS part FROM _honker_live AS live WHERE id BETWEEN :first AND :last;
