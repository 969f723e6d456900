-- Finds out which tables, columns, indexes and triggers a file has; see store/schema.

-- name: list_objects() -> many (name: text, table_name: text, definition: text)
-- SQLite ignores the case of names.
SELECT lower(name) AS name, lower(tbl_name) AS table_name, sql AS definition
FROM main.sqlite_schema;

-- name: list_columns(table: text) -> many text
SELECT lower(name) FROM pragma_table_info(:table, 'main') ORDER BY cid;

-- name: list_versions() -> many (name: text, version: int)
SELECT name, version FROM main._skein_meta;

-- name: has_version(name: text) -> exists
SELECT 1 FROM main._skein_meta WHERE name = :name;

-- text: begin_read
-- Keeps a read transaction open from its first step until it is reset.
SELECT EXISTS (SELECT 1 FROM sqlite_schema);

-- name: schema_version() -> one int
-- SQLite changes this number with every change of the schema.
PRAGMA main.schema_version;
