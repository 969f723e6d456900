-- compatible: programs of the previous version call the same functions.
-- Only their calls that would store a name of more than 1,000 bytes fail.
--
-- The SQL interface escapes texts as C++ does.
-- New objects get the privileges of the installation, and no function depends on the setting
-- `standard_conforming_strings`.

-- Migration 2 has created this table without privileges.
SELECT skein_copy_grants('skein_home', target)
FROM to_regclass('skein_long_names') AS target WHERE target IS NOT NULL;

-- Long names are no longer abbreviated, so nothing could reach what is stored under one. Locks, rate
-- limits and the keys of jobs that are gone do not count, because they lapse. Programs of 0.3 still
-- read `skein_long_names`, which therefore stays for one release.
DO $$
DECLARE
    name_column RECORD;
    long_name TEXT;
BEGIN
    IF to_regclass('skein_long_names') IS NULL THEN
        RETURN;
    END IF;
    LOCK skein_long_names IN SHARE MODE; -- waits for transactions that are storing a long name
    IF NOT EXISTS (SELECT FROM skein_long_names) THEN
        RETURN;
    END IF;
    FOR name_column IN SELECT n.* FROM skein_name_columns() n JOIN pg_class c ON c.oid = n.relation
        WHERE c.relname ~ '^skein_(jobs|paused_queues|schedules|events|consumers|notifications)$'
            OR c.relname ~ 'transport_(groups|messages)$'
    LOOP
        EXECUTE format('SELECT l.name FROM skein_long_names l JOIN %s t'
            ' ON t.%I = l.abbreviation COLLATE "default" LIMIT 1',
            name_column.relation, name_column.attribute) INTO long_name;
        IF long_name IS NOT NULL THEN
            RAISE 'cannot upgrade: %.% has a name of % bytes, which begins with "%". Names and keys may '
                'now have at most 1000 bytes, and groups 2684. Use the previous version of skein to finish '
                'or remove what has this name',
                name_column.relation, name_column.attribute, octet_length(long_name), left(long_name, 40);
        END IF;
    END LOOP;
END $$;

DROP FUNCTION IF EXISTS skein_keep_names, skein_forget_names, skein_full_name;
