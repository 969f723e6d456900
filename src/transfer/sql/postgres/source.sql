-- Reads everything from a server, in the shape of a file's tables. Each query has a statement of
-- the same name in ../sqlite/target.sql, whose parameters are its columns.
--
-- Each query ends with an order that never changes, so that an interrupted transfer can skip the
-- rows that have arrived. A job is live while its state is below `_skein_finished()`.
--
-- A server leaves it to claims to deliver signals and to review the jobs that wait for others, and
-- a file does both at once. So the queries read jobs and steps as they would be after those claims.

-- fragment: undelivered_signal
-- The value of a signal that has still to reach the step `s`, or NULL. It does not read the clock,
-- so that a resumed transfer finds the same rows.
CASE WHEN s.kind = 'signal' AND s.ended_at IS NULL
    THEN nullif(_skein_signal_for(s, _skein_max_bigint()), s.refused_value) END

-- fragment: live_jobs
-- `is_delayed` says whether the job has a delay, which a wait for other jobs keeps. A job that a
-- signal wakes, or whose dependencies have ended before its deadline, is due since its wait began.
SELECT j.id, j.queue, j.created_at, j.due_at, least(j.run_at, woken.since) AS run_at,
    CASE WHEN _skein_is_held_for_jobs(j.state, j.hold_reason)
        THEN j.due_at IS NOT NULL OR j.run_at > j.created_at + 1e11
        ELSE j.state = _skein_scheduled() AND woken.since IS NULL END AS is_delayed,
    CASE WHEN _skein_is_held_for_jobs(j.state, j.hold_reason)
        THEN _skein_dependency_error(j.id) IS NOT NULL END AS is_doomed
FROM skein_jobs j
LEFT JOIN (
    SELECT s.job_id, s.suspended_attempt, _skein_to_seconds(min(s.began_at)) AS since
    FROM skein_steps s WHERE {{undelivered_signal}} IS NOT NULL
        OR s.kind = 'jobs' AND s.deadline IS NOT NULL AND NOT _skein_must_wait(s.job_id)
    GROUP BY 1, 2) AS woken
    ON woken.job_id = j.id AND woken.suspended_attempt = j.attempts
WHERE j.state < _skein_finished()

-- fragment: is_waiting
-- Whether the job `j` has a hold in a file.
j.state = _skein_waiting()
    AND CASE WHEN j.hold_reason = 'other_jobs' THEN _skein_must_wait(j.id) ELSE true END

-- text: jobs
-- A pending job with a worker has a lapsed lease, which a file still calls processing. A job whose
-- dependency has failed has expired there; see sqlite/sql/tables/dependencies.sql.
SELECT id, j.queue, payload,
    CASE WHEN worker IS NOT NULL THEN 'processing' WHEN is_delayed THEN 'scheduled'
        ELSE 'pending' END,
    priority, live.run_at, worker, leased_until, attempts, max_attempts, j.created_at,
    CASE WHEN is_doomed THEN 0 ELSE expires_at END, claimed_at
FROM skein_shown_jobs j JOIN ({{live_jobs}}) AS live USING (id) ORDER BY id;

-- text: dead_letters
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, last_error,
    created_at, ended_at
FROM skein_jobs WHERE state = _skein_dead() ORDER BY id;

-- text: side_rows
-- A file needs the exact time of a delayed job, and a mark on a job that it would not know to be
-- due. The holds follow later.
SELECT id, queue, uncounted, lapses, has_begun, parent_id, root_id, progress, progress_text,
    due_run_at, due_at, wakes_at, earlier_unique_key, unique_key, is_unique_running, limit_key,
    slot_count, is_notice
FROM (
    SELECT id, j.queue, j.uncounted, j.lapses, j.has_begun::int, j.is_notice::int,
        j.is_in_workflow, parent_id, root_id, shown.progress, shown.progress_text,
        CASE WHEN is_delayed AND live.due_at IS NOT NULL
            OR NOT is_delayed AND live.run_at > j.created_at THEN live.run_at END AS due_run_at,
        CASE WHEN is_delayed THEN live.due_at END AS due_at,
        CASE WHEN is_delayed AND j.has_begun THEN live.run_at END AS wakes_at,
        CASE WHEN NOT is_dead AND NOT EXISTS (
            SELECT FROM skein_job_keys k
            WHERE k.queue = j.queue AND k.key = j.unique_key AND k.id = j.id)
            THEN j.unique_key END AS earlier_unique_key,
        CASE WHEN is_dead THEN j.unique_key END AS unique_key,
        j.is_unique_running::int AS is_unique_running,
        CASE WHEN is_dead THEN j.limit_key END AS limit_key,
        CASE WHEN is_dead AND j.limit_key IS NOT NULL THEN coalesce((
            SELECT slot_count FROM skein_job_limits l
            WHERE l.queue = j.queue AND l.key = j.limit_key), 1) END AS slot_count
    FROM (SELECT *, state = _skein_dead() AS is_dead FROM skein_jobs
        WHERE state <> _skein_finished()) AS j
    JOIN skein_shown_jobs shown USING (id)
    LEFT JOIN skein_children USING (id)
    LEFT JOIN ({{live_jobs}}) AS live USING (id)) AS facts
WHERE uncounted + lapses + has_begun + is_notice > 0 OR is_in_workflow
    OR num_nonnulls(parent_id, progress, due_run_at, earlier_unique_key, unique_key, limit_key) > 0
ORDER BY id;

-- text: job_contents
SELECT id, headers, nullif(errors, '[]'), checkpoint, origin_transport, origin_group,
    origin_priority, origin_routing_key, origin_payload, origin_headers
FROM skein_jobs
WHERE state <> _skein_finished()
    AND (errors <> '[]' OR num_nonnulls(headers, checkpoint, origin_transport) > 0)
ORDER BY id;

-- text: finished_jobs
SELECT id, queue, payload, priority, run_at, attempts, max_attempts, created_at,
    ended_at, coalesce(kept_until, ended_at), headers, nullif(errors, '[]'), progress,
    progress_text, uncounted, lapses
FROM skein_jobs WHERE state = _skein_finished() ORDER BY id;

-- text: results
SELECT id, result, created_at, expires_at FROM skein_job_results ORDER BY id;

-- text: removed_jobs
SELECT id, died_at FROM skein_job_ends ORDER BY id;

-- text: forgotten_jobs
SELECT block, bits FROM skein_forgotten_jobs ORDER BY block;

-- text: skipped_ids
SELECT lower(skipped_job_ids), max(upper(skipped_job_ids)) - 1 FROM skein_home
WHERE NOT isempty(skipped_job_ids) GROUP BY 1 ORDER BY 1;

-- text: dropped_jobs
SELECT id >> 6, bit_or(1::bigint << (id & 63)::int) FROM skein_dropped_jobs GROUP BY 1 ORDER BY 1;

-- text: unique_keys
-- The keys that a live job holds, or that have a period.
SELECT k.key, k.queue, k.id, k.requested_at, k.taken_at,
    coalesce(j.is_unique_running, false)::int, k.ends_at
FROM skein_job_keys k
LEFT JOIN skein_jobs j ON j.id = k.id AND j.state < _skein_finished() AND j.unique_key = k.key
WHERE j.id IS NOT NULL OR k.ends_at IS NOT NULL
ORDER BY k.queue, k.key;

-- text: queue_settings
-- A row without settings only records that keys still await a change. In the file, none does.
SELECT queue, concurrency, key_concurrency, permits, per, burst, arrival, keep_finished
FROM skein_queue_settings
WHERE num_nonnulls(concurrency, key_concurrency, permits, keep_finished, on_death) > 0
ORDER BY queue;

-- text: notice_queues
SELECT queue, on_death FROM skein_queue_settings WHERE on_death IS NOT NULL ORDER BY queue;

-- text: capacities
SELECT c.queue, c.max_jobs, c.max_bytes, c.when_full, c.max_dead_letters, u.dropped_jobs,
    u.dropped_dead_letters
FROM skein_capacities c, _skein_usage_of(c.queue) AS u ORDER BY c.queue;

-- text: key_settings
SELECT key, queue, concurrency FROM skein_key_settings ORDER BY queue, key;

-- text: queue_features
SELECT queue FROM skein_queue_settings WHERE num_nonnulls(concurrency, key_concurrency, permits) > 0
UNION SELECT queue FROM skein_key_settings
UNION SELECT queue FROM skein_waiting_lists ORDER BY queue;

-- text: waiting_lists
SELECT name, queue, limit_name, spacing, batch, slack, release_at, set_at
FROM skein_waiting_lists ORDER BY queue, name;

-- fragment: outcome_name
-- The outcome in the row `e` of `skein_dependency_ends`; NULL without one.
CASE WHEN e.outcome = _skein_outcome_finished() THEN 'finished'
    WHEN e.outcome = _skein_outcome_dead() THEN 'dead'
    WHEN e.outcome = _skein_outcome_cancelled() THEN 'cancelled'
    WHEN e.outcome = _skein_outcome_dropped() THEN 'dropped'
    WHEN e.outcome IS NOT NULL THEN 'gone' END

-- text: holds
-- sqlite/sql/tables/dependencies.sql explains the columns of the jobs that wait for others.
SELECT j.id, j.queue, j.hold_reason, j.hold_subject, j.hold_place, j.run_at, j.hold_attempt
FROM skein_jobs j WHERE j.state = _skein_waiting() AND j.hold_reason <> 'other_jobs'
UNION ALL
SELECT j.id, j.queue, CASE WHEN e.is_fatal THEN 'failed_dependency' ELSE 'jobs' END,
    coalesce({{outcome_name}}, ''),
    coalesce(e.dependency_id,
        (SELECT max(s.began_at) FROM skein_steps s
            WHERE s.job_id = j.id AND s.kind = 'jobs' AND s.ended_at IS NULL),
        j.created_at * 1000000),
    j.run_at, j.attempts
FROM skein_jobs j
LEFT JOIN LATERAL (
    SELECT * FROM skein_dependency_ends own WHERE own.job_id = j.id AND own.is_fatal
    ORDER BY own.dependency_id LIMIT 1) AS e ON true
WHERE j.hold_reason = 'other_jobs' AND {{is_waiting}}
ORDER BY id;

-- text: waiting_jobs
SELECT j.id FROM skein_jobs j WHERE {{is_waiting}} ORDER BY j.id;

-- text: steps
SELECT job_id, number, kind, name, began_at,
    CASE WHEN signal IS NULL THEN ended_at ELSE greatest(began_at, _skein_exact_now(NULL)) END,
    deadline, suspended_attempt, coalesce(signal, value), error, follows, bypassed_attempt,
    reached_instead
FROM (SELECT s.*, {{undelivered_signal}} AS signal FROM skein_steps s) AS steps
ORDER BY job_id, number;

-- text: dependencies
SELECT job_id, dependency_id, is_child::int, is_after::int, is_required::int, is_awaited::int,
    {{outcome_name}}, e.died_at, e.last_error, e.result
FROM skein_dependencies LEFT JOIN skein_dependency_ends e USING (job_id, dependency_id)
ORDER BY job_id, dependency_id;

-- text: signals
SELECT name, sent_at, expires_at, value FROM skein_signals ORDER BY name;

-- text: concurrency_limits
-- The limit of a new key may still be a request that was left to the next claim.
SELECT l.key, l.queue, l.slot_count
FROM (SELECT DISTINCT ON (queue, key) * FROM (
        SELECT queue, key, slot_count, NULL::bigint AS enqueued_at FROM skein_job_limits
        UNION ALL
        SELECT queue, key, slots, enqueued_at FROM skein_slot_requests
        WHERE slots IS NOT NULL) AS known
    ORDER BY queue, key, enqueued_at DESC NULLS LAST, slot_count) AS l
WHERE EXISTS (
    SELECT FROM skein_jobs j
    WHERE j.queue = l.queue AND j.limit_key = l.key AND j.state < _skein_finished())
ORDER BY l.queue, l.key;

-- text: limited_jobs
-- Jobs with a worker first, then in claim order, so that the file's triggers never take a slot
-- back.
SELECT id, limit_key
FROM skein_jobs WHERE state < _skein_finished() AND limit_key IS NOT NULL
ORDER BY worker IS NULL, priority DESC, run_at, id;

-- text: paused_queues
SELECT queue, former_key_rates FROM skein_paused_queues ORDER BY queue;

-- text: paused_jobs
SELECT j.id FROM skein_jobs j JOIN skein_paused_queues p ON p.queue = j.queue
WHERE j.state < _skein_finished() AND j.worker IS NULL
ORDER BY j.id;

-- text: events
SELECT id, topic, key, payload, created_at FROM skein_events ORDER BY id;

-- text: consumers
SELECT name, topic, saved FROM skein_consumers ORDER BY topic, name;

-- text: notifications
SELECT id, channel, payload, created_at FROM skein_notifications ORDER BY id;

-- text: entry_headers
SELECT id, 'events', headers FROM skein_events WHERE headers IS NOT NULL
UNION ALL
SELECT id, 'notifications', headers FROM skein_notifications WHERE headers IS NOT NULL
ORDER BY 2, 1;

-- text: removed_entries
SELECT topic, 'events', last FROM skein_removed_events
UNION ALL
SELECT channel, 'notifications', last FROM skein_removed_notifications
ORDER BY 2, 1;

-- fragment: is_shared
-- Whether other programs understand the schedule, so that it belongs in the table shared with them.
(next_at IS NOT NULL AND num_nonnulls(ends_at, runs_left, unique_key, limit_key, headers) = 0
    AND missed = 'all' AND overlap = 'allow' AND NOT starts_with(expression, 'CRON_TZ='))

-- text: shared_schedules
SELECT name, queue, expression, payload, priority, expires_in,
    next_at, is_enabled::int, max_attempts
FROM skein_schedules WHERE {{is_shared}} ORDER BY name;

-- text: own_schedules
SELECT name, queue, expression, payload, priority, expires_in,
    next_at, is_enabled::int, max_attempts, ends_at, runs_left, missed, grace, overlap, last_job
FROM skein_schedules WHERE NOT {{is_shared}} ORDER BY name;

-- text: scheduled_jobs
SELECT name, last_job, last_job_at, unique_key,
    is_unique_running::int, unique_period, on_conflict, limit_key, slot_count, headers
FROM skein_schedules WHERE num_nonnulls(last_job, unique_key, limit_key, headers) > 0 ORDER BY name;

-- text: rate_windows
SELECT name, starts_at, taken FROM skein_rate_windows ORDER BY name, starts_at;

-- text: paced_limits
-- The key is "permit 1/60000000/5 name" on a server, and "name 1/60000000/5" in a file.
SELECT regexp_replace(key, '^permit (\S+) (.*)$', '\2 \1'), arrival
FROM skein_paced_limits ORDER BY key;

-- text: groups
-- Here and below, <prefix> is that of a transport. In a file, groups take turns by the time of
-- their last claim, which is 0 for new ones.
SELECT group_id,
    CASE WHEN turn < 0 THEN 0 ELSE coalesce(max(claimed_at) OVER (ORDER BY turn), 0) END,
    priority, routing_key, CASE WHEN locked_by IS NOT NULL THEN lock_expiry END
FROM <prefix>_transport_groups g
WHERE EXISTS (SELECT FROM <prefix>_transport_messages m WHERE m.group_id = g.group_id)
ORDER BY turn, group_id;

-- text: messages
-- In a file, the lease of a group is on its oldest message.
SELECT m.seq, m.group_id, m.event, g.locked_by, g.lock_expiry,
    CASE WHEN m.published_at BETWEEN 0 AND 1e15 THEN m.published_at END
FROM <prefix>_transport_messages m
LEFT JOIN <prefix>_transport_groups g ON g.group_id = m.group_id AND g.locked_by IS NOT NULL
    AND m.seq = (SELECT min(h.seq) FROM <prefix>_transport_messages h WHERE h.group_id = g.group_id)
ORDER BY m.seq;

-- text: message_metadata
SELECT seq, headers, attempts FROM <prefix>_transport_messages
WHERE headers IS NOT NULL OR attempts > 0 ORDER BY seq;

-- text: message_keys
SELECT key, seq, published_at, least(expires_at, 1e300) FROM skein_<prefix>_message_keys
ORDER BY key;

-- text: history
-- A file has no shards, so they are added up.
SELECT name, scope, width, starts_at, kind,
    (SELECT coalesce(jsonb_object_agg(key, total), '{}') FROM (
        SELECT key, sum(value::numeric) AS total FROM unnest(h.shards) AS shard, jsonb_each(shard)
        GROUP BY key) AS sums),
    backlog, is_capped::integer
FROM (SELECT scope, name, width, starts_at, kind, array_agg(counters) AS shards,
    sum(backlog) AS backlog,
        bool_or(is_capped) AS is_capped
    FROM skein_history GROUP BY scope, name, width, starts_at, kind) AS h
ORDER BY scope, name, width, starts_at, kind;

-- text: last_of_sequence(sequence)
-- The last number that a sequence has given out; 0 if none.
SELECT coalesce(pg_sequence_last_value(:sequence::regclass), 0);

-- text: last_of_column(table, column)
-- The last number that the sequence of a column has given out; 0 if none.
SELECT coalesce(pg_sequence_last_value(pg_get_serial_sequence(:table, :column)::regclass), 0);
