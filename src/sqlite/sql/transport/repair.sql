-- Repairs a transport in slices. An orphan is a group with messages but no row; a ghost is a row
-- without messages.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: last_message() -> one int
SELECT max(rowid) FROM harel_transport_messages;

-- name: last_group like last_message
SELECT max(rowid) FROM harel_transport_groups;

-- name: end_of_message_slice(after: int, last: int, limit: int) -> one int
SELECT max(number) FROM (SELECT rowid AS number FROM harel_transport_messages {{slice}});

-- name: end_of_group_slice like end_of_message_slice
SELECT max(number) FROM (SELECT rowid AS number FROM harel_transport_groups {{slice}});

-- fragment: slice
WHERE rowid > :after AND rowid <= :last ORDER BY rowid LIMIT :limit

-- name: insert_orphans(after: int, last: int)
-- The oldest message of an orphan may be leased or parked.
INSERT INTO harel_transport_groups (group_id, blocked_until)
SELECT group_id, lock_expiry FROM harel_transport_messages m
WHERE seq > :after AND seq <= :last
    AND NOT EXISTS (SELECT 1 FROM harel_transport_groups g WHERE g.group_id = m.group_id)
    AND seq = (SELECT min(seq) FROM harel_transport_messages WHERE group_id = m.group_id)
ORDER BY seq;

-- name: delete_ghosts like insert_orphans
DELETE FROM harel_transport_groups
WHERE rowid > :after AND rowid <= :last AND NOT EXISTS (
    SELECT 1 FROM harel_transport_messages m WHERE m.group_id = harel_transport_groups.group_id);
