-- compatible: the functions that earlier programs call keep their parameters and results.

-- This function now takes the clock. Only `skein_redrive` calls it.
DROP FUNCTION IF EXISTS skein_publish_again(skein_jobs);

-- Lists and counts the held jobs; other jobs have no entry in it. The forms of the condition and of the
-- id keep plans from confusing this index with others.
CREATE INDEX IF NOT EXISTS skein_jobs_held ON skein_jobs (queue, (id + 0))
WHERE (state IN (skein_held(), skein_waiting())) IS TRUE;
