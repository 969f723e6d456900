-- Checks the arguments of the SQL interface, as `src/api/arguments` does for C++. Each check returns
-- the value in the form that is stored. Those that are STRICT let an absent option pass.

CREATE OR REPLACE FUNCTION skein_refuse(argument TEXT, value TEXT, accepted TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    RAISE invalid_parameter_value USING MESSAGE =
        format('%s: %s is not accepted; %s is', argument, left(coalesce(value, 'NULL'), 100), accepted);
END $$;

CREATE OR REPLACE FUNCTION skein_required(argument TEXT, value ANYELEMENT) RETURNS ANYELEMENT
LANGUAGE plpgsql AS $$
BEGIN
    IF value IS NULL THEN
        PERFORM skein_refuse(argument, NULL, 'a value of the type ' || pg_typeof(value));
    END IF;
    RETURN value;
END $$;

CREATE OR REPLACE FUNCTION skein_checked_number(argument TEXT, value BIGINT, low BIGINT, high BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    IF value IS NULL OR value < low OR value > high THEN
        PERFORM skein_refuse(argument, value::text, low || coalesce(' to ' || high, ' or more'));
    END IF;
    RETURN value;
END $$;

-- Returns seconds.
CREATE OR REPLACE FUNCTION skein_checked_length(argument TEXT, value INTERVAL, must_be_positive BOOLEAN = true)
RETURNS DOUBLE PRECISION LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF NOT isfinite(value) THEN
        PERFORM skein_refuse(argument, value::text, 'a finite interval');
    ELSIF must_be_positive AND extract(epoch FROM value) <= 0 THEN
        PERFORM skein_refuse(argument, value::text, 'more than zero');
    END IF;
    RETURN extract(epoch FROM value);
END $$;

-- Returns seconds.
CREATE OR REPLACE FUNCTION skein_checked_visibility(value INTERVAL) RETURNS DOUBLE PRECISION
LANGUAGE plpgsql AS $$
BEGIN
    IF value IS NULL OR extract(epoch FROM value) < 0 THEN
        PERFORM skein_refuse('visibility', value::text, 'zero or more');
    END IF;
    RETURN skein_checked_length('visibility', value, false);
END $$;

-- The next functions do what wire/escaped_text.hpp describes, for texts that PostgreSQL accepts. They
-- work on hexadecimal digits, in which an escape character matches 'f48fb[89ab][89ab].'.

-- Replaces each escape character with an 'x' and the digits of its byte.
CREATE OR REPLACE FUNCTION skein_mark_escapes(digits TEXT) RETURNS TEXT
LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    tail TEXT;
    byte INTEGER;
BEGIN
    FOR tail IN SELECT DISTINCT (regexp_matches(digits, 'f48f(b[89ab][89ab].)', 'g'))[1] LOOP
        byte := get_byte(decode(tail, 'hex'), 0) % 4 * 64 + get_byte(decode(tail, 'hex'), 1) % 64;
        digits := replace(digits, 'f48f' || tail, 'x' || lpad(to_hex(byte), 2, '0'));
    END LOOP;
    RETURN digits;
END $$;

-- How many rounds of escaping produce a text from bytes that PostgreSQL refuses; 0 if none do.
CREATE OR REPLACE FUNCTION skein_escape_rounds(value TEXT) RETURNS INTEGER
LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    -- A character of UTF-8 other than NUL, all of whose bytes are marked.
    plain_character CONSTANT TEXT := 'x0[^0]|x[1-7]|(xc[2-9a-f]|xd.|xe0x[ab].|xe[1-9abcef]x[89ab].'
        || '|xedx[89].|(xf0x[9ab].|xf[1-3]x[89ab].|xf4x8.)x[89ab].)x[89ab]';
    digits TEXT;
    other_bytes TEXT;
    rounds INTEGER := 0;
BEGIN
    IF position(decode('f48f', 'hex') IN convert_to(value, getdatabaseencoding())) = 0 THEN
        RETURN 0;
    END IF;
    digits := encode(convert_to(value, getdatabaseencoding()), 'hex');
    LOOP
        digits := skein_mark_escapes(digits);
        rounds := rounds + 1;
        other_bytes := regexp_replace(digits, 'xf4x8fxb[89ab]x[89ab].', '-', 'g');
        IF strpos(digits, 'x') = 0 OR other_bytes ~ plain_character THEN
            RETURN 0;
        ELSIF strpos(other_bytes, 'x') > 0 THEN
            RETURN rounds;
        END IF;
        digits := replace(digits, 'x', '');
    END LOOP;
END $$;

-- The form in which a text is stored.
CREATE OR REPLACE FUNCTION skein_escaped(value TEXT) RETURNS TEXT LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    digits TEXT;
    escape_character TEXT;
BEGIN
    IF skein_escape_rounds(value) = 0 THEN
        RETURN value;
    END IF;
    digits := encode(convert_to(value, getdatabaseencoding()), 'hex');
    FOR escape_character IN SELECT DISTINCT (regexp_matches(digits, 'f48fb[89ab][89ab].', 'g'))[1] LOOP
        digits := replace(digits, escape_character, ( -- in upper case, which no later pass matches
            SELECT upper(string_agg('f48f' || to_hex(184 + byte / 64) || to_hex(128 + byte % 64), '' ORDER BY n))
            FROM generate_series(0, 3) AS n, get_byte(decode(escape_character, 'hex'), n) AS byte));
    END LOOP;
    RETURN convert_from(decode(digits, 'hex'), getdatabaseencoding());
END $$;

-- The inverse. A stored text whose bytes PostgreSQL would refuse stays escaped.
CREATE OR REPLACE FUNCTION skein_unescaped(stored TEXT) RETURNS TEXT
LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    IF skein_escape_rounds(stored) < 2 THEN
        RETURN stored;
    END IF;
    RETURN convert_from(decode(replace(skein_mark_escapes(
        encode(convert_to(stored, getdatabaseencoding()), 'hex')), 'x', ''), 'hex'), getdatabaseencoding());
END $$;

-- Escapes a name or a key, and refuses one that is too long; see core/names.hpp.
CREATE OR REPLACE FUNCTION skein_checked_name(argument TEXT, value TEXT, max_bytes INTEGER = 1000)
RETURNS TEXT LANGUAGE plpgsql STRICT AS $$
BEGIN
    value := skein_escaped(value);
    IF octet_length(value) > max_bytes THEN
        PERFORM skein_refuse(argument, octet_length(value) || ' bytes',
            'a length of up to ' || max_bytes || ' bytes');
    END IF;
    RETURN value;
END $$;

-- Only the functions of 0.3 call this, until their modules have been upgraded too.
CREATE OR REPLACE FUNCTION skein_stored_name(name TEXT, is_written BOOLEAN = true, max_bytes INTEGER = 1000)
RETURNS TEXT LANGUAGE sql STRICT AS $$ SELECT skein_checked_name('name', name, max_bytes) $$;

-- Refuses JSON that some decoders cannot read; see `core::require_json`.
CREATE OR REPLACE FUNCTION skein_checked_json(argument TEXT, value JSON) RETURNS TEXT
LANGUAGE plpgsql STRICT AS $$
DECLARE
    parsed JSONB;
BEGIN
    IF octet_length(value::text) <= 256 AND value::text !~ E'\\\\u[dD]|[0-9][eE]' THEN
        -- It is too short to be deep, and has neither a surrogate nor an exponent.
        RETURN skein_escaped(value::text);
    END IF;
    parsed := replace(value::text, E'\\u0000', E'\\u0001'); -- JSONB refuses lone surrogates, but also NUL
    IF parsed @? 'strict $.**{128} ? (@.type() == "array" || @.type() == "object")'
        OR parsed @? 'strict $.** ? (@.abs() > 1.7976931348623158e308)'
    THEN
        PERFORM skein_refuse(argument, value::text,
            'JSON of up to 128 levels, with numbers that fit a double,');
    END IF;
    RETURN skein_escaped(value::text);
END $$;

CREATE OR REPLACE FUNCTION skein_checked_headers(value JSON) RETURNS TEXT
LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF (CASE WHEN json_typeof(value) <> 'object' OR octet_length(value::text) > 8192 THEN true
        ELSE EXISTS (SELECT FROM json_each(value) AS h WHERE h.key = '' OR json_typeof(h.value) <> 'string')
        END)
    THEN
        PERFORM skein_refuse('headers', value::text, 'an object of named strings, up to 8192 bytes,');
    END IF;
    RETURN skein_escaped(nullif(value::text, '{}'));
END $$;

-- For functions that must see every commit: a claim moves low watermarks, and a missing job counts as
-- finished.
CREATE OR REPLACE FUNCTION skein_require_read_committed() RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        PERFORM skein_refuse('transaction_isolation', current_setting('transaction_isolation'),
            'for this function, only read committed');
    END IF;
END $$;
