-- What the functions and triggers of applications do beside reading and writing rows.
CREATE FUNCTION scratch() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN CREATE TEMP TABLE dropped (a int) ON COMMIT DROP; INSERT INTO dropped VALUES (1); RETURN (SELECT count(*) FROM dropped); END $$
SELECT scratch()
SELECT scratch()
CREATE PROCEDURE emptied(INOUT n bigint) LANGUAGE plpgsql AS $$ BEGIN CREATE TEMP TABLE IF NOT EXISTS emptied (a int) ON COMMIT DELETE ROWS; INSERT INTO emptied VALUES (1); n := (SELECT count(*) FROM emptied); END $$
CALL emptied(0)
CALL emptied(0)
DROP TABLE emptied
-- A trigger or a function locks the table of its own statement.
CREATE TABLE steps (id int PRIMARY KEY, place bigint UNIQUE)
CREATE FUNCTION next_place() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN LOCK steps IN EXCLUSIVE MODE; RETURN (SELECT count(*) FROM steps); END $$
INSERT INTO steps VALUES (1, next_place()) RETURNING *
CREATE FUNCTION tried(place bigint) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN LOCK steps IN EXCLUSIVE MODE; RETURN place / 0; EXCEPTION WHEN division_by_zero THEN RETURN place; END $$
INSERT INTO steps VALUES (-1, tried(-1)), (-2, tried(-2)) RETURNING *
UPDATE steps SET place = tried(place * 10) WHERE id < 0 RETURNING *
DELETE FROM steps WHERE id < 0
CREATE FUNCTION place() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.place := next_place() + NEW.id * 100; RETURN NEW; END $$
CREATE TRIGGER place BEFORE INSERT OR UPDATE ON steps FOR EACH ROW EXECUTE FUNCTION place()
INSERT INTO steps VALUES (2), (3) RETURNING *
UPDATE steps SET id = id WHERE id < 3 RETURNING *
BEGIN
INSERT INTO steps VALUES (4)
INSERT INTO steps VALUES (5)
COMMIT
BEGIN ISOLATION LEVEL REPEATABLE READ
SELECT count(*) FROM steps
INSERT INTO steps VALUES (6)
COMMIT
DO $$ BEGIN INSERT INTO steps VALUES (7); INSERT INTO steps VALUES (8); END $$
SELECT * FROM steps
-- Job queues look for their advisory locks.
SELECT pg_advisory_lock(-42)::text, pg_advisory_lock_shared(7, -1)::text, pg_try_advisory_lock(1::bigint << 40)
CREATE VIEW held AS SELECT classid, objid, objsubid, mode, granted FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid() AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
SELECT * FROM held
SELECT pg_advisory_unlock(-42)
BEGIN
SELECT pg_advisory_xact_lock(5)::text
SELECT * FROM held
COMMIT
SELECT pg_advisory_unlock_all()::text
SELECT * FROM held
-- An audit log names the client.
CREATE TABLE audit (id int, pid int DEFAULT pg_backend_pid(), port int DEFAULT inet_client_port(), other int CHECK (other <> id))
INSERT INTO audit VALUES (1) RETURNING pid = pg_backend_pid() AS own, port IS NOT DISTINCT FROM inet_client_port() AS same
SELECT count(*) FROM audit JOIN pg_stat_activity a USING (pid) WHERE coalesce(port, -1) = client_port AND datid = (SELECT oid FROM pg_database WHERE datname = current_database())
SELECT conname FROM pg_constraint WHERE conrelid = 'audit'::regclass
-- An operator for one type leaves the others as they are.
CREATE TYPE amount AS (value int, currency text)
CREATE TYPE mood AS ENUM ('glad')
CREATE FUNCTION same(amount, amount) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1.value = $2.value'
CREATE FUNCTION same(amount, numeric) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1.value = $2'
CREATE OPERATOR = (LEFTARG = amount, RIGHTARG = amount, FUNCTION = same)
CREATE OPERATOR = (LEFTARG = amount, RIGHTARG = numeric, FUNCTION = same)
SELECT 'glad'::mood = 'glad' AS a, ARRAY[1] = ARRAY[1] AS b, int4range(1, 2) = '[1,2)' AS c, (1, 'a')::amount = (1, 'b')::amount AS d, (1, 'a')::amount = 1 AS e, 'a' = 'a' AS f
-- A dump has a domain behind its type.
CREATE DOMAIN a_price AS amount
CREATE DOMAIN a_list AS amount[]
CREATE DOMAIN a_mood AS mood
SELECT DISTINCT objid::regtype::text FROM pg_depend WHERE objid IN ('a_price'::regtype, 'a_list'::regtype, 'a_mood'::regtype) AND refclassid = 'pg_type'::regclass
DROP TYPE mood -- fails
CREATE TYPE pair AS (a int)
CREATE DOMAIN a_pair AS pair
DROP TYPE pair -- fails
