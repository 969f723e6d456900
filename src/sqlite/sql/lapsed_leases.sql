-- Grants a grace period to holders that could not renew their leases in time; see
-- runtime/lease_grace.hpp. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- row: lease_row(lease: int, ends_at: real)

-- name: find_grace(kind: text, lease: int) -> one bool
SELECT had_lapsed FROM _skein_lease_graces WHERE kind = :kind AND lease = :lease;

-- name: record_grace(kind: text, lease: int, ends_at: real, had_lapsed: bool)
REPLACE INTO _skein_lease_graces (kind, lease, ends_at, had_lapsed)
VALUES (:kind, :lease, :ends_at, :had_lapsed);

-- ---- Jobs --------------------------------------------------------------------------------------

-- name: prune_job_graces()
DELETE FROM _skein_lease_graces
WHERE kind = 'job' AND ends_at IS NOT (SELECT claim_expires_at FROM _honker_live WHERE id = lease);

-- name: forget_job_grace(id: int)
-- Pruning would miss a renewal that happens to end at the same time as the grace period.
DELETE FROM _skein_lease_graces WHERE kind = 'job' AND lease = :id;

-- name: forget_job_graces(ids: int[])
DELETE FROM _skein_lease_graces WHERE kind = 'job' AND lease IN :ids;

-- name: list_jobs(first_end: real, new_end: real) -> many lease_row
-- Reads the index entry of each running job, and no other.
SELECT id AS lease, claim_expires_at AS ends_at
FROM _honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND claim_expires_at >= :first_end AND claim_expires_at < :new_end;

-- name: renew_job(id: int, new_end: int)
UPDATE _honker_live SET claim_expires_at = :new_end WHERE id = :id;

-- ---- Locks -------------------------------------------------------------------------------------

-- name: prune_lock_graces()
DELETE FROM _skein_lease_graces
WHERE kind = 'lock' AND ends_at IS NOT (SELECT expires_at FROM _honker_locks WHERE rowid = lease);

-- name: list_locks(since: real, new_end: real) -> many lease_row
SELECT rowid AS lease, expires_at AS ends_at FROM _honker_locks
WHERE expires_at > :since AND expires_at < :new_end AND name IS NOT NULL;

-- name: renew_lock(rowid: int, new_end: int)
UPDATE _honker_locks SET expires_at = :new_end WHERE rowid = :rowid;

-- ---- Messages ----------------------------------------------------------------------------------

-- name: prune_message_graces()
DELETE FROM _skein_lease_graces
WHERE kind = 'harel_'
    AND ends_at IS NOT (SELECT lock_expiry FROM harel_transport_messages WHERE seq = lease);

-- name: forget_message_grace(seq: int)
DELETE FROM _skein_lease_graces WHERE kind = 'harel_' AND lease = :seq;

-- name: list_messages(first_end: real, new_end: real, parked: text) -> many lease_row
SELECT seq AS lease, lock_expiry AS ends_at FROM harel_transport_messages
WHERE seq IN (
    SELECT (SELECT min(m.seq) FROM harel_transport_messages m WHERE m.group_id = g.group_id)
    FROM harel_transport_groups g INDEXED BY _skein_harel_blocked_by_time
    WHERE g.blocked_until >= :first_end AND g.blocked_until < :new_end)
    AND locked_by <> :parked AND lock_expiry < :new_end;

-- name: renew_message(seq: int, new_end: real)
-- A trigger moves `blocked_until` of the group.
UPDATE harel_transport_messages SET lock_expiry = :new_end WHERE seq = :seq;
