-- Removes the triggers with which versions up to 0.3 could count each job, and their table.

DROP TRIGGER IF EXISTS _skein_count_new_job;

DROP TRIGGER IF EXISTS _skein_count_ended_job;

DROP TABLE IF EXISTS _skein_throughput;

DELETE FROM _skein_meta WHERE name = 'throughput';
