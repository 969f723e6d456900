-- compatible: the new columns may be NULL, and older programs change them only through functions.

-- The slots that a key with a high limit has reserved for new jobs; see functions/queues/slots.sql.
ALTER TABLE skein_job_limits ADD COLUMN IF NOT EXISTS reserved_ids INT8RANGE,
    ADD COLUMN IF NOT EXISTS max_holders BIGINT;
