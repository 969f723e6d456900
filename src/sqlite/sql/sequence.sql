-- The numbers that AUTOINCREMENT assigns.

-- name: last_number(table: text) -> one int
-- NULL if the table has never had a row.
SELECT max(seq) FROM sqlite_sequence WHERE name = :table COLLATE NOCASE;
