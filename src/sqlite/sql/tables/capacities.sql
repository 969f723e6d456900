-- The capacities of queues; see `queue_settings`. Triggers count the jobs and enforce the limits,
-- so both hold for every program. They read no clock, and work with any setting of
-- recursive_triggers.
--
--     a job is added, or grows  -->  its row in _skein_bounded_jobs  -->  the queue's totals
--                               -->  new_job is set  -->  above a limit: refuse, or drop jobs

-- The limits are in the queue's row of _skein_queues. Its columns jobs and bytes are the totals of
-- _skein_bounded_jobs.
--
-- Writing an id to new_job or to new_letter makes the triggers below enforce the limits. While
-- skein adds a job in several statements, it sets is_deferred, and they act when that is cleared.
-- is_change says that new_job is an earlier job that has grown. written_at is the writer's time, by
-- which leases are judged; if it is NULL, they all hold. dropped_at is the time of the last drop.
--
-- The jobs that the queue had before its capacity are counted in slices. counted_through is the
-- last id of those slices, and NULL after the last one.

-- The live jobs of the queues with a capacity, in the order in which they are dropped. The shared
-- format allows no such index. Setting is_dropped removes the job.
--
-- The priority of a job that has begun is the text 'begun', which sorts after all numbers. So the
-- search for jobs to drop ends before it reaches any of those.
CREATE TABLE IF NOT EXISTS _skein_bounded_jobs (
    queue TEXT NOT NULL,
    priority INTEGER NOT NULL,
    id INTEGER NOT NULL,
    bytes INTEGER NOT NULL,
    is_dropped INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (queue, priority, id)
) WITHOUT ROWID;

-- ---- Counting ----------------------------------------------------------------------------------

CREATE TRIGGER IF NOT EXISTS _skein_bound_new_job
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND when_full IS NOT NULL)
BEGIN
    INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
    VALUES (NEW.queue,
        iif((SELECT has_begun FROM _skein_jobs WHERE id = NEW.id), 'begun', NEW.priority),
        NEW.id, length(CAST(NEW.payload AS BLOB)))
    ON CONFLICT (queue, priority, id) DO NOTHING;

    UPDATE _skein_queues SET new_job = NEW.id, is_change = 0, written_at = NEW.created_at
    WHERE queue = NEW.queue AND NOT is_taking_notice;
END;

CREATE TRIGGER IF NOT EXISTS _skein_bound_changed_job
AFTER UPDATE OF queue, priority, payload ON _honker_live
WHEN EXISTS (
    SELECT 1 FROM _skein_queues WHERE queue IN (OLD.queue, NEW.queue) AND when_full IS NOT NULL)
BEGIN
    DELETE FROM _skein_bounded_jobs
    WHERE queue = OLD.queue AND priority IN (OLD.priority, 'begun') AND id = OLD.id;

    INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
    SELECT queue, iif((SELECT has_begun FROM _skein_jobs WHERE id = NEW.id), 'begun', NEW.priority),
        NEW.id, length(CAST(NEW.payload AS BLOB))
    FROM _skein_queues WHERE queue = NEW.queue AND when_full IS NOT NULL;

    UPDATE _skein_queues SET new_job = NEW.id, is_change = 1, written_at = NULL
    WHERE queue = NEW.queue AND when_full IS NOT NULL
        AND (NEW.queue <> OLD.queue OR (bytes > max_bytes
            AND NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND is_notice)
            AND length(CAST(NEW.payload AS BLOB)) > length(CAST(OLD.payload AS BLOB))));
END;

CREATE TRIGGER IF NOT EXISTS _skein_bound_ended_job
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_queues WHERE queue = OLD.queue AND when_full IS NOT NULL)
BEGIN
    DELETE FROM _skein_bounded_jobs
    WHERE queue = OLD.queue AND priority = OLD.priority AND id = OLD.id;

    DELETE FROM _skein_bounded_jobs WHERE queue = OLD.queue AND priority = 'begun' AND id = OLD.id;

    UPDATE _skein_queues SET new_letter = OLD.id
    WHERE queue = OLD.queue AND EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);
END;

CREATE TRIGGER IF NOT EXISTS _skein_raise_usage
AFTER INSERT ON _skein_bounded_jobs
BEGIN
    UPDATE _skein_queues SET jobs = jobs + 1, bytes = bytes + NEW.bytes WHERE queue = NEW.queue;
END;

CREATE TRIGGER IF NOT EXISTS _skein_lower_usage
AFTER DELETE ON _skein_bounded_jobs
BEGIN
    UPDATE _skein_queues SET jobs = jobs - 1, bytes = bytes - OLD.bytes WHERE queue = OLD.queue;
END;

-- ---- Refusing and dropping jobs ----------------------------------------------------------------

-- A job that also has a dead letter is being redriven. It would be the oldest and be dropped at
-- once, so it is refused instead. `store::is_queue_full` recognizes the beginning of the error.
--
-- The LIMIT is the smallest number of other jobs that makes enough room; far above a lowered limit,
-- one slice is enough. If dropping other jobs cannot make enough room, none of them is dropped. A
-- change is then refused, and a new job is dropped itself.
CREATE TRIGGER IF NOT EXISTS _skein_enforce_capacity
AFTER UPDATE OF new_job, is_deferred ON _skein_queues
WHEN NEW.new_job IS NOT NULL AND NOT NEW.is_deferred
    AND (NEW.jobs > NEW.max_jobs OR NEW.bytes > NEW.max_bytes)
BEGIN
    SELECT RAISE(ABORT, 'queue full: the capacity of the queue has no room for the job')
    FROM _honker_live WHERE id = NEW.new_job
        AND (NEW.when_full <> 'drop_oldest' OR length(CAST(payload AS BLOB)) > NEW.max_bytes
            OR state = 'processing' OR (SELECT has_begun FROM _skein_jobs WHERE id = NEW.new_job)
            OR EXISTS (SELECT 1 FROM _honker_dead WHERE id = NEW.new_job));

    UPDATE _skein_bounded_jobs SET is_dropped = 1 WHERE (queue, priority, id) IN (
        SELECT queue, priority, id FROM _skein_bounded_jobs AS job
        WHERE queue = NEW.queue AND id <> NEW.new_job
            AND priority <= (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
            AND (SELECT state <> 'processing' OR claim_expires_at < NEW.written_at
                FROM _honker_live WHERE id = job.id)
        ORDER BY priority, id LIMIT coalesce((
            SELECT jobs FROM (
                SELECT count(*) OVER so_far AS jobs, sum(bytes) OVER so_far AS bytes
                FROM _skein_bounded_jobs AS job
                WHERE queue = NEW.queue AND id <> NEW.new_job
                    AND priority <= (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
                    AND (SELECT state <> 'processing' OR claim_expires_at < NEW.written_at
                        FROM _honker_live WHERE id = job.id)
                WINDOW so_far AS (ORDER BY priority, id ROWS UNBOUNDED PRECEDING))
            WHERE (NEW.jobs - jobs > NEW.max_jobs OR NEW.bytes - bytes > NEW.max_bytes) IS NOT TRUE
                OR (jobs >= 500 AND bytes >= (
                    SELECT length(CAST(payload AS BLOB)) FROM _honker_live
                    WHERE id = NEW.new_job))), 0));

    SELECT RAISE(ABORT, 'queue full: the capacity of the queue has no room for the job')
    FROM _skein_queues
    WHERE queue = NEW.queue AND is_change AND dropped_jobs = NEW.dropped_jobs;

    UPDATE _skein_bounded_jobs SET is_dropped = 1
    WHERE queue = NEW.queue AND id = NEW.new_job
        AND priority = (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
        AND (SELECT dropped_jobs FROM _skein_queues WHERE queue = NEW.queue) = NEW.dropped_jobs;
END;

CREATE TRIGGER IF NOT EXISTS _skein_drop_job
AFTER UPDATE OF is_dropped ON _skein_bounded_jobs
BEGIN
    DELETE FROM _honker_live WHERE id = NEW.id;

    DELETE FROM _skein_dropped_jobs WHERE block < (
        SELECT max(block) FROM _skein_dropped_jobs
        WHERE block < (NEW.id >> 6) - 15625 /* KEPT_DROP_BLOCKS */ - (
            SELECT coalesce(sum(last - first + 1), 0) / 64 FROM _skein_skipped_ids AS gap
            WHERE last < NEW.id AND NEW.id - 1000000 <= last + (
                SELECT coalesce(sum(last - first + 1), 0) FROM _skein_skipped_ids
                WHERE first > gap.last AND last < NEW.id)));

    INSERT INTO _skein_dropped_jobs (block, bits) VALUES (NEW.id >> 6, 1 << (NEW.id & 63))
    ON CONFLICT (block) DO UPDATE SET bits = bits | excluded.bits;

    UPDATE _skein_dependencies SET outcome = 'dropped' WHERE dependency_id = NEW.id;

    UPDATE _skein_queues SET dropped_jobs = dropped_jobs + 1, has_unreported_drops = 1,
        dropped_at = coalesce(written_at, dropped_at)
    WHERE queue = NEW.queue;
END;

-- ---- Dead letters ------------------------------------------------------------------------------
-- A job has died once it has a dead letter and its own row is gone, in either order.

CREATE TRIGGER IF NOT EXISTS _skein_bound_new_letter
AFTER INSERT ON _honker_dead
BEGIN
    UPDATE _skein_queues SET dead_letters = dead_letters + 1,
        new_letter = iif(EXISTS (SELECT 1 FROM _honker_live WHERE id = NEW.id), NULL, NEW.id)
    WHERE queue = NEW.queue AND when_full IS NOT NULL;
END;

CREATE TRIGGER IF NOT EXISTS _skein_bound_removed_letter
AFTER DELETE ON _honker_dead
BEGIN
    UPDATE _skein_queues SET dead_letters = dead_letters - 1
    WHERE queue = OLD.queue AND when_full IS NOT NULL;
END;

-- The new letter stays, because other triggers and statements may still need it.
CREATE TRIGGER IF NOT EXISTS _skein_drop_dead_letters
AFTER UPDATE OF new_letter ON _skein_queues
WHEN NEW.new_letter IS NOT NULL AND NEW.dead_letters > NEW.max_dead_letters
BEGIN
    DELETE FROM _honker_dead WHERE id IN (
        SELECT id FROM _honker_dead AS letter
        WHERE queue = NEW.queue AND id <> NEW.new_letter
            AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = letter.id)
        ORDER BY died_at, id LIMIT min(NEW.dead_letters - NEW.max_dead_letters, 500));

    UPDATE _skein_queues
    SET dropped_dead_letters = dropped_dead_letters + NEW.dead_letters - dead_letters,
        dropped_at = coalesce(
            (SELECT died_at FROM _honker_dead WHERE id = NEW.new_letter), dropped_at)
    WHERE queue = NEW.queue;
END;

-- ---- After a table or a trigger was missing ----------------------------------------------------

DELETE FROM _skein_bounded_jobs;

UPDATE _skein_queues SET jobs = 0, bytes = 0, counted_through = NULL,
    dead_letters = (SELECT count(*) FROM _honker_dead WHERE queue = _skein_queues.queue)
WHERE when_full IS NOT NULL;

INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
SELECT queue, iif((SELECT has_begun FROM _skein_jobs WHERE id = live.id), 'begun', priority), id,
    length(CAST(payload AS BLOB))
FROM _honker_live AS live
WHERE EXISTS (SELECT 1 FROM _skein_queues WHERE when_full IS NOT NULL)
    AND queue IN (SELECT queue FROM _skein_queues WHERE when_full IS NOT NULL);
