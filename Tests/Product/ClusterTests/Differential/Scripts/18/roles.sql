-- CREATEROLE reaches only the roles that its holder administers.
CREATE ROLE later_admin CREATEROLE
CREATE ROLE later_other
CREATE ROLE later_reader
GRANT ALL ON SCHEMA roles TO PUBLIC
CREATE TABLE secrets (n int)
GRANT SELECT ON secrets TO later_reader
SET ROLE later_admin
CREATE ROLE later_made
CREATE ROLE later_strong CREATEDB -- fails
ALTER ROLE later_made CONNECTION LIMIT 3
ALTER ROLE later_made BYPASSRLS -- fails
ALTER ROLE later_other CONNECTION LIMIT 3 -- fails
ALTER ROLE later_other SET work_mem = '1MB' -- fails
ALTER ROLE later_other RENAME TO later_taken -- fails
COMMENT ON ROLE later_other IS 'mine' -- fails
DROP ROLE later_other -- fails
GRANT later_reader TO later_admin -- fails
GRANT pg_read_all_data TO later_admin -- fails
SELECT pg_has_role('later_made', 'MEMBER'), pg_has_role('later_made', 'USAGE'), pg_has_role('later_made', 'SET'), pg_has_role('later_made', 'MEMBER WITH ADMIN OPTION')
CREATE SCHEMA given AUTHORIZATION later_made -- fails
GRANT later_made TO later_admin
SELECT roleid::regrole, grantor::regrole::text = 'later_admin', admin_option, inherit_option, set_option FROM pg_auth_members WHERE member = 'later_admin'::regrole
SELECT pg_has_role('later_made', 'USAGE'), pg_has_role('later_made', 'SET')
REVOKE later_made FROM later_admin
SELECT pg_has_role('later_made', 'USAGE'), pg_has_role('later_made', 'MEMBER WITH ADMIN OPTION')
DROP ROLE later_made
RESET ROLE
-- Each membership has INHERIT and SET of its own.
GRANT later_reader TO later_other WITH INHERIT FALSE
SELECT has_table_privilege('later_other', 'secrets', 'SELECT'), pg_has_role('later_other', 'later_reader', 'SET')
GRANT later_reader TO later_other WITH INHERIT TRUE, SET FALSE
ALTER ROLE later_other NOINHERIT
SET SESSION AUTHORIZATION later_other
SELECT * FROM secrets
SET ROLE later_reader -- fails
RESET SESSION AUTHORIZATION
REVOKE INHERIT OPTION FOR later_reader FROM later_other
GRANT pg_maintain TO later_other
GRANT pg_maintain TO later_admin
SELECT member::regrole, roleid::regrole, inherit_option, set_option, has_table_privilege(member, 'secrets', 'SELECT'), has_table_privilege(member, 'secrets', 'MAINTAIN') FROM pg_auth_members WHERE member::regrole::text LIKE 'later%'
-- Grants rest on the ADMIN OPTION of their grantor.
GRANT later_reader TO later_admin WITH ADMIN OPTION
SET ROLE later_admin
GRANT later_reader TO later_admin WITH ADMIN OPTION -- fails
GRANT later_reader TO later_other
REINDEX SCHEMA roles
RESET ROLE
REVOKE later_reader FROM later_admin GRANTED BY later_other
REVOKE later_reader FROM later_admin -- fails
REVOKE ADMIN OPTION FOR later_reader FROM later_admin CASCADE
SELECT member::regrole, admin_option, inherit_option FROM pg_auth_members WHERE roleid = 'later_reader'::regrole
DROP OWNED BY later_reader
DROP ROLE later_admin, later_other, later_reader
