-- Writes to a file what the queries of the same names in ../postgres/source.sql have read.

-- text: jobs(id, queue, payload, state, priority, run_at, worker_id, claim_expires_at, attempts,
--     max_attempts, created_at, expires_at, claimed_at)
INSERT INTO _honker_live (id, queue, payload, state, priority, run_at, worker_id, claim_expires_at,
    attempts, max_attempts, created_at, expires_at, claimed_at)
VALUES (:id, :queue, :payload, :state, :priority, :run_at, :worker_id, :claim_expires_at, :attempts,
    :max_attempts, :created_at, :expires_at, :claimed_at);

-- text: dead_letters(id, queue, payload, priority, run_at, attempts, max_attempts, last_error,
--     created_at, died_at)
INSERT INTO _honker_dead (id, queue, payload, priority, run_at, attempts, max_attempts, last_error,
    created_at, died_at)
VALUES (:id, :queue, :payload, :priority, :run_at, :attempts, :max_attempts, :last_error,
    :created_at, :died_at);

-- text: side_rows(id, queue, uncounted, lapses, has_begun, parent_id, root_id, progress,
--     progress_text, due_run_at, due_at, wakes_at, earlier_unique_key, unique_key,
--     is_unique_running, limit_key, requested_limit, is_notice)
INSERT INTO _skein_jobs (id, queue, uncounted, lapses, has_begun, parent_id, root_id, progress,
    progress_text, due_run_at, due_at, wakes_at, earlier_unique_key, unique_key, is_unique_running,
    limit_key, requested_limit, is_notice)
VALUES (:id, :queue, :uncounted, :lapses, :has_begun, :parent_id, :root_id, :progress,
    :progress_text, :due_run_at, :due_at, :wakes_at, :earlier_unique_key, :unique_key,
    :is_unique_running, :limit_key, :requested_limit, :is_notice);

-- text: job_contents(id, headers, errors, checkpoint, transport, group_id, priority, routing_key,
--     payload, message_headers)
INSERT INTO _skein_job_contents (id, headers, errors, checkpoint, origin_transport, origin_group,
    origin_priority, origin_routing_key, origin_payload, origin_headers)
VALUES (:id, :headers, :errors, :checkpoint, :transport, :group_id, :priority, :routing_key,
    :payload, :message_headers);

-- text: finished_jobs(id, queue, payload, priority, run_at, attempts, max_attempts, created_at,
--     finished_at, kept_until, headers, errors, progress, progress_text, uncounted, lapses)
INSERT INTO _skein_finished_jobs (id, queue, payload, priority, run_at, attempts, max_attempts,
    created_at, finished_at, kept_until, headers, errors, progress, progress_text,
    uncounted, lapses)
VALUES (:id, :queue, :payload, :priority, :run_at, :attempts, :max_attempts, :created_at,
    :finished_at, :kept_until, :headers, :errors, :progress, :progress_text, :uncounted, :lapses);

-- text: results(job_id, value, created_at, expires_at)
INSERT INTO _honker_results (job_id, value, created_at, expires_at)
VALUES (:job_id, :value, :created_at, :expires_at);

-- text: removed_jobs(id, died_at)
-- Replaces, because this table is created with a row in it.
INSERT OR REPLACE INTO _skein_job_ends (id, outcome, died_at)
VALUES (:id, iif(:died_at IS NULL, 'cancelled', 'dead'), :died_at);

-- text: forgotten_jobs(block, bits)
INSERT INTO _skein_forgotten_jobs (block, bits) VALUES (:block, :bits);

-- text: skipped_ids(first, last)
INSERT INTO _skein_skipped_ids (first, last) VALUES (:first, :last);

-- text: dropped_jobs(block, bits)
INSERT INTO _skein_dropped_jobs (block, bits) VALUES (:block, :bits);

-- text: unique_keys(key, queue, id, requested_at, taken_at, while_running, ends_at)
INSERT INTO _skein_job_keys (key, queue, id, requested_at, taken_at, is_unique_running, ends_at)
VALUES (:key, :queue, :id, :requested_at, :taken_at, :while_running, :ends_at);

-- text: queue_settings(queue, concurrency, key_concurrency, permits, per, burst, arrival,
--     keep_finished)
INSERT INTO _skein_queues (
    queue, concurrency, key_concurrency, permits, per, burst, arrival, keep_finished)
VALUES (:queue, :concurrency, :key_concurrency, :permits, :per, :burst, :arrival, :keep_finished);

-- text: notice_queues(queue, on_death)
-- The dead letters have arrived already, so they make no notices.
UPDATE _skein_queues SET on_death = :on_death WHERE queue = :queue;

-- text: capacities(queue, max_jobs, max_bytes, when_full, max_dead_letters, dropped_jobs,
--     dropped_dead_letters)
-- The jobs and dead letters have arrived already, so none is refused or dropped.
INSERT INTO _skein_queues (queue, max_jobs, max_bytes, when_full, max_dead_letters,
    dropped_jobs, dropped_dead_letters, dead_letters)
VALUES (:queue, :max_jobs, :max_bytes, :when_full, :max_dead_letters, :dropped_jobs,
    :dropped_dead_letters, (SELECT count(*) FROM _honker_dead WHERE queue = :queue))
ON CONFLICT (queue) DO UPDATE
SET max_jobs = :max_jobs, max_bytes = :max_bytes, when_full = :when_full,
    max_dead_letters = :max_dead_letters, dropped_jobs = :dropped_jobs,
    dropped_dead_letters = :dropped_dead_letters, dead_letters = excluded.dead_letters;

-- text: count_bounded_jobs
INSERT OR IGNORE INTO _skein_bounded_jobs (queue, priority, id, bytes)
SELECT queue, iif((SELECT has_begun FROM _skein_jobs WHERE id = live.id), 'begun', priority), id,
    length(CAST(payload AS BLOB))
FROM _honker_live AS live
WHERE queue IN (SELECT queue FROM _skein_queues WHERE when_full IS NOT NULL);

-- text: key_settings(key, queue, concurrency)
INSERT INTO _skein_concurrency_keys (key, queue, concurrency, slot_count, requested_limit)
VALUES (:key, :queue, :concurrency, :concurrency, 0);

-- text: queue_features(queue)
INSERT INTO _skein_queues (queue, has_features) VALUES (:queue, 1)
ON CONFLICT (queue) DO UPDATE SET has_features = 1;

-- text: waiting_lists(name, queue, limit_name, spacing, batch, slack, release_at, set_at)
INSERT INTO _skein_waiting_lists (name, queue, limit_name, spacing, batch, slack,
    release_at, set_at)
VALUES (:name, :queue, :limit_name, :spacing, :batch, :slack, :release_at, :set_at);

-- text: holds(id, queue, reason, subject, place, run_at, attempt)
INSERT INTO _skein_jobs (
    id, queue, is_on_hold, hold_reason, hold_subject, hold_place, hold_run_at, hold_attempt)
VALUES (:id, :queue, 1, :reason, :subject, :place, :run_at, :attempt)
ON CONFLICT (id) DO UPDATE SET is_on_hold = 1, hold_reason = :reason, hold_subject = :subject,
    hold_place = :place, hold_run_at = :run_at, hold_attempt = :attempt;

-- text: waiting_jobs(id)
UPDATE _honker_live SET state = 'scheduled', run_at = :HELD_UNTIL WHERE id = :id;

-- text: steps(job_id, number, kind, name, began_at, ended_at, deadline, suspended_attempt, value,
--     error, follows, bypassed_attempt, reached_instead)
INSERT INTO _skein_steps (job_id, number, kind, name, began_at, ended_at, deadline,
    suspended_attempt, value, error, follows, bypassed_attempt, reached_instead)
VALUES (:job_id, :number, :kind, :name, :began_at, :ended_at, :deadline, :suspended_attempt,
    CAST(:value AS BLOB), :error, :follows, :bypassed_attempt, :reached_instead);

-- text: dependencies(job_id, dependency_id, is_child, is_after, is_required, is_awaited, outcome,
--     died_at, error, result)
INSERT INTO _skein_dependencies (job_id, dependency_id, is_child, is_after, is_required, is_awaited,
    outcome, died_at, error, result)
VALUES (:job_id, :dependency_id, :is_child, :is_after, :is_required, :is_awaited, :outcome,
    :died_at, :error,
    coalesce(:result, (SELECT value FROM _honker_results WHERE job_id = :dependency_id)));

-- text: signals(name, sent_at, expires_at, value)
INSERT INTO _skein_signals (name, sent_at, expires_at, value)
VALUES (:name, :sent_at, :expires_at, :value);

-- text: concurrency_limits(key, queue, most)
-- :most is the producer's limit, and the settings have arrived already.
INSERT INTO _skein_concurrency_keys (key, queue, slot_count, requested_limit)
SELECT :key, :queue, coalesce(key_concurrency, :most), iif(key_concurrency IS NULL, NULL, :most)
FROM (SELECT 1) LEFT JOIN _skein_queues ON queue = :queue
WHERE true
ON CONFLICT (queue, key) DO UPDATE SET requested_limit = :most;

-- text: limited_jobs(id, key)
-- A trigger gives each candidate a slot, or holds it if its key is full.
INSERT INTO _skein_limited_jobs (id, queue, key, slot_state, priority, run_at)
SELECT id, queue, :key,
    CASE state WHEN 'processing' THEN :SLOT_GRANTED WHEN 'pending' THEN :SLOT_CANDIDATE
        ELSE :SLOT_NONE END,
    priority, run_at
FROM _honker_live WHERE id = :id;

-- text: paused_queues(queue, rates)
INSERT INTO _skein_queues (queue, is_paused, former_key_rates) VALUES (:queue, 1, :rates)
ON CONFLICT (queue) DO UPDATE SET is_paused = 1, former_key_rates = :rates;

-- text: paused_jobs(id)
-- A trigger holds the job. Skips one that its concurrency key holds already.
INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
SELECT id, queue, state, run_at FROM _honker_live WHERE id = :id AND run_at < :HELD_UNTIL;

-- text: events(offset, topic, key, payload, created_at)
INSERT INTO _honker_stream (offset, topic, key, payload, created_at)
VALUES (:offset, :topic, :key, :payload, :created_at);

-- text: consumers(name, topic, offset)
INSERT INTO _honker_stream_consumers (name, topic, offset) VALUES (:name, :topic, :offset);

-- text: notifications(id, channel, payload, created_at)
INSERT INTO _honker_notifications (id, channel, payload, created_at)
VALUES (:id, :channel, :payload, :created_at);

-- text: entry_headers(id, log, headers)
INSERT INTO _skein_entry_headers (id, log, headers) VALUES (:id, :log, :headers);

-- text: removed_entries(name, log, last)
INSERT INTO _skein_removed_entries (name, log, last) VALUES (:name, :log, :last);

-- text: shared_schedules(name, queue, cron_expr, payload, priority, expires_s, next_fire_at,
--     enabled, max_attempts)
INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, priority, expires_s,
    next_fire_at, enabled, max_attempts)
VALUES (:name, :queue, :cron_expr, :payload, :priority, :expires_s, :next_fire_at, :enabled,
    :max_attempts);

-- text: own_schedules(name, queue, cron_expr, payload, priority, expires_s, next_fire_at, enabled,
--     max_attempts, ends_at, runs_left, missed, grace_s, overlap, last_job)
INSERT INTO _skein_schedules (name, queue, cron_expr, payload, priority, expires_s, next_fire_at,
    enabled, max_attempts, ends_at, runs_left, missed, grace_s, overlap, last_job)
VALUES (:name, :queue, :cron_expr, :payload, :priority, :expires_s, :next_fire_at, :enabled,
    :max_attempts, :ends_at, :runs_left, :missed, :grace_s, :overlap, :last_job);

-- text: scheduled_jobs(name, last_job, enqueued_at, unique_key, while_running, period_s,
--     on_conflict, limit_key, most, headers)
INSERT INTO _skein_scheduled_jobs (name, last_job, enqueued_at, unique_key, while_running, period_s,
    on_conflict, limit_key, most, headers)
VALUES (:name, :last_job, :enqueued_at, :unique_key, :while_running, :period_s, :on_conflict,
    :limit_key, :most, :headers);

-- text: rate_windows(name, window_start, count)
INSERT INTO _honker_rate_limits (name, window_start, count) VALUES (:name, :window_start, :count);

-- text: paced_limits(name, arrival)
INSERT INTO _skein_rate_limits (name, arrival) VALUES (:name, :arrival);

-- text: groups(group_id, last_claimed_at, priority, routing_key, blocked_until)
-- Here and below, <prefix> is that of a transport.
INSERT INTO <prefix>_transport_groups (group_id, last_claimed_at, priority, routing_key,
    blocked_until)
VALUES (:group_id, :last_claimed_at, :priority, :routing_key, :blocked_until);

-- text: messages(seq, group_id, event, locked_by, lock_expiry, published_at)
INSERT INTO <prefix>_transport_messages (seq, group_id, event, locked_by, lock_expiry, published_at)
VALUES (:seq, :group_id, :event, :locked_by, :lock_expiry, :published_at);

-- text: message_metadata(seq, headers, attempts)
INSERT INTO _skein_<prefix>_message_notes (seq, headers, attempts)
VALUES (:seq, :headers, :attempts);

-- text: message_keys(key, seq, published_at, expires_at)
INSERT INTO _skein_<prefix>_message_keys (key, seq, published_at, expires_at)
VALUES (:key, :seq, :published_at, :expires_at);

-- text: history(name, scope, width, starts_at, kind, counters, backlog, is_capped)
INSERT INTO _skein_history (name, scope, width, starts_at, kind, counters, backlog, is_capped)
VALUES (:name, :scope, :width, :starts_at, :kind, :counters, :backlog, :is_capped);

-- text: add_sequence(table)
-- SQLite adds this row only with the table's first one.
INSERT INTO sqlite_sequence (name, seq)
SELECT :table, 0 WHERE NOT EXISTS (SELECT 1 FROM sqlite_sequence WHERE name = :table);

-- text: advance_sequence(table, last)
-- Makes the ids of a table continue after `last`, unless they are past that already.
UPDATE sqlite_sequence SET seq = max(seq, CAST(:last AS INTEGER)) WHERE name = :table;
