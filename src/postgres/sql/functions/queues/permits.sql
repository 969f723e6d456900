-- The stored rates of queues. Each is a `core::token_bucket`, and each claimed job takes a permit.
-- Unless they are a `clock`, the times here are epoch microseconds.

-- The time at which a bucket had no permit, if it has been filling ever since. A later time than
-- `now` was stored before the clock went back.
CREATE OR REPLACE FUNCTION _skein_empty_at(arrival BIGINT, spacing BIGINT, burst BIGINT, now BIGINT)
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS $$
    SELECT least(greatest(arrival, now) - spacing * burst, now)
$$;

-- The permits at hand, and when one more arrives if the bucket has room. Both are NULL without a
-- rate.
CREATE OR REPLACE FUNCTION _skein_bucket(arrival BIGINT, spacing BIGINT, burst BIGINT, now BIGINT)
RETURNS TABLE (permits BIGINT, next_permit_at BIGINT) LANGUAGE sql IMMUTABLE AS $$
    SELECT filling / spacing, now + spacing - filling % spacing
    FROM (SELECT now - _skein_empty_at(arrival, spacing, burst, now)) AS bucket (filling)
$$;

-- The arrival of a bucket after some of its permits are taken.
CREATE OR REPLACE FUNCTION _skein_arrival_after(taken BIGINT, arrival BIGINT, spacing BIGINT,
    burst BIGINT, now BIGINT)
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS $$
    SELECT _skein_empty_at(arrival, spacing, burst, now) + spacing * burst + spacing * taken
$$;

-- Takes the permits for jobs that a claim has leased. It has locked the bucket.
CREATE OR REPLACE FUNCTION _skein_take_permits(queue_name TEXT, taken BIGINT, now BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    UPDATE skein_queue_settings s
    SET arrival = _skein_arrival_after(taken, s.arrival, s.spacing, s.burst, now)
    WHERE s.ctid = (SELECT * FROM _skein_find_settings_tid(queue_name));
    PERFORM _skein_wake('queue ' || queue_name); -- others may have skipped the locked bucket
END $$;
