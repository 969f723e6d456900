-- Lets the event log of a batch see what a user's callback has rolled back to a savepoint.
-- The temporary table holds one row: the number of the last event that is still valid.

-- text: create_table
CREATE TEMP TABLE IF NOT EXISTS _skein_events (
    last INTEGER NOT NULL,
    watches_drops INTEGER NOT NULL DEFAULT 0
);

-- text: insert_row
INSERT INTO temp._skein_events (last)
SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM temp._skein_events);

-- name: write_last(number: int)
UPDATE temp._skein_events SET last = :number;

-- name: read_last() -> one int
SELECT last FROM temp._skein_events;

-- ---- Dropped jobs ------------------------------------------------------------------------------
-- Triggers drop the jobs of a full queue, so only another trigger can see them. This one belongs to
-- the connection of an observer, and costs other programs nothing.

-- text: create_drops
CREATE TEMP TABLE IF NOT EXISTS _skein_drops (id INTEGER, queue TEXT, payload TEXT);

-- text: create_drop_trigger
CREATE TEMP TRIGGER IF NOT EXISTS _skein_note_drop
BEFORE UPDATE OF is_dropped ON main._skein_bounded_jobs
WHEN (SELECT watches_drops FROM temp._skein_events)
BEGIN
    INSERT INTO _skein_drops SELECT id, queue, payload FROM main._honker_live WHERE id = OLD.id;
END;

-- name: has_drop_trigger() -> exists
SELECT 1 FROM sqlite_temp_schema WHERE name = '_skein_note_drop';

-- name: has_capacities() -> exists
SELECT 1 FROM _skein_queues WHERE when_full IS NOT NULL LIMIT 1;

-- name: watch_drops(is_on: bool)
UPDATE temp._skein_events SET watches_drops = :is_on;

-- name: list_drops() -> many (id: int, queue: text, payload: text)
SELECT id, queue, payload FROM temp._skein_drops ORDER BY rowid;

-- name: forget_drops()
DELETE FROM temp._skein_drops;
