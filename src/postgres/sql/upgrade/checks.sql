-- What precedes any change of the schema. C++ fills in <version>, and <modules> with the names of
-- the modules that the transaction goes on to create or upgrade.

-- text: refuse_downgrade
-- The statements of `schema_text` would otherwise replace the functions of a newer release.
DO $$
DECLARE
    newer CONSTANT TEXT := (SELECT min(name) FROM skein_parts
        WHERE name = ANY ('{<modules>}') AND version > <version>);
BEGIN
    IF newer IS NOT NULL THEN
        RAISE 'a newer skein has upgraded the module "%", and this script would downgrade it', newer
            USING HINT = 'Do not run the script of an older release after a rollback.';
    END IF;
END $$;

-- text: refuse_partial_upgrade
-- `schema_text` has only the transports that its caller has named.
DO $$
DECLARE
    left_out CONSTANT TEXT := (
        SELECT string_agg(substring(name FROM '^transport ([a-z_][a-z0-9_]{0,29})_$'), ', ')
        FROM skein_parts WHERE version < <version> AND name <> ALL ('{<modules>}'));
BEGIN
    IF left_out IS NOT NULL THEN
        RAISE 'cannot upgrade, because this script leaves out these transports: %', left_out
            USING HINT = 'Name all transports when you make the script, or run `skein init`.';
    END IF;
END $$;

-- text: lock_tables
-- An upgrade locks all of skein's tables before it changes any, so that no work is done in vain.
--
-- Other transactions lock these tables in any order. To avoid a deadlock with them, the upgrade
-- never waits while it holds a lock: it waits for one table, and then tries the others. If one of
-- those is in use, it releases all, and begins again with that one.
--
-- `skein_parts` stays readable, because the transaction that asks for the upgrade may have read it.
DO $$
DECLARE
    gives_up_at CONSTANT TIMESTAMPTZ := clock_timestamp() + interval '2 seconds';
    tables REGCLASS[] := ARRAY(
        SELECT c.oid FROM pg_class c
        WHERE c.relnamespace = quote_ident(current_schema())::regnamespace
            AND c.relkind IN ('r', 'p', 'v') AND pg_has_role(c.relowner, 'USAGE')
            AND (starts_with(c.relname, 'skein_') AND c.relname <> 'skein_parts'
                OR 'transport ' || substring(c.relname FROM '^(.+_)transport_(?:groups|messages)$')
                    IN (SELECT name FROM skein_parts))
        ORDER BY c.relkind, c.relname);
    next_table REGCLASS;
BEGIN
    IF NOT EXISTS (SELECT FROM skein_parts WHERE name = ANY ('{<modules>}') AND version < <version>)
    THEN
        RETURN;
    END IF;
    LOCK skein_parts IN SHARE ROW EXCLUSIVE MODE;
    LOOP
        BEGIN
            FOREACH next_table IN ARRAY tables LOOP
                EXECUTE format('LOCK %s %s', next_table,
                    CASE WHEN next_table <> tables[1] THEN 'NOWAIT' END);
            END LOOP;
            RETURN;
        EXCEPTION WHEN lock_not_available THEN
            IF next_table = tables[1] OR clock_timestamp() > gives_up_at THEN
                RAISE lock_not_available
                    USING MESSAGE = 'cannot upgrade while another transaction uses ' || next_table;
            END IF;
            tables := next_table || array_remove(tables, next_table);
        END;
    END LOOP;
END $$;
