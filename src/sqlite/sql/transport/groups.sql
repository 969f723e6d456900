-- Selects the groups to claim from, with our column `blocked_until` and its indexes. Times are
-- epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- row: free_group_row(last_claimed_at: real, rowid: int, tier: int)

-- name: next_of_all(first_tier: int, last_tier: int, limit: int) -> many free_group_row
-- The next free groups, tier by tier. Each priority from 0 to 4 has two tiers: one for groups
-- without a routing key, and one for the others. The expression must match that of the index.
SELECT last_claimed_at, rowid, 2 * min(priority, 4) + (routing_key IS NOT NULL) AS tier
FROM harel_transport_groups INDEXED BY _skein_harel_free_groups
WHERE blocked_until IS NULL AND priority >= 0 AND tier BETWEEN :first_tier AND :last_tier
ORDER BY tier, last_claimed_at, rowid LIMIT :limit;

-- name: next_of_key(routing_key: text, first_tier: int, last_tier: int, limit: int)
--     -> many free_group_row
-- Here each priority is one tier.
SELECT last_claimed_at, rowid, min(priority, 4) AS tier
FROM harel_transport_groups INDEXED BY _skein_harel_free_groups_by_key
WHERE blocked_until IS NULL AND priority >= 0 AND routing_key = :routing_key
    AND tier BETWEEN :first_tier AND :last_tier
ORDER BY tier, last_claimed_at, rowid LIMIT :limit;

-- name: keys_with_work(limit: int) -> many (routing_key: text)
-- The routing keys of the free groups, with one lookup for each key.
WITH RECURSIVE keys (routing_key) AS (
    SELECT min(routing_key) FROM harel_transport_groups INDEXED BY _skein_harel_free_groups_by_key
    WHERE routing_key IS NOT NULL AND blocked_until IS NULL AND priority >= 0
    UNION ALL
    SELECT (SELECT min(g.routing_key)
        FROM harel_transport_groups g INDEXED BY _skein_harel_free_groups_by_key
        WHERE g.routing_key > keys.routing_key AND g.blocked_until IS NULL AND g.priority >= 0)
    FROM keys WHERE routing_key IS NOT NULL LIMIT :limit)
SELECT routing_key FROM keys WHERE routing_key IS NOT NULL;

-- name: any_lapsed(now: real) -> exists
SELECT 1 FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
WHERE blocked_until < :now LIMIT 1;

-- name: free_lapsed(now: real, limit: int)
-- A lease lapses here, and the delay of a parked message ends: the group can be claimed again.
UPDATE harel_transport_groups SET blocked_until = NULL
WHERE rowid IN (
    SELECT rowid FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
    WHERE blocked_until < :now ORDER BY blocked_until LIMIT :limit);

-- name: next_lapse(now: real) -> one real
-- The comparison with infinity (9e999) also skips values that are not numbers.
SELECT min(blocked_until) FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
WHERE blocked_until >= :now AND blocked_until < 9e999;

-- name: set_blocked(rowid: int, blocked_until: real)
UPDATE harel_transport_groups SET blocked_until = :blocked_until WHERE rowid = :rowid;

-- name: set_claimed(stamp: real, now: real, blocked_until: real, ids: int[])
UPDATE harel_transport_groups
SET last_claimed_at = :stamp, blocked_at = :now, blocked_until = :blocked_until
WHERE rowid IN :ids;

-- name: set_free(ids: int[])
UPDATE harel_transport_groups SET blocked_until = NULL WHERE rowid IN :ids;
