-- The states of jobs in the SQL interface.

CREATE OR REPLACE FUNCTION skein_job_state(id BIGINT, anchor REGCLASS = 'skein_parts')
RETURNS TEXT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    job_id CONSTANT BIGINT := _skein_required('id', id);
BEGIN
    RETURN (SELECT j.state FROM _skein_job_states(NULL) AS j WHERE j.id = job_id);
END $$;

COMMENT ON FUNCTION skein_job_state(BIGINT, REGCLASS) IS 'Public: returns the state of a job.';

CREATE OR REPLACE FUNCTION skein_counts(queue TEXT, anchor REGCLASS = 'skein_parts')
RETURNS TABLE (pending BIGINT, scheduled BIGINT, held BIGINT, suspended BIGINT, processing BIGINT,
    finished BIGINT, dead BIGINT)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_queue CONSTANT TEXT := _skein_required_name('queue', queue);
BEGIN
    RETURN QUERY SELECT
        count(*) FILTER (WHERE state = 'pending'),
        count(*) FILTER (WHERE state = 'scheduled'),
        count(*) FILTER (WHERE state = 'held'),
        count(*) FILTER (WHERE state = 'suspended'),
        count(*) FILTER (WHERE state = 'processing'),
        count(*) FILTER (WHERE state = 'finished'),
        count(*) FILTER (WHERE state = 'dead')
    FROM (SELECT j.state FROM _skein_job_states(NULL) AS j WHERE j.queue = stored_queue OFFSET 0)
        AS jobs;
END $$;

COMMENT ON FUNCTION skein_counts(TEXT, REGCLASS) IS 'Public: counts the jobs of a queue by state.';
