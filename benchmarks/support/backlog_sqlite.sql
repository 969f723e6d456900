-- The backlog of `benchmarks/inspection`, which fills in the braces. The file has no triggers for
-- held jobs yet, so this writes their rows itself; see src/sqlite/sql/tables/held_jobs.sql.

PRAGMA cache_size = -1000000;

INSERT INTO _honker_live (queue, state, payload, run_at)
SELECT iif(part = 1, 'paused' || (i % {paused}), 'q' || (i % {running})),
    iif(part < 3, 'scheduled', 'pending'), '"user' || i || '@example.org"',
    iif(part < 2, 253402300797, {now} + (part = 2) * 86400)
FROM (SELECT value / 5 AS i, value % 5 AS part FROM generate_series(0, 5 * {fifth} - 1));

INSERT INTO _skein_limited_jobs (id, queue, key, slot_state, priority, run_at)
SELECT id, queue, 'key', 2, 0, {now} FROM _honker_live WHERE id % 5 = 3;

INSERT INTO _skein_concurrency_keys (queue, key, slot_count) SELECT DISTINCT queue, key, 1
FROM _skein_limited_jobs;

INSERT INTO _skein_paused_jobs SELECT id, queue, 'pending', {now} FROM _honker_live
WHERE id % 5 = 4;

INSERT INTO _skein_queues (queue, is_paused) SELECT DISTINCT queue, 1 FROM _skein_paused_jobs;

INSERT INTO _skein_steps (job_id, number, kind, name, began_at, suspended_attempt)
SELECT 5 * value, 0, 'signal', 'paid ' || value, {now} * 1000000, 0
FROM generate_series(1, {fiftieth});

INSERT INTO _honker_dead (id, queue, payload, attempts, max_attempts, last_error)
SELECT 5 * {fifth} + 2 + value, 'q0', value, 3, 3,
    'order ' || value || ': HTTP ' || (500 + value % 4)
FROM generate_series(1, {fiftieth});

UPDATE sqlite_sequence SET seq = seq + {fiftieth} WHERE name = '_honker_live';

INSERT INTO harel_transport_groups (group_id) SELECT 'g' || value
FROM generate_series(1, {fiftieth} - 1);

INSERT INTO harel_transport_messages (group_id, event)
SELECT 'g' || (value % 2 * (value / 2 % {fiftieth})), value FROM generate_series(1, {fifth});

INSERT INTO _honker_notifications (channel, payload)
SELECT 'c' || (value % 10), value FROM generate_series(1, {fifth});
