-- Extends leases whose rows another transaction has locked.
--
-- A heartbeat must not wait for that transaction, and the lease must not lapse if it rolls back. So
-- the heartbeat records the new end here, where a claim looks before it takes a lapsed lease.
-- `fence` identifies the lease: a job's id and attempt, or a group's token.

CREATE OR REPLACE FUNCTION _skein_record_extension(lease_fence TEXT, lease_end DOUBLE PRECISION,
    now DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.leased_until < now
        FOR UPDATE SKIP LOCKED));
    INSERT INTO skein_lease_extensions VALUES (lease_fence, lease_end) ON CONFLICT DO NOTHING;
END $$;

CREATE OR REPLACE FUNCTION _skein_is_extended(lease_fence TEXT, now DOUBLE PRECISION)
RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT FROM skein_lease_extensions e
        WHERE e.fence = lease_fence AND e.leased_until >= now);
END $$;

-- Removes the recorded extensions of a lease, once a heartbeat has got the lock of its row.
CREATE OR REPLACE FUNCTION _skein_forget_extensions(lease_fence TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.fence = lease_fence
        FOR UPDATE SKIP LOCKED));
END $$;

-- The end of the grace period that a lease gets now, or NULL; see `runtime::lease_renewal`.
-- `had_lapsed` is NULL unless a grace period has set `lease_end`. If the step would move that end
-- beyond `new_end` and a second for rounding, the grace period began after the step.
CREATE OR REPLACE FUNCTION _skein_grace_end(lease_end DOUBLE PRECISION, had_lapsed BOOLEAN,
    now DOUBLE PRECISION, new_end DOUBLE PRECISION, step DOUBLE PRECISION)
RETURNS DOUBLE PRECISION LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN had_lapsed IS NULL THEN new_end
        WHEN lease_end >= now THEN NULL
        WHEN NOT had_lapsed THEN new_end
        WHEN lease_end + step BETWEEN now AND new_end + 1 THEN least(lease_end + step, new_end) END
$$;
