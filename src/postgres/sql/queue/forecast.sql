-- Predicts when a claim will find a job, for `queue::next_due`. `:clock` is the user's time in
-- epoch seconds, or NULL for the server's.

-- name: is_paused(queue: text) -> exists
SELECT 1 FROM skein_paused_queues p WHERE p.queue = :queue;

-- fragment: queue_permit_at
-- If the queue has no permit now: the microsecond of its next one.
SELECT b.next_permit_at
FROM skein_queue_settings s, _skein_bucket(s.arrival, s.spacing, s.burst, exact.now) AS b
WHERE s.queue = :queue AND b.permits = 0

-- fragment: place_at
-- The second in which a lapse frees a place, if the queue has reached its concurrency.
SELECT _skein_add(min(j.leased_until), 1) FROM skein_queue_settings s, skein_shown_jobs j
WHERE s.queue = :queue AND s.concurrency IS NOT NULL AND j.queue = :queue
    AND j.state = _skein_processing() AND j.leased_until >= _skein_to_seconds(exact.now)
HAVING count(*) >= min(s.concurrency)

-- name: next_due(queue: text, clock: real?)
--     -> one (second: int?, due_at: int?, exact_now: int, queue_permit_at: int?,
--     place_at: int?)
SELECT greatest(job.second, job.now) AS second,
    CASE WHEN job.second > job.now THEN _skein_first_due_at(:queue, job.second) END AS due_at,
    exact.now AS exact_now, ({{queue_permit_at}}) AS queue_permit_at,
    ({{place_at}}) AS place_at
FROM _skein_exact_now(:clock) AS exact (now)
    LEFT JOIN LATERAL (SELECT whole.now, second FROM _skein_to_seconds(exact.now) AS whole (now),
        _skein_first_claimable_second(:queue, whole.now) AS second) AS job
    ON job.second IS NOT NULL;
