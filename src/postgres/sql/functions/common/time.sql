-- Times, in seconds since 1970. Most functions of skein take the caller's clock as a parameter,
-- which is NULL unless the user has given a clock: then the server's clock counts.

-- The current second.
CREATE OR REPLACE FUNCTION _skein_now(given DOUBLE PRECISION) RETURNS BIGINT
LANGUAGE sql AS $$
    SELECT floor(coalesce(given, date_part('epoch', clock_timestamp())))::bigint
$$;

-- The current time, with the fraction of the second.
CREATE OR REPLACE FUNCTION _skein_instant(given DOUBLE PRECISION) RETURNS DOUBLE PRECISION
LANGUAGE sql AS $$
    SELECT coalesce(given, date_part('epoch', clock_timestamp()))
$$;

-- Saturating addition.
CREATE OR REPLACE FUNCTION _skein_add(a BIGINT, b BIGINT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN a > _skein_max_bigint() - greatest(b, 0) THEN _skein_max_bigint()
        WHEN a < _skein_min_bigint() - least(b, 0) THEN _skein_min_bigint() ELSE a + b END
$$;

-- The first whole second at which `length` seconds have passed since `instant`.
CREATE OR REPLACE FUNCTION _skein_end_of(instant DOUBLE PRECISION, length DOUBLE PRECISION)
RETURNS BIGINT LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN length >= 9.2e18 THEN _skein_max_bigint()
        WHEN length > 0
            THEN floor(instant)::bigint
                + greatest(ceil(length + (instant - floor(instant)) - 5e-7), 1)::bigint
        WHEN length <= 0 THEN floor(instant)::bigint + ceil(greatest(length, -9.2e18))::bigint END
$$;

-- Timestamps before this one were written by a clock that had not been set, so nothing may expire
-- or be deleted because of them; see core/true_time.hpp.
CREATE OR REPLACE FUNCTION _skein_first_true_time(now BIGINT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN now >= _skein_earliest_true_time() THEN _skein_earliest_true_time()
        ELSE _skein_min_bigint() END
$$;

-- The start of a delay after a wrong clock has been noticed; see `core::corrected_start`.
CREATE OR REPLACE FUNCTION _skein_corrected_start(old_start ANYELEMENT, old_true_start ANYELEMENT,
    now ANYELEMENT, earliest ANYELEMENT, OUT start ANYELEMENT, OUT true_start ANYELEMENT)
LANGUAGE sql IMMUTABLE AS $$
    SELECT least(old_true_start, now), CASE WHEN old_true_start <= now THEN NULL
        WHEN old_start >= earliest AND (now < earliest OR old_true_start IS NULL) THEN old_start
        ELSE old_true_start END
$$;

-- When a lease that gets a new end counts as claimed. The files `wrong_clock.sql` find a lease from
-- the future by that time. So it follows the clock back, and also ahead if the old end is so far in
-- the past that the clock may have jumped.
CREATE OR REPLACE FUNCTION _skein_renewed_claim_time(claimed_at ANYELEMENT, old_end ANYELEMENT,
    now ANYELEMENT)
RETURNS ANYELEMENT LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN old_end < now - _skein_max_clock_skew() THEN now
        ELSE least(claimed_at, now) END
$$;
