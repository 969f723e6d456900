-- The tables that all features share. `skein_parts` is in upgrade/prepare.sql, because it must
-- exist before any other.

COMMENT ON TABLE skein_parts IS
    'Internal: the version of each feature. New objects get the privileges of this table.';

CREATE TABLE IF NOT EXISTS skein_home (
    place TEXT NOT NULL, -- identifies the server, the database and the timeline
    table_oid OID NOT NULL DEFAULT 0, -- of this table, which differs in each copy
    started_at TIMESTAMPTZ NOT NULL DEFAULT '-infinity', -- the start of the server
    id UUID NOT NULL DEFAULT gen_random_uuid(),
    skipped_job_ids INT8RANGE, -- the ids that were left out when this server took over
    PRIMARY KEY (started_at, id)
);

COMMENT ON TABLE skein_home IS
    'Internal: the servers that have used the sequences, so that no id repeats after a failover.';

-- A server that recovers from a process's crash keeps its start time, but empties this table.
CREATE UNLOGGED TABLE IF NOT EXISTS skein_starts (
    started_at TIMESTAMPTZ,
    table_oid OID NOT NULL, -- of this table, which differs in each copy
    id UUID DEFAULT gen_random_uuid(),
    PRIMARY KEY (started_at, id)
);

COMMENT ON TABLE skein_starts IS 'Internal: marks that skein_home has a row for this start.';

-- ---- Low watermarks; see functions/common/low_watermarks.sql ------------------------------------

-- A range of positions in an index. Arrays compare like the columns of the index.
DO $$
BEGIN
    IF to_regtype(quote_ident(current_schema()) || '.skein_range') IS NULL THEN
        CREATE TYPE skein_range AS RANGE (subtype = BIGINT[], multirange_type_name = skein_ranges);
    END IF;
END $$;

COMMENT ON TYPE skein_range IS 'Internal: a range of positions in an index.';

CREATE TABLE IF NOT EXISTS skein_watermarks (
    list TEXT PRIMARY KEY, -- such as 'queue emails'
    ranges skein_ranges NOT NULL DEFAULT '{(,)}',
    proposed skein_ranges, -- replaces `ranges` once all older writers have ended
    is_published BOOLEAN NOT NULL DEFAULT false,
    generation BIGINT NOT NULL DEFAULT 0,
    previous_generation BIGINT NOT NULL DEFAULT 0
);

COMMENT ON TABLE skein_watermarks IS
    'Internal: the parts of an index that the claims of each queue and transport scan.';

CREATE TABLE IF NOT EXISTS skein_watermark_requests (
    list TEXT,
    generation BIGINT,
    id UUID DEFAULT gen_random_uuid(),
    range skein_range NOT NULL,
    PRIMARY KEY (list, generation, id)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE skein_watermark_requests IS
    'Internal: ranges that writers have asked the next claim to add to skein_watermarks.';

CREATE TABLE IF NOT EXISTS skein_cleanups (
    list TEXT PRIMARY KEY, -- such as 'results'
    start BIGINT NOT NULL,
    minute BIGINT NOT NULL -- `start` is valid only during this minute
);

COMMENT ON TABLE skein_cleanups IS 'Internal: where the removal of old rows goes on, by table.';

-- ---- Leases; see functions/common/lease_extensions.sql ------------------------------------------

CREATE TABLE IF NOT EXISTS skein_lease_extensions (
    fence TEXT,
    leased_until DOUBLE PRECISION, -- epoch seconds
    PRIMARY KEY (fence, leased_until)
);

COMMENT ON TABLE skein_lease_extensions IS
    'Internal: heartbeats for leases whose rows another transaction has locked.';

-- ---- Waking waiters; see functions/common/wake.sql ----------------------------------------------

CREATE TABLE IF NOT EXISTS skein_wake_secret (secret TEXT PRIMARY KEY);

COMMENT ON TABLE skein_wake_secret IS
    'Internal: the secret in the names of the channels. A role that can read it can listen.';

INSERT INTO skein_wake_secret
SELECT gen_random_uuid() WHERE NOT EXISTS (SELECT FROM skein_wake_secret);

-- Programs that are already waiting can now move to the schema's channel.
DO $$ BEGIN PERFORM pg_notify('skein', 'schema ' || current_schema()); END $$;

-- This table need not survive a crash, after which all waiters look for work anyway.
CREATE UNLOGGED TABLE IF NOT EXISTS skein_wakes (
    transaction_id XID8 NOT NULL,
    horizon XID8 NOT NULL, -- all transactions before this one had ended when the row was written
    source TEXT NOT NULL,
    -- These two have an element for the whole schema, and one for the source.
    channels TEXT[] COLLATE "C" NOT NULL,
    commit_locks BIGINT[] NOT NULL,
    PRIMARY KEY (transaction_id, channels)
);

COMMENT ON TABLE skein_wakes IS
    'Internal: what the latest transactions of applications have changed.';
