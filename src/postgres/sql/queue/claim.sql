-- Gives workers their leases. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's.

-- row: claim_row(number: int, pause: real?, queue_index: int, id: int, payload: text,
--     attempts: int, max_attempts: int, leased_until: int, run_at: int, claimed_at: int,
--     headers: text?, checkpoint: text?, had_lapsed: bool, uncounted: int, lapses: int,
--     has_begun: bool, dead_payload: text?)
-- `functions/queues/claim.sql` describes the rows.

-- fragment: dead_payload
CASE WHEN c.number = 0 THEN (SELECT j.payload FROM skein_jobs j WHERE j.id = c.id) END
    AS dead_payload

-- name: claim(clock: real?, queues: text[], visibilities: int[], workers: text[],
--     lease_lengths: int[], max_suspects: int?, max_bytes: int?, spare_attempts: int?)
--     -> many claim_row
SELECT c.*, NULL::text AS dead_payload
FROM _skein_claim_jobs(:clock, :queues, :visibilities, :workers, :lease_lengths, :max_suspects,
    :max_bytes, :spare_attempts) AS c;

-- name: claim_observed(clock: real?, queues: text[], visibilities: int[], workers: text[],
--     lease_lengths: int[], max_suspects: int?, max_bytes: int?, spare_attempts: int?)
--     -> many claim_row
-- The same with the payload of a new dead letter, whose kind an observer gets.
SELECT c.*, {{dead_payload}}
FROM _skein_claim_jobs(:clock, :queues, :visibilities, :workers, :lease_lengths, :max_suspects,
    :max_bytes, :spare_attempts) AS c;

-- name: claim_from_each(clock: real?, queues: text[], counts: int[], max_suspects: int[],
--     worker: text, lease_length: int, max_bytes: int?, spare_attempts: int?) -> many claim_row
SELECT c.*, NULL::text AS dead_payload
FROM _skein_claim_from_each(:clock, :queues, :counts, :max_suspects, :worker, :lease_length,
    :max_bytes, :spare_attempts) AS c;

-- name: claim_from_each_observed(clock: real?, queues: text[], counts: int[], max_suspects: int[],
--     worker: text, lease_length: int, max_bytes: int?, spare_attempts: int?) -> many claim_row
SELECT c.*, {{dead_payload}}
FROM _skein_claim_from_each(:clock, :queues, :counts, :max_suspects, :worker, :lease_length,
    :max_bytes, :spare_attempts) AS c;

-- name: attach(queue: text, id: int, worker: text, attempt: int?)
--     -> one (payload: text, max_attempts: int, leased_until: int, run_at: int, claimed_at: int,
--     headers: text?, checkpoint: text?, uncounted: int, has_begun: bool)
-- Reads a job that was claimed earlier, if its fence still holds.
SELECT payload, max_attempts, leased_until, run_at, claimed_at, headers, checkpoint, uncounted,
    has_begun
FROM skein_shown_jobs
WHERE queue = :queue AND id = :id AND worker = :worker AND attempts = :attempt
    AND state IN (_skein_pending(), _skein_processing());
