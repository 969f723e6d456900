-- The worker registry. `:clock` is the user's time in epoch seconds, or NULL for the server's.

-- name: report(clock: real?, id: text, description: text?, uptime: int, are_transports: bool[],
--     names: text[], increments: text[], transport: text, seqs: int[], errors: text[],
--     error_retentions: int[], worker_retention: int, totals_retention: int) -> exists
SELECT skein_report_worker(:clock, :id, :description, :uptime, :are_transports, :names, :increments,
    :transport, :seqs, :errors, :error_retentions, :worker_retention, :totals_retention);

-- name: probe(clock: real?) -> one (now: int, has_tables: bool)
-- Works on an older schema, and on an empty one.
SELECT floor(coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8))::bigint
    AS now, to_regclass('skein_workers') IS NOT NULL AS has_tables;

-- name: list_workers() -> many (description: text, started_at: int, reported_at: int)
SELECT description::text, started_at, reported_at FROM skein_workers;

-- name: list_totals() -> many (is_transport: bool, name: text, counters: text)
SELECT is_transport, name, counters::text FROM skein_work_totals;

-- name: find_error(transport: text, seq: int) -> one text
SELECT error FROM skein_message_errors WHERE transport = :transport AND seq = :seq;
