-- The worker registry. `:clock` is the user's time in epoch seconds, or NULL for the server's.

-- name: report(clock, id, description, uptime, are_transports, names, increments, transport, seqs,
--     errors, error_retentions, worker_retention, totals_retention)
SELECT skein_report_worker(:clock, :id, :description, :uptime, :are_transports, :names, :increments,
    :transport, :seqs, :errors, :error_retentions, :worker_retention, :totals_retention);

-- name: probe(clock)
-- columns: now, has_tables
-- Works on an older schema, and on an empty one.
SELECT floor(coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8))::bigint,
    to_regclass('skein_workers') IS NOT NULL;

-- name: list_workers()
-- columns: description, started_at, reported_at
SELECT description::text, started_at, reported_at FROM skein_workers;

-- name: list_totals()
-- columns: is_transport, name, counters
SELECT is_transport, name, counters::text FROM skein_work_totals;

-- name: find_error(transport, seq)
SELECT error FROM skein_message_errors WHERE transport = :transport AND seq = :seq;
