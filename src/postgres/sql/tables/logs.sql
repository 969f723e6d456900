-- The tables of streams and channels. Times are epoch seconds.

CREATE TABLE IF NOT EXISTS skein_events (
    topic TEXT COLLATE "C",
    id BIGINT,
    key TEXT,
    payload TEXT NOT NULL,
    headers TEXT,
    created_at BIGINT NOT NULL,
    PRIMARY KEY (topic, id)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_events IS 'Internal: the events of streams. Call skein_read_events.';

CREATE SEQUENCE IF NOT EXISTS skein_event_ids;

-- A reader whose offset is below `last` has missed events.
CREATE TABLE IF NOT EXISTS skein_removed_events (
    topic TEXT COLLATE "C" PRIMARY KEY,
    last BIGINT NOT NULL
);

COMMENT ON TABLE skein_removed_events IS
    'Internal: the highest offset that was removed from each topic.';

CREATE TABLE IF NOT EXISTS skein_consumers (
    topic TEXT COLLATE "C",
    name TEXT COLLATE "C",
    saved BIGINT NOT NULL,
    PRIMARY KEY (topic, name)
) WITH (fillfactor = 50);

COMMENT ON TABLE skein_consumers IS 'Internal: the saved offset of each consumer.';

-- Notifications are stored like events. Their key is always NULL.
CREATE TABLE IF NOT EXISTS skein_notifications (
    channel TEXT COLLATE "C",
    id BIGINT,
    key TEXT,
    payload TEXT NOT NULL,
    headers TEXT,
    created_at BIGINT NOT NULL,
    PRIMARY KEY (channel, id)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_notifications IS
    'Internal: the notifications of channels. Call skein_read_notifications.';

CREATE SEQUENCE IF NOT EXISTS skein_notification_ids;

CREATE TABLE IF NOT EXISTS skein_removed_notifications (
    channel TEXT COLLATE "C" PRIMARY KEY,
    last BIGINT NOT NULL
);

COMMENT ON TABLE skein_removed_notifications IS
    'Internal: the highest id that was removed from each channel.';

-- For pruning all channels together.
CREATE INDEX IF NOT EXISTS skein_notifications_by_age ON skein_notifications (created_at, id);
