-- A concurrency key has a fixed number of slots. The column slot_state of _skein_limited_jobs says
-- where each job of the key stands:
--
--                    the job                   a slot is free, or the job precedes
--                  becomes due                   an unclaimed job that has one
--     SLOT_NONE  -------------->  SLOT_CANDIDATE  ----------------------------->  SLOT_GRANTED
--     (not due)                   (only inside                                    (pending or
--                                  a trigger)                                      processing)
--                                       |                                           ^      |
--                                       | otherwise           a slot becomes free   |      |
--                                       +---------->  SLOT_BLOCKED  ----------------+      |
--                                                        (held)     <----------------------+
--                                                                    displaced while unclaimed,
--                                                                    or the limit is lowered
--
-- When a job is changed or returns from a worker, it starts again as SLOT_CANDIDATE if it is due,
-- and as SLOT_NONE otherwise. turns.sql releases the jobs that are granted a slot.

-- Fires _skein_assign_slots for a new candidate.
CREATE TRIGGER IF NOT EXISTS _skein_add_candidate
AFTER INSERT ON _skein_limited_jobs
WHEN NEW.slot_state = 3 /* SLOT_CANDIDATE */
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 3 /* SLOT_CANDIDATE */ WHERE id = NEW.id;
END;

-- Grants or blocks a candidate, and passes on the slot of a job that is no longer due.
CREATE TRIGGER IF NOT EXISTS _skein_assign_slots
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 3 /* SLOT_CANDIDATE */
    OR (NEW.slot_state = 0 /* SLOT_NONE */ AND OLD.slot_state = 1 /* SLOT_GRANTED */)
BEGIN
    -- If the key is full, the candidate displaces the last unclaimed job that it precedes.
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */
    WHERE NEW.slot_state = 3 /* SLOT_CANDIDATE */
        AND id = (
            SELECT holder.id FROM _skein_limited_jobs AS holder
            JOIN _honker_live AS live ON live.id = holder.id
            WHERE holder.queue = NEW.queue AND holder.key = NEW.key
                AND holder.slot_state = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
            ORDER BY holder.priority, holder.run_at DESC, holder.id DESC LIMIT 1)
        AND (-NEW.priority, NEW.run_at, NEW.id) < (-priority, run_at, id)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)
            >= (SELECT slot_count FROM _skein_concurrency_keys
                WHERE queue = NEW.queue AND key = NEW.key);

    -- A free slot goes to the first in claim order among the blocked jobs and the candidate.
    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */
    WHERE id = (
            SELECT id FROM (
                SELECT * FROM (
                    SELECT id, priority, run_at FROM _skein_limited_jobs
                    WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 2 /* SLOT_BLOCKED */
                    ORDER BY priority DESC, run_at, id LIMIT 1)
                UNION ALL
                SELECT NEW.id, NEW.priority, NEW.run_at
                WHERE NEW.slot_state = 3 /* SLOT_CANDIDATE */)
            ORDER BY priority DESC, run_at, id LIMIT 1)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)
            < (SELECT slot_count FROM _skein_concurrency_keys
                WHERE queue = NEW.queue AND key = NEW.key);

    -- A candidate that has got no slot is blocked.
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */
    WHERE id = NEW.id AND slot_state = 3 /* SLOT_CANDIDATE */;
END;

-- The key takes the job over from a pause, and the job loses its turn.
CREATE TRIGGER IF NOT EXISTS _skein_block_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 2 /* SLOT_BLOCKED */ AND OLD.slot_state <> 2 /* SLOT_BLOCKED */
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
    UPDATE _skein_limited_jobs SET turn = NULL WHERE id = NEW.id AND turn IS NOT NULL;
END;

-- Passes on the slot of a job that has ended. A key without jobs loses the producer's limit.
--
-- A key has more jobs in slots than it should only after its limit was lowered, and then all of
-- them are claimed. So the slots are counted only if their last holder is claimed.
CREATE TRIGGER IF NOT EXISTS _skein_free_slot
AFTER DELETE ON _skein_limited_jobs
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */
    WHERE OLD.slot_state = 1 /* SLOT_GRANTED */
        AND id = (
            SELECT CASE
                WHEN (SELECT state FROM _honker_live WHERE id = (
                        SELECT id FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key
                            AND slot_state = 1 /* SLOT_GRANTED */
                        ORDER BY priority, run_at DESC, id DESC LIMIT 1)) <> 'processing'
                    THEN id
                WHEN (SELECT count(*) FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key
                            AND slot_state = 1 /* SLOT_GRANTED */)
                    < (SELECT slot_count FROM _skein_concurrency_keys
                        WHERE queue = OLD.queue AND key = OLD.key)
                    THEN id END
            FROM _skein_limited_jobs
            WHERE queue = OLD.queue AND key = OLD.key AND slot_state = 2 /* SLOT_BLOCKED */
            ORDER BY priority DESC, run_at, id LIMIT 1);

    DELETE FROM _skein_concurrency_keys
    WHERE queue = OLD.queue AND key = OLD.key AND concurrency IS NULL AND NOT EXISTS (
        SELECT 1 FROM _skein_limited_jobs WHERE queue = OLD.queue AND key = OLD.key);
END;

-- Blocks the last unclaimed jobs if the limit is lowered, and grants slots if it is raised.
CREATE TRIGGER IF NOT EXISTS _skein_change_limit
AFTER UPDATE OF slot_count ON _skein_concurrency_keys
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */ WHERE id IN (
        SELECT holder.id FROM _skein_limited_jobs AS holder
        JOIN _honker_live AS live ON live.id = holder.id
        WHERE holder.queue = NEW.queue AND holder.key = NEW.key
            AND holder.slot_state = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
        ORDER BY holder.priority, holder.run_at DESC, holder.id DESC
        LIMIT max(0, (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key
                AND slot_state = 1 /* SLOT_GRANTED */) - NEW.slot_count));

    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */ WHERE id IN (
        SELECT id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 2 /* SLOT_BLOCKED */
        ORDER BY priority DESC, run_at, id
        LIMIT max(0, NEW.slot_count - (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)));
END;
