-- Converts the modules of 0.4. A schema that comes from an earlier release lacks some tables.

-- ---- Tables -------------------------------------------------------------------------------------

DO $$
DECLARE
    outdated CONSTANT TEXT[] := ARRAY(SELECT name FROM skein_parts WHERE version < 100);
BEGIN
    IF 'common' = ANY (outdated) THEN
        DROP TABLE IF EXISTS skein_long_names;
        ALTER TABLE IF EXISTS skein_watermarks ADD previous_generation BIGINT NOT NULL DEFAULT 0;
    END IF;
    IF 'schedules' = ANY (outdated) THEN
        ALTER TABLE skein_schedules RENAME most TO slot_count;
    END IF;
    IF 'rate limits' = ANY (outdated) THEN
        -- 0.3 kept the turns of throttled jobs among the limits.
        DELETE FROM skein_paced_limits WHERE key LIKE 'permit 0/%';
        DROP INDEX IF EXISTS skein_paced_limits_by_time;
        ALTER TABLE skein_paced_limits
            ADD arrival_minute BIGINT GENERATED ALWAYS AS (arrival / 60000000) STORED;
    END IF;
    IF 'locks' = ANY (outdated) THEN
        ALTER TABLE skein_locks ADD grace_end BIGINT, ADD lapsed_before_grace BOOLEAN;
    END IF;
END $$;

DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version < 100) THEN
        RETURN;
    END IF;
    ALTER TABLE skein_job_limits RENAME most TO slot_count;
    -- PostgreSQL 18 names the constraint after its column, but would keep the old name.
    ALTER TABLE skein_job_limits ALTER slot_count DROP NOT NULL, ALTER slot_count SET NOT NULL;
    ALTER TABLE IF EXISTS skein_queue_settings ADD keep_finished BIGINT;
    ALTER TABLE skein_job_keys ADD first_id BIGINT NOT NULL DEFAULT 0;
    ALTER INDEX IF EXISTS skein_jobs_held RENAME TO skein_jobs_held_by_id;
    ALTER TABLE skein_jobs ADD has_begun BOOLEAN NOT NULL DEFAULT false, ADD grace_end BIGINT,
        ADD lapsed_before_grace BOOLEAN, ADD claimed_in BIGINT NOT NULL DEFAULT 0;
    ALTER TABLE IF EXISTS skein_bounded_jobs ALTER rank DROP NOT NULL;
    ALTER TABLE IF EXISTS skein_steps ADD error TEXT, ADD refused_value TEXT;
    ALTER TABLE IF EXISTS skein_dependency_ends ADD result TEXT;
    ALTER TABLE skein_sweeps ADD horizon BIGINT NOT NULL DEFAULT 0, ADD keys_due_at BIGINT;
    ALTER TABLE IF EXISTS skein_review_requests
        ADD transaction_id BIGINT NOT NULL DEFAULT txid_current();
    ALTER TABLE IF EXISTS skein_signal_deliveries
        ADD transaction_id BIGINT NOT NULL DEFAULT txid_current();
    ALTER TABLE IF EXISTS skein_usage ADD transaction_id BIGINT NOT NULL DEFAULT txid_current(),
        ADD horizon BIGINT NOT NULL DEFAULT 0,
        ADD first_job BIGINT[] DEFAULT '{-9223372036854775808,0}',
        ADD first_letter BIGINT[] DEFAULT '{-9223372036854775808,0}', ADD dropped_at BIGINT;
    DROP INDEX IF EXISTS skein_review_requests_by_queue, skein_slot_requests_for_claims,
        skein_usage_by_queue; -- they get a second column
    CREATE TABLE skein_forgotten_jobs (
        block BIGINT PRIMARY KEY,
        bits BIGINT NOT NULL
    ) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);
    -- Of the ends that it has pruned, 0.4 keeps only the highest id.
    INSERT INTO skein_forgotten_jobs
    SELECT id >> 6, ~(-2::bigint << (id & 63)::int) FROM skein_job_ends
    WHERE number <= (SELECT max(number) - 10000 FROM skein_job_ends) ORDER BY id DESC LIMIT 1;
END $$;

-- ---- Workflows that are under way ---------------------------------------------------------------

DO $$
DECLARE
    begun_ids BIGINT[];
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'queues' AND version BETWEEN 13 AND 99) THEN
        RETURN;
    END IF;
    begun_ids := ARRAY(SELECT DISTINCT job_id FROM skein_steps);
    UPDATE skein_jobs j SET has_begun = true, expires_at = NULL WHERE j.id = ANY (begun_ids);
    -- A suspended job has not failed since its last step.
    UPDATE skein_jobs j SET lapses = 0, uncounted = j.attempts,
        max_attempts = skein_add(j.max_attempts, j.attempts - j.uncounted)
    WHERE j.id = ANY (begun_ids) AND j.state < skein_finished() AND j.uncounted < j.attempts
        AND j.attempts = (SELECT max(s.suspended_attempt) FROM skein_steps s WHERE s.job_id = j.id);
    UPDATE skein_bounded_jobs b SET rank = NULL WHERE b.id = ANY (begun_ids) AND NOT b.is_dead;
    UPDATE skein_dependency_ends e
    SET result = (SELECT r.result FROM skein_job_results r WHERE r.id = e.dependency_id)
    WHERE e.outcome = skein_outcome_finished();

    CREATE TABLE skein_children (
        id BIGINT PRIMARY KEY,
        parent_id BIGINT NOT NULL,
        root_id BIGINT NOT NULL
    ) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);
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

-- The functions of 0.2, 0.3 and 0.4 are listed by name, without "skein_", because users may have
-- functions of their own with that prefix. "harel_" stands for each transport.
DO $$
DECLARE
    -- Indexes, views and triggers depend on these. They get the prefix of internal functions.
    renamed CONSTANT TEXT[] := '{
        dead, finished, held, max_bigint, min_bigint, pending, processing, refuse_moved, scheduled,
        shown_dead, shown_finished, shown_pending, shown_processing, shown_scheduled, turn_pending,
        turn_processing, turn_scheduled, waiting}';
    dropped CONSTANT TEXT[] := '{
        abbreviate, ack, ack_message, acquire_lock, add, add_dependencies, add_error,
        add_throughput, add_to_all_queues, add_usage, admit_jobs, announce, announce_ends,
        announce_progress, apply_heartbeats, apply_key_concurrency, array_option, arrival_after,
        assign_paced_slots, assign_slots, await_jobs, blocked_level, bucket, bury_message,
        bury_over, can_defer, cancel, cancel_job, change, change_request, change_setting,
        checked_headers, checked_json, checked_length, checked_name, checked_number,
        checked_options, checked_payload, checked_prefix, checked_seconds, checked_visibility,
        choice_option, choose_drops, claim, claim_batch, claim_from_each, claim_jobs,
        claim_messages, claims_lock, class_count, commit_lock, commits_at_once, configure,
        configure_key, configure_queue, copy_grants, count_backlog, count_drops, count_earlier_jobs,
        count_jobs, count_throughput, countable_jobs, cover_new_jobs, cron_fields, cron_first,
        cron_first_of_day, cron_has, cron_part, dead_letter_all_expired, dead_letter_expired,
        dead_letter_message, default_max_attempts, deliver_signals, dependency_error, draw_turns,
        drop_dead_letters, drop_old_marks, due_time, earliest_true_time, empty_at, end_of,
        end_reservation, end_signal_waits, end_wait, ends_in_rows, enforce_capacity, enqueue,
        enqueue_batch, enqueue_checked, enqueue_if_room, enqueue_keyed, enqueue_many, enqueue_plain,
        enqueue_scheduled, enter_consumer, escape_rounds, escaped, exact_now, extend,
        extend_message, fail, find_end, find_watermark, finish, finish_message, finish_one,
        finish_with_lists, fire_schedules, first_jobs, first_pending, first_request, first_state,
        first_true_time, first_unknown_job, flag_option, forget_extensions, forget_keys,
        forget_keys_in_commit, forget_names, forget_workflows, full_name, full_sweep_interval,
        give_key, grant_new_objects, grant_slots, grant_stand_in, group_free, group_in_flight,
        group_parked, guard_parts, harel_choose, harel_choose_by_message, harel_claim, harel_extend,
        harel_finish, harel_follow_clock, harel_has_message, harel_has_removed, harel_is_suspect,
        harel_lower_mark, harel_note_time, harel_places, harel_publish, harel_publish_at,
        harel_raise_mark, harel_raise_watermark, harel_remove_empty, harel_renew_lapsed,
        harel_rest_of_level, harel_starts, harel_stored_groups, harel_take_turn,
        has_more_slot_requests, has_older_writer, has_open_writer, has_timed_jobs, heartbeat,
        hold_displaced, hold_for_jobs, hold_new_jobs, hold_overtaken, instant, is_extended,
        is_held_for_jobs, is_in_period, is_kept, is_leased, is_lock_taken, is_own_role,
        is_passed_over, is_ready_for_claims, is_still_leased, is_suspect, is_time_to_raise,
        job_fence, job_options, job_position, job_scans, jobs_of_key, jobs_of_list,
        jobs_per_watermark_step, keep_names, kept_ends, kept_errors, key_has_room, key_holder,
        key_lifetime, key_outlasts_claim, key_places, keys_lock, lapsed_jobs, last_notification,
        last_old_drop, last_older_event, lease_end, lease_option, limit_wait, listen,
        live_dependency, lock_acquire, lock_among_expired, lock_candidate, lock_claims,
        lock_first_jobs, lock_for_step, lock_free_usage, lock_key_permit, lock_keys, lock_limit,
        lock_mark, lock_new_jobs, lock_release, lock_renew, lock_unclaimed_job, lock_watermark,
        locked_pause, lower_job_watermark, lower_mark, lower_ready_mark, lower_watermark,
        mark_escapes, max_clock_skew, max_doublings, max_error_length, max_page_bytes,
        max_prefetched_bytes, max_ranges, may_be_uncommitted, may_create_row, may_drop_excess,
        merge_history, merge_slot_requests, microsecond, min_reservation, move_in, must_wait,
        nack_message, name_columns, name_option, need_new_numbers, needs_admission,
        new_dependencies, new_job_lock, new_schedule, new_turn_offset, next_change, next_claim_in,
        next_key_wake, note_ends, note_next_claim, note_removed_events, note_removed_notifications,
        notify, notify_waiters, now, number_option, open_consumer, open_list, option,
        outcome_cancelled, outcome_dead, outcome_dropped, outcome_finished, outcome_gone,
        outcome_unknown, own_growth, paced_slots, parsed_json, pass_key, pass_on_ends,
        pause_of_claim, pause_until_release, pending_ranges, period_of, place, place_in_list,
        placed_jobs, poll_interval, poll_wait, prefix_option, prepare_admission, prepare_slots,
        promote_between_sweeps, promote_due, prune_events, prune_finished, prune_rate_limits,
        prune_wakes, publish_again, publish_event, publish_events, publish_message,
        publish_notifications, queue_allowance, raise_job_watermark, raise_key_watermark,
        raise_mark, raise_ready_mark, raise_sequences, raise_watermark, ranges_to_scan,
        rate_limit_try, rate_options, read_cron, read_events, read_notifications, read_watermark,
        ready_position, recall_change, recipients, record_drops, record_ends, record_extension,
        record_history, record_passed_jobs, record_wake, redrive, refuse, refuse_together, release,
        release_jobs, remember_change, remove_dead_letters, remove_expired_signals, remove_letters,
        renew_lapsed_jobs, renew_locks, reopen_workflow, repair_job_watermarks, repeat_change,
        replacing_schedule, report, report_worker, reported_counters, reported_kinds, reported_name,
        requested_ranges, requests_for, require_read_committed, require_visible_end, require_with,
        required, required_name, reserve_slots, rest_of_priority, restart_delays,
        restart_future_leases, restart_lifetimes, restart_workflow, result, resume_jobs, retry,
        retry_for_suspects, review_jobs, revive, roll_up_history, save_offset, save_offsets,
        save_results, save_step, scheduler_add, scheduler_next_due, scheduler_pause,
        scheduler_remove, scheduler_resume, schema_channel, seconds_option, send_signal,
        serve_all_reviews, serve_in_claim, serve_list, serve_lists, serve_reviews,
        serve_slot_request_in_commit, serve_slot_requests, serve_waits, set_asleep, set_capacity,
        settings, settings_of_key, share_all_places, share_places, shelve_message, shows_lease,
        signal, signal_for, slice_size, slots_by_settings, snooze, speed_up_lists, steps_awaiting,
        storable_error, store_schedule, stored_headers, stored_name, submit_slot_requests, suspend,
        sweep, sweep_again_if_expired, sweep_heartbeats, sweep_size, sweep_slice, take_history,
        take_in_window, take_paced, take_permits, take_slot_requests, to_microseconds, to_seconds,
        top_class, try_history_lock, try_write_heartbeat, ttl_option, turn_lag, uncover_jobs,
        unescaped, unfinished_pause, update_watch, usage_of, vacuum_early, visibility_of, wake,
        wake_channel, wake_paced_keys, wake_queues, wake_sleepers, watch_jobs, watch_wakes, watches,
        whole_number, write_heartbeat, write_watermark}';
    old RECORD;
    plain_functions TEXT[] := '{}';
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = 'common' AND version < 100) THEN
        RETURN;
    END IF;
    FOR old IN
        -- The subquery keeps a plan from computing all names again for each function.
        SELECT p.oid::regprocedure AS signature, p.proname, p.prorettype, names.is_dropped
        FROM (SELECT bool_or(listed = ANY (dropped)) AS is_dropped,
                ('skein_' || replace(listed, 'harel_',
                    coalesce(substring(part.name FROM '^transport (.+)'), 'harel_')))::name AS name
            FROM unnest(dropped || renamed) AS listed, skein_parts part GROUP BY 2) AS names
        JOIN pg_proc p ON p.proname = names.name
            AND p.pronamespace = quote_ident(current_schema())::regnamespace
    LOOP
        IF NOT old.is_dropped THEN
            EXECUTE format('ALTER FUNCTION %s RENAME TO %I', old.signature, '_' || old.proname);
        ELSIF old.prorettype = 'trigger'::regtype THEN
            EXECUTE format('DROP FUNCTION %s CASCADE', old.signature);
        ELSE
            plain_functions := plain_functions || old.signature::text;
        END IF;
    END LOOP;
    -- They go together, because some depend on others.
    EXECUTE 'DROP FUNCTION ' || array_to_string(plain_functions, ', ');
END $$;
