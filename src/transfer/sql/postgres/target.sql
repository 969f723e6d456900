-- Writes to a server what the queries of the same names in ../sqlite/source.sql have read.

-- text: jobs
COPY skein_jobs (id, queue, state, payload, priority, run_at, attempts, max_attempts, created_at,
    expires_at, worker, leased_until, claimed_at, uncounted, lapses, unique_key, is_unique_running,
    limit_key, due_at, headers, errors, checkpoint, progress, progress_text,
    hold_reason, hold_subject, hold_place, hold_attempt, is_in_workflow, has_begun, is_notice)
FROM STDIN;

-- text: dead_letters
COPY skein_jobs (id, queue, state, payload, priority, run_at, attempts, uncounted, lapses,
    max_attempts, created_at,
    unique_key, is_unique_running, limit_key, headers, errors, checkpoint, progress, progress_text,
    ended_at, last_error, origin_transport, origin_group, origin_priority, origin_routing_key,
    origin_payload, origin_headers, is_in_workflow, has_begun, is_notice) FROM STDIN;

-- text: finished_jobs
COPY skein_jobs (id, queue, state, payload, priority, run_at, attempts, max_attempts, created_at,
    headers, errors, progress, progress_text, ended_at, kept_until, uncounted, lapses) FROM STDIN;

-- text: results
COPY skein_job_results (id, result, created_at, expires_at) FROM STDIN;

-- text: removed_jobs
COPY skein_job_ends (id, died_at) FROM STDIN;

-- text: forgotten_jobs
COPY skein_forgotten_jobs (block, bits) FROM STDIN;

-- text: skipped_ids
COPY skein_home (place, skipped_job_ids) FROM STDIN;

-- text: dropped_jobs
COPY skein_dropped_jobs (id) FROM STDIN;

-- text: unique_keys
COPY skein_job_keys (key, queue, id, requested_at, taken_at, ends_at, look_at) FROM STDIN;

-- text: concurrency_limits
COPY skein_job_limits (key, queue, slot_count, look_at) FROM STDIN;

-- text: queue_settings
COPY skein_queue_settings (queue, concurrency, key_concurrency, permits, per, burst, arrival,
    keep_finished, on_death, next_key) FROM STDIN;

-- text: capacities
COPY skein_capacities (queue, max_jobs, max_bytes, when_full, max_dead_letters) FROM STDIN;

-- text: drops
COPY skein_usage (queue, dropped_jobs, dropped_dead_letters) FROM STDIN;

-- text: count_bounded_jobs
SELECT _skein_count_jobs(j.queue, array_agg(j.id)) FROM skein_jobs j JOIN skein_capacities c
USING (queue)
GROUP BY j.queue, j.id / 100000;

-- text: key_settings
COPY skein_key_settings (key, queue, concurrency) FROM STDIN;

-- text: waiting_lists
COPY skein_waiting_lists (name, queue, limit_name, spacing, batch, slack, release_at, set_at)
    FROM STDIN;

-- text: paused_queues
COPY skein_paused_queues (queue, former_key_rates) FROM STDIN;

-- text: steps
COPY skein_steps (job_id, number, kind, name, began_at, ended_at, deadline,
    suspended_attempt, value, error, follows, bypassed_attempt, reached_instead)
FROM STDIN;

-- text: dependencies
COPY skein_dependencies (job_id, dependency_id, queue, is_child, is_awaited, is_after, is_required)
FROM STDIN;

-- text: dependency_ends
COPY skein_dependency_ends (job_id, dependency_id, outcome, last_error, died_at, is_fatal, result)
    FROM STDIN;

-- text: children
COPY skein_children (id, parent_id, root_id) FROM STDIN;

-- text: review_requests
COPY skein_review_requests (job_id, queue) FROM STDIN;

-- text: slot_requests
COPY skein_slot_requests (key, queue, is_for_claims) FROM STDIN;

-- text: signals
COPY skein_signals (name, value, sent_at, expires_at) FROM STDIN;

-- text: events
COPY skein_events (id, topic, key, payload, headers, created_at) FROM STDIN;

-- text: consumers
COPY skein_consumers (name, topic, saved) FROM STDIN;

-- text: removed_events
COPY skein_removed_events (topic, last) FROM STDIN;

-- text: notifications
COPY skein_notifications (id, channel, payload, headers, created_at) FROM STDIN;

-- text: removed_notifications
COPY skein_removed_notifications (channel, last) FROM STDIN;

-- text: schedules
COPY skein_schedules (name, queue, expression, payload, priority, expires_in, max_attempts,
    is_enabled, next_at, ends_at, runs_left, missed, grace, overlap, unique_key, is_unique_running,
    unique_period, on_conflict, limit_key, slot_count, headers, last_job, last_job_at) FROM STDIN;

-- text: rate_windows
COPY skein_rate_windows (name, starts_at, taken) FROM STDIN;

-- text: paced_limits
COPY skein_paced_limits (key, arrival) FROM STDIN;

-- text: messages
-- Here and below, <prefix> is that of a transport.
COPY <prefix>_transport_messages (seq, group_id, event, headers, attempts, published_at) FROM STDIN;

-- text: groups
COPY <prefix>_transport_groups (group_id, locked_by, lock_expiry, priority, routing_key, claimed_at,
    turn) FROM STDIN;

-- text: message_keys
COPY skein_<prefix>_message_keys (key, seq, published_at, expires_at) FROM STDIN;

-- text: history
COPY skein_history (name, scope, width, starts_at, kind, counters, backlog, is_capped) FROM STDIN;

-- text: advance_sequence(sequence, last)
-- Makes a sequence continue after `last`, unless it is past that already.
SELECT setval(name, last)
FROM (SELECT name, greatest(:last::bigint, coalesce(pg_sequence_last_value(name), 0)) AS last
    FROM (SELECT :sequence::regclass AS name) AS sequence) AS advanced
WHERE last > 0;

-- text: advance_column(table, column, last)
-- Makes the sequence of a column continue after `last`, unless it is past that already.
SELECT setval(name, last)
FROM (SELECT name, greatest(:last::bigint, coalesce(pg_sequence_last_value(name), 0)) AS last
    FROM (SELECT pg_get_serial_sequence(:table, :column)::regclass AS name) AS sequence) AS advanced
WHERE last > 0;

-- text: reset_watermarks
-- Without watermarks, claims scan the whole index, and so find all rows that have arrived.
DELETE FROM skein_watermarks;
