-- What the changelog asks for before the upgrade: keys lose their stored rates.
UPDATE _skein_key_settings SET permits = NULL, per = NULL, burst = NULL, arrival = NULL;
DELETE FROM _skein_key_settings WHERE concurrency IS NULL;
-- A claim with the right clock restores the restarted delay.
UPDATE _honker_live SET run_at = 1800003570 WHERE id = 1;
REPLACE INTO _skein_due_times VALUES (1, 'rebooted', 1800003570, 1800003570000000, 1799999970000000, NULL);
-- No live job may have both steps and a checkpoint.
UPDATE _skein_job_notes SET checkpoint = NULL WHERE id = 47;
