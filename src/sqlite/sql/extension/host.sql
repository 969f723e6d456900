-- What the extension runs on the connection of the program that has loaded it.

-- text: take_write_lock
-- Deletes nothing. Loading the extension has created this table.
DELETE FROM _honker_notifications WHERE 0;

-- name: read_clock() -> one int
-- Programs may replace this function, for example in their tests.
SELECT unixepoch();

-- name: read_exact_clock() -> one (seconds: int, system_seconds: int, milliseconds: real)
-- 'now' stands still during a statement, so the first two differ only if `unixepoch` was replaced.
SELECT unixepoch() AS seconds, CAST(strftime('%s', 'now') AS INTEGER) AS system_seconds,
    CAST(substr(strftime('%f', 'now'), 4) AS INTEGER) AS milliseconds;

-- text: check_interrupt
-- Fails if the connection was interrupted while another statement runs.
SELECT 1;

-- text: connect_close_hook
-- SQLite connects a virtual table when a statement first names it.
SELECT 1 FROM skein_at_close;

-- text: create_temporary_function
-- Gives a table function that writes a table in `temp`; extension/table_functions.hpp says why.
CREATE VIRTUAL TABLE temp.<name> USING <name>;

-- name: has_temporary_function(name: text) -> exists
SELECT 1 FROM sqlite_temp_schema WHERE name = :name AND rootpage = 0;

-- text: drop_temporary_function
DROP TABLE temp.<name>;
