-- compatible: the new parameter has a default.

-- Pruning needs the time, to recognize the events that a wrong clock has dated.
DROP FUNCTION IF EXISTS skein_prune_events(TEXT, BIGINT, BIGINT, BIGINT, BOOLEAN);
