-- Gives workers their leases. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- row: claim_row(number: int, pause: real?, dead_letters: text?, id: int?, queue: text,
--     payload: text, attempts: int, max_attempts: int, leased_until: int, run_at: int,
--     claimed_at: int, headers: text?, checkpoint: text?, had_lapsed: bool, uncounted: int,
--     lapses: int, plain_for: real?, unique_key: text?, limit_key: text?)

-- name: claim(clock: real?, queues: text[], visibilities: int[], first_numbers: int[],
--     counts: int[], workers: text[], lease_lengths: int[], max_suspects: int[],
--     max_bytes: int?, spare_attempts: int?, is_observed: bool) -> many claim_row
-- `functions/queues/claim.sql` describes the parameters and the rows.
SELECT * FROM _skein_claim_jobs(:clock, :queues, :visibilities, :first_numbers, :counts,
    :workers, :lease_lengths, :max_suspects, :max_bytes, :spare_attempts, :is_observed);

-- name: claim_plain(clock: real?, queue: text, workers: text[], lease_lengths: int[])
--     -> many claim_row
-- Returns at least one row, whose pause makes a claim that has got no job ask again at once.
-- `plain_for` is 0 even in a row without a job, which tells it from that of a full claim.
SELECT coalesce(job.number, 1) AS number, _skein_unfinished_pause()::float8 AS pause,
    NULL AS dead_letters, job.id, :queue::text AS queue, job.payload, job.attempts,
    job.max_attempts, job.leased_until, job.run_at, job.claimed_at, job.headers, job.checkpoint,
    false AS had_lapsed, job.uncounted, 0::bigint AS lapses, 0::float8 AS plain_for,
    job.unique_key, NULL AS limit_key
FROM (SELECT) AS one_row
LEFT JOIN _skein_claim_plain_jobs(:clock, :queue, :workers, :lease_lengths) AS job ON true;

-- name: attach(queue: text, id: int, worker: text, attempt: int?)
--     -> one (payload: text, max_attempts: int, leased_until: int, run_at: int, claimed_at: int,
--     headers: text?, checkpoint: text?, uncounted: int, unique_key: text?, limit_key: text?)
-- Reads a job that was claimed earlier, if its fence still holds.
SELECT payload, max_attempts, leased_until, run_at, claimed_at, headers, checkpoint, uncounted,
    unique_key, limit_key
FROM skein_shown_jobs
WHERE queue = :queue AND id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (_skein_pending(), _skein_processing());
