-- The notifications of channels. `publish` and `read` are those of stream.sql, for other tables:
-- they have the same signatures, because C++ shares its code for both. `:log` is the channel.

-- name: publish(clock: real?, log: text, keys: text[], payloads: text[], headers: text[])
--     -> many (number: index, id: int)
SELECT * FROM _skein_publish_notifications(:clock, :log, :keys, :payloads, :headers);

-- name: read(log: text, after: int, max_count: int, max_bytes: int)
--     -> many (number: int, id: int, key: text?, payload: text?, headers: text?, created_at: int?)
SELECT 1::bigint AS number, r.last AS id, NULL AS key, NULL AS payload, NULL AS headers,
    NULL::bigint AS created_at
FROM skein_removed_notifications r WHERE r.channel = :log
UNION ALL
SELECT 1, n.id, n.key, n.payload, n.headers, n.created_at
FROM (SELECT page.*, sum(octet_length(page.payload))
        OVER (ORDER BY page.id ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
    FROM (SELECT * FROM skein_notifications WHERE channel = :log AND id > :after
        ORDER BY id LIMIT :max_count) AS page) AS n
WHERE coalesce(n.bytes_before, 0) < :max_bytes::bigint
ORDER BY id;

-- name: last_id(channel: text) -> one int
SELECT greatest((SELECT max(id) FROM skein_notifications WHERE channel = :channel),
    (SELECT last FROM skein_removed_notifications WHERE channel = :channel), 0);

-- name: prune_bound(clock: real?, older_than: int?, keep: int?) -> one (time: int, id: int?)
-- All channels are pruned together, in the order of time and id. Returns the last such pair that
-- the one given limit does not keep, as `make_bound` reads it.
SELECT _skein_age_limit(:older_than, _skein_now(:clock)) AS time, 0::bigint AS id
WHERE _skein_age_limit(:older_than, _skein_now(:clock)) IS NOT NULL
UNION ALL
(SELECT created_at, id FROM skein_notifications
WHERE :keep::bigint IS NOT NULL
    AND created_at <= (SELECT _skein_now(:clock) + _skein_max_clock_skew())
ORDER BY created_at DESC, id DESC OFFSET :keep LIMIT 1);

-- name: prune_slice(after_time: int, after_id: int, last_time: int, last_id: int, max_count: int)
--     -> one (count: int, time: int, id: int)
-- The columns are those that `make_slice` reads.
WITH slice AS MATERIALIZED (
    SELECT ctid FROM skein_notifications
    WHERE (created_at, id) > (:after_time::bigint, :after_id::bigint)
        AND (created_at, id) <= (:last_time::bigint, :last_id::bigint)
    ORDER BY created_at, id LIMIT :max_count FOR UPDATE SKIP LOCKED
), removed AS (
    DELETE FROM skein_notifications n USING slice s WHERE n.ctid = s.ctid
    RETURNING ARRAY[n.created_at, n.id] AS sort_key
)
SELECT count(*) AS count, (max(sort_key))[1] AS time, (max(sort_key))[2] AS id FROM removed;
