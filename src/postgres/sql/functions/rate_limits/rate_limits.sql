-- Takes the permits of rate limits.
--
-- Both functions that take permits return a row for each one. If there were fewer than `requested`,
-- a last row with the `number` 0 has the seconds until the next permit. When no permit is left they
-- only read, which costs no commit.
--
-- Each permit leaves a dead version of a row, so they scan backward, like `_skein_find_watermark`.

-- The current time in epoch microseconds, unless the caller has a clock of its own.
CREATE OR REPLACE FUNCTION _skein_microsecond(clock DOUBLE PRECISION) RETURNS BIGINT
LANGUAGE sql AS $$
    SELECT round(coalesce(clock, extract(epoch FROM clock_timestamp())) * 1e6)::bigint
$$;

-- Removes up to two rows of each kind that have been unused for longer than `core::max_window`.
CREATE OR REPLACE FUNCTION _skein_clean_up_rate_limits(now BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    unused_since CONSTANT BIGINT := now - 32 * 86400;
BEGIN
    IF _skein_may_clean_up('rate limits') THEN
        DELETE FROM skein_rate_windows WHERE ctid = ANY (ARRAY(
            SELECT w.ctid FROM skein_rate_windows w WHERE w.starts_at + 0 < unused_since
            ORDER BY w.starts_at + 0 LIMIT 2 FOR UPDATE SKIP LOCKED));
        DELETE FROM skein_paced_limits WHERE ctid = ANY (ARRAY(
            SELECT l.ctid FROM skein_paced_limits l WHERE l.arrival_minute < unused_since / 60
            ORDER BY l.arrival_minute LIMIT 2 FOR UPDATE SKIP LOCKED));
    END IF;
END $$;

-- Takes permits of a limit that allows `permits` in each window of `window_length` seconds.
-- A call stays in the window in which it began, even if it waits for the row. In the next window it
-- would queue again behind later calls, and could starve.
CREATE OR REPLACE FUNCTION _skein_take_in_window(clock DOUBLE PRECISION, limit_name TEXT,
    permits BIGINT, window_length BIGINT, requested BIGINT)
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION) LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    window_start CONSTANT BIGINT := floor(now)::bigint / window_length * window_length;
    taken_count CONSTANT BIGINT := (SELECT w.taken FROM skein_rate_windows w
        WHERE w.name = limit_name AND w.starts_at BETWEEN window_start AND window_start
        ORDER BY w.starts_at DESC LIMIT 1);
    locked_row TID;
    granted_count BIGINT;
BEGIN
    IF taken_count IS NULL THEN
        INSERT INTO skein_rate_windows (name, starts_at, taken) VALUES (limit_name, window_start, 0)
        ON CONFLICT DO NOTHING;
        PERFORM _skein_clean_up_rate_limits(floor(now)::bigint);
    END IF;
    IF coalesce(taken_count, 0) < permits THEN
        SELECT w.ctid, least(requested, permits - w.taken) INTO locked_row, granted_count
        FROM skein_rate_windows w
        WHERE w.name = limit_name AND w.starts_at BETWEEN window_start AND window_start
            AND w.taken < permits
        ORDER BY w.starts_at DESC LIMIT 1 FOR UPDATE;
        UPDATE skein_rate_windows w SET taken = w.taken + granted_count WHERE w.ctid = locked_row;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF coalesce(granted_count, 0) < requested THEN
        RETURN QUERY SELECT 0::bigint, window_start + window_length - now;
    END IF;
END $$;

-- Takes permits of a paced limit. `spacing` and `tolerance` are the microseconds of
-- `core::permit_spacing`. An arrival time too far ahead was stored under another clock, and is
-- pulled back.
CREATE OR REPLACE FUNCTION _skein_take_paced(clock DOUBLE PRECISION, limit_key TEXT, spacing BIGINT,
    tolerance BIGINT, requested BIGINT)
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION) LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    next_arrival BIGINT := (SELECT l.arrival FROM skein_paced_limits l
        WHERE l.key BETWEEN limit_key AND limit_key ORDER BY l.key DESC LIMIT 1);
    -- Read after the row, so that no permit seems to have been taken in the future.
    now BIGINT := _skein_microsecond(clock);
    locked_row TID;
    granted_count BIGINT := 0;
BEGIN
    IF next_arrival IS NULL OR next_arrival - now NOT BETWEEN tolerance + 1 AND tolerance + spacing
    THEN
        LOOP
            SELECT l.ctid, l.arrival INTO locked_row, next_arrival FROM skein_paced_limits l
            WHERE l.key BETWEEN limit_key AND limit_key ORDER BY l.key DESC LIMIT 1 FOR UPDATE;
            EXIT WHEN FOUND;
            INSERT INTO skein_paced_limits VALUES (limit_key, now) ON CONFLICT DO NOTHING;
            PERFORM _skein_clean_up_rate_limits(now / 1000000);
        END LOOP;
        now := _skein_microsecond(clock); -- again, since it may have waited for the row's lock
        next_arrival := least(greatest(next_arrival, now), now + tolerance + spacing);
        IF next_arrival - now <= tolerance THEN
            granted_count := least(requested, (tolerance - (next_arrival - now)) / spacing + 1);
        END IF;
        next_arrival := next_arrival + granted_count * spacing;
        UPDATE skein_paced_limits l SET arrival = next_arrival WHERE l.ctid = locked_row;
    END IF;
    RETURN QUERY SELECT n, NULL::float8 FROM generate_series(1, granted_count) AS n;
    IF granted_count < requested THEN
        RETURN QUERY SELECT 0::bigint, (next_arrival - tolerance - now) / 1e6::float8;
    END IF;
END $$;

-- Removes one slice of the windows that began more than `age` seconds ago, and of the paced limits
-- whose whole burst is available. Returns how many rows it has removed.
CREATE OR REPLACE FUNCTION _skein_prune_rate_limits(clock DOUBLE PRECISION, age BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := _skein_microsecond(clock);
    window_count BIGINT;
    paced_count BIGINT;
BEGIN
    DELETE FROM skein_rate_windows WHERE ctid = ANY (ARRAY(
        SELECT w.ctid FROM skein_rate_windows w
        WHERE w.starts_at + 0 < (SELECT _skein_add(_skein_now(clock), -age))
        ORDER BY w.starts_at + 0 LIMIT _skein_slice_size() FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS window_count = ROW_COUNT;
    DELETE FROM skein_paced_limits WHERE key = ANY (ARRAY(
        SELECT l.key FROM skein_paced_limits l
        WHERE l.arrival_minute <= now / 60000000 AND l.arrival <= now
        ORDER BY l.arrival_minute LIMIT _skein_slice_size() - window_count
        FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS paced_count = ROW_COUNT;
    IF window_count + paced_count > 0 THEN
        PERFORM _skein_wake('rate limits'); -- a limit that is in use may have been among them
    END IF;
    RETURN window_count + paced_count;
END $$;
