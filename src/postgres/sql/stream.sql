-- The events of topics, and the offsets of their consumers. `publish` and `read` call the topic
-- `:log`, because notifications.sql repeats their signatures.

-- name: publish(clock: real?, log: text, keys: text[], payloads: text[], headers: text[])
--     -> many (number: index, id: int)
SELECT * FROM _skein_publish_events(:clock, :log, :keys, :payloads, :headers);

-- name: read(log: text, after: int, max_count: int, max_bytes: int)
--     -> many (number: int, id: int, key: text?, payload: text?, headers: text?, created_at: int?)
-- A page of events, which ends early once its payloads reach `max_bytes`. The row without a payload
-- has the highest removed id. It is read by the same statement, so that an event that is removed
-- concurrently is either returned or reported as removed.
SELECT 1::bigint AS number, r.last AS id, NULL AS key, NULL AS payload, NULL AS headers,
    NULL::bigint AS created_at
FROM skein_removed_events r WHERE r.topic = :log
UNION ALL
SELECT 1, e.id, e.key, e.payload, e.headers, e.created_at
FROM (SELECT page.*, sum(octet_length(page.payload))
        OVER (ORDER BY page.id ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM (SELECT * FROM skein_events WHERE topic = :log AND id > :after
        ORDER BY id LIMIT :max_count) AS page) AS e
WHERE coalesce(e.bytes_before, 0) < :max_bytes::bigint
ORDER BY id;

-- fragment: max_skipped
1000

-- name: read_filtered(topic: text, after: int, key: text?, created_since: int?, max_count: int,
--     max_bytes: int)
--     -> many (number: int, id: int, key: text?, payload: text?, headers: text?, created_at: int?,
--     is_match: bool, ends_page: bool)
-- A page of the events that match a filter. It ends with `max_count` events, with `max_bytes`, or
-- after skipping `max_skipped` events. The event at which it ends is returned even if it is
-- skipped.
SELECT 1::bigint AS number, v.id, v.key, CASE WHEN v.is_match THEN v.payload END AS payload,
    v.headers, v.created_at, v.is_match,
    v.matched = :max_count OR v.skipped = {{max_skipped}} OR v.bytes >= :max_bytes::bigint
        AS ends_page
FROM (SELECT e.*, count(*) FILTER (WHERE e.is_match) OVER (ORDER BY e.id) AS matched,
        count(*) FILTER (WHERE NOT e.is_match) OVER (ORDER BY e.id) AS skipped,
        coalesce(sum(octet_length(e.payload)) FILTER (WHERE e.is_match) OVER (ORDER BY e.id),
            0) AS bytes
    FROM (SELECT *, (:key::text IS NULL OR key IS NOT DISTINCT FROM :key)
                AND (:created_since::bigint IS NULL OR created_at >= :created_since) AS is_match
        FROM skein_events WHERE topic = :topic AND id > :after
        ORDER BY id LIMIT :max_count::bigint + {{max_skipped}}) AS e) AS v
WHERE v.matched - v.is_match::int < :max_count
    AND v.skipped - (NOT v.is_match)::int < {{max_skipped}}
    AND v.bytes - v.is_match::int * octet_length(v.payload) < :max_bytes::bigint
    AND (v.is_match OR v.skipped = {{max_skipped}})
ORDER BY v.id;

-- name: first_id(topic: text) -> one int
SELECT min(id) FROM skein_events WHERE topic = :topic;

-- name: last_id(topic: text) -> one int
-- Includes removed events; 0 if the topic never had one.
SELECT greatest((SELECT max(id) FROM skein_events WHERE topic = :topic),
    (SELECT last FROM skein_removed_events WHERE topic = :topic), 0);

-- name: open_consumer(topic: text, consumer: text, after: int?, uses_saved: bool,
--     starts_at_first: bool) -> one (position: int, removed: int, saved: int)
SELECT c.read AS position, c.removed, c.saved
FROM _skein_enter_consumer(:topic, :consumer, :after, :uses_saved, :starts_at_first) AS c;

-- name: save_offsets(topics: text[], consumers: text[], offsets: int[]) -> exists
SELECT * FROM _skein_save_offsets(:topics, :consumers, :offsets) ORDER BY 1;

-- name: exchange_offset(topic: text, consumer: text, saved: int) -> one int
SELECT _skein_exchange_offset(:topic, :consumer, :saved);

-- name: consumers(topic: text) -> many (name: text, saved: int)
SELECT name, saved FROM skein_consumers WHERE topic = :topic;

-- name: forget_consumer(topic: text, consumer: text) -> exists
DELETE FROM skein_consumers WHERE topic = :topic AND name = :consumer RETURNING 1;

-- name: backlog(topic: text, consumer: text, clock: real?) -> one (events: int, age: int)
-- Counts at most 100,000 events. The age is that of the oldest, in seconds.
SELECT (SELECT count(*) FROM (SELECT FROM skein_events WHERE topic = :topic AND id > c.saved
        LIMIT 100000) AS e) AS events,
    greatest(_skein_now(:clock) - (SELECT created_at FROM skein_events
        WHERE topic = :topic AND id > c.saved ORDER BY id LIMIT 1), 0) AS age
FROM (SELECT coalesce(max(saved), _skein_min_bigint()) AS saved FROM skein_consumers
    WHERE topic = :topic AND name = :consumer) AS c;

-- name: prune_bound(topic: text, keep: int) -> one (time: int, id: int?)
-- The last event before the newest `keep`, as `make_bound` reads it.
SELECT 0 AS time, id FROM skein_events WHERE topic = :topic ORDER BY id DESC OFFSET :keep LIMIT 1;

-- name: prune_slice(topic: text, after: int, through: int?, clock: real?, older_than: int?,
--     passed_by_all: bool) -> one (count: int, time: int, id: int)
-- The columns are those that `make_slice` reads.
SELECT removed AS count, 0 AS time, last AS id FROM _skein_prune_events(:topic, :after, :through,
    _skein_add(_skein_now(:clock), -:older_than::bigint), :passed_by_all, :clock);
