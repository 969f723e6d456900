-- What the changelog asks for before the upgrade: keys lose their stored rates.
UPDATE skein_stored.skein_key_settings SET permits = NULL, per = NULL, burst = NULL, arrival = NULL;
DELETE FROM skein_stored.skein_key_settings WHERE concurrency IS NULL;
-- A claim with the right clock restores the restarted delay.
UPDATE skein_stored.skein_jobs
SET run_at = 1800003570, due_at = 1800003570000000, delayed_at = true_start, true_start = NULL WHERE id = 1;
-- No live job may have both steps and a checkpoint.
UPDATE skein_stored.skein_jobs SET checkpoint = NULL WHERE id = 47;
