-- Adopts the tables `messages` and `groups`, which the first versions of the format had.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: column_names(table: text) -> one text
-- The names in their order, separated by commas; NULL if there is no such table, or only a view.
SELECT group_concat(name) FROM (SELECT name FROM pragma_table_info(:table) ORDER BY cid)
WHERE EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = :table COLLATE NOCASE);

-- name: any_message() -> exists
SELECT 1 FROM harel_transport_messages LIMIT 1;

-- name: start_unprefixed_sequence()
INSERT INTO sqlite_sequence (name, seq)
SELECT 'messages', 0 WHERE NOT EXISTS (SELECT 1 FROM sqlite_sequence WHERE name = 'messages');

-- name: advance_unprefixed_sequence()
-- Skips the numbers that the replaced table has used.
UPDATE sqlite_sequence
SET seq = max(seq, coalesce(
    (SELECT seq FROM sqlite_sequence WHERE name = 'harel_transport_messages' COLLATE NOCASE), 0))
WHERE name = 'messages';

-- text: drop_messages
DROP TABLE IF EXISTS harel_transport_messages;

-- text: drop_groups
DROP TABLE IF EXISTS harel_transport_groups;

-- text: drop_unprefixed_message_index
DROP INDEX IF EXISTS messages_by_group;

-- text: rename_unprefixed_messages
ALTER TABLE messages RENAME TO harel_transport_messages;

-- text: drop_unprefixed_group_index
DROP INDEX IF EXISTS groups_by_last_claimed;

-- text: rename_unprefixed_groups
ALTER TABLE groups RENAME TO harel_transport_groups;
