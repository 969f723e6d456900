-- The statements of named locks. `:clock` is the user's time in epoch seconds, or NULL for the
-- server's. `number` is the index of the request that a row answers, counted from 1.

-- name: acquire(clock: real?, name: text, owner: text, ttl: int)
--     -> one (number: int, seconds_left: real, expires_at: int, fence: int)
SELECT * FROM _skein_acquire_lock(:clock, :name, :owner, :ttl);

-- name: acquire_several(clock: real?, names: text[], owners: text[], ttls: int[])
--     -> one (number: int, seconds_left: real, expires_at: int, fence: int)
-- Goes through the locks in the order in which rows are locked, and returns those that it gets.
SELECT r.number, t.seconds_left, t.expires_at, t.fence
FROM (SELECT * FROM unnest(:names::text[], :owners::text[], :ttls::bigint[])
        WITH ORDINALITY AS r (name, owner, ttl, number) ORDER BY name OFFSET 0) AS r,
    _skein_acquire_lock(:clock, r.name, r.owner, r.ttl) AS t
WHERE t.number = 1;

-- name: renew(clock: real?, names: text[], owners: text[], ttls: int[])
--     -> one (number: int, seconds_left: real, expires_at: int)
SELECT * FROM _skein_renew_locks(:clock, :names, :owners, :ttls);

-- name: release(names: text[], owners: text[]) -> exists
-- Returns a row for each lock that its owner still had, and wakes those who wait for it.
WITH released AS (
    DELETE FROM skein_locks l
    USING unnest(:names::text[], :owners::text[]) WITH ORDINALITY AS request (name, owner, number)
    WHERE l.name = ANY (ARRAY[request.name]) AND l.owner = request.owner
    RETURNING request.number, l.name
)
SELECT r.number, _skein_wake('lock ' || r.name) FROM released r ORDER BY r.number;

-- name: find_holder(name: text, clock: real?) -> one (owner: text, expires_at: int, fence: int)
SELECT owner, expires_at, fence FROM skein_locks
WHERE name = :name AND expires_at > _skein_now(:clock);

-- name: renew_lapsed(clock: real?, look_back: real, length: real, step: real, includes_locks: bool)
--     -> one real
-- Gives the holders of locks `length` seconds to notice a step of the clock; see
-- runtime/lease_grace.hpp. Returns the new end.
WITH moment AS MATERIALIZED (
    SELECT _skein_instant(:clock) AS now
), graces AS MATERIALIZED (
    SELECT l.name, m.now, _skein_grace_end(l.expires_at,
        CASE WHEN l.grace_end = l.expires_at THEN l.lapsed_before_grace END,
        floor(m.now), ceil(m.now + :length), round(:step::float8)) AS ends_at
    FROM skein_locks l, moment m
    WHERE :includes_locks
        AND l.expires_at > m.now - :look_back AND l.expires_at < m.now + :length
    FOR NO KEY UPDATE OF l SKIP LOCKED
), renewed AS (
    UPDATE skein_locks l SET expires_at = g.ends_at,
        grace_end = g.ends_at, lapsed_before_grace = l.expires_at < floor(g.now)
    FROM graces g WHERE l.name = ANY (ARRAY[g.name]) AND g.ends_at IS NOT NULL
)
SELECT now + :length AS new_end FROM moment;
