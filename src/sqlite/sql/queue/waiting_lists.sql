-- The waiting lists of throttled jobs; see tables/holds.sql. :time is in epoch microseconds.

-- fragment: jobs_of_list
_skein_jobs INDEXED BY _skein_jobs_on_hold
WHERE queue = :queue AND is_on_hold AND hold_reason = 'rate_limit' AND hold_subject = :list

-- The clock has been set back since the list got its time. Such a list is due. A small difference
-- may come from a reader whose snapshot is newer than its time, and means nothing.
-- fragment: is_from_the_future
set_at > :time + 1000000

-- ---- Joining a list ----------------------------------------------------------------------------

-- name: find_standing(queue: text, list: text, id: int, attempt: int?)
--     -> one (is_released: bool, has_list: bool)
SELECT
    EXISTS (
        SELECT 1 FROM _skein_jobs
        WHERE id = :id AND hold_reason = 'rate_limit' AND hold_attempt + 1 = :attempt)
        AS is_released,
    EXISTS (SELECT 1 FROM _skein_waiting_lists WHERE queue = :queue AND name = :list) AS has_list;

-- name: open_list(queue: text, list: text, limit_name: text, spacing: int, batch: int, slack: int,
--     time: int, until_permit: int?)
INSERT INTO _skein_waiting_lists (queue, name, limit_name, spacing, batch, slack, release_at,
    set_at)
VALUES (:queue, :list, :limit_name, :spacing, :batch, :slack, :time + coalesce(:until_permit, 0),
    :time)
ON CONFLICT (queue, name) DO UPDATE
SET limit_name = excluded.limit_name, spacing = excluded.spacing, batch = excluded.batch,
    slack = excluded.slack, release_at = excluded.release_at, set_at = excluded.set_at
WHERE :until_permit IS NOT NULL;

-- name: add_job(queue: text, list: text, id: int, time: int)
-- A place is never below the current time, so a new job also goes behind released ones that may
-- return. The job has fallen due, which a full disk or another program may not have recorded.
INSERT INTO _skein_jobs (id, queue, is_on_hold, hold_reason, hold_subject, hold_place, hold_run_at,
    hold_attempt, due_run_at)
SELECT id, :queue, 1, 'rate_limit', :list,
    max(:time, coalesce((SELECT max(hold_place) + 1 FROM {{jobs_of_list}}), :time)),
    run_at, attempts, run_at
FROM _honker_live WHERE id = :id
ON CONFLICT (id) DO UPDATE
SET hold_place = iif(
        hold_reason = 'rate_limit' AND hold_subject = :list
            AND hold_attempt + 1 = excluded.hold_attempt,
        hold_place, excluded.hold_place),
    queue = :queue, is_on_hold = 1, hold_reason = 'rate_limit', hold_subject = :list,
    hold_run_at = excluded.hold_run_at, hold_attempt = excluded.hold_attempt,
    due_run_at = excluded.due_run_at, due_at = NULL;

-- ---- Serving the lists -------------------------------------------------------------------------

-- name: find_due_list(queue: text, time: int)
--     -> one (name: text, spacing: int, batch: int, slack: int, release_at: int)
SELECT * FROM (
    SELECT name, spacing, batch, slack, release_at
    FROM _skein_waiting_lists INDEXED BY _skein_waiting_lists_due
    WHERE queue = :queue AND release_at <= :time ORDER BY release_at LIMIT 1)
UNION ALL
SELECT name, spacing, batch, slack, release_at
FROM _skein_waiting_lists INDEXED BY _skein_waiting_lists_set
WHERE queue = :queue AND {{is_from_the_future}}
LIMIT 1;

-- name: release_jobs(queue: text, list: text, limit: int)
-- Restores each job's original run_at, which keeps the job due after the clock is set back; see
-- tables/side_rows.sql.
UPDATE _honker_live
SET state = 'pending', run_at = (SELECT hold_run_at FROM _skein_jobs WHERE id = _honker_live.id)
WHERE id IN (SELECT id FROM {{jobs_of_list}} ORDER BY hold_place, id LIMIT :limit);

-- name: set_time(queue: text, list: text, release_at: int, time: int)
UPDATE _skein_waiting_lists SET release_at = :release_at, set_at = :time
WHERE queue = :queue AND name = :list;

-- name: remove_list(queue: text, list: text)
DELETE FROM _skein_waiting_lists WHERE queue = :queue AND name = :list;

-- name: next_release(queue: text, time: int) -> one int
SELECT iif(
    EXISTS (
        SELECT 1 FROM _skein_waiting_lists INDEXED BY _skein_waiting_lists_set
        WHERE queue = :queue AND {{is_from_the_future}}),
    :time, release_at)
FROM _skein_waiting_lists INDEXED BY _skein_waiting_lists_due
WHERE queue = :queue ORDER BY release_at LIMIT 1;

-- name: speed_up(queue: text, limit_name: text, spacing: int, batch: int, slack: int, time: int,
--     limit: int)
UPDATE _skein_waiting_lists
SET spacing = :spacing, batch = :batch, slack = :slack, release_at = :time, set_at = :time
WHERE queue = :queue AND name IN (
    SELECT name FROM _skein_waiting_lists INDEXED BY _skein_waiting_lists_by_rate
    WHERE queue = :queue AND limit_name = :limit_name AND spacing / batch > :spacing / :batch
    LIMIT :limit);
