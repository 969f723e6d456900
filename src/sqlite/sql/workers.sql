-- The worker registry. Times are epoch seconds.

-- name: write_worker(id: text, description: text, started_at: int, now: int)
INSERT INTO _skein_workers (id, description, started_at, reported_at)
VALUES (:id, :description, :started_at, :now)
ON CONFLICT (id) DO UPDATE SET description = excluded.description, reported_at = :now,
    started_at = iif(abs(started_at - :started_at) > :MAX_CLOCK_SKEW, :started_at, started_at);

-- name: find_worker(id: text) -> one (started_at: int, finished: int, failed: int)
SELECT started_at, description ->> 'finished' AS finished, description ->> 'failed' AS failed
FROM _skein_workers WHERE id = :id;

-- name: remove_worker(id: text)
DELETE FROM _skein_workers WHERE id = :id;

-- name: add_totals(is_transport: bool, name: text, counters: text, now: int)
INSERT INTO _skein_work_totals AS stored (is_transport, name, counters, reported_at)
VALUES (:is_transport, :name, :counters, :now)
ON CONFLICT (is_transport, name) DO UPDATE SET reported_at = :now,
    counters = json_patch(stored.counters, (
        SELECT json_group_object(key, value + coalesce(json_extract(stored.counters, fullkey), 0))
        FROM json_each(:counters)));

-- name: prune_workers(before: int, now: int)
-- A worker that died before the clock was set back would seem alive until its time comes.
DELETE FROM _skein_workers WHERE reported_at NOT BETWEEN :before AND :now + :MAX_CLOCK_SKEW;

-- name: prune_totals(before: int, now: int)
DELETE FROM _skein_work_totals WHERE reported_at >= {{first_true_time}} AND reported_at < :before;

-- name: prune_errors(now: int)
-- The limit keeps the commit short.
DELETE FROM _skein_message_errors WHERE (transport, seq) IN (
    SELECT transport, seq FROM _skein_message_errors WHERE expires_at < :now LIMIT 2000);

-- name: list_workers() -> many (description: text, started_at: int, reported_at: int)
SELECT description, started_at, reported_at FROM _skein_workers;

-- name: list_totals() -> many (is_transport: bool, name: text, counters: text)
SELECT is_transport, name, counters FROM _skein_work_totals;

-- name: find_error(transport: text, seq: int) -> one text
SELECT last_error FROM _skein_message_errors WHERE transport = :transport AND seq = :seq;
