-- The statements of rate limits. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- name: take_in_window(clock: real?, name: text, permits: int, window_length: int,
--     requested: int) -> exists
SELECT * FROM skein_take_in_window(:clock, :name, :permits, :window_length, :requested);

-- name: take_paced(clock: real?, key: text, spacing: int, tolerance: int, requested: int)
--     -> exists
SELECT * FROM skein_take_paced(:clock, :key, :spacing, :tolerance, :requested);

-- name: read_turn_times(clock: real?, ticket: text, line: text, lifeline: text)
--     -> one (now: int, ticket: int?, line: int?, lifeline: int?)
SELECT skein_microsecond(:clock) AS now,
    (SELECT arrival FROM skein_paced_limits WHERE key = :ticket) AS ticket,
    (SELECT arrival FROM skein_paced_limits WHERE key = :line) AS line,
    (SELECT arrival FROM skein_paced_limits WHERE key = :lifeline) AS lifeline;

-- name: write_turn_time(key: text, time: int) -> exists
-- Long keys are not recorded in full, since each job has its own, and nobody lists them.
INSERT INTO skein_paced_limits (key, arrival) VALUES (:key, :time)
ON CONFLICT (key) DO UPDATE SET arrival = excluded.arrival RETURNING 1;

-- name: remove_turn_time(key: text) -> exists
-- Returns whether the key has a time afterwards, as `write_turn_time` does, and so never a row.
DELETE FROM skein_paced_limits WHERE key = :key;

-- name: book_slot(key: text, earliest: int, latest: int, spacing: int) -> one int
-- Returns no row if the next slot begins after `latest`.
INSERT INTO skein_paced_limits AS l (key, arrival)
VALUES (:key, :earliest::bigint + :spacing::bigint)
ON CONFLICT (key) DO UPDATE SET arrival = greatest(l.arrival + :spacing::bigint, excluded.arrival)
WHERE l.arrival <= :latest
RETURNING l.arrival - :spacing::bigint;

-- name: find_ticket(label: text) -> one text
SELECT key FROM skein_paced_limits
WHERE split_part(key, ' ', 2) LIKE '0/%/' || :label::text LIMIT 1;

-- name: prune_slice(clock: real?, older_than: int) -> one (count: int)
SELECT skein_prune_rate_limits(:clock, :older_than) AS count;
