-- A pause holds a job for as long as the job has a row in _skein_paused_jobs:
--
--                     row inserted: by pause(), or by a trigger when a job
--                     of a paused queue is enqueued, changed or claimed
--     pending or  ---------------------------------------------------------->  held
--     scheduled   <----------------------------------------------------------
--                     row deleted: by resume(), or by a trigger when another
--                     job of the resumed queue is claimed or ends

CREATE TRIGGER IF NOT EXISTS _skein_pause_job
AFTER INSERT ON _skein_paused_jobs
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
END;

-- A job that its key has blocked stays held.
CREATE TRIGGER IF NOT EXISTS _skein_resume_job
AFTER DELETE ON _skein_paused_jobs
WHEN NOT EXISTS (
    SELECT 1 FROM _skein_limited_jobs WHERE id = OLD.id AND slot_state = 2 /* SLOT_BLOCKED */)
BEGIN
    UPDATE _honker_live SET state = OLD.state, run_at = OLD.run_at
    WHERE id = OLD.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;
END;

-- A full queue may have dropped the new job already.
CREATE TRIGGER IF NOT EXISTS _skein_pause_new_job
AFTER INSERT ON _honker_live
WHEN NEW.state IN ('pending', 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, NEW.queue, NEW.state, NEW.run_at FROM _honker_live WHERE id = NEW.id;
END;

-- A claim in a paused queue may find a job that is not held yet, or whose lease has lapsed. The job
-- is made pending instead, which holds it through _skein_review_changed_job.
CREATE TRIGGER IF NOT EXISTS _skein_refuse_claim
BEFORE UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    INSERT INTO _skein_jobs (id, queue, lapses)
    SELECT OLD.id, OLD.queue, 1 WHERE OLD.state = 'processing'
    ON CONFLICT (id) DO UPDATE SET lapses = lapses + 1;

    UPDATE _honker_live
    SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
    WHERE id = OLD.id;
    SELECT RAISE(IGNORE);
END;

-- The process that resumed the queue may have been killed before it released all jobs. So each
-- claim releases two more.
CREATE TRIGGER IF NOT EXISTS _skein_resume_more_jobs
AFTER UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = NEW.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id IN (
        SELECT id FROM _skein_paused_jobs WHERE queue = NEW.queue ORDER BY run_at, id LIMIT 2);
END;
