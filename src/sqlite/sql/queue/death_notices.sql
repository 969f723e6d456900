-- The setting `on_death`, and the notices that tables/death_notices.sql enqueues.

-- name: find_notice_queue(queue: text) -> one text
SELECT on_death FROM _skein_queues WHERE queue = :queue AND on_death IS NOT NULL;

-- name: set_notice_queue(queue: text, on_death: text?)
INSERT INTO _skein_queues (queue, on_death) VALUES (:queue, :on_death)
ON CONFLICT (queue) DO UPDATE SET on_death = excluded.on_death;

-- name: list_queues() -> many text
SELECT queue FROM _skein_queues WHERE on_death IS NOT NULL;

-- name: list_newest(count: int) -> many (id: int, payload: text)
-- The notices among the last `count` ids.
SELECT id, payload FROM _skein_jobs CROSS JOIN _honker_live USING (id)
WHERE id > (SELECT max(id) FROM _honker_live) - :count AND is_notice;

-- name: find_letter(notice: text) -> one (id: int, queue: text, error: text, payload: text)
-- The dead letter of a notice, which begins with `{"id":` and that id.
SELECT id, queue, coalesce(last_error, '') AS error, payload FROM _honker_dead
WHERE id = CAST(substr(:notice, 7) AS INTEGER);

-- name: set_payload(id: int, payload: text)
UPDATE _honker_live SET payload = :payload WHERE id = :id;
