-- Steps get an order, a paused queue can name the rates that its keys once had, and a restored
-- backup records the ids that it skips.

SELECT 1 FROM pragma_table_info('_skein_steps')
WHERE NOT EXISTS (SELECT 1 FROM pragma_table_info('_skein_steps') WHERE name = 'follows');

ALTER TABLE _skein_steps ADD COLUMN follows INTEGER;

ALTER TABLE _skein_steps ADD COLUMN bypassed_attempt INTEGER;

ALTER TABLE _skein_steps ADD COLUMN reached_instead TEXT;

ALTER TABLE _skein_queues ADD COLUMN former_key_rates TEXT;

CREATE TABLE IF NOT EXISTS _skein_skipped_ids (
    first INTEGER PRIMARY KEY,
    last INTEGER NOT NULL
);
