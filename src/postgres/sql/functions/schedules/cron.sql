-- Cron expressions, for the schedules that are added in SQL. They follow core/cron_expression.hpp
-- and core/cron_occurrence.hpp, whose test cases they share. Schedulers compute all later
-- occurrences in C++.

-- Reads one element of a field's list, such as 'MON-FRI/2'. `unit` is 1 for seconds and 6 for
-- weekdays.
CREATE OR REPLACE FUNCTION _skein_cron_part(part TEXT, unit INTEGER, OUT numbers INTEGER[],
    OUT normalized TEXT)
LANGUAGE plpgsql AS $$
DECLARE
    lowest CONSTANT INTEGER := ('{0,0,0,1,1,0}'::integer[])[unit];
    highest CONSTANT INTEGER := ('{59,59,23,31,12,7}'::integer[])[unit];
    names CONSTANT TEXT[] :=
        CASE unit WHEN 5 THEN '{JAN,FEB,MAR,APR,MAY,JUN,JUL,AUG,SEP,OCT,NOV,DEC}'
            WHEN 6 THEN '{SUN,MON,TUE,WED,THU,FRI,SAT}' END;
    pieces CONSTANT TEXT[] :=
        regexp_match(upper(part COLLATE "C"), '^([^-/]+)(?:-([^-/]+))?(?:/([+]?[0-9]+))?$');
    is_star CONSTANT BOOLEAN := pieces[1] = '*' AND pieces[2] IS NULL;
    step CONSTANT INTEGER := least(coalesce(pieces[3]::numeric, 1), 1e9);
    bounds NUMERIC[] := ARRAY(
        SELECT CASE WHEN word ~ '^[+]?[0-9]+$' THEN word::numeric
            ELSE lowest + array_position(names, word) - 1 END
        FROM unnest(ARRAY[pieces[1], coalesce(pieces[2], pieces[1])]) AS word);
BEGIN
    IF is_star THEN
        bounds := ARRAY[lowest, CASE unit WHEN 6 THEN 6 ELSE highest END];
    ELSIF unit = 6 AND pieces[2] = 'SUN' AND bounds[1] > 0 THEN
        bounds[2] := 7;
    END IF;
    IF (bounds[1] BETWEEN lowest AND bounds[2] AND bounds[2] <= highest AND step > 0
        AND (is_star OR pieces[2] IS NOT NULL OR pieces[3] IS NULL)) IS NOT TRUE
    THEN
        PERFORM _skein_refuse('expression', format('the field "%s"', part),
            format('*, N, A-B, */step or A-B/step, with values from %s to %s,', lowest, highest));
    END IF;
    numbers := ARRAY(SELECT CASE unit WHEN 6 THEN n % 7 ELSE n END
        FROM generate_series(bounds[1], bounds[2], step) AS n);
    normalized := CASE WHEN unit = 6 AND bounds[2] = 7 THEN array_to_string(numbers, ',')
        ELSE concat(CASE WHEN is_star THEN '*' WHEN pieces[2] IS NULL THEN bounds[1]::text
            ELSE array_to_string(bounds, '-') END, '/' || nullif(step, 1)) END;
END $$;

-- Reads five or six fields. The results have six elements, and `masks` has one bit for each value.
CREATE OR REPLACE FUNCTION _skein_cron_fields(words TEXT[], OUT masks BIGINT[], OUT fields TEXT[])
LANGUAGE plpgsql AS $$
BEGIN
    IF cardinality(words) NOT IN (5, 6) THEN
        PERFORM _skein_refuse('expression', format('"%s"', array_to_string(words, ' ')),
            'one of 5 or 6 cron fields, an alias such as @daily, '
            'or @every <n><s|m|h|d> without a time zone');
    END IF;
    SELECT array_agg(field.mask ORDER BY w.unit), array_agg(field.normalized ORDER BY w.unit)
    INTO masks, fields
    FROM unnest(CASE cardinality(words) WHEN 5 THEN '{0}' || words ELSE words END) WITH ORDINALITY
        AS w (word, unit),
        LATERAL (SELECT bit_or((SELECT bit_or(1::bigint << n) FROM unnest(p.numbers) AS n)) AS mask,
                string_agg(p.normalized, ',' ORDER BY list.place) AS normalized
            FROM string_to_table(w.word, ',') WITH ORDINALITY AS list (part, place),
                _skein_cron_part(list.part, w.unit::integer) AS p) AS field;
END $$;

CREATE OR REPLACE FUNCTION _skein_cron_has(mask BIGINT, unit TEXT, local TIMESTAMP) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$ SELECT (mask >> date_part(unit, local)::integer) & 1 = 1 $$;

-- The first occurrence of a matching day that is later than `after`, in the session's time zone. It
-- walks through the real minutes around that day. Unless it follows real time, it leaves out those
-- that repeat an earlier local time, and a minute that ends a gap also stands for the local times
-- in the gap.
CREATE OR REPLACE FUNCTION _skein_cron_first_of_day(masks BIGINT[], day DATE, after BIGINT,
    follows_real_time BOOLEAN)
RETURNS BIGINT LANGUAGE sql STABLE AS $$
    SELECT min(occurrence.at) FROM (
        SELECT date_part('epoch', instant)::bigint AS start, instant::timestamp AS local,
            max(instant::timestamp)
                OVER (ORDER BY instant ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS reached
        FROM generate_series(day::timestamptz - interval '3 hours',
            day::timestamptz + interval '28 hours', '1 minute')
            AS instant) AS minute,
        generate_series(CASE WHEN follows_real_time THEN minute.local
            ELSE minute.reached + '1 minute' END,
            minute.local, '1 minute') AS shown,
        LATERAL (SELECT minute.start + CASE WHEN shown = minute.local THEN second ELSE 0 END AS at
            FROM generate_series(0, 59) AS second WHERE (masks[1] >> second) & 1 = 1) AS occurrence
    WHERE shown::date = day AND _skein_cron_has(masks[3], 'hour', shown)
        AND _skein_cron_has(masks[2], 'minute', shown)
        AND occurrence.at > after
        -- This only saves time.
        AND (minute.local > minute.reached + '1 minute'
            OR _skein_cron_has(masks[3], 'hour', minute.local)
                AND _skein_cron_has(masks[2], 'minute', minute.local))
$$;

-- Returns NULL if there is no occurrence within 100 years. `AT TIME ZONE` would take a zone such as
-- CET for an abbreviation, so the function sets the time zone until it returns.
CREATE OR REPLACE FUNCTION _skein_cron_first(masks BIGINT[], zone TEXT, after BIGINT,
    follows_real_time BOOLEAN, takes_either_day BOOLEAN)
RETURNS BIGINT LANGUAGE plpgsql SET timezone = 'UTC' SET jit = off AS $$
DECLARE
    own_zone CONSTANT TEXT := set_config('timezone', zone, true);
    start_day CONSTANT DATE := (to_timestamp(after) - interval '3 hours')::date;
    day DATE;
    occurrence BIGINT;
BEGIN
    FOR passed IN 0 .. 36525 LOOP
        day := start_day + passed;
        CONTINUE WHEN NOT _skein_cron_has(masks[5], 'month', day) OR NOT CASE WHEN takes_either_day
            THEN _skein_cron_has(masks[4], 'day', day) OR _skein_cron_has(masks[6], 'dow', day)
            ELSE _skein_cron_has(masks[4], 'day', day)
                AND _skein_cron_has(masks[6], 'dow', day) END;
        occurrence := _skein_cron_first_of_day(masks, day, after, follows_real_time);
        EXIT WHEN occurrence IS NOT NULL;
    END LOOP;
    RETURN occurrence;
END $$;

-- The seconds between the occurrences of an `@every`, and NULL for any other expression.
CREATE OR REPLACE FUNCTION _skein_cron_interval(expression TEXT) RETURNS NUMERIC
LANGUAGE sql IMMUTABLE AS $$
    SELECT every[1]::numeric * ('{1,60,3600,86400}'::integer[])[strpos('smhd', every[2])]
    FROM regexp_match(expression, '^@every ?([0-9]+)([smhd])$') AS every
$$;

-- Whether a stored expression is one that `core::require_time_zone` refuses.
CREATE OR REPLACE FUNCTION _skein_cron_lacks_zone(expression TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
DECLARE
    cron RECORD;
BEGIN
    IF expression ~ '^(@every|CRON_TZ=)' THEN
        RETURN false;
    END IF;
    cron := _skein_cron_fields(string_to_array(expression, ' '));
    RETURN cron.masks[3:6] <> (_skein_cron_fields('{*,*,*,*,*}')).masks[3:6]
        AND (cron.fields[4] LIKE '*%' OR cron.fields[6] LIKE '*%');
END $$;

-- Whether a stored expression is one that `core::require_fitting_steps` refuses.
CREATE OR REPLACE FUNCTION _skein_cron_has_long_step(expression TEXT) RETURNS BOOLEAN
LANGUAGE sql IMMUTABLE AS $$
    SELECT EXISTS (SELECT
        FROM string_to_array(regexp_replace(expression, '^CRON_TZ=[^ ]* ', ''), ' ') AS words,
            unnest(words) WITH ORDINALITY AS field (word, place),
            regexp_matches(field.word, '/([0-9]+)', 'g') AS step
        WHERE step[1]::numeric
            > ('{60,60,24,31,12,7}'::integer[])[6 - cardinality(words) + field.place])
$$;

-- Checks an expression. Returns the form in which it is stored, and its first occurrence after a
-- time.
CREATE OR REPLACE FUNCTION _skein_read_cron(expression TEXT, after BIGINT, match_both_days BOOLEAN,
    OUT normalized TEXT, OUT first_at BIGINT)
LANGUAGE plpgsql AS $$
DECLARE
    aliases CONSTANT JSONB := '{"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
        "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0", "@daily": "0 0 * * *",
        "@midnight": "0 0 * * *", "@hourly": "0 * * * *"}';
    plain CONSTANT TEXT := btrim(regexp_replace(
        _skein_checked_name('expression', _skein_required('expression', expression), 1024),
        E'[ \t-\r]+', ' ', 'g'));
    seconds CONSTANT NUMERIC := _skein_cron_interval(plain);
    zone CONSTANT TEXT := substring(plain FROM '^CRON_TZ=([^ ]*)');
    unzoned CONSTANT TEXT := regexp_replace(plain, '^CRON_TZ=[^ ]* ?', '');
    words CONSTANT TEXT[] := string_to_array(coalesce(aliases ->> unzoned, unzoned), ' ');
    cron RECORD;
    restricts_both_days BOOLEAN;
BEGIN
    IF seconds IS NOT NULL THEN
        normalized := regexp_replace(plain, '^@every ?', '@every ');
        first_at := after + _skein_whole_number('expression, in seconds', seconds, 1,
            36525 * 86400::bigint);
        RETURN;
    ELSIF zone = 'localtime' OR zone IS NOT NULL AND NOT EXISTS (SELECT FROM pg_timezone_names z
        WHERE z.name = zone)
    THEN
        PERFORM _skein_refuse('expression', format('the time zone "%s"', zone),
            'one such as Europe/Berlin');
    END IF;
    cron := _skein_cron_fields(words);
    normalized := concat('CRON_TZ=' || zone || ' ',
        array_to_string(cron.fields[7 - cardinality(words):], ' '));
    restricts_both_days := cron.fields[4] NOT LIKE '*%' AND cron.fields[6] NOT LIKE '*%';
    IF restricts_both_days AND match_both_days = (zone IS NOT NULL) THEN
        PERFORM _skein_refuse('expression',
            format('"%s", which restricts both day fields,', normalized),
            'either CRON_TZ=<zone>, with which one day is enough, or the option match_both_days');
    END IF;
    first_at := _skein_cron_first(cron.masks, coalesce(zone, current_setting('timezone')), after,
        cron.fields[3] LIKE '*%', restricts_both_days AND zone IS NOT NULL);
    IF first_at IS NULL THEN
        PERFORM _skein_refuse('expression', normalized, 'one with an occurrence within 100 years');
    END IF;
END $$;
