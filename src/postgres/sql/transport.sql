-- The messages and groups of a transport. The statements are written for the default prefix; for
-- another one, C++ replaces `harel_` in them.

-- row: published_row(number: index, seq: int, is_new: bool)

-- name: publish(clock: real?, groups: text[], payloads: text[], priorities: int[],
--     routing_keys: text[], take_last_turn: bool[], headers: text[]) -> many published_row
SELECT * FROM _skein_harel_publish(:clock, :groups, :payloads, :priorities, :routing_keys,
    :take_last_turn, :headers);

-- name: publish_once(clock: real?, groups: text[], payloads: text[], priorities: int[],
--     routing_keys: text[], take_last_turn: bool[], headers: text[], unique_keys: text[],
--     periods: real[]) -> many published_row
SELECT * FROM _skein_harel_publish_once(:clock, :groups, :payloads, :priorities, :routing_keys,
    :take_last_turn, :headers, :unique_keys, :periods);

-- row: claim_row(number: index, pause: real?, seq: int, group_id: text, event: text,
--     lease_end: real, had_lapsed: bool, headers: text?, attempts: int, routing_key: text?,
--     published_at: real?)

-- name: claim(min_priority: int, routing_keys: text[]?, or_without_key: bool, clock: real?,
--     tokens: text[], lease_lengths: real[], max_attempts: int, may_take_suspect: bool)
--     -> many claim_row
SELECT * FROM _skein_harel_claim(:min_priority, :routing_keys, :or_without_key, :clock, :tokens,
    :lease_lengths, :max_attempts, :may_take_suspect);

-- name: claim_batches(min_priority: int, routing_keys: text[]?, or_without_key: bool, clock: real?,
--     tokens: text[], lease_lengths: real[], sizes: int[]) -> many claim_row
SELECT * FROM _skein_harel_claim_batches(:min_priority, :routing_keys, :or_without_key, :clock,
    :tokens, :lease_lengths, :sizes);

-- name: finish(clock: real?, seqs: int[], groups: text[], tokens: text[], actions: text[],
--     lengths: real[], unattempted: bool[], new_groups: text[], new_keys: text[],
--     new_payloads: text[], new_headers: text[], dead_letter_queues: text[], errors: text[],
--     finished_numbers: int[], finished_seqs: int[])
--     -> many (number: index, lease_end: real)
SELECT * FROM _skein_harel_finish(:clock, :seqs, :groups, :tokens, :actions, :lengths, :unattempted,
    :new_groups, :new_keys, :new_payloads, :new_headers, :dead_letter_queues, :errors,
    :finished_numbers, :finished_seqs);

-- name: attach(seq: int, group_id: text, token: text)
--     -> one (payload: text, lease_end: real, headers: text?, attempts: int, routing_key: text?,
--     published_at: real?)
-- A claimed message, if the token still holds its group.
SELECT m.event AS payload, g.lock_expiry AS lease_end, m.headers, m.attempts, g.routing_key,
    m.published_at
FROM harel_transport_messages m JOIN harel_transport_groups g ON g.group_id = m.group_id
WHERE m.seq = :seq AND m.group_id = :group_id
    AND (g.locked_by = :token) IS TRUE;

-- name: list(group_id: text, after_seq: int, limit: int)
--     -> many (seq: int, payload: text, headers: text?, attempts: int?, published_at: real?)
-- See `groups` for `to_jsonb`. A page ends with the message whose payload makes it long enough.
SELECT m.seq, m.event AS payload, own.columns ->> 'headers' AS headers,
    (own.columns ->> 'attempts')::bigint AS attempts,
    (own.columns ->> 'published_at')::float8 AS published_at
FROM (
    SELECT m.*, sum(octet_length(m.event))
        OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM (SELECT * FROM harel_transport_messages m
        WHERE m.group_id = (
                SELECT g.group_id FROM harel_transport_groups g WHERE g.group_id = :group_id)
            AND m.seq > :after_seq::bigint
        ORDER BY m.seq LIMIT :limit) AS m
) AS m, LATERAL (SELECT to_jsonb(m) WHERE coalesce(m.bytes_before, 0) < _skein_max_page_bytes()
    OFFSET 0) AS own (columns)
ORDER BY m.seq;

-- name: last_of_group(group_id: text, through_seq: int?) -> one (time: int, id: int?)
-- The upper bound of a purge, as a time and an id.
SELECT 0 AS time, least(m.seq, :through_seq::bigint) AS id FROM harel_transport_messages m
WHERE m.group_id BETWEEN :group_id AND :group_id ORDER BY m.group_id DESC, m.seq DESC LIMIT 1;

-- name: purge(clock: real?, group_id: text, first: int, last: int, limit: int)
--     -> one (count: int, time: int, id: int)
SELECT p.removed_count AS count, 0 AS time, p.lowest_seq AS id
FROM _skein_harel_purge(:clock, :group_id, :first, :last, :limit) AS p;

-- fragment: now
coalesce(:clock::float8, extract(epoch FROM now())::float8)

-- name: keys_with_work(limit: int, keys: text[]?, clock: real?)
--     -> many (number: index, pause: real?, routing_key: text)
-- The routing keys of the groups that are free or have lapsed, with one lookup for each key. With
-- `keys`, it looks up only those. The last row is that of `_skein_harel_claim`.
WITH RECURSIVE free (routing_key) AS (
    SELECT min(g.routing_key) FROM harel_transport_groups g
    WHERE :keys::text[] IS NULL AND g.locked_by IS NULL AND g.priority >= 0
    UNION ALL
    SELECT (SELECT min(g.routing_key) FROM harel_transport_groups g
        WHERE g.routing_key > f.routing_key AND g.locked_by IS NULL AND g.priority >= 0)
    FROM free f WHERE f.routing_key IS NOT NULL
)
(SELECT 1::bigint AS number, NULL::float8 AS pause, found.routing_key FROM (
    SELECT f.routing_key FROM free f
    UNION ALL
    SELECT g.routing_key FROM unnest(:keys) AS k CROSS JOIN LATERAL (
        SELECT g.routing_key FROM harel_transport_groups g
        WHERE g.routing_key = k AND g.locked_by IS NULL AND g.priority >= 0 LIMIT 1) AS g
    UNION ALL
    SELECT DISTINCT g.routing_key FROM harel_transport_groups g
    WHERE g.locked_by IS NOT NULL AND g.lock_expiry < {{now}}
        AND (g.priority >= 0 AND (:keys IS NULL OR g.routing_key = ANY (:keys))) IS TRUE
) AS found WHERE found.routing_key IS NOT NULL LIMIT :limit)
UNION ALL
SELECT 0, min(g.lock_expiry) - {{now}} + 0.000001, NULL FROM harel_transport_groups g
WHERE g.locked_by IS NOT NULL AND g.lock_expiry >= {{now}};

-- name: unpark(group_id: text, clock: real?) -> exists
UPDATE harel_transport_groups SET locked_by = NULL, lock_expiry = NULL
WHERE group_id = :group_id
    AND locked_by = '__parked__' AND lock_expiry >= {{now}}
RETURNING _skein_wake('transport harel_');

-- name: counts(clock: real?)
--     -> one (messages: int, groups: int, in_flight: int, parked: int, ghosts: int, orphans: int,
--     oldest_seq: int?, group_id: text?)
-- The oldest waiting message of a group is its first one, or its second if the group is blocked.
-- `group_id` is the group of the message `oldest_seq`.
WITH groups AS (
    SELECT g.group_id, g.locked_by,
        coalesce(g.locked_by IS NOT NULL AND g.lock_expiry >= {{now}}, false) AS is_blocked
    FROM harel_transport_groups g
), heads AS (
    SELECT g.*,
        EXISTS (SELECT FROM harel_transport_messages m
            WHERE m.group_id = g.group_id) AS has_messages,
        (SELECT m.seq FROM harel_transport_messages m WHERE m.group_id = g.group_id
            ORDER BY m.seq OFFSET g.is_blocked::int LIMIT 1) AS oldest
    FROM groups g
)
SELECT (SELECT count(*) FROM harel_transport_messages) AS messages,
    count(*) FILTER (WHERE has_messages) AS groups,
    count(*) FILTER (WHERE has_messages AND is_blocked AND locked_by <> '__parked__') AS in_flight,
    count(*) FILTER (WHERE has_messages AND is_blocked AND locked_by = '__parked__') AS parked,
    count(*) FILTER (WHERE NOT has_messages) AS ghosts,
    (SELECT count(DISTINCT m.group_id) FROM harel_transport_messages m
        WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = m.group_id))
        AS orphans,
    min(oldest) AS oldest_seq,
    (SELECT m.group_id FROM harel_transport_messages m WHERE m.seq = min(heads.oldest)) AS group_id
FROM heads;

-- name: groups(clock: real?, max_count: int, after: text?, name_prefix: text, state: int?,
--     min_priority: int?, routing_key: text?, max_messages: int)
--     -> many (group_id: text, messages: int, priority: int, routing_key: text?, claimed_at: real?,
--     state: int, lock_expiry: real?, locked_by: text?, is_match: bool, is_last_checked: bool)
-- A page of groups in the order of their names. If a filter has rejected too many, the page ends
-- with the last group that was checked, so that the next page can go on from there. `to_jsonb`
-- reads the two columns that are missing if only other programs have used the table.
SELECT g.group_id,
    (SELECT count(*) FROM (SELECT FROM harel_transport_messages m WHERE m.group_id = g.group_id
        LIMIT :max_messages) AS m) AS messages,
    g.priority, to_jsonb(g) ->> 'routing_key' AS routing_key,
    (to_jsonb(g) ->> 'claimed_at')::float8 AS claimed_at, g.state, g.lock_expiry, g.locked_by,
    g.is_match, g.is_last_checked
FROM (
    SELECT g.*, (:state::bigint IS NULL OR g.state = :state)
            AND (:min_priority::bigint IS NULL OR g.priority >= :min_priority)
            AND (:routing_key::text IS NULL
                OR to_jsonb(g) ->> 'routing_key' = :routing_key) AS is_match,
        row_number() OVER (ROWS UNBOUNDED PRECEDING) = {{max_checked}} AS is_last_checked
    FROM (
        SELECT g.*,
            CASE WHEN g.locked_by IS NULL OR g.lock_expiry < {{now}} THEN _skein_group_free()
                WHEN g.locked_by = '__parked__' THEN _skein_group_parked()
                ELSE _skein_group_in_flight() END::bigint AS state
        FROM harel_transport_groups g
        WHERE g.group_id COLLATE "C" >= greatest(:after::text COLLATE "C", :name_prefix::text)
            AND g.group_id IS DISTINCT FROM :after
        ORDER BY g.group_id COLLATE "C" LIMIT {{max_checked}}) AS g
) AS g
WHERE starts_with(g.group_id, :name_prefix) AND (g.is_match OR g.is_last_checked) LIMIT :max_count;

-- fragment: max_checked
(least(:max_count::bigint, 1000000000) + 1000)

-- name: last_message() -> one (time: int, id: int?)
-- The upper bound of a repair in slices, as a time and an id.
SELECT 0 AS time, max(seq) AS id FROM harel_transport_messages;

-- name: repair_orphans(after: int, last: int, limit: int)
--     -> one (created: int, checked: int, last_seq: int?)
-- Creates the missing groups of the next messages.
WITH slice AS MATERIALIZED (
    SELECT m.seq, m.group_id FROM harel_transport_messages m
    WHERE m.seq > :after::bigint AND m.seq <= :last::bigint ORDER BY m.seq LIMIT :limit
), created AS (
    INSERT INTO harel_transport_groups (group_id)
    SELECT m.group_id FROM slice m
    WHERE NOT EXISTS (SELECT FROM harel_transport_groups g WHERE g.group_id = m.group_id OFFSET 0)
    GROUP BY m.group_id ORDER BY min(m.seq)
    ON CONFLICT DO NOTHING RETURNING _skein_wake('transport harel_')
)
SELECT (SELECT count(*) FROM created) AS created, count(*) AS checked, max(seq) AS last_seq
FROM slice;

-- name: repair_ghosts(first: text, limit: int)
--     -> one (removed: int, checked: int, last_stored: text?)
-- Removes those of the next groups that have no messages. Their names are passed as they are
-- stored.
SELECT _skein_harel_remove_empty(array_agg(g.ctid)) AS removed, count(*) AS checked,
    max(g.group_id) AS last_stored
FROM (
    SELECT ctid, group_id FROM harel_transport_groups WHERE group_id >= :first
    ORDER BY group_id LIMIT :limit) AS g;

-- name: prefixes() -> many text
-- The prefixes of all transports in the current schema. They include transports that only other
-- programs have used, if this role may read their tables.
SELECT t.prefix FROM pg_class m
CROSS JOIN LATERAL substring(m.relname
    FROM '^([a-z_][a-z0-9_]{0,29})_transport_messages$') AS t (prefix)
JOIN pg_class g ON g.relnamespace = m.relnamespace AND g.relname = t.prefix || '_transport_groups'
WHERE m.relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
    AND m.relkind IN ('r', 'p') AND NOT starts_with(t.prefix, 'sqlite_')
    AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = m.oid) @> '{seq,group_id,event}'
    AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = g.oid)
        @> '{group_id,locked_by,lock_expiry}'
    AND (has_table_privilege(m.oid, 'SELECT') AND has_table_privilege(g.oid, 'SELECT')
        OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = g.oid AND attname = 'turn'))
ORDER BY t.prefix;

-- name: renew_lapsed(clock: real?, look_back: real, length: real, step: real)
--     -> one real
SELECT _skein_harel_renew_lapsed(:clock, :look_back, :length, :step) AS new_end;
