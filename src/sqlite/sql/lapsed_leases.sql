-- Gives the holders of leases a moment; see runtime/lease_grace.hpp. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: renew_jobs(first_end: int, now: int, new_end: int)
-- Reads the index entry of each running job, and no other. After a long step, a claim is dated by
-- the new clock, so that wrong_clock.sql finds it if that clock is set back.
UPDATE _honker_live INDEXED BY _honker_live_processing_deadline
SET claim_expires_at = :new_end,
    claimed_at = iif(claim_expires_at < :now - :MAX_CLOCK_SKEW, :now, claimed_at)
WHERE state = 'processing' AND claim_expires_at >= :first_end AND claim_expires_at < :new_end;

-- name: renew_locks(since: int, new_end: int)
UPDATE _honker_locks SET expires_at = :new_end WHERE expires_at > :since AND expires_at < :new_end;

-- name: date_renewed_locks(now: int, new_end: int)
REPLACE INTO _skein_lock_renewals (name, renewed_at)
SELECT name, :now FROM _honker_locks WHERE expires_at = :new_end AND name IS NOT NULL;

-- name: renew_messages(first_end: real, new_end: real, parked: text)
-- A trigger moves `blocked_until` of the groups.
UPDATE harel_transport_messages SET lock_expiry = :new_end
WHERE seq IN (
    SELECT (SELECT min(m.seq) FROM harel_transport_messages m WHERE m.group_id = g.group_id)
    FROM harel_transport_groups g INDEXED BY _skein_harel_blocked_by_time
    WHERE g.blocked_until >= :first_end AND g.blocked_until < :new_end)
    AND locked_by <> :parked AND lock_expiry < :new_end;
