-- The leases whose end a grace period has set; see runtime/lease_grace.hpp. A row counts only while
-- ends_at is the end of its lease, because other programs renew leases without this table.
--
--   kind        'job', 'lock', or the prefix of a transport's tables.
--   lease       The rowid of the job, the lock or the message.
--   had_lapsed  Whether the lease had lapsed, rather than being about to.
CREATE TABLE IF NOT EXISTS _skein_lease_graces (
    kind TEXT NOT NULL COLLATE NOCASE,
    lease INTEGER NOT NULL,
    ends_at REAL NOT NULL,
    had_lapsed INTEGER NOT NULL,
    PRIMARY KEY (kind, lease)
) WITHOUT ROWID;
