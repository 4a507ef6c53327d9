-- Clauses that change nothing here are accepted. Those that would are read.
CREATE TABLE t (a int, b text COMPRESSION pglz CHECK (b <> '') NO INHERIT, c int[3][], PRIMARY KEY (a) INCLUDE (b) WITH (fillfactor = 70)) WITH (toast.autovacuum_enabled = false)
CREATE TABLE u WITH (fillfactor = 50) AS SELECT 1 AS a
CREATE INDEX CONCURRENTLY i ON t (b text_pattern_ops)
DROP INDEX CONCURRENTLY i
ALTER TABLE t ALTER b SET STATISTICS -1
UPDATE t SET (a, b) = (1, 'x')
SELECT 12.345::numeric('5', '1'), 1 OPERATOR(pg_catalog.+) 2
SELECT 1 OPERATOR(public.+) 2 -- fails
SELECT * FROM elsewhere.feature_clauses.t -- fails
SELECT (t).*.a FROM t -- fails
VACUUM (nonsense) t -- fails
CREATE VIEW seen AS SELECT * FROM t
ANALYZE seen
VACUUM seen, t
DROP VIEW seen
CREATE INDEX skipped ON t (a)
CREATE TYPE unstored AS (a int)
ANALYZE skipped, unstored, t
VACUUM skipped, t_pkey
DROP INDEX skipped
DROP TYPE unstored
SELECT * FROM (SELECT 1 INTO f) s -- fails
SELECT 1 AS a INTO united UNION SELECT 2
TABLE united
SELECT E'\u12' -- fails
SELECT U&'\12' -- fails
SELECT E'\ud800' -- fails
CREATE FUNCTION atomic(return int) RETURNS int LANGUAGE sql RETURN return + 1
SELECT atomic(1)
CREATE TABLE in_block (a int)
CREATE INDEX in_block_a ON in_block (a)
SELECT 1; CREATE INDEX CONCURRENTLY ON in_block (a) -- fails
SELECT 1; DROP INDEX CONCURRENTLY in_block_a -- fails
CREATE TABLE linked (url text)
CREATE INDEX ON linked (sha256(url::bytea))
