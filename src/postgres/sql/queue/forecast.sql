-- Predicts when a claim will find a job, for `queue::next_due`. `:clock` is the user's time in
-- epoch seconds, or NULL for the server's.

-- fragment: pause
SELECT 1 FROM skein_paused_queues p WHERE p.queue = :queue

-- name: is_paused(queue: text) -> exists
{{pause}};

-- fragment: first_claimable
-- The first second in which a job is claimable. If jobs are held, each lapse of a lease and each
-- expiry counts too, since either may free a slot.
SELECT now, least(
    min(free_at) FILTER (WHERE NOT j.is_held AND j.attempts < j.max_attempts
        AND NOT _skein_has_expired(j.expires_at, now)),
    min(j.list_due_at) FILTER (WHERE j.state = _skein_waiting() AND NOT EXISTS ({{pause}})),
    CASE WHEN bool_or(j.is_held) THEN least(
        min(free_at) FILTER (WHERE j.is_claimed),
        min(j.expires_at) FILTER (WHERE j.expires_at > now
            OR NOT j.is_claimed AND _skein_has_expired(j.expires_at, now))) END) AS second
FROM _skein_now(:clock) AS now, skein_shown_jobs j,
    LATERAL (SELECT CASE WHEN j.is_claimed THEN _skein_add(j.leased_until, 1)
        WHEN j.state = _skein_pending() THEN now ELSE j.run_at END) AS free (free_at)
WHERE j.queue = :queue AND j.state < _skein_finished() GROUP BY now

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
    LEFT JOIN ({{first_claimable}}) AS job ON job.second IS NOT NULL;
