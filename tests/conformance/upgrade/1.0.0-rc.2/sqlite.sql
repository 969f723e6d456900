PRAGMA journal_mode=WAL;
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE _skein_meta (
    name TEXT PRIMARY KEY,
    version INTEGER NOT NULL
);
INSERT INTO _skein_meta(rowid,name,version) VALUES(1,'revision of workers',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(2,'main',2);
INSERT INTO _skein_meta(rowid,name,version) VALUES(3,'notifications',3);
INSERT INTO _skein_meta(rowid,name,version) VALUES(4,'side_rows',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(5,'holds',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(6,'transport second',3);
INSERT INTO _skein_meta(rowid,name,version) VALUES(7,'held_jobs',3);
INSERT INTO _skein_meta(rowid,name,version) VALUES(8,'steps',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(9,'dependencies',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(10,'capacities',1);
INSERT INTO _skein_meta(rowid,name,version) VALUES(11,'transport harel',3);
INSERT INTO _skein_meta(rowid,name,version) VALUES(12,'message notes harel',1);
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
INSERT INTO _honker_live VALUES(1,'rebooted','1','scheduled',0,1800003570,NULL,NULL,0,10,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(3,'throttled','2','scheduled',0,253402300797,NULL,NULL,1,11,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(4,'throttled','3','scheduled',0,253402300797,NULL,NULL,1,11,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(8,'lapsed','1','pending',0,1799999970,NULL,NULL,2,11,1799999970,NULL,NULL);
INSERT INTO _honker_live VALUES(9,'keyed ticks','"keyed"','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(10,'ticks','"plain"','pending',2,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(11,'typed','{"kind":"resize","payload":{"width":64}}','pending',4,1800000000,NULL,NULL,0,7,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(12,'typed','{"kind":"page","payload":"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5fYGFiY2RlZmdoaWprbG1ub3BxcnN0dXZ3eHl6e3x9fn+AgYKDhIWGh4iJiouMjY6PkJGSk5SVlpeYmZqbnJ2en6ChoqOkpaanqKmqq6ytrq+wsbKztLW2t7i5uru8vb6/wMHCw8TFxsfIycrLzM3Oz9DR0tPU1dbX2Nna29zd3t/g4eLj5OXm5+jp6uvs7e7v8PHy8/T19vf4+fr7/P3+/w=="}','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(13,'not UTF-8: ÿ','"odd"','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(14,'waiting','"ordinary"','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(15,'waiting','"urgent"','pending',5,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(16,'waiting','"later"','scheduled',0,1800003600,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(17,'waiting','"expiring"','scheduled',0,1800001200,NULL,NULL,0,10,1800000000,1800001800,NULL);
INSERT INTO _honker_live VALUES(18,'leased','"resumable"','processing',0,1800000000,'old',1800000300,1,10,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(19,'stopping','"stopping"','processing',0,1800000000,'old',1800000300,1,10,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(20,'retried','"retried"','scheduled',0,1800000600,NULL,NULL,2,4,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(27,'unique','"busy"','processing',0,1800000000,'old',1800000300,1,10,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(28,'unique','"next"','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(29,'repeated','1','processing',0,1800000000,'old',1800000300,1,10,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(30,'repeated','2','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(31,'limited','1','processing',0,1800000000,'old',1800000300,1,10,1800000000,NULL,1800000000);
INSERT INTO _honker_live VALUES(32,'limited','2','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(33,'limited','3','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(34,'limited','4','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(35,'limited','5','scheduled',0,1800003600,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(36,'paused','1','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(37,'paused','2','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(38,'paused','3','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(39,'paused','4','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(40,'orders','"sleep"','scheduled',0,1800003600,NULL,NULL,1,11,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(41,'orders','"signal"','scheduled',0,1800086400,NULL,NULL,1,11,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(42,'orders','"children"','scheduled',0,253402300797,NULL,NULL,1,11,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(44,'parts','1','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(45,'following','1','scheduled',0,253402300797,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(46,'declined','1','scheduled',0,1800003600,NULL,NULL,1,2,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(48,'parents','1','scheduled',0,1800003600,NULL,NULL,1,2,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(50,'children','1','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(52,'configured','2','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(53,'configured','3','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(57,'bounded','4','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(58,'bounded','5','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(59,'exact','1','scheduled',0,1800000002,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(60,'debounced','1','scheduled',0,1800000060,NULL,NULL,0,10,1800000000,NULL,NULL);
INSERT INTO _honker_live VALUES(62,'outbox','"job"','pending',0,1800000000,NULL,NULL,0,10,1800000000,NULL,NULL);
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
INSERT INTO _honker_dead VALUES(7,'worked','"hopeless"',0,1799999970,1,10,'no such user',1799999970,1799999970);
INSERT INTO _honker_dead VALUES(25,'ended','"dead"',0,1800000000,1,10,'broken',1800000000,1800000000);
INSERT INTO _honker_dead VALUES(47,'wrong signal','1',0,1800000000,2,2,'the value of the signal ''amount'' cannot be decoded: [json.exception.type_error.302] type must be number, but is string; correct it with replace_signal, or with skein signal --replace',1800000000,1800000000);
INSERT INTO _honker_dead VALUES(55,'bounded','2',0,1800000000,1,10,'broken',1800000000,1800000000);
INSERT INTO _honker_dead VALUES(61,'skipped','"m1"',0,1800000000,0,3,'skipped',1800000000,1800000000);
CREATE TABLE _honker_results (
    job_id INTEGER PRIMARY KEY,
    value TEXT,
    created_at INTEGER NOT NULL DEFAULT (unixepoch()),
    expires_at INTEGER
);
INSERT INTO _honker_results VALUES(21,'42',1800000000,1800086400);
INSERT INTO _honker_results VALUES(49,'5',1800000000,1800000060);
CREATE TABLE _skein_job_ends (
    id INTEGER PRIMARY KEY,
    outcome TEXT,
    died_at INTEGER
);
INSERT INTO _skein_job_ends VALUES(0,NULL,NULL);
INSERT INTO _skein_job_ends VALUES(23,'cancelled',NULL);
INSERT INTO _skein_job_ends VALUES(24,'dead',1800000000);
INSERT INTO _skein_job_ends VALUES(54,'dead',1800000000);
CREATE TABLE _skein_forgotten_jobs (
    block INTEGER PRIMARY KEY,
    bits INTEGER NOT NULL
);
CREATE TABLE _skein_dropped_jobs (
    block INTEGER PRIMARY KEY,
    bits INTEGER NOT NULL
);
INSERT INTO _skein_dropped_jobs VALUES(0,72057594037927936);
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
    progress_text TEXT,
    uncounted INTEGER NOT NULL DEFAULT 0,
    lapses INTEGER NOT NULL DEFAULT 0
);
INSERT INTO _skein_finished_jobs VALUES(21,'kept','"kept"',0,1800000000,1,10,1800000000,1800000000,1800086400,'{"tenant":"7"}',NULL,NULL,'',0,0);
CREATE TABLE _skein_queues (
    queue TEXT PRIMARY KEY,
    is_paused INTEGER NOT NULL DEFAULT 0,
    has_features INTEGER NOT NULL DEFAULT 0,
    -- Settings
    concurrency INTEGER,
    key_concurrency INTEGER,
    next_key TEXT,
    keep_finished INTEGER,
    -- The rate
    permits INTEGER,
    per INTEGER,
    burst INTEGER,
    arrival INTEGER,
    -- The capacity
    when_full TEXT,
    max_jobs INTEGER,
    max_bytes INTEGER,
    max_dead_letters INTEGER,
    -- What the capacity has counted
    jobs INTEGER NOT NULL DEFAULT 0,
    bytes INTEGER NOT NULL DEFAULT 0,
    dead_letters INTEGER NOT NULL DEFAULT 0,
    counted_through INTEGER,
    dropped_jobs INTEGER NOT NULL DEFAULT 0,
    dropped_dead_letters INTEGER NOT NULL DEFAULT 0,
    dropped_at INTEGER,
    has_unreported_drops INTEGER NOT NULL DEFAULT 0,
    -- The write that the capacity is checking
    new_job INTEGER,
    new_letter INTEGER,
    is_deferred INTEGER NOT NULL DEFAULT 0,
    is_change INTEGER NOT NULL DEFAULT 0,
    written_at INTEGER
) WITHOUT ROWID;
INSERT INTO _skein_queues VALUES('bounded',0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'drop_oldest',2,1000,1,2,2,1,NULL,1,1,1800000000,0,58,55,0,0,1800000000);
INSERT INTO _skein_queues VALUES('configured',0,1,5,2,NULL,NULL,1,3600000000,2,1800003600000000,NULL,NULL,NULL,NULL,0,0,0,NULL,0,0,NULL,0,NULL,NULL,0,0,NULL);
INSERT INTO _skein_queues VALUES('kept',0,0,NULL,NULL,NULL,86400,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,0,0,NULL,0,0,NULL,0,NULL,NULL,0,0,NULL);
INSERT INTO _skein_queues VALUES('paused',1,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,0,0,NULL,0,0,NULL,0,NULL,NULL,0,0,NULL);
INSERT INTO _skein_queues VALUES('throttled',0,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,0,0,NULL,0,0,NULL,0,NULL,NULL,0,0,NULL);
CREATE TABLE _skein_concurrency_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    slot_count INTEGER NOT NULL,
    requested_limit INTEGER,
    concurrency INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;
INSERT INTO _skein_concurrency_keys VALUES('configured','k',1,1,1);
INSERT INTO _skein_concurrency_keys VALUES('declined','c',1,NULL,NULL);
INSERT INTO _skein_concurrency_keys VALUES('keyed ticks','ticks',1,NULL,NULL);
INSERT INTO _skein_concurrency_keys VALUES('limited','c',2,NULL,NULL);
INSERT INTO _skein_concurrency_keys VALUES('parents','c',1,NULL,NULL);
INSERT INTO _skein_concurrency_keys VALUES('paused','c',1,NULL,NULL);
CREATE TABLE _skein_job_keys (
    queue TEXT NOT NULL,
    key TEXT NOT NULL,
    id INTEGER NOT NULL,
    is_unique_running INTEGER NOT NULL,
    ends_at INTEGER,
    taken_at INTEGER,
    requested_at INTEGER,
    PRIMARY KEY (queue, key)
) WITHOUT ROWID;
INSERT INTO _skein_job_keys VALUES('debounced','k',60,0,NULL,1800000000,1800000000000000);
INSERT INTO _skein_job_keys VALUES('keyed ticks','tick',9,0,NULL,1800000000,NULL);
INSERT INTO _skein_job_keys VALUES('repeated','k',30,0,NULL,1800000000,NULL);
INSERT INTO _skein_job_keys VALUES('unique','busy',27,1,NULL,1800000000,NULL);
INSERT INTO _skein_job_keys VALUES('unique','daily',26,0,1800086400,1800000000,NULL);
INSERT INTO _skein_job_keys VALUES('unique','next',28,0,NULL,1800000000,NULL);
CREATE TABLE _skein_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    uncounted INTEGER NOT NULL DEFAULT 0,
    lapses INTEGER NOT NULL DEFAULT 0,
    has_begun INTEGER NOT NULL DEFAULT 0,
    parent_id INTEGER,
    root_id INTEGER,
    progress REAL,
    progress_text TEXT,
    -- Only while the job is live
    due_run_at INTEGER,
    due_at INTEGER,
    wakes_at INTEGER,
    stopping_attempt INTEGER,
    earlier_unique_key TEXT,
    is_on_hold INTEGER NOT NULL DEFAULT 0,
    hold_reason TEXT,
    hold_subject TEXT,
    hold_place INTEGER,
    hold_run_at INTEGER,
    hold_attempt INTEGER,
    -- The keys with which the job died, for a redrive
    unique_key TEXT,
    is_unique_running INTEGER NOT NULL DEFAULT 0,
    limit_key TEXT,
    requested_limit INTEGER
);
INSERT INTO _skein_jobs VALUES(1,'rebooted',0,0,0,NULL,NULL,NULL,NULL,1800003570,1800003570000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(3,'throttled',1,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,'rate_limit','hosts',1799999970000000,1799999970,1,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(4,'throttled',1,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,'rate_limit','hosts',1799999970000001,1799999970,1,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(8,'lapsed',1,1,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(16,'waiting',0,0,0,NULL,NULL,NULL,NULL,1800003600,1800003600000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(17,'waiting',0,0,0,NULL,NULL,NULL,NULL,1800001200,1800001200000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(18,'leased',0,0,0,NULL,NULL,0.5,'half',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(19,'stopping',0,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(20,'retried',1,0,0,NULL,NULL,NULL,NULL,1800000600,1800000600000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(25,'ended',0,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,'u',0,'c',1);
INSERT INTO _skein_jobs VALUES(29,'repeated',0,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'k',0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(35,'limited',0,0,0,NULL,NULL,NULL,NULL,1800003600,1800003600000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(39,'paused',0,0,0,NULL,NULL,NULL,NULL,1800003600,1800003600000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(40,'orders',1,0,1,NULL,NULL,NULL,NULL,1800003600,1800003600000000,1800003600,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(41,'orders',1,0,1,NULL,NULL,NULL,NULL,1800086400,1800086400000000,1800086400,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(42,'orders',1,0,1,NULL,NULL,NULL,NULL,NULL,NULL,253402300797,NULL,NULL,1,'jobs','',1800000000000000,1800000000,1,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(44,'parts',0,0,0,42,42,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(45,'following',0,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,'jobs','',1800000000000000,1800000000,0,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(46,'declined',1,0,1,NULL,NULL,NULL,NULL,1800003600,1800003600000000,1800003600,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(47,'wrong signal',1,0,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,'c',1);
INSERT INTO _skein_jobs VALUES(48,'parents',1,0,1,NULL,NULL,NULL,NULL,1800003600,1800003600000000,1800003600,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(50,'children',0,0,0,48,48,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(59,'exact',0,0,0,NULL,NULL,NULL,NULL,1800000002,1800000001250000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
INSERT INTO _skein_jobs VALUES(60,'debounced',0,0,0,NULL,NULL,NULL,NULL,1800000060,1800000060000000,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
CREATE TABLE _skein_job_contents (
    id INTEGER PRIMARY KEY,
    headers TEXT,
    errors TEXT,
    checkpoint TEXT,
    -- The message behind a dead letter
    origin_transport TEXT,
    origin_group TEXT,
    origin_priority INTEGER,
    origin_routing_key TEXT,
    origin_payload TEXT,
    origin_headers TEXT
);
INSERT INTO _skein_job_contents VALUES(9,'{"tenant":"7"}',NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_contents VALUES(15,'{"tenant":"7"}',NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_contents VALUES(18,NULL,NULL,'{"page":3}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_contents VALUES(20,NULL,'[{"attempt":1,"at":1800000000,"text":"timeout"}]',NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_contents VALUES(25,'{"tenant":"7"}',NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO _skein_job_contents VALUES(61,'{"skein-encoding":"text","skein-group":"skipped","skein-seq":"2"}',NULL,NULL,'second','skipped',0,NULL,'m1',NULL);
CREATE TABLE _skein_waiting_lists (
    queue TEXT NOT NULL,
    name TEXT NOT NULL,
    limit_name TEXT NOT NULL,
    spacing INTEGER NOT NULL CHECK (spacing > 0),
    batch INTEGER NOT NULL CHECK (batch > 0),
    slack INTEGER NOT NULL CHECK (slack >= 0),
    release_at INTEGER NOT NULL,
    set_at INTEGER NOT NULL,
    PRIMARY KEY (queue, name)
) WITHOUT ROWID;
INSERT INTO _skein_waiting_lists VALUES('throttled','hosts','hosts',3600000000,1,0,1800003570000000,1799999970000000);
CREATE TABLE _skein_paused_jobs (
    id INTEGER PRIMARY KEY,
    queue TEXT NOT NULL,
    state TEXT NOT NULL,
    run_at INTEGER NOT NULL
);
INSERT INTO _skein_paused_jobs VALUES(36,'paused','pending',1800000000);
INSERT INTO _skein_paused_jobs VALUES(37,'paused','pending',1800000000);
INSERT INTO _skein_paused_jobs VALUES(39,'paused','scheduled',1800003600);
CREATE TABLE _skein_limited_jobs (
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
INSERT INTO _skein_limited_jobs VALUES(9,'keyed ticks','ticks',1,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(31,'limited','c',1,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(32,'limited','c',1,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(33,'limited','c',2,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(34,'limited','c',2,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(35,'limited','c',0,0,1800003600,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(37,'paused','c',1,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(38,'paused','c',2,0,1800000000,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(46,'declined','c',0,0,1800003600,NULL,NULL,NULL);
INSERT INTO _skein_limited_jobs VALUES(48,'parents','c',0,0,1800003600,NULL,NULL,NULL);
CREATE TABLE _skein_steps (
    job_id INTEGER NOT NULL,
    number INTEGER NOT NULL,
    kind TEXT NOT NULL,
    name TEXT NOT NULL,
    began_at INTEGER NOT NULL,
    ended_at INTEGER,
    deadline INTEGER,
    suspended_attempt INTEGER,
    value BLOB,
    error TEXT,
    PRIMARY KEY (job_id, number)
);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(1,40,1,'function','charge',1800000000000000,1800000000000000,NULL,NULL,X'3230',NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(2,40,2,'sleep','cool off',1800000000000000,NULL,1800003600000000,1,NULL,NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(3,41,1,'function','charge',1800000000000000,1800000000000000,NULL,NULL,X'3230',NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(4,41,2,'signal','approval',1800000000000000,NULL,1800086400000000,1,NULL,NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(5,42,1,'function','charge',1800000000000000,1800000000000000,NULL,NULL,X'3230',NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(6,42,2,'children','pack',1800000000000000,1800000000000000,NULL,NULL,X'5b34332c34345d',NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(7,42,3,'jobs','jobs 43 to 44',1800000000000000,NULL,NULL,1,NULL,NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(8,46,1,'function','charge',1800000000000000,1800000000000000,NULL,NULL,X'','card declined');
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(9,46,2,'sleep','rest',1800000000000000,NULL,1800003600000000,1,NULL,NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(10,47,1,'signal','amount',1800000000000000,NULL,1800003600000000,1,NULL,NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(11,48,1,'children','pack',1800000000000000,1800000000000000,NULL,NULL,X'5b34392c35305d',NULL);
INSERT INTO _skein_steps(rowid,job_id,number,kind,name,began_at,ended_at,deadline,suspended_attempt,value,error) VALUES(12,48,2,'jobs','jobs 49 to 50',1800000000000000,NULL,1800003600000000,1,NULL,NULL);
CREATE TABLE _skein_signals (
    name TEXT NOT NULL PRIMARY KEY,
    sent_at INTEGER NOT NULL,
    expires_at INTEGER,
    value TEXT NOT NULL
);
INSERT INTO _skein_signals(rowid,name,sent_at,expires_at,value) VALUES(1,'early',1800000000000000,1834560000,'1');
INSERT INTO _skein_signals(rowid,name,sent_at,expires_at,value) VALUES(2,'amount',1800000000000000,1834560000,'"five"');
CREATE TABLE _skein_dependencies (
    job_id INTEGER NOT NULL,
    dependency_id INTEGER NOT NULL,
    is_child INTEGER NOT NULL DEFAULT 0,
    is_after INTEGER NOT NULL DEFAULT 0,
    is_required INTEGER NOT NULL DEFAULT 0,
    is_awaited INTEGER NOT NULL DEFAULT 0,
    outcome TEXT,
    died_at INTEGER,
    error TEXT,
    result TEXT,
    PRIMARY KEY (job_id, dependency_id)
) WITHOUT ROWID;
INSERT INTO _skein_dependencies VALUES(42,43,1,0,0,1,'finished',NULL,NULL,NULL);
INSERT INTO _skein_dependencies VALUES(42,44,1,0,0,1,NULL,NULL,NULL,NULL);
INSERT INTO _skein_dependencies VALUES(45,40,0,1,1,1,NULL,NULL,NULL,NULL);
INSERT INTO _skein_dependencies VALUES(48,49,1,0,0,1,'finished',NULL,NULL,'5');
INSERT INTO _skein_dependencies VALUES(48,50,1,0,0,1,NULL,NULL,NULL,NULL);
CREATE TABLE _skein_bounded_jobs (
    queue TEXT NOT NULL,
    priority INTEGER NOT NULL,
    id INTEGER NOT NULL,
    bytes INTEGER NOT NULL,
    is_dropped INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (queue, priority, id)
) WITHOUT ROWID;
INSERT INTO _skein_bounded_jobs VALUES('bounded',0,57,1,0);
INSERT INTO _skein_bounded_jobs VALUES('bounded',0,58,1,0);
CREATE TABLE _skein_removed_entries (
    log TEXT NOT NULL,
    name TEXT NOT NULL,
    last INTEGER NOT NULL,
    PRIMARY KEY (log, name)
) WITHOUT ROWID;
INSERT INTO _skein_removed_entries VALUES('events','orders',9);
INSERT INTO _skein_removed_entries VALUES('notifications','news',1);
CREATE TABLE _skein_entry_headers (
    log TEXT NOT NULL,
    id INTEGER NOT NULL,
    headers TEXT NOT NULL,
    PRIMARY KEY (log, id)
) WITHOUT ROWID;
INSERT INTO _skein_entry_headers VALUES('events',11,'{"tenant":"7"}');
INSERT INTO _skein_entry_headers VALUES('notifications',2,'{"tenant":"7"}');
CREATE TABLE _honker_stream (
    offset INTEGER PRIMARY KEY AUTOINCREMENT,
    topic TEXT NOT NULL,
    key TEXT,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);
INSERT INTO _honker_stream VALUES(1,'ids','kept','21',1800000000);
INSERT INTO _honker_stream VALUES(2,'ids','finished','22',1800000000);
INSERT INTO _honker_stream VALUES(3,'ids','cancelled','23',1800000000);
INSERT INTO _honker_stream VALUES(4,'ids','purged','24',1800000000);
INSERT INTO _honker_stream VALUES(5,'ids','dead','25',1800000000);
INSERT INTO _honker_stream VALUES(6,'ids','dropped','56',1800000000);
INSERT INTO _honker_stream VALUES(7,'fence','3:old#53ae579ec85e857627d2571000000003:leased','null',1800000000);
INSERT INTO _honker_stream VALUES(10,'orders',NULL,'3',1800000000);
INSERT INTO _honker_stream VALUES(11,'orders','k','4',1800000000);
INSERT INTO _honker_stream VALUES(12,'outbox',NULL,'"event"',1800000000);
CREATE TABLE _honker_stream_consumers (
    name TEXT NOT NULL,
    topic TEXT NOT NULL,
    offset INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (name, topic)
);
INSERT INTO _honker_stream_consumers(rowid,name,topic,"offset") VALUES(1,'lagging','orders',8);
INSERT INTO _honker_stream_consumers(rowid,name,topic,"offset") VALUES(2,'billing','orders',10);
CREATE TABLE _honker_notifications (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    channel TEXT NOT NULL,
    payload TEXT NOT NULL,
    created_at INTEGER NOT NULL DEFAULT (unixepoch())
);
INSERT INTO _honker_notifications VALUES(2,'news','2',1800000000);
INSERT INTO _honker_notifications VALUES(3,'outbox','"notification"',1800000000);
CREATE TABLE _honker_locks (
    name TEXT PRIMARY KEY,
    owner TEXT NOT NULL,
    expires_at INTEGER NOT NULL
);
INSERT INTO _honker_locks(rowid,name,owner,expires_at) VALUES(1,'leader','old#5d648ab2af52d2d7',1800000600);
CREATE TABLE _skein_lock_fences (
    fence INTEGER PRIMARY KEY AUTOINCREMENT,
    name TEXT NOT NULL UNIQUE
);
INSERT INTO _skein_lock_fences VALUES(2,'leader');
CREATE TABLE _skein_lease_graces (
    kind TEXT NOT NULL COLLATE NOCASE,
    lease INTEGER NOT NULL,
    ends_at REAL NOT NULL,
    had_lapsed INTEGER NOT NULL,
    PRIMARY KEY (kind, lease)
) WITHOUT ROWID;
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
INSERT INTO _skein_rate_limits VALUES('paced 1/3600000000/3',1800007200000000);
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
INSERT INTO _honker_scheduler_tasks(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts) VALUES(1,'plain','ticks','* * * * *','"plain"',2,NULL,1800000060,1,10);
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
INSERT INTO _skein_schedules(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts,ends_at,runs_left,missed,grace_s,overlap,last_job) VALUES(1,'keyed','keyed ticks','* * * * *','"keyed"',0,NULL,1800000060,1,10,NULL,1,'once',60,'allow',9);
INSERT INTO _skein_schedules(rowid,name,queue,cron_expr,payload,priority,expires_s,next_fire_at,enabled,max_attempts,ends_at,runs_left,missed,grace_s,overlap,last_job) VALUES(2,'paused','paused ticks','* * * * *','"paused"',0,NULL,1800000000,0,10,NULL,NULL,'all',60,'skip',NULL);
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
INSERT INTO _skein_scheduled_jobs VALUES('keyed',9,1800000000,'tick',0,NULL,'skip','ticks',1,'{"tenant":"7"}');
INSERT INTO _skein_scheduled_jobs VALUES('paused',NULL,NULL,NULL,0,NULL,'skip',NULL,1,NULL);
INSERT INTO _skein_scheduled_jobs VALUES('plain',10,1800000000,NULL,0,NULL,'skip',NULL,1,NULL);
CREATE TABLE _skein_workers (
    id TEXT PRIMARY KEY,
    description TEXT NOT NULL,
    started_at INTEGER NOT NULL,
    reported_at INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO _skein_workers VALUES('skein-k78p1t7kn-3','{"busy_slots":0,"failed":1,"finished":2,"host":"example","name":"survivor","pid":24093,"queues":["worked"],"slots":1,"version":"1.0.0-rc.2"}',1799999970,1800000000);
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
    last_error TEXT NOT NULL,
    expires_at INTEGER NOT NULL,
    PRIMARY KEY (transport, seq)
) WITHOUT ROWID;
INSERT INTO _skein_message_errors VALUES('second',1,'HTTP 503',1800867570);
CREATE TABLE _skein_history (
    width INTEGER NOT NULL,
    starts_at INTEGER NOT NULL,
    scope TEXT NOT NULL,
    name TEXT NOT NULL,
    kind TEXT NOT NULL,
    counters TEXT NOT NULL,
    backlog INTEGER,
    is_capped INTEGER NOT NULL,
    PRIMARY KEY (width, starts_at, scope, name, kind)
) WITHOUT ROWID;
INSERT INTO _skein_history VALUES(60,1799999940,'all','','','{"finished":1,"running_5ms":1,"running_seconds":0.0,"waiting_5ms":1,"waiting_seconds":0.0}',0,0);
INSERT INTO _skein_history VALUES(60,1799999940,'queue','throttled','','{"finished":1,"running_5ms":1,"running_seconds":0.0,"waiting_5ms":1,"waiting_seconds":0.0}',0,0);
INSERT INTO _skein_history VALUES(60,1799999940,'transport','second','','{"retried":1,"running_5ms":1,"running_seconds":0.0,"waiting_seconds":0.0}',NULL,0);
INSERT INTO _skein_history VALUES(60,1800000000,'all','','','{"dead":1,"finished":2,"running_5ms":3,"running_seconds":0.0,"waiting_5ms":3,"waiting_seconds":0.0}',0,0);
INSERT INTO _skein_history VALUES(60,1800000000,'queue','worked','','{"dead":1,"finished":2,"running_5ms":3,"running_seconds":0.0,"waiting_5ms":3,"waiting_seconds":0.0}',0,0);
CREATE TABLE second_transport_messages (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    group_id TEXT NOT NULL,
    event TEXT NOT NULL,
    locked_by TEXT,
    lock_expiry REAL,
    published_at REAL
);
INSERT INTO second_transport_messages VALUES(1,'failing','f1','__parked__',1800832160.5946025848,1799999970.0);
INSERT INTO second_transport_messages VALUES(3,'g','s1',NULL,NULL,1800000000.0);
CREATE TABLE second_transport_groups (
    group_id TEXT PRIMARY KEY,
    last_claimed_at REAL NOT NULL DEFAULT 0.0,
    priority INT NOT NULL DEFAULT 0,
    routing_key TEXT,
    blocked_until REAL,
    blocked_at REAL
);
INSERT INTO second_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(1,'failing',1799999970.0,0,NULL,1800832160.5946025848,1799999970.0);
INSERT INTO second_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(2,'g',1799999970.0,0,NULL,NULL,NULL);
CREATE TABLE _skein_second_message_notes (
    seq INTEGER PRIMARY KEY,
    headers TEXT,
    attempts INTEGER NOT NULL DEFAULT 0
);
CREATE TABLE harel_transport_messages (
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    group_id TEXT NOT NULL,
    event TEXT NOT NULL,
    locked_by TEXT,
    lock_expiry REAL,
    published_at REAL
);
INSERT INTO harel_transport_messages VALUES(1,'parked','p1','__parked__',1800000600.0,1800000000.0);
INSERT INTO harel_transport_messages VALUES(2,'parked','p2',NULL,NULL,1800000000.0);
INSERT INTO harel_transport_messages VALUES(3,'leased','l1','old#53ae579ec85e857627d2571000000003',1800000030.0,1800000000.0);
INSERT INTO harel_transport_messages VALUES(4,'leased','l2',NULL,NULL,1800000000.0);
INSERT INTO harel_transport_messages VALUES(5,'free','f1',NULL,NULL,1800000000.0);
INSERT INTO harel_transport_messages VALUES(6,'free','f2',NULL,NULL,1800000000.0);
INSERT INTO harel_transport_messages VALUES(7,'routed','r1',NULL,NULL,1800000000.0);
INSERT INTO harel_transport_messages VALUES(8,'outbox','o1',NULL,NULL,1800000000.0);
CREATE TABLE harel_transport_groups (
    group_id TEXT PRIMARY KEY,
    last_claimed_at REAL NOT NULL DEFAULT 0.0,
    priority INT NOT NULL DEFAULT 0,
    routing_key TEXT,
    blocked_until REAL,
    blocked_at REAL
);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(1,'parked',1800000000.0,0,NULL,1800000600.0,1800000000.0);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(2,'leased',1800000000.0000002383,0,NULL,1800000030.0,1800000000.0);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(3,'free',0.0,0,NULL,NULL,NULL);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(4,'routed',0.0,3,'mail',NULL,NULL);
INSERT INTO harel_transport_groups(rowid,group_id,last_claimed_at,priority,routing_key,blocked_until,blocked_at) VALUES(5,'outbox',0.0,0,NULL,NULL,NULL);
CREATE TABLE _skein_harel_message_notes (
    seq INTEGER PRIMARY KEY,
    headers TEXT,
    attempts INTEGER NOT NULL DEFAULT 0
);
INSERT INTO _skein_harel_message_notes VALUES(1,NULL,1);
INSERT INTO _skein_harel_message_notes VALUES(5,'{"tenant":"7"}',0);
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(1,'_skein_lock_fences',2);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(2,'_honker_live',62);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(3,'second_transport_messages',3);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(4,'_honker_stream',12);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(5,'harel_transport_messages',8);
INSERT INTO sqlite_sequence(rowid,name,seq) VALUES(6,'_honker_notifications',3);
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
CREATE INDEX _skein_finished_jobs_in_order
ON _skein_finished_jobs (queue, finished_at);
CREATE INDEX _skein_finished_jobs_by_end
ON _skein_finished_jobs (kept_until);
CREATE INDEX _skein_queues_with_capacity
ON _skein_queues (queue) WHERE when_full IS NOT NULL;
CREATE INDEX _skein_concurrency_keys_configured
ON _skein_concurrency_keys (queue, key) WHERE concurrency IS NOT NULL;
CREATE INDEX _skein_job_keys_by_id
ON _skein_job_keys (id);
CREATE INDEX _skein_job_keys_by_end
ON _skein_job_keys (ends_at) WHERE ends_at IS NOT NULL;
CREATE INDEX _skein_jobs_by_due_time
ON _skein_jobs (queue, due_at) WHERE due_at IS NOT NULL;
CREATE INDEX _skein_jobs_by_parent
ON _skein_jobs (parent_id) WHERE parent_id IS NOT NULL;
CREATE INDEX _skein_jobs_by_root
ON _skein_jobs (root_id) WHERE root_id <> parent_id;
CREATE INDEX _skein_jobs_by_earlier_key
ON _skein_jobs (queue, earlier_unique_key) WHERE earlier_unique_key IS NOT NULL AND NOT has_begun;
CREATE INDEX _skein_jobs_by_wake_time
ON _skein_jobs (queue, wakes_at) WHERE wakes_at IS NOT NULL;
CREATE INDEX _skein_jobs_on_hold
ON _skein_jobs (queue, hold_reason, hold_subject, hold_place) WHERE is_on_hold;
CREATE INDEX _skein_jobs_throttled
ON _skein_jobs (queue, hold_run_at) WHERE is_on_hold AND hold_reason = 'rate_limit';
CREATE INDEX _skein_jobs_in_waits
ON _skein_jobs (queue) WHERE wakes_at IS NOT NULL OR (is_on_hold AND hold_reason <> 'rate_limit');
CREATE INDEX _skein_waiting_lists_due
ON _skein_waiting_lists (queue, release_at);
CREATE INDEX _skein_waiting_lists_set
ON _skein_waiting_lists (queue, set_at);
CREATE INDEX _skein_waiting_lists_by_rate
ON _skein_waiting_lists (queue, limit_name, spacing / batch);
CREATE INDEX _skein_paused_jobs_in_order
ON _skein_paused_jobs (queue, run_at);
CREATE INDEX _skein_paused_jobs_ready
ON _skein_paused_jobs (queue, run_at) WHERE state = 'pending';
CREATE INDEX _skein_limited_jobs_by_key
ON _skein_limited_jobs (queue, key, slot_state, priority DESC, run_at);
CREATE INDEX _skein_limited_jobs_blocked
ON _skein_limited_jobs (queue, run_at) WHERE slot_state = 2 /* SLOT_BLOCKED */;
CREATE INDEX _skein_limited_jobs_by_turn
ON _skein_limited_jobs (queue, priority DESC, turn) WHERE turn IS NOT NULL;
CREATE INDEX _skein_steps_by_signal
ON _skein_steps (name) WHERE kind = 'signal' AND ended_at IS NULL;
CREATE INDEX _skein_steps_timed_waits
ON _skein_steps (job_id) WHERE kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL;
CREATE INDEX _skein_signals_by_expiry
ON _skein_signals (expires_at) WHERE expires_at IS NOT NULL;
CREATE INDEX _skein_dependencies_by_dependency
ON _skein_dependencies (dependency_id);
CREATE INDEX _skein_dependencies_awaited
ON _skein_dependencies (job_id, outcome) WHERE is_awaited;
CREATE INDEX _honker_stream_topic
ON _honker_stream (topic, offset);
CREATE INDEX _skein_consumers_by_topic
ON _honker_stream_consumers (topic, offset, name);
CREATE INDEX _honker_notifications_recent
ON _honker_notifications (channel, id);
CREATE INDEX _skein_notifications_by_time
ON _honker_notifications (created_at);
CREATE INDEX _skein_rate_limits_by_window
ON _honker_rate_limits (window_start);
CREATE INDEX _skein_rate_limits_by_arrival
ON _skein_rate_limits (arrival);
CREATE INDEX _skein_scheduler_tasks_by_time
ON _honker_scheduler_tasks (next_fire_at) WHERE enabled;
CREATE INDEX _skein_schedules_by_time
ON _skein_schedules (next_fire_at) WHERE enabled;
CREATE INDEX _skein_message_errors_by_expiry ON _skein_message_errors (expires_at);
CREATE TRIGGER _skein_note_dead_job
AFTER DELETE ON _honker_dead
BEGIN
    INSERT OR REPLACE INTO _skein_job_ends (id, outcome, died_at)
    SELECT OLD.id, 'dead', OLD.died_at
    WHERE OLD.id >= (SELECT min(id) FROM _skein_job_ends)
        AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_limit_removed_jobs
AFTER INSERT ON _skein_job_ends
WHEN NEW.id % 997 = 0 AND EXISTS (SELECT 1 FROM _skein_job_ends LIMIT 1 OFFSET 10000)
BEGIN
    INSERT INTO _skein_forgotten_jobs (block, bits)
    SELECT id >> 6, ~(-2 << (id & 63)) FROM (SELECT min(id) AS id FROM _skein_job_ends)
    WHERE NOT EXISTS (SELECT 1 FROM _skein_forgotten_jobs);

    INSERT INTO _skein_forgotten_jobs (block, bits)
    SELECT id >> 6, 1 << (id & 63) FROM _skein_job_ends
    WHERE id >> 6 >= (SELECT min(block) FROM _skein_forgotten_jobs) AND id <> NEW.id
        AND id < (SELECT id FROM _skein_job_ends ORDER BY id DESC LIMIT 1 OFFSET 10000)
    ON CONFLICT (block) DO UPDATE SET bits = bits | excluded.bits;

    DELETE FROM _skein_job_ends
    WHERE id > (SELECT min(id) FROM _skein_job_ends) AND id <> NEW.id
        AND id < (SELECT id FROM _skein_job_ends ORDER BY id DESC LIMIT 1 OFFSET 10000);

    DELETE FROM _skein_forgotten_jobs WHERE block < (
        SELECT max(block) FROM _skein_forgotten_jobs
        WHERE block < (SELECT max(block) FROM _skein_forgotten_jobs) - 10000000 / 64);
END;
CREATE TRIGGER _skein_event_deleted
AFTER DELETE ON _honker_stream
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last) VALUES ('events', OLD.topic, OLD.offset)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);

    DELETE FROM _skein_entry_headers WHERE log = 'events' AND id = OLD.offset;
END;
CREATE TRIGGER _skein_event_moved
AFTER UPDATE OF topic, offset ON _honker_stream
WHEN OLD.topic IS NOT NEW.topic OR OLD.offset IS NOT NEW.offset
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last) VALUES ('events', OLD.topic, OLD.offset)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);
END;
CREATE TRIGGER _skein_notification_deleted
AFTER DELETE ON _honker_notifications
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last)
    VALUES ('notifications', OLD.channel, OLD.id)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);

    DELETE FROM _skein_entry_headers WHERE log = 'notifications' AND id = OLD.id;
END;
CREATE TRIGGER _skein_notification_moved
AFTER UPDATE OF channel, id ON _honker_notifications
WHEN OLD.channel IS NOT NEW.channel OR OLD.id IS NOT NEW.id
BEGIN
    INSERT INTO _skein_removed_entries (log, name, last)
    VALUES ('notifications', OLD.channel, OLD.id)
    ON CONFLICT (log, name) DO UPDATE SET last = max(last, excluded.last);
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
CREATE TRIGGER _skein_count_uncounted_claim
AFTER UPDATE OF max_attempts ON _honker_live
WHEN OLD.state = 'processing' AND NEW.state <> 'processing'
    AND NEW.max_attempts = min(OLD.max_attempts, 9223372036854775807 /* MAX_INTEGER */ - 1) + 1
BEGIN
    INSERT INTO _skein_jobs (id, queue, uncounted) VALUES (NEW.id, NEW.queue, 1)
    ON CONFLICT (id) DO UPDATE SET uncounted = uncounted + 1;
END;
CREATE TRIGGER _skein_bury_job
AFTER INSERT ON _honker_dead
BEGIN
    -- A dead letter shows the real due time of a job that was held, or awaited its turn.
    UPDATE _honker_dead SET run_at = coalesce(
        (SELECT hold_run_at FROM _skein_jobs WHERE id = NEW.id AND is_on_hold),
        (SELECT run_at FROM _skein_limited_jobs
            WHERE id = NEW.id AND (slot_state = 2 /* SLOT_BLOCKED */ OR turn IS NOT NULL)),
        (SELECT run_at FROM _skein_paused_jobs WHERE id = NEW.id),
        run_at)
    WHERE id = NEW.id
        AND NEW.run_at IN (253402300797 /* HELD_UNTIL */, -62135596801 /* AWAITING_TURN */);

    INSERT INTO _skein_jobs (id, queue) SELECT NEW.id, NEW.queue
    WHERE EXISTS (SELECT 1 FROM _skein_job_keys WHERE id = NEW.id)
        OR EXISTS (SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id)
    ON CONFLICT (id) DO NOTHING;

    UPDATE _skein_jobs SET
        unique_key = coalesce(
            (SELECT key FROM _skein_job_keys WHERE id = NEW.id), earlier_unique_key),
        is_unique_running = EXISTS (
            SELECT 1 FROM _skein_job_keys WHERE id = NEW.id AND is_unique_running),
        (limit_key, requested_limit) = (
            SELECT key, coalesce(requested_limit, slot_count)
            FROM _skein_limited_jobs JOIN _skein_concurrency_keys USING (queue, key)
            WHERE id = NEW.id)
    WHERE id = NEW.id;

    -- Another program may have requeued the dead letter of a message as a job.
    UPDATE _skein_job_contents SET origin_transport = NULL, origin_group = NULL,
        origin_priority = NULL, origin_routing_key = NULL, origin_payload = NULL,
        origin_headers = NULL
    WHERE id = NEW.id AND origin_transport IS NOT NULL;
END
;
CREATE TRIGGER _skein_end_job
AFTER DELETE ON _honker_live
WHEN OLD.id IN (SELECT id FROM _skein_jobs) OR OLD.id IN (SELECT id FROM _skein_job_contents)
    OR OLD.id IN (SELECT id FROM _skein_job_keys)
BEGIN
    DELETE FROM _skein_job_keys WHERE id = OLD.id AND ends_at IS NULL;

    DELETE FROM _skein_job_contents
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);

    DELETE FROM _skein_jobs
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);

    UPDATE _skein_jobs SET due_run_at = NULL, due_at = NULL, wakes_at = NULL,
        stopping_attempt = NULL, earlier_unique_key = NULL, is_on_hold = 0, hold_reason = NULL
    WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_forget_letter
AFTER DELETE ON _honker_dead
WHEN NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id)
BEGIN
    DELETE FROM _skein_job_contents WHERE id = OLD.id;
    DELETE FROM _skein_jobs WHERE id = OLD.id;
END;
CREATE TRIGGER _skein_forget_workflow
AFTER DELETE ON _skein_jobs
BEGIN
    DELETE FROM _skein_steps WHERE job_id = OLD.id;
    DELETE FROM _skein_dependencies WHERE job_id = OLD.id;
END;
CREATE TRIGGER _skein_renumber_letter
AFTER UPDATE OF id ON _honker_dead
WHEN NEW.id <> OLD.id
BEGIN
    INSERT INTO _skein_jobs
    SELECT job.* FROM _skein_jobs AS job, (VALUES (1), (2)) WHERE id = OLD.id
    ON CONFLICT (id) DO UPDATE SET id = NEW.id;

    INSERT INTO _skein_job_contents
    SELECT contents.* FROM _skein_job_contents AS contents, (VALUES (1), (2)) WHERE id = OLD.id
    ON CONFLICT (id) DO UPDATE SET id = NEW.id;

    INSERT INTO _skein_steps
    SELECT step.* FROM _skein_steps AS step, (VALUES (1), (2)) WHERE job_id = OLD.id
    ON CONFLICT (job_id, number) DO UPDATE SET job_id = NEW.id;

    INSERT INTO _skein_dependencies
    SELECT other.* FROM _skein_dependencies AS other, (VALUES (1), (2)) WHERE job_id = OLD.id
    ON CONFLICT (job_id, dependency_id) DO UPDATE SET job_id = NEW.id;

    UPDATE _skein_jobs SET due_run_at = NULL, due_at = NULL, wakes_at = NULL,
        stopping_attempt = NULL, earlier_unique_key = NULL, is_on_hold = 0, hold_reason = NULL
    WHERE id = NEW.id;

    DELETE FROM _skein_job_contents
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);

    DELETE FROM _skein_jobs
    WHERE id = OLD.id AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_release_hold
AFTER UPDATE OF state, run_at ON _honker_live
WHEN OLD.run_at = 253402300797 /* HELD_UNTIL */
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> OLD.run_at)
BEGIN
    UPDATE _skein_jobs SET is_on_hold = 0 WHERE id = NEW.id AND is_on_hold;
END;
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
CREATE TRIGGER _skein_pause_job
AFTER INSERT ON _skein_paused_jobs
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_resume_job
AFTER DELETE ON _skein_paused_jobs
WHEN NOT EXISTS (
    SELECT 1 FROM _skein_limited_jobs WHERE id = OLD.id AND slot_state = 2 /* SLOT_BLOCKED */)
BEGIN
    UPDATE _honker_live SET state = OLD.state, run_at = OLD.run_at
    WHERE id = OLD.id AND state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */;
END;
CREATE TRIGGER _skein_pause_new_job
AFTER INSERT ON _honker_live
WHEN NEW.state IN ('pending', 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, NEW.queue, NEW.state, NEW.run_at FROM _honker_live WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_refuse_claim
BEFORE UPDATE OF state ON _honker_live
WHEN NEW.state = 'processing'
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    INSERT INTO _skein_jobs (id, queue, lapses)
    SELECT OLD.id, OLD.queue, 1 WHERE OLD.state = 'processing'
    ON CONFLICT (id) DO UPDATE SET lapses = lapses + 1;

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
CREATE TRIGGER _skein_review_changed_job
AFTER UPDATE OF state, run_at, priority ON _honker_live
WHEN NEW.state <> 'processing' AND NEW.run_at <> -62135596801 /* AWAITING_TURN */
    AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */
        OR NEW.priority <> OLD.priority)
    AND (EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
        OR EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id)
        OR EXISTS (
            SELECT 1 FROM _skein_limited_jobs WHERE id = NEW.id
            AND NOT (slot_state = 1 /* SLOT_GRANTED */ AND OLD.state = 'scheduled'
                AND OLD.run_at = 253402300797 /* HELD_UNTIL */
                AND run_at = NEW.run_at AND priority = NEW.priority)))
BEGIN
    -- The change has replaced the state and the due time that a pause would restore.
    DELETE FROM _skein_paused_jobs
    WHERE id = NEW.id AND (NEW.state <> 'scheduled' OR NEW.run_at <> 253402300797 /* HELD_UNTIL */);

    -- A due job competes for a slot again, and any other job gives its slot up. Even a pending job
    -- may have the marker: a statement that promotes several jobs can block one before reaching it.
    UPDATE _skein_limited_jobs SET
        slot_state = CASE
            WHEN NEW.state = 'pending' THEN 3 /* SLOT_CANDIDATE */
            WHEN NEW.run_at = 253402300797 /* HELD_UNTIL */ AND slot_state <> 0 /* SLOT_NONE */
                THEN 3 /* SLOT_CANDIDATE */
            ELSE 0 /* SLOT_NONE */ END,
        priority = NEW.priority,
        run_at = iif(NEW.run_at = 253402300797 /* HELD_UNTIL */, run_at, NEW.run_at),
        turn = iif(NEW.run_at = 253402300797 /* HELD_UNTIL */, turn, NULL)
    WHERE id = NEW.id;

    -- A pause holds the job, unless its key has just blocked it.
    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT id, queue, state, run_at FROM _honker_live
    WHERE id = NEW.id AND state IN ('pending', 'scheduled')
        AND NOT (state = 'scheduled' AND run_at = 253402300797 /* HELD_UNTIL */)
        AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused);
END
;
CREATE TRIGGER _skein_add_candidate
AFTER INSERT ON _skein_limited_jobs
WHEN NEW.slot_state = 3 /* SLOT_CANDIDATE */
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 3 /* SLOT_CANDIDATE */ WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_assign_slots
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 3 /* SLOT_CANDIDATE */
    OR (NEW.slot_state = 0 /* SLOT_NONE */ AND OLD.slot_state = 1 /* SLOT_GRANTED */)
BEGIN
    -- If the key is full, the candidate displaces the last unclaimed job that it precedes.
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */
    WHERE NEW.slot_state = 3 /* SLOT_CANDIDATE */
        AND id = (
            SELECT holder.id FROM _skein_limited_jobs AS holder
            JOIN _honker_live AS live ON live.id = holder.id
            WHERE holder.queue = NEW.queue AND holder.key = NEW.key
                AND holder.slot_state = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
            ORDER BY holder.priority, holder.run_at DESC, holder.id DESC LIMIT 1)
        AND (-NEW.priority, NEW.run_at, NEW.id) < (-priority, run_at, id)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)
            >= (SELECT slot_count FROM _skein_concurrency_keys
                WHERE queue = NEW.queue AND key = NEW.key);

    -- A free slot goes to the first in claim order among the blocked jobs and the candidate.
    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */
    WHERE id = (
            SELECT id FROM (
                SELECT * FROM (
                    SELECT id, priority, run_at FROM _skein_limited_jobs
                    WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 2 /* SLOT_BLOCKED */
                    ORDER BY priority DESC, run_at, id LIMIT 1)
                UNION ALL
                SELECT NEW.id, NEW.priority, NEW.run_at
                WHERE NEW.slot_state = 3 /* SLOT_CANDIDATE */)
            ORDER BY priority DESC, run_at, id LIMIT 1)
        AND (SELECT count(*) FROM _skein_limited_jobs
                WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)
            < (SELECT slot_count FROM _skein_concurrency_keys
                WHERE queue = NEW.queue AND key = NEW.key);

    -- A candidate that has got no slot is blocked.
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */
    WHERE id = NEW.id AND slot_state = 3 /* SLOT_CANDIDATE */;
END
;
CREATE TRIGGER _skein_block_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 2 /* SLOT_BLOCKED */ AND OLD.slot_state <> 2 /* SLOT_BLOCKED */
BEGIN
    UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797 /* HELD_UNTIL */
    WHERE id = NEW.id;
    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
    UPDATE _skein_limited_jobs SET turn = NULL WHERE id = NEW.id AND turn IS NOT NULL;
END;
CREATE TRIGGER _skein_free_slot
AFTER DELETE ON _skein_limited_jobs
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */
    WHERE OLD.slot_state = 1 /* SLOT_GRANTED */
        AND id = (
            SELECT CASE
                WHEN (SELECT state FROM _honker_live WHERE id = (
                        SELECT id FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key
                            AND slot_state = 1 /* SLOT_GRANTED */
                        ORDER BY priority, run_at DESC, id DESC LIMIT 1)) <> 'processing'
                    THEN id
                WHEN (SELECT count(*) FROM _skein_limited_jobs
                        WHERE queue = OLD.queue AND key = OLD.key
                            AND slot_state = 1 /* SLOT_GRANTED */)
                    < (SELECT slot_count FROM _skein_concurrency_keys
                        WHERE queue = OLD.queue AND key = OLD.key)
                    THEN id END
            FROM _skein_limited_jobs
            WHERE queue = OLD.queue AND key = OLD.key AND slot_state = 2 /* SLOT_BLOCKED */
            ORDER BY priority DESC, run_at, id LIMIT 1);

    DELETE FROM _skein_concurrency_keys
    WHERE queue = OLD.queue AND key = OLD.key AND concurrency IS NULL AND NOT EXISTS (
        SELECT 1 FROM _skein_limited_jobs WHERE queue = OLD.queue AND key = OLD.key);
END;
CREATE TRIGGER _skein_change_limit
AFTER UPDATE OF slot_count ON _skein_concurrency_keys
BEGIN
    UPDATE _skein_limited_jobs SET slot_state = 2 /* SLOT_BLOCKED */ WHERE id IN (
        SELECT holder.id FROM _skein_limited_jobs AS holder
        JOIN _honker_live AS live ON live.id = holder.id
        WHERE holder.queue = NEW.queue AND holder.key = NEW.key
            AND holder.slot_state = 1 /* SLOT_GRANTED */ AND live.state <> 'processing'
        ORDER BY holder.priority, holder.run_at DESC, holder.id DESC
        LIMIT max(0, (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key
                AND slot_state = 1 /* SLOT_GRANTED */) - NEW.slot_count));

    UPDATE _skein_limited_jobs SET slot_state = 1 /* SLOT_GRANTED */ WHERE id IN (
        SELECT id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 2 /* SLOT_BLOCKED */
        ORDER BY priority DESC, run_at, id
        LIMIT max(0, NEW.slot_count - (SELECT count(*) FROM _skein_limited_jobs
            WHERE queue = NEW.queue AND key = NEW.key AND slot_state = 1 /* SLOT_GRANTED */)));
END;
CREATE TRIGGER _skein_admit_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 1 /* SLOT_GRANTED */
    AND OLD.slot_state IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    -- Go behind the last job that awaits its turn. If there is none, turn is NULL.
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */;

    -- Go behind the last pending job, unless the job sorts after it anyway.
    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _honker_live
        WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _honker_live
            WHERE state = 'pending' AND queue = NEW.queue AND priority = NEW.priority
            ORDER BY run_at DESC, id DESC LIMIT 1);

    -- Without a turn to await, the job is pending at once.
    UPDATE _honker_live SET (state, run_at) = (
        SELECT iif(turn IS NULL, 'pending', 'scheduled'),
            iif(turn IS NULL, run_at, -62135596801 /* AWAITING_TURN */)
        FROM _skein_limited_jobs WHERE id = NEW.id)
    WHERE id = NEW.id AND state <> 'processing' AND run_at = 253402300797 /* HELD_UNTIL */;

    DELETE FROM _skein_paused_jobs WHERE id = NEW.id;
END
;
CREATE TRIGGER _skein_pause_admitted_job
AFTER UPDATE OF slot_state ON _skein_limited_jobs
WHEN NEW.slot_state = 1 /* SLOT_GRANTED */
    AND OLD.slot_state IN (2 /* SLOT_BLOCKED */, 3 /* SLOT_CANDIDATE */)
    AND EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND is_paused)
BEGIN
    -- Go behind the last job that awaits its turn. If there is none, turn is NULL.
    UPDATE _skein_limited_jobs SET (turn, behind_run_at, behind_id) = (
        SELECT turn + 1, behind_run_at, behind_id FROM _skein_limited_jobs
        WHERE queue = NEW.queue AND priority = NEW.priority AND turn IS NOT NULL
        ORDER BY turn DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */;

    -- Go behind the last job that returns as pending, unless the job sorts after it anyway.
    UPDATE _skein_limited_jobs SET turn = coalesce(turn, 1), (behind_run_at, behind_id) = (
        SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
        ORDER BY run_at DESC, id DESC LIMIT 1)
    WHERE id = NEW.id AND OLD.slot_state = 2 /* SLOT_BLOCKED */
        AND (coalesce(behind_run_at, run_at), coalesce(behind_id, id)) < (
            SELECT run_at, id FROM _skein_paused_jobs WHERE state = 'pending' AND queue = NEW.queue
            ORDER BY run_at DESC, id DESC LIMIT 1);

    INSERT INTO _skein_paused_jobs (id, queue, state, run_at)
    SELECT NEW.id, NEW.queue, iif(turn IS NULL, 'pending', 'scheduled'),
        iif(turn IS NULL, NEW.run_at, -62135596801 /* AWAITING_TURN */)
    FROM _skein_limited_jobs AS jobs CROSS JOIN _honker_live AS live ON live.id = jobs.id
    WHERE jobs.id = NEW.id AND live.state <> 'processing'
        AND live.run_at = 253402300797 /* HELD_UNTIL */
        AND NOT EXISTS (SELECT 1 FROM _skein_paused_jobs WHERE id = NEW.id);
END
;
CREATE TRIGGER _skein_begin_turns
AFTER UPDATE OF turn ON _skein_limited_jobs
WHEN NEW.turn = 1
    AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND has_features)
BEGIN
    INSERT INTO _skein_queues (queue, has_features) VALUES (NEW.queue, 1)
    ON CONFLICT (queue) DO UPDATE SET has_features = 1;
END;
CREATE TRIGGER _skein_end_turn
AFTER UPDATE OF state, priority ON _honker_live
WHEN NEW.run_at = -62135596801 /* AWAITING_TURN */ AND OLD.run_at = NEW.run_at
BEGIN
    UPDATE _skein_limited_jobs SET turn = NULL WHERE id = NEW.id;
    UPDATE _honker_live
    SET state = iif(state = 'scheduled', 'pending', state),
        run_at = coalesce((SELECT run_at FROM _skein_limited_jobs WHERE id = NEW.id), created_at)
    WHERE id = NEW.id;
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
        AND NOT EXISTS (SELECT 1 FROM _skein_queues WHERE queue = OLD.queue AND is_paused);
END;
CREATE TRIGGER _skein_redrive_begun_job
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND has_begun)
BEGIN
    UPDATE _skein_jobs SET (queue, wakes_at) = (
        SELECT queue, iif(state = 'scheduled', run_at, NULL) FROM _honker_live WHERE id = NEW.id)
    WHERE id = NEW.id;

    UPDATE _honker_live SET expires_at = NULL WHERE id = NEW.id AND expires_at IS NOT NULL;
END;
CREATE TRIGGER _skein_follow_begun_job
AFTER UPDATE OF queue, state, run_at ON _honker_live
WHEN (OLD.state = 'scheduled' OR NEW.state = 'scheduled')
    AND EXISTS (SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND has_begun)
BEGIN
    UPDATE _skein_jobs SET (queue, wakes_at) = (
        SELECT iif(is_on_hold, _skein_jobs.queue, queue), iif(state = 'scheduled', run_at, NULL)
        FROM _honker_live WHERE id = NEW.id)
    WHERE id = NEW.id;
END;
CREATE TRIGGER _skein_record_death
AFTER INSERT ON _honker_dead
BEGIN
    UPDATE _honker_dead SET last_error = (
        SELECT 'dependency failed: job ' || hold_place || CASE hold_subject
            WHEN 'dead' THEN ' has died'
            WHEN 'cancelled' THEN ' was cancelled'
            WHEN 'dropped' THEN ' was dropped'
            ELSE ' has ended, and the database no longer knows how' END
        FROM _skein_jobs WHERE id = NEW.id)
    WHERE id = NEW.id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.id AND hold_reason = 'failed_dependency');

    UPDATE _skein_dependencies
    SET outcome = iif(EXISTS (SELECT 1 FROM _honker_live WHERE id = NEW.id), NULL, 'dead'),
        died_at = NEW.died_at, error = (SELECT last_error FROM _honker_dead WHERE id = NEW.id)
    WHERE dependency_id = NEW.id;
END;
CREATE TRIGGER _skein_record_end
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_dependencies WHERE dependency_id = OLD.id)
BEGIN
    UPDATE _skein_dependencies SET outcome = CASE
        WHEN died_at IS NOT NULL THEN 'dead'
        WHEN OLD.state = 'processing' THEN 'finished'
        ELSE 'cancelled' END
    WHERE dependency_id = OLD.id;
END;
CREATE TRIGGER _skein_record_redrive
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_dependencies WHERE dependency_id = NEW.id)
BEGIN
    UPDATE _skein_dependencies SET outcome = NULL, died_at = NULL, error = NULL
    WHERE dependency_id = NEW.id;
END;
CREATE TRIGGER _skein_record_result
AFTER INSERT ON _honker_results
BEGIN
    UPDATE _skein_dependencies SET result = NEW.value WHERE dependency_id = NEW.job_id;
END;
CREATE TRIGGER _skein_record_changed_result
AFTER UPDATE OF value ON _honker_results
BEGIN
    UPDATE _skein_dependencies SET result = NEW.value WHERE dependency_id = NEW.job_id;
END;
CREATE TRIGGER _skein_release_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.outcome IS NOT NULL
    AND (NEW.outcome = 'finished' OR NOT NEW.is_required)
    AND NOT EXISTS (
        SELECT 1 FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
        WHERE job_id = NEW.job_id AND is_awaited AND outcome IS NULL)
BEGIN
    UPDATE _honker_live SET (state, run_at) = (
        SELECT iif(due_at IS NOT NULL AND due_run_at = hold_run_at, 'scheduled', 'pending'),
            hold_run_at
        FROM _skein_jobs WHERE id = NEW.job_id)
    WHERE id = NEW.job_id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.job_id AND is_on_hold AND hold_reason = 'jobs');
END;
CREATE TRIGGER _skein_wake_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.outcome IS NOT NULL
    AND NOT EXISTS (
        SELECT 1 FROM _skein_dependencies INDEXED BY _skein_dependencies_awaited
        WHERE job_id = NEW.job_id AND is_awaited AND outcome IS NULL)
    AND EXISTS (
        SELECT 1 FROM _skein_steps CROSS JOIN _honker_live ON id = job_id
        WHERE job_id = NEW.job_id AND kind = 'jobs' AND ended_at IS NULL AND deadline IS NOT NULL
            AND attempts = suspended_attempt AND state = 'scheduled')
BEGIN
    UPDATE _skein_jobs SET due_at = NULL, due_run_at = (
        SELECT began_at / 1000000 FROM _skein_steps CROSS JOIN _honker_live AS live
        WHERE job_id = NEW.job_id AND live.id = NEW.job_id AND attempts = suspended_attempt
            AND began_at / 1000000 <> created_at)
    WHERE id = NEW.job_id;

    UPDATE _honker_live SET state = 'pending',
        run_at = coalesce((SELECT due_run_at FROM _skein_jobs WHERE id = NEW.job_id), created_at)
    WHERE id = NEW.job_id;
END;
CREATE TRIGGER _skein_fail_dependent
AFTER UPDATE OF outcome ON _skein_dependencies
WHEN NEW.is_awaited AND NEW.is_required AND NEW.outcome <> 'finished'
BEGIN
    UPDATE _skein_jobs
    SET hold_reason = 'failed_dependency', hold_place = NEW.dependency_id,
        hold_subject = NEW.outcome
    WHERE id = NEW.job_id
        AND hold_attempt = (SELECT attempts FROM _honker_live WHERE id = NEW.job_id)
        AND (hold_reason = 'jobs'
            OR (hold_reason = 'failed_dependency' AND hold_place = NEW.dependency_id));

    UPDATE _honker_live SET expires_at = 0
    WHERE id = NEW.job_id AND EXISTS (
        SELECT 1 FROM _skein_jobs WHERE id = NEW.job_id AND hold_reason = 'failed_dependency');
END;
CREATE TRIGGER _skein_bound_new_job
AFTER INSERT ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_queues WHERE queue = NEW.queue AND when_full IS NOT NULL)
BEGIN
    INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
    VALUES (NEW.queue,
        iif((SELECT has_begun FROM _skein_jobs WHERE id = NEW.id), 'begun', NEW.priority),
        NEW.id, length(CAST(NEW.payload AS BLOB)))
    ON CONFLICT (queue, priority, id) DO NOTHING;

    UPDATE _skein_queues SET new_job = NEW.id, is_change = 0, written_at = NEW.created_at
    WHERE queue = NEW.queue;
END;
CREATE TRIGGER _skein_bound_changed_job
AFTER UPDATE OF queue, priority, payload ON _honker_live
WHEN EXISTS (
    SELECT 1 FROM _skein_queues WHERE queue IN (OLD.queue, NEW.queue) AND when_full IS NOT NULL)
BEGIN
    DELETE FROM _skein_bounded_jobs
    WHERE queue = OLD.queue AND priority IN (OLD.priority, 'begun') AND id = OLD.id;

    INSERT INTO _skein_bounded_jobs (queue, priority, id, bytes)
    SELECT queue, iif((SELECT has_begun FROM _skein_jobs WHERE id = NEW.id), 'begun', NEW.priority),
        NEW.id, length(CAST(NEW.payload AS BLOB))
    FROM _skein_queues WHERE queue = NEW.queue AND when_full IS NOT NULL;

    UPDATE _skein_queues SET new_job = NEW.id, is_change = 1, written_at = NULL
    WHERE queue = NEW.queue AND when_full IS NOT NULL
        AND (NEW.queue <> OLD.queue OR (bytes > max_bytes
            AND length(CAST(NEW.payload AS BLOB)) > length(CAST(OLD.payload AS BLOB))));
END;
CREATE TRIGGER _skein_bound_ended_job
AFTER DELETE ON _honker_live
WHEN EXISTS (SELECT 1 FROM _skein_queues WHERE queue = OLD.queue AND when_full IS NOT NULL)
BEGIN
    DELETE FROM _skein_bounded_jobs
    WHERE queue = OLD.queue AND priority = OLD.priority AND id = OLD.id;

    DELETE FROM _skein_bounded_jobs WHERE queue = OLD.queue AND priority = 'begun' AND id = OLD.id;

    UPDATE _skein_queues SET new_letter = OLD.id
    WHERE queue = OLD.queue AND EXISTS (SELECT 1 FROM _honker_dead WHERE id = OLD.id);
END;
CREATE TRIGGER _skein_raise_usage
AFTER INSERT ON _skein_bounded_jobs
BEGIN
    UPDATE _skein_queues SET jobs = jobs + 1, bytes = bytes + NEW.bytes WHERE queue = NEW.queue;
END;
CREATE TRIGGER _skein_lower_usage
AFTER DELETE ON _skein_bounded_jobs
BEGIN
    UPDATE _skein_queues SET jobs = jobs - 1, bytes = bytes - OLD.bytes WHERE queue = OLD.queue;
END;
CREATE TRIGGER _skein_enforce_capacity
AFTER UPDATE OF new_job, is_deferred ON _skein_queues
WHEN NEW.new_job IS NOT NULL AND NOT NEW.is_deferred
    AND (NEW.jobs > NEW.max_jobs OR NEW.bytes > NEW.max_bytes)
BEGIN
    SELECT RAISE(ABORT, 'queue full: the capacity of the queue has no room for the job')
    FROM _honker_live WHERE id = NEW.new_job
        AND (NEW.when_full <> 'drop_oldest' OR length(CAST(payload AS BLOB)) > NEW.max_bytes
            OR state = 'processing' OR (SELECT has_begun FROM _skein_jobs WHERE id = NEW.new_job)
            OR EXISTS (SELECT 1 FROM _honker_dead WHERE id = NEW.new_job));

    UPDATE _skein_bounded_jobs SET is_dropped = 1 WHERE (queue, priority, id) IN (
        SELECT queue, priority, id FROM _skein_bounded_jobs AS job
        WHERE queue = NEW.queue AND id <> NEW.new_job
            AND priority <= (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
            AND (SELECT state <> 'processing' OR claim_expires_at < NEW.written_at
                FROM _honker_live WHERE id = job.id)
        ORDER BY priority, id LIMIT coalesce((
            SELECT jobs FROM (
                SELECT count(*) OVER so_far AS jobs, sum(bytes) OVER so_far AS bytes
                FROM _skein_bounded_jobs AS job
                WHERE queue = NEW.queue AND id <> NEW.new_job
                    AND priority <= (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
                    AND (SELECT state <> 'processing' OR claim_expires_at < NEW.written_at
                        FROM _honker_live WHERE id = job.id)
                WINDOW so_far AS (ORDER BY priority, id ROWS UNBOUNDED PRECEDING))
            WHERE (NEW.jobs - jobs > NEW.max_jobs OR NEW.bytes - bytes > NEW.max_bytes) IS NOT TRUE
                OR (jobs >= 500 AND bytes >= (
                    SELECT length(CAST(payload AS BLOB)) FROM _honker_live
                    WHERE id = NEW.new_job))), 0));

    SELECT RAISE(ABORT, 'queue full: the capacity of the queue has no room for the job')
    FROM _skein_queues
    WHERE queue = NEW.queue AND is_change AND dropped_jobs = NEW.dropped_jobs;

    UPDATE _skein_bounded_jobs SET is_dropped = 1
    WHERE queue = NEW.queue AND id = NEW.new_job
        AND priority = (SELECT priority FROM _honker_live WHERE id = NEW.new_job)
        AND (SELECT dropped_jobs FROM _skein_queues WHERE queue = NEW.queue) = NEW.dropped_jobs;
END;
CREATE TRIGGER _skein_drop_job
AFTER UPDATE OF is_dropped ON _skein_bounded_jobs
BEGIN
    DELETE FROM _honker_live WHERE id = NEW.id;

    DELETE FROM _skein_dropped_jobs WHERE block < (
        SELECT max(block) FROM _skein_dropped_jobs
        WHERE block < (NEW.id >> 6) - 15625 /* KEPT_DROP_BLOCKS */);

    INSERT INTO _skein_dropped_jobs (block, bits) VALUES (NEW.id >> 6, 1 << (NEW.id & 63))
    ON CONFLICT (block) DO UPDATE SET bits = bits | excluded.bits;

    UPDATE _skein_dependencies SET outcome = 'dropped' WHERE dependency_id = NEW.id;

    UPDATE _skein_queues SET dropped_jobs = dropped_jobs + 1, has_unreported_drops = 1,
        dropped_at = coalesce(written_at, dropped_at)
    WHERE queue = NEW.queue;
END;
CREATE TRIGGER _skein_bound_new_letter
AFTER INSERT ON _honker_dead
BEGIN
    UPDATE _skein_queues SET dead_letters = dead_letters + 1,
        new_letter = iif(EXISTS (SELECT 1 FROM _honker_live WHERE id = NEW.id), NULL, NEW.id)
    WHERE queue = NEW.queue AND when_full IS NOT NULL;
END;
CREATE TRIGGER _skein_bound_removed_letter
AFTER DELETE ON _honker_dead
BEGIN
    UPDATE _skein_queues SET dead_letters = dead_letters - 1
    WHERE queue = OLD.queue AND when_full IS NOT NULL;
END;
CREATE TRIGGER _skein_drop_dead_letters
AFTER UPDATE OF new_letter ON _skein_queues
WHEN NEW.new_letter IS NOT NULL AND NEW.dead_letters > NEW.max_dead_letters
BEGIN
    DELETE FROM _honker_dead WHERE id IN (
        SELECT id FROM _honker_dead AS letter
        WHERE queue = NEW.queue AND id <> NEW.new_letter
            AND NOT EXISTS (SELECT 1 FROM _honker_live WHERE id = letter.id)
        ORDER BY died_at, id LIMIT min(NEW.dead_letters - NEW.max_dead_letters, 500));

    UPDATE _skein_queues
    SET dropped_dead_letters = dropped_dead_letters + NEW.dead_letters - dead_letters,
        dropped_at = coalesce(
            (SELECT died_at FROM _honker_dead WHERE id = NEW.new_letter), dropped_at)
    WHERE queue = NEW.queue;
END;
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
COMMIT;
