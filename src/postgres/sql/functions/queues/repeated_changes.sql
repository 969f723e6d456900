-- Lets one transaction change the job of a unique key many times, as a row trigger does.
--
-- Each change leaves a version of the row, which the server keeps until the transaction ends. A search
-- through an index visits all of them, so the total cost would be quadratic. The transaction therefore
-- remembers where the latest version is. Any other change of the job moves it, and so ends the shortcut.

-- The setting that remembers it. Keys share 256 of them, since a session never frees one.
CREATE OR REPLACE FUNCTION skein_change_setting(queue_name TEXT, key_name TEXT) RETURNS TEXT
LANGUAGE sql IMMUTABLE AS $$
    SELECT 'skein.changed_job_' || (hashtext(queue_name || ' ' || key_name) & 255)::text
$$;

-- Keys and jobs expire in whole seconds. So within one, the same request finds the same job in the same state.
CREATE OR REPLACE FUNCTION skein_change_request(now BIGINT, queue_name TEXT, key_name TEXT, on_conflict TEXT)
RETURNS TEXT LANGUAGE sql STABLE AS $$
    SELECT ROW('skein_jobs'::regclass::oid, now, queue_name, key_name, on_conflict)::text
$$;

CREATE OR REPLACE FUNCTION skein_remember_change(now BIGINT, queue_name TEXT, key_name TEXT,
    on_conflict TEXT, job_id BIGINT, place TID)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config(skein_change_setting(queue_name, key_name),
        ARRAY[skein_change_request(now, queue_name, key_name, on_conflict), job_id::text, place::text]::text, true);
END $$;

-- Returns NULLs unless this transaction has served the same request before, and so has locked the key and the job.
CREATE OR REPLACE FUNCTION skein_recall_change(now BIGINT, queue_name TEXT, key_name TEXT,
    on_conflict TEXT, OUT job_id BIGINT, OUT place TID)
LANGUAGE plpgsql AS $$
DECLARE
    remembered CONSTANT TEXT[] := nullif(current_setting(skein_change_setting(queue_name, key_name), true), '');
BEGIN
    IF remembered[1] = skein_change_request(now, queue_name, key_name, on_conflict) THEN
        SELECT j.id, j.ctid INTO job_id, place FROM skein_jobs j
        WHERE j.ctid = remembered[3]::tid AND (j.id = remembered[2]::bigint AND NOT j.is_in_workflow
            AND (j.expires_at IS NULL OR j.expires_at > now) AND NOT skein_is_passed_over(j.id, now)) IS TRUE;
    END IF;
END $$;

-- Does what `skein_change` and `skein_enqueue_keyed` would do to a recalled job, and returns its new place.
-- Its state, attempts, slot and wakes are those of the first change. Returns NULL, and changes nothing, if
-- there is more to do: the job moves to another second, loses its progress, or counts against a capacity.
CREATE OR REPLACE FUNCTION skein_repeat_change(INOUT place TID, on_conflict TEXT, new_payload TEXT,
    new_run_at BIGINT, new_due_at BIGINT, new_delayed_at BIGINT, new_max_attempts BIGINT,
    new_expires_at BIGINT, new_headers TEXT)
LANGUAGE plpgsql AS $$
DECLARE
    replaces CONSTANT BOOLEAN := on_conflict LIKE 'replace%';
    moves CONSTANT BOOLEAN := on_conflict LIKE '%move%';
BEGIN
    UPDATE skein_jobs j SET
        payload = CASE WHEN replaces THEN new_payload ELSE j.payload END,
        headers = CASE WHEN replaces THEN new_headers ELSE j.headers END,
        max_attempts = CASE WHEN replaces THEN skein_add(j.attempts, new_max_attempts) ELSE j.max_attempts END,
        due_at = CASE WHEN moves THEN new_due_at ELSE j.due_at END,
        delayed_at = CASE WHEN moves THEN new_delayed_at ELSE j.delayed_at END,
        expires_at = new_expires_at
    WHERE j.ctid = place AND (NOT moves OR j.run_at = new_run_at) IS TRUE
        AND (NOT replaces OR num_nonnulls(j.checkpoint, j.progress, j.progress_text) = 0 OR j.payload = new_payload)
        AND NOT EXISTS (SELECT FROM skein_capacities c WHERE c.queue = j.queue OFFSET 0)
    RETURNING j.ctid INTO place;
END $$;
