-- Claiming messages: a claim leases a group, and returns its first message.
--
-- Each scan starts at a low watermark. low_watermarks.sql explains their levels, and why groups
-- that were never served have negative turns. publish.sql explains the strength of the locks.

CREATE OR REPLACE FUNCTION _skein_harel_has_message(name TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = name);
END $$;

-- Whether a group whose lease or delay has ended begins with a crash suspect; see
-- `core::is_suspect_message`.
CREATE OR REPLACE FUNCTION _skein_harel_is_suspect(name TEXT, holder TEXT, max_attempts BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF max_attempts = 0 OR holder = '__parked__' THEN
        RETURN false;
    END IF;
    RETURN ((SELECT greatest(m.attempts, 1) FROM harel_transport_messages m
        WHERE m.group_id BETWEEN name AND name
        ORDER BY m.group_id, m.seq LIMIT 1) = max_attempts - 1) IS TRUE;
END $$;

-- Locks and returns candidates for a claim: free groups, and groups whose lease or delay has ended.
-- It skips locked rows, so it never waits for another transaction. With `needs_message`, it also
-- skips empty groups. It returns one crash suspect if `may_take_suspect` is set, and otherwise
-- none.
CREATE OR REPLACE FUNCTION _skein_harel_choose(most BIGINT, min_priority BIGINT,
    routing_keys TEXT[], or_without_key BOOLEAN, moment DOUBLE PRECISION, starts BIGINT[],
    needs_message BOOLEAN, max_attempts BIGINT = 0, may_take_suspect BOOLEAN = false)
RETURNS TABLE (place TID, group_id TEXT, turn BIGINT, had_lapsed BOOLEAN)
LANGUAGE plpgsql AS $$
DECLARE
    min_class CONSTANT INT := least(greatest(min_priority, 0), _skein_top_class());
    chosen BIGINT;
BEGIN
    IF routing_keys IS NULL THEN
        -- First the groups that were never served, then the others.
        FOR first_level IN 0 .. _skein_class_count() BY _skein_class_count() LOOP
            RETURN QUERY
            SELECT f.* FROM generate_series(min_class, _skein_top_class()) AS class
            CROSS JOIN LATERAL (
                SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
                WHERE g.locked_by IS NULL AND g.priority >= 0
                    AND least(g.priority, _skein_top_class()) = class
                    AND g.turn >= starts[first_level + class + 1]
                    AND g.turn <= CASE WHEN first_level = 0 THEN -1 ELSE _skein_max_bigint() END
                    AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
                ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f;
            GET DIAGNOSTICS chosen = ROW_COUNT;
            -- Groups that were served before must still compete with the lapsed ones below.
            IF first_level = 0 AND chosen >= most THEN
                RETURN;
            END IF;
        END LOOP;
    ELSE
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level
        CROSS JOIN unnest(routing_keys) AS k CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key = k
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE level % _skein_class_count() >= min_class;
        RETURN QUERY
        SELECT f.* FROM generate_series(0, _skein_blocked_level() - 1) AS level CROSS JOIN LATERAL (
            SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0 AND g.routing_key IS NULL
                AND least(g.priority, _skein_top_class()) = level % _skein_class_count()
                AND g.turn >= starts[level + 1]
                AND g.turn <= CASE WHEN level < _skein_class_count() THEN -1
                    ELSE _skein_max_bigint() END
                AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            ORDER BY g.turn LIMIT most FOR NO KEY UPDATE SKIP LOCKED) AS f
        WHERE or_without_key AND level % _skein_class_count() >= min_class;
    END IF;
    -- A lease lapses here. No index orders these groups by turn, so only those that lapsed first
    -- are sorted: 256 more than are needed, as on SQLite.
    RETURN QUERY
    WITH lapsed AS (
        SELECT g.ctid AS tid, g.turn,
            max_attempts > 0
                AND _skein_harel_is_suspect(g.group_id, g.locked_by, max_attempts) AS is_suspect
        FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment AND g.priority >= min_priority
            AND g.lock_expiry >= starts[_skein_blocked_level() + 1]
            AND (NOT needs_message OR _skein_harel_has_message(g.group_id))
            AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                OR or_without_key AND g.routing_key IS NULL)
            AND (max_attempts = 0 OR may_take_suspect
                OR NOT _skein_harel_is_suspect(g.group_id, g.locked_by, max_attempts))
        ORDER BY g.lock_expiry LIMIT most + 256
    ), allowed AS (
        SELECT * FROM lapsed l WHERE NOT l.is_suspect
        UNION ALL
        (SELECT * FROM lapsed l WHERE l.is_suspect ORDER BY l.turn LIMIT 1)
    )
    SELECT f.* FROM (SELECT * FROM allowed l ORDER BY l.turn) AS l CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, g.locked_by <> '__parked__' FROM harel_transport_groups g
        -- Another claim may just have taken it. IS TRUE keeps the planner from the index of leases.
        WHERE g.ctid = l.tid AND (g.locked_by IS NOT NULL AND g.lock_expiry < moment) IS TRUE
            AND NOT _skein_is_extended(g.locked_by, moment)
        FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

-- Locks and returns candidates for a claim from a transport with more empty groups than one claim
-- removes. It finds free groups through the index of messages, and considers only the first that it
-- meets there.
CREATE OR REPLACE FUNCTION _skein_harel_choose_by_message(most BIGINT, min_priority BIGINT,
    routing_keys TEXT[], or_without_key BOOLEAN)
RETURNS TABLE (place TID, group_id TEXT, turn BIGINT, had_lapsed BOOLEAN)
LANGUAGE plpgsql AS $$
BEGIN
    RETURN QUERY
    WITH RECURSIVE names (name) AS (
        SELECT min(m.group_id) FROM harel_transport_messages m
        UNION ALL
        SELECT (SELECT min(m.group_id) FROM harel_transport_messages m WHERE m.group_id > n.name)
        FROM names n WHERE n.name IS NOT NULL
    ), candidates AS (
        SELECT g.* FROM (SELECT * FROM names LIMIT _skein_slice_size()) AS n CROSS JOIN LATERAL (
            SELECT g.ctid AS tid, g.turn FROM harel_transport_groups g WHERE g.group_id = n.name
                AND (g.priority >= min_priority
                    AND (routing_keys IS NULL OR g.routing_key = ANY (routing_keys)
                        OR or_without_key AND g.routing_key IS NULL)) IS TRUE OFFSET 0) AS g
    )
    SELECT f.* FROM (SELECT * FROM candidates c ORDER BY c.turn) AS c CROSS JOIN LATERAL (
        SELECT g.ctid, g.group_id, g.turn, false FROM harel_transport_groups g
        WHERE g.ctid = c.tid AND (g.locked_by IS NULL) IS TRUE FOR NO KEY UPDATE SKIP LOCKED) AS f
    LIMIT most;
END $$;

-- Stores the error of the first messages of the locked groups whose leases have lapsed.
CREATE OR REPLACE FUNCTION _skein_harel_note_lapses(names TEXT[], lapses BOOLEAN[],
    lease_end DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_store_message_error(left('harel_', -1), head.seq,
        'its worker died, or lost its lease', lease_end)
    FROM unnest(names, lapses) AS c (group_id, had_lapsed) CROSS JOIN LATERAL (
        SELECT m.seq FROM harel_transport_messages m
        WHERE m.group_id BETWEEN c.group_id AND c.group_id
        ORDER BY m.group_id, m.seq LIMIT 1) AS head
    WHERE c.had_lapsed;
END $$;

-- Claims one message for each token, as far as there are any. The messages are read after their
-- groups are locked, because until then an ack may remove them.
--
-- If there are too few, a last row with the number 0 has the seconds until the next lease or delay
-- ends. It looks only 5 seconds ahead, since waiters poll that often anyway. A lease still holds at
-- its very end, so the pause is a microsecond longer. A claim removes about one slice of empty
-- groups, and reports `_skein_unfinished_pause()` if there may be more.
CREATE OR REPLACE FUNCTION _skein_harel_claim(min_priority BIGINT, routing_keys TEXT[],
    or_without_key BOOLEAN, moment DOUBLE PRECISION, tokens TEXT[], lengths DOUBLE PRECISION[],
    max_attempts BIGINT = 0, may_take_suspect BOOLEAN = false)
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION, seq BIGINT, group_id TEXT, event TEXT,
    lease_end DOUBLE PRECISION, had_lapsed BOOLEAN, headers TEXT, attempts BIGINT,
    routing_key TEXT, published_at DOUBLE PRECISION)
LANGUAGE plpgsql AS $$
DECLARE
    requested CONSTANT BIGINT := cardinality(tokens);
    claimed BIGINT := 0;
    claimed_now BIGINT;
    tids TID[];
    names TEXT[];
    lapses BOOLEAN[];
    watermark RECORD;
    starts BIGINT[];
    most BIGINT;
    empty_count BIGINT := 0;
    removed_count BIGINT := 0;
    needs_message BOOLEAN := false;
    is_unfinished BOOLEAN := false;
BEGIN
    PERFORM _skein_need_new_numbers();
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    watermark := _skein_read_watermark('transport harel_');
    starts := _skein_harel_starts(watermark.ranges);
    LOOP
        most := requested - claimed + empty_count; -- where one group was empty, there may be many
        IF is_unfinished THEN
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses FROM _skein_harel_choose_by_message(requested - claimed,
                min_priority, routing_keys, or_without_key) AS c;
        ELSE
            SELECT array_agg(c.place), array_agg(c.group_id), array_agg(c.had_lapsed)
            INTO tids, names, lapses
            FROM (SELECT * FROM _skein_harel_choose(most, min_priority, routing_keys,
                or_without_key, moment, starts, needs_message, max_attempts, may_take_suspect)
                ORDER BY turn LIMIT most) AS c;
        END IF;
        EXIT WHEN names IS NULL;
        PERFORM _skein_harel_follow_clock(moment);
        IF true = ANY (lapses) THEN
            PERFORM _skein_harel_note_lapses(names, lapses, moment + lengths[1]);
        END IF;

        RETURN QUERY
        WITH heads AS MATERIALIZED (
            SELECT claimed + row_number() OVER () AS number, h.*,
                nextval('skein_harel_turns') AS turn
            FROM (SELECT c.tid, c.group_id, c.had_lapsed, m.*
                FROM unnest(tids, names, lapses) WITH ORDINALITY
                    AS c (tid, group_id, had_lapsed, number)
                CROSS JOIN LATERAL (SELECT m.ctid AS head, m.seq, m.event, m.headers,
                        m.published_at, greatest(m.attempts, c.had_lapsed::INT) + 1 AS attempt
                    FROM harel_transport_messages m
                    -- With an equality, the planner could take the order from the primary key.
                    WHERE m.group_id BETWEEN c.group_id AND c.group_id
                    ORDER BY m.group_id, m.seq LIMIT 1) AS m
                ORDER BY c.number LIMIT requested - claimed) AS h
        ), leased AS (
            UPDATE harel_transport_groups g
            SET locked_by = tokens[h.number], lock_expiry = moment + lengths[h.number],
                claimed_at = moment, turn = h.turn
            FROM heads h WHERE g.ctid = h.tid RETURNING h.*, g.routing_key
        ), counted AS (
            UPDATE harel_transport_messages m SET attempts = h.attempt
            FROM heads h WHERE m.ctid = h.head AND (m.seq = h.seq) IS TRUE AND h.attempt > 1
        )
        SELECT h.number, NULL::DOUBLE PRECISION, h.seq, h.group_id, h.event,
            moment + lengths[h.number], h.had_lapsed, h.headers,
            h.attempt, h.routing_key, h.published_at
        FROM leased h ORDER BY h.number;
        GET DIAGNOSTICS claimed_now = ROW_COUNT;

        claimed := claimed + claimed_now;
        may_take_suspect := may_take_suspect AND true <> ALL (lapses);
        EXIT WHEN claimed_now = cardinality(names) OR is_unfinished;
        -- Some groups had no messages. Remove them, and choose again. Those that a publisher has
        -- locked are still in their places afterwards; if there are only such groups, skip them.
        removed_count := removed_count + _skein_harel_remove_empty(tids);
        EXIT WHEN claimed = requested OR cardinality(names) < most;
        empty_count := empty_count + cardinality(names) - claimed_now;
        is_unfinished := empty_count >= _skein_slice_size() AND removed_count > 0;
        needs_message := empty_count >= _skein_slice_size();
    END LOOP;
    -- Every 250 messages or so: often enough for short scans, and seldom enough for few writes.
    IF claimed > 0 AND (watermark.needs_merge
        OR _skein_is_time_to_raise(pg_sequence_last_value('skein_harel_turns'), claimed, 250))
    THEN
        PERFORM _skein_harel_raise_watermark(moment);
    END IF;
    IF claimed < requested THEN
        RETURN QUERY
        SELECT 0::BIGINT,
            CASE WHEN is_unfinished THEN _skein_unfinished_pause()
                ELSE min(g.lock_expiry) - moment + 0.000001 END,
            NULL::BIGINT, NULL, NULL, NULL::DOUBLE PRECISION, NULL::BOOLEAN, NULL, NULL::BIGINT,
            NULL, NULL::DOUBLE PRECISION
        FROM harel_transport_groups g
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry BETWEEN moment AND moment + 5;
    END IF;
END $$;

-- Like `_skein_harel_claim`, but each claimed message is followed by the others of its batch, with
-- the same number; see `transport::claim_batch`. Their payloads end at 1 MiB.
CREATE OR REPLACE FUNCTION _skein_harel_claim_batches(min_priority BIGINT, routing_keys TEXT[],
    or_without_key BOOLEAN, moment DOUBLE PRECISION, tokens TEXT[], lengths DOUBLE PRECISION[],
    sizes BIGINT[])
RETURNS TABLE (number BIGINT, pause DOUBLE PRECISION, seq BIGINT, group_id TEXT, event TEXT,
    lease_end DOUBLE PRECISION, had_lapsed BOOLEAN, headers TEXT, attempts BIGINT,
    routing_key TEXT, published_at DOUBLE PRECISION)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    name TEXT;
    first_seq BIGINT;
    room BIGINT;
BEGIN
    FOR number, pause, seq, group_id, event, lease_end, had_lapsed, headers, attempts, routing_key,
        published_at IN SELECT * FROM _skein_harel_claim(min_priority, routing_keys, or_without_key,
            moment, tokens, lengths)
    LOOP
        RETURN NEXT;
        CONTINUE WHEN number = 0 OR attempts > 1;
        name := group_id;
        first_seq := seq;
        room := 1048576 - octet_length(event);
        FOR seq, event, headers, published_at IN
            SELECT f.seq, f.event, f.headers, f.published_at FROM (
                SELECT m.*, sum(octet_length(m.event)) OVER (ROWS UNBOUNDED PRECEDING) AS bytes
                FROM (SELECT own.seq, own.event, own.headers, own.published_at
                    FROM harel_transport_messages own
                    WHERE (own.group_id, own.seq) > (name, first_seq)
                        AND own.group_id BETWEEN name AND name
                    ORDER BY own.group_id, own.seq LIMIT sizes[number] - 1) AS m) AS f
            WHERE f.bytes <= room
        LOOP
            RETURN NEXT;
        END LOOP;
    END LOOP;
END $$;

-- Gives a new turn to a group that another program claims, since that program knows no turns.
CREATE OR REPLACE FUNCTION _skein_harel_take_turn() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    NEW.turn := nextval(format('%I.skein_harel_turns', TG_TABLE_SCHEMA));
    RETURN NEW;
END $$;

CREATE OR REPLACE TRIGGER skein_harel_turn BEFORE UPDATE OF locked_by ON harel_transport_groups
FOR EACH ROW WHEN (NEW.locked_by IS NOT NULL AND OLD.locked_by IS DISTINCT FROM NEW.locked_by
    AND NEW.turn = OLD.turn AND NEW.locked_by <> '__parked__')
EXECUTE FUNCTION _skein_harel_take_turn();
