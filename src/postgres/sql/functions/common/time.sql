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

-- Whether a job, a result or a signal has expired; false if it never does.
CREATE OR REPLACE FUNCTION _skein_has_expired(expires_at BIGINT, now BIGINT) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT (expires_at <= now AND expires_at >= _skein_first_true_time(now)) IS TRUE
$$;

-- The time before which rows are older than `age` seconds. It is NULL if it would lie before the
-- clock was set.
CREATE OR REPLACE FUNCTION _skein_age_limit(age BIGINT, now BIGINT) RETURNS BIGINT
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN _skein_add(now, -age) >= _skein_first_true_time(now)
        THEN _skein_add(now, -age) END
$$;
