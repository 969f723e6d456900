-- Named locks in the SQL interface.

CREATE OR REPLACE FUNCTION skein_lock_acquire(name TEXT, owner TEXT, ttl_s DOUBLE PRECISION,
    anchor REGCLASS = 'skein_parts')
RETURNS BIGINT LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
    ttl CONSTANT BIGINT :=
        ceil(_skein_checked_seconds('ttl_s', _skein_required('ttl_s', ttl_s)::numeric,
            'more than zero'));
BEGIN
    RETURN (SELECT l.fence FROM _skein_acquire_lock(NULL, stored_name, stored_owner, ttl) AS l);
END $$;

COMMENT ON FUNCTION skein_lock_acquire(TEXT, TEXT, DOUBLE PRECISION, REGCLASS) IS
    'Public: takes a named lock, and returns its fence; NULL if another owner holds it.';

CREATE OR REPLACE FUNCTION skein_lock_renew(name TEXT, owner TEXT, ttl_s DOUBLE PRECISION,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_required_name('name', name);
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
    ttl CONSTANT BIGINT :=
        ceil(_skein_checked_seconds('ttl_s', _skein_required('ttl_s', ttl_s)::numeric,
            'more than zero'));
BEGIN
    RETURN EXISTS (
        SELECT FROM _skein_renew_locks(NULL, ARRAY[stored_name], ARRAY[stored_owner], ARRAY[ttl]));
END $$;

COMMENT ON FUNCTION skein_lock_renew(TEXT, TEXT, DOUBLE PRECISION, REGCLASS) IS
    'Public: extends a named lock; false if this owner has lost it.';

CREATE OR REPLACE FUNCTION skein_lock_release(name TEXT, owner TEXT,
    anchor REGCLASS = 'skein_parts')
RETURNS BOOLEAN LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $$
DECLARE
    own_path CONSTANT TEXT := set_config('search_path',
        (pg_identify_object('pg_class'::regclass, anchor, 0)).schema || ', pg_temp', true);
    stored_name CONSTANT TEXT := _skein_escaped(_skein_required('name', name));
    stored_owner CONSTANT TEXT := _skein_escaped(_skein_required('owner', owner));
BEGIN
    DELETE FROM skein_locks l WHERE l.name = stored_name AND l.owner = stored_owner;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM _skein_wake('lock ' || stored_name);
    RETURN true;
END $$;

COMMENT ON FUNCTION skein_lock_release(TEXT, TEXT, REGCLASS) IS
    'Public: releases a named lock; false if it belongs to another owner.';
