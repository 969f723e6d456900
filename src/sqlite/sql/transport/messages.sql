-- Leases and finishes the messages of a transport. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: free_groups_by_message(min_priority: int, now: real, limit: int)
--     -> many (last_claimed_at: real, rowid: int, routing_key: text?)
-- Finds groups through the index of messages, so it meets no ghosts. Reads the first :limit there.
WITH RECURSIVE names (name) AS (
    SELECT min(group_id) FROM harel_transport_messages
    UNION ALL
    SELECT (SELECT min(group_id) FROM harel_transport_messages WHERE group_id > name)
    FROM names WHERE name IS NOT NULL LIMIT :limit)
SELECT g.last_claimed_at, g.rowid, g.routing_key
FROM names CROSS JOIN harel_transport_groups g ON g.group_id = name
WHERE g.priority >= :min_priority AND NOT EXISTS (
    SELECT 1 FROM harel_transport_messages m
    WHERE m.seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = name)
        AND m.locked_by IS NOT NULL AND m.lock_expiry >= :now);

-- name: largest_stamp() -> one real
SELECT max(last_claimed_at) FROM harel_transport_groups WHERE last_claimed_at < 9e999;

-- name: lease(token_prefix: text, expires_at: real, ids: int[])
-- Must compute the same token as `lease_tokens::of`. Its numeric part always has 10 digits.
UPDATE harel_transport_messages
SET locked_by = :token_prefix || (1000000000 + (seq & 0xffffffff)), lock_expiry = :expires_at
WHERE seq IN :ids;

-- name: delete_groups(ids: int[])
DELETE FROM harel_transport_groups WHERE rowid IN :ids;

-- name: delete_messages(ids: int[])
DELETE FROM harel_transport_messages WHERE seq IN :ids;

-- name: read_leased(seq: int, group_id: text, locked_by: text)
--     -> one (payload: text, expires_at: real, headers: text?, attempts: int,
--     published_at: real?, routing_key: text?)
SELECT event AS payload, lock_expiry AS expires_at, headers, attempts,
    iif(published_at BETWEEN 0 AND 1e15, published_at, NULL) AS published_at, (
    SELECT routing_key FROM harel_transport_groups g
    WHERE g.group_id = harel_transport_messages.group_id) AS routing_key
FROM {{messages_with_notes}} WHERE {{fence_matches}};

-- name: find_group_id(seq: int) -> one text
SELECT group_id FROM harel_transport_messages WHERE seq = :seq;

-- name: list(group_id: text, after_seq: int, limit: int)
--     -> many (seq: int, payload: text, headers: text?, attempts: int, published_at: real?)
SELECT seq, event AS payload, headers, attempts,
    iif(published_at BETWEEN 0 AND 1e15, published_at, NULL) AS published_at
FROM {{messages_with_notes}}
WHERE group_id = :group_id AND seq > :after_seq ORDER BY seq LIMIT :limit;

-- name: last_seq(group_id: text) -> one int
SELECT max(seq) FROM harel_transport_messages WHERE group_id = :group_id;

-- name: purge(group_id: text, first: int, last: int, parked: text, now: real, limit: int)
DELETE FROM harel_transport_messages WHERE seq IN (
    SELECT seq FROM harel_transport_messages
    WHERE group_id = :group_id AND seq BETWEEN :first AND :last
        AND (locked_by <> :parked AND lock_expiry >= :now) IS NOT TRUE
    ORDER BY seq DESC LIMIT :limit);

-- name: delete_group_if_empty(group_id: text)
DELETE FROM harel_transport_groups WHERE group_id = :group_id
    AND NOT EXISTS (SELECT 1 FROM harel_transport_messages WHERE group_id = :group_id);

-- fragment: messages_with_notes
harel_transport_messages LEFT JOIN _skein_harel_message_notes USING (seq)

-- name: release(seq: int, group_id: text, locked_by: text)
UPDATE harel_transport_messages SET locked_by = NULL, lock_expiry = NULL WHERE {{fence_matches}};

-- name: relock(seq: int, group_id: text, locked_by: text, new_locked_by: text, expires_at: real)
-- Extends a lease, or turns it into a park.
UPDATE harel_transport_messages SET locked_by = :new_locked_by, lock_expiry = :expires_at
WHERE {{fence_matches}};

-- name: unpark(group_id: text, parked: text, now: real)
UPDATE harel_transport_messages SET locked_by = NULL, lock_expiry = NULL
WHERE seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = :group_id)
    AND locked_by = :parked AND lock_expiry >= :now;

-- name: count_attempts(seq: int, attempts: int)
INSERT INTO _skein_harel_message_notes (seq, attempts) VALUES (:seq, :attempts)
ON CONFLICT (seq) DO UPDATE SET attempts = max(attempts, :attempts);

-- name: write_error(seq: int, error: text, pause_end: real, margin: real)
REPLACE INTO _skein_message_errors (transport, seq, last_error, expires_at)
VALUES (lower(substr('harel_', 1, length('harel_') - 1)), :seq, :error,
    CAST(:pause_end + :margin + 1 AS INTEGER));

-- name: is_held(seq: int, group_id: text, locked_by: text) -> exists
SELECT 1 FROM harel_transport_messages WHERE {{fence_matches}};

-- name: delete_followers(group_id: text, first_seq: int, ids: int[])
-- The unary plus keeps SQLite from reading the whole group.
DELETE FROM harel_transport_messages
WHERE +group_id = :group_id AND +seq > :first_seq AND seq IN :ids;

-- name: find_first(group_id: text, parked: text, now: real) -> one (seq: int, lease_end: real?)
-- `lease_end` is NULL unless the message is in flight.
SELECT seq, iif(locked_by <> :parked AND lock_expiry >= :now, min(lock_expiry, 9e999), NULL)
    AS lease_end
FROM harel_transport_messages WHERE group_id = :group_id ORDER BY seq LIMIT 1;

-- name: park(seq: int, parked: text, until: real)
UPDATE harel_transport_messages SET locked_by = :parked, lock_expiry = :until WHERE seq = :seq;

-- name: block_empty_group(group_id: text, priority: int, routing_key: text?, until: real)
INSERT INTO harel_transport_groups (group_id, priority, routing_key, blocked_until)
VALUES (:group_id, :priority, :routing_key, :until)
ON CONFLICT (group_id) DO UPDATE SET blocked_until = :until;

-- name: uncount_attempt(seq: int, group_id: text, locked_by: text)
UPDATE _skein_harel_message_notes SET attempts = attempts - 1
WHERE seq = :seq AND attempts > 0
    AND EXISTS (SELECT 1 FROM harel_transport_messages WHERE {{fence_matches}});

-- name: find_group(seq: int) -> one (priority: int, routing_key: text?)
-- Other programs may write any priority. The message was claimed, so it was not negative then.
SELECT max(min(priority, 4), 0) AS priority, routing_key FROM harel_transport_groups
WHERE group_id = (SELECT group_id FROM harel_transport_messages WHERE seq = :seq);

-- name: set_job_attempts(job: int, attempts: int)
-- Gives the job that a failed message becomes the attempts of that message.
UPDATE _honker_live SET attempts = :attempts WHERE id = :job;

-- fragment: fence_matches
-- Another program may have stored the group's name as a BLOB, which equals no text.
seq = :seq AND CAST(group_id AS TEXT) = :group_id AND locked_by = :locked_by
