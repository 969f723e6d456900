-- A transport: the shared tables of messages and groups, and our columns `blocked_until` and
-- `blocked_at`.
--
-- Written for the default prefix `harel`; skein substitutes the prefix of the transport.

-- `published_at` is in epoch seconds. Programs from before version 6 of the format leave it NULL.
CREATE TABLE IF NOT EXISTS harel_transport_messages (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    group_id TEXT NOT NULL,
    event TEXT NOT NULL,
    locked_by TEXT,
    lock_expiry REAL,
    published_at REAL
);

CREATE INDEX IF NOT EXISTS harel_transport_messages_by_group
ON harel_transport_messages (group_id, seq);

-- `blocked_until` is the end of the lease or park of the group's oldest message, or NULL if the
-- group is free. `blocked_at` is when skein last claimed the group, or sent it to the back as a
-- new one. `last_claimed_at` cannot say that, because it never falls, even if the clock does.
CREATE TABLE IF NOT EXISTS harel_transport_groups (
    group_id TEXT PRIMARY KEY,
    last_claimed_at REAL NOT NULL DEFAULT 0.0,
    priority INT NOT NULL DEFAULT 0,
    routing_key TEXT,
    blocked_until REAL,
    blocked_at REAL
);

CREATE INDEX IF NOT EXISTS harel_transport_groups_by_last_claimed
ON harel_transport_groups (last_claimed_at);

CREATE INDEX IF NOT EXISTS harel_transport_groups_by_routing_key
ON harel_transport_groups (routing_key, last_claimed_at);

CREATE INDEX IF NOT EXISTS _skein_harel_blocked_by_time
ON harel_transport_groups (blocked_until)
WHERE blocked_until IS NOT NULL;

-- The free groups in the order of their turns: all of them, and those with a routing key also by
-- key. Every further index would slow down each publish and claim.
-- - `last_claimed_at` must be the last column, so that the rowid follows it: groups that were never
--   claimed all have the stamp 0.
-- - Other programs may write any priority. Priorities above 4 count as 4; negative ones are never
--   claimed.
-- - Groups without a key form their own tier, because a claim can ask for only those.
CREATE INDEX IF NOT EXISTS _skein_harel_free_groups
ON harel_transport_groups (2 * min(priority, 4) + (routing_key IS NOT NULL), last_claimed_at)
WHERE blocked_until IS NULL AND priority >= 0;

CREATE INDEX IF NOT EXISTS _skein_harel_free_groups_by_key
ON harel_transport_groups (routing_key, min(priority, 4), last_claimed_at)
WHERE routing_key IS NOT NULL AND blocked_until IS NULL AND priority >= 0;

-- These triggers keep `blocked_until` correct for every writer, even one that does not know the
-- column. Their conditions skip the UPDATE for skein's own claims and acknowledgements, which have
-- already updated the group. A claim is recognized by a new `locked_by` that contains a '#'. If
-- another program's worker has such a name, the next claim corrects the group.
CREATE TRIGGER IF NOT EXISTS _skein_harel_lock_changed
AFTER UPDATE OF locked_by, lock_expiry ON harel_transport_messages
WHEN (instr(NEW.locked_by, '#') AND NEW.locked_by IS NOT OLD.locked_by) IS NOT TRUE
BEGIN
    UPDATE harel_transport_groups SET blocked_until = NEW.lock_expiry
    WHERE group_id = NEW.group_id AND blocked_until IS NOT NEW.lock_expiry;
END;

CREATE TRIGGER IF NOT EXISTS _skein_harel_lock_deleted
AFTER DELETE ON harel_transport_messages
WHEN OLD.locked_by IS NOT NULL AND EXISTS (SELECT 1
    FROM harel_transport_groups WHERE group_id = OLD.group_id AND blocked_until IS NOT NULL)
BEGIN
    UPDATE harel_transport_groups
    SET blocked_until = (SELECT lock_expiry FROM harel_transport_messages
        WHERE group_id = OLD.group_id ORDER BY seq LIMIT 1)
    WHERE group_id = OLD.group_id;
END;

-- The first version of the format had no table of groups.
INSERT INTO harel_transport_groups (group_id)
SELECT group_id FROM harel_transport_messages
WHERE NOT EXISTS (SELECT 1 FROM harel_transport_groups)
GROUP BY group_id ORDER BY min(seq);

-- Nothing has maintained the column while a trigger was missing. Most groups are free, and their
-- rows are not written.
UPDATE harel_transport_groups SET blocked_until = (
    SELECT lock_expiry FROM harel_transport_messages m
    WHERE m.group_id = harel_transport_groups.group_id ORDER BY seq LIMIT 1)
WHERE blocked_until IS NOT (
    SELECT lock_expiry FROM harel_transport_messages m
    WHERE m.group_id = harel_transport_groups.group_id ORDER BY seq LIMIT 1);
