-- For how many seconds an acknowledged job is kept. If it is NULL, the ack deletes the job.
ALTER TABLE skein_queue_settings ADD COLUMN IF NOT EXISTS keep_finished BIGINT;

-- These get other names, parameters or columns.
DROP FUNCTION IF EXISTS skein_finish, skein_finish_with_lists, skein_finish_one, skein_settings,
    skein_configure, skein_configure_queue,
    skein_configure_key(TEXT, TEXT, ANYCOMPATIBLE, REGCLASS),
    skein_configure_key(DOUBLE PRECISION, TEXT, TEXT, BIGINT, BIGINT, BIGINT, BIGINT);
