-- The privileges that the role `service` needs for every feature of skein in the schema `work`. Run
-- this as the owner of the schema, after `skein init`.

GRANT USAGE ON SCHEMA work TO service;
GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA work TO service;
GRANT USAGE ON ALL SEQUENCES IN SCHEMA work TO service;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA work TO service;
