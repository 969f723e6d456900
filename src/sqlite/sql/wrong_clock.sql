-- Corrects the timestamps that a wrong clock wrote; see core/true_time.hpp. Times are epoch
-- seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- ---- The clock was set back --------------------------------------------------------------------
-- A lease or park that starts in the future restarts now, and keeps its length. If it ends before
-- it begins, a program that stores no beginning has renewed it since.

-- fragment: future_leases
_honker_live INDEXED BY _honker_live_processing_deadline
WHERE state = 'processing' AND queue = :queue AND claim_expires_at > :now + :MAX_CLOCK_SKEW
    AND claim_expires_at < :MAX_INTEGER
    AND claimed_at > :now + :MAX_CLOCK_SKEW AND claimed_at <= claim_expires_at

-- name: has_future_lease(queue: text, now: int) -> exists
SELECT 1 FROM {{future_leases}} LIMIT 1;

-- name: restart_future_leases(queue: text, now: int, limit: int)
UPDATE _honker_live SET claimed_at = :now, claim_expires_at = :now + (claim_expires_at - claimed_at)
WHERE id IN (SELECT id FROM {{future_leases}} LIMIT :limit);

-- Any number of groups may be parked, so they are read only if a claim has stamped a group with a
-- time in the future.
-- fragment: future_blocks
harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
WHERE blocked_until > iif(
        EXISTS (SELECT 1 FROM harel_transport_groups
            WHERE last_claimed_at > :now + :MAX_CLOCK_SKEW),
        :now + :MAX_CLOCK_SKEW, 9e999)
    AND blocked_until < 9e999 AND blocked_at > :now + :MAX_CLOCK_SKEW
    AND blocked_at <= blocked_until

-- row: block_row(rowid: int, blocked_at: real, length: real, true_start: real?, is_parked: bool)

-- fragment: is_parked
(SELECT locked_by FROM harel_transport_messages m
    WHERE m.group_id = harel_transport_groups.group_id ORDER BY seq LIMIT 1) IS :parked

-- fragment: block
rowid, blocked_at, blocked_until - blocked_at AS length, true_start, {{is_parked}} AS is_parked

-- name: list_future_blocks(now: real, parked: text, limit: int) -> many block_row
SELECT {{block}} FROM {{future_blocks}} LIMIT :limit;

-- name: list_outdated_parks like list_future_blocks
-- The parks whose true start the clock has reached, and those that began before it was set.
SELECT {{block}} FROM harel_transport_groups INDEXED BY _skein_harel_restarted_parks
WHERE true_start <= :now
UNION ALL
SELECT {{block}} FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
WHERE blocked_until < {{first_true_time}} AND blocked_at < blocked_until AND {{is_parked}}
    AND (true_start <= :now) IS NOT TRUE
LIMIT :limit;

-- name: forget_true_start(rowid: int)
UPDATE harel_transport_groups SET true_start = NULL WHERE rowid = :rowid;

-- name: restart_group_block(rowid: int, start: real, new_end: real, true_start: real?)
-- A stamp from before a jump of the clock would hide the group from the search for future blocks.
UPDATE harel_transport_groups
SET blocked_at = :start, blocked_until = :new_end, true_start = :true_start,
    last_claimed_at = max(last_claimed_at, :start)
WHERE rowid = :rowid;

-- name: restart_message_block(group_rowid: int, new_end: real)
UPDATE harel_transport_messages SET lock_expiry = :new_end
WHERE locked_by IS NOT NULL AND seq = (
    SELECT min(seq) FROM harel_transport_messages
    WHERE group_id = (SELECT group_id FROM harel_transport_groups WHERE rowid = :group_rowid));

-- ---- The clock has been set for the first time -------------------------------------------------
-- The age of a row from before that is unknown, so it counts from now. A sum that overflows
-- becomes a REAL, which CAST turns into the largest integer.

-- name: restart_lifetime(id: int, now: int)
-- The current second may be nearly over, so the lifetime begins with the next one.
UPDATE _honker_live SET expires_at = CAST(:now + 1 + (expires_at - created_at) AS INTEGER)
WHERE id = :id AND created_at < expires_at AND created_at < {{first_true_time}}
    AND expires_at < :EARLIEST_TRUE_TIME;

-- name: redate_dead_letters(queue: text, now: int, limit: int)
UPDATE _honker_dead SET died_at = :now
WHERE id IN (
    SELECT id FROM _honker_dead
    WHERE queue = :queue AND died_at < {{first_true_time}} LIMIT :limit);

-- name: redate_results(now: int, limit: int)
UPDATE _honker_results
SET created_at = :now,
    expires_at = iif(expires_at < :EARLIEST_TRUE_TIME,
        CAST(:now + (expires_at - created_at) AS INTEGER), expires_at)
WHERE job_id IN (
    SELECT job_id FROM _honker_results WHERE created_at < {{first_true_time}} LIMIT :limit);

-- name: redate_finished_jobs(now: int, limit: int)
UPDATE _skein_finished_jobs
SET finished_at = :now, kept_until = CAST(:now + (kept_until - finished_at) AS INTEGER)
WHERE id IN (SELECT id FROM _skein_finished_jobs
    WHERE kept_until < {{first_true_time}} LIMIT :limit);

-- name: redate_notifications(now: int, limit: int)
UPDATE _honker_notifications SET created_at = :now
WHERE id IN (
    SELECT id FROM _honker_notifications WHERE created_at < {{first_true_time}} LIMIT :limit);
