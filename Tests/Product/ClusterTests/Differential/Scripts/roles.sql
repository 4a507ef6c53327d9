-- Roles and their attributes.
CREATE ROLE r_own NOLOGIN
CREATE USER r_ann PASSWORD 'first' VALID UNTIL '2031-05-06 07:08:09+00' CONNECTION LIMIT 5 IN ROLE r_own
CREATE ROLE r_bob LOGIN NOINHERIT CREATEDB CONNECTION LIMIT -1 VALID UNTIL 'infinity'
CREATE GROUP r_staff USER r_ann ADMIN r_bob
CREATE ROLE r_boss CREATEROLE
CREATE ROLE "r_Odd ""one" SUPERUSER
CREATE ROLE r_ann -- fails
CREATE ROLE pg_mine -- fails
CREATE ROLE r_x LOGIN NOLOGIN -- fails
CREATE ROLE r_x CONNECTION LIMIT -2 -- fails
CREATE ROLE r_x VALID UNTIL 'soon' -- fails
CREATE ROLE r_x IN ROLE r_missing -- fails
CREATE ROLE r_x PASSWORD ''
ALTER ROLE r_x RENAME TO r_ann -- fails
ALTER ROLE r_x RENAME TO r_cat
ALTER ROLE r_cat WITH LOGIN PASSWORD 'SCRAM-SHA-256$4096:c2FsdA==$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA='
ALTER ROLE pg_monitor LOGIN -- fails
ALTER ROLE r_cat SET work_mem = '8MB'
ALTER ROLE r_cat SET search_path = a, "B"
ALTER ROLE r_cat SET timezone = 'UTC'
ALTER ROLE r_cat SET work_mem = 'much' -- fails
ALTER ROLE r_cat RESET work_mem
SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication, rolconnlimit, rolpassword, rolvaliduntil, rolbypassrls, rolconfig FROM pg_roles WHERE rolname LIKE 'r\_%'
SELECT rolname, left(rolpassword, 19), length(rolpassword) FROM pg_authid WHERE rolname LIKE 'r\_%'
SELECT usename, usecreatedb, usesuper, passwd, valuntil, useconfig FROM pg_user WHERE usename LIKE 'r\_%'
SELECT usename, passwd IS NULL FROM pg_shadow WHERE usename LIKE 'r\_%'
SELECT groname, cardinality(grolist) FROM pg_group WHERE groname LIKE 'r\_%'
SELECT setrole::regrole, setdatabase, setconfig FROM pg_db_role_setting WHERE setrole::regrole::text LIKE 'r\_%'
SELECT to_regrole('r_ann'), to_regrole('r_nobody'), '"r_Odd ""one"'::regrole, pg_get_userbyid(10), pg_get_userbyid(7)
-- Names are bytes.
CREATE ROLE U&"r_\00e9"
CREATE ROLE U&"r_e\0301"
DROP ROLE U&"r_\00e9"
DROP ROLE U&"r_\00e9" -- fails
DROP ROLE U&"r_e\0301"
-- Membership.
GRANT r_ann TO r_staff -- fails
GRANT r_staff TO r_staff -- fails
GRANT r_staff TO r_ann
GRANT r_staff TO PUBLIC -- fails
REVOKE r_own FROM r_bob
ALTER GROUP r_own ADD USER r_cat, r_bob
ALTER GROUP r_own DROP USER r_cat
GRANT pg_monitor TO r_cat
SELECT roleid::regrole, member::regrole, grantor::regrole, admin_option FROM pg_auth_members WHERE member::regrole::text ~ '^(r_|pg_monitor)'
SELECT m, g, pg_has_role(m, g, 'member'), pg_has_role(m, g, 'usage'), pg_has_role(m, g, 'member with admin option') FROM unnest('{r_ann,r_bob,r_cat}'::name[]) m, unnest('{r_own,r_staff,pg_read_all_stats,r_ann}'::name[]) g
SET SESSION AUTHORIZATION r_bob
SELECT current_user, session_user, current_setting('is_superuser'), current_setting('role')
GRANT r_staff TO r_cat
GRANT r_own TO r_cat -- fails
REVOKE r_staff FROM r_cat
SET ROLE r_ann -- fails
SET ROLE r_nobody -- fails
SET ROLE r_staff
RESET ALL
SET search_path = feature_roles
SELECT current_user, session_user, current_role, user, current_setting('role')
SELECT * FROM information_schema.enabled_roles
RESET ROLE
SELECT * FROM information_schema.applicable_roles
BEGIN
SET LOCAL ROLE r_own
SELECT current_user
COMMIT
SELECT current_user
BEGIN
SET ROLE r_own
SAVEPOINT s
SELECT set_config('role', 'r_staff', false)
ROLLBACK TO s
SELECT current_user
ROLLBACK
SELECT current_user
CREATE ROLE r_x -- fails
ALTER ROLE r_bob PASSWORD 'mine'
ALTER ROLE r_bob CREATEROLE -- fails
ALTER ROLE r_ann PASSWORD 'theirs' -- fails
ALTER ROLE r_bob SET work_mem = '2MB'
ALTER ROLE r_ann SET work_mem = '2MB' -- fails
DROP ROLE r_ann -- fails
SELECT * FROM pg_authid -- fails
SELECT * FROM pg_shadow -- fails
SET SESSION AUTHORIZATION r_boss
CREATE ROLE r_x SUPERUSER -- fails
CREATE ROLE r_x REPLICATION -- fails
CREATE ROLE r_x CREATEDB
ALTER ROLE r_x SUPERUSER -- fails
ALTER ROLE apus PASSWORD 'taken' -- fails
ALTER ROLE apus SET work_mem = '1MB' -- fails
GRANT apus TO r_boss -- fails
GRANT r_own TO r_x
DROP ROLE "r_Odd ""one" -- fails
DROP ROLE r_boss -- fails
DROP ROLE r_x
RESET SESSION AUTHORIZATION
DROP ROLE IF EXISTS r_x
DROP ROLE pg_monitor -- fails
DROP ROLE CURRENT_USER -- fails
-- All of it is part of a transaction.
BEGIN
CREATE ROLE r_x
CREATE TABLE made (a int)
GRANT USAGE ON SCHEMA feature_roles TO r_x
GRANT SELECT ON made TO r_x
SET LOCAL ROLE r_x
SELECT * FROM made
ROLLBACK
SELECT count(*) FROM pg_roles WHERE rolname = 'r_x'
-- Owners and grants.
GRANT USAGE ON SCHEMA feature_roles TO PUBLIC
GRANT CREATE ON SCHEMA feature_roles TO r_own
SET ROLE r_own
CREATE TABLE t (id serial PRIMARY KEY, a int, secret text UNIQUE, who name DEFAULT current_user, CHECK (a >= 0))
INSERT INTO t (a, secret) VALUES (1, 'one'), (2, 'two')
CREATE VIEW v AS SELECT id, a, current_user AS reader FROM t
CREATE MATERIALIZED VIEW m AS SELECT count(*), current_user AS maker FROM t
CREATE TYPE mood AS ENUM ('sad')
CREATE FUNCTION peek() RETURNS text LANGUAGE sql SECURITY DEFINER SET search_path = feature_roles, pg_temp AS 'SELECT max(secret) || current_user || session_user FROM t'
CREATE FUNCTION put(n int) RETURNS name LANGUAGE sql SECURITY DEFINER AS 'INSERT INTO t (a) VALUES (n); SELECT current_user'
CREATE FUNCTION draw() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$SELECT nextval('t_id_seq') * 0$$
CREATE FUNCTION flee() RETURNS text LANGUAGE sql SECURITY DEFINER AS $$SELECT set_config('role', 'r_cat', false)$$
CREATE FUNCTION may() RETURNS bool LANGUAGE sql SECURITY DEFINER AS $$SELECT has_table_privilege('t', 'delete')$$
CREATE FUNCTION look() RETURNS text LANGUAGE sql AS 'SELECT max(secret) FROM t'
CREATE TABLE public.r_not_here (a int) -- fails
GRANT SELECT (id, a), UPDATE (a), INSERT (a) ON t TO r_cat
GRANT SELECT ON v TO r_cat, "r_Odd ""one"
GRANT SELECT, UPDATE ON t TO r_staff WITH GRANT OPTION
GRANT SELECT ON t TO PUBLIC WITH GRANT OPTION -- fails
GRANT EXECUTE ON t TO r_cat -- fails
GRANT USAGE ON t TO r_cat -- fails
GRANT FLY ON t TO r_cat -- fails
GRANT DELETE (a) ON t TO r_cat -- fails
GRANT SELECT (nothing) ON t TO r_cat -- fails
GRANT SELECT ON t TO r_nobody -- fails
GRANT USAGE ON SEQUENCE t TO r_cat -- fails
GRANT SELECT ON t_secret_key TO r_cat -- fails
REVOKE USAGE ON TYPE mood FROM PUBLIC
ANALYZE t
SET ROLE r_cat
SELECT * FROM v
SELECT * FROM t -- fails
SELECT id, a FROM t
SELECT peek()
SELECT look() -- fails
SELECT put(3)
SELECT draw()
SELECT may()
SELECT flee() -- fails
SELECT current_user
INSERT INTO t (a) VALUES (4) -- fails
UPDATE t SET a = -1 -- fails
SELECT attname FROM pg_stats WHERE tablename = 't' AND schemaname = 'feature_roles'
SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'feature_roles'
SELECT table_name FROM information_schema.tables WHERE table_schema = 'feature_roles'
SELECT grantor, grantee, table_name, column_name, privilege_type, is_grantable FROM information_schema.column_privileges WHERE table_schema = 'feature_roles'
GRANT SELECT ON v TO r_bob
GRANT SELECT ON m TO r_bob -- fails
CREATE TEMPORARY TABLE t (secret text)
INSERT INTO t VALUES ('planted')
SELECT peek()
DROP TABLE t
CREATE TEMPORARY TABLE moods (m mood) -- fails
PREPARE hidden AS SELECT secret FROM t
EXECUTE hidden -- fails
RESET ROLE
GRANT USAGE ON SEQUENCE t_id_seq TO r_cat
SET ROLE r_cat
INSERT INTO t (a) VALUES (4) ON CONFLICT ON CONSTRAINT t_secret_key DO NOTHING -- fails
RESET ROLE
GRANT SELECT (secret) ON t TO r_cat
SET ROLE r_cat
EXECUTE hidden
INSERT INTO t (a) VALUES (4)
RESET ROLE
REVOKE SELECT ON t FROM r_cat
SET ROLE r_cat
EXECUTE hidden -- fails
RESET ROLE
SELECT a, who FROM t
REFRESH MATERIALIZED VIEW m
SELECT * FROM m
-- Grant options.
SET ROLE r_staff
GRANT SELECT, DELETE ON t TO r_boss WITH GRANT OPTION
SET ROLE r_boss
GRANT SELECT ON t TO r_cat
GRANT SELECT ON t TO r_staff WITH GRANT OPTION -- fails
RESET ROLE
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relnamespace = 'feature_roles'::regnamespace
SELECT attname, attacl FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0
SELECT proname, proowner::regrole, prosecdef, proconfig, proacl FROM pg_proc WHERE pronamespace = 'feature_roles'::regnamespace
SELECT pg_get_functiondef('peek'::regproc)
SELECT typname, typowner::regrole, typacl FROM pg_type WHERE typnamespace = 'feature_roles'::regnamespace
SELECT nspname, nspowner::regrole, nspacl FROM pg_namespace WHERE nspname IN ('feature_roles', 'public')
SELECT grantor, grantee, table_name, privilege_type, is_grantable FROM information_schema.table_privileges WHERE table_schema = 'feature_roles'
SELECT r, p, has_table_privilege(r, 't', p), has_any_column_privilege(r, 't', p), has_column_privilege(r, 't', 'a', p) FROM unnest('{r_ann,r_bob,r_cat,r_boss,public}'::name[]) r, unnest('{select,insert,"update with grant option","select with grant option"}'::text[]) p
SELECT r, has_sequence_privilege(r, 't_id_seq', 'usage'), has_schema_privilege(r, 'feature_roles', 'create'), has_function_privilege(r, 'peek()', 'execute'), has_type_privilege(r, 'mood', 'usage'), has_database_privilege(r, current_database(), 'create'), has_database_privilege(r, current_database(), 'temp'), has_table_privilege(r, 'pg_authid', 'select'), has_table_privilege(r, 'pg_class', 'select'), has_tablespace_privilege(r, 'pg_default', 'create'), has_language_privilege(r, 'sql', 'usage') FROM unnest('{r_ann,r_cat,apus}'::name[]) r
SELECT has_table_privilege('r_nobody', 't', 'select') -- fails
SELECT has_table_privilege('t', 'usage') -- fails
SELECT acldefault(k::"char", 10) FROM unnest('{r,s,f,T,n,d,c,t,l}'::text[]) k
REVOKE SELECT ON t FROM r_staff -- fails
REVOKE GRANT OPTION FOR SELECT ON t FROM r_staff CASCADE
SELECT relacl FROM pg_class WHERE oid = 't'::regclass
-- A view needs its owner's privileges, also for a superuser.
REVOKE SELECT ON t FROM r_own
SELECT * FROM v -- fails
GRANT SELECT ON t TO r_own
-- Grants outlast changes of the table.
GRANT SELECT (who) ON t TO r_boss
ALTER TABLE t ALTER who TYPE text
ALTER TABLE t RENAME who TO author
TRUNCATE t
SELECT attname, attacl FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0
SET ROLE r_own
CREATE TABLE loose (a int, b int)
INSERT INTO loose VALUES (1, 2)
GRANT SELECT (b) ON loose TO r_cat
ALTER TABLE loose ADD PRIMARY KEY (b, a)
ALTER TABLE loose ADD c int GENERATED ALWAYS AS IDENTITY
CREATE TABLE parts (k int PRIMARY KEY, x int) PARTITION BY LIST (k)
CREATE TABLE part1 (k int PRIMARY KEY, x int)
GRANT SELECT (k), DELETE ON part1 TO r_cat
ALTER TABLE parts ATTACH PARTITION part1 FOR VALUES IN (1)
SET ROLE r_cat
SELECT b FROM loose
SELECT a FROM loose -- fails
SELECT k FROM part1
SELECT x FROM part1 -- fails
SELECT k FROM parts -- fails
DELETE FROM part1
SET ROLE r_own
ALTER TABLE parts DETACH PARTITION part1
RESET ROLE
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relname IN ('loose', 'loose_c_seq', 'part1') AND relnamespace = 'feature_roles'::regnamespace
-- Default privileges.
ALTER DEFAULT PRIVILEGES FOR ROLE r_own IN SCHEMA feature_roles GRANT SELECT, INSERT ON TABLES TO r_cat
ALTER DEFAULT PRIVILEGES FOR ROLE r_own GRANT USAGE ON SEQUENCES TO r_cat
ALTER DEFAULT PRIVILEGES FOR ROLE r_own REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC
ALTER DEFAULT PRIVILEGES FOR ROLE r_own GRANT USAGE ON SCHEMAS TO r_cat
ALTER DEFAULT PRIVILEGES IN SCHEMA feature_roles GRANT USAGE ON SCHEMAS TO r_cat -- fails
ALTER DEFAULT PRIVILEGES GRANT SELECT (a) ON TABLES TO r_cat -- fails
SELECT defaclrole::regrole, defaclnamespace::regnamespace, defaclobjtype, defaclacl FROM pg_default_acl WHERE defaclrole = 'r_own'::regrole
CREATE SCHEMA AUTHORIZATION r_own
SET ROLE r_own
CREATE TABLE later (id serial PRIMARY KEY)
CREATE FUNCTION closed() RETURNS int LANGUAGE sql AS 'SELECT 1'
ALTER DEFAULT PRIVILEGES FOR ROLE r_cat GRANT SELECT ON TABLES TO r_own -- fails
SET ROLE r_cat
INSERT INTO later DEFAULT VALUES RETURNING id
SELECT closed() -- fails
RESET ROLE
SELECT nspowner::regrole, nspacl FROM pg_namespace WHERE nspname = 'r_own'
GRANT SELECT ON ALL TABLES IN SCHEMA feature_roles TO r_bob
GRANT ALL ON ALL SEQUENCES IN SCHEMA feature_roles TO r_bob
REVOKE ALL ON ALL FUNCTIONS IN SCHEMA feature_roles FROM PUBLIC
-- Other owners, and the end of roles.
SET ROLE r_ann
ALTER TABLE later OWNER TO r_cat -- fails
ALTER TABLE later OWNER TO r_staff -- fails
ALTER TABLE later OWNER TO CURRENT_USER
ALTER SEQUENCE t_id_seq OWNER TO r_ann -- fails
ALTER FUNCTION closed() OWNER TO r_ann
ALTER TYPE mood OWNER TO r_ann
ALTER VIEW v OWNER TO r_ann
REASSIGN OWNED BY r_cat TO r_ann -- fails
RESET ROLE
ALTER SCHEMA r_own OWNER TO r_ann
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relnamespace = 'feature_roles'::regnamespace
SELECT tablename, tableowner FROM pg_tables WHERE schemaname = 'feature_roles'
DROP ROLE r_cat -- fails
DROP OWNED BY r_cat
DROP ROLE r_cat
DROP ROLE r_ann -- fails
REASSIGN OWNED BY r_ann TO r_own
DROP ROLE r_ann
REASSIGN OWNED BY apus TO r_own -- fails
DROP OWNED BY r_own, r_bob, r_staff, r_boss, "r_Odd ""one"
SELECT count(*) FROM pg_class WHERE relnamespace = 'feature_roles'::regnamespace
DROP ROLE r_own, r_bob, r_staff, r_boss, "r_Odd ""one"
SELECT count(*) FROM pg_roles WHERE rolname LIKE 'r\_%'
