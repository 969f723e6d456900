-- The stored settings of queues and keys, and how claims apply them. See tables/queues.sql for
-- the tables. :now is in epoch seconds, and all other times are in epoch microseconds.

-- ---- Queues ------------------------------------------------------------------------------------

-- name: find_for_queue(queue: text)
--     -> one (concurrency: int?, key_concurrency: int?, permits: int?, per: int?, burst: int?,
--     arrival: int?, next_key: text?)
SELECT concurrency, key_concurrency, permits, per, burst, arrival, next_key
FROM _skein_queues WHERE queue = :queue;

-- name: list_configured_queues() -> many text
SELECT queue FROM _skein_queues
WHERE coalesce(concurrency, key_concurrency, permits, keep_finished, on_death) IS NOT NULL;

-- name: set_for_queue(queue: text, concurrency: int?, key_concurrency: int?, permits: int?,
--     per: int?, burst: int?)
INSERT INTO _skein_queues (
    queue, concurrency, key_concurrency, permits, per, burst, next_key)
VALUES (
    :queue, :concurrency, :key_concurrency, :permits, :per, :burst,
    iif(:key_concurrency IS NULL, NULL, ''))
ON CONFLICT (queue) DO UPDATE
SET concurrency = excluded.concurrency, key_concurrency = excluded.key_concurrency,
    permits = excluded.permits, per = excluded.per, burst = excluded.burst,
    arrival = iif((permits, per, burst) IS (:permits, :per, :burst), arrival, NULL),
    next_key = iif(key_concurrency IS excluded.key_concurrency, next_key, '');

-- name: find_keep_finished(queue: text) -> one int
SELECT keep_finished FROM _skein_queues WHERE queue = :queue AND keep_finished IS NOT NULL;

-- name: set_keep_finished(queue: text, seconds: int?)
INSERT INTO _skein_queues (queue, keep_finished) VALUES (:queue, :seconds)
ON CONFLICT (queue) DO UPDATE SET keep_finished = excluded.keep_finished;

-- name: remove_if_plain(queue: text)
-- A queue with limits for claims has features, and keeps its row.
DELETE FROM _skein_queues
WHERE queue = :queue AND NOT is_paused AND NOT has_features
    AND keep_finished IS NULL AND when_full IS NULL AND on_death IS NULL;

-- name: set_queue_arrival(queue: text, arrival: int)
UPDATE _skein_queues SET arrival = :arrival WHERE queue = :queue;

-- name: set_next_key(queue: text, key: text?)
UPDATE _skein_queues SET next_key = :key WHERE queue = :queue;

-- name: count_leased(queue: text, now: int) -> one int
-- A claim without claim_expires_at, as some programs write it, never lapses.
SELECT count(*) FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND (claim_expires_at < :now) IS NOT TRUE;

-- name: end_excess_leases(queue: text, concurrency: int, now: int) -> many int
-- Ends lapsed leases whose places other jobs have taken, so that no late heartbeat revives them.
UPDATE _honker_live
SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id IN (
    SELECT id FROM _honker_live INDEXED BY _honker_live_processing_deadline
    WHERE state = 'processing' AND queue = :queue AND claim_expires_at < :now
        AND attempts < max_attempts
    ORDER BY claim_expires_at
    LIMIT max(0, (
        SELECT count(*) FROM _honker_live INDEXED BY _honker_live_processing_deadline
        WHERE state = 'processing' AND queue = :queue) - :concurrency))
RETURNING id;

-- ---- Keys --------------------------------------------------------------------------------------

-- name: find_key_limit(queue: text, key: text) -> one int
SELECT concurrency FROM _skein_concurrency_keys WHERE queue = :queue AND key = :key;

-- name: list_keys(queue: text, after: text?, limit: int) -> many (key: text, concurrency: int?)
SELECT key, concurrency FROM _skein_concurrency_keys INDEXED BY _skein_concurrency_keys_configured
WHERE queue = :queue AND concurrency IS NOT NULL
    AND key >= coalesce(:after, '') AND key IS NOT :after
ORDER BY key LIMIT :limit;

-- name: set_for_key(queue: text, key: text, concurrency: int)
INSERT INTO _skein_concurrency_keys (queue, key, concurrency, slot_count, requested_limit)
VALUES (:queue, :key, :concurrency, :concurrency, 0)
ON CONFLICT (queue, key) DO UPDATE SET concurrency = excluded.concurrency;

-- name: clear_for_key(queue: text, key: text)
UPDATE _skein_concurrency_keys SET concurrency = NULL WHERE queue = :queue AND key = :key;

-- name: remove_key_without_jobs(queue: text, key: text)
DELETE FROM _skein_concurrency_keys
WHERE queue = :queue AND key = :key
    AND NOT EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE queue = :queue AND key = :key);

-- name: end_lapsed_leases_of_keys(queue: text, now: int) -> many int
-- A lapsed job cannot simply be taken over if the limit of its key has been lowered. As a pending
-- job, it competes for a slot again.
WITH lapsed AS MATERIALIZED (
    SELECT jobs.id, jobs.key FROM _honker_live AS live INDEXED BY _honker_live_processing_deadline
    CROSS JOIN _skein_limited_jobs AS jobs ON jobs.id = live.id
    WHERE live.state = 'processing' AND live.queue = :queue AND live.claim_expires_at < :now
        AND live.attempts < live.max_attempts)
UPDATE _honker_live
SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id IN (
    SELECT id FROM lapsed WHERE key IN (
        SELECT key FROM _skein_concurrency_keys AS limits
        WHERE queue = :queue AND key IN (SELECT key FROM lapsed) AND slot_count < (
            SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = :queue AND key = limits.key AND slot_state = :SLOT_GRANTED)))
RETURNING id;

-- ---- Reviews: the slots of a key follow its settings -------------------------------------------

-- fragment: keys_with_settings
_skein_concurrency_keys AS limits LEFT JOIN _skein_queues AS common ON common.queue = limits.queue

-- fragment: stored_limit
coalesce(limits.concurrency, common.key_concurrency)

-- name: find_key_state(queue: text, key: text)
--     -> one (slots: int, requested_limit: int?, stored_limit: int?, has_blocked_jobs: bool)
-- There is no row if the key has neither jobs nor a stored limit.
SELECT limits.slot_count AS slots, limits.requested_limit, {{stored_limit}} AS stored_limit,
    EXISTS (SELECT 1 FROM _skein_limited_jobs
        WHERE queue = :queue AND key = :key AND slot_state = :SLOT_BLOCKED) AS has_blocked_jobs
FROM {{keys_with_settings}}
WHERE limits.queue = :queue AND limits.key = :key;

-- name: count_running(queue: text, key: text) -> one int
SELECT count(*) FROM _skein_limited_jobs AS jobs
CROSS JOIN _honker_live AS live ON live.id = jobs.id
WHERE jobs.queue = :queue AND jobs.key = :key AND jobs.slot_state = :SLOT_GRANTED
    AND live.state = 'processing';

-- name: set_slots(queue: text, key: text, slots: int)
-- Separate from the next statement, because writing this column makes a trigger count jobs.
UPDATE _skein_concurrency_keys SET slot_count = :slots WHERE queue = :queue AND key = :key;

-- name: set_requested_limit(queue: text, key: text, limit: int?)
UPDATE _skein_concurrency_keys SET requested_limit = :limit WHERE queue = :queue AND key = :key;

-- name: select_keys_to_review(ids: int[]) -> many text
-- The keys of these jobs whose slots are not yet those of their limit; one row for each job.
SELECT jobs.key FROM _skein_limited_jobs AS jobs
WHERE EXISTS (
        SELECT 1 FROM {{keys_with_settings}}
        WHERE limits.queue = jobs.queue AND limits.key = jobs.key
            AND limits.slot_count <> coalesce({{stored_limit}}, limits.requested_limit))
    AND jobs.id IN :ids;

-- name: select_keys_from(queue: text, key: text, limit: int) -> many text
SELECT key FROM _skein_concurrency_keys WHERE queue = :queue AND key >= :key
ORDER BY key LIMIT :limit;
