-- The side rows of jobs: what the shared format does not record about a live job or a dead letter.
-- A job without any such fact has no row. The triggers below let the rows follow their job into the
-- dead letters and back, and remove them with it, whichever program moves or deletes the job.
--
-- A live job and a dead letter can have the same id, because other programs requeue dead jobs
-- without removing them. The two share their rows until the dead letter is renumbered.

-- The small facts. queue is a copy for the indexes.
--
-- uncounted is the number of claims that do not count as attempts, and lapses that of the attempts
-- whose lease has lapsed; see core/attempts.hpp. parent_id and root_id are set if another job has
-- created this one, and outlive those jobs. has_begun says whether the job has a step.
--
-- stopping_attempt is the claim whose worker was asked to stop. earlier_unique_key is a key that a
-- newer job has taken, and is_unique_running then belongs to it; see job_keys.sql. holds.sql
-- explains the hold, and steps.sql wakes_at.
--
-- due_at is the exact time of a scheduled job, in epoch microseconds. It counts only while
-- due_run_at is the job's run_at, or the one that a hold has put aside, because other programs
-- change jobs without this table. A due_run_at without due_at says that the job has fallen due, or
-- was given back without a delay: it is then due whatever the clock says. So is a pending job whose
-- run_at equals its created_at, which therefore needs no row.
CREATE TABLE IF NOT EXISTS _skein_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    uncounted INTEGER NOT NULL DEFAULT 0,
    lapses INTEGER NOT NULL DEFAULT 0,
    has_begun INTEGER NOT NULL DEFAULT 0,
    parent_id INTEGER,
    root_id INTEGER,
    progress REAL,
    progress_text TEXT,
    -- Only while the job is live
    due_run_at INTEGER,
    due_at INTEGER,
    wakes_at INTEGER,
    stopping_attempt INTEGER,
    earlier_unique_key TEXT,
    is_on_hold INTEGER NOT NULL DEFAULT 0,
    hold_reason TEXT,
    hold_subject TEXT,
    hold_place INTEGER,
    hold_run_at INTEGER,
    hold_attempt INTEGER,
    -- The keys with which the job died, for a redrive
    unique_key TEXT,
    is_unique_running INTEGER NOT NULL DEFAULT 0,
    limit_key TEXT,
    requested_limit INTEGER,
    -- Whether it is the notice of another job's death
    is_notice INTEGER NOT NULL DEFAULT 0
);

-- Every index slows down each new side row, even if the row does not belong in it.
CREATE INDEX IF NOT EXISTS _skein_jobs_by_due_time
ON _skein_jobs (queue, due_at) WHERE due_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_jobs_by_parent
ON _skein_jobs (parent_id) WHERE parent_id IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_jobs_by_root
ON _skein_jobs (root_id) WHERE root_id <> parent_id;

CREATE INDEX IF NOT EXISTS _skein_jobs_by_earlier_key
ON _skein_jobs (queue, earlier_unique_key) WHERE earlier_unique_key IS NOT NULL AND NOT has_begun;

CREATE INDEX IF NOT EXISTS _skein_jobs_by_wake_time
ON _skein_jobs (queue, wakes_at) WHERE wakes_at IS NOT NULL;

CREATE INDEX IF NOT EXISTS _skein_jobs_on_hold
ON _skein_jobs (queue, hold_reason, hold_subject, hold_place) WHERE is_on_hold;

CREATE INDEX IF NOT EXISTS _skein_jobs_throttled
ON _skein_jobs (queue, hold_run_at) WHERE is_on_hold AND hold_reason = 'rate_limit';

-- Lists the jobs that may be suspended, by id.
CREATE INDEX IF NOT EXISTS _skein_jobs_in_waits
ON _skein_jobs (queue) WHERE wakes_at IS NOT NULL OR (is_on_hold AND hold_reason <> 'rate_limit');

-- The facts that can be large. SQLite rewrites a whole row to change a column, so they are apart.
--
-- headers is a JSON object of strings. errors is a JSON array, oldest first, of objects with the
-- members attempt, at (epoch seconds) and text.
--
-- A dead letter with an origin_transport, a prefix in lower case, was a message, and a redrive
-- publishes that again. origin_priority and origin_routing_key are those that its group had.
-- origin_payload is NULL if it equals the payload of the dead letter, which is always JSON.
CREATE TABLE IF NOT EXISTS _skein_job_contents (
    id INTEGER PRIMARY KEY,
    headers TEXT,
    errors TEXT,
    checkpoint TEXT,
    -- The message behind a dead letter
    origin_transport TEXT,
    origin_group TEXT,
    origin_priority INTEGER,
    origin_routing_key TEXT,
    origin_payload TEXT,
    origin_headers TEXT
);

-- ---- Following the job -------------------------------------------------------------------------

-- A job that is given back has its max_attempts raised, unless that is the largest integer.
CREATE TRIGGER IF NOT EXISTS _skein_count_uncounted_claim
AFTER UPDATE OF max_attempts ON _honker_live
WHEN OLD.state = 'processing' AND NEW.state <> 'processing'
    AND NEW.max_attempts = min(OLD.max_attempts, 9223372036854775807 /* MAX_INTEGER */ - 1) + 1
BEGIN
    INSERT INTO _skein_jobs (id, queue, uncounted) VALUES (NEW.id, NEW.queue, 1)
    ON CONFLICT (id) DO UPDATE SET uncounted = uncounted + 1;
END;

-- A job has died. If a program deletes the job before it writes the dead letter, that looks like
-- any other end, and the rows are gone by now.
CREATE TRIGGER IF NOT EXISTS _skein_bury_job
AFTER INSERT ON _honker_dead
BEGIN
    -- A dead letter shows the real due time of a job that was held, or awaited its turn.
    UPDATE _honker_dead SET run_at = coalesce(
        (SELECT hold_run_at FROM _skein_jobs WHERE id = NEW.id AND is_on_hold),
        (SELECT run_at FROM _skein_limited_jobs
            WHERE id = NEW.id AND (slot_state = 2 /* SLOT_BLOCKED */ OR turn IS NOT NULL)),
        (SELECT run_at FROM _skein_paused_jobs WHERE id = NEW.id),
        run_at)
    WHERE id = NEW.id
        AND NEW.run_at IN (253402300797 /* HELD_UNTIL */, -62135596801 /* AWAITING_TURN */);

    INSERT INTO _skein_jobs (id, queue) SELECT NEW.id, NEW.queue
    WHERE EXISTS (SELECT 1 FROM _skein_job_keys WHERE id = NEW.id)
        OR EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id)
    ON CONFLICT (id) DO NOTHING;

    UPDATE _skein_jobs SET
        unique_key = coalesce(
            (SELECT key FROM _skein_job_keys WHERE id = NEW.id), earlier_unique_key),
        is_unique_running = coalesce(
            (SELECT is_unique_running FROM _skein_job_keys WHERE id = NEW.id),
            earlier_unique_key IS NOT NULL AND is_unique_running),
        (limit_key, requested_limit) = (
            SELECT key, coalesce(requested_limit, slot_count)
            FROM _skein_limited_jobs JOIN _skein_concurrency_keys USING (queue, key)
            WHERE id = NEW.id)
    WHERE id = NEW.id;

    -- Another program may have requeued the dead letter of a message as a job.
    UPDATE _skein_job_contents SET origin_transport = NULL, origin_group = NULL,
        origin_priority = NULL, origin_routing_key = NULL, origin_payload = NULL,
        origin_headers = NULL
    WHERE id = NEW.id AND origin_transport IS NOT NULL;
END;

-- A job has ended. Its rows stay if it has a dead letter.
CREATE TRIGGER IF NOT EXISTS _skein_end_job
AFTER DELETE ON _honker_live
WHEN OLD.id IN (SELECT id FROM _skein_jobs) OR OLD.id IN (SELECT id FROM _skein_job_contents)
    OR OLD.id IN (SELECT id FROM _skein_job_keys)
BEGIN
    DELETE FROM _skein_job_keys WHERE id = OLD.id AND ends_at IS NULL;

    DELETE FROM _skein_job_contents
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);

    DELETE FROM _skein_jobs
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);

    UPDATE _skein_jobs SET due_run_at = NULL, due_at = NULL, wakes_at = NULL,
        stopping_attempt = NULL, earlier_unique_key = NULL, is_on_hold = 0, hold_reason = NULL
    WHERE id = OLD.id;
END;

-- A dead letter is removed. Its rows stay if it has been redriven.
CREATE TRIGGER IF NOT EXISTS _skein_forget_letter
AFTER DELETE ON _honker_dead
WHEN NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id)
BEGIN
    DELETE FROM _skein_job_contents WHERE id = OLD.id;
    DELETE FROM _skein_jobs WHERE id = OLD.id;
END;

-- A job that has steps or dependencies always has a side row, with which they go.
CREATE TRIGGER IF NOT EXISTS _skein_forget_workflow
AFTER DELETE ON _skein_jobs
BEGIN
    DELETE FROM _skein_steps WHERE job_id = OLD.id;
    DELETE FROM _skein_dependencies WHERE job_id = OLD.id;
END;

-- A dead letter gets a new id, and its own copy of the rows.
--
-- Each INSERT copies rows without naming their columns, so that it needs no change for a new one.
-- It inserts every row twice: the first conflicts with the original and moves it to the new id, and
-- the second takes the old id again.
CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_jobs
    SELECT job.* FROM _skein_jobs AS job, (VALUES (1), (2)) WHERE id = OLD.id
    ON CONFLICT (id) DO UPDATE SET id = NEW.id;

    INSERT INTO _skein_job_contents
    SELECT contents.* FROM _skein_job_contents AS contents, (VALUES (1), (2)) WHERE id = OLD.id
    ON CONFLICT (id) DO UPDATE SET id = NEW.id;

    INSERT INTO _skein_steps
    SELECT step.* FROM _skein_steps AS step, (VALUES (1), (2)) WHERE job_id = OLD.id
    ON CONFLICT (job_id, number) DO UPDATE SET job_id = NEW.id;

    INSERT INTO _skein_dependencies
    SELECT other.* FROM _skein_dependencies AS other, (VALUES (1), (2)) WHERE job_id = OLD.id
    ON CONFLICT (job_id, dependency_id) DO UPDATE SET job_id = NEW.id;

    UPDATE _skein_jobs SET due_run_at = NULL, due_at = NULL, wakes_at = NULL,
        stopping_attempt = NULL, earlier_unique_key = NULL, is_on_hold = 0, hold_reason = NULL
    WHERE id = NEW.id;

    DELETE FROM _skein_job_contents
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);

    DELETE FROM _skein_jobs
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------

DELETE FROM _skein_jobs
WHERE id NOT IN (SELECT id FROM _honker_live) AND id NOT IN (SELECT id FROM _honker_dead);

DELETE FROM _skein_job_contents
WHERE id NOT IN (SELECT id FROM _honker_live) AND id NOT IN (SELECT id FROM _honker_dead);
