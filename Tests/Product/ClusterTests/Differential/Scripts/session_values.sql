-- A stored definition gets the values of the session that uses it, not of the one that made it.
CREATE SCHEMA sv_a
CREATE SCHEMA sv_b
SET search_path = sv_a, sv_b
CREATE FUNCTION here() RETURNS text LANGUAGE sql STABLE AS 'SELECT current_schema()::text'
CREATE FUNCTION given(place text DEFAULT current_schema()) RETURNS text LANGUAGE sql AS 'SELECT place'
CREATE DOMAIN place AS text DEFAULT current_schema CHECK (VALUE = current_schema)
CREATE TABLE seen (k int PRIMARY KEY, a text DEFAULT current_schema, b name[] DEFAULT current_schemas(false), c text DEFAULT here(), d place, e text DEFAULT given(), f text, CHECK (a = current_schema))
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.f = current_schema; RETURN NEW; END$$
CREATE TRIGGER mark BEFORE INSERT ON seen FOR EACH ROW WHEN (current_schema = 'sv_b') EXECUTE FUNCTION mark()
CREATE VIEW shown AS SELECT current_schema AS a, given() AS b
PREPARE sv_add (int) AS INSERT INTO seen VALUES ($1)
EXECUTE sv_add (1)
SET search_path = sv_b, sv_a
EXECUTE sv_add (2)
INSERT INTO seen SELECT 3
INSERT INTO seen (k, a) VALUES (4, 'sv_a') -- fails
INSERT INTO seen (k, d) VALUES (4, 'sv_a') -- fails
SELECT * FROM seen ORDER BY k
UPDATE seen SET a = DEFAULT, b = DEFAULT, d = DEFAULT WHERE k = 1 RETURNING a, b, d
ALTER TABLE seen ADD g text DEFAULT current_schema, ALTER c TYPE varchar USING current_schema || c
SELECT c, g FROM seen ORDER BY k
SELECT * FROM shown
SELECT current_schemas(k > 5) FROM seen

CREATE TABLE facts (a text DEFAULT current_database(), b text DEFAULT version(), c bool DEFAULT pg_is_in_recovery(), d oid DEFAULT pg_my_temp_schema(), e int CHECK (e = pg_backend_pid()))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'facts'::regclass ORDER BY adnum
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'facts'::regclass
INSERT INTO facts (e) VALUES (pg_backend_pid()) RETURNING a = current_database(), b = version(), c, d = pg_my_temp_schema()
CREATE INDEX ON facts ((a || current_database())) -- fails
CREATE INDEX ON facts (a) WHERE e = pg_backend_pid() -- fails
ALTER TABLE facts ADD f text GENERATED ALWAYS AS (version()) STORED -- fails
CREATE TABLE parted (a text) PARTITION BY LIST ((a || current_schema)) -- fails

SET app.owner = 'ann'
CREATE DOMAIN owned AS text CHECK (VALUE = current_setting('app.owner'))
CREATE TABLE guarded (a text CHECK (a = current_setting('app.owner')), b owned, c text)
INSERT INTO guarded VALUES ('ann', 'ann', pg_client_encoding())
ALTER TABLE guarded ADD CHECK (c = pg_client_encoding())
ALTER TABLE guarded ADD CHECK (c <> pg_client_encoding()) -- fails
ALTER TABLE guarded ALTER a TYPE varchar(9), ALTER c TYPE varchar(9)
ALTER TABLE guarded ALTER a TYPE text USING 'other' -- fails
SET app.owner = 'bob'
INSERT INTO guarded VALUES ('bob', 'bob')
INSERT INTO guarded (a) VALUES ('ann') -- fails
INSERT INTO guarded (b) VALUES ('ann') -- fails
INSERT INTO guarded (c) VALUES ('other') -- fails

-- A function's own role and path count in its body, but not in a table that it creates.
CREATE ROLE sv_owner SUPERUSER
CREATE FUNCTION definer() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT current_user::text'
CREATE FUNCTION own_path() RETURNS text LANGUAGE sql SET search_path = sv_a AS 'SELECT current_schema::text'
CREATE FUNCTION make() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = sv_a AS $$BEGIN CREATE TABLE made (a text DEFAULT current_user, b text DEFAULT current_schema, c text DEFAULT sv_b.definer(), d text DEFAULT sv_b.own_path()); END$$
SELECT make()
ALTER FUNCTION definer OWNER TO sv_owner
INSERT INTO made DEFAULT VALUES RETURNING b, c, d
SET ROLE sv_owner
INSERT INTO made DEFAULT VALUES RETURNING a
RESET ROLE
DROP SCHEMA sv_a, sv_b CASCADE
DROP ROLE sv_owner
DEALLOCATE sv_add
RESET search_path
