PRAGMA journal_mode=WAL;
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE _honker_live (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    state TEXT NOT NULL DEFAULT 'pending',
    priority INTEGER NOT NULL DEFAULT 0,
    run_at INTEGER NOT NULL DEFAULT (unixepoch()),
    worker_id TEXT,
    claim_expires_at INTEGER,
    attempts INTEGER NOT NULL DEFAULT 0,
    max_attempts INTEGER NOT NULL DEFAULT 3,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    expires_at INTEGER,
    claimed_at INTEGER
);
INSERT INTO _honker_live VALUES(2,'throttled','2','scheduled',0,1800003570,NULL,NULL,1,4,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(3,'throttled','3','scheduled',0,1800007170,NULL,NULL,1,4,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(7,'keyed ticks','"keyed"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(8,'ticks','"plain"','pending',2,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(9,'typed','{"kind":"resize","payload":{"width":64}}','pending',4,1800000000,NULL,NULL,0,7,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(10,'typed','{"kind":"page","payload":"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5fYGFiY2RlZmdoaWprbG1ub3BxcnN0dXZ3eHl6e3x9fn+AgYKDhIWGh4iJiouMjY6PkJGSk5SVlpeYmZqbnJ2en6ChoqOkpaanqKmqq6ytrq+wsbKztLW2t7i5uru8vb6/wMHCw8TFxsfIycrLzM3Oz9DR0tPU1dbX2Nna29zd3t/g4eLj5OXm5+jp6uvs7e7v8PHy8/T19vf4+fr7/P3+/w=="}','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(11,'not UTF-8: ÿ','"odd"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(12,'waiting','"ordinary"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(13,'waiting','"urgent"','pending',5,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(14,'waiting','"later"','scheduled',0,1800003600,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(15,'waiting','"expiring"','scheduled',0,1800001200,NULL,NULL,0,3,1800000000,1800001800,NULL);
INSERT INTO _honker_live VALUES(16,'leased','"resumable"','processing',0,1800000000,'old',1800000300,1,3,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(17,'stopping','"stopping"','processing',0,1800000000,'old',1800000300,1,3,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(18,'retried','"retried"','scheduled',0,1800000600,NULL,NULL,2,4,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(25,'unique','"busy"','processing',0,1800000000,'old',1800000300,1,3,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(26,'unique','"next"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(27,'repeated','1','processing',0,1800000000,'old',1800000300,1,3,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(28,'repeated','2','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(29,'limited','1','processing',0,1800000000,'old',1800000300,1,3,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(30,'limited','2','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(31,'limited','3','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(32,'limited','4','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(33,'limited','5','scheduled',0,1800003600,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(34,'paused','1','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(35,'paused','2','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(36,'paused','3','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(37,'paused','4','scheduled',0,253402300797,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(38,'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn','"long"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(39,'outbox','"job"','pending',0,1800000000,NULL,NULL,0,3,1800000000,NULL,NULL);
CREATE TABLE _honker_dead (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL DEFAULT 0,
    run_at INTEGER NOT NULL DEFAULT 0,
    attempts INTEGER NOT NULL DEFAULT 0,
    max_attempts INTEGER NOT NULL DEFAULT 0,
    last_error TEXT,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    died_at INTEGER NOT NULL DEFAULT (unixepoch())
);
INSERT INTO _honker_dead VALUES(6,'worked','"hopeless"',0,1799999970,1,3,'no such user',1799999970,1799999970);
INSERT INTO _honker_dead VALUES(23,'ended','"dead"',0,1800000000,1,3,'broken',1800000000,1800000000);
CREATE TABLE _honker_results (
    job_id INTEGER PRIMARY KEY,
    value TEXT,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    expires_at INTEGER
);
INSERT INTO _honker_results VALUES(19,'42',1800000000,1800086400);
CREATE TABLE _skein_uncounted_attempts (
    id INTEGER PRIMARY KEY,
    attempts INTEGER NOT NULL
);
INSERT INTO _skein_uncounted_attempts VALUES(2,1);
INSERT INTO _skein_uncounted_attempts VALUES(3,1);
INSERT INTO _skein_uncounted_attempts VALUES(18,1);
CREATE TABLE _skein_removed_jobs (
    id INTEGER PRIMARY KEY,
    outcome TEXT,
    died_at INTEGER
);
INSERT INTO _skein_removed_jobs VALUES(0,NULL,NULL);
INSERT INTO _skein_removed_jobs VALUES(21,'cancelled',NULL);
INSERT INTO _skein_removed_jobs VALUES(22,'dead',1800000000);
CREATE TABLE _skein_meta (name TEXT PRIMARY KEY, version INTEGER NOT NULL);
INSERT INTO _skein_meta(rowid,name,version) VALUES(1,'queue',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(2,'throughput',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(3,'workers',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(4,'rate_limits',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(5,'transport second',2);
INSERT INTO _skein_meta(rowid,name,version) VALUES(6,'schedules',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(7,'scheduled_jobs',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(8,'unique_jobs',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(9,'held_jobs',2);
INSERT INTO _skein_meta(rowid,name,version) VALUES(10,'job_notes',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(11,'stop_requests',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(12,'streams',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(13,'finished_jobs',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(14,'transport harel',2);
INSERT INTO _skein_meta(rowid,name,version) VALUES(15,'message notes harel',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(16,'event_headers',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(17,'notifications',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(18,'notification_headers',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(19,'locks',1);
CREATE TABLE _skein_throughput (
    queue TEXT PRIMARY KEY,
    enqueued INTEGER NOT NULL DEFAULT 0,
    ended INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
INSERT INTO _skein_throughput VALUES('ended',4,4);
INSERT INTO _skein_throughput VALUES('kept',1,1);
INSERT INTO _skein_throughput VALUES('keyed ticks',1,0);
INSERT INTO _skein_throughput VALUES('leased',1,0);
INSERT INTO _skein_throughput VALUES('limited',5,0);
INSERT INTO _skein_throughput VALUES('nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn',1,0);
INSERT INTO _skein_throughput VALUES('not UTF-8: ÿ',1,0);
INSERT INTO _skein_throughput VALUES('outbox',1,0);
INSERT INTO _skein_throughput VALUES('paused',4,0);
INSERT INTO _skein_throughput VALUES('repeated',2,0);
INSERT INTO _skein_throughput VALUES('retried',1,0);
INSERT INTO _skein_throughput VALUES('stopping',1,0);
INSERT INTO _skein_throughput VALUES('throttled',3,1);
INSERT INTO _skein_throughput VALUES('ticks',1,0);
INSERT INTO _skein_throughput VALUES('typed',2,0);
INSERT INTO _skein_throughput VALUES('unique',3,1);
INSERT INTO _skein_throughput VALUES('waiting',4,0);
INSERT INTO _skein_throughput VALUES('worked',3,3);
CREATE TABLE _skein_workers (
    id TEXT PRIMARY KEY,
    description TEXT NOT NULL,
    started_at INTEGER NOT NULL,
    reported_at INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO _skein_workers VALUES('skein-pmbpabpkb-3','{"busy_slots":0,"failed":1,"finished":2,"host":"example","name":"survivor","pid":16320,"queues":["worked"],"slots":1,"version":"0.3.0"}',1799999970,1800000000);
CREATE TABLE _skein_work_totals (
    is_transport INTEGER NOT NULL,
    name TEXT NOT NULL,
    counters TEXT NOT NULL,
    reported_at INTEGER NOT NULL,
    PRIMARY KEY (is_transport, name)
) WITHOUT ROWID;
INSERT INTO _skein_work_totals VALUES(0,'throttled','{"finished":1,"running_5ms":1,"running_seconds":0.0,"waiting_5ms":1,"waiting_seconds":0.0}',1799999970);
INSERT INTO _skein_work_totals VALUES(0,'worked','{"dead":1,"finished":2,"running_5ms":3,"running_seconds":0.0,"waiting_5ms":3,"waiting_seconds":0.0}',1800000000);
INSERT INTO _skein_work_totals VALUES(1,'second','{"retried":1,"running_5ms":1,"running_seconds":0.0,"waiting_seconds":0.0}',1799999970);
CREATE TABLE _skein_message_errors (
    transport TEXT NOT NULL,
    seq INTEGER NOT NULL,
    error TEXT NOT NULL,
    expires_at INTEGER NOT NULL,
    PRIMARY KEY (transport, seq)
) WITHOUT ROWID;
INSERT INTO _skein_message_errors VALUES('second',1,'HTTP 503',1800867570);
CREATE TABLE _honker_rate_limits (
    name TEXT NOT NULL,
    window_start INTEGER NOT NULL,
    count INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (name, window_start)
);
INSERT INTO _honker_rate_limits(rowid,name,window_start,count) VALUES(1,'window',1800000000,2);
CREATE TABLE _skein_rate_limits (
    name TEXT PRIMARY KEY,
    arrival INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO _skein_rate_limits VALUES('hosts 1/3600000000/1',1800003570000000);
INSERT INTO _skein_rate_limits VALUES('hosts 0/1/3600000000/1/4/5749612196985577467/2',1800007170000000);
INSERT INTO _skein_rate_limits VALUES('hosts 0/1/3600000000/1/3',1800007175000000);
INSERT INTO _skein_rate_limits VALUES('paced 1/3600000000/3',1800007200000000);
INSERT INTO _skein_rate_limits VALUES('hosts 0/1/3600000000/1/1',1800010770000000);
INSERT INTO _skein_rate_limits VALUES('hosts 0/1/3600000000/1/4/5749612196985577467/3',1800010770000000);
CREATE TABLE second_transport_messages (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    group_id TEXT NOT NULL,
    event TEXT NOT NULL,
    locked_by TEXT,
    lock_expiry REAL
);
INSERT INTO second_transport_messages VALUES(1,'failing','f1','__parked__',1800050322.7298269271);
INSERT INTO second_transport_messages VALUES(2,'g','s1',NULL,NULL);
CREATE TABLE second_transport_groups (
    group_id TEXT PRIMARY KEY,
    last_claimed_at REAL NOT NULL DEFAULT 0.0,
    priority INT NOT NULL DEFAULT 0,
    routing_key TEXT,
    blocked_until REAL
);
INSERT INTO second_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(1,'failing',1799999970.0,0,NULL,1800050322.7298269271);
INSERT INTO second_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(2,'g',1799999970.0,0,NULL,NULL);
CREATE TABLE _honker_scheduler_tasks (
    name TEXT PRIMARY KEY,
    queue TEXT NOT NULL,
    cron_expr TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL DEFAULT 0,
    expires_s INTEGER,
    next_fire_at INTEGER NOT NULL,
    enabled INTEGER NOT NULL DEFAULT 1,
    max_attempts INTEGER NOT NULL DEFAULT 3
);
INSERT INTO _honker_scheduler_tasks(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts) VALUES(1,'plain','ticks','* * * * *','"plain"',2,NULL,1800000060,1,3);
CREATE TABLE _skein_schedules (
    name TEXT PRIMARY KEY,
    queue TEXT NOT NULL,
    cron_expr TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL,
    expires_s INTEGER,
    next_fire_at INTEGER,
    enabled INTEGER NOT NULL,
    max_attempts INTEGER NOT NULL,
    ends_at INTEGER,
    runs_left INTEGER,
    missed TEXT NOT NULL,
    grace_s INTEGER NOT NULL,
    overlap TEXT NOT NULL,
    last_job INTEGER
);
INSERT INTO _skein_schedules(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts,ends_at,runs_left,missed,grace_s,overlap,last_job) VALUES(1,'keyed','keyed ticks','* * * * *','"keyed"',0,NULL,1800000060,1,3,NULL,1,'once',60,'allow',7);
INSERT INTO _skein_schedules(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts,ends_at,runs_left,missed,grace_s,overlap,last_job) VALUES(2,'paused','paused ticks','* * * * *','"paused"',0,NULL,1800000000,0,3,NULL,NULL,'all',60,'skip',NULL);
CREATE TABLE _skein_scheduled_jobs (
    name TEXT PRIMARY KEY,
    last_job INTEGER,
    enqueued_at INTEGER,
    unique_key TEXT,
    while_running INTEGER,
    period_s INTEGER,
    on_conflict TEXT,
    limit_key TEXT,
    most INTEGER,
    headers TEXT
) WITHOUT ROWID;
INSERT INTO _skein_scheduled_jobs VALUES('keyed',7,1800000000,'tick',0,NULL,'skip','ticks',1,'{"tenant":"7"}');
INSERT INTO _skein_scheduled_jobs VALUES('paused',NULL,NULL,NULL,0,NULL,'skip',NULL,1,NULL);
INSERT INTO _skein_scheduled_jobs VALUES('plain',8,1800000000,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE _skein_unique_jobs (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    id INTEGER NOT NULL,
    while_running INTEGER NOT NULL,
    ends_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;
INSERT INTO _skein_unique_jobs VALUES('keyed ticks','tick',7,0,NULL);
INSERT INTO _skein_unique_jobs VALUES('nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn','k',38,0,NULL);
INSERT INTO _skein_unique_jobs VALUES('repeated','k',28,0,NULL);
INSERT INTO _skein_unique_jobs VALUES('unique','busy',25,1,NULL);
INSERT INTO _skein_unique_jobs VALUES('unique','daily',24,0,1800086400);
INSERT INTO _skein_unique_jobs VALUES('unique','next',26,0,NULL);
CREATE TABLE _skein_earlier_unique_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL
);
INSERT INTO _skein_earlier_unique_jobs VALUES(27,'repeated','k');
CREATE TABLE _skein_unique_letters (
    id INTEGER PRIMARY KEY,
    key TEXT NOT NULL,
    while_running INTEGER NOT NULL
);
INSERT INTO _skein_unique_letters VALUES(23,'u',0);
CREATE TABLE _skein_paused_queues (
    queue TEXT PRIMARY KEY
) WITHOUT ROWID;
INSERT INTO _skein_paused_queues VALUES('paused');
CREATE TABLE _skein_paused_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    state TEXT NOT NULL,
    run_at INTEGER NOT NULL
);
INSERT INTO _skein_paused_jobs VALUES(34,'paused','pending',1800000000);
INSERT INTO _skein_paused_jobs VALUES(35,'paused','pending',1800000000);
INSERT INTO _skein_paused_jobs VALUES(37,'paused','scheduled',1800003600);
CREATE TABLE _skein_job_limits (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    most INTEGER NOT NULL,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;
INSERT INTO _skein_job_limits VALUES('keyed ticks','ticks',1);
INSERT INTO _skein_job_limits VALUES('limited','c',2);
INSERT INTO _skein_job_limits VALUES('paused','c',1);
CREATE TABLE _skein_limited_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    place INTEGER NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL
);
INSERT INTO _skein_limited_jobs VALUES(7,'keyed ticks','ticks',1,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(29,'limited','c',1,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(30,'limited','c',1,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(31,'limited','c',2,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(32,'limited','c',2,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(33,'limited','c',0,0,1800003600);
INSERT INTO _skein_limited_jobs VALUES(35,'paused','c',1,0,1800000000);
INSERT INTO _skein_limited_jobs VALUES(36,'paused','c',2,0,1800000000);
CREATE TABLE _skein_limited_letters (
    id INTEGER PRIMARY KEY,
    key TEXT NOT NULL,
    most INTEGER NOT NULL
);
INSERT INTO _skein_limited_letters VALUES(23,'c',1);
CREATE TABLE _skein_job_notes (
    id INTEGER PRIMARY KEY,
    headers TEXT,
    errors TEXT,
    progress REAL,
    progress_text TEXT,
    checkpoint TEXT
);
INSERT INTO _skein_job_notes VALUES(7,'{"tenant":"7"}',NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_notes VALUES(13,'{"tenant":"7"}',NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_notes VALUES(16,NULL,NULL,0.5,'half','{"page":3}');
INSERT INTO _skein_job_notes VALUES(18,NULL,'[{"attempt":2,"at":1800000000,"text":"timeout"}]',NULL,NULL,NULL);
INSERT INTO _skein_job_notes VALUES(23,'{"tenant":"7"}',NULL,NULL,NULL,NULL);
CREATE TABLE _skein_stop_requests (
    id INTEGER PRIMARY KEY,
    attempts INTEGER NOT NULL
);
INSERT INTO _skein_stop_requests VALUES(17,1);
CREATE TABLE _honker_stream (
    offset INTEGER PRIMARY KEY AUTOINCREMENT,
    topic TEXT NOT NULL,
    key TEXT,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);
INSERT INTO _honker_stream VALUES(1,'ids','kept','19',1800000000);
INSERT INTO _honker_stream VALUES(2,'ids','finished','20',1800000000);
INSERT INTO _honker_stream VALUES(3,'ids','cancelled','21',1800000000);
INSERT INTO _honker_stream VALUES(4,'ids','purged','22',1800000000);
INSERT INTO _honker_stream VALUES(5,'ids','dead','23',1800000000);
INSERT INTO _honker_stream VALUES(6,'fence','3:old#ec5cee77b23385c725bdea1000000003:leased','null',1800000000);
INSERT INTO _honker_stream VALUES(9,'orders',NULL,'3',1800000000);
INSERT INTO _honker_stream VALUES(10,'orders','k','4',1800000000);
INSERT INTO _honker_stream VALUES(11,'outbox',NULL,'"event"',1800000000);
CREATE TABLE _honker_stream_consumers (
    name TEXT NOT NULL,
    topic TEXT NOT NULL,
    offset INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (name, topic)
);
INSERT INTO _honker_stream_consumers(rowid,name,topic,"offset") VALUES(1,'lagging','orders',7);
INSERT INTO _honker_stream_consumers(rowid,name,topic,"offset") VALUES(2,'billing','orders',9);
CREATE TABLE _skein_removed_events (
    name TEXT PRIMARY KEY,
    last INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO _skein_removed_events VALUES('orders',8);
CREATE TABLE _skein_finished_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    payload TEXT NOT NULL,
    priority INTEGER NOT NULL,
    run_at INTEGER NOT NULL,
    attempts INTEGER NOT NULL,
    max_attempts INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    finished_at INTEGER NOT NULL,
    kept_until INTEGER NOT NULL,
    headers TEXT,
    errors TEXT,
    progress REAL,
    progress_text TEXT
);
INSERT INTO _skein_finished_jobs VALUES(19,'kept','"kept"',0,1800000000,1,3,1800000000,1800000000,1800086400,'{"tenant":"7"}',NULL,NULL,'');
CREATE TABLE harel_transport_messages (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    group_id TEXT NOT NULL,
    event TEXT NOT NULL,
    locked_by TEXT,
    lock_expiry REAL
);
INSERT INTO harel_transport_messages VALUES(1,'parked','p1','__parked__',1800000600.0);
INSERT INTO harel_transport_messages VALUES(2,'parked','p2',NULL,NULL);
INSERT INTO harel_transport_messages VALUES(3,'leased','l1','old#ec5cee77b23385c725bdea1000000003',1800000030.0);
INSERT INTO harel_transport_messages VALUES(4,'leased','l2',NULL,NULL);
INSERT INTO harel_transport_messages VALUES(5,'free','f1',NULL,NULL);
INSERT INTO harel_transport_messages VALUES(6,'free','f2',NULL,NULL);
INSERT INTO harel_transport_messages VALUES(7,'routed','r1',NULL,NULL);
INSERT INTO harel_transport_messages VALUES(8,'outbox','o1',NULL,NULL);
CREATE TABLE harel_transport_groups (
    group_id TEXT PRIMARY KEY,
    last_claimed_at REAL NOT NULL DEFAULT 0.0,
    priority INT NOT NULL DEFAULT 0,
    routing_key TEXT,
    blocked_until REAL
);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(1,'parked',1800000000.0,0,NULL,1800000600.0);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(2,'leased',1800000000.0000002383,0,NULL,1800000030.0);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(3,'free',0.0,0,NULL,NULL);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(4,'routed',0.0,3,'mail',NULL);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until) VALUES(5,'outbox',0.0,0,NULL,NULL);
CREATE TABLE _skein_harel_message_notes (
    seq INTEGER PRIMARY KEY,
    headers TEXT,
    attempts INTEGER NOT NULL DEFAULT 0
);
INSERT INTO _skein_harel_message_notes VALUES(1,NULL,1);
INSERT INTO _skein_harel_message_notes VALUES(5,'{"tenant":"7"}',0);
CREATE TABLE _skein_event_headers (
    id INTEGER PRIMARY KEY,
    headers TEXT NOT NULL
);
INSERT INTO _skein_event_headers VALUES(10,'{"tenant":"7"}');
CREATE TABLE _honker_notifications (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    channel TEXT NOT NULL,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);
INSERT INTO _honker_notifications VALUES(2,'news','2',1800000000);
INSERT INTO _honker_notifications VALUES(3,'outbox','"notification"',1800000000);
CREATE TABLE _skein_removed_notifications (
    name TEXT PRIMARY KEY,
    last INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO _skein_removed_notifications VALUES('news',1);
CREATE TABLE _skein_notification_headers (
    id INTEGER PRIMARY KEY,
    headers TEXT NOT NULL
);
INSERT INTO _skein_notification_headers VALUES(2,'{"tenant":"7"}');
CREATE TABLE _honker_locks (
    name TEXT PRIMARY KEY,
    owner TEXT NOT NULL,
    expires_at INTEGER NOT NULL
);
INSERT INTO _honker_locks(rowid,name,owner,expires_at) VALUES(1,'leader','old#4a91b3208507cb4d',1800000600);
CREATE TABLE _skein_lock_fences (
    fence INTEGER PRIMARY KEY AUTOINCREMENT,
    name TEXT NOT NULL UNIQUE
);
INSERT INTO _skein_lock_fences VALUES(2,'leader');
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(1,'_honker_live',39);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(2,'second_transport_messages',2);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(3,'_honker_stream',11);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(4,'harel_transport_messages',8);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(5,'_honker_notifications',3);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(6,'_skein_lock_fences',2);
CREATE INDEX _honker_live_ready
ON _honker_live (queue, priority DESC, run_at, id) WHERE state = 'pending';
CREATE INDEX _honker_live_scheduled
ON _honker_live (queue, run_at) WHERE state = 'scheduled';
CREATE INDEX _honker_live_processing_deadline
ON _honker_live (queue, claim_expires_at) WHERE state = 'processing';
CREATE INDEX _honker_live_expiry
ON _honker_live (queue, expires_at, state) WHERE expires_at IS NOT NULL;
CREATE INDEX _skein_dead_by_time
ON _honker_dead (queue, died_at);
CREATE INDEX _skein_results_by_time
ON _honker_results (created_at);
CREATE INDEX _skein_results_by_expiry
ON _honker_results (expires_at) WHERE expires_at IS NOT NULL;
CREATE TRIGGER _skein_count_uncounted
AFTER UPDATE OF max_attempts ON _honker_live
WHEN OLD.state = 'processing' AND NEW.state <> 'processing'
    AND NEW.max_attempts = OLD.max_attempts + 1
BEGIN
    INSERT INTO _skein_uncounted_attempts VALUES (NEW.id, 1)
    ON CONFLICT (id) DO UPDATE SET attempts = attempts + 1;
END;
CREATE TRIGGER _skein_limit_uncounted
AFTER INSERT ON _skein_uncounted_attempts
WHEN NEW.id % 1000 = 0
BEGIN
    DELETE FROM _skein_uncounted_attempts WHERE id < (
        SELECT id FROM _skein_uncounted_attempts ORDER BY id DESC LIMIT 1 OFFSET 100000);
END;
CREATE TRIGGER _skein_note_dead_job
AFTER DELETE ON _honker_dead
BEGIN
    INSERT OR REPLACE INTO _skein_removed_jobs
    SELECT OLD.id, 'dead', OLD.died_at
    WHERE OLD.id >= (SELECT min(id) FROM _skein_removed_jobs)
        AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_limit_removed_jobs
AFTER INSERT ON _skein_removed_jobs
WHEN NEW.id % 1000 = 0
BEGIN
    DELETE FROM _skein_removed_jobs WHERE id < (
        SELECT id FROM _skein_removed_jobs ORDER BY id DESC LIMIT 1 OFFSET 10000);
END;
CREATE TRIGGER _skein_count_new_job
AFTER INSERT ON _honker_live
BEGIN
    INSERT INTO _skein_throughput (queue, enqueued) VALUES (NEW.queue, 1)
    ON CONFLICT (queue) DO UPDATE SET enqueued = enqueued + 1;
END;
CREATE TRIGGER _skein_count_ended_job
AFTER DELETE ON _honker_live
BEGIN
    INSERT INTO _skein_throughput (queue, ended) VALUES (OLD.queue, 1)
    ON CONFLICT (queue) DO UPDATE SET ended = ended + 1;
END;
CREATE INDEX _skein_message_errors_by_expiry ON _skein_message_errors (expires_at);
CREATE INDEX _skein_rate_limits_by_window
ON _honker_rate_limits (window_start);
CREATE INDEX _skein_rate_limits_by_arrival
ON _skein_rate_limits (arrival);
CREATE INDEX second_transport_messages_by_group
ON second_transport_messages (group_id, seq);
CREATE INDEX second_transport_groups_by_last_claimed
ON second_transport_groups (last_claimed_at);
CREATE INDEX second_transport_groups_by_routing_key
ON second_transport_groups (routing_key, last_claimed_at);
CREATE INDEX _skein_second_blocked_by_time
ON second_transport_groups (blocked_until)
WHERE blocked_until IS NOT NULL;
CREATE INDEX _skein_second_free_groups
ON second_transport_groups (2 * min(priority, 4) + (routing_key IS NOT NULL), last_claimed_at)
WHERE blocked_until IS NULL AND priority >= 0;
CREATE INDEX _skein_second_free_groups_by_key
ON second_transport_groups (routing_key, min(priority, 4), last_claimed_at)
WHERE routing_key IS NOT NULL AND blocked_until IS NULL AND priority >= 0;
CREATE TRIGGER _skein_second_lock_changed
AFTER UPDATE OF locked_by, lock_expiry ON second_transport_messages
WHEN (instr(NEW.locked_by, '#') AND NEW.locked_by IS NOT OLD.locked_by) IS NOT TRUE
BEGIN
    UPDATE second_transport_groups SET blocked_until = NEW.lock_expiry
    WHERE group_id = NEW.group_id AND blocked_until IS NOT NEW.lock_expiry;
END;
CREATE TRIGGER _skein_second_lock_deleted
AFTER DELETE ON second_transport_messages
WHEN OLD.locked_by IS NOT NULL AND EXISTS (SELECT 1
    FROM second_transport_groups WHERE group_id = OLD.group_id AND blocked_until IS NOT NULL)
BEGIN
    UPDATE second_transport_groups
    SET blocked_until = (SELECT lock_expiry FROM second_transport_messages
        WHERE group_id = OLD.group_id ORDER BY seq LIMIT 1)
    WHERE group_id = OLD.group_id;
END;
CREATE INDEX _skein_scheduler_tasks_by_time
ON _honker_scheduler_tasks (next_fire_at) WHERE enabled;
CREATE INDEX _skein_schedules_by_time
ON _skein_schedules (next_fire_at) WHERE enabled;
CREATE TRIGGER _skein_schedule_replaced
AFTER INSERT ON _honker_scheduler_tasks
BEGIN
    DELETE FROM _skein_schedules WHERE name = NEW.name;
END;
CREATE TRIGGER _skein_forget_scheduled_jobs
AFTER DELETE ON _honker_scheduler_tasks
WHEN NOT EXISTS (SELECT 1 FROM _skein_schedules WHERE name = OLD.name)
BEGIN
    DELETE FROM _skein_scheduled_jobs WHERE name = OLD.name;
END;
CREATE TRIGGER _skein_forget_own_scheduled_jobs
AFTER DELETE ON _skein_schedules
WHEN NOT EXISTS (SELECT 1 FROM _honker_scheduler_tasks WHERE name = OLD.name)
BEGIN
    DELETE FROM _skein_scheduled_jobs WHERE name = OLD.name;
END;
CREATE INDEX _skein_unique_jobs_by_id
ON _skein_unique_jobs (id);
CREATE INDEX _skein_unique_jobs_by_end
ON _skein_unique_jobs (ends_at) WHERE ends_at IS NOT NULL;
CREATE INDEX _skein_earlier_unique_jobs_by_key
ON _skein_earlier_unique_jobs (queue, key);
CREATE TRIGGER _skein_forget_unique_keys
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_unique_jobs WHERE id = OLD.id AND ends_at IS NULL;
    DELETE FROM _skein_earlier_unique_jobs WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_bury_unique_job
AFTER INSERT ON _honker_dead
BEGIN
    DELETE FROM _skein_unique_letters WHERE id = NEW.id;
    INSERT INTO _skein_unique_letters (id, key, while_running)
    SELECT id, key, while_running FROM _skein_unique_jobs WHERE id = NEW.id
    UNION ALL
    SELECT id, key, 0 FROM _skein_earlier_unique_jobs WHERE id = NEW.id
    LIMIT 1;
END;
CREATE TRIGGER _skein_renumber_unique_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_unique_letters SET id = NEW.id WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_forget_unique_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_unique_letters WHERE id = OLD.id;
END;
CREATE INDEX _skein_paused_jobs_in_order
ON _skein_paused_jobs (queue, run_at);
CREATE INDEX _skein_limited_jobs_in_order
ON _skein_limited_jobs (queue, key, place, priority DESC, run_at);
CREATE TRIGGER _skein_pause_job
AFTER INSERT ON _skein_paused_jobs
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_resume_job
AFTER DELETE ON _skein_paused_jobs
WHEN NOT EXISTS (
    SELECT 1 FROM _skein_limited_jobs WHERE id = OLD.id AND place = 2 /* SLOT_BLOCKED */)
BEGIN
    UPDATE _honker_live SET state = OLD.state, run_at = OLD.run_at
    WHERE id = OLD.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;
END;
CREATE TRIGGER _skein_pause_new_job
AFTER INSERT ON _honker_live
WHEN NEW.state IN ('pending', 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    VALUES (NEW.id, NEW.queue, NEW.state, NEW.run_at);
END;
CREATE TRIGGER _skein_refuse_claim
BEFORE UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    UPDATE _honker_live
    SET state = 'pending', worker_id = NULL, claim_expires_at = NULL, claimed_at = NULL
    WHERE id = OLD.id;
    SELECT RAISE(IGNORE);
END;
CREATE TRIGGER _skein_resume_more_jobs
AFTER UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = NEW.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id IN (
        SELECT id FROM _skein_paused_jobs WHERE queue = NEW.queue ORDER BY run_at, id LIMIT 2);
END;
CREATE TRIGGER _skein_hold_waiting_job
AFTER UPDATE OF state, run_at, priority ON _honker_live
WHEN NEW.state <> 'processing'
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */
        OR NEW.priority <> OLD.priority)
    AND (EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
        OR EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id)
        OR EXISTS (
            SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id
            AND NOT (place = 1 /* SLOT_GRANTED */ AND OLD.state = 'scheduled'
                AND OLD.run_at = 253402300797 /* HELD_UNTIL */
                AND run_at = NEW.run_at AND priority = NEW.priority)))
BEGIN
    DELETE FROM _skein_paused_jobs
    WHERE id = NEW.id AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */);

    UPDATE _skein_limited_jobs SET
        place = CASE
            WHEN NEW.state = 'pending' THEN 3 /* SLOT_CANDIDATE */
            WHEN NEW.run_at = 253402300797 /* HELD_UNTIL */ AND place <> 0 /* SLOT_NONE */
                THEN 3 /* SLOT_CANDIDATE */
            ELSE 0 /* SLOT_NONE */ END,
        priority = NEW.priority,
        run_at = iif(NEW.state = 'scheduled' AND NEW.run_at = 253402300797 /* HELD_UNTIL */,
            run_at, NEW.run_at)
    WHERE id = NEW.id;

    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, queue, state, run_at FROM _honker_live
    WHERE id = NEW.id AND state IN ('pending', 'scheduled')
        AND NOT (state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */)
        AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue);
END;
CREATE TRIGGER _skein_block_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 2 /* SLOT_BLOCKED */ AND OLD.place <> 2 /* SLOT_BLOCKED */
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_limit_job
AFTER INSERT ON _skein_limited_jobs
WHEN NEW.place = 3 /* SLOT_CANDIDATE */
BEGIN
    UPDATE _skein_limited_jobs SET place = 3 /* SLOT_CANDIDATE */ WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_settle_places
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 3 /* SLOT_CANDIDATE */
    OR (NEW.place = 0 /* SLOT_NONE */ AND OLD.place = 1 /* SLOT_GRANTED */)
BEGIN
    -- If the key is full, the candidate displaces the last unclaimed job that it precedes.
    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */
    WHERE NEW.place = 3 /* SLOT_CANDIDATE */
        AND id = (
            SELECT placed.id FROM _skein_limited_jobs AS placed
            JOIN _honker_live AS live ON live.id = placed.id
            WHERE placed.queue = NEW.queue AND placed.key = NEW.key
                AND placed.place = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
            ORDER BY placed.priority, placed.run_at DESC, placed.id DESC LIMIT 1)
        AND (-NEW.priority, NEW.run_at, NEW.id) < (-priority, run_at, id)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)
            >= (SELECT most FROM _skein_job_limits WHERE queue = NEW.queue AND key = NEW.key);

    -- A free slot goes to the first in claim order among the blocked jobs and the candidate.
    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */
    WHERE id = (
            SELECT id FROM (
                SELECT * FROM (
                    SELECT id, priority, run_at FROM _skein_limited_jobs
                    WHERE queue = NEW.queue AND key = NEW.key AND place = 2 /* SLOT_BLOCKED */
                    ORDER BY priority DESC, run_at, id LIMIT 1)
                UNION ALL
                SELECT NEW.id, NEW.priority, NEW.run_at WHERE NEW.place = 3 /* SLOT_CANDIDATE */)
            ORDER BY priority DESC, run_at, id LIMIT 1)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)
            < (SELECT most FROM _skein_job_limits WHERE queue = NEW.queue AND key = NEW.key);

    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */
    WHERE id = NEW.id AND place = 3 /* SLOT_CANDIDATE */;
END
;
CREATE TRIGGER _skein_change_limit
AFTER UPDATE OF most ON _skein_job_limits
BEGIN
    UPDATE _skein_limited_jobs SET place = 2 /* SLOT_BLOCKED */ WHERE id IN (
        SELECT placed.id FROM _skein_limited_jobs AS placed
        JOIN _honker_live AS live ON live.id = placed.id
        WHERE placed.queue = NEW.queue AND placed.key = NEW.key
            AND placed.place = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
        ORDER BY placed.priority, placed.run_at DESC, placed.id DESC
        LIMIT max(0, (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key
                AND place = 1 /* SLOT_GRANTED */) - NEW.most));

    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */ WHERE id IN (
        SELECT id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND key = NEW.key AND place = 2 /* SLOT_BLOCKED */
        ORDER BY priority DESC, run_at, id
        LIMIT max(0, NEW.most - (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key AND place = 1 /* SLOT_GRANTED */)));
END;
CREATE TRIGGER _skein_bury_held_job
AFTER INSERT ON _honker_dead
WHEN NEW.run_at = 253402300797 /* HELD_UNTIL */
BEGIN
    UPDATE _honker_dead SET run_at = coalesce(
        (SELECT run_at FROM _skein_paused_jobs WHERE id = NEW.id),
        (SELECT run_at FROM _skein_limited_jobs WHERE id = NEW.id AND place = 2 /* SLOT_BLOCKED */),
        run_at)
    WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_bury_limited_job
AFTER INSERT ON _honker_dead
WHEN EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id)
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = NEW.id;
    INSERT INTO _skein_limited_letters (id, key, most)
    SELECT jobs.id, jobs.key, limits.most FROM _skein_limited_jobs AS jobs
    JOIN _skein_job_limits AS limits ON limits.queue = jobs.queue AND limits.key = jobs.key
    WHERE jobs.id = NEW.id;
END;
CREATE TRIGGER _skein_renumber_letter
AFTER UPDATE OF id ON _honker_dead
BEGIN
    UPDATE _skein_limited_letters SET id = NEW.id WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_forget_letter
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_limited_letters WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_admit_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 1 /* SLOT_GRANTED */
    AND OLD.place IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND NOT EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    UPDATE _honker_live SET state = 'pending', run_at = NEW.run_at
    WHERE id = NEW.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;
    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_pause_admitted_job
AFTER UPDATE OF place ON _skein_limited_jobs
WHEN NEW.place = 1 /* SLOT_GRANTED */
    AND OLD.place IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = NEW.queue)
BEGIN
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT NEW.id, NEW.queue, 'pending', NEW.run_at FROM _honker_live
    WHERE id = NEW.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id);
END;
CREATE TRIGGER _skein_free_place
AFTER DELETE ON _skein_limited_jobs
BEGIN
    UPDATE _skein_limited_jobs SET place = 1 /* SLOT_GRANTED */
    WHERE OLD.place = 1 /* SLOT_GRANTED */
        AND id = (
            SELECT CASE
                WHEN (SELECT state FROM _honker_live WHERE id = (
                        SELECT id FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key AND place = 1 /* SLOT_GRANTED */
                        ORDER BY priority, run_at DESC, id DESC LIMIT 1)) <> 'processing'
                    THEN id
                WHEN (SELECT count(*) FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key AND place = 1 /* SLOT_GRANTED */)
                    < (SELECT most FROM _skein_job_limits WHERE queue = OLD.queue AND key = OLD.key)
                    THEN id END
            FROM _skein_limited_jobs
            WHERE queue = OLD.queue AND key = OLD.key AND place = 2 /* SLOT_BLOCKED */
            ORDER BY priority DESC, run_at, id LIMIT 1);

    DELETE FROM _skein_job_limits
    WHERE queue = OLD.queue AND key = OLD.key AND NOT EXISTS (
        SELECT 1 FROM _skein_limited_jobs WHERE queue = OLD.queue AND key = OLD.key);
END;
CREATE TRIGGER _skein_forget_job
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_forget_paused_job
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE queue = OLD.queue)
BEGIN
    DELETE FROM _skein_paused_jobs WHERE id = OLD.id;
    DELETE FROM _skein_limited_jobs WHERE id = OLD.id;
    DELETE FROM _skein_paused_jobs
    WHERE id IN (
            SELECT id FROM _skein_paused_jobs WHERE queue = OLD.queue ORDER BY run_at, id LIMIT 2)
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_queues WHERE queue = OLD.queue);
END;
CREATE TRIGGER _skein_forget_job_notes
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_forget_letter_notes
AFTER DELETE ON _honker_dead
BEGIN
    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_renumber_letter_notes
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_job_notes
    SELECT NEW.id, headers, errors, progress, progress_text, checkpoint
    FROM _skein_job_notes WHERE id = OLD.id;

    DELETE FROM _skein_job_notes
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_forget_stop_request
AFTER DELETE ON _honker_live
BEGIN
    DELETE FROM _skein_stop_requests WHERE id = OLD.id;
END;
CREATE INDEX _honker_stream_topic
ON _honker_stream (topic, offset);
CREATE INDEX _skein_consumers_by_topic
ON _honker_stream_consumers (topic, offset, name);
CREATE TRIGGER _skein_event_deleted
AFTER DELETE ON _honker_stream
BEGIN
    INSERT INTO _skein_removed_events (name, last) SELECT OLD.topic, OLD.offset
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_events WHERE name = OLD.topic);
    UPDATE _skein_removed_events SET last = OLD.offset
    WHERE name = OLD.topic AND last < OLD.offset;
END;
CREATE TRIGGER _skein_event_moved
AFTER UPDATE OF topic, offset ON _honker_stream
WHEN OLD.topic IS NOT NEW.topic OR OLD.offset IS NOT NEW.offset
BEGIN
    INSERT INTO _skein_removed_events (name, last) SELECT OLD.topic, OLD.offset
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_events WHERE name = OLD.topic);
    UPDATE _skein_removed_events SET last = OLD.offset
    WHERE name = OLD.topic AND last < OLD.offset;
END;
CREATE INDEX _skein_finished_jobs_in_order
ON _skein_finished_jobs (queue, finished_at);
CREATE INDEX _skein_finished_jobs_by_end
ON _skein_finished_jobs (kept_until);
CREATE INDEX harel_transport_messages_by_group
ON harel_transport_messages (group_id, seq);
CREATE INDEX harel_transport_groups_by_last_claimed
ON harel_transport_groups (last_claimed_at);
CREATE INDEX harel_transport_groups_by_routing_key
ON harel_transport_groups (routing_key, last_claimed_at);
CREATE INDEX _skein_harel_blocked_by_time
ON harel_transport_groups (blocked_until)
WHERE blocked_until IS NOT NULL;
CREATE INDEX _skein_harel_free_groups
ON harel_transport_groups (2 * min(priority, 4) + (routing_key IS NOT NULL), last_claimed_at)
WHERE blocked_until IS NULL AND priority >= 0;
CREATE INDEX _skein_harel_free_groups_by_key
ON harel_transport_groups (routing_key, min(priority, 4), last_claimed_at)
WHERE routing_key IS NOT NULL AND blocked_until IS NULL AND priority >= 0;
CREATE TRIGGER _skein_harel_lock_changed
AFTER UPDATE OF locked_by, lock_expiry ON harel_transport_messages
WHEN (instr(NEW.locked_by, '#') AND NEW.locked_by IS NOT OLD.locked_by) IS NOT TRUE
BEGIN
    UPDATE harel_transport_groups SET blocked_until = NEW.lock_expiry
    WHERE group_id = NEW.group_id AND blocked_until IS NOT NEW.lock_expiry;
END;
CREATE TRIGGER _skein_harel_lock_deleted
AFTER DELETE ON harel_transport_messages
WHEN OLD.locked_by IS NOT NULL AND EXISTS (SELECT 1
    FROM harel_transport_groups WHERE group_id = OLD.group_id AND blocked_until IS NOT NULL)
BEGIN
    UPDATE harel_transport_groups
    SET blocked_until = (SELECT lock_expiry FROM harel_transport_messages
        WHERE group_id = OLD.group_id ORDER BY seq LIMIT 1)
    WHERE group_id = OLD.group_id;
END;
CREATE TRIGGER _skein_harel_forget_message_notes
AFTER DELETE ON harel_transport_messages
BEGIN
    DELETE FROM _skein_harel_message_notes WHERE seq = OLD.seq;
END;
CREATE TRIGGER _skein_forget_event_headers
AFTER DELETE ON _honker_stream
BEGIN
    DELETE FROM _skein_event_headers WHERE id = OLD.offset;
END;
CREATE INDEX _honker_notifications_recent
ON _honker_notifications (channel, id);
CREATE INDEX _skein_notifications_by_time
ON _honker_notifications (created_at);
CREATE TRIGGER _skein_notification_deleted
AFTER DELETE ON _honker_notifications
BEGIN
    INSERT INTO _skein_removed_notifications (name, last) SELECT OLD.channel, OLD.id
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_notifications WHERE name = OLD.channel);
    UPDATE _skein_removed_notifications SET last = OLD.id
    WHERE name = OLD.channel AND last < OLD.id;
END;
CREATE TRIGGER _skein_notification_moved
AFTER UPDATE OF channel, id ON _honker_notifications
WHEN OLD.channel IS NOT NEW.channel OR OLD.id IS NOT NEW.id
BEGIN
    INSERT INTO _skein_removed_notifications (name, last) SELECT OLD.channel, OLD.id
    WHERE NOT EXISTS (SELECT 1 FROM _skein_removed_notifications WHERE name = OLD.channel);
    UPDATE _skein_removed_notifications SET last = OLD.id
    WHERE name = OLD.channel AND last < OLD.id;
END;
CREATE TRIGGER _skein_forget_notification_headers
AFTER DELETE ON _honker_notifications
BEGIN
    DELETE FROM _skein_notification_headers WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_lock_taken
AFTER INSERT ON _honker_locks
WHEN NEW.name IS NOT NULL
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = NEW.name;
    INSERT INTO _skein_lock_fences (name) VALUES (NEW.name);
END;
CREATE TRIGGER _skein_lock_handed_over
AFTER UPDATE OF name, owner ON _honker_locks
WHEN NEW.name IS NOT NULL AND (NEW.owner IS NOT OLD.owner OR NEW.name IS NOT OLD.name)
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = NEW.name;
    INSERT INTO _skein_lock_fences (name) VALUES (NEW.name);
END;
CREATE TRIGGER _skein_lock_renamed
AFTER UPDATE OF name ON _honker_locks
WHEN NEW.name IS NOT OLD.name
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = OLD.name;
END;
CREATE TRIGGER _skein_lock_released
AFTER DELETE ON _honker_locks
BEGIN
    DELETE FROM _skein_lock_fences WHERE name = OLD.name;
END;
COMMIT;
