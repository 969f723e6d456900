-- Reads the argument `options` of the SQL interface, which is a JSON object. The result for an
-- option that is absent or null is NULL.

CREATE OR REPLACE FUNCTION _skein_checked_options(options TEXT, names TEXT[]) RETURNS JSONB
LANGUAGE plpgsql AS $$
DECLARE
    given CONSTANT JSONB := _skein_parsed_json('options', options);
BEGIN
    IF jsonb_typeof(given) IS DISTINCT FROM 'object' THEN
        PERFORM _skein_refuse('options', options,
            'a JSON object with any of ' || array_to_string(names, ', '));
    ELSIF given - names <> '{}' THEN
        PERFORM _skein_refuse('options', (given - names)::text,
            'any of ' || array_to_string(names, ', '));
    END IF;
    RETURN given;
END $$;

CREATE OR REPLACE FUNCTION _skein_option(options JSONB, name TEXT, json_type TEXT) RETURNS TEXT
LANGUAGE plpgsql AS $$
BEGIN
    IF jsonb_typeof(options -> name) NOT IN (json_type, 'null') THEN
        PERFORM _skein_refuse(name, (options -> name)::text, 'a JSON ' || json_type);
    END IF;
    RETURN options ->> name;
END $$;

-- False if the option is absent.
CREATE OR REPLACE FUNCTION _skein_flag_option(options JSONB, name TEXT) RETURNS BOOLEAN
LANGUAGE sql AS $$ SELECT _skein_option(options, name, 'boolean')::boolean IS TRUE $$;

CREATE OR REPLACE FUNCTION _skein_name_option(options JSONB, name TEXT) RETURNS TEXT
LANGUAGE sql AS $$ SELECT _skein_checked_name(name, _skein_option(options, name, 'string')) $$;

CREATE OR REPLACE FUNCTION _skein_whole_number(argument TEXT, value NUMERIC,
    low BIGINT = -9223372036854775808, high BIGINT = 9223372036854775807)
RETURNS BIGINT LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF value <> trunc(value) OR value NOT BETWEEN low AND high THEN
        PERFORM _skein_refuse(argument, value::text,
            format('a whole number from %s to %s', low, high));
    END IF;
    RETURN value;
END $$;

CREATE OR REPLACE FUNCTION _skein_number_option(options JSONB, name TEXT,
    low BIGINT = -9223372036854775808, high BIGINT = 9223372036854775807)
RETURNS BIGINT LANGUAGE sql AS $$
    SELECT _skein_whole_number(name, _skein_option(options, name, 'number')::numeric, low, high)
$$;

CREATE OR REPLACE FUNCTION _skein_seconds_option(options JSONB, name TEXT,
    accepted TEXT = 'any number')
RETURNS DOUBLE PRECISION LANGUAGE sql AS $$
    SELECT _skein_checked_seconds(name, _skein_option(options, name, 'number')::numeric, accepted)
$$;

-- For how many seconds a result or a signal is kept: a week by default, and NULL for "forever".
CREATE OR REPLACE FUNCTION _skein_ttl_option(options JSONB, name TEXT)
RETURNS BIGINT LANGUAGE sql AS $$
    SELECT CASE WHEN options ->> name = 'forever' THEN NULL
        ELSE coalesce(ceil(_skein_seconds_option(options, name, 'more than zero'))::bigint,
            7 * 86400) END
$$;

-- The first choice is the default.
CREATE OR REPLACE FUNCTION _skein_choice_option(options JSONB, name TEXT, choices TEXT[])
RETURNS TEXT LANGUAGE plpgsql AS $$
BEGIN
    IF options ->> name <> ALL (choices) THEN
        PERFORM _skein_refuse(name, options ->> name, 'one of ' || array_to_string(choices, ', '));
    END IF;
    RETURN coalesce(options ->> name, choices[1]);
END $$;

CREATE OR REPLACE FUNCTION _skein_array_option(options JSONB, name TEXT, element_type TEXT)
RETURNS TEXT[] LANGUAGE plpgsql AS $$
BEGIN
    IF _skein_option(options, name, 'array') IS NULL THEN
        RETURN NULL;
    ELSIF EXISTS (SELECT FROM jsonb_array_elements(options -> name) AS e
        WHERE jsonb_typeof(e) <> element_type)
    THEN
        PERFORM _skein_refuse(name, options ->> name, 'an array of ' || element_type || 's');
    END IF;
    RETURN ARRAY(SELECT jsonb_array_elements_text(options -> name));
END $$;

-- Refuses the options `names` unless the option `needed` is given.
CREATE OR REPLACE FUNCTION _skein_require_with(options JSONB, needed TEXT, names TEXT[])
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF options ->> needed IS NULL AND jsonb_strip_nulls(options) ?| names THEN
        PERFORM _skein_refuse(needed, NULL,
            'with any of ' || array_to_string(names, ', ') || ', only a value');
    END IF;
END $$;

CREATE OR REPLACE FUNCTION _skein_refuse_together(options JSONB, name TEXT, other TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF num_nonnulls(options ->> name, options ->> other) = 2 THEN
        PERFORM _skein_refuse(name, 'a value together with ' || other, 'one of the two');
    END IF;
END $$;

-- The period of a rate, as `runtime::to_microseconds` converts it.
CREATE OR REPLACE FUNCTION _skein_period_of(seconds DOUBLE PRECISION)
RETURNS BIGINT LANGUAGE sql AS $$
    SELECT CASE WHEN seconds >= 9.2e12 THEN _skein_max_bigint() ELSE ceil(seconds * 1e6)::bigint END
$$;

-- The microseconds between two permits of a rate. Refuses what `core::pace::is_valid` refuses.
CREATE OR REPLACE FUNCTION _skein_checked_spacing(permits BIGINT, per BIGINT, burst BIGINT)
RETURNS BIGINT LANGUAGE plpgsql AS $$
DECLARE
    longest_refill CONSTANT BIGINT := 3155760000000000000;
    spacing CONSTANT BIGINT := least((per - 1) / permits + 1, longest_refill);
BEGIN
    IF burst > longest_refill / spacing THEN
        PERFORM _skein_refuse('burst', burst::text,
            'a burst that this rate saves up within 100,000 years');
    END IF;
    RETURN spacing;
END $$;
