-- Names and strings are bytes. é and é look alike, but the first is one code point and the second two.
CREATE TABLE é (é int CONSTRAINT é CHECK (é > 0), é int CONSTRAINT é CHECK (é > 1))
CREATE TABLE é (é text)
INSERT INTO é (é, é) VALUES (2, 1)
UPDATE é SET é = é + 10, é = é + 20 RETURNING *
SELECT é.é, é.é FROM é é, (SELECT 5 AS é) é
SELECT é FROM é -- fails
SELECT é AS é, -é AS é FROM (VALUES (1), (2)) v (é) ORDER BY é -- ordered
SELECT * FROM (SELECT 1 AS é) a NATURAL JOIN (SELECT 2 AS é) b
SELECT (SELECT é + é * 100) FROM é
SELECT (r).é FROM (SELECT t AS r FROM é t) s
WITH é AS (SELECT 1), é AS (SELECT 2) SELECT * FROM é, é
SELECT count(*) OVER é, count(*) OVER é FROM generate_series(1, 2) g WINDOW é AS (), é AS (ORDER BY g)
COMMENT ON CONSTRAINT é ON é IS 'one'
COMMENT ON CONSTRAINT é ON é IS 'two'
SELECT conname, obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE conrelid = 'é'::regclass
ALTER TABLE é DROP CONSTRAINT é
INSERT INTO é VALUES (0, 5) -- fails
CREATE VIEW v AS SELECT * FROM é
ALTER TABLE é RENAME é TO other
TABLE v
ALTER TABLE é ADD é int
DROP TABLE é, é CASCADE
CREATE TYPE label AS ENUM ('é', 'é')
SELECT 'é'::label < 'é', 'é'::label::text = 'é'
CREATE FUNCTION é(é int, é int) RETURNS int LANGUAGE sql AS 'SELECT é - é'
CREATE FUNCTION é(int, int) RETURNS int LANGUAGE sql AS 'SELECT 0'
SELECT é(é => 1, é => 5), é(1, 2)
PREPARE é AS SELECT 1
PREPARE é AS SELECT 2
EXECUTE é
DEALLOCATE é
EXECUTE é
DEALLOCATE é
BEGIN
DECLARE é CURSOR FOR SELECT 1
DECLARE é CURSOR FOR SELECT 2
FETCH é
SAVEPOINT é
RELEASE é -- fails
ROLLBACK
-- A combining mark behind a quote.
CREATE TABLE "a""́b" ("́c" text DEFAULT 'it''́s' CHECK ("́c" <> 'x''́'), "x""́" int)
CREATE VIEW accent AS SELECT 'it''́s'::text AS "q""́", * FROM "a""́b"
INSERT INTO "a""́b" DEFAULT VALUES
TABLE accent
SELECT pg_get_viewdef('accent'), '"a""́b"'::regclass
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = '"a""́b"'::regclass
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = '"a""́b"'::regclass
-- Only A to Z are folded.
CREATE TABLE Über (k int)
SELECT 'ÜBER'::regclass
CREATE SCHEMA "́a,""b"
CREATE TABLE "́a,""b".inside (k int)
SET search_path = "́a,""b", feature_names
TABLE inside
DROP SCHEMA "́a,""b" CASCADE
CREATE FUNCTION dollars() RETURNS text LANGUAGE sql AS $$SELECT '$function$'$$
SELECT pg_get_functiondef('dollars'::regproc)
