-- Reads schedules from both tables: the shared `_honker_scheduler_tasks` and our own
-- `_skein_schedules`. If another program has written a name into both, ours comes first. Times are
-- epoch seconds.

-- row: stored_row(rowid: int, name: text, queue: text, expression: text, payload: text,
--     priority: int, expires_in: int?, max_attempts: int, is_enabled: bool, next_fire_at: int?,
--     is_own: bool, ends_at: int?, runs_left: int?, missed: text, grace: int, overlap: text,
--     last_job: int?)

-- name: find(name: text) -> many stored_row
SELECT {{own_columns}} FROM _skein_schedules WHERE name = :name
UNION ALL
SELECT {{shared_columns}} FROM _honker_scheduler_tasks WHERE name = :name;

-- name: list() -> many stored_row
SELECT {{own_columns}} FROM _skein_schedules
UNION ALL
SELECT {{shared_columns}} FROM _honker_scheduler_tasks
ORDER BY name;

-- name: list_from(first: text, excluded: text?) -> many stored_row
-- The comparison with x'' skips names that are BLOBs.
SELECT {{own_columns}} FROM _skein_schedules
WHERE name >= :first AND name < x'' AND name IS NOT :excluded
UNION ALL
SELECT {{shared_columns}} FROM _honker_scheduler_tasks
WHERE name >= :first AND name < x'' AND name IS NOT :excluded
ORDER BY name;

-- name: list_due(now: int) -> many stored_row
SELECT {{shared_columns}} FROM _honker_scheduler_tasks WHERE next_fire_at <= :now AND enabled
UNION ALL
SELECT {{own_columns}} FROM _skein_schedules WHERE next_fire_at <= :now AND enabled;

-- name: count_due(now: int) -> one int
SELECT (SELECT count(*) FROM _honker_scheduler_tasks WHERE enabled AND next_fire_at <= :now)
    + (SELECT count(*) FROM _skein_schedules WHERE enabled AND next_fire_at <= :now);

-- name: soonest() -> one int
-- The next occurrence of any enabled schedule, rounded up to a second. The shared table comes last,
-- so that SQLite names it in the error if both are missing.
SELECT CAST(min(due) AS INTEGER) + (min(due) > CAST(min(due) AS INTEGER)) FROM (
    SELECT min(next_fire_at) AS due FROM _skein_schedules WHERE enabled AND {{ever_fires}}
    UNION ALL
    SELECT min(next_fire_at) FROM _honker_scheduler_tasks WHERE enabled AND {{ever_fires}});

-- name: soonest_after(time: int) -> one int
SELECT CAST(min(due) AS INTEGER) + (min(due) > CAST(min(due) AS INTEGER)) FROM (
    SELECT min(next_fire_at) AS due FROM _honker_scheduler_tasks
    WHERE enabled AND {{ever_fires}} AND next_fire_at > :time
    UNION ALL
    SELECT min(next_fire_at) FROM _skein_schedules
    WHERE enabled AND {{ever_fires}} AND next_fire_at > :time);

-- fragment: ever_fires
-- Another program may have stored a text or a huge number. SQLite sorts texts after all numbers.
next_fire_at <= :MAX_INTEGER

-- fragment: common_columns
-- Another program may have stored a fraction in `next_fire_at`, which is rounded up.
rowid, name, queue, cron_expr AS expression, payload, priority, expires_s AS expires_in,
    max_attempts, enabled AS is_enabled,
    iif({{ever_fires}},
        CAST(next_fire_at AS INTEGER) + (next_fire_at > CAST(next_fire_at AS INTEGER)), NULL)
        AS next_fire_at

-- fragment: own_columns
{{common_columns}},
    1 AS is_own, ends_at, runs_left, missed, grace_s AS grace, overlap, last_job

-- fragment: shared_columns
{{common_columns}},
    0 AS is_own, NULL AS ends_at, NULL AS runs_left, NULL AS missed, 60 AS grace, NULL AS overlap,
    NULL AS last_job
