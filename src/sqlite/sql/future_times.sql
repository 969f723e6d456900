-- What a clock that was ahead has left: leases, delays and parks that begin in the future. `check`
-- counts them, and only `check --repair` moves them. Times are epoch seconds, and `lead` is how far
-- ahead one begins. The lists look at the :examined rows that end last, or at all if that is -1.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: list_jobs(queue: text, now: int, examined: int, limit: int)
--     -> many (id: int, is_leased: bool, ends_at: int, lead: int)
-- What ends before it begins has been renewed since. A wait without a limit ends in 100 years, and
-- any number of those must not hide the delays.
SELECT id, is_leased, ends_at, began_at - :now AS lead FROM (
    SELECT * FROM (
        SELECT id, 1 AS is_leased, claimed_at AS began_at, claim_expires_at AS ends_at
        FROM _honker_live INDEXED BY _honker_live_processing_deadline
        WHERE state = 'processing' AND queue = :queue
            AND claim_expires_at > :now + :MAX_CLOCK_SKEW AND claim_expires_at < :MAX_INTEGER
        ORDER BY claim_expires_at DESC LIMIT :examined)
    UNION ALL
    SELECT * FROM (
        SELECT id, 0, coalesce(
            (SELECT max(began_at) / 1000000 FROM _skein_steps
                WHERE job_id = id AND ended_at IS NULL),
            created_at), run_at
        FROM _honker_live INDEXED BY _honker_live_scheduled
        WHERE state = 'scheduled' AND queue = :queue
            AND run_at > :now + :MAX_CLOCK_SKEW AND run_at < :now + 90 * 365 * 86400
        ORDER BY run_at DESC LIMIT :examined))
WHERE began_at > :now + :MAX_CLOCK_SKEW AND began_at <= ends_at LIMIT :limit;

-- name: move_lease(id: int, lead: int)
UPDATE _honker_live SET claimed_at = claimed_at - :lead, claim_expires_at = claim_expires_at - :lead
WHERE id = :id;

-- name: move_creation(id: int, now: int)
UPDATE _honker_live SET created_at = min(created_at, :now) WHERE id = :id;

-- name: move_wait(id: int, lead: int)
UPDATE _skein_steps SET began_at = began_at - :lead * 1000000, deadline = deadline - :lead * 1000000
WHERE job_id = :id AND ended_at IS NULL;

-- name: list_groups(now: real, examined: int, limit: int) -> many (rowid: int, lead: real)
SELECT rowid, blocked_at - :now AS lead FROM (
    SELECT rowid, blocked_at, blocked_until
    FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
    WHERE blocked_until > :now + :MAX_CLOCK_SKEW AND blocked_until < 9e999
    ORDER BY blocked_until DESC LIMIT :examined)
WHERE blocked_at > :now + :MAX_CLOCK_SKEW AND blocked_at <= blocked_until LIMIT :limit;

-- name: move_lock(rowid: int, lead: real)
-- A trigger moves `blocked_until` of the group.
UPDATE harel_transport_messages SET lock_expiry = lock_expiry - :lead
WHERE seq = (
    SELECT min(seq) FROM harel_transport_messages
    WHERE group_id = (SELECT group_id FROM harel_transport_groups WHERE rowid = :rowid));

-- name: move_claim(rowid: int, now: real)
UPDATE harel_transport_groups SET last_claimed_at = :now, blocked_at = :now WHERE rowid = :rowid;
