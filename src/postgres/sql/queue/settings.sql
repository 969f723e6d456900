-- Writes and reads the stored settings of queues and keys. `:clock` is the user's time in epoch
-- seconds, or NULL for the server's. `per` is in microseconds, and `keep_finished` in seconds.

-- name: set_for_queue(clock: real?, queue: text, concurrency: int?, key_concurrency: int?,
--     permits: int?, per: int?, burst: int?, max_jobs: int?, max_bytes: int?, when_full: text,
--     max_dead_letters: int?, keep_finished: int?, on_death: text?) -> exists
-- Returns a row if the settings have changed. Unlike OR, `greatest` calls both functions.
SELECT 1 WHERE greatest(
    _skein_set_queue_settings(:clock, :queue, :concurrency, :key_concurrency, :permits, :per,
        :burst, :keep_finished, :on_death),
    _skein_set_capacity(:queue, :max_jobs, :max_bytes, :when_full, :max_dead_letters));

-- name: set_for_key(clock: real?, queue: text, key: text, concurrency: int?) -> exists
SELECT 1 WHERE _skein_set_key_settings(:clock, :queue, :key, :concurrency);

-- name: find_for_queue(queue: text)
--     -> one (concurrency: int?, key_concurrency: int?, permits: int?, per: int, burst: int,
--     max_jobs: int?, max_bytes: int?, when_full: text, max_dead_letters: int?,
--     keep_finished: int?, on_death: text?)
SELECT s.concurrency, s.key_concurrency, s.permits, s.per, s.burst, c.max_jobs, c.max_bytes,
    coalesce(c.when_full, 'wait') AS when_full, c.max_dead_letters, s.keep_finished, s.on_death
FROM (SELECT) AS one_row
LEFT JOIN skein_queue_settings s ON s.queue = :queue LEFT JOIN skein_capacities c
    ON c.queue = :queue;

-- row: key_row(key: text, concurrency: int?)

-- name: find_for_key(queue: text, key: text) -> one key_row
SELECT key, concurrency FROM skein_key_settings
WHERE queue = :queue AND key = :key;

-- name: list_keys(queue: text, after: text?, limit: int) -> many key_row
SELECT key, concurrency FROM skein_key_settings
WHERE queue COLLATE "C" = :queue AND key COLLATE "C" >= coalesce(:after::text, '')
    AND key IS DISTINCT FROM :after
ORDER BY key COLLATE "C" LIMIT :limit;
