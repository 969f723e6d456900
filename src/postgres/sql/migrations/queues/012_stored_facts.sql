-- compatible: new columns have defaults, and the functions of 0.3 keep their results.

-- How many of a job's leases have lapsed since it last got its attempts anew.
ALTER TABLE skein_jobs ADD COLUMN IF NOT EXISTS lapses BIGINT NOT NULL DEFAULT 0;
