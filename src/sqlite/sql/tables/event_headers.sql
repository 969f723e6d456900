-- The headers of events. They have their own table because other programs use the table of
-- events. The trigger removes them with the event, whichever program deletes it.

CREATE TABLE IF NOT EXISTS _skein_event_headers (
    id INTEGER PRIMARY KEY,
    headers TEXT NOT NULL
);

CREATE TRIGGER IF NOT EXISTS _skein_forget_event_headers
AFTER DELETE ON _honker_stream
BEGIN
    DELETE FROM _skein_event_headers WHERE id = OLD.offset;
END;

-- Removes the headers of events that were deleted while the trigger was missing.
DELETE FROM _skein_event_headers WHERE id NOT IN (SELECT offset FROM _honker_stream);
