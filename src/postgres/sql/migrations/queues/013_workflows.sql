-- compatible: the new column has a default, and older programs reach the new tables only through functions.
--
-- Steps, dependencies and signals. Times are epoch microseconds, unless a comment says otherwise.
-- The indexes on expressions match only the conditions that are meant for them, so a plan has no choice.

-- Whether the job has had steps, dependencies or dependents. The end of any other job skips the tables
-- below.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS is_in_workflow BOOLEAN NOT NULL DEFAULT false;

-- See functions/queues/steps.sql. The job is suspended in a step while it is live and its `attempts`
-- equal `suspended_attempt`.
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
    PRIMARY KEY (job_id, number)
);

CREATE INDEX IF NOT EXISTS skein_steps_awaiting_signal
ON skein_steps (name, coalesce(deadline, skein_max_bigint()))
WHERE (kind = 'signal' AND ended_at IS NULL) IS TRUE;

-- See functions/queues/dependencies.sql. A job that is held for its dependencies has the state
-- `skein_waiting()` and the `hold_reason` 'other_jobs'. It keeps the three columns of its due time. Its
-- `hold_subject` and `hold_attempt` are NULL, and its `hold_place` is NULL or the dependency that was
-- last seen live.
CREATE TABLE IF NOT EXISTS skein_dependencies (
    job_id BIGINT,
    dependency_id BIGINT,
    queue TEXT NOT NULL, -- that of `job_id`
    is_child BOOLEAN NOT NULL DEFAULT false,
    is_awaited BOOLEAN NOT NULL DEFAULT false,
    is_after BOOLEAN NOT NULL DEFAULT false, -- whether `enqueue_options::after` names it
    is_required BOOLEAN NOT NULL DEFAULT false, -- the same, without `even_if_failed`
    PRIMARY KEY (job_id, dependency_id)
);

CREATE INDEX IF NOT EXISTS skein_dependencies_awaited
ON skein_dependencies ((~job_id), (~dependency_id)) WHERE is_awaited;

CREATE INDEX IF NOT EXISTS skein_dependencies_on_job ON skein_dependencies ((dependency_id + 0));

-- How a dependency has ended; it is live while it has no row here. A row without one in
-- `skein_dependencies` means nothing, and is removed later.
CREATE TABLE IF NOT EXISTS skein_dependency_ends (
    job_id BIGINT,
    dependency_id BIGINT,
    outcome BIGINT NOT NULL, -- such as `skein_outcome_finished()`
    last_error TEXT,
    died_at BIGINT, -- in seconds
    is_fatal BOOLEAN NOT NULL, -- whether it is required, and has not finished
    PRIMARY KEY (job_id, dependency_id)
);

CREATE INDEX IF NOT EXISTS skein_dependency_ends_fatal
ON skein_dependency_ends ((~job_id), (dependency_id + 0)) WHERE is_fatal;

-- Jobs whose dependencies the next claim of their queue looks at; see functions/queues/reviews.sql. A
-- needless request does no harm.
CREATE TABLE IF NOT EXISTS skein_review_requests (
    id UUID PRIMARY KEY DEFAULT gen_random_uuid(),
    queue TEXT NOT NULL,
    job_id BIGINT NOT NULL
);

CREATE INDEX IF NOT EXISTS skein_review_requests_by_queue ON skein_review_requests (queue);

-- See functions/queues/signals.sql.
CREATE TABLE IF NOT EXISTS skein_signals (
    name TEXT PRIMARY KEY,
    value TEXT NOT NULL,
    sent_at BIGINT NOT NULL,
    expires_at BIGINT -- in seconds; NULL keeps it forever
);

CREATE INDEX IF NOT EXISTS skein_signals_expiring ON skein_signals (expires_at)
WHERE expires_at IS NOT NULL;

-- Copies of the signals that may not have reached all waiting steps yet. A copy outlasts its signal.
CREATE TABLE IF NOT EXISTS skein_signal_deliveries (
    name TEXT,
    value TEXT NOT NULL,
    sent_at BIGINT,
    expires_at BIGINT,
    PRIMARY KEY (name, sent_at)
);

SELECT skein_copy_grants('skein_jobs', target), skein_vacuum_early(target)
FROM unnest(ARRAY['skein_steps', 'skein_dependencies', 'skein_dependency_ends', 'skein_review_requests',
    'skein_signals', 'skein_signal_deliveries']::regclass[]) AS target;

-- It gets more parameters.
DROP FUNCTION IF EXISTS skein_enqueue_batch(DOUBLE PRECISION, TEXT[], TEXT[], BIGINT[], BIGINT[],
    BIGINT[], BIGINT[], BIGINT[], TEXT[], TEXT[], BOOLEAN[], BIGINT[], TEXT[], TEXT[], BIGINT[],
    DOUBLE PRECISION[], DOUBLE PRECISION[], DOUBLE PRECISION[], BIGINT[], DOUBLE PRECISION[], REGCLASS);
