-- The backlog of `benchmarks/inspection`, which fills in the braces.

INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
    created_at, limit_key)
SELECT CASE part WHEN 1 THEN 'paused' || i % {paused} ELSE 'q' || i % {running} END,
    CASE part WHEN 0 THEN _skein_held() WHEN 2 THEN _skein_scheduled() ELSE _skein_pending() END,
    '"user' || i || '@example.org"', 0, {now} + (part = 2)::int * 86400, 3, {now},
    CASE part WHEN 0 THEN 'key' END
FROM (SELECT n / 5 AS i, n % 5 AS part FROM generate_series(0, 5 * {fifth} - 1) AS n) AS numbers;

INSERT INTO skein_job_limits (queue, key, slot_count, look_at)
SELECT 'q' || i, 'key', 1, {now} FROM generate_series(0, {running} - 1) AS i;

INSERT INTO skein_paused_queues SELECT 'paused' || i FROM generate_series(0, {paused} - 1) AS i;

INSERT INTO skein_steps (job_id, number, kind, name, began_at, suspended_attempt)
SELECT 5 * i, 0, 'signal', 'paid ' || i, {now} * 1000000::bigint, 0
FROM generate_series(1, {fiftieth}) AS i;

INSERT INTO skein_jobs (queue, state, payload, priority, run_at, attempts, max_attempts, created_at,
    ended_at, last_error)
SELECT 'q0', _skein_dead(), i, 0, {now}, 3, 3, {now}, {now},
    'order ' || i || ': HTTP ' || 500 + i % 4
FROM generate_series(1, {fiftieth}) AS i;

INSERT INTO harel_transport_groups (group_id) SELECT 'g' || i
FROM generate_series(1, {fiftieth} - 1) AS i;

INSERT INTO harel_transport_messages (group_id, event)
SELECT 'g' || i % 2 * (i / 2 % {fiftieth}), i FROM generate_series(1, {fifth}) AS i;

INSERT INTO skein_notifications (channel, id, payload, created_at)
SELECT 'c' || i % 10, i, i, {now} FROM generate_series(1, {fifth}) AS i;
