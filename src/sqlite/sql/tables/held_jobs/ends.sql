-- Jobs that end, and their dead letters.

CREATE TRIGGER IF NOT EXISTS _skein_forget_job
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
END;

-- Like a claim, the end of a job releases two more jobs of a resumed queue. Its slot must be free
-- by then, and SQLite may run the trigger above later.
CREATE TRIGGER IF NOT EXISTS _skein_forget_paused_job
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = OLD.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id = OLD.id;
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
    DELETE FROM _skein_paused_jobs
    WHERE id IN (
            SELECT id FROM _skein_paused_jobs WHERE queue = OLD.queue ORDER BY run_at, id LIMIT 2)
        AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = OLD.queue AND is_paused);
END;

-- A dead letter shows the real due time of a job that was held, or awaited its turn.
CREATE TRIGGER IF NOT EXISTS _skein_bury_held_job
AFTER INSERT ON _honker_dead
WHEN NEW.run_at IN (253402300797 /* HELD_UNTIL */, -62135596801 /* AWAITING_TURN */)
BEGIN
    UPDATE _honker_dead SET run_at = coalesce(
        (SELECT run_at FROM _skein_limited_jobs
            WHERE id = NEW.id AND (slot_state = 2 /* SLOT_BLOCKED */ OR turn IS NOT NULL)),
        (SELECT run_at FROM _skein_paused_jobs WHERE id = NEW.id),
        run_at)
    WHERE id = NEW.id;
END;

-- A dead letter keeps the key and the limit of its job, for a redrive.
CREATE TRIGGER IF NOT EXISTS _skein_bury_limited_job
AFTER INSERT ON _honker_dead
WHEN EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id)
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = NEW.id;
    INSERT INTO _skein_limited_letters (id, key, requested_limit)
    SELECT jobs.id, jobs.key, coalesce(limits.requested_limit, limits.slot_count)
    FROM _skein_limited_jobs AS jobs
    JOIN _skein_concurrency_keys AS limits ON limits.queue = jobs.queue AND limits.key = jobs.key
    WHERE jobs.id = NEW.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_renumber_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_limited_letters SET id = NEW.id WHERE id = OLD.id;
END;

CREATE TRIGGER IF NOT EXISTS _skein_forget_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = OLD.id;
END;
