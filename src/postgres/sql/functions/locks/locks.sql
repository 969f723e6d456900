-- Acquires and renews named locks.
--
-- A call may wait for the row of a lock, so the ttl counts from `granted_at`, which is after that
-- wait. `seconds_left` counts from the start of the call, because a client adds it to the time of
-- sending.

-- Takes a lock that is free or has expired, and returns a row with the `number` 1. It also succeeds
-- for the current owner, who may have lost the answer to an earlier call.
--
-- If another owner has the lock, `number` is 0 and `seconds_left` says when to ask again. That case
-- only reads, so it costs no commit.
CREATE OR REPLACE FUNCTION _skein_acquire_lock(clock DOUBLE PRECISION, lock_name TEXT,
    new_owner TEXT, ttl BIGINT)
RETURNS TABLE (number BIGINT, seconds_left DOUBLE PRECISION, expires_at BIGINT, fence BIGINT)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    granted_at BIGINT;
BEGIN
    PERFORM _skein_need_new_numbers();
    INSERT INTO skein_locks AS l (name, owner, expires_at, fence)
    SELECT lock_name, new_owner, _skein_add(ceil(now)::bigint, ttl), 0
    WHERE NOT EXISTS (SELECT FROM skein_locks h
        WHERE h.name = lock_name AND h.owner <> new_owner AND h.expires_at > now)
    ON CONFLICT (name) DO UPDATE SET owner = EXCLUDED.owner
    WHERE l.owner = new_owner OR l.expires_at <= now;
    IF FOUND THEN
        granted_at := ceil(_skein_instant(clock));
        -- Draw the fence only now that the row is locked, so that earlier holders have lower ones.
        RETURN QUERY
        UPDATE skein_locks l
        SET fence = nextval('skein_fences'), expires_at = _skein_add(granted_at, ttl)
        WHERE l.name = lock_name
        RETURNING 1::bigint, l.expires_at - now, l.expires_at, l.fence;
    ELSE
        RETURN QUERY
        SELECT 0::bigint, l.expires_at - now, NULL::bigint, NULL::bigint
        FROM skein_locks l WHERE l.name = lock_name;
    END IF;
END $$;

-- Renews locks, and returns a row for each one that its owner still holds.
CREATE OR REPLACE FUNCTION _skein_renew_locks(clock DOUBLE PRECISION, names TEXT[], owners TEXT[],
    ttls BIGINT[])
RETURNS TABLE (number BIGINT, seconds_left DOUBLE PRECISION, expires_at BIGINT)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    now CONSTANT DOUBLE PRECISION := _skein_instant(clock);
    granted_at BIGINT;
BEGIN
    PERFORM FROM skein_locks l
    WHERE l.name = ANY (names) AND l.owner = ANY (owners) AND l.expires_at > now
    FOR NO KEY UPDATE;
    granted_at := ceil(_skein_instant(clock));
    RETURN QUERY
    WITH request AS (
        SELECT * FROM unnest(names, owners, ttls) WITH ORDINALITY AS r (name, owner, ttl, number)
    ), renewed AS (
        UPDATE skein_locks l SET expires_at = _skein_add(granted_at, r.ttl)
        FROM request r
        WHERE l.name = ANY (ARRAY[r.name]) AND l.owner = r.owner AND l.expires_at > now
        RETURNING l.owner, l.expires_at
    )
    -- A call may name a lock twice. The UPDATE returns it once, and the join answers both.
    SELECT request.number, renewed.expires_at - now, renewed.expires_at
    FROM request JOIN renewed USING (owner) ORDER BY request.number;
END $$;
