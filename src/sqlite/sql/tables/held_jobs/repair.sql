-- What an upgrade does after a table or a trigger of held jobs was missing or has changed.

-- Passes on the slots of jobs that were deleted meanwhile.
DELETE FROM _skein_limited_jobs WHERE id NOT IN (SELECT id FROM _honker_live);

DELETE FROM _skein_paused_jobs
WHERE id NOT IN (SELECT id FROM _honker_live)
    OR queue NOT IN (SELECT queue FROM _skein_queues WHERE is_paused);

-- Releases the jobs that nothing holds.
UPDATE _honker_live SET state = 'pending', run_at = created_at
WHERE state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */
    AND id NOT IN (SELECT id FROM _skein_paused_jobs)
    AND id NOT IN (SELECT id FROM _skein_jobs WHERE is_on_hold)
    AND id NOT IN (SELECT id FROM _skein_limited_jobs WHERE slot_state = 2 /* SLOT_BLOCKED */);

UPDATE _honker_live SET state = 'pending', run_at = created_at
WHERE state = 'scheduled' AND run_at = -62135596801 /* AWAITING_TURN */
    AND id NOT IN (SELECT id FROM _skein_limited_jobs WHERE turn IS NOT NULL);
