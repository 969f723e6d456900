-- Publishes the messages of a transport. Times are epoch seconds.
--
-- Written for the default prefix `harel`; C++ substitutes the prefix of the transport.

-- name: insert_groups(group_id: text, priority: int, routing_key: text?, last_claimed_at: real,
--     waits_since: real?)
INSERT INTO harel_transport_groups (group_id, priority, routing_key, last_claimed_at, blocked_at)
VALUES (:group_id, :priority, :routing_key, :last_claimed_at, :waits_since)
ON CONFLICT (group_id) DO NOTHING;

-- name: insert_messages(group_id: text, now: real, payload: text)
INSERT INTO harel_transport_messages (group_id, published_at, event)
VALUES (:group_id, :now, :payload);

-- name: set_headers(seq: int, headers: text)
REPLACE INTO _skein_harel_message_notes (seq, headers) VALUES (:seq, :headers);

-- name: next_tier(first_tier: int) -> one int
-- See `next_of_all` in groups.sql for the tiers. This finds the next one that has a free group.
SELECT 2 * min(priority, 4) + (routing_key IS NOT NULL) AS tier
FROM harel_transport_groups INDEXED BY _skein_harel_free_groups
WHERE blocked_until IS NULL AND priority >= 0 AND tier >= :first_tier ORDER BY tier LIMIT 1;

-- fragment: last_turn
max(coalesce(blocked_at, last_claimed_at), iif(last_claimed_at <= :now, last_claimed_at, 0))

-- name: waits_since(tier: int, now: real) -> one real
-- The last turn of the first free group that does not go first as a new one. The claims of other
-- programs leave `blocked_at` alone.
SELECT {{last_turn}}
FROM harel_transport_groups INDEXED BY _skein_harel_free_groups
WHERE blocked_until IS NULL AND priority >= 0
    AND 2 * min(priority, 4) + (routing_key IS NOT NULL) = :tier AND last_claimed_at > 0
ORDER BY last_claimed_at LIMIT 1;

-- name: lapsed_groups(now: real, limit: int) -> many (waits_since: real, priority: int)
-- Only a claim frees a group whose lease or delay has ended.
SELECT {{last_turn}} AS waits_since, priority
FROM harel_transport_groups INDEXED BY _skein_harel_blocked_by_time
WHERE blocked_until < :now ORDER BY blocked_until LIMIT :limit;

-- name: find_key(key: text, now: real) -> one int
-- A key that a clock far ahead has written holds nothing back.
SELECT seq FROM _skein_harel_message_keys
WHERE key = :key AND expires_at > :now AND published_at <= :now + :MAX_CLOCK_SKEW;

-- name: take_key(key: text, seq: int, now: real, expires_at: real)
REPLACE INTO _skein_harel_message_keys (key, seq, published_at, expires_at)
VALUES (:key, :seq, :now, :expires_at);

-- name: prune_keys(now: real, limit: int)
DELETE FROM _skein_harel_message_keys WHERE key IN (
    SELECT key FROM _skein_harel_message_keys INDEXED BY _skein_harel_message_keys_by_expiry
    WHERE expires_at <= :now LIMIT :limit);
