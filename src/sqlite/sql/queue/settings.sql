-- The stored settings of queues and keys, and how claims apply them. See tables/queue_settings.sql
-- for the tables. :now is in epoch seconds, and all other times are in epoch microseconds.

-- fragment: has_same_rate
(permits, per, burst) IS (excluded.permits, excluded.per, excluded.burst)

-- ---- Queues ------------------------------------------------------------------------------------

-- name: find_for_queue(queue: text)
--     -> one (concurrency: int?, key_concurrency: int?, permits: int?, per: int?, burst: int?,
--     arrival: int?, next_key: text?)
SELECT concurrency, key_concurrency, permits, per, burst, arrival, next_key
FROM _skein_queue_settings WHERE queue = :queue;

-- name: list_configured_queues() -> many text
SELECT queue FROM _skein_queue_settings
WHERE coalesce(concurrency, key_concurrency, permits, keep_finished) IS NOT NULL;

-- name: set_for_queue(queue: text, concurrency: int?, key_concurrency: int?, permits: int?,
--     per: int?, burst: int?)
INSERT INTO _skein_queue_settings (
    queue, concurrency, key_concurrency, permits, per, burst, next_key)
VALUES (
    :queue, :concurrency, :key_concurrency, :permits, :per, :burst,
    iif(:key_concurrency IS NULL, NULL, ''))
ON CONFLICT (queue) DO UPDATE
SET concurrency = excluded.concurrency, key_concurrency = excluded.key_concurrency,
    permits = excluded.permits, per = excluded.per, burst = excluded.burst,
    arrival = iif({{has_same_rate}}, arrival, NULL),
    next_key = iif(key_concurrency IS excluded.key_concurrency, next_key, '');

-- name: find_keep_finished(queue: text) -> one int
SELECT keep_finished FROM _skein_queue_settings WHERE queue = :queue AND keep_finished IS NOT NULL;

-- name: set_keep_finished(queue: text, seconds: int?)
INSERT INTO _skein_queue_settings (queue, keep_finished) VALUES (:queue, :seconds)
ON CONFLICT (queue) DO UPDATE SET keep_finished = excluded.keep_finished;

-- name: remove_if_empty(queue: text)
DELETE FROM _skein_queue_settings
WHERE queue = :queue
    AND coalesce(concurrency, key_concurrency, permits, next_key, keep_finished) IS NULL;

-- name: set_queue_arrival(queue: text, arrival: int)
UPDATE _skein_queue_settings SET arrival = :arrival WHERE queue = :queue;

-- name: set_next_key(queue: text, key: text?)
UPDATE _skein_queue_settings SET next_key = :key WHERE queue = :queue;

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

-- row: key_row(key: text, concurrency: int?, permits: int?, per: int?, burst: int?, arrival: int?)

-- fragment: keys_with_settings
_skein_job_limits AS limits
LEFT JOIN _skein_key_settings AS own ON own.queue = limits.queue AND own.key = limits.key
LEFT JOIN _skein_queue_settings AS common ON common.queue = limits.queue

-- name: find_for_key(queue: text, key: text) -> one key_row
SELECT key, concurrency, permits, per, burst, arrival
FROM _skein_key_settings WHERE queue = :queue AND key = :key;

-- name: list_keys(queue: text, after: text?, limit: int) -> many key_row
SELECT key, concurrency, permits, per, burst, arrival
FROM _skein_key_settings WHERE queue = :queue AND key >= coalesce(:after, '') AND key IS NOT :after
ORDER BY key LIMIT :limit;

-- name: set_for_key(queue: text, key: text, concurrency: int?, permits: int?, per: int?,
--     burst: int?)
INSERT INTO _skein_key_settings (queue, key, concurrency, permits, per, burst)
VALUES (:queue, :key, :concurrency, :permits, :per, :burst)
ON CONFLICT (queue, key) DO UPDATE
SET concurrency = excluded.concurrency,
    permits = excluded.permits, per = excluded.per, burst = excluded.burst,
    arrival = iif({{has_same_rate}}, arrival, NULL);

-- name: remove_for_key(queue: text, key: text)
DELETE FROM _skein_key_settings WHERE queue = :queue AND key = :key;

-- name: set_key_arrival(queue: text, key: text, arrival: int)
UPDATE _skein_key_settings SET arrival = :arrival WHERE queue = :queue AND key = :key;

-- name: end_lapsed_leases_of_keys(queue: text, now: int) -> many int
-- A lapsed job cannot simply be taken over if it needs a new permit, or if the limit of its key has
-- been lowered. As a pending job, it competes for a slot again.
WITH lapsed AS MATERIALIZED (
    SELECT jobs.id, jobs.key FROM _honker_live AS live INDEXED BY _honker_live_processing_deadline
    CROSS JOIN _skein_limited_jobs AS jobs ON jobs.id = live.id
    WHERE live.state = 'processing' AND live.queue = :queue AND live.claim_expires_at < :now
        AND live.attempts < live.max_attempts)
UPDATE _honker_live
SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
WHERE id IN (
    SELECT id FROM lapsed WHERE key IN (
        SELECT limits.key FROM {{keys_with_settings}}
        WHERE limits.queue = :queue AND limits.key IN (SELECT key FROM lapsed)
            AND (own.permits IS NOT NULL OR limits.slot_count < (
                SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = :queue AND key = limits.key AND slot_state = :SLOT_GRANTED))))
RETURNING id;

-- ---- Reviews: the slots of a key follow its settings -------------------------------------------

-- name: find_key_state(queue: text, key: text)
--     -> one (slots: int, requested_limit: int?, review_at: int?, concurrency: int?, permits: int?,
--     per: int?, burst: int?, arrival: int?, has_blocked_jobs: bool)
-- There is no row if the key has no jobs.
SELECT limits.slot_count AS slots, limits.requested_limit, limits.review_at,
    coalesce(own.concurrency, common.key_concurrency) AS concurrency,
    own.permits, own.per, own.burst, own.arrival,
    EXISTS (SELECT 1 FROM _skein_limited_jobs
        WHERE queue = :queue AND key = :key AND slot_state = :SLOT_BLOCKED) AS has_blocked_jobs
FROM {{keys_with_settings}}
WHERE limits.queue = :queue AND limits.key = :key;

-- name: count_running(queue: text, key: text) -> one int
SELECT count(*) FROM _skein_limited_jobs AS jobs
CROSS JOIN _honker_live AS live ON live.id = jobs.id
WHERE jobs.queue = :queue AND jobs.key = :key AND jobs.slot_state = :SLOT_GRANTED
    AND live.state = 'processing';

-- fragment: begun_jobs_of_key
_skein_limited_jobs AS jobs INDEXED BY _skein_limited_jobs_begun
WHERE queue = :queue AND key = :key AND has_begun

-- fragment: is_unclaimed
(SELECT state FROM _honker_live WHERE id = jobs.id) <> 'processing'

-- name: count_due_begun(queue: text, key: text, limit: int) -> one int
SELECT count(*) FROM (
    SELECT 1 FROM {{begun_jobs_of_key}}
        AND slot_state BETWEEN :SLOT_GRANTED AND :SLOT_BLOCKED AND {{is_unclaimed}}
    LIMIT :limit);

-- name: block_without_permit(queue: text, key: text, permits: int)
UPDATE _skein_limited_jobs SET slot_state = :SLOT_BLOCKED WHERE id IN (
    SELECT id FROM _skein_limited_jobs AS jobs
    WHERE queue = :queue AND key = :key AND slot_state = :SLOT_GRANTED
        AND NOT has_begun AND {{is_unclaimed}}
    ORDER BY priority DESC, has_begun DESC, run_at, id LIMIT -1 OFFSET :permits);

-- name: grant_to_begun(queue: text, key: text, limit: int)
UPDATE _skein_limited_jobs SET slot_state = :SLOT_GRANTED WHERE id IN (
    SELECT id FROM {{begun_jobs_of_key}} AND slot_state = :SLOT_BLOCKED
    ORDER BY priority DESC, run_at, id LIMIT :limit);

-- name: set_slots(queue: text, key: text, slots: int)
-- Separate from record_review, because writing this column makes a trigger count the key's jobs.
UPDATE _skein_job_limits SET slot_count = :slots WHERE queue = :queue AND key = :key;

-- name: record_review(queue: text, key: text, requested_limit: int?, review_at: int?, time: int)
UPDATE _skein_job_limits
SET requested_limit = :requested_limit, review_at = :review_at,
    reviewed_at = iif(:review_at IS NULL, NULL, :time)
WHERE queue = :queue AND key = :key;

-- name: select_keys_of_jobs(ids: int[]) -> many (key: text, has_begun: bool)
-- One row for each of the jobs whose key needs reviews.
SELECT jobs.key, jobs.has_begun FROM _skein_limited_jobs AS jobs
WHERE EXISTS (
        SELECT 1 FROM {{keys_with_settings}}
        WHERE limits.queue = jobs.queue AND limits.key = jobs.key
            AND coalesce(limits.requested_limit, own.key, common.key_concurrency) IS NOT NULL)
    AND jobs.id IN :ids;

-- name: select_keys_from(queue: text, key: text, limit: int) -> many text
SELECT key FROM _skein_job_limits WHERE queue = :queue AND key >= :key ORDER BY key LIMIT :limit;

-- The keys whose next review was scheduled before the clock was set back.
-- fragment: misdated_keys
_skein_job_limits INDEXED BY _skein_job_limits_reviewed
WHERE queue = :queue AND reviewed_at > :time + 1000000

-- name: select_due_keys(queue: text, time: int, limit: int) -> many text
SELECT key FROM _skein_job_limits INDEXED BY _skein_job_limits_to_review
WHERE queue = :queue AND review_at <= :time
UNION ALL
SELECT key FROM {{misdated_keys}}
LIMIT :limit;

-- name: first_review(queue: text, time: int) -> one int
SELECT iif(EXISTS (SELECT 1 FROM {{misdated_keys}}), :time, review_at)
FROM _skein_job_limits INDEXED BY _skein_job_limits_to_review
WHERE queue = :queue AND review_at IS NOT NULL ORDER BY review_at LIMIT 1;
