-- Removes the counting of throughput of skein 0.2 and 0.3, which slowed down each job.

DROP TRIGGER IF EXISTS _skein_count_new_job;

DROP TRIGGER IF EXISTS _skein_count_ended_job;

DROP TABLE IF EXISTS _skein_throughput;

DELETE FROM _skein_meta WHERE name = 'throughput';
