-- Counting and pruning the notifications of all channels; log.sql adds and reads them.
-- Times are epoch seconds. A negative limit means no limit.

-- name: list_channels() -> many text
-- Finds each channel with one index lookup. Skips names that are BLOBs.
WITH RECURSIVE names (name) AS (
    SELECT min(channel) FROM _honker_notifications WHERE channel < x''
    UNION ALL
    SELECT (SELECT min(channel) FROM _honker_notifications
        WHERE channel < x'' AND channel > names.name)
    FROM names WHERE name IS NOT NULL
)
SELECT name FROM names WHERE name IS NOT NULL;

-- name: newest_but(kept: int) -> one int
-- The newest notification that is not among the `kept` newest. The cost grows with `kept`.
SELECT id FROM _honker_notifications ORDER BY id DESC LIMIT 1 OFFSET :kept;

-- name: delete_older(created_before: int, now: int, limit: int)
DELETE FROM _honker_notifications WHERE id IN (
    SELECT id FROM _honker_notifications
    WHERE created_at >= {{first_true_time}} AND created_at < :created_before
    ORDER BY created_at, id LIMIT :limit);

-- name: delete_through(id: int, limit: int)
DELETE FROM _honker_notifications WHERE id IN (
    SELECT id FROM _honker_notifications WHERE id <= :id ORDER BY id LIMIT :limit);
