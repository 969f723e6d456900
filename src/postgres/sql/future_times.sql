-- Moves one slice of the leases, delays and parks that begin in the future, and returns how many;
-- see functions/queues/future_times.sql. `:clock` is the user's time in epoch seconds, or NULL for
-- the server's.

-- name: repair_jobs(queue: text, clock: real?) -> one int
SELECT _skein_repair_future_jobs(:queue, _skein_now(:clock));

-- name: repair_groups(clock: real?) -> one int
-- Written for the default prefix.
WITH moment AS MATERIALIZED (
    SELECT now, pg_current_xact_id(), _skein_harel_follow_clock(now),
        _skein_wake('transport harel_')
    FROM _skein_instant(:clock) AS now
), moved AS (
    UPDATE harel_transport_groups g
    SET claimed_at = m.now, lock_expiry = m.now + (g.lock_expiry - g.claimed_at)
    FROM moment m WHERE g.ctid = ANY (ARRAY(
        SELECT b.ctid FROM harel_transport_groups b
        WHERE b.locked_by IS NOT NULL AND b.lock_expiry >= b.claimed_at
            AND b.claimed_at > (SELECT now + _skein_max_clock_skew() FROM moment)
        LIMIT _skein_slice_size() FOR NO KEY UPDATE SKIP LOCKED))
    RETURNING g.locked_by
)
SELECT count(*) FROM moved, _skein_forget_extensions(moved.locked_by);
