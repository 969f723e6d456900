-- Rate limits in the SQL interface.

CREATE OR REPLACE FUNCTION skein_rate_limit_try(name TEXT, permits BIGINT, per_s DOUBLE PRECISION,
    options ANYCOMPATIBLE = '{}', anchor REGCLASS = 'skein_parts')
RETURNS TABLE (is_taken BOOLEAN, retry_after_s DOUBLE PRECISION)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    given CONSTANT JSONB := _skein_checked_options(options::text, '{burst}');
    burst CONSTANT BIGINT := _skein_number_option(given, 'burst', 1);
    max_window CONSTANT BIGINT := 32 * 86400; -- `core::max_window`
    spacing BIGINT;
BEGIN
    permits := _skein_checked_number('permits', permits, 1);
    PERFORM _skein_checked_seconds('per_s', _skein_required('per_s', per_s)::numeric,
        'more than zero');
    IF burst IS NULL AND per_s > max_window THEN
        PERFORM _skein_refuse('per_s', per_s::text,
            'a fixed window of up to 32 days, or a paced limit with the option burst');
    ELSIF burst IS NULL THEN
        RETURN QUERY SELECT p.number > 0, coalesce(p.pause, 0)
        FROM _skein_take_in_window(NULL, stored_name, permits, ceil(per_s)::bigint, 1) AS p;
    ELSE -- with the numbers of `core::permit_spacing`, and the key of `backend::rate_limit`
        spacing := _skein_checked_spacing(permits, _skein_period_of(per_s), burst);
        RETURN QUERY SELECT p.number > 0, coalesce(p.pause, 0)
        FROM _skein_take_paced(NULL,
            format('permit %s/%s/%s %s', permits, _skein_period_of(per_s), burst, stored_name),
            spacing, (burst - 1) * spacing, 1) AS p;
    END IF;
END $$;

COMMENT ON FUNCTION skein_rate_limit_try(TEXT, BIGINT, DOUBLE PRECISION, ANYCOMPATIBLE, REGCLASS) IS
    'Public: takes a permit of a rate limit, or says when to try again.';
