-- The statements of schedules. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's. Statements of waiters begin with the column `number`: 1 for an answer, 0 for a pause.

-- fragment: schedule_columns
s.name, s.version, s.queue, s.expression, s.payload, s.priority, s.expires_in, s.max_attempts,
    s.is_enabled, s.next_at, s.ends_at, s.runs_left, s.missed, s.grace, s.overlap, s.unique_key,
    s.is_unique_running, s.unique_period, s.on_conflict, s.limit_key, s.most, s.headers, s.last_job,
    s.last_job_at

-- fragment: written_columns
name, queue, expression, payload, priority, expires_in, max_attempts, is_enabled, next_at, ends_at,
    runs_left, missed, grace, overlap, unique_key, is_unique_running, unique_period, on_conflict,
    limit_key, most, headers

-- fragment: written_values
:name, :queue, :expression, :payload, :priority, :expires_in, :max_attempts, :is_enabled, :next_at,
    :ends_at, :runs_left, :missed, :grace, :overlap, :unique_key, :is_unique_running,
    :unique_period, :on_conflict, :limit_key, :slots, :headers

-- fragment: with_last_job
j.state = skein_processing() AND j.leased_until >= skein_now(:clock) AS is_last_job_running,
    e.outcome, e.result, e.last_error, e.died_at
FROM skein_schedules s
LEFT JOIN skein_shown_jobs j ON j.id = ANY (ARRAY[s.last_job])
LEFT JOIN LATERAL skein_find_end(:clock, s.last_job) e ON s.last_job IS NOT NULL

-- name: find(clock, name)
-- columns: name, version, queue, expression, payload, priority, expires_in, max_attempts,
--     is_enabled, next_at, ends_at, runs_left, missed, grace, overlap, unique_key,
--     is_unique_running, unique_period, on_conflict, limit_key, slots, headers, last_job,
--     last_job_at, is_last_job_running, outcome, result, last_error, died_at
SELECT {{schedule_columns}}, {{with_last_job}}
WHERE s.name = :name;

-- name: list(clock, after, queue, name_part, is_enabled, has_ended, limit)
-- Returns the columns of `find`. It includes all abbreviated names, since only the client gets the
-- full ones and can check them for `:name_part`.
SELECT {{schedule_columns}}, {{with_last_job}}
WHERE (:after::text IS NULL OR s.name > :after)
    AND (:queue::text IS NULL OR s.queue = :queue)
    AND (:name_part::text IS NULL OR strpos(s.name, :name_part) > 0
        OR strpos(s.name, '...sha256:') > 0)
    AND (:is_enabled::bool IS NULL OR s.is_enabled = :is_enabled)
    AND (:has_ended::bool IS NULL OR (s.next_at IS NULL) = :has_ended)
ORDER BY s.name LIMIT :limit;

-- name: next_due()
SELECT min(next_at) FROM skein_schedules WHERE is_enabled;

-- name: find_for_edit(clock, name)
-- columns: number, now, schedule
-- Always returns one row. The columns from `schedule` on are NULL if there is no such schedule.
SELECT 1::bigint, skein_now(:clock), {{schedule_columns}}
FROM (VALUES (1)) AS one LEFT JOIN skein_schedules s ON s.name = :name;

-- name: insert(name, queue, expression, payload, priority, expires_in, max_attempts, is_enabled,
--     next_at, ends_at, runs_left, missed, grace, overlap, unique_key, is_unique_running,
--     unique_period, on_conflict, limit_key, slots, headers)
-- Returns no row if another process has added the schedule since it was read.
INSERT INTO skein_schedules ({{written_columns}}) VALUES ({{written_values}})
ON CONFLICT DO NOTHING
RETURNING 1::bigint, skein_wake('schedules');

-- name: replace(name, queue, expression, payload, priority, expires_in, max_attempts, is_enabled,
--     next_at, ends_at, runs_left, missed, grace, overlap, unique_key, is_unique_running,
--     unique_period, on_conflict, limit_key, slots, headers, version)
-- Returns no row if another process has changed the schedule since it was read.
UPDATE skein_schedules SET (version, {{written_columns}}) = ROW(DEFAULT, {{written_values}})
WHERE name = :name AND version = :version
RETURNING 1::bigint, skein_wake('schedules');

-- name: remove(name)
DELETE FROM skein_schedules WHERE name = :name RETURNING skein_wake('schedules');

-- name: pause(name)
UPDATE skein_schedules SET version = DEFAULT, is_enabled = false
WHERE name = :name AND is_enabled RETURNING skein_wake('schedules');

-- name: resume(name)
UPDATE skein_schedules SET version = DEFAULT, is_enabled = true
WHERE name = :name AND NOT is_enabled RETURNING skein_wake('schedules');

-- name: find_due(clock, last_tick, refused_count)
-- columns: number, delay, now, schedule
-- Returns the schedules that are due, or else one row with the seconds until the next one is.
--
-- If the previous tick refused schedules as invalid, it ran at `:last_tick` and refused
-- `:refused_count` of them. While they are the only ones due by that time, they cause no new tick.
-- The concatenation in the ORDER BY keeps the plan from reading the whole primary key.
SELECT (s.name IS NOT NULL)::int::bigint, CASE WHEN s.name IS NULL THEN tick.due_at - tick.now END,
    floor(tick.now)::bigint, {{schedule_columns}}
FROM (
    SELECT coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8) AS now,
        CASE WHEN (SELECT count(*) FROM skein_schedules
                WHERE is_enabled AND next_at <= :last_tick::bigint) = :refused_count::bigint
            THEN (SELECT min(next_at) FROM skein_schedules
                WHERE is_enabled AND next_at > :last_tick)
            ELSE (SELECT min(next_at) FROM skein_schedules WHERE is_enabled) END AS due_at
) AS tick
LEFT JOIN skein_schedules s
    ON tick.due_at <= tick.now AND s.is_enabled AND s.next_at <= floor(tick.now)::bigint
ORDER BY s.name || '';

-- name: fire(clock, names, versions, job_counts, next_times, is_observed)
-- columns: number, queue, id, outcome, headers, payload
-- The rows of the function do not name their schedule, so it is called once for each.
SELECT f.*, CASE WHEN :is_observed::bool
    THEN (SELECT s.payload FROM skein_schedules s WHERE s.name = due.name) END
FROM unnest(:names::text[], :versions::bigint[], :job_counts::bigint[], :next_times::bigint[])
    AS due (name, version, job_count, next_time)
CROSS JOIN LATERAL skein_fire_schedules(:clock, ARRAY[due.name], ARRAY[due.version],
    ARRAY[due.job_count], ARRAY[due.next_time]) AS f;

-- name: run_now(clock, name, is_observed)
-- Returns the columns of `fire`.
SELECT 1::bigint, s.queue, e.id, e.outcome, s.headers,
    CASE WHEN :is_observed::bool THEN s.payload END
FROM (SELECT * FROM skein_schedules WHERE name = :name FOR UPDATE) AS s
CROSS JOIN LATERAL skein_enqueue_scheduled(:clock, s.name) AS e;
