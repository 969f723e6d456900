-- Dead letters are the rows of `skein_jobs` in the state dead. `skein_finish` and `skein_sweep`
-- make them of jobs; the functions here make them of messages, redrive them and remove them.

-- Stores a message of a transport that has failed for good as a dead letter of a queue.
CREATE OR REPLACE FUNCTION skein_dead_letter_message(now BIGINT, queue_name TEXT, payload TEXT,
    headers TEXT, attempts BIGINT, error TEXT)
RETURNS VOID LANGUAGE sql AS $$
    SELECT skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts,
        created_at, headers, ended_at, last_error)
    VALUES (queue_name, skein_dead(), payload, 0, now, attempts, skein_default_max_attempts(), now,
        headers, now, error);
$$;

-- Replaces a dead letter with a new job. Both results are NULL if there is no such dead letter.
CREATE OR REPLACE FUNCTION skein_redrive(clock DOUBLE PRECISION, queue_name TEXT, dead_id BIGINT,
    OUT new_id BIGINT, OUT new_headers TEXT)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    now CONSTANT BIGINT := skein_now(clock);
    job skein_jobs;
    holder_id BIGINT;
BEGIN
    PERFORM skein_need_new_numbers();
    DELETE FROM skein_jobs j
    WHERE j.id = dead_id AND (j.queue = queue_name AND j.state = skein_dead()) IS TRUE
    RETURNING * INTO job;
    IF NOT FOUND THEN
        RETURN;
    END IF;
    PERFORM skein_record_ends(ARRAY[dead_id], ARRAY[job.ended_at]);
    IF job.attempts > 0 AND job.last_error <> 'expired' THEN
        job.errors := skein_add_error(job.errors, job.attempts, job.ended_at, job.last_error);
    END IF;
    IF job.unique_key IS NOT NULL THEN -- the new job gets the key only if no other job has it
        holder_id := skein_key_holder(queue_name, job.unique_key, now);
        IF holder_id <> dead_id THEN
            job.unique_key := NULL;
        END IF;
    END IF;

    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts, created_at,
        headers, errors, checkpoint, unique_key, is_unique_running, limit_key)
    VALUES (queue_name, CASE WHEN job.limit_key IS NULL THEN skein_pending() ELSE skein_held() END,
        job.payload, job.priority, now, greatest(job.max_attempts, 1), now, job.headers, job.errors,
        job.checkpoint, job.unique_key, job.is_unique_running, job.limit_key)
    RETURNING id INTO new_id;
    IF current_setting('skein.commits_at_once', true) IS DISTINCT FROM 'on' THEN
        PERFORM skein_lock_new_jobs(ARRAY[new_id]);
    END IF;
    PERFORM skein_lower_watermark('queue ' || queue_name,
        skein_rest_of_priority(job.priority, now, new_id));

    IF job.unique_key IS NOT NULL THEN -- the period of the dead letter goes on
        PERFORM skein_pass_key(queue_name, k.key, new_id, CASE WHEN k.id = dead_id THEN k.ends_at END, now)
        FROM skein_job_keys k WHERE k.queue = queue_name AND k.key = job.unique_key;
    END IF;
    IF job.limit_key IS NOT NULL THEN
        PERFORM skein_assign_slots(ARRAY[queue_name], ARRAY[job.limit_key], ARRAY[new_id]);
    END IF;
    PERFORM skein_wake('queue ' || queue_name);
    new_headers := job.headers;
END $$;

-- Removes those of the jobs that are dead, and returns how many they were.
CREATE OR REPLACE FUNCTION skein_remove_dead_letters(ids BIGINT[]) RETURNS BIGINT
LANGUAGE plpgsql AS $$
DECLARE
    removed_ids BIGINT[];
    death_times BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = skein_dead()) IS TRUE
        RETURNING j.id, j.ended_at
    )
    SELECT array_agg(r.id), array_agg(r.ended_at) INTO removed_ids, death_times FROM removed r;
    IF removed_ids IS NOT NULL THEN
        PERFORM skein_record_ends(removed_ids, death_times);
    END IF;
    RETURN coalesce(cardinality(removed_ids), 0);
END $$;
