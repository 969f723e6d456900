-- Sets the times of groups again that a wrong clock has stored; see core/true_time.hpp.
--
-- Any number of groups may be parked, so claims do not search them for such times. They record the
-- time in `skein_harel_clock` once a minute, and search only when the clock is well behind that.

-- Records the time. If the clock was set back, it restarts the leases and parks that begin in the
-- future. Each keeps its length, so a healthy holder loses no time. It waits for no lock, and a
-- transaction with a snapshot of its own leaves the work to other claims.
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
        WITH restarted AS (
            UPDATE harel_transport_groups g
            SET claimed_at = moment, lock_expiry = moment + (g.lock_expiry - g.claimed_at)
            WHERE g.ctid = ANY (ARRAY(SELECT b.ctid FROM harel_transport_groups b
                WHERE b.locked_by IS NOT NULL AND b.lock_expiry > latest_start
                    AND b.claimed_at > latest_start AND b.claimed_at <= b.lock_expiry
                FOR NO KEY UPDATE SKIP LOCKED))
            RETURNING g.locked_by
        )
        DELETE FROM skein_lease_extensions e
        WHERE e.fence = ANY (ARRAY(SELECT r.locked_by FROM restarted r));
    END IF;
END $$;
