-- The table of named locks.

CREATE TABLE IF NOT EXISTS skein_locks (
    name TEXT PRIMARY KEY,
    owner TEXT NOT NULL, -- unique for each acquisition
    expires_at BIGINT NOT NULL, -- epoch seconds
    fence BIGINT NOT NULL, -- higher than that of every earlier holder
    -- Its last grace period; see runtime/lease_grace.hpp.
    grace_end BIGINT,
    lapsed_before_grace BOOLEAN
);

COMMENT ON TABLE skein_locks IS 'Internal: the named locks that are held.';

CREATE SEQUENCE IF NOT EXISTS skein_fences;
