-- Publishes, leases and finishes the messages of a transport. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.
-- The classes in store/multi_row.hpp fill in <rows> and <ids>.

-- name: insert_groups()
INSERT INTO harel_transport_groups (group_id, priority, routing_key, last_claimed_at)
VALUES <rows> ON CONFLICT (group_id) DO NOTHING;

-- name: insert_messages()
INSERT INTO harel_transport_messages (group_id, event) VALUES <rows>;

-- name: free_groups_by_message(min_priority, now, limit)
-- columns: last_claimed_at, rowid, routing_key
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

-- name: largest_stamp()
SELECT max(last_claimed_at) FROM harel_transport_groups WHERE last_claimed_at < 9e999;

-- name: read_heads(now)
-- columns: group_id, seq, payload, locked_by, group_rowid, blocked_until
-- The oldest message of each listed group, in the order of the list. `blocked_until` is the end of
-- its lease or park, if that has not passed. A value that is not a number counts as infinity.
SELECT g.group_id, m.seq, m.event, m.locked_by, g.number,
    CASE WHEN m.locked_by IS NOT NULL AND m.lock_expiry >= :now
        THEN iif(m.lock_expiry < 9e999, m.lock_expiry, 9e999) END
FROM <rows> g LEFT JOIN harel_transport_messages m ON m.seq = (
    SELECT seq FROM harel_transport_messages WHERE group_id = g.group_id ORDER BY seq LIMIT 1);

-- name: lease(token_prefix, expires_at)
-- Must compute the same token as `lease_tokens::of`. Its numeric part always has 10 digits.
UPDATE harel_transport_messages
SET locked_by = :token_prefix || (1000000000 + (seq & 0xffffffff)), lock_expiry = :expires_at
WHERE seq <ids>;

-- name: read_for_ack()
-- columns: position, group_id, locked_by, group_rowid, has_more_messages
SELECT m.position, m.group_id, m.locked_by, g.rowid,
    EXISTS (SELECT 1 FROM harel_transport_messages WHERE group_id = m.group_id AND seq <> m.seq)
FROM <rows> m LEFT JOIN harel_transport_groups g ON g.group_id = m.group_id
WHERE m.locked_by IS NOT NULL;

-- name: delete_groups()
DELETE FROM harel_transport_groups WHERE rowid <ids>;

-- name: delete_messages()
DELETE FROM harel_transport_messages WHERE seq <ids>;

-- name: read_leased(seq, group_id, locked_by)
-- columns: payload, expires_at
SELECT event, lock_expiry FROM harel_transport_messages WHERE {{fence_matches}};

-- name: peek(group_id)
-- columns: seq, payload
SELECT seq, event FROM harel_transport_messages WHERE group_id = :group_id ORDER BY seq LIMIT 1;

-- name: release(seq, group_id, locked_by)
UPDATE harel_transport_messages SET locked_by = NULL, lock_expiry = NULL WHERE {{fence_matches}};

-- name: relock(seq, group_id, locked_by, new_locked_by, expires_at)
-- Extends a lease, or turns it into a park.
UPDATE harel_transport_messages SET locked_by = :new_locked_by, lock_expiry = :expires_at
WHERE {{fence_matches}};

-- name: unpark(group_id, parked, now)
UPDATE harel_transport_messages SET locked_by = NULL, lock_expiry = NULL
WHERE seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = :group_id)
    AND locked_by = :parked AND lock_expiry >= :now;

-- name: read_metadata(seq)
-- columns: headers, attempts
SELECT headers, attempts FROM _skein_harel_message_notes WHERE seq = :seq;

-- name: set_headers(seq, headers)
REPLACE INTO _skein_harel_message_notes (seq, headers) VALUES (:seq, :headers);

-- name: count_attempt(seq)
-- Has the columns of `read_metadata`.
INSERT INTO _skein_harel_message_notes (seq, attempts) VALUES (:seq, 1)
ON CONFLICT (seq) DO UPDATE SET attempts = attempts + 1
RETURNING headers, attempts;

-- name: uncount_attempt(seq, group_id, locked_by)
UPDATE _skein_harel_message_notes SET attempts = attempts - 1
WHERE seq = :seq AND attempts > 0
    AND EXISTS (SELECT 1 FROM harel_transport_messages WHERE {{fence_matches}});

-- name: set_job_attempts(job, attempts)
-- Gives the job that a failed message becomes the attempts of that message.
UPDATE _honker_live SET attempts = :attempts WHERE id = :job;

-- fragment: fence_matches
-- Another program may have stored the group's name as a BLOB, which equals no text.
seq = :seq AND CAST(group_id AS TEXT) = :group_id AND locked_by = :locked_by
