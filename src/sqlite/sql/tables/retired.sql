-- What earlier releases of skein created, and this one no longer uses.

-- The trigger of skein 0.1.0, which cleaned up only one of the tables of unique keys.
DROP TRIGGER IF EXISTS _skein_forget_unique_job;

-- The counting of throughput in skein 0.2 and 0.3, which slowed down each job.
DROP TRIGGER IF EXISTS _skein_count_new_job;

DROP TRIGGER IF EXISTS _skein_count_ended_job;

DROP TABLE IF EXISTS _skein_throughput;

DELETE FROM _skein_meta WHERE name = 'throughput';
