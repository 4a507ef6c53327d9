-- Event triggers. `seen()` yields what they have noted since its last call.
CREATE TABLE log (n serial, what text)
CREATE FUNCTION seen() RETURNS SETOF text LANGUAGE sql AS $$ WITH gone AS (DELETE FROM log RETURNING *) SELECT what FROM gone ORDER BY n $$
CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO log (what) VALUES (TG_EVENT || ' ' || TG_TAG); RETURN; END $$
CREATE FUNCTION made() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ DECLARE c record; BEGIN FOR c IN SELECT * FROM pg_event_trigger_ddl_commands() LOOP INSERT INTO log (what) VALUES (concat_ws('|', c.classid::regclass, c.objsubid, c.command_tag, c.object_type, c.schema_name, c.object_identity, c.in_extension, (pg_identify_object(c.classid, c.objid, c.objsubid)).type)); END LOOP; END $$
CREATE FUNCTION dropped() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO log (what) SELECT concat_ws('|', classid::regclass, objsubid, original, CASE WHEN NOT original THEN normal END, is_temporary, object_type, schema_name, object_name, object_identity, address_names, address_args) FROM pg_event_trigger_dropped_objects() WHERE schema_name IS DISTINCT FROM 'pg_toast' AND object_identity NOT LIKE '"RI\_%'; END $$
CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE check_violation; END $$
SELECT note() -- fails
SELECT * FROM pg_event_trigger_ddl_commands() -- fails
SELECT * FROM pg_event_trigger_dropped_objects() -- fails
CREATE FUNCTION bad(int) RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN END $$ -- fails
CREATE FUNCTION bad() RETURNS event_trigger LANGUAGE sql AS $$ SELECT 1 $$ -- fails
CREATE FUNCTION bad() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RETURN 1; END $$ -- fails
CREATE EVENT TRIGGER bad ON sunrise EXECUTE FUNCTION note() -- fails
CREATE EVENT TRIGGER bad ON sql_drop EXECUTE FUNCTION seen() -- fails
CREATE EVENT TRIGGER bad ON sql_drop EXECUTE FUNCTION missing() -- fails
CREATE EVENT TRIGGER bad ON sql_drop WHEN day IN ('DROP TABLE') EXECUTE FUNCTION note() -- fails
CREATE EVENT TRIGGER bad ON sql_drop WHEN TAG IN ('DROP ALL') EXECUTE FUNCTION note() -- fails
CREATE EVENT TRIGGER bad ON sql_drop WHEN TAG IN ('DROP ROLE') EXECUTE FUNCTION note() -- fails
-- The events, in the order of the triggers' names.
CREATE EVENT TRIGGER first ON ddl_command_start EXECUTE FUNCTION note()
CREATE EVENT TRIGGER first ON ddl_command_end EXECUTE FUNCTION note() -- fails
CREATE EVENT TRIGGER last ON ddl_command_end WHEN TAG IN ('create table', 'DROP TABLE') EXECUTE PROCEDURE note()
CREATE EVENT TRIGGER middle ON sql_drop EXECUTE FUNCTION note()
COMMENT ON EVENT TRIGGER first IS 'before all'
SELECT evtname, evtevent, evtfoid::regproc, evtenabled, evttags, obj_description(oid, 'pg_event_trigger') FROM pg_event_trigger
CREATE TABLE a (id int PRIMARY KEY)
TRUNCATE a
DROP TABLE IF EXISTS missing
DO $$ BEGIN ALTER TABLE a ADD v int; END $$
CREATE TABLE a () -- fails
SELECT 1 AS one INTO b
CREATE TABLE c AS SELECT 1 AS one
CREATE INDEX CONCURRENTLY ON a (v)
DROP TABLE a, b, c
SELECT seen() -- ordered
ALTER EVENT TRIGGER first ENABLE REPLICA
ALTER EVENT TRIGGER last DISABLE
ALTER EVENT TRIGGER middle ENABLE ALWAYS
CREATE TABLE a ()
SET session_replication_role = replica
DROP TABLE a
RESET session_replication_role
SELECT seen() -- ordered
ALTER EVENT TRIGGER first RENAME TO last -- fails
ALTER EVENT TRIGGER first RENAME TO early
CREATE ROLE events_anne
ALTER EVENT TRIGGER early OWNER TO events_anne -- fails
SET ROLE events_anne
CREATE EVENT TRIGGER mine ON sql_drop EXECUTE FUNCTION note() -- fails
DROP EVENT TRIGGER early -- fails
ALTER EVENT TRIGGER early DISABLE -- fails
RESET ROLE
DROP ROLE events_anne
DROP FUNCTION note() -- fails
DROP EVENT TRIGGER early
DROP EVENT TRIGGER early -- fails
DROP EVENT TRIGGER IF EXISTS early
DROP FUNCTION note() CASCADE
SELECT count(*) FROM pg_event_trigger
-- An error of a trigger undoes the statement, also one of several steps.
CREATE TABLE kept AS SELECT n AS id, n AS v FROM generate_series(1, 100) n
CREATE EVENT TRIGGER refuse ON ddl_command_end EXECUTE FUNCTION refuse()
CREATE INDEX ON kept (v) -- fails
ALTER TABLE kept ALTER v TYPE text, ADD PRIMARY KEY (id) -- fails
CREATE TABLE copied AS SELECT * FROM kept -- fails
DROP TABLE kept -- fails
DROP EVENT TRIGGER refuse
SELECT pg_typeof(v), to_regclass('copied'), (SELECT count(*) FROM pg_indexes WHERE tablename = 'kept') FROM kept WHERE id = 1
-- What was made.
CREATE EVENT TRIGGER made ON ddl_command_end EXECUTE FUNCTION made()
CREATE EVENT TRIGGER dropped ON sql_drop EXECUTE FUNCTION dropped()
CREATE SCHEMA app
CREATE TABLE app.users (id serial PRIMARY KEY, name text DEFAULT '' UNIQUE)
CREATE TABLE IF NOT EXISTS app.users ()
CREATE TABLE app."Posts" (id int, author int REFERENCES app.users, body text)
CREATE INDEX ON app."Posts" (author)
CREATE INDEX CONCURRENTLY by_body ON app."Posts" (body)
CREATE VIEW app.names AS SELECT name FROM app.users
CREATE OR REPLACE VIEW app.names AS SELECT name, 1 AS one FROM app.users
CREATE MATERIALIZED VIEW app.totals AS SELECT count(*) FROM app.users
REFRESH MATERIALIZED VIEW app.totals
CREATE TYPE app.mood AS ENUM ('calm')
CREATE TYPE app.pair AS (a int, b int)
CREATE DOMAIN app.age AS int CHECK (VALUE >= 0)
CREATE SEQUENCE app.tickets
CREATE FUNCTION app.f(int, text, app.mood, varchar[]) RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION app.t() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER t BEFORE INSERT ON app.users FOR EACH ROW EXECUTE FUNCTION app.t()
CREATE POLICY p ON app.users USING (true)
CREATE TEMP TABLE scratch (id int)
SELECT seen() -- ordered
ALTER TABLE kept ALTER v TYPE text, ADD PRIMARY KEY (id)
ALTER TABLE kept RENAME v TO w
ALTER TABLE kept RENAME TO held
ALTER TABLE held SET SCHEMA app
ALTER INDEX app.by_body RENAME TO by_text
ALTER TYPE app.mood ADD VALUE 'glad'
ALTER SEQUENCE app.tickets RESTART
ALTER FUNCTION app.f RENAME TO g
COMMENT ON TABLE app.users IS 'people'
COMMENT ON COLUMN app.users.name IS 'theirs'
COMMENT ON FUNCTION app.g IS 'one'
GRANT SELECT ON app.users TO PUBLIC
REVOKE ALL ON SCHEMA app FROM PUBLIC
SELECT seen() -- ordered
-- What was dropped.
ALTER TABLE app."Posts" DROP COLUMN body
SELECT seen()
ALTER TABLE app.users ALTER name DROP DEFAULT, DROP CONSTRAINT users_name_key
SELECT seen()
DROP INDEX CONCURRENTLY app."Posts_author_idx"
DROP POLICY p ON app.users
DROP FUNCTION app.t CASCADE
DROP TABLE scratch
SELECT seen()
DROP TYPE app.mood, app.pair CASCADE
DROP DOMAIN app.age
SELECT seen()
BEGIN
CREATE TABLE app.brief (id int)
DROP TABLE app.brief
SELECT seen()
ROLLBACK
DROP TABLE app.users CASCADE
SELECT seen()
DROP SCHEMA app CASCADE
SELECT seen()
-- A trigger's own definitions fire triggers, too.
CREATE FUNCTION guard() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE name text; BEGIN FOR name IN SELECT object_identity FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table' LOOP EXECUTE format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY', name); END LOOP; END $$
CREATE EVENT TRIGGER guard ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION guard()
CREATE TABLE guarded (id int)
SELECT seen() -- ordered
SELECT relrowsecurity FROM pg_class WHERE oid = 'guarded'::regclass
