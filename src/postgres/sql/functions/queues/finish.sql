-- Records what workers do with the jobs that they have leased.

-- Appends the error of a failed attempt to a job's list, and drops the oldest if the list is full.
-- In a database with the encoding SQL_ASCII, `left` counts bytes and may cut through a character.
CREATE OR REPLACE FUNCTION _skein_add_error(errors JSONB, attempt BIGINT, failed_at BIGINT,
    reason TEXT)
RETURNS JSONB LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN jsonb_array_length(errors) >= _skein_kept_errors() THEN errors - 0
            ELSE errors END
        || jsonb_build_object('attempt', attempt, 'at', failed_at, 'text', CASE
            WHEN getdatabaseencoding() = 'SQL_ASCII' AND length(reason) > _skein_max_error_length()
            THEN regexp_replace(left(reason, _skein_max_error_length()), E'[^\\x01-\\x7f]+$', '')
            ELSE left(reason, _skein_max_error_length()) END)
$$;

-- Removes finished jobs whose retention has ended, and returns how many. If the planner believes
-- that no job has ended, sorting all of them looks as cheap as the index of their retentions.
CREATE OR REPLACE FUNCTION _skein_prune_finished(now BIGINT, max_jobs BIGINT) RETURNS BIGINT
LANGUAGE plpgsql SET enable_sort = off AS $$
DECLARE
    start CONSTANT BIGINT := _skein_cleanup_start('finished jobs', now);
    next_start BIGINT;
    removed_count BIGINT;
BEGIN
    WITH removed AS (
        DELETE FROM skein_jobs WHERE id = ANY (ARRAY(
            SELECT j.id FROM skein_jobs j
            WHERE j.state = _skein_finished()
                AND j.kept_until BETWEEN greatest(start, _skein_first_true_time(now)) AND now
            ORDER BY j.kept_until LIMIT max_jobs FOR UPDATE SKIP LOCKED))
        RETURNING kept_until
    )
    SELECT count(*), coalesce(max(kept_until), now) INTO removed_count, next_start FROM removed;
    PERFORM _skein_advance_cleanup('finished jobs', now, start, next_start);
    RETURN removed_count;
END $$;

-- Writes the `accepted` actions of `_skein_finish` to their locked jobs, and returns those that
-- have made dead letters. `retentions` has, for each, the seconds for which its ack keeps the job.
CREATE OR REPLACE FUNCTION _skein_write_actions(exact_now DOUBLE PRECISION, accepted BIGINT[],
    retentions BIGINT[], ids BIGINT[], actions TEXT[], seconds BIGINT[], reasons TEXT[],
    delays DOUBLE PRECISION[], max_delays DOUBLE PRECISION[], randoms DOUBLE PRECISION[],
    progresses DOUBLE PRECISION[], progress_texts TEXT[], OUT dead_numbers BIGINT[])
LANGUAGE plpgsql AS $$
DECLARE
    now CONSTANT BIGINT := floor(exact_now);
    deleted_ids CONSTANT BIGINT[] := ARRAY(
        SELECT ids[n] FROM unnest(accepted, retentions) AS a (n, retention)
        WHERE retention IS NULL AND actions[n] = 'ack');
BEGIN
    DELETE FROM skein_jobs j WHERE j.id = ANY (deleted_ids);
    IF cardinality(deleted_ids) = cardinality(accepted) THEN
        RETURN;
    END IF;
    PERFORM _skein_apply_heartbeats(ARRAY(SELECT ids[unnest(accepted)]), _skein_max_bigint());
    WITH updated AS (
        UPDATE skein_jobs j SET
            state = CASE
                WHEN action = 'ack' THEN _skein_finished()
                WHEN action = 'fail'
                    OR action = 'retry' AND j.attempts >= j.max_attempts THEN _skein_dead()
                WHEN action = 'hold' THEN _skein_waiting()
                WHEN d.delay > 0 THEN _skein_scheduled()
                WHEN j.limit_key IS NOT NULL THEN _skein_held()
                ELSE _skein_pending() END,
            run_at = CASE WHEN action = 'snooze'
                    OR action = 'retry' AND j.attempts < j.max_attempts
                THEN due.run_at ELSE j.run_at END,
            due_at = due.due_at,
            worker = NULL, claimed_at = NULL, leased_until = NULL,
            max_attempts = CASE WHEN action IN ('release', 'snooze', 'hold')
                THEN _skein_add(j.max_attempts, 1) ELSE j.max_attempts END,
            uncounted = j.uncounted + (action IN ('release', 'snooze', 'hold'))::int,
            errors = CASE
                WHEN action = 'retry' AND reasons[n] <> '' AND j.attempts < j.max_attempts
                THEN _skein_add_error(j.errors, j.attempts - j.uncounted, now, reasons[n])
                ELSE j.errors END,
            progress = coalesce(progresses[n], j.progress),
            progress_text = CASE WHEN progresses[n] IS NULL
                THEN j.progress_text ELSE progress_texts[n] END,
            ended_at = CASE WHEN action IN ('ack', 'fail', 'retry') THEN now END,
            kept_until = _skein_add(now, retention),
            last_error = CASE action
                WHEN 'fail' THEN reasons[n]
                WHEN 'retry' THEN coalesce(nullif(reasons[n], ''), 'max attempts exceeded') END
        -- A subscript walks through an array of texts, so OFFSET has it evaluated only once.
        FROM (SELECT n, retention, actions[n] AS action
            FROM unnest(accepted, retentions) AS a (n, retention) OFFSET 0) AS request
        CROSS JOIN LATERAL (SELECT CASE
            WHEN action = 'release' THEN 0
            WHEN randoms[n] IS NULL THEN coalesce(delays[n], seconds[n])
            ELSE (1 + randoms[n]) / 2 * least(max_delays[n], delays[n] * power(2::float8, (
                SELECT least(greatest(a.attempts - a.uncounted, 1), _skein_max_doublings()) - 1
                FROM skein_jobs a WHERE a.id = ids[n]))) END AS delay OFFSET 0) AS d
        CROSS JOIN LATERAL _skein_due_time(exact_now, d.delay, NULL) AS due
        WHERE j.id = ANY (ARRAY[ids[n]]) AND (action <> 'ack' OR retention IS NOT NULL)
        RETURNING n, j.state
    )
    SELECT array_agg(u.n) INTO dead_numbers FROM updated u WHERE u.state = _skein_dead();
END $$;

-- Applies one action to each job whose fence (id, worker and attempt) still holds, and returns a
-- row for each of those. If a call ends a job twice, the first action counts. The caller wakes
-- those who wait for the ends: it knows the queues, and a notice would cost more than the DELETE.
--
--   'ack'      Removes the job, or keeps it if its queue has `keep_finished`. Saves `results`.
--              `acked_queues` must name the queues of these jobs, in any order.
--   'retry'    Schedules the next attempt, or makes a dead letter after the last one.
--   'fail'     Makes a dead letter.
--   'snooze'   Schedules the job again. The attempt does not count.
--   'release'  Gives the job back. The attempt does not count.
--   'hold'     Is like 'release', but leaves the job waiting; see `_skein_finish_with_lists` and
--              `_skein_suspend`.
--   'extend'   Renews the lease for `seconds`. It never shares a call with other actions.
--
-- With `randoms`, the delay is that of `backoff::delay`, whose bound starts at `delays` and ends at
-- `max_delays`. Without it, the delay is `delays`.
CREATE OR REPLACE FUNCTION _skein_finish(clock DOUBLE PRECISION, ids BIGINT[], workers TEXT[],
    all_attempts BIGINT[], actions TEXT[], seconds BIGINT[], reasons TEXT[],
    delays DOUBLE PRECISION[], max_delays DOUBLE PRECISION[], randoms DOUBLE PRECISION[],
    acked_queues TEXT[], results TEXT[], result_ttls BIGINT[], progresses DOUBLE PRECISION[],
    progress_texts TEXT[])
RETURNS TABLE (number BIGINT, is_dead BOOLEAN, lease_end BIGINT, is_stopping BOOLEAN)
LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    accepted BIGINT[]; -- the indexes of the actions that take effect, in order
    retentions BIGINT[];
    dead_numbers BIGINT[];
    changed_ids BIGINT[];
    queues TEXT[];
    keys TEXT[];
    workflow_ids BIGINT[];
BEGIN
    IF actions[1] = 'extend' THEN
        RETURN QUERY
        SELECT f.number, false, e.lease_end, e.is_stopping
        FROM unnest(ids, workers, all_attempts, seconds, progresses, progress_texts) WITH ORDINALITY
                AS f (id, worker, attempt, length, progress, progress_text, number),
            _skein_extend_job(_skein_now(clock), f.id, f.worker, f.attempt, f.length, f.progress,
                f.progress_text) AS e
        WHERE e.lease_end IS NOT NULL;
        RETURN;
    ELSIF 'ack' = ALL (actions) AND num_nonnulls(VARIADIC results) = 0
        AND workers[1] = ALL (workers) AND all_attempts[1] = ALL (all_attempts)
    THEN
        -- The usual call: one statement checks all fences and removes the jobs. It removes none
        -- if a queue keeps its finished jobs.
        WITH removed AS (
            DELETE FROM skein_jobs j
            WHERE j.id = ANY (ids) AND j.worker = workers[1] AND j.attempts = all_attempts[1]
                AND j.state IN (_skein_pending(), _skein_processing())
                AND NOT EXISTS (SELECT FROM _skein_find_all_settings(acked_queues) AS s
                    WHERE s.keep_finished IS NOT NULL OFFSET 0)
            RETURNING j.id, j.queue, j.limit_key, j.is_in_workflow
        )
        SELECT array_agg(r.id), array_agg(r.queue), array_agg(r.limit_key),
            array_agg(r.id) FILTER (WHERE r.is_in_workflow)
        INTO changed_ids, queues, keys, workflow_ids FROM removed r;
    END IF;

    IF changed_ids IS NULL THEN
        -- Lock the jobs whose fences hold, in the order of their ids.
        WITH locked AS (
            SELECT fence.id, fence.number, job.queue, job.limit_key, job.is_in_workflow,
                CASE WHEN fence.action = 'ack' THEN (SELECT s.keep_finished
                    FROM _skein_find_settings(job.queue) AS s) END AS retention
            FROM (SELECT * FROM unnest(ids, workers, all_attempts, actions) WITH ORDINALITY
                AS f (id, worker, attempt, action, number) ORDER BY f.id) AS fence
            CROSS JOIN LATERAL (
                SELECT j.queue, j.limit_key, j.is_in_workflow FROM skein_jobs j
                WHERE j.id = fence.id AND j.worker = fence.worker AND j.attempts = fence.attempt
                    AND j.state IN (_skein_pending(), _skein_processing())
                FOR UPDATE) AS job
        )
        SELECT array_agg(l.number ORDER BY l.number), array_agg(l.queue), array_agg(l.limit_key),
            array_agg(l.id), array_agg(l.id) FILTER (WHERE l.is_in_workflow),
            array_agg(l.retention ORDER BY l.number)
        INTO accepted, queues, keys, changed_ids, workflow_ids, retentions
        FROM (SELECT *, min(a.number) OVER (PARTITION BY a.id) AS first_number FROM locked a) AS l
        WHERE l.number = l.first_number;
        IF accepted IS NULL THEN
            RETURN;
        END IF;
        PERFORM _skein_save_results(_skein_now(clock), array_agg(ids[n]), array_agg(results[n]),
            array_agg(result_ttls[n]))
        FROM unnest(accepted) AS n WHERE results[n] IS NOT NULL HAVING count(*) > 0;
        dead_numbers := _skein_write_actions(_skein_instant(clock), accepted, retentions, ids,
            actions, seconds, reasons, delays, max_delays, randoms, progresses, progress_texts);
        -- Remove up to two old finished jobs for each job of this call, so that they never pile up.
        PERFORM _skein_prune_finished(_skein_now(clock), cardinality(accepted) * 2);
        IF NOT actions <@ '{ack,fail}' THEN
            PERFORM _skein_wake_queues('queue ', queues);
            PERFORM _skein_sweep_again_if_expired(changed_ids, _skein_now(clock))
            WHERE num_nonnulls(VARIADIC keys) > 0;
        END IF;
    ELSIF cardinality(changed_ids) < cardinality(ids) THEN
        accepted := ARRAY(SELECT array_position(ids, unnest(changed_ids)) ORDER BY 1);
    END IF;
    FOR n IN 1 .. cardinality(changed_ids) LOOP
        number := coalesce(accepted[n], n);
        is_dead := (number = ANY (dead_numbers)) IS TRUE;
        RETURN NEXT;
    END LOOP;

    IF workflow_ids IS NOT NULL THEN
        PERFORM _skein_pass_on_ends(workflow_ids, _skein_outcome_finished());
    END IF;
    IF num_nonnulls(VARIADIC keys) > 0 THEN
        PERFORM _skein_assign_slots(queues, keys, changed_ids, instant => _skein_instant(clock));
    END IF;
    PERFORM _skein_count_ends(queues, changed_ids);
    IF dead_numbers IS NOT NULL THEN
        PERFORM _skein_enqueue_notices(queues, ARRAY(SELECT ids[unnest(dead_numbers)]),
            _skein_now(clock));
    END IF;
    IF actions && '{retry,fail}' THEN
        PERFORM _skein_drop_dead_letters(queues, cardinality(accepted));
    END IF;
END $$;
