-- compatible: programs of the previous version call the same functions.
-- They listen on the channel `skein`, and so find the changes of newer programs only with their poll.

-- The names of the schema's channels are derived from this, so only a role that may read it can listen.
CREATE TABLE IF NOT EXISTS skein_wake_secret (secret TEXT PRIMARY KEY);

INSERT INTO skein_wake_secret SELECT gen_random_uuid() WHERE NOT EXISTS (SELECT FROM skein_wake_secret);

-- What the latest transactions of applications have changed; see functions/common/wake.sql. It need not
-- survive a crash, after which all waiters look anyway.
CREATE UNLOGGED TABLE IF NOT EXISTS skein_wakes (
    transaction_id XID8 NOT NULL,
    horizon XID8 NOT NULL, -- all transactions before this one had ended when the row was written
    source TEXT NOT NULL,
    -- These two have an element for the whole schema, and one for the source.
    channels TEXT[] COLLATE "C" NOT NULL,
    commit_locks BIGINT[] NOT NULL,
    PRIMARY KEY (transaction_id, channels)
);

-- Programs that are already waiting can now move to the schema's channel.
DO $$ BEGIN PERFORM pg_notify('skein', 'schema ' || current_schema()); END $$;

-- These functions of the SQL interface have other parameters or results.
DO $$
BEGIN
    IF EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 8) THEN
        DROP FUNCTION IF EXISTS skein_claim_messages, skein_extend_message, skein_nack_message,
            skein_publish_message;
    END IF;
END $$;
