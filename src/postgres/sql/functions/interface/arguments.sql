-- Checks the arguments of the SQL interface, as `src/api/arguments` does for C++. Each check
-- returns the value in the form that is stored. Those that are STRICT let an absent option pass.
--
-- A parameter that takes JSON has the type ANYCOMPATIBLE, so that one function accepts `text`,
-- `json`, `jsonb`, and a literal or a placeholder without a type.

CREATE OR REPLACE FUNCTION _skein_refuse(argument TEXT, value TEXT, accepted TEXT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    RAISE invalid_parameter_value USING MESSAGE =
        format('%s: %s is not accepted; expected %s', argument,
            left(coalesce(value, 'NULL'), 100), accepted);
END $$;

CREATE OR REPLACE FUNCTION _skein_required(argument TEXT, value ANYELEMENT) RETURNS ANYELEMENT
LANGUAGE plpgsql AS $$
BEGIN
    IF value IS NULL THEN
        PERFORM _skein_refuse(argument, NULL, 'a value of the type ' || pg_typeof(value));
    END IF;
    RETURN value;
END $$;

CREATE OR REPLACE FUNCTION _skein_checked_number(argument TEXT, value BIGINT, low BIGINT,
    high BIGINT = NULL)
RETURNS BIGINT LANGUAGE plpgsql AS $$
BEGIN
    IF value IS NULL OR value < low OR value > high THEN
        PERFORM _skein_refuse(argument, value::text, low || coalesce(' to ' || high, ' or more'));
    END IF;
    RETURN value;
END $$;

-- `accepted` is 'any number', 'zero or more' or 'more than zero'. The result fits a BIGINT.
CREATE OR REPLACE FUNCTION _skein_checked_seconds(argument TEXT, value NUMERIC, accepted TEXT)
RETURNS DOUBLE PRECISION LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF value IN ('NaN', 'Infinity', '-Infinity') THEN
        PERFORM _skein_refuse(argument, value::text, 'a finite number');
    ELSIF value < 0 AND accepted <> 'any number' OR value = 0 AND accepted = 'more than zero' THEN
        PERFORM _skein_refuse(argument, value::text, accepted);
    END IF;
    RETURN least(greatest(value, -9.2e18), 9.2e18);
END $$;

-- The next functions do what wire/escaped_text.hpp describes, for texts that PostgreSQL accepts.
-- They work on hexadecimal digits, in which an escape character matches 'f48fb[89ab][89ab].'.

-- Replaces each escape character with an 'x' and the digits of its byte.
CREATE OR REPLACE FUNCTION _skein_mark_escapes(digits TEXT) RETURNS TEXT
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
CREATE OR REPLACE FUNCTION _skein_escape_rounds(value TEXT) RETURNS INTEGER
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
        digits := _skein_mark_escapes(digits);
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
CREATE OR REPLACE FUNCTION _skein_escaped(value TEXT)
RETURNS TEXT LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    digits TEXT;
    escape_character TEXT;
BEGIN
    IF _skein_escape_rounds(value) = 0 THEN
        RETURN value;
    END IF;
    digits := encode(convert_to(value, getdatabaseencoding()), 'hex');
    FOR escape_character IN SELECT DISTINCT (regexp_matches(digits, 'f48fb[89ab][89ab].', 'g'))[1]
    LOOP
        digits := replace(digits, escape_character, ( -- in upper case, which no later pass matches
            SELECT upper(string_agg('f48f' || to_hex(184 + byte / 64) || to_hex(128 + byte % 64), ''
                ORDER BY n))
            FROM generate_series(0, 3) AS n, get_byte(decode(escape_character, 'hex'), n) AS byte));
    END LOOP;
    RETURN convert_from(decode(digits, 'hex'), getdatabaseencoding());
END $$;

-- Undoes `_skein_escaped`. A stored text whose bytes PostgreSQL would refuse stays escaped.
CREATE OR REPLACE FUNCTION _skein_unescaped(stored TEXT) RETURNS TEXT
LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    IF _skein_escape_rounds(stored) < 2 THEN
        RETURN stored;
    END IF;
    RETURN convert_from(decode(replace(_skein_mark_escapes(
        encode(convert_to(stored, getdatabaseencoding()), 'hex')), 'x', ''), 'hex'),
        getdatabaseencoding());
END $$;

-- Escapes a name or a key, and refuses one that is too long; see core/names.hpp.
CREATE OR REPLACE FUNCTION _skein_checked_name(argument TEXT, value TEXT, max_bytes INTEGER = 1000)
RETURNS TEXT LANGUAGE plpgsql STRICT AS $$
BEGIN
    value := _skein_escaped(value);
    IF octet_length(value) > max_bytes THEN
        PERFORM _skein_refuse(argument, octet_length(value) || ' bytes',
            'a length of up to ' || max_bytes || ' bytes');
    END IF;
    RETURN value;
END $$;

CREATE OR REPLACE FUNCTION _skein_required_name(argument TEXT, value TEXT) RETURNS TEXT
LANGUAGE sql AS $$ SELECT _skein_checked_name(argument, _skein_required(argument, value)) $$;

-- Cuts an error as `core::storable_error_text` does: after 4,096 bytes, but not within a character.
CREATE OR REPLACE FUNCTION _skein_storable_error(error TEXT)
RETURNS TEXT LANGUAGE plpgsql STRICT AS $$
DECLARE
    bytes CONSTANT BYTEA := convert_to(error, getdatabaseencoding());
    kept INTEGER := 4096;
BEGIN
    WHILE (CASE WHEN length(bytes) > kept THEN get_byte(bytes, kept) / 64 = 2 AND kept > 0 END) LOOP
        kept := kept - 1;
    END LOOP;
    RETURN _skein_escaped(convert_from(substr(bytes, 1, kept), getdatabaseencoding()));
END $$;

-- Errors end up in logs, so this and the next functions do not quote what they refuse.
CREATE OR REPLACE FUNCTION _skein_parsed_json(argument TEXT, value TEXT) RETURNS JSONB
LANGUAGE plpgsql STRICT AS $$
BEGIN
    RETURN value::jsonb;
EXCEPTION WHEN data_exception OR statement_too_complex THEN
    PERFORM _skein_refuse(argument, 'this text', 'valid JSON');
END $$;

-- Refuses JSON that some decoders cannot read; see `core::require_json`.
CREATE OR REPLACE FUNCTION _skein_checked_payload(argument TEXT, value TEXT) RETURNS TEXT
LANGUAGE plpgsql STRICT AS $$
DECLARE
    -- JSONB refuses lone surrogates. It also refuses NUL, and escapes that the database's encoding
    -- lacks.
    parsed CONSTANT JSONB :=
        _skein_parsed_json(argument, CASE WHEN strpos(value, E'\\u') = 0 THEN value
            ELSE regexp_replace(value, E'\\\\u(?![dD][89a-fA-F])[[:xdigit:]]{4}',
                E'\\\\u0001', 'g') END);
BEGIN
    -- A short text is not deep, and has a large number only with an exponent.
    IF (octet_length(value) > 256 OR value ~ '[0-9][eE]')
        AND (parsed @? 'strict $.**{128} ? (@.type() == "array" || @.type() == "object")'
            OR parsed @? 'strict $.** ? (@.abs() > 1.7976931348623158e308)')
    THEN
        PERFORM _skein_refuse(argument, 'this text',
            'JSON of up to 128 levels, with numbers that fit a double,');
    END IF;
    RETURN _skein_escaped(value);
END $$;

-- Writes headers as C++ does, in the order of their names and without blanks. The limit is for that
-- form.
CREATE OR REPLACE FUNCTION _skein_stored_headers(headers JSONB)
RETURNS TEXT LANGUAGE plpgsql STRICT AS $$
DECLARE
    stored TEXT;
    is_refused BOOLEAN := headers <> 'null';
BEGIN
    IF jsonb_typeof(headers) = 'object' THEN
        SELECT '{' || string_agg(concat(to_json(h.key), ':', h.value), ','
            ORDER BY h.key COLLATE "C") || '}',
            bool_or(h.key = '' OR jsonb_typeof(h.value) <> 'string')
        INTO stored, is_refused FROM jsonb_each(headers) AS h;
    END IF;
    IF is_refused OR octet_length(stored) > 8192 THEN
        PERFORM _skein_refuse('headers', 'this text',
            'an object of named strings, up to 8192 bytes,');
    END IF;
    RETURN _skein_escaped(stored);
END $$;

-- For functions that must see every commit: a claim moves low watermarks, and a missing job counts
-- as finished.
CREATE OR REPLACE FUNCTION _skein_require_read_committed() RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        PERFORM _skein_refuse('transaction_isolation', current_setting('transaction_isolation'),
            'for this function, only read committed');
    END IF;
END $$;
