-- The tables of a transport, for the default prefix; for another one, C++ replaces `harel_`.
-- Another program may have created them already. So this file creates the shared format first, and
-- then adds skein's columns.
--
-- Other programs share these tables, so their defaults and indexes depend on none of skein's
-- functions: they have the values of constants.sql as literals.

-- The tables of the shared format. A lease belongs to a group, not to a message: `locked_by` is its
-- token, or '__parked__' during a delay, and `lock_expiry` is its end. In a free group,
-- `lock_expiry` is when it was last served, or sent to the back as a new one.
CREATE TABLE IF NOT EXISTS harel_transport_messages (
    seq BIGSERIAL PRIMARY KEY,
    group_id TEXT COLLATE "C" NOT NULL,
    event TEXT NOT NULL
);

CREATE TABLE IF NOT EXISTS harel_transport_groups (
    group_id TEXT COLLATE "C" PRIMARY KEY,
    locked_by TEXT,
    lock_expiry DOUBLE PRECISION,
    priority INTEGER NOT NULL DEFAULT 0
) WITH (fillfactor = 50);

-- skein's additions. The group with the lowest turn is served next: first those that were never
-- served, in the order of their creation, then the others in the order of their last claims.
CREATE SEQUENCE IF NOT EXISTS skein_harel_turns;

-- Other programs draw turns without knowing it, so they must need no privilege for that.
GRANT USAGE ON SEQUENCE skein_harel_turns TO PUBLIC;

ALTER TABLE harel_transport_groups
    ADD COLUMN IF NOT EXISTS routing_key TEXT,
    ADD COLUMN IF NOT EXISTS claimed_at DOUBLE PRECISION,
    ADD COLUMN IF NOT EXISTS turn BIGINT NOT NULL
        DEFAULT nextval('skein_harel_turns') - 4611686018427387904 /* new_turn_offset */,
    -- The last grace period of its lease; see runtime/lease_grace.hpp.
    ADD COLUMN IF NOT EXISTS grace_end DOUBLE PRECISION,
    ADD COLUMN IF NOT EXISTS lapsed_before_grace BOOLEAN;

ALTER TABLE harel_transport_messages
    ADD COLUMN IF NOT EXISTS headers TEXT,
    -- See `core::message_metadata`.
    ADD COLUMN IF NOT EXISTS attempts BIGINT NOT NULL DEFAULT 0,
    -- In epoch seconds. Some other programs leave it NULL.
    ADD COLUMN IF NOT EXISTS published_at DOUBLE PRECISION;

SELECT _skein_set_up_shared_table('harel_transport_messages',
    'Public: the messages of ordered groups, in a format that other programs share.');

SELECT _skein_set_up_shared_table('harel_transport_groups',
    'Public: the groups that have messages, with their leases, in a shared format.');

-- This index belongs to the shared format.
CREATE INDEX IF NOT EXISTS harel_transport_messages_by_group
ON harel_transport_messages (group_id, seq);

CREATE INDEX IF NOT EXISTS skein_harel_free
ON harel_transport_groups (least(priority, 4 /* top_class */), turn)
WHERE locked_by IS NULL AND priority >= 0;

CREATE INDEX IF NOT EXISTS skein_harel_free_by_key
ON harel_transport_groups (routing_key, least(priority, 4 /* top_class */), turn)
WHERE locked_by IS NULL AND priority >= 0 AND routing_key IS NOT NULL;

CREATE INDEX IF NOT EXISTS skein_harel_blocked ON harel_transport_groups (lock_expiry)
WHERE locked_by IS NOT NULL;

-- A key outlives its message. Times are epoch seconds.
CREATE TABLE IF NOT EXISTS skein_harel_message_keys (
    key TEXT COLLATE "C" PRIMARY KEY,
    seq BIGINT NOT NULL,
    published_at DOUBLE PRECISION NOT NULL,
    expires_at DOUBLE PRECISION NOT NULL
);

COMMENT ON TABLE skein_harel_message_keys IS 'Internal: the unique keys of messages.';

CREATE INDEX IF NOT EXISTS skein_harel_message_keys_by_expiry
ON skein_harel_message_keys (expires_at);
