-- What the shared format does not record about the end of a job.

-- Jobs that were cancelled, or whose dead letter was removed; outcome is 'cancelled' or 'dead'. An
-- ack writes nothing here, so a job that is gone and has no row has finished, unless it was
-- dropped or forgotten.
CREATE TABLE IF NOT EXISTS _skein_job_ends (
    id INTEGER PRIMARY KEY,
    outcome TEXT,
    died_at INTEGER
);

-- The first row marks where the record begins: nothing is known about earlier jobs.
INSERT INTO _skein_job_ends (id)
SELECT coalesce((SELECT max(seq) FROM sqlite_sequence WHERE name = '_honker_live'), 0)
WHERE NOT EXISTS (SELECT 1 FROM _skein_job_ends);

-- Other programs requeue a dead job under its old id. That job has not ended.
CREATE TRIGGER IF NOT EXISTS _skein_note_dead_job
AFTER DELETE ON _honker_dead
BEGIN
    INSERT OR REPLACE INTO _skein_job_ends (id, outcome, died_at)
    SELECT OLD.id, 'dead', OLD.died_at
    WHERE OLD.id >= (SELECT min(id) FROM _skein_job_ends)
        AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;

-- The jobs whose rows above have been pruned: bit id % 64 of the block id / 64. Nothing is known
-- about the jobs before the first block.
CREATE TABLE IF NOT EXISTS _skein_forgotten_jobs (
    block INTEGER PRIMARY KEY,
    bits INTEGER NOT NULL
);

-- Keeps the first row and about the newest 10,000, and the blocks of ten million ids. The new row
-- stays, because a redrive takes it back. With a prime, the trigger also fires if only every second
-- or every tenth job is removed.
CREATE TRIGGER IF NOT EXISTS _skein_limit_removed_jobs
AFTER INSERT ON _skein_job_ends
WHEN NEW.id % 997 = 0 AND EXISTS (SELECT 1 FROM _skein_job_ends LIMIT 1 OFFSET 10000)
BEGIN
    INSERT INTO _skein_forgotten_jobs (block, bits)
    SELECT id >> 6, ~(-2 << (id & 63)) FROM (SELECT min(id) AS id FROM _skein_job_ends)
    WHERE NOT EXISTS (SELECT 1 FROM _skein_forgotten_jobs);

    INSERT INTO _skein_forgotten_jobs (block, bits)
    SELECT id >> 6, 1 << (id & 63) FROM _skein_job_ends
    WHERE id >> 6 >= (SELECT min(block) FROM _skein_forgotten_jobs) AND id <> NEW.id
        AND id < (SELECT id FROM _skein_job_ends ORDER BY id DESC LIMIT 1 OFFSET 10000)
    ON CONFLICT (block) DO UPDATE SET bits = bits | excluded.bits;

    DELETE FROM _skein_job_ends
    WHERE id > (SELECT min(id) FROM _skein_job_ends) AND id <> NEW.id
        AND id < (SELECT id FROM _skein_job_ends ORDER BY id DESC LIMIT 1 OFFSET 10000);

    DELETE FROM _skein_forgotten_jobs WHERE block < (
        SELECT max(block) FROM _skein_forgotten_jobs WHERE block < (
            SELECT (top - 10000000) / 64 - (
                SELECT coalesce(sum(last - first + 1), 0) / 64 FROM _skein_skipped_ids AS gap
                WHERE last < top AND top - 10000000 <= last + (
                    SELECT coalesce(sum(last - first + 1), 0) FROM _skein_skipped_ids
                    WHERE first > gap.last AND last < top))
            FROM (SELECT max(block) * 64 + 63 AS top FROM _skein_forgotten_jobs)));
END;

-- The jobs that full queues have dropped: bit id % 64 of the block id / 64. They can be very many,
-- so they do not share the rows above. Of the blocks that lie a million ids before the last one,
-- only the highest is kept. It marks the ids below which a missing bit proves nothing.
CREATE TABLE IF NOT EXISTS _skein_dropped_jobs (
    block INTEGER PRIMARY KEY,
    bits INTEGER NOT NULL
);

-- The ids that were skipped after a restore; see restore.sql. No job of this file has had them.
-- So each range that lies within one of the windows above makes that window longer.
CREATE TABLE IF NOT EXISTS _skein_skipped_ids (
    first INTEGER PRIMARY KEY,
    last INTEGER NOT NULL
);
