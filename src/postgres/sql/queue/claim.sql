-- Gives workers their leases. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- name: claim(clock, queues, visibilities, workers, lease_lengths, is_prefetch)
-- `functions/queues/claim.sql` describes the rows.
SELECT * FROM skein_claim_batch(:clock, :queues, :visibilities, :workers, :lease_lengths, :is_prefetch);

-- name: claim_observed(clock, queues, visibilities, workers, lease_lengths, is_prefetch)
-- columns: number, pause, queue_index, id, payload, attempts, max_attempts, leased_until, run_at,
--     claimed_at, headers, checkpoint, had_lapsed, dead_payload
-- The same with one more column: the payload of a new dead letter, whose kind an observer gets.
SELECT c.*, CASE WHEN c.number = 0 THEN (SELECT j.payload FROM skein_jobs j WHERE j.id = c.id) END
FROM skein_claim_batch(:clock, :queues, :visibilities, :workers, :lease_lengths, :is_prefetch) AS c;

-- name: attach(queue, id, worker, attempt)
-- columns: payload, max_attempts, leased_until, run_at, claimed_at, headers, checkpoint
-- Reads a job that was claimed earlier, if its fence still holds.
SELECT payload, max_attempts, leased_until, run_at, claimed_at, headers, checkpoint
FROM skein_shown_jobs
WHERE queue = :queue AND id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (skein_pending(), skein_processing());
