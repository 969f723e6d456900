-- What the end of a job does to the other jobs of its key and of its queue.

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
