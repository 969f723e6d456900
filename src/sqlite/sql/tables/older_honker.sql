-- Converts the jobs of a honker release without the state 'scheduled', which these two indexes give
-- away. Future jobs become scheduled, and unclaimed jobs without attempts left become dead letters.
-- Leases stay as they are. If such a program creates its indexes again, this script runs again.

DROP INDEX IF EXISTS _honker_live_claim;

DROP INDEX IF EXISTS _honker_live_pending_deadline;

-- A dead letter that has the id of such a job gets a new id, as in queue/dead_letters.sql.
UPDATE _honker_dead SET id = moved.new_id
FROM (
    SELECT id AS old_id,
        max(coalesce((SELECT max(id) FROM _honker_dead), 0),
            coalesce((SELECT max(seq) FROM sqlite_sequence WHERE name = '_honker_live'), 0))
        + row_number() OVER (ORDER BY id) AS new_id
    FROM _honker_dead WHERE id IN (
        SELECT id FROM _honker_live
        WHERE state IN ('pending', 'scheduled') AND attempts >= max_attempts)) AS moved
WHERE _honker_dead.id = moved.old_id;

UPDATE sqlite_sequence SET seq = max(seq, (SELECT max(id) FROM _honker_dead))
WHERE name = '_honker_live' AND EXISTS (SELECT 1 FROM _honker_dead);

UPDATE _honker_live SET state = 'scheduled' WHERE state = 'pending' AND run_at > unixepoch();

INSERT INTO _honker_dead (
    id, queue, payload, priority, run_at, attempts, max_attempts, last_error, created_at, died_at)
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, 'max attempts exceeded',
    created_at, unixepoch()
FROM _honker_live WHERE state IN ('pending', 'scheduled') AND attempts >= max_attempts;

DELETE FROM _honker_live WHERE state IN ('pending', 'scheduled') AND attempts >= max_attempts;
