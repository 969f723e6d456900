-- The statements of schedules. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's. Statements of waiters begin with the column `number`: 1 for an answer, 0 for a pause.

-- row: schedule_row(name: text, version: int, queue: text, expression: text, payload: text,
--     priority: int, expires_in: int?, max_attempts: int, is_enabled: bool, next_at: int?,
--     ends_at: int?, runs_left: int?, missed: text, grace: int, overlap: text, unique_key: text?,
--     is_unique_running: bool, unique_period: int?, on_conflict: text, limit_key: text?,
--     slots: int, headers: text?, last_job: int?, last_job_at: int?,
--     is_last_job_running: bool, outcome: int?, result: text?, last_error: text?, died_at: int?)
-- A schedule with the state of its last job.

-- row: polled_row(number: int, pause: real?, now: int, is_found: bool, name: text, version: int,
--     queue: text, expression: text, payload: text, priority: int, expires_in: int?,
--     max_attempts: int, is_enabled: bool, next_at: int?, ends_at: int?, runs_left: int?,
--     missed: text, grace: int, overlap: text, unique_key: text?, is_unique_running: bool,
--     unique_period: int?, on_conflict: text, limit_key: text?, slots: int, headers: text?,
--     last_job: int?, last_job_at: int?)
-- The time and a schedule, as a waiter reads them. Unless `is_found`, the later columns are NULL.

-- row: run_row(number: int, queue: text, id: int, outcome: text, headers: text?, payload: text)

-- fragment: schedule_columns
s.name, s.version, s.queue, s.expression, s.payload, s.priority, s.expires_in, s.max_attempts,
    s.is_enabled, s.next_at, s.ends_at, s.runs_left, s.missed, s.grace, s.overlap, s.unique_key,
    s.is_unique_running, s.unique_period, s.on_conflict, s.limit_key, s.slot_count AS slots,
    s.headers, s.last_job, s.last_job_at

-- fragment: written_columns
name, queue, expression, payload, priority, expires_in, max_attempts, is_enabled, next_at, ends_at,
    runs_left, missed, grace, overlap, unique_key, is_unique_running, unique_period, on_conflict,
    limit_key, slot_count, headers

-- fragment: written_values
:name, :queue, :expression, :payload, :priority, :expires_in, :max_attempts, :is_enabled, :next_at,
    :ends_at, :runs_left, :missed, :grace, :overlap, :unique_key, :is_unique_running,
    :unique_period, :on_conflict, :limit_key, :slots, :headers

-- fragment: with_last_job
j.state = _skein_processing() AND j.leased_until >= _skein_now(:clock) AS is_last_job_running,
    e.outcome, e.result, e.last_error, e.died_at
FROM skein_schedules s
LEFT JOIN skein_shown_jobs j ON j.id = ANY (ARRAY[s.last_job])
LEFT JOIN LATERAL _skein_find_end(:clock, s.last_job) e ON s.last_job IS NOT NULL

-- name: find(clock: real?, name: text) -> one schedule_row
SELECT {{schedule_columns}}, {{with_last_job}}
WHERE s.name = :name;

-- name: list(clock: real?, after: text?, queue: text?, name_part: text?, is_enabled: bool?,
--     has_ended: bool?, limit: int?) -> many schedule_row
SELECT {{schedule_columns}}, {{with_last_job}}
WHERE (:after::text IS NULL OR s.name > :after)
    AND (:queue::text IS NULL OR s.queue = :queue)
    AND (:name_part::text IS NULL OR strpos(s.name, :name_part) > 0)
    AND (:is_enabled::bool IS NULL OR s.is_enabled = :is_enabled)
    AND (:has_ended::bool IS NULL OR (s.next_at IS NULL) = :has_ended)
ORDER BY s.name LIMIT :limit;

-- name: next_due() -> one int
SELECT min(next_at) FROM skein_schedules WHERE is_enabled;

-- name: find_for_edit(clock: real?, name: text) -> one polled_row
-- Always returns one row.
SELECT 1::bigint AS number, NULL::float8 AS pause, _skein_now(:clock) AS now,
    s.name IS NOT NULL AS is_found, {{schedule_columns}}
FROM (VALUES (1)) AS one LEFT JOIN skein_schedules s ON s.name = :name;

-- name: insert(name: text, queue: text, expression: text, payload: text, priority: int,
--     expires_in: int?, max_attempts: int, is_enabled: bool, next_at: int?, ends_at: int?,
--     runs_left: int?, missed: text, grace: int, overlap: text, unique_key: text?,
--     is_unique_running: bool, unique_period: int?, on_conflict: text, limit_key: text?,
--     slots: int, headers: text?) -> exists
-- Returns no row if another process has added the schedule since it was read.
INSERT INTO skein_schedules ({{written_columns}}) VALUES ({{written_values}})
ON CONFLICT DO NOTHING
RETURNING 1::bigint, _skein_wake('schedules');

-- name: replace(name: text, queue: text, expression: text, payload: text, priority: int,
--     expires_in: int?, max_attempts: int, is_enabled: bool, next_at: int?, ends_at: int?,
--     runs_left: int?, missed: text, grace: int, overlap: text, unique_key: text?,
--     is_unique_running: bool, unique_period: int?, on_conflict: text, limit_key: text?,
--     slots: int, headers: text?, version: int) -> exists
-- Returns no row if another process has changed the schedule since it was read.
UPDATE skein_schedules SET (version, {{written_columns}}) = ROW(DEFAULT, {{written_values}})
WHERE name = :name AND version = :version
RETURNING 1::bigint, _skein_wake('schedules');

-- name: remove(name: text) -> exists
DELETE FROM skein_schedules WHERE name = :name RETURNING _skein_wake('schedules');

-- name: pause(name: text) -> exists
UPDATE skein_schedules SET version = DEFAULT, is_enabled = false
WHERE name = :name AND is_enabled RETURNING _skein_wake('schedules');

-- name: resume(name: text, clock: real?) -> exists
SELECT 1 WHERE _skein_resume_schedule(:name, _skein_now(:clock));

-- name: find_due(clock: real?, last_tick: int?, refused_count: int?) -> many polled_row
-- Returns the schedules that are due, or else one row with the seconds until the next one is.
--
-- If the previous tick left invalid or waiting schedules due, it ran at `:last_tick` and left
-- `:refused_count` of them. While they are the only ones due by that time, they cause no new tick.
--
-- The schedules of bounded queues come last, the most overdue first, so that one of them cannot
-- take all the room.
SELECT (s.name IS NOT NULL)::int::bigint AS number,
    CASE WHEN s.name IS NULL THEN tick.due_at - tick.now END AS pause,
    floor(tick.now)::bigint AS now, s.name IS NOT NULL AS is_found, {{schedule_columns}}
FROM (
    SELECT coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8) AS now,
        CASE WHEN (SELECT count(*) FROM skein_schedules
                WHERE is_enabled AND next_at <= :last_tick::bigint) = :refused_count::bigint
            THEN (SELECT min(next_at) FROM skein_schedules
                WHERE is_enabled AND next_at > :last_tick)
            ELSE (SELECT min(next_at) FROM skein_schedules WHERE is_enabled) END AS due_at
) AS tick
LEFT JOIN LATERAL (
    SELECT * FROM skein_schedules
    WHERE tick.due_at <= tick.now AND is_enabled AND next_at <= floor(tick.now)::bigint
) AS s ON true
ORDER BY (SELECT s.next_at FROM skein_capacities c WHERE c.queue = s.queue) NULLS FIRST, s.name;

-- name: fire(clock: real?, names: text[], versions: int[], occurrences: text[],
--     resume_times: text[], next_times: int[], is_observed: bool) -> many run_row
-- Each element of `:occurrences` and `:resume_times` lists the times of one schedule, separated by
-- commas.
SELECT 1::bigint AS number, f.*, CASE WHEN :is_observed::bool
    THEN (SELECT s.payload FROM skein_schedules s WHERE s.name = due.name) END AS payload
FROM unnest(:names::text[], :versions::bigint[], :occurrences::text[], :resume_times::text[],
    :next_times::bigint[]) AS due (name, version, occurrences, resume_times, next_time)
CROSS JOIN LATERAL _skein_fire_schedule(:clock, due.name, due.version,
    string_to_array(due.occurrences, ',')::bigint[],
    string_to_array(due.resume_times, ',')::bigint[], due.next_time) AS f;

-- name: run_now(clock: real?, name: text, is_observed: bool) -> many run_row
SELECT 1::bigint AS number, s.queue, e.id, e.outcome,
    _skein_with_occurrence(s.headers, s.now) AS headers,
    CASE WHEN :is_observed::bool THEN s.payload END AS payload
FROM (SELECT *, _skein_now(:clock) AS now FROM skein_schedules WHERE name = :name FOR UPDATE) AS s
CROSS JOIN LATERAL _skein_enqueue_scheduled(:clock, s.name, s.now) AS e;
