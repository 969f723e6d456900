-- Removes what only 1.0.0-rc.1 had from a transport.
--
-- Written for the default prefix `harel`; skein substitutes the prefix of the transport.

DROP INDEX IF EXISTS _skein_harel_restarted_parks;
