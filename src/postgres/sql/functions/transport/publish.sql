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

-- Appends messages, and creates their groups. With `are_last`, a new group waits behind all others.
CREATE OR REPLACE FUNCTION _skein_harel_publish(clock DOUBLE PRECISION, group_ids TEXT[],
    events TEXT[], priorities BIGINT[], routing_keys TEXT[], are_last BOOLEAN[], all_headers TEXT[],
    anchor REGCLASS = 'skein_parts')
RETURNS TABLE (at BIGINT) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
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
    WHILE NOT has_all_groups LOOP -- again if another transaction has just created one
        WITH missing AS MATERIALIZED (
            SELECT request.*, nextval('skein_harel_turns')
                - CASE WHEN request.is_last THEN 0 ELSE _skein_new_turn_offset() END AS turn
            FROM (SELECT * FROM (SELECT DISTINCT ON (group_id COLLATE "C") * FROM (
                    SELECT unnest(group_ids) AS group_id, unnest(priorities) AS priority,
                        unnest(routing_keys) AS routing_key, unnest(are_last) AS is_last,
                        generate_subscripts(group_ids, 1) AS number) AS message
                ORDER BY group_id COLLATE "C", number) AS first_message
                ORDER BY number OFFSET 0) AS request
            WHERE CASE WHEN request.group_id = ANY (removed) THEN true
                ELSE NOT EXISTS (SELECT FROM harel_transport_groups g
                    WHERE g.group_id = request.group_id
                    OFFSET 0 FOR KEY SHARE) END
        ), created AS (
            INSERT INTO harel_transport_groups (group_id, priority, routing_key, turn)
            SELECT m.group_id, m.priority, m.routing_key, m.turn FROM missing m
            ORDER BY m.group_id COLLATE "C"
            ON CONFLICT (group_id) DO NOTHING RETURNING 1
        )
        SELECT (SELECT count(*) FROM created) = (SELECT count(*) FROM missing) INTO has_all_groups;
        EXIT WHEN has_snapshot; -- a conflict was with its own row; any other one is an error
    END LOOP;

    clock := _skein_instant(clock);
    INSERT INTO harel_transport_messages (group_id, event, headers, published_at)
    SELECT unnest(group_ids), unnest(events), unnest(all_headers), clock;
    PERFORM _skein_wake('transport harel_');
END $$;
