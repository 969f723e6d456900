-- What streams have beyond log.sql: filtered reads, consumers and trimming.
-- Times are epoch seconds. A negative limit means no limit.

-- name: select_since(topic: text, offset: int, key: text?, created_since: int?)
--     -> many (offset: int, key: text?, payload: text?, created_at: int?, headers: text?)
-- An event that the filter rejects yields a row with only its offset, so that the caller can bound
-- the scan. SQLite does not read the payload of such an event.
SELECT scanned.offset, event.key, event.payload, event.created_at,
    iif(event.offset <= (SELECT max(id) FROM _skein_entry_headers WHERE log = 'events'),
        (SELECT headers FROM _skein_entry_headers WHERE log = 'events' AND id = event.offset),
        NULL) AS headers
FROM _honker_stream scanned
LEFT JOIN _honker_stream event ON event.offset = scanned.offset
    AND (:key IS NULL OR event.key = :key)
    AND (:created_since IS NULL OR event.created_at >= :created_since)
WHERE scanned.topic = :topic AND scanned.offset > :offset
ORDER BY scanned.offset;

-- name: first_offset(topic: text) -> one int
SELECT min(offset) FROM _honker_stream WHERE topic = :topic;

-- name: backlog(topic: text, offset: int, limit: int) -> one (count: int, first_created_at: int?)
SELECT
    (SELECT count(*) FROM (
        SELECT 1 FROM _honker_stream WHERE topic = :topic AND offset > :offset LIMIT :limit))
        AS count,
    (SELECT created_at FROM _honker_stream WHERE topic = :topic AND offset > :offset
        ORDER BY offset LIMIT 1) AS first_created_at;

-- name: list_topics() -> many text
-- Takes one index lookup per topic, however many events it has. Skips names that are BLOBs.
WITH RECURSIVE names (name) AS (
    SELECT min(topic) FROM _honker_stream WHERE topic < x''
    UNION ALL
    SELECT (SELECT min(topic) FROM _honker_stream WHERE topic < x'' AND topic > names.name)
    FROM names WHERE name IS NOT NULL
)
SELECT name FROM names WHERE name IS NOT NULL;

-- name: save_offset(consumer: text, topic: text, offset: int)
-- Never moves a consumer back.
INSERT INTO _honker_stream_consumers (name, topic, offset) VALUES (:consumer, :topic, :offset)
ON CONFLICT (name, topic) DO UPDATE SET offset = excluded.offset WHERE excluded.offset > offset;

-- name: saved_offset(consumer: text, topic: text) -> one (offset: int, type: text)
SELECT offset, typeof(offset) AS type FROM _honker_stream_consumers
WHERE name = :consumer AND topic = :topic;

-- name: list_consumers(topic: text) -> many (name: text, offset: int)
SELECT name, offset FROM _honker_stream_consumers WHERE topic = :topic ORDER BY offset, name;

-- name: delete_consumer(consumer: text, topic: text)
DELETE FROM _honker_stream_consumers WHERE name = :consumer AND topic = :topic;

-- name: slowest_offset(topic: text) -> one int
SELECT min(offset) FROM _honker_stream_consumers WHERE topic = :topic;

-- name: last_but(topic: text, kept: int) -> one int
-- The last event that is not among the `kept` newest. The cost grows with `kept`.
SELECT offset FROM _honker_stream WHERE topic = :topic ORDER BY offset DESC LIMIT 1 OFFSET :kept;

-- name: scan_ages(topic: text, created_before: int, now: int, limit: int)
--     -> many (offset: int, has_true_time: bool, is_older: bool)
SELECT offset, created_at BETWEEN {{first_true_time}} AND :now + :MAX_CLOCK_SKEW AS has_true_time,
    created_at < :created_before AS is_older
FROM _honker_stream WHERE topic = :topic ORDER BY offset LIMIT :limit;

-- name: is_followed_by_older(topic: text, offset: int, created_before: int, now: int) -> exists
-- Any number of events with wrong times may follow, so this checks only those at doubling
-- distances, and the last.
WITH RECURSIVE samples (distance) AS (
    SELECT 1 UNION ALL SELECT distance * 2 FROM samples WHERE distance < 1 << 40)
SELECT 1 FROM samples
WHERE coalesce(
        (SELECT created_at FROM _honker_stream WHERE topic = :topic AND offset >= :offset + distance
            ORDER BY offset LIMIT 1),
        (SELECT created_at FROM _honker_stream WHERE topic = :topic ORDER BY offset DESC LIMIT 1))
    BETWEEN {{first_true_time}} AND :created_before - 1
LIMIT 1;

-- name: delete_through(topic: text, offset: int, limit: int)
DELETE FROM _honker_stream WHERE offset IN (
    SELECT offset FROM _honker_stream WHERE topic = :topic AND offset <= :offset
    ORDER BY offset LIMIT :limit);
