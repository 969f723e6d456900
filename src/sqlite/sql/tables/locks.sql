-- Named locks: the shared table, and our fencing tokens.
--
-- Each holder of a lock gets a fence from one counter for all locks. Triggers assign it, so the
-- locks of other programs get one, too. AUTOINCREMENT never reuses a number, so released locks need
-- no record.

CREATE TABLE IF NOT EXISTS _honker_locks (
    name TEXT PRIMARY KEY,
    owner TEXT NOT NULL,
    expires_at INTEGER NOT NULL
);

CREATE TABLE IF NOT EXISTS _skein_lock_fences (
    fence INTEGER PRIMARY KEY AUTOINCREMENT,
    name TEXT NOT NULL UNIQUE
);

-- SQLite allows a row without a name, which is not a lock. REPLACE fires no delete trigger, so this
-- trigger removes the previous fence itself.
CREATE TRIGGER IF NOT EXISTS _skein_lock_taken
AFTER INSERT ON _honker_locks
WHEN NEW.name IS NOT NULL
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = NEW.name;
    INSERT INTO _skein_lock_fences (name) VALUES (NEW.name);
END;

CREATE TRIGGER IF NOT EXISTS _skein_lock_handed_over
AFTER UPDATE OF name, owner ON _honker_locks
WHEN NEW.name IS NOT NULL AND (NEW.owner IS NOT OLD.owner OR NEW.name IS NOT OLD.name)
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = NEW.name;
    INSERT INTO _skein_lock_fences (name) VALUES (NEW.name);
END;

CREATE TRIGGER IF NOT EXISTS _skein_lock_renamed
AFTER UPDATE OF name ON _honker_locks
WHEN NEW.name IS NOT OLD.name
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = OLD.name;
END;

CREATE TRIGGER IF NOT EXISTS _skein_lock_released
AFTER DELETE ON _honker_locks
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = OLD.name;
END;

-- While a table or a trigger was missing, locks may have changed hands unnoticed. So all locks get
-- new fences.
DELETE FROM _skein_lock_fences;

INSERT INTO _skein_lock_fences (name) SELECT name FROM _honker_locks WHERE name IS NOT NULL;
