-- The notices of deaths; see `queue_settings::on_death`.

-- A stored text as a JSON string. Its escapes (see wire/escaped_text.hpp) would turn into bytes
-- that JSON forbids, so NUL becomes a JSON escape, and any other byte U+FFFD.
CREATE OR REPLACE FUNCTION _skein_notice_text(stored TEXT) RETURNS TEXT LANGUAGE sql STABLE AS $$
    SELECT convert_from(decode(regexp_replace(
        replace(encode(convert_to(to_json(stored)::text, getdatabaseencoding()), 'hex'),
            'f48fb880', '5c7530303030'),
        'f48fb[89ab][89ab].', 'efbfbd', 'g'), 'hex'), getdatabaseencoding())
$$;

-- A payload as a notice repeats it. One that is not JSON can only have come from a file.
CREATE OR REPLACE FUNCTION _skein_notice_payload(payload TEXT) RETURNS TEXT
LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN CASE WHEN octet_length(payload) <= 4096 THEN payload::json::text ELSE 'null' END;
EXCEPTION WHEN data_exception OR statement_too_complex THEN
    RETURN 'null';
END $$;

-- Enqueues the notices of jobs that have just become dead letters. They count against a capacity,
-- but it is not enforced, so that no death fails, and no other job is dropped.
CREATE OR REPLACE FUNCTION _skein_enqueue_notices(dead_queues TEXT[], dead_ids BIGINT[], now BIGINT)
RETURNS VOID LANGUAGE plpgsql
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    target RECORD;
BEGIN
    -- A transport's call brings the collation "C" with it, which the index does not have.
    IF NOT EXISTS (SELECT FROM _skein_find_all_settings(dead_queues COLLATE "default") AS s
        WHERE s.on_death IS NOT NULL)
    THEN
        RETURN;
    END IF;
    PERFORM _skein_need_new_numbers();
    FOR target IN
        WITH added AS (
            INSERT INTO skein_jobs (queue, state, payload, priority, run_at, max_attempts,
                created_at, is_notice)
            SELECT s.on_death, _skein_pending(),
                format('{"id":%s,"queue":%s,"error":%s,"payload":%s}', j.id,
                    _skein_notice_text(j.queue), _skein_notice_text(coalesce(j.last_error, '')),
                    _skein_notice_payload(j.payload)),
                0, now, _skein_default_max_attempts(), now, true
            FROM skein_jobs j CROSS JOIN LATERAL _skein_find_settings(j.queue) AS s
            WHERE j.id = ANY (dead_ids) AND NOT j.is_notice AND s.on_death IS NOT NULL
            ORDER BY j.id
            RETURNING queue, id
        )
        SELECT a.queue, array_agg(a.id) AS ids, min(a.id) AS first_id FROM added a GROUP BY a.queue
    LOOP
        PERFORM _skein_lower_watermark('queue ' || target.queue,
                _skein_rest_of_priority(0, now, target.first_id)),
            _skein_wake('queue ' || target.queue);
        PERFORM _skein_count_jobs(c.queue, target.ids) FROM skein_capacities c
        WHERE c.queue = target.queue;
    END LOOP;
END $$;
