-- Lets the role `web` enqueue to one queue of skein in the schema `work`, and do nothing else. Run
-- this as the owner of the schema, after `skein init`. No role may be able to call both this
-- wrapper and skein's own functions; SECURITY.md says why.

CREATE SCHEMA work_web;
CREATE FUNCTION work_web.enqueue_email(payload JSON, customer TEXT) RETURNS BIGINT
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT work.skein_enqueue('emails', payload, concurrency_key => customer)
$$;
REVOKE ALL ON FUNCTION work_web.enqueue_email FROM PUBLIC;
GRANT USAGE ON SCHEMA work_web TO web;
GRANT EXECUTE ON FUNCTION work_web.enqueue_email TO web;
