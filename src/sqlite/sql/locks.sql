-- Named locks. Times are epoch seconds.

-- row: lock_row(name: text, owner: text, expires_at: int, fence: int?)
-- Any owner may take the lock from `expires_at` on. `fence` is higher for each new holder,
-- whichever program takes the lock, and is NULL in a file that skein has not upgraded.

-- name: delete_expired(name: text, now: int)
DELETE FROM _honker_locks WHERE name = :name AND expires_at <= :now;

-- name: insert_if_free(name: text, owner: text, expires_at: int)
INSERT OR IGNORE INTO _honker_locks (name, owner, expires_at) VALUES (:name, :owner, :expires_at);

-- name: check_owner(name: text, owner: text) -> one (is_held: bool, expires_at: int, fence: int?)
SELECT owner = :owner AS is_held, {{expiry}} AS expires_at, {{fence}} AS fence
FROM _honker_locks WHERE name = :name;

-- name: renew(name: text, owner: text, expires_at: int)
UPDATE _honker_locks SET expires_at = :expires_at WHERE name = :name AND owner = :owner;

-- name: release(name: text, owner: text)
DELETE FROM _honker_locks WHERE name = :name AND owner = :owner;

-- name: find(name: text) -> one lock_row
SELECT {{lock}} FROM _honker_locks WHERE name = :name;

-- name: list_held(now: int) -> many lock_row
-- The comparison with x'' skips names that are BLOBs.
SELECT {{lock}} FROM _honker_locks WHERE expires_at > :now AND name < x'' ORDER BY name;

-- name: next_expiry(name: text, now: int) -> one int
-- Returns no row if an attempt to take the lock would change it.
SELECT {{expiry}} FROM _honker_locks WHERE name = :name AND expires_at > :now;

-- fragment: lock
name, owner, {{expiry}} AS expires_at, {{fence}} AS fence

-- fragment: expiry
-- Another program may have stored a text, which sorts after every number: that lock never expires.
iif(typeof(expires_at) IN ('integer', 'real'), expires_at, :MAX_INTEGER)

-- fragment: fence
(SELECT f.fence FROM _skein_lock_fences f WHERE f.name = _honker_locks.name)
