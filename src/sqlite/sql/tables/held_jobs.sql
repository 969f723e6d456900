-- Held jobs: due jobs that a pause or a concurrency key keeps back. holds.sql has the others.
--
-- A held job is an ordinary 'scheduled' row whose run_at is HELD_UNTIL, late in the year 9999.
-- Every program can see, cancel and expire it, and no claim takes it or has to walk past it. Its
-- real due time is kept in one of the tables below. Triggers do all the work, so pauses and limits
-- also apply to programs that know nothing of them. They read no clock, and work with any setting
-- of recursive_triggers.
--
-- This file has the tables. The triggers are in the folder held_jobs:
--
--     pauses.sql   holds and releases the jobs of paused queues
--     changes.sql  decides again about a job that has changed
--     slots.sql    decides which jobs of a concurrency key get its slots, and blocks the others
--     turns.sql    releases a job that gets a slot, behind the jobs of other keys
--     ends.sql     frees the slot of a job that has ended
--     repair.sql   corrects rows after an upgrade
--
-- This map shows what fires each trigger, and which others it may fire in turn. The names are
-- without _skein_.
--
--     event                     trigger              fires
--     a job is enqueued         pause_new_job        pause_job
--     a job is claimed          refuse_claim         review_changed_job, end_turn
--                               resume_more_jobs     resume_job
--       or changed              end_turn             review_changed_job
--     a job is changed          review_changed_job   resume_job, assign_slots, pause_job
--     a job ends                forget_job           free_slot
--                               forget_paused_job    free_slot, resume_job
--
--     a pause takes a job       pause_job
--     a pause lets a job go     resume_job           review_changed_job
--
--     a due job joins a key     add_candidate        assign_slots
--     a job needs a slot,       assign_slots         block_job, admit_job, pause_admitted_job
--       or is no longer due
--     a job leaves its key      free_slot            admit_job, pause_admitted_job
--     slot_count changes        change_limit         block_job, admit_job, pause_admitted_job
--     a job is blocked          block_job
--     a job gets a slot         admit_job            begin_turns, resume_job, review_changed_job
--       in a paused queue       pause_admitted_job   begin_turns, pause_job
--     a job gets turn 1         begin_turns
--
-- A change must keep these rules. tests/sqlite/store/held_jobs_walk_test.cpp checks the triggers
-- with random operations.
--
--  1. A job is held by one cause at a time. A blocked job has no row in _skein_paused_jobs.
--  2. No job is SLOT_CANDIDATE after a statement, and none is blocked while a slot is free.
--  3. Every cycle in the map leads through review_changed_job, whose condition must end it.
--
-- Triggers cannot have parameters, so the constants of constants.sql appear as literals followed by
-- their names. The build checks them. The numbers are part of the file format.

-- The jobs that a pause holds, with the state and due time that they return to.
CREATE TABLE IF NOT EXISTS _skein_paused_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    state TEXT NOT NULL,
    run_at INTEGER NOT NULL
);

CREATE INDEX IF NOT EXISTS _skein_paused_jobs_in_order
ON _skein_paused_jobs (queue, run_at);

CREATE INDEX IF NOT EXISTS _skein_paused_jobs_ready
ON _skein_paused_jobs (queue, run_at) WHERE state = 'pending';

-- The live jobs that have a concurrency key. priority and run_at give their order in it.
--
-- turn numbers the jobs of a priority that await their turn, and is NULL for all others. Such a job
-- follows the pending jobs up to (behind_run_at, behind_id).
CREATE TABLE IF NOT EXISTS _skein_limited_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slot_state INTEGER NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    turn INTEGER,
    behind_run_at INTEGER,
    behind_id INTEGER
);

CREATE INDEX IF NOT EXISTS _skein_limited_jobs_by_key
ON _skein_limited_jobs (queue, key, slot_state, priority DESC, run_at);

CREATE INDEX IF NOT EXISTS _skein_limited_jobs_blocked
ON _skein_limited_jobs (queue, run_at) WHERE slot_state = 2 /* SLOT_BLOCKED */;

CREATE INDEX IF NOT EXISTS _skein_limited_jobs_by_turn
ON _skein_limited_jobs (queue, priority DESC, turn) WHERE turn IS NOT NULL;
