-- Ending or extending the leases of claimed messages.

-- The tuple ids of messages, which are stable while their groups are locked. Callers also compare
-- `seq`, because the partitions of a table repeat tuple ids.
--
-- `seq` is also the second column of the index by group, and a plan for an empty table may read all
-- of that index. ORDER BY rules that out only if sorting is off: PostgreSQL 18 takes the sort of
-- one row for negligible. Other statements find a message by both columns, for which either index
-- is good.
CREATE OR REPLACE FUNCTION _skein_harel_places(seqs BIGINT[]) RETURNS TID[]
LANGUAGE plpgsql SET enable_sort = off AS $$
BEGIN
    RETURN ARRAY(SELECT m.ctid FROM harel_transport_messages m WHERE m.seq = ANY (seqs)
        ORDER BY m.seq);
END $$;

-- Moves the end of a lease if its token still holds the group, and returns whether it does. It
-- passes over a group that another transaction has locked, unless the lease has lapsed: that may be
-- a claim. With `untried_seq`, the attempt of that message is taken back.
CREATE OR REPLACE FUNCTION _skein_harel_extend(name TEXT, token TEXT, moment DOUBLE PRECISION,
    lease_end DOUBLE PRECISION, untried_seq BIGINT)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
BEGIN
    IF lease_end > moment AND EXISTS (SELECT FROM harel_transport_groups g
        WHERE g.group_id = name
            AND (g.locked_by = token
                AND (g.lock_expiry > moment OR _skein_is_extended(token, moment))) IS TRUE
            AND NOT EXISTS (SELECT FROM harel_transport_groups l WHERE l.group_id = name
                FOR NO KEY UPDATE SKIP LOCKED))
    THEN
        PERFORM _skein_record_extension(token, lease_end, moment);
        RETURN true;
    END IF;
    UPDATE harel_transport_groups g SET lock_expiry = lease_end, grace_end = NULL
    WHERE g.group_id = name AND (g.locked_by = token) IS TRUE;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_forget_extensions(token);
    IF untried_seq IS NOT NULL THEN
        UPDATE harel_transport_messages m SET attempts = m.attempts - 1
        WHERE m.group_id = name AND m.seq = untried_seq AND m.attempts > 0;
    END IF;
    IF lease_end <= moment THEN
        PERFORM _skein_wake('transport harel_');
    END IF;
    RETURN true;
END $$;

-- Prepares a skip: parks the group if `its_seq` is its first message, unless that is in flight and
-- may not be taken. Returns whether it was in flight, or NULL if nothing has changed. The park of
-- such a message ends when its lease would have ended.
CREATE OR REPLACE FUNCTION _skein_harel_seize(name TEXT, its_seq BIGINT, takes_in_flight BOOLEAN,
    moment DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    owner RECORD;
    is_in_flight BOOLEAN;
BEGIN
    SELECT g.ctid AS tid, g.locked_by, g.lock_expiry INTO owner FROM harel_transport_groups g
    WHERE g.group_id = name FOR NO KEY UPDATE;
    is_in_flight := (owner.locked_by <> '__parked__'
        AND (owner.lock_expiry >= moment OR _skein_is_extended(owner.locked_by, moment))) IS TRUE;
    IF owner.tid IS NULL OR is_in_flight AND NOT takes_in_flight OR its_seq IS DISTINCT FROM (
        SELECT m.seq FROM harel_transport_messages m WHERE m.group_id BETWEEN name AND name
        ORDER BY m.group_id, m.seq LIMIT 1)
    THEN
        RETURN NULL;
    END IF;
    -- An extension that is recorded elsewhere lasts as long as a default lease, for all we know.
    UPDATE harel_transport_groups g SET locked_by = '__parked__',
        lock_expiry = CASE WHEN g.lock_expiry >= moment THEN g.lock_expiry ELSE moment + 30 END
    WHERE g.group_id = name;
    RETURN is_in_flight;
END $$;

-- Counts the attempt of a message that is given back, and stores its error, if it has one. Returns
-- false if the message is gone.
CREATE OR REPLACE FUNCTION _skein_harel_record_nack(name TEXT, its_seq BIGINT, error TEXT,
    moment DOUBLE PRECISION, delay DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql AS $$
DECLARE
    stored_attempts BIGINT;
BEGIN
    SELECT m.attempts INTO stored_attempts FROM harel_transport_messages m
    WHERE m.group_id = name AND m.seq = its_seq;
    IF NOT FOUND THEN
        RETURN false;
    ELSIF stored_attempts < 1 THEN
        UPDATE harel_transport_messages m SET attempts = 1
        WHERE m.group_id = name AND m.seq = its_seq;
    END IF;
    IF error <> '' THEN
        PERFORM _skein_store_message_error(left('harel_', -1), its_seq, error,
            moment + greatest(delay, 0));
        PERFORM _skein_prune_message_errors(floor(moment)::bigint);
    END IF;
    RETURN true;
END $$;

-- Applies one of `verbs` to each claimed message:
--
--     verb      message                              group
--     ack       is removed                           is freed, or removed if it is empty
--     move      is published to another group        the same
--     shelve    becomes a dead letter of a queue     the same
--     release   stays                                is freed
--     park      stays                                is parked for `lengths` seconds
--     extend    stays                                stays leased for `lengths` seconds
--
-- A release or a park uses the attempt, unless it is untried. For a batch, `finished_seqs` has the
-- messages that are removed as well, and `finished_numbers` the array indexes of their verbs. A
-- skip has the token '__idle__' or '__any__'; see core/message.hpp.
--
-- Returns the array index of each message whose token still held its group. If a message is
-- finished twice, the first verb counts. Extensions come before all others.
CREATE OR REPLACE FUNCTION _skein_harel_finish(moment DOUBLE PRECISION, seqs BIGINT[],
    group_ids TEXT[], tokens TEXT[], verbs TEXT[], lengths DOUBLE PRECISION[],
    are_untried BOOLEAN[], new_groups TEXT[], new_keys TEXT[], new_events TEXT[],
    new_headers TEXT[], letters_of TEXT[], all_errors TEXT[], finished_numbers BIGINT[] = '{}',
    finished_seqs BIGINT[] = '{}')
RETURNS TABLE (number BIGINT, lease_end DOUBLE PRECISION) LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    extended BIGINT[]; -- the indexes of the extensions whose token holds
    held BIGINT[]; -- the other indexes whose token holds
    held_groups TID[];
    removed BIGINT[]; -- those of them whose message leaves its group
    shrunk_groups TID[];
    freed_groups TID[];
    target_seqs BIGINT[];
    kept BIGINT[] := '{}'; -- the indexes of skips whose groups stay parked
    entry RECORD;
    was_in_flight BOOLEAN;
BEGIN
    moment := coalesce(moment, extract(epoch FROM clock_timestamp()));
    IF verbs && '{extend,park}' OR tokens && '{__idle__,__any__}' THEN
        PERFORM pg_current_xact_id(); -- for the low watermarks
        PERFORM _skein_harel_follow_clock(moment);
    END IF;
    IF tokens && '{__idle__,__any__}' THEN
        FOR entry IN SELECT * FROM unnest(group_ids, tokens, verbs, seqs)
                WITH ORDINALITY AS r (group_id, token, verb, seq, n)
            WHERE r.token IN ('__idle__', '__any__') AND r.verb IN ('move', 'shelve')
            ORDER BY r.group_id COLLATE "C"
        LOOP
            was_in_flight :=
                _skein_harel_seize(entry.group_id, entry.seq, entry.token = '__any__', moment);
            tokens[entry.n] := CASE WHEN was_in_flight IS NOT NULL THEN '__parked__' END;
            kept := CASE WHEN was_in_flight THEN kept || entry.n ELSE kept END;
        END LOOP;
    END IF;
    IF 'extend' = ANY (verbs) THEN
        extended := ARRAY(
            SELECT r.number FROM unnest(verbs, group_ids, tokens, lengths, are_untried, seqs)
                WITH ORDINALITY AS r (verb, group_id, token, length, is_untried, seq, number)
            WHERE CASE WHEN r.verb = 'extend' THEN _skein_harel_extend(r.group_id, r.token, moment,
                moment + r.length, CASE WHEN r.is_untried THEN r.seq END) END);
    END IF;

    SELECT array_agg(request.number), array_agg(l.tid),
        array_agg(request.number) FILTER (WHERE request.verb IN ('ack', 'move', 'shelve')),
        array_agg(l.tid) FILTER (
            WHERE request.verb IN ('ack', 'move', 'shelve') AND request.number <> ALL (kept)),
        array_agg(l.tid) FILTER (WHERE request.verb <> 'park' AND request.number <> ALL (kept))
    INTO held, held_groups, removed, shrunk_groups, freed_groups
    FROM (SELECT DISTINCT ON (group_id COLLATE "C", token) *
        FROM (SELECT unnest(group_ids) AS group_id, unnest(tokens) AS token, unnest(verbs) AS verb,
            generate_subscripts(group_ids, 1)::bigint AS number) AS numbered
        WHERE verb <> 'extend' ORDER BY group_id COLLATE "C", token, number) AS request
    CROSS JOIN LATERAL (SELECT g.ctid AS tid FROM harel_transport_groups g
        WHERE g.group_id = request.group_id AND (g.locked_by = request.token) IS TRUE
        FOR NO KEY UPDATE) AS l;

    IF finished_seqs <> '{}' THEN
        DELETE FROM harel_transport_messages m
        WHERE m.ctid = ANY ((SELECT _skein_harel_places(finished_seqs))::TID[])
            AND ((m.seq, m.group_id) IN (SELECT f.seq, group_ids[f.n] COLLATE "C"
                FROM unnest(finished_numbers, finished_seqs) AS f (n, seq)
                WHERE f.n = ANY (held))) IS TRUE;
    END IF;
    IF verbs && '{release,park}' THEN
        FOR entry IN SELECT * FROM unnest(held, held_groups) AS h (n, tid)
            WHERE verbs[h.n] IN ('release', 'park') AND are_untried[h.n] IS NOT TRUE
        LOOP
            CONTINUE WHEN _skein_harel_record_nack(group_ids[entry.n], seqs[entry.n],
                all_errors[entry.n], moment, lengths[entry.n]);
            -- The failed message of a batch was purged, so its group goes on.
            verbs[entry.n] := 'ack';
            removed := removed || entry.n;
            shrunk_groups := shrunk_groups || entry.tid;
            freed_groups := freed_groups || entry.tid;
        END LOOP;
    END IF;
    IF true = ANY (are_untried) THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(held) AS n WHERE are_untried[n]);
        UPDATE harel_transport_messages m SET attempts = m.attempts - 1
        WHERE m.ctid = ANY ((SELECT _skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE AND m.attempts > 0;
    END IF;
    IF 'shelve' = ANY (verbs) THEN
        PERFORM _skein_shelve_message(floor(moment)::bigint, letters_of[n], new_events[n],
            new_headers[n], greatest(m.attempts, (tokens[n] <> '__parked__')::INT), all_errors[n],
            left('harel_', -1), m.group_id, g.priority, g.routing_key, m.event, m.headers)
        FROM unnest(removed) AS n
        CROSS JOIN LATERAL (SELECT *
            FROM harel_transport_messages m
            WHERE m.group_id = group_ids[n] AND m.seq = seqs[n] OFFSET 0) AS m
        CROSS JOIN LATERAL (SELECT * FROM harel_transport_groups g
            WHERE g.group_id = m.group_id OFFSET 0) AS g
        WHERE verbs[n] = 'shelve';
    END IF;
    IF removed IS NOT NULL THEN
        target_seqs := ARRAY(SELECT seqs[n] FROM unnest(removed) AS n);
        DELETE FROM harel_transport_messages m
        WHERE m.ctid = ANY ((SELECT _skein_harel_places(target_seqs))::TID[])
            AND (m.seq = ANY (target_seqs)) IS TRUE;
        PERFORM _skein_harel_remove_empty(shrunk_groups);
    END IF;

    IF 'park' = ANY (verbs) THEN
        UPDATE harel_transport_groups g
        SET lock_expiry = moment + lengths[n], locked_by = '__parked__'
        FROM unnest(held, held_groups) AS h (n, tid) WHERE g.ctid = h.tid AND verbs[n] = 'park';
    END IF;
    UPDATE harel_transport_groups g SET locked_by = NULL, lock_expiry = moment
    WHERE g.ctid = ANY (freed_groups);
    IF FOUND OR 'park' = ANY (verbs) THEN -- a group with messages is free, or will be
        PERFORM _skein_wake('transport harel_');
    END IF;

    IF 'move' = ANY (verbs) THEN
        PERFORM _skein_harel_publish(moment, array_agg(new_groups[n]), array_agg(new_events[n]),
            array_agg(0::BIGINT), array_agg(new_keys[n]), array_agg(false),
            array_agg(new_headers[n]))
        FROM unnest(removed) AS n WHERE verbs[n] = 'move' HAVING count(*) > 0;
    END IF;
    RETURN QUERY SELECT n, moment + lengths[n] FROM unnest(held || extended) AS n ORDER BY n;
END $$;

-- Removes the newest `most` of a group's messages from `first_seq` to `last_seq`, apart from one
-- that is in flight. Returns how many there were, and the lowest of their numbers.
CREATE OR REPLACE FUNCTION _skein_harel_purge(clock DOUBLE PRECISION, name TEXT, first_seq BIGINT,
    last_seq BIGINT, most BIGINT, OUT removed_count BIGINT, OUT lowest_seq BIGINT)
LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    owner RECORD;
    moment DOUBLE PRECISION;
    head_seq BIGINT;
BEGIN
    SELECT g.ctid AS tid, g.locked_by, g.lock_expiry INTO owner FROM harel_transport_groups g
    WHERE g.group_id = name FOR NO KEY UPDATE;
    moment := _skein_instant(clock);
    head_seq := (SELECT m.seq FROM harel_transport_messages m
        WHERE m.group_id BETWEEN name AND name ORDER BY m.group_id, m.seq LIMIT 1);
    IF owner.locked_by <> '__parked__'
        AND (owner.lock_expiry >= moment OR _skein_is_extended(owner.locked_by, moment))
    THEN
        first_seq := greatest(first_seq, head_seq + 1);
    END IF;
    WITH removed AS (
        DELETE FROM harel_transport_messages m WHERE m.group_id = name AND m.seq = ANY (ARRAY(
            SELECT own.seq FROM harel_transport_messages own
            WHERE (own.group_id, own.seq) BETWEEN (name, first_seq) AND (name, last_seq)
                AND own.group_id BETWEEN name AND name
            ORDER BY own.group_id DESC, own.seq DESC LIMIT most))
        RETURNING m.seq
    )
    SELECT count(*), min(r.seq) INTO removed_count, lowest_seq FROM removed r;
    IF lowest_seq = head_seq THEN -- a park or a lapsed lease ends with its message
        PERFORM _skein_harel_remove_empty(ARRAY[owner.tid]);
        UPDATE harel_transport_groups g SET locked_by = NULL, lock_expiry = moment
        WHERE g.ctid = owner.tid AND g.group_id = name AND (g.locked_by IS NOT NULL) IS TRUE;
    END IF;
    PERFORM _skein_wake('transport harel_'); -- claims have skipped the locked group
END $$;

-- Does for messages what `_skein_renew_lapsed_jobs` does for jobs. A parked group has no holder.
CREATE OR REPLACE FUNCTION _skein_harel_renew_lapsed(clock DOUBLE PRECISION,
    look_back DOUBLE PRECISION, length DOUBLE PRECISION, step DOUBLE PRECISION)
RETURNS DOUBLE PRECISION LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    new_end CONSTANT DOUBLE PRECISION := now + length;
    lease RECORD;
BEGIN
    IF NOT has_table_privilege('harel_transport_groups', 'UPDATE') THEN
        RETURN new_end;
    END IF;
    FOR lease IN SELECT g.group_id, grace.ends_at
        FROM harel_transport_groups g, _skein_grace_end(g.lock_expiry,
            CASE WHEN g.grace_end = g.lock_expiry
                AND NOT _skein_is_extended(g.locked_by, g.grace_end) THEN g.lapsed_before_grace END,
            now, new_end, step) AS grace (ends_at)
        WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= now - look_back
            AND g.lock_expiry < new_end AND g.locked_by <> '__parked__'
            AND grace.ends_at IS NOT NULL
        FOR NO KEY UPDATE OF g SKIP LOCKED
    LOOP
        UPDATE harel_transport_groups g SET lock_expiry = lease.ends_at, grace_end = lease.ends_at,
            lapsed_before_grace = g.lock_expiry < now
        WHERE g.group_id = lease.group_id;
    END LOOP;
    IF FOUND THEN
        PERFORM _skein_harel_follow_clock(now);
    END IF;
    RETURN new_end;
END $$;
