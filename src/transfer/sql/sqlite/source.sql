-- Reads everything from a file, in the shape of PostgreSQL's tables. Each query has a statement of
-- the same name in ../postgres/target.sql, with the same columns.
--
-- The first column identifies a row in error messages. Each query ends with an order that never
-- changes, so that an interrupted transfer can skip the rows that have arrived.
--
-- Leftovers with names that are too long for a server are skipped with skein_is_short_name, which
-- sqlite_endpoint.cpp defines. A long key that a job still has is refused in that job's row.

-- text: jobs
-- A held job has a due time in the year 9999 in a file, and its real one on a server. A scheduled
-- job with a concurrency key gets its slot when the server finds it due. A job in a state that
-- another program has invented is never due, so that no claim takes it. A job that awaits its turn
-- becomes pending at its real due time, and so may run earlier than its turn.
--
-- A job whose dependency has failed has lost its expiry in the file. On the server it is held, and
-- its review makes it a dead letter.
SELECT id, queue,
    CASE WHEN state = 'processing' THEN {{processing}}
        WHEN hold_reason IS NOT NULL THEN {{waiting}}
        WHEN slot = :SLOT_BLOCKED THEN {{held}}
        WHEN (due_at > unixepoch() AND NOT has_no_delay) OR exact_due_at IS NOT NULL
            OR slot = :SLOT_NONE THEN {{scheduled}}
        ELSE {{pending}} END,
    payload, priority, {{due_at}}, attempts, max_attempts, {{created_at}},
    iif(is_doomed, NULL, {{expires_at}}),
    worker_id, {{claim_expires_at}}, {{claimed_at}}, uncounted, lapses, unique_key,
    is_unique_running, limit_key, exact_due_at, headers, {{errors}}, checkpoint, progress,
    progress_text, hold_reason, hold_subject, hold_place, hold_attempt, {{is_in_workflow}},
    {{has_begun}}, is_notice
FROM (
    SELECT live.*, limited.slot_state AS slot, limited.key AS limit_key,
        CASE WHEN live.state NOT IN ('pending', 'scheduled', 'processing') THEN :MAX_INTEGER
            WHEN limited.slot_state = :SLOT_BLOCKED OR limited.turn IS NOT NULL THEN limited.run_at
            ELSE coalesce(hold.hold_run_at, wait.hold_run_at, paused.run_at, live.run_at) END
            AS due_at,
        iif(wait.id IS NULL, hold.hold_reason, 'other_jobs') AS hold_reason,
        wait.hold_reason = 'failed_dependency' AS is_doomed,
        hold.hold_subject, hold.hold_place, hold.hold_attempt,
        iif(coalesce(paused.state, live.state) = 'scheduled', exact.due_at, NULL) AS exact_due_at,
        coalesce(paused.state, live.state) = 'pending'
            AND (coalesce(paused.run_at, live.run_at) = live.created_at
                OR (exact.id IS NOT NULL AND exact.due_at IS NULL)) AS has_no_delay,
        coalesce(latest.key, side.earlier_unique_key) AS unique_key,
        coalesce(latest.is_unique_running,
            side.earlier_unique_key IS NOT NULL AND side.is_unique_running) AS is_unique_running,
        min(coalesce(side.uncounted, 0), max(live.attempts, 0)) AS uncounted,
        coalesce(side.lapses, 0) AS lapses, coalesce(side.is_notice, 0) AS is_notice,
        headers, errors, checkpoint, side.progress, side.progress_text
    FROM _honker_live live
    LEFT JOIN _skein_jobs side ON side.id = live.id
    LEFT JOIN _skein_job_contents contents ON contents.id = live.id
    LEFT JOIN _skein_job_keys latest ON latest.id = live.id
    LEFT JOIN _skein_paused_jobs paused ON paused.id = live.id
    LEFT JOIN _skein_limited_jobs limited ON limited.id = live.id
    LEFT JOIN _skein_jobs hold
        ON hold.id = live.id AND hold.is_on_hold AND hold.hold_reason = 'rate_limit'
    LEFT JOIN _skein_jobs wait ON wait.id = live.id AND (wait.hold_reason = 'failed_dependency'
        OR (wait.is_on_hold AND wait.hold_reason = 'jobs'))
    LEFT JOIN _skein_jobs exact ON exact.id = live.id
        AND exact.due_run_at = coalesce(wait.hold_run_at, paused.run_at, live.run_at)) AS job
ORDER BY id;

-- text: dead_letters
SELECT id, job.queue, {{dead}}, payload, priority, {{run_at}}, attempts,
    min(coalesce(uncounted, 0), max(attempts, 0)), coalesce(lapses, 0), max_attempts,
    {{created_at}}, unique_key, coalesce(is_unique_running, 0), limit_key, headers, {{errors}},
    checkpoint, progress, progress_text, {{died_at}}, last_error, origin_transport, origin_group,
    origin_priority, origin_routing_key, origin_payload, origin_headers, {{is_in_workflow}},
    {{has_begun}}, coalesce(is_notice, 0)
FROM _honker_dead job LEFT JOIN _skein_jobs USING (id) LEFT JOIN _skein_job_contents USING (id)
ORDER BY id;

-- text: finished_jobs
-- Skips those that another program has enqueued again under the same id.
SELECT id, queue, {{finished}}, payload, priority, {{run_at}}, attempts, max_attempts,
    {{created_at}}, headers, {{errors}}, progress, progress_text, finished_at, kept_until,
    uncounted, lapses
FROM _skein_finished_jobs finished
WHERE NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = finished.id)
    AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = finished.id)
ORDER BY id;

-- text: results
SELECT job_id, value, {{created_at}}, {{expires_at}}
FROM _honker_results WHERE value IS NOT NULL ORDER BY job_id;

-- text: removed_jobs
SELECT id, iif(outcome = 'dead', coalesce(died_at, 0), NULL)
FROM _skein_job_ends WHERE outcome IS NOT NULL ORDER BY id;

-- text: forgotten_jobs
-- Until the first job is forgotten, only `_skein_job_ends` says where the record begins.
SELECT block, bits FROM _skein_forgotten_jobs
UNION ALL
SELECT id >> 6, ~(-2 << (id & 63)) FROM (SELECT min(id) AS id FROM _skein_job_ends)
WHERE id > 0 AND NOT EXISTS (SELECT 1 FROM _skein_forgotten_jobs)
ORDER BY 1;

-- text: skipped_ids
SELECT 'a file', printf('[%d,%d]', first, last) FROM _skein_skipped_ids ORDER BY first;

-- text: dropped_jobs
SELECT block * 64 + bit FROM _skein_dropped_jobs CROSS JOIN (
    WITH RECURSIVE positions (bit) AS (SELECT 0 UNION ALL SELECT bit + 1 FROM positions LIMIT 64)
    SELECT bit FROM positions)
WHERE bits & (1 << bit) ORDER BY block, bit;

-- text: unique_keys
-- The last column is when the server next checks whether the key is still in use.
SELECT key, queue, id, requested_at, taken_at, ends_at, max(unixepoch() + 60, ifnull(ends_at, 0))
FROM _skein_job_keys
WHERE skein_is_short_name(queue) AND skein_is_short_name(key)
ORDER BY queue, key;

-- text: concurrency_limits
-- The producers' limits. That of a dead letter's key counts only if no live job has that key.
SELECT key, queue, most, unixepoch() + 60
FROM (
    SELECT queue, key, coalesce(requested_limit, slot_count) AS most
    FROM _skein_concurrency_keys limits
    WHERE EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE queue = limits.queue AND key = limits.key)
    UNION ALL
    SELECT dead.queue, limit_key, max(requested_limit)
    FROM _honker_dead dead JOIN _skein_jobs USING (id)
    WHERE limit_key IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM _skein_limited_jobs WHERE queue = dead.queue AND key = limit_key)
    GROUP BY dead.queue, limit_key)
WHERE skein_is_short_name(queue) AND skein_is_short_name(key)
ORDER BY queue, key;

-- text: queue_settings
SELECT queue, concurrency, key_concurrency, permits, per, burst, arrival, keep_finished, on_death,
    iif(next_key IS NULL, NULL, '')
FROM _skein_queues
WHERE coalesce(concurrency, key_concurrency, permits, next_key, keep_finished, on_death) IS NOT NULL
ORDER BY queue;

-- text: capacities
SELECT queue, max_jobs, max_bytes, when_full, max_dead_letters FROM _skein_queues
WHERE when_full IS NOT NULL ORDER BY queue;

-- text: drops
SELECT queue, dropped_jobs, dropped_dead_letters FROM _skein_queues
WHERE when_full IS NOT NULL ORDER BY queue;

-- text: key_settings
SELECT key, queue, concurrency FROM _skein_concurrency_keys
WHERE concurrency IS NOT NULL ORDER BY queue, key;

-- text: waiting_lists
SELECT name, queue, limit_name, spacing, batch, slack, release_at, set_at
FROM _skein_waiting_lists ORDER BY queue, name;

-- text: paused_queues
SELECT queue, former_key_rates FROM _skein_queues WHERE is_paused ORDER BY queue;

-- text: steps
SELECT job_id, number, kind, name, began_at, ended_at, deadline, suspended_attempt, value, error,
    follows, bypassed_attempt, reached_instead
FROM _skein_steps ORDER BY job_id, number;

-- text: dependencies
SELECT job_id, dependency_id, coalesce(live.queue, dead.queue), is_child, is_awaited, is_after,
    is_required
FROM _skein_dependencies
LEFT JOIN _honker_live live ON live.id = job_id
LEFT JOIN _honker_dead dead ON dead.id = job_id
WHERE coalesce(live.id, dead.id) IS NOT NULL
ORDER BY job_id, dependency_id;

-- text: dependency_ends
-- The numbers are those of `job_outcome`.
SELECT job_id, dependency_id,
    CASE outcome WHEN 'finished' THEN 0 WHEN 'dead' THEN 1 WHEN 'cancelled' THEN 2
        WHEN 'dropped' THEN 5
        ELSE 3 END,
    error, {{died_at}}, is_required AND outcome <> 'finished',
    iif(outcome = 'finished', result, NULL)
FROM _skein_dependencies WHERE outcome IS NOT NULL ORDER BY job_id, dependency_id;

-- text: children
SELECT id, parent_id, root_id FROM _skein_jobs WHERE parent_id IS NOT NULL ORDER BY id;

-- text: review_requests
-- The other held jobs have a live dependency, whose end asks for their review.
SELECT id, queue FROM _skein_jobs WHERE hold_reason = 'failed_dependency' ORDER BY id;

-- text: slot_requests
-- A job whose dependency has failed may have a slot in the file. It has none on the server, so the
-- first claim passes that slot on.
SELECT DISTINCT limited.key, limited.queue, 1
FROM _skein_jobs JOIN _skein_limited_jobs limited USING (id)
WHERE hold_reason = 'failed_dependency' AND limited.slot_state = :SLOT_GRANTED
ORDER BY limited.queue, limited.key;

-- text: signals
SELECT name, value, sent_at, expires_at FROM _skein_signals ORDER BY name;

-- text: events
SELECT offset, topic, key, payload, headers, {{created_at}}
FROM _honker_stream LEFT JOIN _skein_entry_headers ON log = 'events' AND id = offset
ORDER BY offset;

-- text: consumers
SELECT name, topic, offset FROM _honker_stream_consumers ORDER BY topic, name;

-- text: removed_events
SELECT name, last FROM _skein_removed_entries
WHERE log = 'events' AND skein_is_short_name(name) ORDER BY name;

-- text: notifications
SELECT n.id, channel, payload, headers, {{created_at}}
FROM _honker_notifications n
LEFT JOIN _skein_entry_headers h ON log = 'notifications' AND h.id = n.id
ORDER BY n.id;

-- text: removed_notifications
SELECT name, last FROM _skein_removed_entries
WHERE log = 'notifications' AND skein_is_short_name(name) ORDER BY name;

-- text: schedules
-- A program that knows only the shared table may have taken over one of skein's schedules. It is
-- then in that table alone, and its jobs have no keys.
SELECT s.name, s.queue, s.cron_expr, s.payload, s.priority, s.expires_s, s.max_attempts,
    s.enabled <> 0, iif(s.next_fire_at <= :MAX_INTEGER, {{next_fire_at}}, NULL),
    s.ends_at, s.runs_left, s.missed, s.grace_s, s.overlap, jobs.unique_key, jobs.while_running,
    jobs.period_s, jobs.on_conflict, jobs.limit_key, jobs.most, jobs.headers,
    coalesce(s.last_job, latest.last_job),
    iif(coalesce(s.last_job, latest.last_job) = latest.last_job, latest.enqueued_at, NULL)
FROM (
    SELECT 1 AS is_own, name, queue, cron_expr, payload, priority, expires_s, max_attempts, enabled,
        next_fire_at, ends_at, runs_left, missed, grace_s, overlap, last_job
    FROM _skein_schedules
    UNION ALL
    SELECT 0, name, queue, cron_expr, payload, priority, expires_s, max_attempts, enabled,
        next_fire_at, NULL, NULL, 'all', 60, 'allow', NULL
    FROM _honker_scheduler_tasks shared
    WHERE NOT EXISTS (SELECT 1 FROM _skein_schedules WHERE name = shared.name)) AS s
LEFT JOIN _skein_scheduled_jobs latest ON latest.name = s.name
LEFT JOIN _skein_scheduled_jobs jobs ON jobs.name = s.name AND s.is_own
WHERE s.name IS NOT NULL
ORDER BY s.name;

-- text: rate_windows
SELECT name, window_start, count FROM _honker_rate_limits
WHERE skein_is_short_name(name) ORDER BY name, window_start;

-- text: paced_limits
-- The key is "name 1/60000000/5" in a file, and "permit 1/60000000/5 name" on a server. `head` is
-- the name with the blank after it. Both are cut as BLOBs, because a name may have any bytes.
SELECT 'permit ' || substr(whole, length(head) + 1) || ' '
        || substr(head, 1, length(head) - length(CAST(' ' AS BLOB))),
    arrival
FROM (
    SELECT name, arrival, CAST(name AS BLOB) AS whole,
        CAST(rtrim(name, '0123456789/') AS BLOB) AS head
    FROM _skein_rate_limits)
WHERE skein_is_short_name(substr(head, 1, length(head) - length(CAST(' ' AS BLOB))))
ORDER BY name;

-- text: messages
-- Here and below, <prefix> is that of a transport.
SELECT m.seq, m.group_id, m.event, notes.headers, coalesce(notes.attempts, 0),
    CASE WHEN m.published_at BETWEEN 0 AND 1e15 THEN m.published_at END
FROM <prefix>_transport_messages m LEFT JOIN _skein_<prefix>_message_notes notes
    ON notes.seq = m.seq
ORDER BY m.seq;

-- text: message_keys
SELECT key, seq, published_at, min(expires_at, 1e300) FROM _skein_<prefix>_message_keys
ORDER BY key;

-- text: history
SELECT name, scope, width, starts_at, kind, counters, backlog, is_capped FROM _skein_history
WHERE skein_is_short_name(name) ORDER BY width, starts_at, scope, name, kind;

-- text: groups
-- In a file, the lease is on the group's oldest message, and groups take turns by the time of their
-- last claim. On a server they have numbered turns; those never claimed come first, from -2^62 on.
SELECT g.group_id, iif(head.lock_expiry IS NULL, NULL, head.locked_by), min(head.lock_expiry, 1e15),
    max(-1, min(g.priority, 4)), g.routing_key,
    iif(g.last_claimed_at > 1e-9, g.last_claimed_at, NULL), -- see `store::least_stamp`
    row_number() OVER (ORDER BY g.last_claimed_at, g.rowid) - iif(g.last_claimed_at = 0, 1 << 62, 0)
FROM <prefix>_transport_groups g
JOIN <prefix>_transport_messages head
    ON head.seq = (SELECT min(seq) FROM <prefix>_transport_messages WHERE group_id = g.group_id)
ORDER BY g.last_claimed_at, g.rowid;

-- text: count_groups
SELECT count(*) FROM <prefix>_transport_groups;

-- text: last_rowid(table)
-- The last id that the table has given out, even if that row is gone.
SELECT coalesce(max(seq), 0) FROM sqlite_sequence WHERE name = :table COLLATE NOCASE;

-- The states of a job on a server, see postgres/sql/constants.sql.

-- fragment: pending
0

-- fragment: scheduled
1

-- fragment: processing
2

-- fragment: held
3

-- fragment: waiting
-1

-- fragment: finished
4

-- fragment: dead
5

-- fragment: has_begun
-- Whether the row `job` has a stored step.
EXISTS (SELECT 1 FROM _skein_steps WHERE job_id = job.id)

-- fragment: is_in_workflow
({{has_begun}}
    OR EXISTS (SELECT 1 FROM _skein_jobs WHERE id = job.id AND parent_id IS NOT NULL)
    OR EXISTS (SELECT 1 FROM _skein_dependencies WHERE job_id = job.id)
    OR EXISTS (SELECT 1 FROM _skein_dependencies WHERE dependency_id = job.id))

-- fragment: errors
-- The errors of a job as JSONB accepts them; none if they are not valid JSON. JSONB refuses NUL,
-- which therefore becomes its escape character. Backslashes are respelled first: "u0000" may follow
-- one.
iif(json_valid(errors), replace(replace(errors, '\\', '\u005c'), '\u0000', '\udbff\ude00'), '[]')

-- The remaining fragments are times in whole seconds. Other programs may have stored anything in
-- these columns: a fraction is rounded up, a value that is not a number never comes, and NULL
-- stays.

-- fragment: due_at
CASE WHEN due_at <= :MAX_INTEGER
    THEN CAST(due_at AS INTEGER) + (due_at > CAST(due_at AS INTEGER))
    WHEN due_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: run_at
CASE WHEN run_at <= :MAX_INTEGER
    THEN CAST(run_at AS INTEGER) + (run_at > CAST(run_at AS INTEGER))
    WHEN run_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: created_at
CASE WHEN created_at <= :MAX_INTEGER
    THEN CAST(created_at AS INTEGER) + (created_at > CAST(created_at AS INTEGER))
    WHEN created_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: expires_at
CASE WHEN expires_at <= :MAX_INTEGER
    THEN CAST(expires_at AS INTEGER) + (expires_at > CAST(expires_at AS INTEGER))
    WHEN expires_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: claim_expires_at
CASE WHEN claim_expires_at <= :MAX_INTEGER
    THEN CAST(claim_expires_at AS INTEGER) + (claim_expires_at > CAST(claim_expires_at AS INTEGER))
    WHEN claim_expires_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: claimed_at
CASE WHEN claimed_at <= :MAX_INTEGER
    THEN CAST(claimed_at AS INTEGER) + (claimed_at > CAST(claimed_at AS INTEGER))
    WHEN claimed_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: died_at
CASE WHEN died_at <= :MAX_INTEGER
    THEN CAST(died_at AS INTEGER) + (died_at > CAST(died_at AS INTEGER))
    WHEN died_at IS NOT NULL THEN :MAX_INTEGER END

-- fragment: next_fire_at
CASE WHEN next_fire_at <= :MAX_INTEGER
    THEN CAST(next_fire_at AS INTEGER) + (next_fire_at > CAST(next_fire_at AS INTEGER))
    WHEN next_fire_at IS NOT NULL THEN :MAX_INTEGER END
