-- The unique keys of a transport's messages. A key outlives its message. Times are epoch seconds.
--
-- Written for the default prefix `harel`; skein substitutes the prefix of the transport.

CREATE TABLE IF NOT EXISTS _skein_harel_message_keys (
    key TEXT PRIMARY KEY,
    seq INTEGER NOT NULL,
    published_at REAL NOT NULL,
    expires_at REAL NOT NULL
) WITHOUT ROWID;

CREATE INDEX IF NOT EXISTS _skein_harel_message_keys_by_expiry
ON _skein_harel_message_keys (expires_at);
