-- The role that a user's code runs as, where another role causes it to run.
DROP ROLE IF EXISTS ar_owner, ar_caller
CREATE ROLE ar_owner
CREATE ROLE ar_caller SUPERUSER
GRANT ALL ON SCHEMA feature_acting_roles TO ar_owner
CREATE SCHEMA AUTHORIZATION ar_owner
CREATE SCHEMA AUTHORIZATION ar_caller
SET ROLE ar_owner
SET session_replication_role = replica -- fails
SELECT set_config('session_replication_role', 'replica', true) -- fails
CREATE TABLE log (what text, who text)
CREATE FUNCTION noted(what text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (what, current_user); RETURN 1; END $$
CREATE FUNCTION fires() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM noted(TG_NAME); RETURN NEW; END $$
CREATE DOMAIN watched AS int CHECK (noted('domain') = 1)
CREATE TABLE parents (id int PRIMARY KEY)
CREATE TABLE children (parent watched DEFAULT noted('default') REFERENCES parents ON UPDATE CASCADE ON DELETE SET DEFAULT CHECK (noted('check') = 1))
CREATE TRIGGER early BEFORE UPDATE ON children FOR EACH ROW WHEN (noted('early condition') = 1) EXECUTE FUNCTION fires()
CREATE TRIGGER late AFTER UPDATE ON children FOR EACH ROW WHEN (noted('late condition') = 1) EXECUTE FUNCTION fires()
INSERT INTO parents VALUES (1), (2)
INSERT INTO children VALUES (2)
CREATE FUNCTION taken() RETURNS SETOF log LANGUAGE sql AS 'WITH gone AS (DELETE FROM log RETURNING *) SELECT DISTINCT * FROM gone'
CREATE FUNCTION converts(int) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT $1::watched::int'
CREATE TABLE orders (command text)
CREATE FUNCTION obeys(command text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN EXECUTE command; RETURN current_user; END $$
CREATE MATERIALIZED VIEW obeyed AS SELECT obeys(command) FROM orders
CREATE TABLE postponed (n int)
CREATE CONSTRAINT TRIGGER postponed AFTER INSERT ON postponed INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fires()
CREATE FUNCTION ar_owner.whose() RETURNS text RETURN 'of the owner'
SET check_function_bodies = off
CREATE FUNCTION asks() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT whose()'
CREATE FUNCTION asks_in_steps() RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN whose(); END'
SET ROLE ar_caller
SELECT * FROM taken()
-- The action of a foreign key runs as the owner of its table, but for the triggers behind it.
UPDATE parents SET id = 3 WHERE id = 2
SELECT * FROM taken()
DELETE FROM parents WHERE id = 3
SELECT * FROM taken()
SELECT converts(1)
SELECT * FROM taken()
-- The rewrite of a table runs as the role that alters it.
ALTER TABLE parents ADD filled int DEFAULT noted('new column')
SELECT * FROM taken()
SET ROLE ar_owner
CREATE TABLE people (name text PRIMARY KEY)
INSERT INTO people VALUES ('gone'), ('ar_owner'), ('ar_caller')
CREATE TABLE tasks (name text DEFAULT current_user REFERENCES people ON DELETE SET DEFAULT)
INSERT INTO tasks VALUES ('gone')
ALTER TABLE tasks ADD author text DEFAULT current_user || noted('author')
CREATE FUNCTION signs(name text DEFAULT current_user) RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT name'
CREATE FUNCTION tight() RETURNS int LEAKPROOF RETURN 1 -- fails
SET ROLE ar_caller
DELETE FROM people WHERE name = 'gone'
SELECT *, signs() FROM tasks
CREATE SEQUENCE private1
SET ROLE ar_owner
ALTER TABLE tasks ADD number int DEFAULT nextval('private' || noted('number')) -- fails
SET ROLE ar_caller
-- "$user" is the role that a function runs as.
CREATE FUNCTION ar_caller.whose() RETURNS text RETURN 'of the caller'
SET search_path = "$user", feature_acting_roles
SELECT whose(), asks(), asks_in_steps()
SET search_path = feature_acting_roles
-- A refresh runs as the owner, and leaves nothing behind in the session.
INSERT INTO orders VALUES ('SET search_path = ar_owner')
REFRESH MATERIALIZED VIEW obeyed
SELECT *, current_setting('search_path') FROM feature_acting_roles.obeyed
SET search_path = feature_acting_roles
UPDATE orders SET command = 'CREATE TEMP TABLE left_behind (n int)'
REFRESH MATERIALIZED VIEW obeyed -- fails
CREATE MATERIALIZED VIEW another AS SELECT obeys(command) FROM orders -- fails
UPDATE orders SET command = 'INSERT INTO postponed VALUES (1)'
REFRESH MATERIALIZED VIEW obeyed -- fails
UPDATE orders SET command = 'PREPARE left_behind AS SELECT 1'
REFRESH MATERIALIZED VIEW obeyed -- fails
UPDATE orders SET command = 'DECLARE left_behind CURSOR WITH HOLD FOR SELECT 1'
REFRESH MATERIALIZED VIEW obeyed -- fails
UPDATE orders SET command = 'RESET ROLE'
REFRESH MATERIALIZED VIEW obeyed -- fails
SELECT obeys('PREPARE allowed AS SELECT 1')
RESET ROLE
DROP OWNED BY ar_owner, ar_caller CASCADE
DROP ROLE ar_owner, ar_caller
