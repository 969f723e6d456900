-- The statements of rate limits. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- name: take_in_window(clock, name, permits, window_length, requested)
SELECT * FROM skein_take_in_window(:clock, :name, :permits, :window_length, :requested);

-- name: take_paced(clock, key, spacing, tolerance, requested)
SELECT * FROM skein_take_paced(:clock, :key, :spacing, :tolerance, :requested);

-- name: read_turn_times(clock, ticket, line, lifeline)
-- columns: now, ticket, line, lifeline
SELECT skein_microsecond(:clock),
    (SELECT arrival FROM skein_paced_limits WHERE key = :ticket),
    (SELECT arrival FROM skein_paced_limits WHERE key = :line),
    (SELECT arrival FROM skein_paced_limits WHERE key = :lifeline);

-- name: write_turn_time(key, time)
INSERT INTO skein_paced_limits (key, arrival) VALUES (:key, :time)
ON CONFLICT (key) DO UPDATE SET arrival = excluded.arrival RETURNING 1;

-- name: remove_turn_time(key)
DELETE FROM skein_paced_limits WHERE key = :key;

-- name: book_slot(key, earliest, latest, spacing)
-- Returns no row if the next slot begins after `latest`.
INSERT INTO skein_paced_limits AS l (key, arrival)
VALUES (:key, :earliest::bigint + :spacing::bigint)
ON CONFLICT (key) DO UPDATE SET arrival = greatest(l.arrival + :spacing::bigint, excluded.arrival)
WHERE l.arrival <= :latest
RETURNING l.arrival - :spacing::bigint;

-- name: find_ticket(label)
-- The alias makes the connection restore an abbreviated key.
SELECT key AS name FROM skein_paced_limits
WHERE split_part(key, ' ', 2) LIKE '0/%/' || :label::text LIMIT 1;

-- name: prune_slice(clock, older_than)
SELECT skein_prune_rate_limits(:clock, :older_than);
