-- The steps, dependencies and signals of jobs. `:clock` is the user's time in epoch seconds, or
-- NULL for the server's. The files `steps.sql` and `signals.sql` in `functions/queues` describe the
-- calls.

-- name: save_steps(clock: real?, ids: int[], workers: text[], attempts: int[], numbers: int[],
--     kinds: text[], names: text[], new_values: text[], durations: int[], errors: text[],
--     are_repeated: bool[], parent_numbers: int[], child_ids: int[], are_created: bool[],
--     follows: int[]) -> exists
SELECT * FROM _skein_save_steps(:clock, :ids, :workers, :attempts, :numbers, :kinds, :names,
    :new_values, :durations, :errors, :are_repeated, :parent_numbers, :child_ids, :are_created,
    :follows);

-- name: poll_wait(clock: real?, id: int, worker: text, attempt: int?, number: int, kind: text,
--     name: text, limit: int?, follows: int?)
--     -> one (has_ended: bool, value: text?, time_left: int?)
SELECT * FROM _skein_poll_wait(:clock, :id, :worker, :attempt, :number, :kind, :name, :limit,
    :follows);

-- name: await_jobs(clock: real?, id: int, worker: text, attempt: int?, number: int, name: text,
--     limit: int?, ids: int[], follows: int?)
--     -> many (is_over: bool, unknown_id: int?, time_left: int?, outcome: int?, result: text?,
--     last_error: text?, died_at: int?)
SELECT * FROM _skein_await_jobs(:clock, :id, :worker, :attempt, :number, :name, :limit, :ids,
    :follows);

-- name: reopen_wait(id: int, worker: text, attempt: int?, number: int) -> one bool
SELECT _skein_reopen_wait(:id, :worker, :attempt, :number);

-- name: note_bypassed(id: int, worker: text, attempt: int?, number: int, reached: text) -> one bool
UPDATE skein_steps SET bypassed_attempt = :attempt, reached_instead = :reached
WHERE job_id = :id AND number = :number
    AND (SELECT _skein_lock_for_step(:id, :worker, :attempt)) IS NOT NULL
RETURNING true;

-- name: end_wait(clock: real?, id: int) -> one bool
SELECT _skein_end_wait(:clock, :id);

-- name: descendants(ids: int[]) -> many (id: int, queue: text)
SELECT j.id, j.queue FROM skein_jobs j WHERE j.id = ANY (ARRAY(
    SELECT c.id FROM skein_children c WHERE c.parent_id = ANY (:ids::bigint[])
    UNION SELECT c.id FROM skein_children c WHERE c.root_id = ANY (:ids)))
ORDER BY j.id;

-- name: stakes(ids: int[]) -> many (id: int, is_live: bool, steps: int, dependent: int?)
SELECT j.id, j.state < _skein_finished() AS is_live,
    (SELECT count(*) FROM skein_steps s WHERE s.job_id = j.id) AS steps, d.job_id AS dependent
FROM skein_jobs j LEFT JOIN LATERAL (SELECT job_id FROM skein_dependencies
    WHERE dependency_id + 0 = j.id AND is_required OFFSET 0) AS d ON true
WHERE j.id = ANY (:ids::bigint[]) AND j.state <> _skein_finished()
ORDER BY j.id;

-- name: find_signal(clock: real?, name: text) -> one text
SELECT value FROM skein_signals
WHERE name = :name AND NOT _skein_has_expired(expires_at, _skein_now(:clock));

-- name: send_signal(clock: real?, name: text, value: text, ttl: int) -> one bool
SELECT _skein_send_signal(:clock, :name, :value, :ttl);

-- name: send_signals(clock: real?, names: text[], new_values: text[], ttls: int[]) -> exists
SELECT * FROM _skein_send_signals(:clock, :names, :new_values, :ttls);

-- name: replace_signal(clock: real?, name: text, value: text, ttl: int) -> one bool
SELECT _skein_replace_signal(:clock, :name, :value, :ttl);

-- name: deliver_signals(clock: real?) -> one bool
-- Returns whether there is more to do.
SELECT has_more FROM _skein_deliver_signals(NULL, :clock, true);

-- name: prune_signals(clock: real?, max_count: int) -> one int
SELECT _skein_remove_expired_signals(_skein_now(:clock), :max_count);

-- fragment: is_suspended
-- Whether the job `j` is suspended in the step `s`.
(s.suspended_attempt = j.attempts AND j.state < _skein_finished()) IS TRUE

-- fragment: is_live
-- Whether the dependency `d` is live.
NOT EXISTS (SELECT FROM skein_dependency_ends e
    WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id OFFSET 0)

-- row: workflow_row(part: text, number: int, kind: text, name: text, began_at: int, ended_at: int?,
--     deadline: int?, value: text?, is_awaited: bool, is_child: bool, outcome: int?,
--     dependency_count: int, awaited_count: int, error: text?, reached_instead: text?)
-- `part` says what the row describes. `number` is that of a step, or else the id of the other job.

-- fragment: select_steps
SELECT 'step' AS part, s.number, s.kind, s.name, s.began_at, s.ended_at, s.deadline, s.value,
    EXISTS (SELECT FROM skein_jobs j WHERE j.id = :id AND {{is_suspended}} OFFSET 0) AS is_awaited,
    false AS is_child, NULL::bigint AS outcome, 0::bigint AS dependency_count,
    0::bigint AS awaited_count, s.error,
    (SELECT s.reached_instead FROM skein_jobs j
        WHERE j.id = :id AND (j.attempts = s.bypassed_attempt) IS TRUE) AS reached_instead
FROM skein_steps s WHERE s.job_id = :id ORDER BY s.number

-- name: load(ids: int[], workers: text[], attempts: int[])
--     -> many (fence_number: index, priority: int, has_step: bool, number: int, kind: text,
--     name: text, began_at: int, ended_at: int?, deadline: int?, value: text?, error: text?,
--     follows: int?)
-- Returns at least one row for each fence that holds.
SELECT f.fence_number, j.priority, s.number IS NOT NULL AS has_step, s.number, s.kind, s.name,
    s.began_at, s.ended_at, s.deadline, s.value, s.error, s.follows
FROM unnest(:ids::bigint[], :workers::text[], :attempts::bigint[]) WITH ORDINALITY
    AS f (id, worker, attempt, fence_number)
CROSS JOIN LATERAL (SELECT priority FROM skein_jobs
    WHERE id = f.id AND (worker = f.worker AND attempts = f.attempt
        AND state IN (_skein_pending(), _skein_processing())) IS TRUE OFFSET 0) AS j
LEFT JOIN LATERAL (SELECT * FROM skein_steps WHERE job_id = f.id OFFSET 0) AS s ON true
ORDER BY f.fence_number, s.number;

-- name: find(id: int, limit: int) -> many workflow_row
-- One statement reads all parts, so that they belong to the same moment.
WITH dependencies AS (
    SELECT d.dependency_id, d.is_child, d.is_awaited, (SELECT e.outcome FROM skein_dependency_ends e
        WHERE e.job_id = d.job_id AND e.dependency_id = d.dependency_id) AS outcome
    FROM skein_dependencies d WHERE d.job_id = :id::bigint
), dependents AS (
    SELECT d.job_id FROM skein_dependencies d WHERE d.dependency_id + 0 = :id::bigint
), parent AS (
    SELECT c.parent_id AS id FROM skein_children c WHERE c.id = :id::bigint
)
({{select_steps}})
UNION ALL
(SELECT 'dependency', dependency_id, NULL, NULL, NULL, NULL, NULL, NULL, is_awaited
    AND outcome IS NULL,
    is_child, outcome, count(*) OVER (),
    count(*) FILTER (WHERE is_awaited AND outcome IS NULL) OVER (), NULL, NULL
FROM dependencies ORDER BY is_awaited AND outcome IS NULL DESC, dependency_id LIMIT :limit)
UNION ALL
(SELECT 'parent', id, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
    NULL
FROM parent)
UNION ALL
(SELECT 'dependent', job_id, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
    NULL, NULL
FROM dependents WHERE job_id IS DISTINCT FROM (SELECT id FROM parent) ORDER BY job_id LIMIT :limit);

-- name: out_of_order(limit: int) -> many (queue: text, count: int, first_job: int)
SELECT queue COLLATE "C" AS queue, count(*) AS count, min(id) AS first_job
FROM (SELECT j.queue, j.id FROM skein_steps s CROSS JOIN LATERAL (
        SELECT j.id, j.queue FROM skein_jobs j
        WHERE j.id = s.job_id AND (j.attempts = s.bypassed_attempt) IS TRUE OFFSET 0) AS j
    WHERE (s.bypassed_attempt IS NOT NULL) IS TRUE LIMIT :limit::bigint) AS given_back
GROUP BY 1 ORDER BY 1;

-- name: waits(limit: int)
--     -> many (queue: text, kind: text, count: int, id: int, since: int, signal: text,
--     awaited_job: int, is_partial: bool, has_deadline: bool)
-- Returns the job of each queue and kind that has waited longest. A held job whose dependencies
-- have all ended is left out, since the next claim releases it. It reads at most `:limit` waits for
-- signals and as many for jobs with a deadline, and the queues share as many held jobs.
WITH RECURSIVE names (name) AS (
    (SELECT queue COLLATE "C" FROM skein_jobs WHERE state = _skein_waiting() ORDER BY 1 LIMIT 1)
    UNION ALL
    SELECT (SELECT queue COLLATE "C" FROM skein_jobs
        WHERE state = _skein_waiting() AND queue COLLATE "C" > name
        ORDER BY 1 LIMIT 1)
    FROM names WHERE name IS NOT NULL
), share (size) AS (
    SELECT :limit::bigint / greatest(count(name), 1) + 1 FROM names
), held AS (
    SELECT j.*, count(*) OVER (PARTITION BY name) = size AS is_partial FROM share, names, LATERAL (
        SELECT id, queue, state, attempts, created_at FROM skein_jobs
        WHERE queue COLLATE "C" = name AND state = _skein_waiting() AND hold_reason = 'other_jobs'
        ORDER BY hold_subject, hold_place, id LIMIT size) AS j
    UNION ALL
    SELECT j.*, s.is_partial FROM (SELECT *, count(*) OVER () = :limit AS is_partial FROM (
            SELECT job_id, suspended_attempt FROM skein_steps
            WHERE (kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL) IS TRUE
            ORDER BY began_at LIMIT :limit) AS oldest) AS s,
        LATERAL (SELECT id, queue, state, attempts, created_at FROM skein_jobs j
            WHERE j.id = s.job_id AND {{is_suspended}} OFFSET 0) AS j
), signals AS (
    SELECT job_id, kind, name, began_at, deadline, suspended_attempt FROM skein_steps
    WHERE (kind = 'signal' AND ended_at IS NULL) IS TRUE ORDER BY name LIMIT :limit::bigint
)
SELECT DISTINCT ON (w.queue COLLATE "C", w.kind = 'jobs')
    w.queue, w.kind, count(*) OVER (PARTITION BY w.queue, w.kind) AS count, w.id, w.since, w.signal,
    w.awaited_job, bool_or(w.is_partial) OVER (PARTITION BY w.queue, w.kind) AS is_partial,
    w.has_deadline
FROM (
    SELECT j.queue, s.kind, j.id, s.began_at AS since, s.name AS signal,
        NULL::bigint AS awaited_job, (SELECT count(*) FROM signals) = :limit AS is_partial,
        s.deadline IS NOT NULL AS has_deadline
    FROM signals s CROSS JOIN LATERAL (
        SELECT j.id, j.queue FROM skein_jobs j
        WHERE j.id = s.job_id AND {{is_suspended}} OFFSET 0) AS j
    UNION ALL
    SELECT j.queue, 'jobs', j.id,
        coalesce((SELECT min(s.began_at) FROM skein_steps s
            WHERE s.job_id = j.id AND {{is_suspended}}),
            j.created_at * 1000000),
        NULL, awaited.dependency_id, j.is_partial, j.state <> _skein_waiting()
    FROM held j CROSS JOIN LATERAL (
        SELECT d.dependency_id FROM skein_dependencies d
        WHERE d.job_id = j.id AND d.is_awaited AND {{is_live}}
        ORDER BY d.dependency_id LIMIT 1) AS awaited
) AS w
ORDER BY w.queue COLLATE "C", w.kind = 'jobs', w.has_deadline, w.since, w.id;
