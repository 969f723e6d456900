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

-- Called when the end of a lease is written to its own row, which then counts alone.
CREATE OR REPLACE FUNCTION _skein_forget_extensions(lease_fence TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM skein_lease_extensions WHERE ctid = ANY (ARRAY(
        SELECT e.ctid FROM skein_lease_extensions e WHERE e.fence = lease_fence
        FOR UPDATE SKIP LOCKED));
END $$;
