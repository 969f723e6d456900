-- Low watermarks: where in an index a claim scans.
--
-- PostgreSQL keeps the index entries of deleted rows while any snapshot may still see them. Beside
-- a backup, a claim that began at the front of its index would walk over every row claimed since.
-- So each queue and each transport has a row in `skein_watermarks`, with the ranges of positions
-- that are worth a scan. Each range begins at a low watermark, and
--
--     every claimable row lies in `ranges`, or in a range of `skein_watermark_requests`.
--
-- Without a row, the whole index counts. Only claims change the row. A writer that adds a row
-- outside the ranges inserts a request, which a later claim merges. So writers lock nothing here.
--
-- The ranges cannot simply shrink to the rows that a claim sees, because an open transaction may
-- still commit a row elsewhere. A claim proposes new ranges, and a later one adopts them when those
-- transactions have ended:
--
--     +---------+  proposed = seen  +----------+  a later transaction  +-----------+
--     | resting | ----------------> | proposed | --------------------> | published |
--     +---------+                   +----------+                       +-----------+
--                                        ^                                   |
--                                        +-----------------------------------+
--                                          once all older writers have ended:
--                                          ranges = proposed + seen, proposed = seen
--
-- The published row's `xmin` separates the writers. Those with a lower transaction id may have
-- missed the proposal, so the watermark waits for them. Later ones see it, and either add their
-- rows within it or insert a request. For this to hold, a writer must have its transaction id when
-- it first uses `skein_watermarks` or the indexed table, and must choose the positions of its rows
-- afterwards.
--
-- Each adoption begins a generation. Requests older than the previous one have all been merged, so
-- nobody walks over their dead rows. A generation is numbered with the server's microsecond, so a
-- writer whose snapshot hides the current one can still name one that is no older.

CREATE OR REPLACE FUNCTION _skein_new_generation() RETURNS BIGINT LANGUAGE sql AS $$
    SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint
$$;

-- Finds the row of a list. Beside an old snapshot it has many dead versions, which the index lists
-- in the order of their places in the table. A backward scan therefore meets the live one first.
CREATE OR REPLACE FUNCTION _skein_find_watermark(its_list TEXT)
RETURNS TABLE (tid TID, ranges skein_ranges, proposed skein_ranges, generation BIGINT,
    previous_generation BIGINT)
LANGUAGE sql STABLE AS $$
    SELECT m.ctid, m.ranges, m.proposed, m.generation, m.previous_generation FROM skein_watermarks m
    WHERE m.list BETWEEN its_list AND its_list ORDER BY m.list DESC LIMIT 1
$$;

-- The first requests of a list from a generation on, as one value, and their number.
CREATE OR REPLACE FUNCTION _skein_requested_ranges(its_list TEXT, its_generation BIGINT)
RETURNS TABLE (ranges skein_ranges, count BIGINT) LANGUAGE sql STABLE AS $$
    SELECT coalesce(range_agg(oldest.range), '{}'), count(*) FROM (
        SELECT r.range FROM skein_watermark_requests r
        WHERE r.list = its_list AND r.generation >= its_generation
        LIMIT _skein_max_ranges()) AS oldest
$$;

-- The ranges that a claim must scan, and whether it should merge the requests.
CREATE OR REPLACE FUNCTION _skein_ranges_to_scan(its_list TEXT)
RETURNS TABLE (ranges skein_ranges, needs_merge BOOLEAN) LANGUAGE sql STABLE AS $$
    SELECT coalesce(CASE WHEN r.count < _skein_max_ranges() THEN m.ranges + r.ranges END, '{(,)}'),
        r.count >= _skein_max_ranges() / 4
    FROM (SELECT) AS one_row LEFT JOIN _skein_find_watermark(its_list) AS m ON true,
        _skein_requested_ranges(its_list, m.previous_generation) AS r
    OFFSET 0
$$;

-- Returns the row of `_skein_ranges_to_scan` as one value, for use in an expression.
CREATE OR REPLACE FUNCTION _skein_read_watermark(its_list TEXT, OUT ranges skein_ranges,
    OUT needs_merge BOOLEAN)
LANGUAGE plpgsql STABLE AS $$
BEGIN
    SELECT * INTO ranges, needs_merge FROM _skein_ranges_to_scan(its_list);
END $$;

-- Makes sure that claims scan a range in which this transaction has put a row.
--
-- A transaction with a snapshot of its own may see an outdated watermark. It always inserts a
-- request, unless the range `is_permanent`: one that no proposal leaves out.
CREATE OR REPLACE FUNCTION _skein_lower_watermark(its_list TEXT, needed skein_range,
    is_permanent BOOLEAN = false)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    is_current CONSTANT BOOLEAN := current_setting('transaction_isolation') = 'read committed';
    watermark RECORD;
BEGIN
    SELECT * INTO watermark FROM _skein_find_watermark(its_list);
    IF is_current OR is_permanent THEN
        IF NOT FOUND
            OR watermark.ranges @> needed AND coalesce(watermark.proposed @> needed, true)
        THEN
            RETURN;
        END IF;
        IF (SELECT r.ranges @> needed
            FROM _skein_requested_ranges(its_list, watermark.previous_generation) r)
        THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO skein_watermark_requests (list, generation, range)
    VALUES (its_list, CASE WHEN is_current THEN watermark.generation
        WHEN NOT is_permanent AND _skein_new_generation() > watermark.generation
            THEN _skein_new_generation()
        ELSE _skein_max_bigint() END, needed); -- the clock may have been set back
END $$;

-- True about once for every `period` claimed rows. `number` rises from call to call, like the id of
-- a claimed job. Because its steps may have any size, it is scattered first: 624 / 1009 is close to
-- the golden ratio, which spreads consecutive numbers most evenly.
CREATE OR REPLACE FUNCTION _skein_is_time_to_raise(number BIGINT, claimed BIGINT, period BIGINT)
RETURNS BOOLEAN LANGUAGE sql IMMUTABLE AS $$
    SELECT abs(number % 1009) * 624 % 1009 * period < claimed * 1009
$$;

-- Whether a writer with a transaction id lower than `version` is still open. If it is more than
-- 1,000 transactions old, the client gets a line for its log; see `outcome::log_line`.
CREATE OR REPLACE FUNCTION _skein_has_open_writer(its_table REGCLASS, version XID)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    writer_pid INT;
    writer_age INT;
BEGIN
    SELECT max(l.pid), max(age(l.transactionid)) INTO writer_pid, writer_age
    FROM pg_locks l GROUP BY l.virtualtransaction
    HAVING bool_or(l.relation IN (its_table, 'skein_watermarks'::regclass))
        AND bool_or(age(l.transactionid) > age(version))
    ORDER BY 2 DESC LIMIT 1;
    IF writer_age > 1000 THEN
        RAISE INFO USING ERRCODE = 'SK001', MESSAGE = format('claims from %s become slower while '
            'the transaction of server process %s is open, since it may still add rows',
            its_table, writer_pid);
    END IF;
    RETURN FOUND;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN true;
END $$;

-- Writes a locked watermark. The EXCEPTION clause makes a subtransaction, whose id becomes the
-- row's `xmin` and is higher than that of every transaction that has one already.
CREATE OR REPLACE FUNCTION _skein_write_watermark(watermark skein_watermarks) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF (SELECT count(*) FROM unnest(watermark.ranges)) > _skein_max_ranges() THEN
        watermark.ranges := skein_ranges(range_merge(watermark.ranges));
        watermark.proposed := skein_ranges(range_merge(watermark.proposed));
    END IF;
    UPDATE skein_watermarks m SET ranges = watermark.ranges, proposed = watermark.proposed,
        is_published = watermark.is_published, generation = watermark.generation,
        previous_generation = watermark.previous_generation
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(watermark.list));
EXCEPTION WHEN no_data_found THEN
    RAISE;
END $$;

-- Whether this transaction is the one to insert a missing row that claims share. A claim in SQL may
-- be part of a long transaction, and an insert of the same key would wait for that.
CREATE OR REPLACE FUNCTION _skein_may_create_row(its_table REGCLASS, key TEXT) RETURNS BOOLEAN
LANGUAGE sql AS $$
    SELECT pg_try_advisory_xact_lock(hashtextextended(key, its_table::oid::bigint))
$$;

-- Locks a watermark and merges its requests. Returns it if it can take a step of the diagram now,
-- and the caller must then call `_skein_raise_watermark`. Otherwise returns NULL.
CREATE OR REPLACE FUNCTION _skein_lock_watermark(its_list TEXT, its_table REGCLASS)
RETURNS skein_watermarks LANGUAGE plpgsql AS $$
DECLARE
    max_requests CONSTANT BIGINT := 10000;
    watermark skein_watermarks;
    version XID;
    snapshot PG_SNAPSHOT;
    can_step BOOLEAN;
    requested skein_ranges;
    request_count BIGINT;
BEGIN
    IF NOT EXISTS (SELECT FROM _skein_find_watermark(its_list)) THEN
        INSERT INTO skein_watermarks (list) SELECT its_list
        WHERE _skein_may_create_row('skein_watermarks', its_list) ON CONFLICT DO NOTHING;
    END IF;
    SELECT * INTO watermark FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(its_list)) FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    SELECT m.xmin, pg_current_snapshot() INTO version, snapshot FROM skein_watermarks m
    WHERE m.ctid = (SELECT tid FROM _skein_find_watermark(its_list));
    IF age(version) < age(pg_snapshot_xmax(snapshot)::xid) - 1000 THEN
        -- A row that seems to come from the future is so old that transaction ids have wrapped. One
        -- that this transaction has written is only a little ahead of its snapshot.
        watermark.proposed := NULL;
    END IF;
    can_step := CASE
        WHEN watermark.proposed IS NULL THEN true
        WHEN age(version) <= 0 THEN false -- this transaction may have written it
        WHEN NOT watermark.is_published THEN true
        WHEN age(version) >= age(pg_snapshot_xmin(snapshot)::xid) THEN true -- no older one is open
        -- A long transaction may not be a writer. The check is expensive, so short ones skip it.
        WHEN age(pg_snapshot_xmin(snapshot)::xid) <= 50 THEN false
        ELSE NOT _skein_has_open_writer(its_table, version) END;

    WITH merged AS (
        DELETE FROM skein_watermark_requests WHERE ctid = ANY (ARRAY(
            SELECT r.ctid FROM skein_watermark_requests r
            WHERE r.list = its_list AND r.generation >= watermark.previous_generation
            LIMIT max_requests))
        RETURNING range
    )
    SELECT coalesce(range_agg(range), '{}'), count(*) INTO requested, request_count FROM merged;
    watermark.ranges := watermark.ranges + requested;
    watermark.proposed := watermark.proposed + requested;
    IF can_step AND request_count < max_requests THEN
        RETURN watermark;
    ELSIF request_count > 0 THEN
        PERFORM _skein_write_watermark(watermark);
    END IF;
    RETURN NULL;
END $$;

-- Takes one step of the diagram. `seen` covers the claimable rows, which the caller has searched
-- after `_skein_lock_watermark`.
CREATE OR REPLACE FUNCTION _skein_raise_watermark(watermark skein_watermarks, seen skein_ranges)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    seen := seen * watermark.ranges;
    IF watermark.proposed IS NULL THEN
        watermark.proposed := seen;
        watermark.is_published := false;
    ELSIF NOT watermark.is_published THEN
        watermark.is_published := true;
    ELSE
        watermark.ranges := watermark.proposed + seen;
        watermark.proposed := seen;
        watermark.is_published := false;
        watermark.previous_generation := watermark.generation;
        watermark.generation := greatest(watermark.generation + 1, _skein_new_generation());
    END IF;
    PERFORM _skein_write_watermark(watermark);
END $$;

-- ---- Cleanups -----------------------------------------------------------------------------------

-- The position at which the removal of a table's old rows resumes. Unlike a claim, a cleanup may
-- miss a row for a while. So it waits for no writer, and instead begins at the front again once a
-- minute.
CREATE OR REPLACE FUNCTION _skein_cleanup_start(its_list TEXT, now BIGINT) RETURNS BIGINT
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN coalesce((SELECT CASE WHEN c.minute = now / 60 THEN c.start END FROM skein_cleanups c
        WHERE c.list BETWEEN its_list AND its_list ORDER BY c.list DESC LIMIT 1),
        _skein_min_bigint());
END $$;

-- Stores where the next cleanup begins, unless the write could wait for another transaction, or
-- fail because of one.
CREATE OR REPLACE FUNCTION _skein_advance_cleanup(its_list TEXT, now BIGINT, old_start BIGINT,
    new_start BIGINT)
RETURNS VOID LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF new_start <> old_start AND current_setting('transaction_isolation') = 'read committed'
        AND _skein_may_create_row('skein_cleanups', its_list)
    THEN
        UPDATE skein_cleanups SET start = new_start, minute = now / 60
        WHERE ctid = (SELECT c.ctid FROM skein_cleanups c
            WHERE c.list BETWEEN its_list AND its_list ORDER BY c.list DESC LIMIT 1);
        IF NOT FOUND THEN
            INSERT INTO skein_cleanups VALUES (its_list, new_start, now / 60);
        END IF;
    END IF;
END $$;

-- Whether a write may remove old notifications or rate limits; see core/retention.hpp. One
-- transaction at a time does, so that no write waits for another, or fails because of one.
CREATE OR REPLACE FUNCTION _skein_may_clean_up(its_rows TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    RETURN current_setting('transaction_isolation') = 'read committed'
        AND NOT EXISTS (SELECT FROM skein_cleanups c WHERE c.list = 'own retention of ' || its_rows)
        AND _skein_may_create_row('skein_cleanups', its_rows);
END $$;
