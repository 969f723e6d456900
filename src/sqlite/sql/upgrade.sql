-- Parts of upgrades and of stand-ins, in which store/schema fills in the words in angle brackets.
-- They have no parameters, because `skein::schema` hands the statements to users.

-- text: record_version
INSERT INTO _skein_meta (name, version) VALUES ('<name>', <version>)
ON CONFLICT (name) DO UPDATE SET version = excluded.version;

-- text: forget_largest_payload
-- 1.0.0-rc.1 stored this size among the versions.
DELETE FROM _skein_meta WHERE name = 'largest payload';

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

-- text: has_side_tables_of_rc_1
-- Each of those tables had an optional trigger on the end of a job, except for these two.
SELECT 1 FROM _skein_uncounted_attempts UNION ALL SELECT 1 FROM _skein_message_letters
UNION ALL
SELECT 1 FROM sqlite_schema
WHERE type = 'trigger' AND tbl_name = '_honker_live' AND name GLOB '_skein_forget_*'
LIMIT 1;

-- text: advise_on_rc_1
-- Says what to do if 1.0.0-rc.1 has stored something that this version cannot continue.
SELECT printf('keys no longer have stored rates; pace their jobs with skein::throttled, and first'
    || ' run `skein configure %s --concurrency-key %s --rate none` with skein 1.0.0-rc.1, and'
    || ' likewise for any other such key', quote(queue), quote(key))
FROM _skein_key_settings WHERE permits IS NOT NULL
UNION ALL
SELECT printf('a burst must be saved up within 100,000 years; first run `skein configure %s'
    || ' --burst COUNT` with skein 1.0.0-rc.1 and a lower count', quote(queue))
FROM _skein_queue_settings
WHERE burst > 1 AND burst > 3155760000000000000 / ((per - 1) / permits + 1)
UNION ALL
SELECT printf('a wrong clock has restarted delays in the queue %s; set the clock, and first let a'
    || ' worker claim from that queue with skein 1.0.0-rc.1', quote(queue))
FROM _skein_due_times
WHERE true_start IS NOT NULL AND due_at IS NOT NULL AND delayed_at < :EARLIEST_TRUE_TIME * 1000000
UNION ALL
SELECT printf('a job can no longer have both steps and a checkpoint; with skein 1.0.0-rc.1, first'
    || ' let these jobs end, or cancel them: %s%s', ids, iif(count > 100, ' and others', ''))
FROM (
    SELECT group_concat(id, ', ') FILTER (WHERE position <= 100) AS ids, count(*) AS count
    FROM (
        SELECT id, row_number() OVER (ORDER BY id) AS position
        FROM _skein_job_notes JOIN _honker_live USING (id)
        WHERE checkpoint IS NOT NULL AND id IN (SELECT job_id FROM _skein_steps)))
WHERE count > 0
LIMIT 1;
