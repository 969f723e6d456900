-- Shortens the names that releases before 0.4 have accepted. store/schema/long_names.cpp fills in
-- the words in angle brackets.

-- text: select_candidates
-- No shorter name can exceed the limit, even if each of its bytes counts four times.
SELECT DISTINCT <column> FROM <table>
WHERE length(CAST(<column> AS BLOB)) > 250 AND typeof(<column>) = 'text';

-- name: is_utf_8() -> exists
SELECT 1 FROM pragma_encoding WHERE encoding = 'UTF-8';

-- text: create_list
CREATE TABLE IF NOT EXISTS _skein_long_names (long_name TEXT PRIMARY KEY, short_name TEXT);

-- text: add_to_list
-- A pair of names in parentheses follows.
INSERT INTO _skein_long_names VALUES;

-- text: shorten
UPDATE <table> SET <column> = short_name FROM _skein_long_names WHERE <column> = long_name;

-- text: drop_list
DROP TABLE IF EXISTS _skein_long_names;
