-- The statements of rate limits. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- A row without a `pause` is a permit.

-- name: take_in_window(clock: real?, name: text, permits: int, window_length: int,
--     requested: int) -> one (number: int, pause: real?)
SELECT * FROM _skein_take_in_window(:clock, :name, :permits, :window_length, :requested);

-- name: take_paced(clock: real?, key: text, spacing: int, tolerance: int, requested: int)
--     -> one (number: int, pause: real?)
SELECT * FROM _skein_take_paced(:clock, :key, :spacing, :tolerance, :requested);

-- These take one permit of each of several limits, in the order in which rows are locked.

-- name: take_in_windows(clock: real?, names: text[], permits: int[], window_lengths: int[])
--     -> one (number: int, pause: real?)
SELECT r.number, t.pause
FROM (SELECT * FROM unnest(:names::text[], :permits::bigint[], :window_lengths::bigint[])
        WITH ORDINALITY AS r (name, permits, window_length, number) ORDER BY name OFFSET 0) AS r,
    _skein_take_in_window(:clock, r.name, r.permits, r.window_length, 1) AS t;

-- name: take_several_paced(clock: real?, keys: text[], spacings: int[], tolerances: int[])
--     -> one (number: int, pause: real?)
SELECT r.number, t.pause
FROM (SELECT * FROM unnest(:keys::text[], :spacings::bigint[], :tolerances::bigint[])
        WITH ORDINALITY AS r (key, spacing, tolerance, number) ORDER BY key OFFSET 0) AS r,
    _skein_take_paced(:clock, r.key, r.spacing, r.tolerance, 1) AS t;

-- name: prune_slice(clock: real?, older_than: int) -> one (count: int)
SELECT _skein_prune_rate_limits(:clock, :older_than) AS count;
