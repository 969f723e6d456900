-- The messages and groups of a transport. The statements are written for the default prefix; for
-- another one, C++ replaces `harel_` in them.

-- name: publish(groups, payloads, priorities, routing_keys, take_last_turn, headers)
SELECT * FROM skein_harel_publish(:groups, :payloads, :priorities, :routing_keys, :take_last_turn,
    :headers);

-- name: claim(min_priority, routing_keys, or_without_key, clock, tokens, lease_lengths, count_attempt)
-- columns: number, pause, seq, group_id, payload, lease_end, had_lapsed, headers, attempts
SELECT * FROM skein_harel_claim(:min_priority, :routing_keys, :or_without_key, :clock, :tokens,
    :lease_lengths, :count_attempt);

-- name: finish(clock, seqs, groups, tokens, actions, lengths, unattempted, new_groups, new_keys, new_payloads, new_headers, dead_letter_queues, errors)
-- columns: number, lease_end
SELECT * FROM skein_harel_finish(:clock, :seqs, :groups, :tokens, :actions, :lengths, :unattempted,
    :new_groups, :new_keys, :new_payloads, :new_headers, :dead_letter_queues, :errors);

-- name: attach(seq, group_id, token)
-- columns: payload, lease_end, headers, attempts
-- A claimed message, if the token still holds its group.
SELECT m.event, g.lock_expiry, m.headers, m.attempts
FROM harel_transport_messages m JOIN harel_transport_groups g ON g.group_id = m.group_id
WHERE m.seq = :seq AND m.group_id = (skein_harel_stored_groups(ARRAY[:group_id::text]))[1]
    AND (g.locked_by = :token) IS TRUE;

-- name: peek(group_id, group_in_full)
-- columns: seq, payload, headers, attempts
-- See `groups` for `to_jsonb`, and for the name in full.
SELECT m.seq, m.event, to_jsonb(m) ->> 'headers', (to_jsonb(m) ->> 'attempts')::bigint
FROM harel_transport_messages m
WHERE m.group_id = (SELECT min(g.group_id) FROM harel_transport_groups g
    WHERE g.group_id IN (:group_id::text, :group_in_full::text))
ORDER BY m.seq LIMIT 1;

-- fragment: now
coalesce(:clock::float8, extract(epoch FROM now())::float8)

-- name: unpark(group_id, clock)
UPDATE harel_transport_groups SET locked_by = NULL, lock_expiry = NULL
WHERE group_id = (skein_harel_stored_groups(ARRAY[:group_id::text]))[1]
    AND locked_by = '__parked__' AND lock_expiry >= {{now}}
RETURNING skein_wake('transport harel_');

-- name: counts(clock)
-- columns: messages, groups, in_flight, parked, ghosts, orphans, oldest_seq, oldest_group
-- The oldest waiting message of a group is its first one, or its second if the group is blocked.
WITH groups AS (
    SELECT g.group_id, g.locked_by,
        coalesce(g.locked_by IS NOT NULL AND g.lock_expiry >= {{now}}, false) AS is_blocked
    FROM harel_transport_groups g
), heads AS (
    SELECT g.*,
        EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id) AS has_messages,
        (SELECT m.seq FROM harel_transport_messages m WHERE m.group_id = g.group_id
            ORDER BY m.seq OFFSET g.is_blocked::int LIMIT 1) AS oldest
    FROM groups g
)
SELECT (SELECT count(*) FROM harel_transport_messages),
    count(*) FILTER (WHERE has_messages),
    count(*) FILTER (WHERE has_messages AND is_blocked AND locked_by <> '__parked__'),
    count(*) FILTER (WHERE has_messages AND is_blocked AND locked_by = '__parked__'),
    count(*) FILTER (WHERE NOT has_messages),
    (SELECT count(DISTINCT m.group_id) FROM harel_transport_messages m
        WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = m.group_id)),
    min(oldest), (SELECT m.group_id FROM harel_transport_messages m WHERE m.seq = min(heads.oldest))
FROM heads;

-- name: groups(clock, max_count, after, name_prefix, state, min_priority, routing_key, after_in_full)
-- columns: name, messages, priority, routing_key, claimed_at, state, lock_expiry, locked_by
-- A page of groups in the order of their names.
-- - `to_jsonb` reads the two columns that are missing if only other programs have used the table.
-- - An abbreviated name may match `name_prefix` only in its first part; C++ checks the full name.
-- - `after_in_full` is `after` without abbreviation, for a long name that another program stored.
SELECT g.group_id, (SELECT count(*) FROM harel_transport_messages m WHERE m.group_id = g.group_id),
    g.priority, to_jsonb(g) ->> 'routing_key' AS routing_key, (to_jsonb(g) ->> 'claimed_at')::float8,
    s.state, g.lock_expiry, g.locked_by
FROM harel_transport_groups g CROSS JOIN LATERAL (
    SELECT CASE WHEN g.locked_by IS NULL OR g.lock_expiry < {{now}} THEN skein_group_free()
        WHEN g.locked_by = '__parked__' THEN skein_group_parked()
        ELSE skein_group_in_flight() END::bigint AS state) AS s
WHERE g.group_id COLLATE "C" >= coalesce((SELECT a.group_id FROM harel_transport_groups a
        WHERE a.group_id = :after_in_full), :after, '')
    AND g.group_id IS DISTINCT FROM :after AND g.group_id IS DISTINCT FROM :after_in_full
    AND (starts_with(g.group_id, :name_prefix)
        OR strpos(g.group_id, '...sha256:') > 0 AND starts_with(:name_prefix, left(g.group_id, 200)))
    AND (:state::bigint IS NULL OR s.state = :state)
    AND (:min_priority::bigint IS NULL OR g.priority >= :min_priority)
    AND (:routing_key::text IS NULL OR to_jsonb(g) ->> 'routing_key' = :routing_key)
ORDER BY g.group_id COLLATE "C" LIMIT :max_count;

-- name: repair()
-- columns: created, removed
-- Creates the missing groups of messages, and removes groups without messages.
WITH created AS (
    INSERT INTO harel_transport_groups (group_id)
    SELECT m.group_id FROM harel_transport_messages m
    WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = m.group_id)
    GROUP BY m.group_id ORDER BY min(m.seq)
    ON CONFLICT DO NOTHING RETURNING skein_wake('transport harel_')
)
SELECT (SELECT count(*) FROM created), skein_harel_remove_empty(ARRAY(
    SELECT g.ctid FROM harel_transport_groups g
    WHERE NOT EXISTS (SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id)));

-- name: last_message()
-- The upper bound of a repair in slices, as a time and an id.
SELECT 0, max(seq) FROM harel_transport_messages;

-- name: repair_orphans(after, last, limit)
-- columns: created, checked, last_seq
-- Creates the missing groups of the next messages.
WITH slice AS MATERIALIZED (
    SELECT m.seq, m.group_id FROM harel_transport_messages m
    WHERE m.seq > :after::bigint AND m.seq <= :last::bigint ORDER BY m.seq LIMIT :limit
), created AS (
    INSERT INTO harel_transport_groups (group_id)
    SELECT m.group_id FROM slice m
    WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = m.group_id OFFSET 0)
    GROUP BY m.group_id ORDER BY min(m.seq)
    ON CONFLICT DO NOTHING RETURNING skein_wake('transport harel_')
)
SELECT (SELECT count(*) FROM created), count(*), max(seq) FROM slice;

-- name: repair_ghosts(first, limit)
-- columns: removed, checked, last_stored
-- Removes those of the next groups that have no messages. Their names are passed as they are stored.
SELECT skein_harel_remove_empty(array_agg(g.ctid)), count(*), max(g.group_id) AS last_stored FROM (
    SELECT ctid, group_id FROM harel_transport_groups WHERE group_id >= :first
    ORDER BY group_id LIMIT :limit) AS g;

-- name: prefixes()
-- The prefixes of all transports in the current schema. They include transports that only other
-- programs have used, if this role may read their tables.
SELECT t.prefix FROM pg_class m
CROSS JOIN LATERAL substring(m.relname FROM '^([a-z_][a-z0-9_]{0,29})_transport_messages$') AS t (prefix)
JOIN pg_class g ON g.relnamespace = m.relnamespace AND g.relname = t.prefix || '_transport_groups'
WHERE m.relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
    AND m.relkind IN ('r', 'p') AND NOT starts_with(t.prefix, 'sqlite_')
    AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = m.oid) @> '{seq,group_id,event}'
    AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = g.oid)
        @> '{group_id,locked_by,lock_expiry}'
    AND (has_table_privilege(m.oid, 'SELECT') AND has_table_privilege(g.oid, 'SELECT')
        OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = g.oid AND attname = 'turn'))
ORDER BY t.prefix;
