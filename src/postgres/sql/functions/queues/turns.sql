-- Lets concurrency keys take turns.
--
-- A job that its key has held goes behind the jobs that are ready when it gets a slot. Its turn is
-- the second of that release, and a number from the sequence of job ids. In the index of pending
-- jobs, the two take the place of `run_at` and `id`. So the job sorts as if it had just been
-- enqueued, even while the clock stands still.
--
-- Only the turn of a pending job counts. Each release writes it anew, and a claim removes it. The
-- order within a key ignores turns.

-- Draws ascending numbers, which no job then gets as its id. Returns NULL to a role that may not
-- use the sequence; its turns are exact only to the second.
CREATE OR REPLACE FUNCTION _skein_draw_turns(turn_count INTEGER) RETURNS BIGINT[]
LANGUAGE plpgsql AS $$
BEGIN
    IF NOT has_sequence_privilege('skein_jobs_id_seq'::regclass, 'USAGE, UPDATE') THEN
        RETURN NULL;
    END IF;
    PERFORM _skein_need_new_numbers();
    RETURN ARRAY(SELECT nextval('skein_jobs_id_seq') FROM generate_series(1, turn_count));
END $$;

-- Makes held jobs pending, except those that another transaction has locked, and returns their ids.
-- They get turns in the second `turn_second`, or keep their own positions if that is NULL. After
-- the clock was set back, ready jobs have later seconds, and the last of those counts instead.
CREATE OR REPLACE FUNCTION _skein_release_jobs(ids BIGINT[], turn_second BIGINT) RETURNS BIGINT[]
LANGUAGE plpgsql AS $$
DECLARE
    locked_ids BIGINT[];
    numbers BIGINT[];
BEGIN
    IF ids = '{}' THEN
        RETURN ids;
    END IF;
    locked_ids := ARRAY(
        SELECT j.id FROM skein_jobs j WHERE j.id = ANY (ids) AND (j.state = _skein_held()) IS TRUE
        ORDER BY j.priority DESC, j.run_at, j.id FOR NO KEY UPDATE SKIP LOCKED);
    IF turn_second IS NOT NULL THEN
        numbers := _skein_draw_turns(cardinality(locked_ids));
    END IF;
    UPDATE skein_jobs j SET state = _skein_pending(),
        released_at = greatest(turn_second, (
            SELECT _skein_ready_time(ready) FROM skein_jobs ready
            WHERE ready.queue = j.queue AND ready.state = _skein_pending()
                AND _skein_ready_position(ready) > ARRAY[~j.priority, turn_second, NULL]
                AND _skein_ready_position(ready) < ARRAY[~j.priority, NULL]
            ORDER BY _skein_ready_position(ready) DESC LIMIT 1)),
        release_number = numbers[array_position(locked_ids, j.id)]
    WHERE j.id = ANY (locked_ids);
    RETURN locked_ids;
END $$;

-- Makes held jobs pending, and returns their ids. Each gets a turn, except the `arrivals`, which
-- have not waited.
CREATE OR REPLACE FUNCTION _skein_release_in_turn(ids BIGINT[], arrivals BIGINT[], now BIGINT)
RETURNS BIGINT[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN _skein_release_jobs(ARRAY(SELECT unnest(ids) INTERSECT SELECT unnest(arrivals)), NULL)
        || _skein_release_jobs(ARRAY(SELECT unnest(ids) EXCEPT SELECT unnest(arrivals)), now);
END $$;
