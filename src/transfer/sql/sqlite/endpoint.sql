-- What a transfer does to a file besides copying rows: it records its progress there, and closes
-- the file to other programs.

-- text: configure
-- 64 MB, for the indexes of many rows.
PRAGMA cache_size = -65536;

-- text: stop_automatic_checkpoints
PRAGMA wal_autocheckpoint = 0;

-- text: begin
BEGIN IMMEDIATE;

-- text: find_table(table)
SELECT 1 FROM sqlite_schema WHERE name = :table;

-- text: any_row
SELECT 1 FROM <table> LIMIT 1;

-- text: create_record
-- Has one row, about the last transfer from or to this file.
CREATE TABLE IF NOT EXISTS _skein_transfer (
    id TEXT NOT NULL, is_source INTEGER NOT NULL, moved BIGINT NOT NULL, is_over INTEGER NOT NULL);

-- text: read_record
-- Returns id, is_source, moved and is_over.
SELECT id, is_source, moved, is_over FROM _skein_transfer;

-- text: clear_record
DELETE FROM _skein_transfer;

-- text: insert_record(id, is_source, moved, is_over)
INSERT INTO _skein_transfer VALUES (:id, :is_source, :moved, :is_over);

-- text: drop_record
DROP TABLE IF EXISTS _skein_transfer;

-- text: count_leased_jobs
-- A claim without a lease, by a program that writes none, holds forever.
SELECT count(*) FROM _honker_live
WHERE state = 'processing' AND (claim_expires_at < unixepoch()) IS NOT TRUE;

-- text: count_leased_messages
-- Here and below, <prefix> is that of a transport.
SELECT count(*) FROM <prefix>_transport_groups g
JOIN <prefix>_transport_messages head
    ON head.seq = (SELECT min(seq) FROM <prefix>_transport_messages WHERE group_id = g.group_id)
WHERE g.blocked_until >= unixepoch() AND head.locked_by <> '__parked__';

-- text: refuse_job_claims
-- Every program counts an attempt when it claims a job. <reason> is the error, as a literal.
CREATE TRIGGER IF NOT EXISTS _skein_moved_job_claim BEFORE UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing' AND NEW.attempts > OLD.attempts
BEGIN SELECT RAISE(ABORT, <reason>); END;

-- text: refuse_message_claims
CREATE TRIGGER IF NOT EXISTS _skein_moved_<prefix>_claim
BEFORE UPDATE OF locked_by ON <prefix>_transport_messages
WHEN NEW.locked_by <> '__parked__' AND NEW.locked_by IS NOT OLD.locked_by
BEGIN SELECT RAISE(ABORT, <reason>); END;

-- text: list_tables
-- The tables that must be closed, except those that transports share with other programs.
SELECT name FROM sqlite_schema
WHERE type = 'table' AND (name GLOB '_honker_*' OR name GLOB '_skein_*')
    AND name <> '_skein_transfer';

-- text: list_other_tables
SELECT name FROM sqlite_schema
WHERE type = 'table' AND name NOT GLOB '_honker_*' AND name NOT GLOB '_skein_*'
    AND name NOT GLOB 'sqlite_*'
ORDER BY name;

-- text: refuse_change
-- <change> is INSERT, UPDATE or DELETE.
CREATE TRIGGER IF NOT EXISTS _skein_moved_<table>_<change> BEFORE <change> ON <table>
BEGIN SELECT RAISE(ABORT, <reason>); END;

-- text: list_refusals
SELECT name FROM sqlite_schema WHERE type = 'trigger' AND name GLOB '_skein_moved_*';

-- text: drop_refusal
DROP TRIGGER <trigger>;

-- text: dead_letters_with_live_ids
SELECT id FROM _honker_dead WHERE id IN (SELECT id FROM _honker_live);
