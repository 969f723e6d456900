-- The jobs whose ends other jobs need to know; see backend/workflows.hpp. Triggers record the ends
-- and act on them, whichever program ends a job. They read no clock, and work with any setting of
-- recursive_triggers.
--
-- A job that waits has a hold, see holds.sql, whose reason is the state of the wait:
--
--                  the last awaited dependency ends
--     'jobs'  ------------------------------------------>  released: pending, or scheduled if
--       |                                                     |      its delay is not over
--       |  a required dependency fails                        |
--       +------------->  'failed_dependency'  <---------------+  what looked like an ack turns out
--                                                                to be a failure
--
-- With the reason 'jobs', its place is when the wait began, in epoch microseconds, and its subject
-- is empty. With 'failed_dependency', they are the id of that dependency and its outcome.
--
-- A job whose dependency has failed gets 0 as its expires_at. So no program claims it, and the next
-- sweep of any program makes it a dead letter, to which a trigger gives the true error. That may
-- fail other jobs in turn, without a recursion of triggers.

-- job_id is a live job or a dead letter, with whose side row these rows go. is_after marks the jobs
-- of `enqueue_options::after`, and is_required those of them that must finish.
--
-- outcome is NULL while the dependency is live, and then 'finished', 'dead', 'cancelled', 'dropped'
-- or 'gone'. error and died_at (epoch seconds) are those of its dead letter. result is a copy of
-- its result, which may expire or be pruned before the job needs it.
CREATE TABLE IF NOT EXISTS _skein_dependencies (
    job_id INTEGER NOT NULL,
    dependency_id INTEGER NOT NULL,
    is_child INTEGER NOT NULL DEFAULT 0,
    is_after INTEGER NOT NULL DEFAULT 0,
    is_required INTEGER NOT NULL DEFAULT 0,
    is_awaited INTEGER NOT NULL DEFAULT 0,
    outcome TEXT,
    died_at INTEGER,
    error TEXT,
    result TEXT,
    PRIMARY KEY (job_id, dependency_id)
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_dependencies_by_dependency
ON _skein_dependencies (dependency_id);

CREATE INDEX IF NOT EXISTS _skein_dependencies_awaited
ON _skein_dependencies (job_id, outcome) WHERE is_awaited;

-- ---- Recording the ends ------------------------------------------------------------------------

-- A program may write the dead letter first, and then delete the job. The outcome must wait for
-- that: their DELETE may repeat a condition, such as having expired, that a dependent job would
-- then meet. The texts are those of `core::dependency_error`.
CREATE TRIGGER IF NOT EXISTS _skein_record_death
AFTER INSERT ON _honker_dead
BEGIN
    UPDATE _honker_dead SET last_error = (
        SELECT 'dependency failed: job ' || hold_place || CASE hold_subject
            WHEN 'dead' THEN ' has died'
            WHEN 'cancelled' THEN ' was cancelled'
            WHEN 'dropped' THEN ' was dropped'
            ELSE ' has ended, and the database no longer knows how' END
        FROM _skein_jobs WHERE id = NEW.id)
    WHERE id = NEW.id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND hold_reason = 'failed_dependency');

    UPDATE _skein_dependencies
    SET outcome = iif(EXISTS (SELECT 1 FROM _honker_live WHERE id = NEW.id), NULL, 'dead'),
        died_at = NEW.died_at, error = (SELECT last_error FROM _honker_dead WHERE id = NEW.id)
    WHERE dependency_id = NEW.id;
END;

-- An ack looks the same as the cancellation of a claimed job, which skein corrects afterwards.
CREATE TRIGGER IF NOT EXISTS _skein_record_end
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_dependencies WHERE dependency_id = OLD.id)
BEGIN
    UPDATE _skein_dependencies SET outcome = CASE
        WHEN died_at IS NOT NULL THEN 'dead'
        WHEN OLD.state = 'processing' THEN 'finished'
        ELSE 'cancelled' END
    WHERE dependency_id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_record_redrive
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_dependencies WHERE dependency_id = NEW.id)
BEGIN
    UPDATE _skein_dependencies SET outcome = NULL, died_at = NULL, error = NULL
    WHERE dependency_id = NEW.id;
END;

-- A result may be saved before the end of its job, or after it.
CREATE TRIGGER IF NOT EXISTS _skein_record_result
AFTER INSERT ON _honker_results
BEGIN
    UPDATE _skein_dependencies SET result = NEW.value WHERE dependency_id = NEW.job_id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_record_changed_result
AFTER UPDATE OF value ON _honker_results
BEGIN
    UPDATE _skein_dependencies SET result = NEW.value WHERE dependency_id = NEW.job_id;
END;

-- ---- Acting on them ----------------------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_release_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.outcome IS NOT NULL
    AND (NEW.outcome = 'finished' OR NOT NEW.is_required)
    AND NOT EXISTS (
        SELECT 1 FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
        WHERE job_id = NEW.job_id AND is_awaited AND outcome IS NULL)
BEGIN
    UPDATE _honker_live SET (state, run_at) = (
        SELECT iif(due_at IS NOT NULL AND due_run_at = hold_run_at, 'scheduled', 'pending'),
            hold_run_at
        FROM _skein_jobs WHERE id = NEW.job_id)
    WHERE id = NEW.job_id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.job_id AND is_on_hold AND hold_reason = 'jobs');
END;

-- A job whose wait has a deadline is not held, but scheduled for that time. It becomes due as of
-- the beginning of the wait, whatever the clock says; see side_rows.sql.
CREATE TRIGGER IF NOT EXISTS _skein_wake_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.outcome IS NOT NULL
    AND NOT EXISTS (
        SELECT 1 FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
        WHERE job_id = NEW.job_id AND is_awaited AND outcome IS NULL)
    AND EXISTS (
        SELECT 1 FROM _skein_steps CROSS JOIN _honker_live ON id = job_id
        WHERE job_id = NEW.job_id AND kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL
            AND attempts = suspended_attempt AND state = 'scheduled')
BEGIN
    UPDATE _skein_jobs SET due_at = NULL, due_run_at = (
        SELECT began_at / 1000000 FROM _skein_steps CROSS JOIN _honker_live AS live
        WHERE job_id = NEW.job_id AND live.id = NEW.job_id AND attempts = suspended_attempt
            AND began_at / 1000000 <> created_at)
    WHERE id = NEW.job_id;

    UPDATE _honker_live SET state = 'pending',
        run_at = coalesce((SELECT due_run_at FROM _skein_jobs WHERE id = NEW.job_id), created_at)
    WHERE id = NEW.job_id;
END;

-- The first failure counts, but its outcome may still be corrected. A job that has been claimed
-- since it was held is left alone.
CREATE TRIGGER IF NOT EXISTS _skein_fail_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.is_required AND NEW.outcome <> 'finished'
BEGIN
    UPDATE _skein_jobs
    SET hold_reason = 'failed_dependency', hold_place = NEW.dependency_id,
        hold_subject = NEW.outcome
    WHERE id = NEW.job_id
        AND hold_attempt = (SELECT attempts FROM _honker_live WHERE id = NEW.job_id)
        AND (hold_reason = 'jobs'
            OR (hold_reason = 'failed_dependency' AND hold_place = NEW.dependency_id));

    UPDATE _honker_live SET expires_at = 0
    WHERE id = NEW.job_id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.job_id AND hold_reason = 'failed_dependency');
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------
-- Forgets the jobs that are gone, records the ends that were missed, and releases the jobs that
-- await nothing.

DELETE FROM _skein_dependencies
WHERE job_id NOT IN (SELECT id FROM _honker_live) AND job_id NOT IN (SELECT id FROM _honker_dead);

UPDATE _skein_dependencies
SET result = (SELECT value FROM _honker_results AS results WHERE results.job_id = dependency_id)
WHERE dependency_id IN (SELECT job_id FROM _honker_results);

UPDATE _skein_dependencies SET
    outcome = coalesce(
        (SELECT 'dead' FROM _honker_dead WHERE id = dependency_id),
        (SELECT 'dropped' FROM _skein_dropped_jobs
        WHERE block = dependency_id >> 6 AND bits & (1 << (dependency_id & 63))),
        (SELECT removed.outcome FROM _skein_job_ends AS removed WHERE id = dependency_id),
        (SELECT 'gone' WHERE dependency_id >> 6 < (SELECT min(block) FROM _skein_forgotten_jobs)),
        (SELECT 'gone' FROM _skein_forgotten_jobs
        WHERE block = dependency_id >> 6 AND bits & (1 << (dependency_id & 63))),
        iif(dependency_id > (SELECT min(id) FROM _skein_job_ends), 'finished', 'gone')),
    (died_at, error) = (
        SELECT dead.died_at, dead.last_error FROM _honker_dead AS dead WHERE id = dependency_id)
WHERE outcome IS NULL AND dependency_id NOT IN (SELECT id FROM _honker_live);

UPDATE _honker_live
SET state = 'scheduled', run_at = (SELECT hold_run_at FROM _skein_jobs WHERE id = _honker_live.id)
WHERE id IN (
    SELECT id FROM _skein_jobs
    WHERE is_on_hold AND hold_reason = 'jobs'
        AND id NOT IN (SELECT job_id FROM _skein_dependencies
            WHERE is_awaited AND outcome IS NULL));
