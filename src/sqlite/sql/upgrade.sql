-- Parts of upgrades and of stand-ins, in which store/schema fills in the words in angle brackets.
-- They have no parameters, because `skein::schema` hands the statements to users.

-- text: record_version
INSERT INTO _skein_meta (name, version) VALUES ('<name>', <version>)
ON CONFLICT (name) DO UPDATE SET version = excluded.version;

-- text: groups_of_messages
-- Stands in for the table of groups, which the first version of the format did not have.
SELECT min(seq) AS rowid, group_id, 0.0 AS last_claimed_at, 0 AS priority, NULL AS routing_key,
    (SELECT lock_expiry FROM main.harel_transport_messages head
        WHERE head.group_id = m.group_id ORDER BY seq LIMIT 1) AS blocked_until,
    NULL AS blocked_at
FROM main.harel_transport_messages m GROUP BY group_id;

-- text: expiry_of_head
-- Stands in for the column `blocked_until` of the table of groups.
SELECT lock_expiry FROM main.harel_transport_messages m
WHERE m.group_id = main.harel_transport_groups.group_id ORDER BY seq LIMIT 1;

-- text: no_sequences
-- Stands in for SQLite's table `sqlite_sequence`.
SELECT NULL AS name, NULL AS seq WHERE 0;

-- text: origin
-- What the conditions of the first migrations know of a file, since the releases up to 1.0.0-rc.2
-- have recorded their formats in different ways. first_migration is NULL if it needs none of them.
-- has_main says whether it has more than transports and notifications.
WITH recorded (main, has_parts) AS (
    SELECT (SELECT version FROM _skein_meta WHERE name = 'main'), EXISTS (SELECT 1 FROM _skein_meta
        WHERE name IN ('queue', 'streams', 'locks', 'rate_limits', 'schedules'))
), origin (first_migration, has_main, has_jobs) AS (
    SELECT CASE WHEN EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_skein_jobs') THEN NULL
            WHEN main > 1 THEN (SELECT 3 FROM sqlite_schema WHERE name = '_skein_holds')
            WHEN main = 1 THEN 2
            WHEN has_parts OR (SELECT version FROM _skein_meta WHERE name = 'notifications') = 1
            THEN 1 END,
        main IS NOT NULL OR has_parts,
        (main IS NOT NULL OR has_parts)
            AND EXISTS (SELECT 1 FROM sqlite_schema WHERE name = '_honker_live')
    FROM recorded
);

-- text: has_main
SELECT 1 FROM origin WHERE has_main;
