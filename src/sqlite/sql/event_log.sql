-- Lets the event log of a batch see what a user's callback has rolled back to a savepoint.
-- The temporary table holds one row: the number of the last event that is still valid.

-- text: create_table
CREATE TEMP TABLE IF NOT EXISTS _skein_events (last INTEGER NOT NULL);

-- text: insert_row
INSERT INTO temp._skein_events SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM temp._skein_events);

-- name: write_last(number: int)
UPDATE temp._skein_events SET last = :number;

-- name: read_last() -> one int
SELECT last FROM temp._skein_events;
