-- Counts the jobs that enter and leave each queue. The table and its triggers exist only while
-- counting is switched on.

-- Adds to a row of the queue that no other transaction has locked, so that none waits for another.
-- A queue therefore has as many rows as transactions have ever written to it at the same time.
CREATE OR REPLACE FUNCTION skein_add_throughput(queue_name TEXT, enqueued_count BIGINT,
    ended_count BIGINT)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    free_id CONSTANT BIGINT := (SELECT t.id FROM skein_throughput t WHERE t.queue = queue_name
        LIMIT 1 FOR UPDATE SKIP LOCKED);
BEGIN
    IF free_id IS NULL THEN
        INSERT INTO skein_throughput (queue, enqueued, ended)
        VALUES (queue_name, enqueued_count, ended_count);
    ELSE
        UPDATE skein_throughput t
        SET enqueued = t.enqueued + enqueued_count, ended = t.ended + ended_count
        WHERE t.id = free_id;
    END IF;
END $$;

-- Counts the jobs that a statement has made live, or has ended.
CREATE OR REPLACE FUNCTION skein_note_throughput() RETURNS TRIGGER
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
BEGIN
    IF TG_OP = 'INSERT' THEN
        PERFORM skein_add_throughput(n.queue, count(*), 0) FROM new_rows n
        WHERE n.state < skein_finished() GROUP BY n.queue;
    ELSIF TG_OP = 'DELETE' THEN
        PERFORM skein_add_throughput(o.queue, 0, count(*)) FROM old_rows o
        WHERE o.state < skein_finished() GROUP BY o.queue;
    ELSE
        PERFORM skein_add_throughput(o.queue, 0, count(*))
        FROM old_rows o JOIN new_rows n ON n.id = o.id
        WHERE o.state < skein_finished() AND n.state >= skein_finished() GROUP BY o.queue;
    END IF;
    RETURN NULL;
END $$;

-- Switches counting on or off. Changing a trigger waits for all transactions that have written
-- jobs, and blocks new writers meanwhile. The session's lock timeout keeps that short.
CREATE OR REPLACE FUNCTION skein_count_throughput(is_on BOOLEAN) RETURNS VOID
LANGUAGE plpgsql AS $$
BEGIN
    DROP TRIGGER IF EXISTS skein_count_new_jobs ON skein_jobs;
    DROP TRIGGER IF EXISTS skein_count_ended_jobs ON skein_jobs;
    DROP TRIGGER IF EXISTS skein_count_removed_jobs ON skein_jobs;
    IF NOT is_on THEN
        DROP TABLE IF EXISTS skein_throughput;
        RETURN;
    END IF;
    CREATE TABLE IF NOT EXISTS skein_throughput (
        id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        queue TEXT NOT NULL,
        enqueued BIGINT NOT NULL,
        ended BIGINT NOT NULL
    );
    PERFORM skein_copy_grants('skein_jobs', 'skein_throughput');
    CREATE INDEX IF NOT EXISTS skein_throughput_by_queue ON skein_throughput (queue);
    CREATE TRIGGER skein_count_new_jobs AFTER INSERT ON skein_jobs
        REFERENCING NEW TABLE AS new_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
    CREATE TRIGGER skein_count_ended_jobs AFTER UPDATE ON skein_jobs
        REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
    CREATE TRIGGER skein_count_removed_jobs AFTER DELETE ON skein_jobs
        REFERENCING OLD TABLE AS old_rows
        FOR EACH STATEMENT EXECUTE FUNCTION skein_note_throughput();
END $$;
