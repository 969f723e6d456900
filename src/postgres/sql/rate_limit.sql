-- The statements of rate limits. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- name: take_in_window(clock: real?, name: text, permits: int, window_length: int,
--     requested: int) -> exists
SELECT * FROM _skein_take_in_window(:clock, :name, :permits, :window_length, :requested);

-- name: take_paced(clock: real?, key: text, spacing: int, tolerance: int, requested: int)
--     -> exists
SELECT * FROM _skein_take_paced(:clock, :key, :spacing, :tolerance, :requested);

-- name: prune_slice(clock: real?, older_than: int) -> one (count: int)
SELECT _skein_prune_rate_limits(:clock, :older_than) AS count;
