-- Statements about a file as a whole, whatever features it uses.

-- name: newest_row_time() -> one int
-- When the last row of <table> was written, rounded up to a second. A value that is not a number
-- counts as the latest possible time.
SELECT CASE
    WHEN created_at <= :MAX_INTEGER
        THEN CAST(created_at AS INTEGER) + (created_at > CAST(created_at AS INTEGER))
    WHEN created_at IS NOT NULL THEN :MAX_INTEGER END
FROM <table> ORDER BY rowid DESC LIMIT 1;

-- name: has_early_pending_job(now: int) -> exists
-- Only a program without the state 'scheduled' stores a future job as 'pending'.
SELECT 1
FROM (SELECT state, run_at, created_at, attempts FROM _honker_live ORDER BY id DESC LIMIT 1000)
WHERE state = 'pending' AND run_at > :now AND run_at > created_at AND created_at <= :now
    AND attempts = 0;

-- name: message_tables() -> many text
-- The tables that are named like those of a transport.
SELECT lower(name) FROM sqlite_schema
WHERE type = 'table' AND lower(name) GLOB '?*_transport_messages';

-- name: tables() -> many (name: text, quoted_name: text)
SELECT name, quote(name) AS quoted_name FROM sqlite_schema WHERE type = 'table';

-- name: find_statistics() -> exists
SELECT 1 FROM main.sqlite_stat1 WHERE {{is_our_table}};

-- text: delete_stat1
DELETE FROM main.sqlite_stat1 WHERE {{is_our_table}};

-- text: delete_stat4
DELETE FROM main.sqlite_stat4 WHERE {{is_our_table}};

-- fragment: is_our_table
-- A transport may have any prefix, so its tables are recognized by their indexes.
tbl GLOB '_honker_*' OR tbl GLOB '_skein_*' OR tbl IN (
    SELECT tbl_name FROM main.sqlite_schema
    WHERE name GLOB '*_transport_messages_by_group'
        OR name GLOB '*_transport_groups_by_last_claimed')

-- text: take_write_lock
-- Changes nothing. SQLite creates this table together with ours.
DELETE FROM sqlite_sequence WHERE 0;

-- text: check_for_interrupt
-- Runs long enough for SQLite to call the progress handler, which interrupts a cancelled backup.
WITH RECURSIVE steps (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM steps WHERE i < 2000)
SELECT count(*) FROM steps;
