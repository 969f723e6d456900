-- The upgrade from skein 0.4. It runs after upgrade/checks.sql has locked all tables.
--
-- The files in tables/ and functions/ run afterwards, and create every table, index and function
-- that is missing. So this file has only what they cannot do: it changes existing tables, and drops
-- what is obsolete. No statement has an effect on a schema that is empty or current.

-- ---- Tables -------------------------------------------------------------------------------------

DO $$
DECLARE
    outdated CONSTANT TEXT[] := ARRAY(SELECT name FROM skein_parts WHERE version < 100);
BEGIN
    IF 'common' = ANY (outdated) THEN
        DROP TABLE IF EXISTS skein_long_names;
        ALTER TABLE skein_watermarks ADD previous_generation BIGINT NOT NULL DEFAULT 0;
    END IF;
    IF 'queues' = ANY (outdated) THEN
        ALTER TABLE skein_job_limits RENAME most TO slot_count;
        -- PostgreSQL 18 names the constraint after its column, but would keep the old name.
        ALTER TABLE skein_job_limits ALTER slot_count DROP NOT NULL, ALTER slot_count SET NOT NULL;
        ALTER TABLE skein_queue_settings ADD keep_finished BIGINT;
        ALTER TABLE skein_job_keys ADD first_id BIGINT NOT NULL DEFAULT 0;
        DROP INDEX skein_key_settings_paced;
        ALTER TABLE skein_key_settings ADD empty_second BIGINT GENERATED ALWAYS AS (
            (arrival - burst * least((per - 1) / permits + 1, 4611686018427387903 / burst
                + (burst > 4611686018427387903)::int)) / 1000000) STORED;
        -- The inventory of 0.4 checks the schema's version only if it does not find this index.
        ALTER INDEX skein_jobs_held RENAME TO skein_jobs_held_by_id;

        ALTER TABLE skein_jobs ADD has_begun BOOLEAN NOT NULL DEFAULT false,
            ADD checkpoint_step BIGINT, ADD grace_end BIGINT, ADD lapsed_before_grace BOOLEAN,
            ADD true_start BIGINT, ADD claimed_in BIGINT NOT NULL DEFAULT 0;
        DROP INDEX skein_jobs_ready, skein_jobs_limited; -- their order has changed
        ALTER TABLE skein_bounded_jobs ALTER rank DROP NOT NULL;
        ALTER TABLE skein_steps ADD error TEXT, ADD refused_value TEXT;
        ALTER TABLE skein_dependency_ends ADD result TEXT;
        ALTER TABLE skein_sweeps ADD horizon BIGINT NOT NULL DEFAULT 0, ADD keys_due_at BIGINT;
        ALTER TABLE skein_review_requests ADD transaction_id BIGINT NOT NULL DEFAULT txid_current();
        ALTER TABLE skein_signal_deliveries
            ADD transaction_id BIGINT NOT NULL DEFAULT txid_current();
        ALTER TABLE skein_usage ADD transaction_id BIGINT NOT NULL DEFAULT txid_current(),
            ADD horizon BIGINT NOT NULL DEFAULT 0,
            ADD first_job BIGINT[] DEFAULT '{-9223372036854775808,0}',
            ADD first_letter BIGINT[] DEFAULT '{-9223372036854775808,0}', ADD dropped_at BIGINT;
        DROP INDEX skein_review_requests_by_queue, skein_slot_requests_for_claims,
            skein_usage_by_queue; -- they get a second column
        CREATE TABLE skein_children (
            id BIGINT PRIMARY KEY,
            parent_id BIGINT NOT NULL,
            root_id BIGINT NOT NULL
        ) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);
        CREATE TABLE skein_forgotten_jobs (
            block BIGINT PRIMARY KEY,
            bits BIGINT NOT NULL
        ) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);
        -- Of the ends that it has pruned, 0.4 keeps only the highest id.
        INSERT INTO skein_forgotten_jobs
        SELECT id >> 6, ~(-2::bigint << (id & 63)::int) FROM skein_job_ends
        WHERE number <= (SELECT max(number) - 10000 FROM skein_job_ends) ORDER BY id DESC LIMIT 1;
    END IF;
    IF 'schedules' = ANY (outdated) THEN
        ALTER TABLE skein_schedules RENAME most TO slot_count;
        ALTER TABLE skein_schedules ADD provisional_at BIGINT, ADD true_next_at BIGINT;
    END IF;
    IF 'rate limits' = ANY (outdated) THEN
        DROP INDEX skein_paced_limits_by_time;
        ALTER TABLE skein_paced_limits
            ADD arrival_minute BIGINT GENERATED ALWAYS AS (arrival / 60000000) STORED;
    END IF;
    IF 'locks' = ANY (outdated) THEN
        ALTER TABLE skein_locks ADD grace_end BIGINT, ADD lapsed_before_grace BOOLEAN;
    END IF;
END $$;

-- ---- Workflows that are under way ---------------------------------------------------------------

-- The constants still have their names of 0.4 here.
DO $$
DECLARE
    begun_ids BIGINT[];
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 100) THEN
        RETURN;
    END IF;
    begun_ids := ARRAY(SELECT DISTINCT job_id FROM skein_steps);
    -- A suspended job has not failed since its last step. A job in a waiting list needs no permit.
    UPDATE skein_jobs j SET has_begun = true, expires_at = NULL,
        state = CASE WHEN j.state = skein_waiting() AND j.hold_reason = 'rate_limit'
            THEN skein_scheduled() ELSE j.state END
    WHERE j.id = ANY (begun_ids);
    UPDATE skein_jobs j SET lapses = 0, uncounted = j.attempts,
        max_attempts = skein_add(j.max_attempts, j.attempts - j.uncounted)
    WHERE j.id = ANY (begun_ids) AND j.state < skein_finished() AND j.uncounted < j.attempts
        AND j.attempts = (SELECT max(s.suspended_attempt) FROM skein_steps s WHERE s.job_id = j.id);
    UPDATE skein_bounded_jobs b SET rank = NULL WHERE b.id = ANY (begun_ids) AND NOT b.is_dead;

    -- The jobs have moved below the low watermarks of their queues and keys.
    DELETE FROM skein_watermarks m WHERE m.list = ANY (ARRAY(
        SELECT DISTINCT 'queue ' || j.queue FROM skein_jobs j WHERE j.id = ANY (begun_ids)));
    WITH lowered AS (
        UPDATE skein_job_limits l SET first = DEFAULT WHERE l.ctid = ANY (ARRAY(
            SELECT (SELECT own.ctid FROM skein_job_limits own
                WHERE own.queue = j.queue AND own.key = j.limit_key)
            FROM skein_jobs j WHERE j.id = ANY (begun_ids) AND j.limit_key IS NOT NULL))
        RETURNING l.queue, l.key
    )
    INSERT INTO skein_slot_requests (queue, key, is_for_claims)
    SELECT queue, key, true FROM lowered;

    UPDATE skein_dependency_ends e
    SET result = (SELECT r.result FROM skein_job_results r WHERE r.id = e.dependency_id)
    WHERE e.outcome = skein_outcome_finished();

    -- Of the jobs that share a child through its unique key, the first one counts as its parent.
    INSERT INTO skein_children (id, parent_id, root_id)
    WITH RECURSIVE ancestors (id, parent_id, ancestor_id) AS (
        SELECT d.dependency_id, min(d.job_id), min(d.job_id) FROM skein_dependencies d
        WHERE d.is_child AND d.job_id < d.dependency_id
            AND (SELECT j.state FROM skein_jobs j WHERE j.id = d.dependency_id) <> skein_finished()
        GROUP BY d.dependency_id
        UNION ALL
        SELECT a.id, a.parent_id, (SELECT min(d.job_id + 0) FROM skein_dependencies d
            WHERE d.dependency_id + 0 = a.ancestor_id AND d.is_child AND d.job_id < d.dependency_id)
        FROM ancestors a WHERE a.ancestor_id IS NOT NULL
    )
    SELECT id, parent_id, min(ancestor_id) FROM ancestors GROUP BY id, parent_id;
END $$;

-- ---- Functions ----------------------------------------------------------------------------------

-- The functions are listed by name, without "skein_", because users may have functions of their
-- own with that prefix. "harel_" stands for each transport.
DO $$
DECLARE
    -- These are gone, or have other parameters or results, which CREATE OR REPLACE cannot change.
    dropped CONSTANT TEXT[] := '{
        abbreviate, ack, add_usage, admit_jobs, await_jobs, cancel, change, change_request,
        change_setting, checked_headers, checked_json, choose_drops, claim, claim_batch,
        claim_from_each, claim_jobs, claims_lock, configure, configure_key, configure_queue,
        copy_grants, count_drops, dead_letter_message, deliver_signals, drop_old_marks,
        enforce_capacity, enqueue, enqueue_checked, enqueue_plain, extend, fail, find_watermark,
        finish, finish_one, finish_with_lists, fire_schedules, first_jobs, first_pending,
        first_unknown_job, forget_keys, harel_finish, harel_publish, harel_publish_at,
        harel_renew_lapsed, harel_stored_groups, has_more_slot_requests, heartbeat,
        is_ready_for_claims, job_scans, jobs_of_key, keys_lock, lapsed_jobs, lock_claims,
        lock_first_jobs, lock_free_usage, lock_key_permit, lock_limit, max_prefetched_bytes,
        name_columns, needs_admission, pause_of_claim, pause_until_release, prepare_admission,
        prepare_slots, queue_allowance, recall_change, record_passed_jobs, redrive, release,
        remember_change, renew_lapsed_jobs, repeat_change, retry, retry_for_suspects, save_step,
        serve_slot_requests, serve_waits, settings, slots_by_settings, snooze, stored_name,
        sweep, take_permits, vacuum_early}';
    -- These get the prefix of internal functions. They keep their owner, their privileges, and the
    -- indexes and triggers that depend on them.
    renamed CONSTANT TEXT[] := '{
        acquire_lock, add, add_dependencies, add_error, add_to_all_queues, announce_ends,
        announce_progress, apply_heartbeats, apply_key_concurrency, array_option, arrival_after,
        assign_paced_slots, assign_slots, blocked_level, bucket, can_defer, checked_name,
        checked_number, checked_options, checked_payload, checked_prefix, checked_seconds,
        choice_option, class_count, commit_lock, commits_at_once, count_backlog,
        count_earlier_jobs, count_jobs, countable_jobs, cover_new_jobs, cron_fields, cron_first,
        cron_first_of_day, cron_has, cron_part, dead, dead_letter_all_expired, dead_letter_expired,
        default_max_attempts, dependency_error, draw_turns, drop_dead_letters,
        due_time, earliest_true_time, empty_at, end_of, end_reservation, end_signal_waits,
        ends_in_rows, enqueue_batch, enqueue_if_room, enqueue_keyed, enqueue_scheduled,
        enter_consumer, escape_rounds, escaped, exact_now, find_end, finish_message, finished,
        first_request, first_state, first_true_time, flag_option, forget_extensions,
        forget_keys_in_commit, forget_workflows, full_sweep_interval, give_key, grant_new_objects,
        grant_slots, grant_stand_in, group_free, group_in_flight, group_parked, guard_parts,
        harel_choose, harel_choose_by_message, harel_claim, harel_extend, harel_follow_clock,
        harel_has_message, harel_has_removed, harel_is_suspect, harel_lower_mark, harel_note_time,
        harel_places, harel_raise_watermark, harel_remove_empty, harel_rest_of_level, harel_starts,
        harel_take_turn, has_open_writer, has_timed_jobs, held, hold_displaced, hold_for_jobs,
        hold_new_jobs, hold_overtaken, instant, is_extended, is_held_for_jobs, is_in_period,
        is_kept, is_leased, is_lock_taken, is_own_role, is_passed_over, is_still_leased, is_suspect,
        is_time_to_raise, job_fence, job_options, job_position, jobs_of_list,
        jobs_per_watermark_step, kept_ends, kept_errors, key_has_room, key_holder, key_lifetime,
        key_outlasts_claim, key_places, last_old_drop, last_older_event, lease_end, lease_option,
        limit_wait, live_dependency, lock_among_expired, lock_candidate, lock_for_step, lock_keys,
        lock_new_jobs, lock_unclaimed_job, lock_watermark, locked_pause, lower_job_watermark,
        lower_watermark, mark_escapes, max_bigint, max_clock_skew, max_doublings, max_error_length,
        max_page_bytes, max_ranges, may_be_uncommitted, may_create_row, may_drop_excess,
        merge_history, merge_slot_requests, microsecond, min_bigint, min_reservation, must_wait,
        name_option, need_new_numbers, new_dependencies, new_job_lock, new_schedule,
        new_turn_offset, next_change, next_key_wake, note_next_claim, note_removed_events,
        note_removed_notifications, notify_waiters, now, number_option, open_list, option,
        outcome_cancelled, outcome_dead, outcome_dropped, outcome_finished, outcome_gone,
        outcome_unknown, own_growth, paced_slots, parsed_json, pass_key, pass_on_ends, pending,
        pending_ranges, period_of, place, place_in_list, poll_interval, poll_wait, prefix_option,
        processing, promote_between_sweeps, promote_due, prune_events, prune_finished,
        prune_rate_limits, prune_wakes, publish_again, publish_events, publish_notifications,
        raise_job_watermark, raise_key_watermark, raise_sequences, raise_watermark, ranges_to_scan,
        rate_options, read_cron, read_watermark, ready_position, recipients, record_drops,
        record_ends, record_extension, record_history, record_wake, refuse, refuse_moved,
        refuse_together, release_jobs, remove_dead_letters, remove_expired_signals, renew_locks,
        reopen_workflow, repair_job_watermarks, replacing_schedule, report_worker,
        reported_counters, reported_kinds, reported_name, requested_ranges, requests_for,
        require_read_committed, require_visible_end, require_with, required, required_name,
        reserve_slots, rest_of_priority, restart_delays, restart_future_leases, restart_lifetimes,
        restart_workflow, resume_jobs, review_jobs, revive, roll_up_history, save_offsets,
        save_results, scheduled, schema_channel, seconds_option, send_signal, serve_all_reviews,
        serve_in_claim, serve_list, serve_lists, serve_reviews, serve_slot_request_in_commit,
        set_asleep, set_capacity, shelve_message, shown_dead, shown_finished, shown_pending,
        shown_processing, shown_scheduled, shows_lease, signal_for, slice_size, speed_up_lists,
        steps_awaiting, storable_error, store_schedule, stored_headers, submit_slot_requests,
        suspend, sweep_again_if_expired, sweep_heartbeats, sweep_size, sweep_slice, take_history,
        take_in_window, take_paced, take_slot_requests, to_microseconds, to_seconds, top_class,
        try_history_lock, try_write_heartbeat, ttl_option, turn_lag, turn_pending, turn_processing,
        turn_scheduled, unescaped, unfinished_pause, update_watch, usage_of, visibility_of, waiting,
        wake, wake_channel, wake_paced_keys, wake_queues, wake_sleepers, watch_jobs, watch_wakes,
        watches, whole_number, write_heartbeat, write_watermark}';
    old RECORD;
    dependents TEXT;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 100) THEN
        RETURN;
    END IF;
    FOR old IN
        -- The subquery keeps a plan from computing all names again for each function.
        SELECT p.oid::regprocedure AS signature, p.proname, names.is_dropped
        FROM (SELECT bool_or(listed = ANY (dropped)) AS is_dropped,
                ('skein_' || replace(listed, 'harel_',
                    coalesce(substring(part.name FROM '^transport (.+)'), 'harel_')))::name AS name
            FROM unnest(dropped || renamed) AS listed, skein_parts part GROUP BY 2) AS names
        JOIN pg_proc p ON p.proname = names.name
            AND p.pronamespace = quote_ident(current_schema())::regnamespace
    LOOP
        IF old.is_dropped THEN
            EXECUTE format('DROP FUNCTION %s', old.signature);
        ELSE
            EXECUTE format('ALTER FUNCTION %s RENAME TO %I', old.signature, '_' || old.proname);
        END IF;
    END LOOP;
EXCEPTION WHEN dependent_objects_still_exist THEN
    GET STACKED DIAGNOSTICS dependents = PG_EXCEPTION_DETAIL;
    RAISE dependent_objects_still_exist USING MESSAGE = 'cannot upgrade, because ' || dependents,
        HINT = 'Drop your object, upgrade, and then create it again.';
END $$;
