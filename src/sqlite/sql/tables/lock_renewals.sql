-- When skein last set the end of each named lock, in epoch seconds. A time in the future shows that
-- the clock was set back.

CREATE TABLE IF NOT EXISTS _skein_lock_renewals (
    name TEXT PRIMARY KEY,
    renewed_at INTEGER NOT NULL
) WITHOUT ROWID;

CREATE TRIGGER IF NOT EXISTS _skein_forget_lock_renewal
AFTER DELETE ON _honker_locks
BEGIN
    DELETE FROM _skein_lock_renewals WHERE name = OLD.name;
END;
