-- The notices of deaths; see `queue_settings::on_death`. Triggers enqueue them, whichever program
-- writes a dead letter. They read no clock, and work with any setting of recursive_triggers.
--
--     a dead letter has its true error  -->  new_death is set  -->  the notice is enqueued

CREATE TRIGGER IF NOT EXISTS _skein_note_death
AFTER INSERT ON _honker_dead
WHEN NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND hold_reason = 'failed_dependency')
BEGIN
    UPDATE _skein_queues SET new_death = NEW.id WHERE queue = NEW.queue AND on_death IS NOT NULL;
END;

-- Such a job dies as an expired one, and `_skein_record_death` then corrects its error.
CREATE TRIGGER IF NOT EXISTS _skein_note_death_by_dependency
AFTER UPDATE OF last_error ON _honker_dead
WHEN EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND hold_reason = 'failed_dependency')
BEGIN
    UPDATE _skein_queues SET new_death = NEW.id WHERE queue = NEW.queue AND on_death IS NOT NULL;
END;

-- Under `trusted_schema = off`, SQLite 3.40 refuses JSON functions in a trigger, and every death
-- with them. So this escapes the strings itself, and only glances at the payload. For the deaths
-- that skein writes, `store::write_dead_letters` checks it in full. The loop over the control
-- characters would take most of a death's time, so it runs only for texts that have one.
CREATE TRIGGER IF NOT EXISTS _skein_enqueue_notice
AFTER UPDATE OF new_death ON _skein_queues
WHEN NOT EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.new_death AND is_notice)
BEGIN
    UPDATE _skein_queues SET is_taking_notice = 1 WHERE queue = NEW.on_death;

    INSERT INTO _honker_live (queue, payload, run_at, max_attempts, created_at)
    SELECT NEW.on_death,
        '{"id":' || id || ',"queue":"' || escaped.queue || '","error":"' || escaped.error
            || '","payload":' || iif(
                length(CAST(payload AS BLOB)) <= 4096 /* MAX_NOTICE_PAYLOAD */
                    AND (ltrim(payload, char(9, 10, 13, 32)) GLOB '[[{"0-9-]*'
                        OR trim(payload, char(9, 10, 13, 32)) IN ('true', 'false')),
                payload, 'null') || '}',
        died_at, 10 /* DEFAULT_MAX_ATTEMPTS */, died_at
    FROM _honker_dead CROSS JOIN (
        WITH RECURSIVE texts (code, queue, error) AS (
            SELECT iif(queue || coalesce(last_error, '') GLOB
                    '*[' || char(1) || '-' || char(31) || ']*', 1, 32),
                replace(replace(queue, '\', '\\'), '"', '\"'),
                replace(replace(coalesce(last_error, ''), '\', '\\'), '"', '\"')
            FROM _honker_dead WHERE id = NEW.new_death
            UNION ALL
            SELECT code + 1, replace(queue, char(code), printf('\u%04x', code)),
                replace(error, char(code), printf('\u%04x', code))
            FROM texts WHERE code < 32)
        SELECT queue, error FROM texts WHERE code = 32) AS escaped
    WHERE id = NEW.new_death;

    INSERT INTO _skein_jobs (id, queue, is_notice)
    SELECT last_insert_rowid(), NEW.on_death, 1 WHERE changes() = 1
    ON CONFLICT (id) DO UPDATE SET is_notice = 1;

    UPDATE _skein_queues SET is_taking_notice = 0 WHERE queue = NEW.on_death;
END;
