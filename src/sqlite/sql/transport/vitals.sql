-- Bounded samples of a transport, for `message_vitals`. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: sizes(limit: int) -> many int
SELECT length(CAST(event AS BLOB)) FROM harel_transport_messages ORDER BY seq DESC LIMIT :limit;

-- name: first_publish_time(seq: int, earliest: int, latest: int, limit: int) -> one real
-- The message `:seq` is at least as old as any later one.
SELECT published_at FROM harel_transport_messages
WHERE seq IN (SELECT seq FROM harel_transport_messages WHERE seq >= :seq ORDER BY seq LIMIT :limit)
    AND published_at BETWEEN :earliest AND :latest
ORDER BY seq LIMIT 1;

-- name: longest_running(now: real, earliest: int, parked: text, limit: int)
--     -> one (group_id: text, claimed_at: real)
SELECT g.group_id, g.last_claimed_at AS claimed_at FROM (
    SELECT group_id, last_claimed_at FROM harel_transport_groups WHERE blocked_until >= :now
    ORDER BY blocked_until LIMIT :limit) AS g
WHERE g.last_claimed_at BETWEEN :earliest AND :now AND :parked <> (
    SELECT locked_by FROM harel_transport_messages WHERE group_id = g.group_id ORDER BY seq LIMIT 1)
ORDER BY 2 LIMIT 1;

-- name: oldest_failing(earliest: int, latest: int, limit: int)
--     -> one (group_id: text, published_at: real)
-- An error outlives its message.
SELECT m.group_id, m.published_at FROM (
    SELECT seq FROM _skein_message_errors
    WHERE transport = lower(substr('harel_', 1, length('harel_') - 1))
        AND seq >= (SELECT min(seq) FROM harel_transport_messages)
    ORDER BY seq LIMIT :limit) AS failed
CROSS JOIN harel_transport_messages m ON m.seq = failed.seq
WHERE m.published_at BETWEEN :earliest AND :latest ORDER BY failed.seq LIMIT 1;
