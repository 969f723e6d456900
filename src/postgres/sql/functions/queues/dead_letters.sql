-- Dead letters are the rows of `skein_jobs` in the state dead. `_skein_finish` and
-- `_skein_sweep_slice` make them of jobs; the functions here make them of messages, redrive them
-- and remove them.

-- Stores a message of a transport that has failed for good as a dead letter of a queue.
-- The dead letter also stores the message as it was, to publish it again.
CREATE OR REPLACE FUNCTION _skein_shelve_message(now BIGINT, queue_name TEXT, payload TEXT,
    headers TEXT, attempts BIGINT, error TEXT, transport TEXT, group_id TEXT, group_priority BIGINT,
    routing_key TEXT, message_payload TEXT, message_headers TEXT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    letter_id BIGINT;
BEGIN
    PERFORM _skein_need_new_numbers();
    INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts,
        created_at, headers, ended_at, last_error, origin_transport, origin_group, origin_priority,
        origin_routing_key, origin_payload, origin_headers)
    VALUES (queue_name, _skein_dead(), payload, 0, now, attempts, _skein_default_max_attempts(),
        now, headers, now, error, transport, group_id, least(greatest(group_priority, 0), 4),
        routing_key, nullif(message_payload, payload), message_headers)
    RETURNING id INTO letter_id;
    PERFORM _skein_count_jobs(c.queue, ARRAY[letter_id]) FROM skein_capacities c
    WHERE c.queue = queue_name;
    PERFORM _skein_enqueue_notices(ARRAY[queue_name], ARRAY[letter_id], now);
    PERFORM _skein_drop_dead_letters(ARRAY[queue_name], 1);
END $$;

-- Appends the message behind a removed dead letter to its group.
CREATE OR REPLACE FUNCTION _skein_publish_again(letter skein_jobs, clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_record_ends(ARRAY[letter.id], ARRAY[letter.ended_at]);
    EXECUTE format('SELECT FROM %I($1, $2, $3, $4, $5, $6, $7)',
        '_skein_' || letter.origin_transport || '_publish')
    USING clock, ARRAY[letter.origin_group], ARRAY[coalesce(letter.origin_payload, letter.payload)],
        ARRAY[letter.origin_priority], ARRAY[letter.origin_routing_key], ARRAY[false],
        ARRAY[letter.origin_headers];
END $$;

-- Inserts the job of a removed dead letter again, with its id. `attempts` is part of the job's
-- fences and stays, so all earlier attempts become uncounted.
CREATE OR REPLACE FUNCTION _skein_revive(job skein_jobs, now BIGINT) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    IF job.attempts > job.uncounted AND job.last_error <> 'expired' THEN
        job.errors := _skein_add_error(job.errors, job.attempts - job.uncounted, job.ended_at,
            job.last_error);
    END IF;
    IF job.unique_key IS NOT NULL THEN
        IF _skein_key_holder(job.queue, job.unique_key, now) <> job.id THEN
            job.unique_key := NULL;
        ELSE -- the job's own period goes on
            PERFORM _skein_give_key(job.queue, k.key, job.id,
                CASE WHEN k.id = job.id THEN k.ends_at END, now)
            FROM skein_job_keys k WHERE k.queue = job.queue AND k.key = job.unique_key;
        END IF;
    END IF;

    INSERT INTO skein_jobs (id, queue, state, payload, priority, run_at, attempts, uncounted,
        max_attempts, created_at, headers, errors, checkpoint, unique_key, is_unique_running,
        limit_key, is_in_workflow, has_begun, is_notice)
    VALUES (job.id, job.queue, CASE WHEN job.limit_key IS NULL THEN _skein_pending()
        ELSE _skein_held() END,
        job.payload, job.priority, now, job.attempts, job.attempts,
        _skein_add(job.attempts, greatest(job.max_attempts - job.uncounted, 1)), job.created_at,
        job.headers, job.errors, job.checkpoint, job.unique_key, job.is_unique_running,
        job.limit_key, job.is_in_workflow, job.has_begun, job.is_notice);
    IF job.is_in_workflow THEN
        PERFORM _skein_reopen_workflow(job.id);
    END IF;
    PERFORM _skein_lower_watermark('queue ' || job.queue,
        _skein_rest_of_priority(job.priority, now, job.id));
    IF job.limit_key IS NOT NULL THEN
        PERFORM _skein_assign_slots(ARRAY[job.queue], ARRAY[job.limit_key], ARRAY[job.id],
            instant => now);
    END IF;
    PERFORM _skein_wake('queue ' || job.queue);
END $$;

-- Makes a dead letter a live job again, or a message. Returns the letter's id and headers, or NULLs
-- if there is no such dead letter. A `new_payload` of NULL keeps the payload.
--
-- The letter stays if a live job holds its unique key while it runs. That job is the `rival_id`.
CREATE OR REPLACE FUNCTION _skein_redrive(clock DOUBLE PRECISION, queue_name TEXT, dead_id BIGINT,
    new_payload TEXT, OUT new_id BIGINT, OUT new_headers TEXT, OUT rival_id BIGINT)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    letter skein_jobs;
BEGIN
    PERFORM _skein_need_new_numbers();
    SELECT * INTO letter FROM skein_jobs j
    WHERE j.id = dead_id AND (j.queue = queue_name AND j.state = _skein_dead()) IS TRUE FOR UPDATE;
    IF NOT FOUND THEN
        RETURN;
    ELSIF letter.unique_key IS NOT NULL THEN
        rival_id := _skein_key_holder(queue_name, letter.unique_key, _skein_now(clock));
        IF _skein_keeps_key_running(queue_name, letter.unique_key, rival_id) THEN
            RETURN;
        END IF;
        rival_id := NULL;
    END IF;
    DELETE FROM skein_jobs j WHERE j.id = dead_id;
    IF new_payload IS NOT NULL THEN
        IF _skein_restarts(letter, new_payload, false) THEN
            letter.checkpoint := NULL;
        END IF;
        letter.payload := new_payload;
        letter.origin_payload := NULL;
    END IF;
    IF letter.origin_transport IS NOT NULL THEN
        PERFORM _skein_publish_again(letter, clock);
    ELSE
        PERFORM _skein_revive(letter, _skein_now(clock));
    END IF;
    -- The job would be the oldest and be dropped at once, so a full queue refuses it under every
    -- policy.
    PERFORM _skein_enforce_capacity(c, ARRAY[dead_id], _skein_instant(clock), may_drop => false)
    FROM skein_capacities c WHERE c.queue = queue_name;
    new_id := letter.id;
    new_headers := letter.headers;
END $$;

-- Removes those of the jobs that are dead, and returns how many they were.
CREATE OR REPLACE FUNCTION _skein_remove_dead_letters(ids BIGINT[]) RETURNS BIGINT
LANGUAGE plpgsql AS $$
DECLARE
    removed_ids BIGINT[];
    death_times BIGINT[];
    queues TEXT[];
    workflow_ids BIGINT[];
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = _skein_dead()) IS TRUE
        RETURNING j.id, j.queue, j.ended_at, j.is_in_workflow
    )
    SELECT array_agg(r.id), array_agg(r.queue), array_agg(r.ended_at),
        array_agg(r.id) FILTER (WHERE r.is_in_workflow)
    INTO removed_ids, queues, death_times, workflow_ids FROM removed r;
    IF workflow_ids IS NOT NULL THEN
        PERFORM _skein_forget_workflows(workflow_ids);
    END IF;
    IF removed_ids IS NOT NULL THEN
        PERFORM _skein_record_ends(removed_ids, death_times);
        PERFORM _skein_count_jobs(c.queue, removed_ids) FROM skein_capacities c
        WHERE c.queue = ANY (queues);
    END IF;
    RETURN coalesce(cardinality(removed_ids), 0);
END $$;
