-- The size of the largest payload that the file may hold; see store/disk_space.hpp.

-- name: find_largest_payload() -> one int
SELECT max(version, 0) FROM main._skein_meta WHERE name = 'largest payload';

-- name: raise_largest_payload(bytes: int)
INSERT INTO main._skein_meta (name, version) VALUES ('largest payload', :bytes)
ON CONFLICT (name) DO UPDATE SET version = :bytes WHERE version < :bytes;

-- name: forget_largest_payload()
DELETE FROM main._skein_meta WHERE name = 'largest payload';
