-- Changes single jobs and whole queues on behalf of an operator. `:clock` is the user's time in
-- epoch seconds, or NULL for the server's. Most statements return a row only if they have changed
-- something. With `:is_observed`, a cancellation also returns the payload, which its statement
-- still sees.

-- fragment: cancelled_payload
CASE WHEN :is_observed::bool THEN (SELECT old.payload FROM skein_jobs old WHERE old.id = c.id) END
    AS payload

-- name: cancel(queues: text[], ids: int[], clock: real?, is_observed: bool)
--     -> one (number: int, payload: text?)
-- Of several requests for one job, the first one gets the row.
SELECT q.numbers[array_position(q.ids, c.id)] AS number, {{cancelled_payload}}
FROM (SELECT r.queue, array_agg(r.id ORDER BY r.number) AS ids,
        array_agg(r.number ORDER BY r.number) AS numbers
    FROM unnest(:queues::text[], :ids::bigint[]) WITH ORDINALITY AS r (queue, id, number)
    GROUP BY r.queue ORDER BY r.queue) AS q,
    _skein_cancel(q.queue, q.ids, _skein_instant(:clock)) AS c (id)
ORDER BY 1;

-- fragment: keeps_due_time
-- The due time of a job in a wait belongs to that wait.
num_nonnulls(:run_at::bigint, :delay::float8) > 0 AND NOT :starts_over::bool
    AND _skein_is_in_wait(s.id, s.now)

-- fragment: apply_change
-- Changes the job `s.id` at the time `s.now`.
CASE WHEN {{keeps_due_time}} THEN false
    ELSE _skein_change(:queue, s.id, floor(s.now)::bigint, :payload, :priority,
        due.run_at, due.due_at, :starts_over, :first_step) END

-- name: change(queue: text, id: int, clock: real?, payload: text?, priority: int?, run_at: int?,
--     delay: real?, starts_over: bool, first_step: text?) -> one bool
-- Always returns a row, which says whether the job could be changed. `:run_at` is in microseconds.
SELECT {{apply_change}}
FROM (SELECT :id::bigint AS id, now FROM _skein_instant(:clock) AS now) AS s,
    _skein_due_time(s.now, :delay, :run_at) AS due;

-- name: request_stop(queue: text, id: int, clock: real?) -> exists
UPDATE skein_jobs SET stopping_attempt = attempts
WHERE id = :id AND (queue = :queue AND state = _skein_processing()
    AND _skein_is_leased(id, attempts, leased_until, _skein_now(:clock))) IS TRUE
RETURNING 1;

-- name: pause(queue: text) -> exists
INSERT INTO skein_paused_queues (queue) VALUES (:queue) ON CONFLICT DO NOTHING RETURNING 1;

-- name: resume(queue: text) -> exists
DELETE FROM skein_paused_queues WHERE queue = :queue
RETURNING _skein_wake('queue ' || :queue);

-- name: last_job() -> one (time: int, id: int?)
-- Returns the upper bound of a bulk operation, as a time and an id.
SELECT 0 AS time, max(id) AS id FROM skein_jobs;

-- fragment: may_be_of_kind
-- As in `list.sql`.
(:kind::text IS NULL OR strpos(j.payload, '"' || :kind || '"') > 0
    OR j.payload ~ E'(d|0064)"\\s*:\\s*"[^"]*\\\\')

-- fragment: jobs_in_slice
-- The live jobs between two ids that match a filter, which is that of `list_live` in `list.sql`.
skein_shown_jobs j
WHERE j.queue = :queue AND j.state < _skein_finished()
    AND (:state::bigint IS NULL OR :state = CASE
        WHEN j.falls_due_at <= (SELECT _skein_exact_now(:clock)) THEN j.shown_when_due
        ELSE j.shown END)
    AND (:unique_key::text IS NULL OR j.unique_key = :unique_key)
    AND (:limit_key::text IS NULL OR j.limit_key = :limit_key)
    AND (:min_priority::bigint IS NULL OR j.priority >= :min_priority)
    AND (:created_before::bigint IS NULL OR j.created_at < :created_before)
    AND (:created_since::bigint IS NULL OR j.created_at >= :created_since)
    AND (:due_before::bigint IS NULL OR j.run_at < :due_before)
    AND (:payload_part::text IS NULL OR _skein_may_contain(j.payload, :payload_part))
    AND {{may_be_of_kind}} AND (:payloads::text[] IS NULL OR j.payload = ANY (:payloads))
    AND (:ids::bigint[] IS NULL OR j.id = ANY (:ids))
    AND (NOT :is_retrying::bool OR j.attempts - j.is_claimed::int > j.uncounted)
    AND j.id > :after_id::bigint AND j.id <= :last_id::bigint

-- name: find_candidates(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, created_since: int?, due_before: int?,
--     payload_part: text?, kind: text?, is_retrying: bool, payloads: text[]?, ids: int[]?,
--     after_id: int, last_id: int, limit: int, clock: real?) -> many (time: int, id: int,
--     payload: text, last_error: text?)
-- Returns the next jobs that may match, no more than a page of a list holds.
SELECT page.time, page.id, page.payload, NULL AS last_error FROM (
    SELECT job.*, sum(octet_length(job.payload))
        OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM (SELECT 0 AS time, j.id, j.payload FROM {{jobs_in_slice}}
        ORDER BY j.id LIMIT :limit) AS job
) AS page
WHERE coalesce(page.bytes_before, 0) < _skein_max_page_bytes();

-- name: cancel_slice(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, created_since: int?, due_before: int?,
--     payload_part: text?, kind: text?, is_retrying: bool, payloads: text[]?, ids: int[]?,
--     after_id: int, last_id: int, limit: int, clock: real?, is_observed: bool) -> many (id: int,
--     payload: text?)
-- Returns the cancelled jobs. The lock keeps them matching the filter until the commit.
SELECT c.id, {{cancelled_payload}} FROM _skein_cancel(:queue, ARRAY(
    SELECT j.id FROM {{jobs_in_slice}} ORDER BY j.id LIMIT :limit FOR UPDATE OF j),
    _skein_instant(:clock)) AS c (id);

-- name: change_slice(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, created_since: int?, due_before: int?,
--     payload_part: text?, kind: text?, is_retrying: bool, payloads: text[]?, ids: int[]?,
--     after_id: int, last_id: int, limit: int, clock: real?, payload: text?, priority: int?,
--     run_at: int?, delay: real?, starts_over: bool, first_step: text?) -> many (id: int,
--     is_changed: bool)
-- A worker that ends a job locks its concurrency key, and then the next job of that key. To avoid
-- a deadlock, this also locks the keys first; the count forces that order. It leaves out jobs with
-- a valid lease, which cannot be changed and whose heartbeats a lock would delay.
WITH keys AS MATERIALIZED (
    SELECT FROM skein_job_limits l WHERE l.queue = :queue AND l.key = ANY (ARRAY(
        SELECT j.limit_key FROM {{jobs_in_slice}}
            AND (j.state <> _skein_processing() OR j.leased_until < (SELECT _skein_now(:clock)))
        ORDER BY j.id LIMIT :limit))
    ORDER BY l.key COLLATE "default" FOR NO KEY UPDATE
), slice AS MATERIALIZED (
    SELECT j.id, j.limit_key FROM {{jobs_in_slice}}
        AND (j.state <> _skein_processing() OR j.leased_until < (SELECT _skein_now(:clock)))
        AND (SELECT count(*) FROM keys) >= 0
    ORDER BY j.id LIMIT :limit FOR UPDATE OF j
)
SELECT s.id, {{apply_change}} AS is_changed
FROM (SELECT id, now FROM slice, _skein_instant(:clock) AS now ORDER BY limit_key, id) AS s
CROSS JOIN LATERAL _skein_due_time(s.now, :delay, :run_at) AS due;

-- name: move_slice(queue: text, state: int?, unique_key: text?, limit_key: text?,
--     min_priority: int?, created_before: int?, created_since: int?, due_before: int?,
--     payload_part: text?, kind: text?, is_retrying: bool, payloads: text[]?, ids: int[]?,
--     after_id: int, last_id: int, limit: int, clock: real?, target: text, edits_jobs: bool,
--     payload: text?, priority: int?, run_at: int?, delay: real?, starts_over: bool,
--     first_step: text?) -> many (id: int, is_changed: bool)
-- Moves the jobs, and then applies the rest of the change. A job that would refuse that stays.
WITH slice AS MATERIALIZED (
    SELECT j.id FROM {{jobs_in_slice}} ORDER BY j.id LIMIT :limit
), moved AS MATERIALIZED (
    SELECT t.now, _skein_move_jobs(:queue, :target, ARRAY(
        SELECT s.id FROM (SELECT slice.id, t.now FROM slice) AS s
        WHERE NOT ({{keeps_due_time}}) AND (:first_step::text IS NULL OR EXISTS (
            SELECT FROM skein_steps step WHERE step.job_id = s.id AND step.name = :first_step))),
        t.now, octet_length(:payload::text)) AS ids
    FROM _skein_instant(:clock) AS t (now)
)
SELECT slice.id, CASE WHEN slice.id <> ALL (moved.ids) THEN false
    WHEN NOT :edits_jobs::bool THEN true
    ELSE _skein_change(:target, slice.id, floor(moved.now)::bigint, :payload, :priority,
        due.run_at, due.due_at, :starts_over, :first_step) END AS is_changed
FROM moved CROSS JOIN LATERAL _skein_due_time(moved.now, :delay, :run_at) AS due, slice;
