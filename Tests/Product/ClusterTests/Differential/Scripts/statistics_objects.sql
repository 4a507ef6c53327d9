CREATE TABLE t (id int PRIMARY KEY, a int, b int, c text, j json)
INSERT INTO t SELECT g, g % 5, g % 10, 'c' || g % 3 FROM generate_series(1, 60) g
CREATE VIEW v AS SELECT id, id + 1 AS next FROM t
CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2'
CREATE FUNCTION third(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / 3; END'
CREATE STATISTICS both_kinds (mcv, ndistinct) ON b, a FROM t
CREATE STATISTICS "All" ON a, lower(c), (a + b), id FROM t
CREATE STATISTICS single ON (half(b)) FROM t
CREATE STATISTICS called ON third(b), (a + extract(day FROM now())) FROM t
CREATE STATISTICS IF NOT EXISTS single ON a, b FROM t
CREATE STATISTICS single ON a, b FROM t -- fails
CREATE STATISTICS s ON a FROM t -- fails
CREATE STATISTICS s ON a, a FROM t -- fails
CREATE STATISTICS s ON (a + 1), (a + 1) FROM t -- fails
CREATE STATISTICS s ON a, missing FROM t -- fails
CREATE STATISTICS s ON a, j FROM t -- fails
CREATE STATISTICS s ON a, ctid FROM t -- fails
CREATE STATISTICS s ON a, a, a, a, a, a, a, a, a FROM t -- fails
CREATE STATISTICS s (unknown) ON a, b FROM t -- fails
CREATE STATISTICS s (mcv) ON (a + 1) FROM t -- fails
CREATE STATISTICS s ON id, next FROM v -- fails
CREATE STATISTICS s ON a, b FROM missing -- fails
CREATE STATISTICS s ON a, b FROM t, v -- fails
COMMENT ON STATISTICS single IS 'halves'
ALTER STATISTICS single SET STATISTICS 50
ALTER STATISTICS "All" SET STATISTICS 0
ALTER STATISTICS called SET STATISTICS 20000
ALTER STATISTICS called SET STATISTICS -2 -- fails
ALTER STATISTICS IF EXISTS missing SET STATISTICS 1
ANALYZE t
SELECT stxname, stxrelid::regclass, stxstattarget, stxkeys, stxkind, pg_get_statisticsobjdef(oid), pg_get_statisticsobjdef_columns(oid), pg_get_statisticsobjdef_expressions(oid), pg_statistics_obj_is_visible(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxnamespace::regnamespace::text IN (current_schema, 'measures')
SELECT count(*) FROM t WHERE a = 1 AND b = 6 AND half(b) = 3
-- Names, and the objects that they depend on.
CREATE SCHEMA measures
ALTER STATISTICS both_kinds RENAME TO single -- fails
ALTER STATISTICS both_kinds RENAME TO pair
ALTER STATISTICS pair SET SCHEMA measures
ALTER STATISTICS "All" SET STATISTICS -1
ALTER STATISTICS single OWNER TO CURRENT_USER
DROP SCHEMA measures -- fails
DROP FUNCTION third -- fails
DROP FUNCTION third CASCADE
ALTER TABLE t RENAME a TO "first one"
ALTER TABLE t ALTER c TYPE int USING 1 -- fails
ALTER TABLE t ALTER "first one" TYPE bigint
CREATE TABLE copied (LIKE t INCLUDING ALL)
SELECT pg_get_statisticsobjdef_columns(oid), stxkind, obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxrelid = 'copied'::regclass
DROP TABLE copied
SELECT stxname, stxrelid::regclass, stxstattarget, stxkeys, stxkind, pg_get_statisticsobjdef(oid), pg_get_statisticsobjdef_columns(oid), pg_get_statisticsobjdef_expressions(oid), pg_statistics_obj_is_visible(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxnamespace::regnamespace::text IN (current_schema, 'measures')
ALTER TABLE t DROP c
BEGIN
DROP STATISTICS IF EXISTS missing, single
SELECT stxname, stxrelid::regclass, stxstattarget, stxkeys, stxkind, pg_get_statisticsobjdef(oid), pg_get_statisticsobjdef_columns(oid), pg_get_statisticsobjdef_expressions(oid), pg_statistics_obj_is_visible(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxnamespace::regnamespace::text IN (current_schema, 'measures')
ROLLBACK
DROP SCHEMA measures CASCADE
-- A table keeps them as a partition.
CREATE TABLE parted (k int, v int) PARTITION BY LIST (k)
CREATE TABLE part (v int, k int)
CREATE STATISTICS of_part ON k, v FROM part
CREATE STATISTICS of_parted ON k, v FROM parted
ALTER TABLE parted ATTACH PARTITION part FOR VALUES IN (1)
INSERT INTO parted SELECT 1, generate_series(1, 5)
ANALYZE parted
ALTER TABLE parted RENAME v TO w
SELECT stxname, stxrelid::regclass, stxstattarget, stxkeys, stxkind, pg_get_statisticsobjdef(oid), pg_get_statisticsobjdef_columns(oid), pg_get_statisticsobjdef_expressions(oid), pg_statistics_obj_is_visible(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxnamespace::regnamespace::text IN (current_schema, 'measures')
ALTER TABLE parted DETACH PARTITION part
DROP TABLE parted
DROP TABLE t CASCADE
SELECT stxname, stxrelid::regclass, stxstattarget, stxkeys, stxkind, pg_get_statisticsobjdef(oid), pg_get_statisticsobjdef_columns(oid), pg_get_statisticsobjdef_expressions(oid), pg_statistics_obj_is_visible(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxnamespace::regnamespace::text IN (current_schema, 'measures')
-- ANALYZE counts the rows of its own transaction.
BEGIN
INSERT INTO part SELECT generate_series(1, 20), 2
CREATE TABLE fresh AS SELECT g % 3 AS n FROM generate_series(1, 30) g
ANALYZE part, fresh
SELECT relname, reltuples FROM pg_class WHERE oid IN ('part'::regclass, 'fresh'::regclass)
COMMIT
SELECT tablename, attname, n_distinct FROM pg_stats WHERE schemaname = current_schema AND tablename = 'fresh'
