-- A restored backup lacks the last commits of its original, and would issue their numbers again.
-- So a backup has a mark, and the first write moves its sequences to the microseconds of the clock.
-- No file issues a million numbers a second, so those are new.

-- text: mark_as_backup
INSERT OR REPLACE INTO main._skein_meta (name, version) VALUES ('backup', 1);

-- name: is_marked() -> exists
SELECT 1 FROM _skein_meta WHERE name = 'backup';

-- name: remove_mark()
DELETE FROM _skein_meta WHERE name = 'backup';

-- name: microseconds_now() -> one int
SELECT CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER) * 1000;

-- name: list_numbered_tables() -> many text
-- The sequence of a table that does not exist yet applies once the table is created.
VALUES ('_honker_live'), ('_honker_stream'), ('_honker_notifications'), ('_skein_lock_fences')
UNION ALL
SELECT name FROM sqlite_schema WHERE type = 'table' AND lower(name) IN (
    SELECT substr(name, 11) || '_transport_messages' FROM main._skein_meta
    WHERE name GLOB 'transport *');

-- name: move_sequence(table: text, last: int)
UPDATE sqlite_sequence SET seq = :last WHERE name = :table COLLATE NOCASE;

-- name: add_sequence like move_sequence
INSERT INTO sqlite_sequence (name, seq) VALUES (:table, :last);

-- name: record_skipped_ids(first: int, last: int)
INSERT OR REPLACE INTO _skein_skipped_ids (first, last) VALUES (:first, :last);
