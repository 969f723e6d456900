-- The bounded counts of an inventory; see backend/census.hpp. Times are epoch seconds.
-- queue/states.sql counts the live jobs.

-- ---- Counting up to a limit --------------------------------------------------------------------

-- name: count_notifications(channel: text, limit: int) -> one int
SELECT count(*) FROM (SELECT 1 FROM _honker_notifications WHERE channel = :channel LIMIT :limit);

-- ---- Samples: see store/table_sample.hpp -------------------------------------------------------

-- name: rowid_after(first: int, last: int, skipped: int) -> one int
SELECT rowid FROM <table>
WHERE rowid BETWEEN :first AND :last ORDER BY rowid LIMIT 1 OFFSET :skipped;

-- name: last_rowid(last: int) -> one int
SELECT rowid FROM <table> WHERE rowid <= :last ORDER BY rowid DESC LIMIT 1;

-- row: sample_row(name: text, part: text)

-- name: sample_finished(first: int, last: int) -> many sample_row
SELECT queue AS name, 'finished' AS part FROM _skein_finished_jobs
WHERE id BETWEEN :first AND :last;

-- name: sample_dead(first: int, last: int) -> many sample_row
SELECT queue AS name, 'dead' AS part FROM _honker_dead WHERE id BETWEEN :first AND :last;

-- name: sample_notifications(first: int, last: int) -> many sample_row
SELECT channel AS name, '' AS part FROM _honker_notifications WHERE id BETWEEN :first AND :last;

-- ---- Transports, written for the default prefix ------------------------------------------------

-- name: is_large_transport(limit: int) -> exists
SELECT 1 WHERE (SELECT 1 FROM harel_transport_messages LIMIT 1 OFFSET :limit)
    OR (SELECT 1 FROM harel_transport_groups LIMIT 1 OFFSET :limit);

-- name: sample_messages(first: int, last: int) -> one int
SELECT count(*) FROM harel_transport_messages WHERE seq BETWEEN :first AND :last;

-- name: sample_groups(first: int, last: int, now: real) -> one (groups: int, blocked: int)
SELECT count(*) AS groups, count(*) FILTER (WHERE blocked_until >= :now) AS blocked
FROM harel_transport_groups WHERE rowid BETWEEN :first AND :last;

-- name: estimate_transport(messages: int, groups: int, blocked: int, now: real, parked: text,
--     limit: int)
--     -> one (messages: int, groups: int, blocked: int, in_flight: int, orphans: int, ghosts: int,
--     oldest_seq: int?, oldest_group: text)
-- The first three parameters come from samples. Leases are short, so they are among the blocks that
-- end first. Nobody claims an orphan, so its messages become the oldest.
WITH blocks AS MATERIALIZED (
    SELECT (SELECT locked_by FROM harel_transport_messages WHERE group_id = g.group_id
        ORDER BY seq LIMIT 1) AS locked_by
    FROM harel_transport_groups g WHERE blocked_until >= :now ORDER BY blocked_until LIMIT :limit
), oldest AS MATERIALIZED (
    SELECT seq, group_id, locked_by, lock_expiry FROM harel_transport_messages ORDER BY seq
    LIMIT :limit
)
SELECT :messages AS messages, :groups AS groups,
    (SELECT iif(count(*) < :limit, count(*), max(:blocked, :limit)) FROM blocks) AS blocked,
    (SELECT count(*) FROM blocks WHERE locked_by <> :parked) AS in_flight,
    (SELECT count(DISTINCT group_id) FROM oldest m
        WHERE NOT EXISTS (SELECT 1 FROM harel_transport_groups WHERE group_id = m.group_id))
            AS orphans,
    (SELECT count(*) FROM (SELECT group_id FROM harel_transport_groups LIMIT :limit) g
        WHERE NOT EXISTS (SELECT 1 FROM harel_transport_messages WHERE group_id = g.group_id))
            AS ghosts,
    min(seq) AS oldest_seq, group_id AS oldest_group
FROM oldest WHERE locked_by IS NULL OR lock_expiry IS NULL OR lock_expiry < :now;
