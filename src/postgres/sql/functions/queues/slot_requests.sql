-- Decides who assigns the slots of concurrency keys, and when; slots.sql says how.
--
-- Assigning slots locks the key's row in `skein_job_limits`, and every ack of the key needs that
-- lock. So who does it depends on the caller:
--
--     a call that commits at once        does it at once
--     a longer transaction               does it in its commit
--     one with a snapshot of its own     leaves it to the next claim, as it would count wrongly
--     one that has changed its role      leaves it to the next claim, too; see `_skein_can_defer`
--
-- The last three record what is to be done in `skein_slot_requests`. The commit's part is a
-- deferred trigger, which runs with the role that commits.
--
-- Two callers must lock a key although they may stay open: a claim that has changed its role, and
-- a trigger that SET CONSTRAINTS fires. They *keep* the key, which an advisory lock announces.
-- Nobody waits for such a key: its requests are left to a later claim.

-- The keys of a queue share 256 locks, so that no transaction can fill the server's lock table.
CREATE OR REPLACE FUNCTION _skein_kept_key_lock(queue_name TEXT, key_name TEXT) RETURNS BIGINT
LANGUAGE sql STABLE AS $$
    SELECT hashtextextended(queue_name, 'skein_job_limits'::regclass::oid::bigint)
        # (hashtext(key_name) & 255)
$$;

-- Keeps a key unless another transaction has locked it, and returns whether it does. The caller may
-- keep other keys already, so waiting could deadlock.
CREATE OR REPLACE FUNCTION _skein_try_keep_key(queue_name TEXT, key_name TEXT) RETURNS BOOLEAN
LANGUAGE plpgsql AS $$
BEGIN
    IF NOT pg_try_advisory_xact_lock(_skein_kept_key_lock(queue_name, key_name)) THEN
        RETURN false;
    END IF;
    RETURN EXISTS (SELECT FROM skein_job_limits l WHERE l.queue = queue_name AND l.key = key_name
            FOR NO KEY UPDATE SKIP LOCKED)
        OR NOT EXISTS (SELECT FROM skein_job_limits l
            WHERE l.queue = queue_name AND l.key = key_name);
END $$;

-- Whether no other transaction keeps a key. If so, and this one `may_stay_open`, it now keeps it.
CREATE OR REPLACE FUNCTION _skein_may_lock_key(queue_name TEXT, key_name TEXT,
    may_stay_open BOOLEAN = false)
RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT CASE WHEN may_stay_open THEN _skein_try_keep_key(queue_name, key_name)
        ELSE NOT _skein_is_locked_alone(_skein_kept_key_lock(queue_name, key_name)) END
$$;

-- Leaves the request for a kept key to claims, and returns no row of the key. Only the first such
-- request wakes them, or a claim could wake itself again and again.
CREATE OR REPLACE FUNCTION _skein_postpone_request(request skein_slot_requests)
RETURNS skein_job_limits LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_wake('queue ' || request.queue) WHERE NOT EXISTS (
        SELECT FROM skein_slot_requests r WHERE r.queue = request.queue AND r.is_for_claims);
    INSERT INTO skein_slot_requests (queue, key, slots, first, enqueued_at, arrivals,
        has_new_settings, is_for_claims)
    VALUES (request.queue, request.key, request.slots, request.first, request.enqueued_at,
        request.arrivals, request.has_new_settings, true);
    RETURN NULL;
END $$;

-- Serves one request for each of some keys, which must be in the order of their names. It reads
-- their settings only once it has locked them.
CREATE OR REPLACE FUNCTION _skein_serve_slot_requests(requests skein_slot_requests[],
    clock DOUBLE PRECISION, may_stay_open BOOLEAN = false)
RETURNS VOID LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    limits skein_job_limits[];
    queues TEXT[];
BEGIN
    SELECT array_agg(CASE WHEN _skein_may_lock_key(r.queue, r.key, may_stay_open)
            THEN _skein_lock_limit(r) ELSE _skein_postpone_request(r) END),
        ARRAY(SELECT DISTINCT n.queue FROM unnest(requests) AS n)
    INTO limits, queues FROM unnest(requests) AS r;
    PERFORM _skein_grant_slots(
        ARRAY(SELECT _skein_update_limit(unnest(limits), unnest(requests),
            EXISTS (SELECT FROM unnest(queues) AS q
                WHERE EXISTS (SELECT FROM _skein_find_settings(q) AS s
                        WHERE s.key_concurrency IS NOT NULL OFFSET 0)
                    -- Reading this column rules out an index-only scan of all keys.
                    OR EXISTS (SELECT FROM skein_key_settings s
                        WHERE s.queue = q AND s.concurrency >= 0
                        ORDER BY s.key DESC OFFSET 0)))
        ),
        ARRAY(SELECT unnest(r.arrivals) FROM unnest(requests) AS r), _skein_now(clock));
END $$;

-- Whether a deferred trigger would fire, and have the privileges of the current role. Inside a
-- SECURITY DEFINER function or after SET ROLE, the role that commits may lack them. Such a trigger
-- could run as its definer, but would resolve names in a schema to which other roles may add
-- functions.
CREATE OR REPLACE FUNCTION _skein_can_defer() RETURNS BOOLEAN LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN pg_has_role(session_user, current_user, 'USAGE') AND _skein_is_own_role()
        AND current_setting('session_replication_role') <> 'replica';
END $$;

-- Whether a deferred trigger runs because of SET CONSTRAINTS, so that the commit may be far off. To
-- undo an earlier such statement, whoever causes a trigger first defers it again.
CREATE OR REPLACE FUNCTION _skein_is_fired_early() RETURNS BOOLEAN LANGUAGE sql AS $$
    SELECT (current_query() ~* E'set\\s+constraints') IS TRUE
$$;

-- Serves requests for slots now, or records them for the commit or for the next claim.
CREATE OR REPLACE FUNCTION _skein_submit_slot_requests(requests skein_slot_requests[],
    clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    are_for_claims BOOLEAN;
BEGIN
    IF _skein_commits_at_once() THEN
        PERFORM _skein_serve_slot_requests(requests, clock);
    ELSE
        are_for_claims :=
            current_setting('transaction_isolation') <> 'read committed' OR NOT _skein_can_defer();
        SET CONSTRAINTS skein_slots_in_commit DEFERRED;
        INSERT INTO skein_slot_requests (queue, key, slots, first, enqueued_at, arrivals,
            has_new_settings, instant, is_for_claims)
        SELECT r.queue, r.key, r.slots, r.first, r.enqueued_at, r.arrivals, r.has_new_settings,
            clock, are_for_claims
        FROM unnest(requests) AS r;
        PERFORM _skein_wake('queue ' || r.queue) FROM unnest(requests) AS r WHERE are_for_claims;
    END IF;
END $$;

-- Assigns the slots of each key that is not NULL, now or later. The arrays have an element for each
-- job. `ids` only matter for jobs that the caller has made held. An enqueue also passes the keys'
-- `limits`. `instant` is the caller's time, or NULL for the server's.
CREATE OR REPLACE FUNCTION _skein_assign_slots(queues TEXT[], keys TEXT[], ids BIGINT[] = '{}',
    limits BIGINT[] = '{}', instant DOUBLE PRECISION = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    PERFORM _skein_submit_slot_requests(ARRAY(
        SELECT ROW(NULL, n.queue, n.key, (max(ARRAY[n.number, n.slots]))[2],
            min((SELECT _skein_job_position(j.priority, j.run_at, j.id) FROM skein_jobs j
                WHERE j.id = n.id)), CASE WHEN count(n.slots) > 0 THEN floor(instant) END,
            NULL, NULL, NULL, array_remove(array_agg(n.id), NULL), false, NULL)::skein_slot_requests
        FROM unnest(queues, keys, ids, limits) WITH ORDINALITY AS n (queue, key, id, slots, number)
        WHERE n.key IS NOT NULL GROUP BY n.queue, n.key ORDER BY n.queue, n.key), instant);
END $$;

-- Requests for keys of one queue whose jobs have not changed, in the order of their names.
CREATE OR REPLACE FUNCTION _skein_requests_for(queue_name TEXT, keys TEXT[],
    has_new_settings BOOLEAN)
RETURNS skein_slot_requests[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(
        SELECT ROW(NULL, queue_name, n.key, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
            has_new_settings, NULL)::skein_slot_requests
        FROM unnest(keys) AS n (key) GROUP BY n.key ORDER BY n.key);
END $$;

-- Merges recorded requests into one for each key, in the order of their names. Their times advance
-- by the seconds that they have waited, since `_skein_forget_keys` relies on recent ones.
CREATE OR REPLACE FUNCTION _skein_merge_slot_requests(requests skein_slot_requests[])
RETURNS skein_slot_requests[] LANGUAGE plpgsql AS $$
BEGIN
    RETURN ARRAY(
        SELECT ROW(NULL, r.queue, r.key,
            (array_agg(r.slots ORDER BY r.slots IS NULL, r.requested_at DESC))[1], min(r.first),
            max(r.enqueued_at + extract(epoch FROM clock_timestamp() - r.requested_at)::bigint),
            NULL, NULL, NULL, array_remove(array_agg(arrival), NULL), bool_or(r.has_new_settings),
            NULL)::skein_slot_requests
        FROM unnest(requests) AS r LEFT JOIN LATERAL unnest(r.arrivals) AS arrival ON true
        GROUP BY r.queue, r.key ORDER BY r.queue, r.key);
END $$;

-- The first call serves all requests of the transaction, so that commits lock keys in the same
-- order.
CREATE OR REPLACE FUNCTION _skein_serve_slot_request_in_commit() RETURNS TRIGGER LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT :=
        set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
    own RECORD;
BEGIN
    IF EXISTS (SELECT FROM skein_slot_requests r WHERE r.id = NEW.id) THEN
        WITH taken AS (
            DELETE FROM skein_slot_requests r
            WHERE r.transaction_id = NEW.transaction_id AND NOT r.is_for_claims RETURNING r
        )
        SELECT array_agg(r) AS requests, max((r).instant) AS instant INTO own FROM taken;
        PERFORM _skein_serve_slot_requests(_skein_merge_slot_requests(own.requests), own.instant,
            _skein_is_fired_early());
    END IF;
    RETURN NULL;
END $$;

DO $$
BEGIN
    CREATE CONSTRAINT TRIGGER skein_slots_in_commit AFTER INSERT ON skein_slot_requests
    INITIALLY DEFERRED FOR EACH ROW WHEN (NOT NEW.is_for_claims)
    EXECUTE FUNCTION _skein_serve_slot_request_in_commit();
EXCEPTION WHEN duplicate_object THEN
    NULL; -- such a trigger cannot be replaced
END $$;

-- Submits the requests of a claim. A claim that cannot defer them serves them at once, because the
-- next claim may be no better off.
CREATE OR REPLACE FUNCTION _skein_serve_in_claim(requests skein_slot_requests[],
    clock DOUBLE PRECISION)
RETURNS VOID LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' AND NOT _skein_can_defer() THEN
        PERFORM _skein_serve_slot_requests(requests, clock, NOT _skein_commits_at_once());
    ELSE
        PERFORM _skein_submit_slot_requests(requests, clock);
    END IF;
END $$;

-- Takes up the requests that were left to claims.
CREATE OR REPLACE FUNCTION _skein_take_slot_requests(queue_name TEXT, clock DOUBLE PRECISION = NULL)
RETURNS VOID LANGUAGE plpgsql AS $$
DECLARE
    requests skein_slot_requests[];
BEGIN
    WITH taken AS (
        DELETE FROM skein_slot_requests WHERE id = ANY (ARRAY(
            SELECT r.id FROM skein_slot_requests r WHERE r.queue = queue_name AND r.is_for_claims
                AND r.transaction_id >= _skein_request_horizon(queue_name)
                AND _skein_may_lock_key(r.queue, r.key)
            LIMIT _skein_sweep_size() FOR UPDATE SKIP LOCKED))
        RETURNING skein_slot_requests AS r
    )
    SELECT array_agg(r) INTO requests FROM taken;
    PERFORM _skein_serve_in_claim(_skein_merge_slot_requests(requests), clock);
END $$;
