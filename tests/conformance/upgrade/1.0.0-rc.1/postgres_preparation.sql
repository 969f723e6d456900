-- What the changelog asks for before the upgrade: keys lose their stored rates.
UPDATE skein_stored.skein_key_settings SET permits = NULL, per = NULL, burst = NULL, arrival = NULL;
DELETE FROM skein_stored.skein_key_settings WHERE concurrency IS NULL;
