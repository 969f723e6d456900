-- compatible: programs of the previous version call the same functions.

-- When the end of the lock was last set. A time in the future shows that the clock was set back.
ALTER TABLE skein_locks ADD COLUMN IF NOT EXISTS renewed_at BIGINT;
