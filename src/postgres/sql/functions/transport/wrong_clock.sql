-- Corrects the timestamps of groups that a wrong clock wrote; see core/true_time.hpp.
--
-- Any number of groups may be parked, so claims do not search them for such times. They record the
-- time in `skein_harel_clock` once a minute, and search only when the clock is far from that.

-- Applies `_skein_corrected_start` to the leases or parks of locked groups. Each keeps its length,
-- so a healthy holder loses no time. A lease needs no true start, because its holder renews it.
CREATE OR REPLACE FUNCTION _skein_harel_correct_blocks(places TID[], moment DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    WITH corrected AS (
        UPDATE harel_transport_groups g SET (claimed_at, lock_expiry, true_start) = (
            SELECT c.start, c.start + (g.lock_expiry - g.claimed_at), c.true_start
            FROM _skein_corrected_start(g.claimed_at,
                CASE WHEN g.locked_by = '__parked__' THEN g.true_start END, moment,
                _skein_earliest_true_time()::float8) AS c)
        WHERE g.ctid = ANY (places)
        RETURNING g.locked_by
    )
    DELETE FROM skein_lease_extensions e
    WHERE e.fence = ANY (ARRAY(SELECT c.locked_by FROM corrected c));
END $$;

-- Corrects the parks that seem to be over only because the clock has been set since they began.
CREATE OR REPLACE FUNCTION _skein_harel_correct_parks(moment DOUBLE PRECISION) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    first_true_time CONSTANT DOUBLE PRECISION := _skein_first_true_time(floor(moment)::bigint);
    places CONSTANT TID[] := ARRAY(
        SELECT g.ctid FROM harel_transport_groups g
        WHERE (g.locked_by = '__parked__') IS TRUE AND g.true_start <= moment
        FOR NO KEY UPDATE SKIP LOCKED
    ) || ARRAY(
        SELECT g.ctid FROM harel_transport_groups g
        WHERE g.locked_by = '__parked__' AND g.lock_expiry < first_true_time
            AND g.claimed_at < g.lock_expiry
        FOR NO KEY UPDATE SKIP LOCKED);
BEGIN
    IF places <> '{}' THEN
        PERFORM _skein_harel_correct_blocks(places, moment);
        PERFORM _skein_harel_note_time(moment);
    END IF;
END $$;

-- Records the time. If the clock was set back, it restarts the leases and parks that begin in the
-- future. It waits for no lock, and a transaction with a snapshot of its own leaves the work to
-- other claims.
CREATE OR REPLACE FUNCTION _skein_harel_note_time(moment DOUBLE PRECISION) RETURNS VOID
LANGUAGE plpgsql AS $$
DECLARE
    latest_start CONSTANT DOUBLE PRECISION := moment + _skein_max_clock_skew();
    last_seen DOUBLE PRECISION;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RETURN;
    END IF;
    SELECT c.seen_at INTO last_seen FROM skein_harel_clock c WHERE c.is_only FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        INSERT INTO skein_harel_clock (seen_at) SELECT moment
        WHERE NOT EXISTS (SELECT FROM skein_harel_clock c WHERE c.is_only)
            AND _skein_may_create_row('skein_harel_clock', '')
        ON CONFLICT DO NOTHING;
        RETURN;
    END IF;
    UPDATE skein_harel_clock c SET seen_at = moment WHERE c.is_only;
    IF last_seen > latest_start THEN
        PERFORM _skein_harel_follow_clock(moment);
        PERFORM _skein_harel_correct_blocks(ARRAY(SELECT b.ctid FROM harel_transport_groups b
            WHERE b.locked_by IS NOT NULL AND b.lock_expiry > latest_start
                AND b.claimed_at > latest_start AND b.claimed_at <= b.lock_expiry
            FOR NO KEY UPDATE SKIP LOCKED), moment);
    END IF;
END $$;

-- Called by whoever dates a lease or a park without a claim. Unless a time far ahead is recorded,
-- no claim notices that the clock is set back from it. The record hides the jump from later claims,
-- so the parks are corrected here.
CREATE OR REPLACE FUNCTION _skein_harel_note_jump(moment DOUBLE PRECISION) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF (SELECT c.seen_at FROM skein_harel_clock c WHERE c.is_only)
        < moment - _skein_max_clock_skew()
    THEN
        PERFORM _skein_harel_correct_parks(moment);
        PERFORM _skein_harel_note_time(moment);
    END IF;
END $$;
