-- Publishing messages.
--
-- An ack removes a group that has no more messages, and must not do so while one is being
-- published. So a publisher locks the group, but only FOR KEY SHARE, which conflicts with nothing
-- except a removal. Workers lock groups FOR NO KEY UPDATE, and so never wait for a publisher's
-- transaction.

-- Removes those of the groups that have no messages and no publisher. Returns how many.
--
-- The messages are read again after the lock, since a publisher may have committed just before it.
-- A transaction with a snapshot of its own cannot do that, and leaves the groups to the next claim.
CREATE OR REPLACE FUNCTION _skein_harel_remove_empty(tids TID[])
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    removed_count BIGINT := 0;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN 0;
    END IF;
    tids := ARRAY(SELECT g.ctid FROM harel_transport_groups g WHERE g.ctid = ANY (tids)
        AND NOT EXISTS (SELECT FROM harel_transport_messages m
            WHERE m.group_id = g.group_id OFFSET 0)
        FOR UPDATE SKIP LOCKED);
    IF tids <> '{}' THEN
        DELETE FROM harel_transport_groups g WHERE g.ctid = ANY (tids) AND NOT EXISTS (
            SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id OFFSET 0);
        GET DIAGNOSTICS removed_count = ROW_COUNT;
    END IF;
    RETURN removed_count;
END $$;

-- Whether one of the groups was removed after this transaction took its snapshot. The
-- subtransaction is always undone, because many that commit slow down the whole server.
CREATE OR REPLACE FUNCTION _skein_harel_has_removed(names TEXT[])
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM harel_transport_groups g WHERE g.group_id = ANY (names) FOR KEY SHARE;
    RAISE no_data_found;
EXCEPTION
    WHEN no_data_found THEN RETURN false;
    WHEN serialization_failure THEN RETURN true;
END $$;

-- Whether a free group has had its last turn over a second ago; see `core::max_wait_for_turn`. It
-- examines the first such group of each class, and the first 100 whose lease or delay has ended.
CREATE OR REPLACE FUNCTION _skein_harel_is_any_starving(moment DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
DECLARE
    starts CONSTANT BIGINT[] :=
        _skein_harel_starts((_skein_read_watermark('transport harel_')).ranges);
BEGIN
    RETURN EXISTS (SELECT FROM generate_series(0, _skein_top_class()) AS class CROSS JOIN LATERAL (
            SELECT g.claimed_at, g.lock_expiry FROM harel_transport_groups g
            WHERE g.locked_by IS NULL AND g.priority >= 0
                AND least(g.priority, _skein_top_class()) = class
                AND g.turn >= starts[_skein_class_count() + class + 1]
            ORDER BY g.turn LIMIT 1) AS first_group
        WHERE coalesce(first_group.claimed_at, first_group.lock_expiry) < moment - 1)
        OR EXISTS (SELECT FROM (
            SELECT g.claimed_at, g.priority FROM harel_transport_groups g
            WHERE g.locked_by IS NOT NULL AND g.lock_expiry < moment
                AND g.lock_expiry >= starts[_skein_blocked_level() + 1]
            ORDER BY g.lock_expiry LIMIT 100) AS lapsed
        WHERE lapsed.priority >= 0 AND coalesce(lapsed.claimed_at < moment - 1, true));
END $$;

-- Appends messages, and creates their groups. A new group waits behind all others with `are_last`,
-- and while another one is starving.
CREATE OR REPLACE FUNCTION _skein_harel_publish(clock DOUBLE PRECISION, group_ids TEXT[],
    events TEXT[], priorities BIGINT[], routing_keys TEXT[], are_last BOOLEAN[], all_headers TEXT[],
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (number BIGINT, seq BIGINT, is_new BOOLEAN)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    has_snapshot CONSTANT BOOLEAN := current_setting('transaction_isolation') <> 'read committed';
    removed TEXT[] := '{}'; -- groups that only an old snapshot still shows
    has_all_groups BOOLEAN := false;
BEGIN
    PERFORM pg_current_xact_id(); -- the low watermarks need this before any turn is taken
    PERFORM _skein_need_new_numbers();
    IF has_snapshot AND _skein_harel_has_removed(group_ids) THEN
        removed := ARRAY(SELECT name FROM unnest(group_ids) AS name
            WHERE _skein_harel_has_removed(ARRAY[name]));
    END IF;
    clock := _skein_instant(clock);
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_harel_turns') AS turn,
                request.is_last OR (SELECT _skein_harel_is_any_starving(clock)) AS goes_last
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS place) AS message
                ORDER BY group_id COLLATE "C", place) AS first_message
                ORDER BY place OFFSET 0) AS request
            WHERE CASE WHEN request.group_id = ANY (removed) THEN true
                ELSE NOT EXISTS (SELECT FROM harel_transport_groups g
                    WHERE g.group_id = request.group_id
                    OFFSET 0 FOR KEY SHARE) END
        ), created AS (
            INSERT INTO harel_transport_groups (group_id, priority, routing_key, turn, lock_expiry)
            SELECT m.group_id, m.priority, m.routing_key,
                m.turn - CASE WHEN m.goes_last THEN 0 ELSE _skein_new_turn_offset() END,
                CASE WHEN m.goes_last THEN clock END
            FROM missing m ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
        EXIT WHEN has_snapshot; -- a conflict was with its own row; any other one is an error
    END LOOP;

    RETURN QUERY
    WITH added AS (
        INSERT INTO harel_transport_messages AS m (group_id, event, headers, published_at)
        SELECT unnest(group_ids), unnest(events), unnest(all_headers), clock RETURNING m.seq
    )
    SELECT row_number() OVER (), a.seq, true FROM added a;
    PERFORM _skein_wake('transport harel_');
END $$;

-- Takes the keys that are free, and returns their array indexes: of equal keys, the first. It waits
-- for a transaction that is taking one of them. A key that a clock far ahead has written is free.
CREATE OR REPLACE FUNCTION _skein_harel_take_keys(moment DOUBLE PRECISION, unique_keys TEXT[],
    periods DOUBLE PRECISION[])
RETURNS SETOF BIGINT LANGUAGE plpgsql AS $$
BEGIN
    RETURN QUERY
    WITH requests AS MATERIALIZED (
        SELECT DISTINCT ON (r.key COLLATE "C") r.*
        FROM unnest(unique_keys, periods) WITH ORDINALITY AS r (key, period, place)
        WHERE r.key IS NOT NULL ORDER BY r.key COLLATE "C", r.place
    ), taken AS (
        INSERT INTO skein_harel_message_keys AS k (key, seq, published_at, expires_at)
        SELECT r.key, r.place, moment, moment + r.period FROM requests r ORDER BY r.key COLLATE "C"
        ON CONFLICT (key) DO UPDATE
        SET seq = excluded.seq, published_at = moment, expires_at = excluded.expires_at
        WHERE k.expires_at <= moment OR k.published_at > moment + _skein_max_clock_skew()
        RETURNING k.seq
    )
    SELECT t.seq FROM taken t; -- the caller replaces it with the number of the message
END $$;

-- Like `_skein_harel_publish`, but leaves out the messages whose unique keys are taken. It also
-- removes a few expired keys.
CREATE OR REPLACE FUNCTION _skein_harel_publish_once(clock DOUBLE PRECISION, group_ids TEXT[],
    events TEXT[], priorities BIGINT[], routing_keys TEXT[], are_last BOOLEAN[], all_headers TEXT[],
    unique_keys TEXT[], periods DOUBLE PRECISION[], anchor REGCLASS = 'skein_parts')
RETURNS TABLE (number BIGINT, seq BIGINT, is_new BOOLEAN)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    moment CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    taken CONSTANT BIGINT[] := ARRAY(SELECT _skein_harel_take_keys(moment, unique_keys, periods));
    fresh RECORD;
    seqs BIGINT[];
BEGIN
    SELECT array_agg(r.place) AS places, array_agg(r.group_id) AS names,
        array_agg(r.event) AS payloads, array_agg(r.priority) AS classes,
        array_agg(r.routing_key) AS routes, array_agg(r.is_last) AS lasts,
        array_agg(r.headers) AS headers, array_agg(r.key) AS keys INTO fresh
    FROM unnest(group_ids, events, priorities, routing_keys, are_last, all_headers, unique_keys)
        WITH ORDINALITY AS r (group_id, event, priority, routing_key, is_last, headers, key, place)
    WHERE r.key IS NULL OR r.place IN (SELECT unnest(taken));
    IF fresh.places IS NOT NULL THEN
        seqs := ARRAY(SELECT p.seq FROM _skein_harel_publish(moment, fresh.names, fresh.payloads,
            fresh.classes, fresh.routes, fresh.lasts, fresh.headers, anchor) AS p);
        INSERT INTO skein_harel_message_keys AS k (key, seq, published_at, expires_at)
        SELECT r.key, r.seq, moment, moment FROM unnest(fresh.keys, seqs) AS r (key, seq)
        WHERE r.key IS NOT NULL ON CONFLICT (key) DO UPDATE SET seq = excluded.seq;
    END IF;
    RETURN QUERY
    SELECT r.place, coalesce(added.seq,
            (SELECT k.seq FROM skein_harel_message_keys k WHERE k.key = r.key COLLATE "C")),
        added.seq IS NOT NULL
    FROM unnest(unique_keys) WITH ORDINALITY AS r (key, place)
    LEFT JOIN unnest(fresh.places, seqs) AS added (place, seq) ON added.place = r.place
    ORDER BY r.place;
    DELETE FROM skein_harel_message_keys WHERE ctid = ANY (ARRAY(
        SELECT k.ctid FROM skein_harel_message_keys k WHERE k.expires_at <= moment
        ORDER BY k.expires_at LIMIT 4 * cardinality(unique_keys) FOR UPDATE SKIP LOCKED));
END $$;
