-- The metadata of messages: `headers` is a JSON object of strings, and `attempts` is described in
-- core/message.hpp. The trigger removes it with the message, whichever program deletes it.
--
-- Written for the default prefix `harel`; skein substitutes the prefix of the transport.

CREATE TABLE IF NOT EXISTS _skein_harel_message_notes (
    seq INTEGER PRIMARY KEY,
    headers TEXT,
    attempts INTEGER NOT NULL DEFAULT 0
);

CREATE TRIGGER IF NOT EXISTS _skein_harel_forget_message_notes
AFTER DELETE ON harel_transport_messages
BEGIN
    DELETE FROM _skein_harel_message_notes WHERE seq = OLD.seq;
END;

-- Removes the metadata of messages that were deleted while the trigger was missing.
DELETE FROM _skein_harel_message_notes
WHERE seq NOT IN (SELECT seq FROM harel_transport_messages);
