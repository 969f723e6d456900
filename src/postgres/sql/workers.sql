-- The worker registry. `:clock` is the user's time in epoch seconds, or NULL for the server's.

-- name: report(clock: real?, id: text, description: text?, uptime: int, are_transports: bool[],
--     names: text[], increments: text[], worker_retention: int, totals_retention: int,
--     entry_scopes: text[], entry_names: text[], entry_kinds: text[], entry_counters: text[],
--     backlog_limit: int)
--     -> exists
SELECT _skein_report_worker(:clock, :id, :description, :uptime, :are_transports, :names,
    :increments, :worker_retention, :totals_retention),
    _skein_record_history(:clock, :entry_scopes, :entry_names, :entry_kinds, :entry_counters,
        :backlog_limit);

-- name: probe(clock: real?) -> one (now: int, has_tables: bool)
-- Also works on an empty schema.
SELECT floor(coalesce(:clock::float8, extract(epoch FROM clock_timestamp())::float8))::bigint
    AS now, to_regclass('skein_parts') IS NOT NULL AS has_tables;

-- name: list_workers() -> many (description: text, started_at: int, reported_at: int)
SELECT description::text, started_at, reported_at FROM skein_workers;

-- name: list_totals() -> many (is_transport: bool, name: text, counters: text)
SELECT is_transport, name, counters::text FROM skein_work_totals;

-- name: find_error(transport: text, seq: int) -> one text
SELECT error FROM skein_message_errors WHERE transport = :transport AND seq = :seq;

-- name: list_history(scopes: text[], names: text[], widths: int[], after: int, now: int,
--     includes_kinds: bool) -> many (starts_at: int, scope: text, name: text, kind: text,
--     counters: text, backlog: int?, is_capped: bool)
-- Each row has the backlog of all its shards.
SELECT found.* FROM unnest(:scopes::text[], :names::text[]) AS source (scope, name),
    unnest(:widths::bigint[]) AS tier (width),
    LATERAL (SELECT h.starts_at, h.scope, h.name, h.kind, h.counters::text,
            (sum(h.backlog) OVER (PARTITION BY h.starts_at, h.kind))::bigint AS backlog, h.is_capped
        FROM skein_history h
        WHERE h.scope = source.scope AND h.name = source.name AND h.width = tier.width
            AND h.starts_at > :after AND h.starts_at <= :now
            AND (:includes_kinds OR h.kind = '')) AS found;
