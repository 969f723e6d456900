-- Finds the rows that are rewritten often. Like `_skein_find_watermark`, each function scans
-- backward, and so meets the live version before the dead ones that an old snapshot keeps.

-- The horizon that a row has stored. One that is later than its own row was restored from another
-- server, and does not count.
CREATE OR REPLACE FUNCTION _skein_own_horizon(horizon BIGINT, row_version XID) RETURNS BIGINT
LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN horizon <= txid_snapshot_xmin(txid_current_snapshot())
        AND age(horizon::text::xid8::xid) >= age(row_version) THEN horizon ELSE 0 END
$$;

CREATE OR REPLACE FUNCTION _skein_find_sweep(queue_name TEXT)
RETURNS TABLE (tid TID, swept_at BIGINT, horizon BIGINT, keys_due_at BIGINT)
LANGUAGE sql STABLE AS $$
    SELECT s.ctid, s.swept_at, _skein_own_horizon(s.horizon, s.xmin), s.keys_due_at
    FROM skein_sweeps s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE OR REPLACE FUNCTION _skein_find_settings(queue_name TEXT)
RETURNS SETOF skein_queue_settings LANGUAGE sql STABLE AS $$
    SELECT * FROM skein_queue_settings s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE OR REPLACE FUNCTION _skein_find_settings_tid(queue_name TEXT)
RETURNS SETOF TID LANGUAGE sql STABLE AS $$
    SELECT s.ctid FROM skein_queue_settings s
    WHERE s.queue BETWEEN queue_name AND queue_name ORDER BY s.queue DESC LIMIT 1
$$;

CREATE OR REPLACE FUNCTION _skein_find_key_settings(queue_name TEXT, key_name TEXT)
RETURNS SETOF skein_key_settings LANGUAGE sql STABLE AS $$
    SELECT * FROM skein_key_settings s
    WHERE s.queue = queue_name AND s.key BETWEEN key_name AND key_name ORDER BY s.key DESC LIMIT 1
$$;

CREATE OR REPLACE FUNCTION _skein_find_unique_key(queue_name TEXT, key_name TEXT)
RETURNS TABLE (tid TID, id BIGINT) LANGUAGE sql STABLE AS $$
    SELECT k.ctid, k.id FROM skein_job_keys k
    WHERE k.queue = queue_name AND k.key BETWEEN key_name AND key_name ORDER BY k.key DESC LIMIT 1
$$;

-- The settings of several queues. The scan can stop early only in the usual call, whose queues are
-- all the same.
CREATE OR REPLACE FUNCTION _skein_find_all_settings(queues TEXT[])
RETURNS SETOF skein_queue_settings LANGUAGE sql STABLE AS $$
    SELECT * FROM skein_queue_settings s WHERE s.queue = ANY (queues)
    ORDER BY s.queue DESC LIMIT CASE WHEN queues[1] = ALL (queues) THEN 1 END
$$;
