-- Counts and lists the messages and groups of a transport. Times are epoch seconds. A lease still
-- holds at the instant of its expiry. `:parked` is the `locked_by` of a parked message.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: count_all(now: real, parked: text)
--     -> one (messages: int, groups: int, waiting: int, in_flight: int, parked: int, orphans: int,
--     ghosts: int, oldest_waiting_seq: int?, oldest_waiting_group: text)
-- Finds the oldest message of each group with one index lookup, however many it has. The names must
-- rise, or a damaged index could lead the walk in a circle.
WITH RECURSIVE heads (seq, previous_group) AS (
    SELECT (SELECT seq FROM harel_transport_messages ORDER BY group_id, seq LIMIT 1), NULL
    UNION ALL
    SELECT (SELECT seq FROM harel_transport_messages WHERE group_id > h.group_id
        ORDER BY group_id, seq LIMIT 1), h.group_id
    FROM heads JOIN harel_transport_messages h ON h.seq = heads.seq
    WHERE (h.group_id <= previous_group) IS NOT TRUE
), totals AS MATERIALIZED (
    SELECT (SELECT count(*) FROM harel_transport_messages) AS messages, count(*) AS groups,
        count(*) FILTER (WHERE m.lock_expiry >= :now AND m.locked_by <> :parked) AS in_flight,
        count(*) FILTER (WHERE m.lock_expiry >= :now AND m.locked_by = :parked) AS parked,
        count(*) FILTER (WHERE NOT EXISTS (
            SELECT 1 FROM harel_transport_groups g WHERE g.group_id = m.group_id)) AS orphans
    FROM heads JOIN harel_transport_messages m ON m.seq = heads.seq
)
SELECT messages, groups, messages - in_flight - parked AS waiting, in_flight, parked, orphans,
    (SELECT count(*) FROM harel_transport_groups) - (groups - orphans) AS ghosts,
    oldest.seq AS oldest_waiting_seq, oldest.group_id AS oldest_waiting_group
FROM totals LEFT JOIN harel_transport_messages oldest ON oldest.seq = (
    SELECT seq FROM harel_transport_messages
    WHERE locked_by IS NULL OR lock_expiry IS NULL OR lock_expiry < :now ORDER BY seq LIMIT 1);

-- name: list_names(first: text, excluded: text?, limit: int) -> many (number: int, group_id: text)
-- Another program may have stored names as BLOBs, which the index sorts after all texts. Both kinds
-- are merged, so that the last name of a page marks the start of the next.
SELECT number, group_id FROM (
    SELECT * FROM (
        SELECT rowid AS number, group_id FROM harel_transport_groups
        WHERE group_id >= :first AND group_id < x'' AND group_id IS NOT :excluded
        ORDER BY group_id LIMIT :limit)
    UNION ALL
    SELECT * FROM (
        SELECT rowid AS number, group_id FROM harel_transport_groups
        WHERE group_id >= CAST(:first AS BLOB) AND group_id IS NOT CAST(:excluded AS BLOB)
        ORDER BY group_id LIMIT :limit)
)
ORDER BY CAST(group_id AS TEXT) LIMIT :limit;

-- row: group_row(group_id: text, priority: int, routing_key: text?, last_claimed_at: real,
--     messages: int, state: text, locked_by: text, until: real?)
-- `state` is that of the group's oldest message: 'free', 'in_flight' or 'parked'. `until` is the
-- end of its lease or park, and NULL if it is free.

-- name: read_group(rowid: int, now: real, parked: text, state: text?, min_priority: int?,
--     routing_key: text?, max_messages: int) -> one group_row
-- Returns no row if the group does not match the filter, whose parts may be NULL.
SELECT g.group_id, g.priority, g.routing_key, g.last_claimed_at,
    (SELECT count(*) FROM (
        SELECT 1 FROM harel_transport_messages
        WHERE group_id = g.group_id LIMIT :max_messages)) AS messages,
    {{state}} AS state, m.locked_by,
    CASE WHEN m.seq IS NOT NULL THEN iif(m.lock_expiry < 9e999, m.lock_expiry, 9e999) END AS until
FROM harel_transport_groups g LEFT JOIN harel_transport_messages m
    ON m.seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = g.group_id)
        AND m.locked_by IS NOT NULL AND m.lock_expiry >= :now
WHERE g.rowid = :rowid
    AND (:state IS NULL OR :state = {{state}})
    AND (:min_priority IS NULL OR g.priority >= :min_priority)
    AND (:routing_key IS NULL OR g.routing_key = :routing_key);

-- fragment: state
CASE WHEN m.seq IS NULL THEN 'free' WHEN m.locked_by = :parked THEN 'parked' ELSE 'in_flight' END
