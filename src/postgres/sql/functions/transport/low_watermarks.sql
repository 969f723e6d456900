-- The low watermarks of a transport; functions/common/low_watermarks.sql explains the mechanism. A
-- position is a level and a number:
--
--     level    groups                                          number
--     0 to 4   free and never served, by priority class        turn (negative)
--     5 to 9   free and served before: class + class_count     turn
--     10       leased or parked: blocked_level                 lock_expiry
--
-- A group keeps its turn while it is leased, so it may become free before a watermark, which must
-- then be lowered. Levels 5 to 9 stay `turn_lag` turns behind the last turn, so that this is rare.

-- The range from a number to the end of its level.
CREATE OR REPLACE FUNCTION _skein_harel_rest_of_level(level BIGINT, number BIGINT)
RETURNS skein_range LANGUAGE sql IMMUTABLE AS $$
    SELECT skein_range(ARRAY[level, number], ARRAY[level, _skein_max_bigint()])
$$;

-- The number at which the scan of each level starts. The index of an element is its level plus 1.
CREATE OR REPLACE FUNCTION _skein_harel_starts(ranges skein_ranges) RETURNS BIGINT[]
LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN ARRAY(
        SELECT (lower(ranges * skein_ranges(_skein_harel_rest_of_level(level,
            CASE WHEN level = _skein_blocked_level() THEN _skein_min_bigint()
                WHEN level < _skein_class_count() THEN -_skein_new_turn_offset() ELSE 0 END))))[2]
        FROM generate_series(0, _skein_blocked_level()) AS level);
END $$;

-- Does what `_skein_lower_watermark` does, as its definer, so that other programs need no privilege
-- on skein's tables. It therefore resolves no name through a search path that others may write to.
CREATE OR REPLACE FUNCTION _skein_harel_lower_mark() RETURNS TRIGGER LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    max_bigint CONSTANT BIGINT := 9223372036854775807 /* max_bigint */;
    level BIGINT;
    number BIGINT;
    own_table REGCLASS;
BEGIN
    SELECT to_regclass(p.pronamespace::regnamespace || '.harel_transport_groups') INTO own_table
    FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid
    WHERE t.tgrelid = TG_RELID AND t.tgname = TG_NAME AND p.proname = '_skein_harel_lower_mark'
        AND pg_get_userbyid(p.proowner) = current_user; -- an old snapshot may show another function
    IF NOT FOUND THEN -- the transaction's snapshot is older than the installation of this trigger
        RETURN NULL;
    ELSIF coalesce(pg_partition_root(TG_RELID), TG_RELID) IS DISTINCT FROM own_table THEN
        -- A role with EXECUTE has attached this function to a table of its own.
        RAISE insufficient_privilege
            USING MESSAGE = 'this trigger is only for harel_transport_groups';
    END IF;
    level := CASE WHEN NEW.locked_by IS NOT NULL THEN 10 /* blocked_level */
        ELSE least(NEW.priority, 4 /* top_class */)
            + CASE WHEN NEW.turn < 0 THEN 0 ELSE 5 /* class_count */ END END;
    number := CASE WHEN NEW.locked_by IS NULL THEN NEW.turn ELSE floor(NEW.lock_expiry)::bigint END;
    IF NEW.priority >= 0 THEN
        EXECUTE format('INSERT INTO %1$I.skein_watermark_requests (list, generation, range)
            SELECT $1, coalesce($4, m.generation), needed
            FROM %1$I.skein_range($2, $3) AS needed LEFT JOIN (SELECT * FROM %1$I.skein_watermarks
                WHERE list BETWEEN $1 AND $1 ORDER BY list DESC LIMIT 1) AS m ON true
            WHERE $4 IS NOT NULL
                OR NOT (m.ranges @> needed AND coalesce(m.proposed @> needed, true))',
            TG_TABLE_SCHEMA)
        USING 'transport harel_'::text, ARRAY[level, number], ARRAY[level, max_bigint],
            CASE WHEN current_setting('transaction_isolation') <> 'read committed'
                THEN max_bigint END;
    END IF;
    RETURN NULL;
END $$;

REVOKE ALL ON FUNCTION _skein_harel_lower_mark() FROM PUBLIC;

-- The condition has a literal because PostgreSQL prepares it again for every statement.
CREATE OR REPLACE TRIGGER skein_harel_return
AFTER UPDATE OF locked_by, lock_expiry, priority ON harel_transport_groups
FOR EACH ROW WHEN (NEW.locked_by IS NULL
        AND (OLD.locked_by IS NOT NULL OR NEW.priority <> OLD.priority)
        AND NEW.turn < pg_sequence_last_value('skein_harel_turns') - 2000 /* turn_lag */
    OR NEW.locked_by IS NOT NULL
        AND NEW.lock_expiry < date_part('epoch', clock_timestamp()))
EXECUTE FUNCTION _skein_harel_lower_mark();

-- Called before a lease is written. If the clock has stepped back, the lease could end before the
-- watermark, so that is lowered.
CREATE OR REPLACE FUNCTION _skein_harel_follow_clock(moment DOUBLE PRECISION) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_lower_watermark('transport harel_',
        _skein_harel_rest_of_level(_skein_blocked_level(), floor(moment)::bigint), true);
END $$;

-- Takes one step in raising the watermarks of all levels to their first groups.
CREATE OR REPLACE FUNCTION _skein_harel_raise_watermark(moment DOUBLE PRECISION) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    watermark CONSTANT skein_watermarks :=
        _skein_lock_watermark('transport harel_', 'harel_transport_groups');
    last_turn CONSTANT BIGINT := coalesce(pg_sequence_last_value('skein_harel_turns'), 0);
    starts BIGINT[];
    seen skein_ranges := '{}';
    highest BIGINT;
    lowest BIGINT;
BEGIN
    IF watermark.list IS NULL THEN
        RETURN;
    END IF;
    starts := _skein_harel_starts(watermark.ranges);
    FOR level IN 0 .. _skein_blocked_level() LOOP
        IF level = _skein_blocked_level() THEN
            highest := floor(moment);
            SELECT floor(g.lock_expiry) INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= starts[level + 1]
                AND g.lock_expiry < highest
            ORDER BY g.lock_expiry LIMIT 1;
        ELSE
            highest := last_turn - CASE WHEN level < _skein_class_count()
                THEN _skein_new_turn_offset() ELSE _skein_turn_lag() END;
            SELECT g.turn INTO lowest FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn BETWEEN starts[level + 1] AND highest
            ORDER BY g.turn LIMIT 1;
        END IF;
        seen := seen + skein_ranges(_skein_harel_rest_of_level(level, coalesce(lowest, highest)));
    END LOOP;
    PERFORM _skein_raise_watermark(watermark, seen);
END $$;
