-- Steps, dependencies and signals. Times are epoch microseconds, unless a comment says otherwise.
-- The indexes on expressions match only the conditions that are meant for them, so a plan has no
-- choice.

-- See functions/queues/steps.sql. The job is suspended in a step while it is live and its
-- `attempts` equal `suspended_attempt`.
CREATE TABLE IF NOT EXISTS skein_steps (
    job_id BIGINT,
    number BIGINT,
    kind TEXT NOT NULL, -- the name of a `step_kind`
    name TEXT NOT NULL,
    began_at BIGINT NOT NULL,
    ended_at BIGINT,
    deadline BIGINT,
    value TEXT,
    suspended_attempt BIGINT,
    error TEXT, -- the message of a failure that the handler has caught
    refused_value TEXT, -- of a signal that the job could not decode
    follows BIGINT, -- NULL if the job's steps may come in any order; see backend/step_order.hpp
    bypassed_attempt BIGINT, -- the job's `attempts` when its handler reached another step instead
    reached_instead TEXT, -- describes that step
    PRIMARY KEY (job_id, number)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_steps IS 'Internal: the steps and waits of live jobs and dead letters.';

CREATE INDEX IF NOT EXISTS skein_steps_awaiting_signal
ON skein_steps (name, coalesce(deadline, _skein_max_bigint()))
WHERE (kind = 'signal' AND ended_at IS NULL) IS TRUE;

CREATE INDEX IF NOT EXISTS skein_steps_awaiting_jobs ON skein_steps (began_at)
WHERE (kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL) IS TRUE;

CREATE INDEX IF NOT EXISTS skein_steps_bypassed ON skein_steps (bypassed_attempt)
WHERE (bypassed_attempt IS NOT NULL) IS TRUE;

-- A row lasts as long as its child is live or a dead letter, even if its ancestors have ended.
CREATE TABLE IF NOT EXISTS skein_children (
    id BIGINT PRIMARY KEY,
    parent_id BIGINT NOT NULL,
    root_id BIGINT NOT NULL
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_children IS 'Internal: the jobs that other jobs have created.';

CREATE INDEX IF NOT EXISTS skein_children_by_parent ON skein_children (parent_id);

CREATE INDEX IF NOT EXISTS skein_children_by_root ON skein_children (root_id);

-- See functions/queues/dependencies.sql. A job that is held for its dependencies has the state
-- `_skein_waiting()` and the `hold_reason` 'other_jobs'. It keeps the three columns of its due
-- time. A job whose wait has a deadline is not held, but scheduled for that deadline.
CREATE TABLE IF NOT EXISTS skein_dependencies (
    job_id BIGINT,
    dependency_id BIGINT,
    queue TEXT NOT NULL, -- that of `job_id`
    is_child BOOLEAN NOT NULL DEFAULT false,
    is_awaited BOOLEAN NOT NULL DEFAULT false,
    is_after BOOLEAN NOT NULL DEFAULT false, -- whether `enqueue_options::after` names it
    is_required BOOLEAN NOT NULL DEFAULT false, -- `is_after`, but not `even_if_failed`
    PRIMARY KEY (job_id, dependency_id)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_dependencies IS 'Internal: the jobs whose end a job needs to know.';

CREATE INDEX IF NOT EXISTS skein_dependencies_awaited
ON skein_dependencies ((~job_id), (~dependency_id)) WHERE is_awaited;

CREATE INDEX IF NOT EXISTS skein_dependencies_on_job ON skein_dependencies ((dependency_id + 0));

-- A dependency is live while it has no row here. A row without one in
-- `skein_dependencies` means nothing, and is removed later.
CREATE TABLE IF NOT EXISTS skein_dependency_ends (
    job_id BIGINT,
    dependency_id BIGINT,
    outcome BIGINT NOT NULL, -- such as `_skein_outcome_finished()`
    last_error TEXT,
    died_at BIGINT, -- in seconds
    is_fatal BOOLEAN NOT NULL, -- whether it is required, and has not finished
    result TEXT, -- a copy, which outlasts the row in `skein_job_results`
    PRIMARY KEY (job_id, dependency_id)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_dependency_ends IS 'Internal: how dependencies have ended.';

CREATE INDEX IF NOT EXISTS skein_dependency_ends_fatal
ON skein_dependency_ends ((~job_id), (dependency_id + 0)) WHERE is_fatal;

-- See functions/queues/dependencies.sql. Only a transaction that has locked the job writes its row.
CREATE TABLE IF NOT EXISTS skein_watch_requests (
    job_id BIGINT PRIMARY KEY,
    dependency_ids BIGINT[] NOT NULL,
    is_for_commit BOOLEAN NOT NULL -- whether its own commit tries to serve it, before any review
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_watch_requests IS
    'Internal: dependencies that may end without telling the job that depends on them.';

-- See functions/queues/reviews.sql. A needless request does no harm.
CREATE TABLE IF NOT EXISTS skein_review_requests (
    id UUID PRIMARY KEY DEFAULT gen_random_uuid(),
    queue TEXT NOT NULL,
    job_id BIGINT NOT NULL,
    transaction_id BIGINT NOT NULL DEFAULT txid_current()
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_review_requests IS
    'Internal: jobs whose dependencies the next claim of their queue must check.';

CREATE INDEX IF NOT EXISTS skein_review_requests_by_queue
ON skein_review_requests (queue, transaction_id);

-- See functions/queues/signals.sql.
CREATE TABLE IF NOT EXISTS skein_signals (
    name TEXT PRIMARY KEY,
    value TEXT NOT NULL,
    sent_at BIGINT NOT NULL,
    expires_at BIGINT -- in seconds; NULL keeps it forever
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_signals IS 'Internal: the signals that are still kept.';

CREATE INDEX IF NOT EXISTS skein_signals_expiring ON skein_signals (expires_at)
WHERE expires_at IS NOT NULL;

-- A copy stays until it is delivered, even if its signal expires first.
CREATE TABLE IF NOT EXISTS skein_signal_deliveries (
    name TEXT,
    value TEXT NOT NULL,
    sent_at BIGINT,
    expires_at BIGINT,
    transaction_id BIGINT NOT NULL DEFAULT txid_current(),
    PRIMARY KEY (name, sent_at)
) WITH (autovacuum_vacuum_scale_factor = 0.02, vacuum_truncate = off);

COMMENT ON TABLE skein_signal_deliveries IS
    'Internal: copies of the signals that may not have reached all waiting steps yet.';

CREATE INDEX IF NOT EXISTS skein_signal_deliveries_by_age
ON skein_signal_deliveries (transaction_id);
