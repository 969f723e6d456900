-- Reads a list of groups or messages, in the order of the list. Each query has three forms: for one
-- row, for consecutive rows, and for any rows, whose numbers are a JSON array. NOT INDEXED keeps
-- the order. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- row: head_row(group_rowid: int, group_id: text, seq: int?, payload: text, locked_by: text?,
--     blocked_until: real?, headers: text?, attempts: int, routing_key: text?,
--     published_at: real?)
-- A group and its oldest message; `seq` is NULL if it has none. `blocked_until` is the end of the
-- message's lease or park, if that has not passed. A value that is not a number counts as infinity.

-- name: head_of_one(rowid: int, now: real) -> many head_row
SELECT {{head}} FROM {{groups_with_heads}} WHERE g.rowid = :rowid;

-- name: heads_of_range(first: int, last: int, now: real) -> many head_row
SELECT {{head}} FROM {{groups_with_heads}} WHERE g.rowid BETWEEN :first AND :last;

-- name: heads_of_list(rowids: text, now: real) -> many head_row
SELECT {{head}} FROM json_each(:rowids) listed CROSS JOIN {{groups_with_heads}}
WHERE g.rowid = listed.value;

-- fragment: head
g.rowid AS group_rowid, g.group_id, m.seq, m.event AS payload, m.locked_by,
    CASE WHEN m.locked_by IS NOT NULL AND m.lock_expiry >= :now
        THEN iif(m.lock_expiry < 9e999, m.lock_expiry, 9e999) END AS blocked_until,
    n.headers, n.attempts, g.routing_key,
    iif(m.published_at BETWEEN 0 AND 1e15, m.published_at, NULL) AS published_at

-- fragment: groups_with_heads
harel_transport_groups g NOT INDEXED LEFT JOIN harel_transport_messages m ON m.seq = (
    SELECT seq FROM harel_transport_messages WHERE group_id = g.group_id ORDER BY seq LIMIT 1)
LEFT JOIN _skein_harel_message_notes n ON n.seq = m.seq

-- row: locked_message_row(position: int, group_id: text, locked_by: text, group_rowid: int?,
--     has_more_messages: bool)
-- `position` is the message's place in the list, from 0. `group_rowid` is NULL for an orphan.

-- name: locked_of_one(seq: int) -> many locked_message_row
SELECT 0 AS position, {{locked_message}} FROM {{messages_with_groups}}
WHERE m.rowid = :seq AND m.locked_by IS NOT NULL;

-- name: locked_of_range(first: int, last: int) -> many locked_message_row
SELECT m.rowid - :first AS position, {{locked_message}} FROM {{messages_with_groups}}
WHERE m.rowid BETWEEN :first AND :last AND m.locked_by IS NOT NULL;

-- name: locked_of_list(seqs: text) -> many locked_message_row
SELECT listed.key AS position, {{locked_message}}
FROM json_each(:seqs) listed CROSS JOIN {{messages_with_groups}}
WHERE m.rowid = listed.value AND m.locked_by IS NOT NULL;

-- fragment: locked_message
m.group_id, m.locked_by, g.rowid AS group_rowid,
    EXISTS (SELECT 1 FROM harel_transport_messages WHERE group_id = m.group_id AND seq <> m.seq)
        AS has_more_messages

-- fragment: messages_with_groups
harel_transport_messages m NOT INDEXED LEFT JOIN harel_transport_groups g ON g.group_id = m.group_id
