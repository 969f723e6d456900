-- compatible: programs of the previous version call the same functions.
--
-- The SQL interface escapes texts as C++ does.
-- New objects get the privileges of the installation, and no function depends on the setting
-- `standard_conforming_strings`.

-- Migration 2 has created this table without privileges.
SELECT skein_copy_grants('skein_home', target)
FROM to_regclass('skein_long_names') AS target WHERE target IS NOT NULL;
