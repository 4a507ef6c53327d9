-- Views and standard function bodies keep what their names and strings stood for.
CREATE TABLE a (k int, x int)
CREATE TABLE b (k int, y int)
INSERT INTO a VALUES (1, 10)
INSERT INTO b VALUES (1, 20)
CREATE VIEW nat AS SELECT * FROM a NATURAL JOIN b
CREATE VIEW us AS SELECT x, y FROM a JOIN b USING (k)
CREATE VIEW al AS SELECT * FROM (a CROSS JOIN b) j (c1, c2, c3, c4)
CREATE VIEW whole AS SELECT row_to_json(a)::text AS r, ROW(a.*)::text AS listed, (SELECT to_json(a)::text) AS outer_row FROM a
CREATE VIEW twins (p, q) AS SELECT * FROM (SELECT k, x AS k FROM a) s
CREATE MATERIALIZED VIEW kept AS SELECT * FROM a NATURAL JOIN b
CREATE FUNCTION rows_of_a() RETURNS SETOF a LANGUAGE sql AS 'SELECT * FROM a'
CREATE VIEW fields AS SELECT (rows_of_a()).*, 5 AS last
ALTER TABLE b ADD x int DEFAULT 99
ALTER TABLE a ADD a int DEFAULT 77
REFRESH MATERIALIZED VIEW kept
SELECT * FROM nat, us, al, whole, twins, kept, fields
DROP VIEW fields
ALTER TABLE a RENAME k TO key
ALTER TABLE a RENAME x TO k
REFRESH MATERIALIZED VIEW kept
SELECT * FROM nat, us, al, whole, twins, kept
ALTER TABLE b DROP k -- fails
ALTER TABLE b ALTER k TYPE bigint -- fails
ALTER VIEW nat RENAME y TO z
SELECT * FROM kept FOR SHARE -- fails
CREATE UNIQUE INDEX ON kept ((k + 1))
REFRESH MATERIALIZED VIEW CONCURRENTLY kept -- fails
-- A view gets columns, too.
CREATE VIEW base AS SELECT 1 AS y
CREATE VIEW upon AS SELECT * FROM base NATURAL JOIN (SELECT 1 AS y, 2 AS z) s
CREATE OR REPLACE VIEW base AS SELECT 1 AS y, 3 AS z
TABLE upon
-- Strings are read once.
CREATE TYPE mood AS ENUM ('sad', 'glad')
SET DateStyle = 'ISO, DMY'
SET TimeZone = 'Asia/Tokyo'
CREATE VIEW strings AS SELECT '01/02/2020'::date AS d, now() > '2020-01-01' AS past, '2020-01-01'::timestamptz AS t, 'sad'::mood AS m, '{glad}'::mood[] AS ms, 'b'::regclass AS r, 'mood'::regtype AS y, INTERVAL '3' DAY AS i
RESET DateStyle
SET TimeZone = 'UTC'
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'
ALTER TYPE mood RENAME VALUE 'glad' TO 'sad'
ALTER TYPE mood RENAME TO temper
ALTER TABLE b RENAME TO bee
TABLE strings
-- Functions, and tables of the same name.
CREATE FUNCTION pick(numeric) RETURNS text LANGUAGE sql RETURN 'numeric'
CREATE VIEW picked AS SELECT pick(1)
CREATE FUNCTION picking() RETURNS text LANGUAGE sql RETURN pick(1)
CREATE FUNCTION pick(int) RETURNS text LANGUAGE sql RETURN 'integer'
SELECT *, picking() FROM picked
SELECT pg_get_viewdef('picked')
DROP FUNCTION pick(numeric) -- fails
CREATE SCHEMA feature_views_other
CREATE TABLE feature_views_other.a AS SELECT 5 AS k
CREATE VIEW both_a AS SELECT feature_views.a.k, feature_views_other.a.k AS other FROM a, feature_views_other.a
TABLE both_a
CREATE FUNCTION total(n int) RETURNS bigint LANGUAGE sql BEGIN ATOMIC SELECT sum(k) + n + total.n FROM a; END
CREATE TABLE log (n int PRIMARY KEY, m int)
CREATE FUNCTION logged(v int) RETURNS int LANGUAGE sql BEGIN ATOMIC INSERT INTO log VALUES (v, 1) ON CONFLICT (n) DO UPDATE SET m = log.m + excluded.m; DELETE FROM log WHERE n < 0; UPDATE log SET m = m + k FROM a WHERE n = v RETURNING m; END
ALTER TABLE a ADD n int DEFAULT 1000
ALTER TABLE log ADD v int
ALTER TABLE log RENAME TO journal
ALTER FUNCTION total RENAME TO sum_up
SET search_path = feature_views_other, feature_views
SELECT sum_up(1)
SELECT logged(4)
SELECT logged(4)
SET search_path = feature_views
DROP SCHEMA feature_views_other CASCADE
DROP TABLE journal -- fails
ALTER TABLE journal DROP m -- fails
DROP TABLE journal CASCADE
SELECT logged(4) -- fails
CREATE FUNCTION same(anyelement) RETURNS anyelement LANGUAGE sql RETURN $1 -- fails
-- A view is shown whatever the functions that it calls can find.
CREATE FUNCTION counted(int) RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM bee'
CREATE VIEW counting AS SELECT counted(bee.y) AS c, 'blue'::temper AS m, y FROM bee
ALTER TABLE bee RENAME y TO why
SET search_path = ''
SELECT pg_get_viewdef('feature_views.counting')
SET search_path = feature_views
CREATE TABLE tempers (m temper) PARTITION BY LIST (m)
CREATE TABLE blues PARTITION OF tempers FOR VALUES IN ('blue')
SELECT pg_get_expr(relpartbound, oid) LIKE 'FOR VALUES IN (''blue''%' FROM pg_class WHERE oid = 'blues'::regclass
-- A view that groups by a key depends on it.
CREATE TABLE towns (id int PRIMARY KEY, name text)
CREATE VIEW by_town AS SELECT id, name FROM towns GROUP BY id
ALTER TABLE towns DROP CONSTRAINT towns_pkey -- fails
ALTER TABLE towns DROP CONSTRAINT towns_pkey CASCADE
TABLE by_town -- fails
-- The expressions of tables keep the calls of their functions.
CREATE FUNCTION scaled(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2'
CREATE TABLE g (a int CHECK (scaled(a) < 100), b int GENERATED ALWAYS AS (scaled(a)) STORED, c int DEFAULT scaled(5))
CREATE INDEX g_scaled ON g (scaled(a))
ALTER TABLE g RENAME a TO "A"
ALTER FUNCTION scaled RENAME TO times
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'g'::regclass
SELECT pg_get_indexdef('g_scaled'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'g'::regclass
INSERT INTO g VALUES (1) RETURNING *
