-- Gives workers their leases. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- name: claim(clock: real?, queues: text[], visibilities: int[], first_numbers: int[],
--     counts: int[], workers: text[], lease_lengths: int[], max_suspects: int[],
--     max_bytes: int?, spare_attempts: int?, is_observed: bool)
--     -> many (number: int, pause: real?, dead_letters: text?, id: int?, queue: text,
--     payload: text, attempts: int, max_attempts: int, leased_until: int, run_at: int,
--     claimed_at: int, headers: text?, checkpoint: text?, had_lapsed: bool, uncounted: int,
--     lapses: int)
-- `functions/queues/claim.sql` describes the parameters and the rows.
SELECT * FROM _skein_claim_jobs(:clock, :queues, :visibilities, :first_numbers, :counts,
    :workers, :lease_lengths, :max_suspects, :max_bytes, :spare_attempts, :is_observed);

-- name: attach(queue: text, id: int, worker: text, attempt: int?)
--     -> one (payload: text, max_attempts: int, leased_until: int, run_at: int, claimed_at: int,
--     headers: text?, checkpoint: text?, uncounted: int)
-- Reads a job that was claimed earlier, if its fence still holds.
SELECT payload, max_attempts, leased_until, run_at, claimed_at, headers, checkpoint, uncounted
FROM skein_shown_jobs
WHERE queue = :queue AND id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (_skein_pending(), _skein_processing());
