-- CREATE AGGREGATE.
CREATE TABLE t (g int, n int, s text)
INSERT INTO t VALUES (1, 1, 'a'), (1, 2, NULL), (1, 2, 'b'), (2, 3, 'c'), (2, 5, 'c'), (2, 5, 'd'), (3, NULL, NULL)
CREATE FUNCTION joined(text, text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT CASE WHEN $2 IS NULL THEN $1 WHEN $1 IS NULL THEN $2 ELSE $1 || ', ' || $2 END $$
CREATE AGGREGATE listed(text) (SFUNC = joined, STYPE = text)
SELECT g, listed(s ORDER BY s DESC), listed(DISTINCT s ORDER BY s), upper(listed('x') FILTER (WHERE n > 2)) FROM t GROUP BY g
SELECT listed(s) FROM t WHERE false
SELECT n, s, listed(s) OVER (ORDER BY n, s) FROM t
CREATE FUNCTION earlier(anyelement, anyelement) RETURNS anyelement LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $1'
CREATE AGGREGATE first(anyelement) (SFUNC = earlier, STYPE = anyelement, PARALLEL = safe)
SELECT g, first(s ORDER BY s DESC), first(n ORDER BY n) + 1 FROM t GROUP BY g HAVING first(g) < 3
CREATE AGGREGATE product(numeric) (SFUNC = numeric_mul, STYPE = numeric, INITCOND = '1', FINALFUNC = numeric_uminus)
CREATE AGGREGATE gathered (BASETYPE = anycompatible, SFUNC = array_append, STYPE = anycompatiblearray, INITCOND = '{}')
CREATE FUNCTION successor(int8) RETURNS int8 LANGUAGE sql RETURN $1 + 1
CREATE AGGREGATE counted(*) (SFUNC = successor, STYPE = int8, INITCOND = 0)
SELECT product(n), gathered(n ORDER BY n), counted(*) FROM t
CREATE VIEW lists AS SELECT g, listed(s ORDER BY s) FROM t GROUP BY g
ALTER AGGREGATE listed(text) RENAME TO spelled
COMMENT ON AGGREGATE spelled(text) IS 'with commas'
SELECT * FROM lists
SELECT prokind, aggtransfn, aggfinalfn, aggtranstype::regtype, agginitval FROM pg_proc p JOIN pg_aggregate ON aggfnoid = p.oid WHERE pronamespace = current_schema::text::regnamespace
SELECT 1 FROM t WHERE spelled(s) = 'a' -- fails
CREATE AGGREGATE bad(int) (SFUNC = joined, STYPE = text) -- fails
CREATE AGGREGATE bad(int) (STYPE = text) -- fails
DROP FUNCTION joined -- fails
DROP AGGREGATE spelled(text) -- fails
DROP AGGREGATE spelled(text) CASCADE
DROP AGGREGATE IF EXISTS counted(*)
-- Frames.
SELECT n, sum(n) OVER (ORDER BY n GROUPS BETWEEN 1 PRECEDING AND 1 FOLLOWING), count(*) OVER (ORDER BY n GROUPS BETWEEN 3 PRECEDING AND 2 PRECEDING), max(n) OVER (ORDER BY n DESC GROUPS BETWEEN 1 FOLLOWING AND 9 FOLLOWING) FROM t
SELECT n, sum(n) OVER (w GROUPS 1 PRECEDING EXCLUDE CURRENT ROW), sum(n) OVER (w RANGE BETWEEN 2 PRECEDING AND 2 FOLLOWING EXCLUDE GROUP), sum(n) OVER (w RANGE UNBOUNDED PRECEDING EXCLUDE TIES) FROM t WINDOW w AS (ORDER BY n)
CREATE VIEW framed AS SELECT n, first_value(n) OVER w, last_value(n) OVER w, nth_value(n, 2) OVER w FROM t WINDOW w AS (ORDER BY n GROUPS BETWEEN CURRENT ROW AND 1 FOLLOWING EXCLUDE GROUP)
SELECT * FROM framed
SELECT sum(n) OVER (GROUPS 1 PRECEDING) FROM t -- fails
SELECT sum(n) OVER (ORDER BY n GROUPS -1 PRECEDING) FROM t -- fails
-- Samples.
SELECT (SELECT count(*) FROM t TABLESAMPLE SYSTEM (100)), (SELECT count(x.g) FROM t x TABLESAMPLE BERNOULLI (0) REPEATABLE (1))
(SELECT * FROM t TABLESAMPLE BERNOULLI (50) REPEATABLE (7)) EXCEPT ALL (SELECT * FROM t TABLESAMPLE BERNOULLI (50) REPEATABLE (7))
SELECT * FROM t TABLESAMPLE SYSTEM (101) -- fails
-- What schemas and tools say besides.
SET default_with_oids = false
SELECT current_setting('block_size'), current_setting('max_locks_per_transaction'), current_setting('wal_segment_size')
SET shared_buffers = 100 -- fails
CREATE TABLE u (id int PRIMARY KEY, url text NOT NULL UNIQUE, other int UNIQUE) WITH (toast_tuple_target = 256, parallel_workers = 2)
CREATE INDEX ON u (sha256(url::bytea))
ALTER TABLE u ALTER url SET (n_distinct = -0.5), SET (vacuum_truncate = false), SET WITHOUT OIDS
ALTER TABLE u REPLICA IDENTITY USING INDEX u_other_key -- fails
ALTER TABLE u REPLICA IDENTITY USING INDEX u_url_key
ALTER TABLE t REPLICA IDENTITY FULL
SELECT relname, relreplident, pg_get_replica_identity_index(oid) FROM pg_class WHERE oid IN ('t'::regclass, 'u'::regclass)
CREATE STATISTICS related (dependencies) ON g, n FROM t
DROP STATISTICS related
CLUSTER u USING u_pkey
SELECT parse_ident('"A b" . Cd.e'), parse_ident('f(int)', false), unistr('d\0061t\+000061 \u00e4\\'), pg_column_size(1::int8)
SELECT parse_ident('a..b') -- fails
SELECT unistr('\12') -- fails
SELECT to_regprocedure('lower(text)'), to_regprocedure('nothing(int)'), txid_current() = txid_current(), length(timeofday()) > 20, pg_sleep_for('1 ms')
SELECT grantee, privilege_type, is_grantable FROM aclexplode(acldefault('f', 10))
SELECT attname, information_schema._pg_char_max_length(information_schema._pg_truetypid(a.*, t.*), information_schema._pg_truetypmod(a.*, t.*)), information_schema._pg_numeric_precision(atttypid, atttypmod), information_schema._pg_numeric_scale(atttypid, atttypmod) FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = 'u'::regclass AND attnum > 0
SELECT information_schema._pg_char_max_length(1043, 14), information_schema._pg_numeric_precision(1700, 655366), information_schema._pg_datetime_precision(1114, -1)
-- SEARCH and CYCLE.
CREATE TABLE edges (a int, b int)
INSERT INTO edges VALUES (1, 2), (1, 3), (2, 4), (4, 1)
WITH RECURSIVE walk (a, b) AS (SELECT * FROM edges WHERE a = 1 UNION ALL SELECT e.* FROM edges e JOIN walk w ON e.a = w.b) CYCLE a SET is_cycle USING path SELECT * FROM walk
WITH RECURSIVE walk AS (SELECT a, b FROM edges WHERE a = 1 UNION ALL SELECT e.a, e.b FROM edges e, walk WHERE e.a = walk.b) SEARCH DEPTH FIRST BY a, b SET place CYCLE b SET seen TO 'y' DEFAULT 'n' USING path SELECT * FROM walk ORDER BY place -- ordered
WITH RECURSIVE walk (n) AS (SELECT 1 UNION ALL SELECT b FROM edges JOIN walk ON a = n WHERE b > 1) SEARCH BREADTH FIRST BY n SET place SELECT * FROM walk ORDER BY place -- ordered
WITH RECURSIVE walk (n) AS (SELECT 1 UNION ALL SELECT n FROM walk) CYCLE m SET c USING p SELECT * FROM walk -- fails
-- A key of type char(n) for a column of text.
CREATE TABLE padded (id char(6) PRIMARY KEY)
CREATE TABLE plain (id varchar(8) REFERENCES padded ON DELETE CASCADE ON UPDATE CASCADE)
ALTER TABLE plain SET UNLOGGED
INSERT INTO padded VALUES ('ab'), ('abcdef')
CREATE INDEX ON plain (id)
INSERT INTO plain VALUES ('ab'), ('ab  '), ('abcdef'), ('abcdef  ')
INSERT INTO plain VALUES ('abcdefg') -- fails
UPDATE padded SET id = 'x' WHERE id = 'ab'
DELETE FROM padded WHERE id = 'abcdef'
SELECT id || '.' FROM plain
CREATE TABLE blanks (id text PRIMARY KEY) PARTITION BY LIST (id)
CREATE TABLE blanks_x PARTITION OF blanks FOR VALUES IN ('x')
CREATE TABLE blanks_rest PARTITION OF blanks DEFAULT
INSERT INTO blanks VALUES ('x ')
ALTER TABLE blanks ADD FOREIGN KEY (id) REFERENCES padded
INSERT INTO blanks VALUES ('y ') -- fails
DELETE FROM padded -- fails
CREATE TABLE unpadded (id bpchar PRIMARY KEY REFERENCES padded)
CREATE TABLE under_unpadded (a text REFERENCES unpadded ON DELETE SET NULL, b char(3) REFERENCES unpadded ON DELETE SET NULL)
CREATE INDEX ON under_unpadded (b)
INSERT INTO unpadded VALUES ('x ')
INSERT INTO under_unpadded VALUES ('x', 'x')
DELETE FROM blanks
DELETE FROM padded -- fails
DELETE FROM unpadded
SELECT * FROM under_unpadded
