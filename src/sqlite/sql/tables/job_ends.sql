-- What the shared format does not record about the end of a job.

-- Jobs that were cancelled, or whose dead letter was removed; outcome is 'cancelled' or 'dead'. An
-- ack writes nothing here, so a job that is gone and has no row has finished, unless it was
-- dropped.
CREATE TABLE IF NOT EXISTS _skein_removed_jobs (
    id INTEGER PRIMARY KEY,
    outcome TEXT,
    died_at INTEGER
);

-- The first row marks where the record begins: nothing is known about earlier jobs.
INSERT INTO _skein_removed_jobs (id)
SELECT coalesce((SELECT max(seq) FROM sqlite_sequence WHERE name = '_honker_live'), 0)
WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_jobs);

-- Other programs requeue a dead job under its old id. That job has not ended.
CREATE TRIGGER IF NOT EXISTS _skein_note_dead_job
AFTER DELETE ON _honker_dead
BEGIN
    INSERT OR REPLACE INTO _skein_removed_jobs (id, outcome, died_at)
    SELECT OLD.id, 'dead', OLD.died_at
    WHERE OLD.id >= (SELECT min(id) FROM _skein_removed_jobs)
        AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

-- Keeps about the newest 10,000 rows. With a prime, the trigger also fires if only every second or
-- every tenth job is removed.
CREATE TRIGGER IF NOT EXISTS _skein_limit_removed_jobs
AFTER INSERT ON _skein_removed_jobs
WHEN NEW.id % 997 = 0
BEGIN
    DELETE FROM _skein_removed_jobs WHERE id < (
        SELECT id FROM _skein_removed_jobs ORDER BY id DESC LIMIT 1 OFFSET 10000);
END;

-- The jobs that full queues have dropped: bit id % 64 of the block id / 64. They can be very many,
-- so they do not share the rows above. Of the blocks that lie a million ids before the last one,
-- only the highest is kept. It marks the ids below which a missing bit proves nothing.
CREATE TABLE IF NOT EXISTS _skein_dropped_jobs (
    block INTEGER PRIMARY KEY,
    bits INTEGER NOT NULL
);
