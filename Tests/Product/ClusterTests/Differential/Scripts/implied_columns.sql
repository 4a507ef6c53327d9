-- An INSERT without a list of columns fills as many of the first ones as its source has.
CREATE TABLE t (a int PRIMARY KEY, b text, c int DEFAULT 7)
CREATE VIEW v AS SELECT * FROM t
CREATE VIEW turned AS SELECT b, a, a + 1 AS next, c FROM v
CREATE VIEW twice AS SELECT a, b, a AS again FROM t
CREATE TABLE s (a int, b text)
INSERT INTO s VALUES (1, 'one')
INSERT INTO v SELECT * FROM s RETURNING *
INSERT INTO v SELECT 2 UNION SELECT 3 RETURNING *
INSERT INTO v WITH q AS (SELECT 4, 'four') TABLE q RETURNING *
INSERT INTO v SELECT '5', 'five', '55' RETURNING *
INSERT INTO v SELECT FROM s WHERE false
INSERT INTO v SELECT *, 1, 2 FROM s -- fails
INSERT INTO v (a, b, c) SELECT * FROM s -- fails
INSERT INTO turned SELECT * FROM (SELECT 'six', 6) q RETURNING *
INSERT INTO turned SELECT * FROM (SELECT 'seven', 7, 8) q -- fails
INSERT INTO turned VALUES ('eight', 8) RETURNING *
INSERT INTO twice SELECT * FROM (SELECT 9, 'nine') q RETURNING *
INSERT INTO v SELECT * FROM s ON CONFLICT (a) DO UPDATE SET c = excluded.c + 1 RETURNING *
DO $$ DECLARE r s := (10, 'ten'); BEGIN INSERT INTO v VALUES (r.*); END $$
MERGE INTO t USING (SELECT 30 AS a, 'thirty' AS b) q ON t.a = q.a WHEN NOT MATCHED THEN INSERT VALUES (q.*)
INSERT INTO t VALUES ((ROW(31, 'thirty-one')::s).*) RETURNING *
CREATE TABLE grown (a int, b text, spare int)
CREATE FUNCTION put_first() RETURNS void BEGIN ATOMIC INSERT INTO grown VALUES (1, 'first'); END
ALTER TABLE grown DROP spare
CREATE FUNCTION put_row(r grown) RETURNS void BEGIN ATOMIC INSERT INTO grown VALUES (r.*); END
ALTER TABLE grown ADD c int DEFAULT 9
SELECT put_first(), put_row((2, 'second', 2))
SELECT * FROM grown
-- It needs the privilege on those columns only.
DROP ROLE IF EXISTS ic_writer, ic_viewer
CREATE ROLE ic_writer
CREATE ROLE ic_viewer
GRANT ALL ON SCHEMA feature_implied_columns TO ic_writer, ic_viewer
CREATE TABLE parts (a int PRIMARY KEY, b text, c int) PARTITION BY RANGE (a)
CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (100)
GRANT INSERT (a, b) ON t, part TO ic_writer
GRANT INSERT (a) ON v TO ic_writer
GRANT INSERT (a) ON t TO ic_viewer
CREATE VIEW of_viewer AS SELECT * FROM t
ALTER VIEW of_viewer OWNER TO ic_viewer
GRANT INSERT ON of_viewer TO ic_writer
SET ROLE ic_writer
INSERT INTO t SELECT * FROM (SELECT 11, 'eleven') q
INSERT INTO t SELECT * FROM (SELECT 12, 'twelve', 0) q -- fails
INSERT INTO t VALUES (12, 'twelve', DEFAULT) -- fails
INSERT INTO t SELECT 12 UNION SELECT 13
DO $$ DECLARE r s := (14, 'fourteen'); BEGIN INSERT INTO t VALUES (r.*); END $$
DO $$ DECLARE r t := (15, 'fifteen', 0); BEGIN INSERT INTO t VALUES (r.*); END $$ -- fails
INSERT INTO v SELECT * FROM (SELECT 16) q
INSERT INTO v SELECT * FROM (SELECT 17, 'seventeen') q -- fails
INSERT INTO of_viewer SELECT * FROM (SELECT 18) q
INSERT INTO of_viewer SELECT * FROM (SELECT 19, 'nineteen') q -- fails
INSERT INTO part SELECT * FROM (SELECT 1, 'one') q
INSERT INTO part SELECT * FROM (SELECT 2, 'two', 2) q -- fails
INSERT INTO parts SELECT * FROM (SELECT 3) q -- fails
INSERT INTO s DEFAULT VALUES -- fails
WITH first AS (INSERT INTO part SELECT * FROM (SELECT 4, 'four') q) INSERT INTO v SELECT * FROM (SELECT 20) q
WITH first AS (INSERT INTO part VALUES (5)) INSERT INTO v SELECT * FROM (SELECT 21, 'no') q -- fails
-- A change in WITH belongs to the whole statement, so it cannot stand in for the table that is checked.
CREATE TABLE mine (a int)
INSERT INTO t WITH x AS (DELETE FROM mine) SELECT 40, 'forty', 0 -- fails
INSERT INTO t (a) WITH x AS (DELETE FROM mine) SELECT 41 RETURNING * -- fails
(WITH x AS (INSERT INTO mine VALUES (1) RETURNING a) SELECT 'once' FROM x) UNION ALL SELECT 'z' -- fails
WITH y AS (WITH x AS (DELETE FROM mine) UPDATE mine SET a = 1) SELECT 1 -- fails
WITH RECURSIVE r AS ((WITH x AS (DELETE FROM mine) SELECT 1 AS n) UNION SELECT n FROM r) TABLE r -- fails
SELECT * FROM (WITH x AS (DELETE FROM mine) SELECT 1) q -- fails
SELECT (WITH x AS (DELETE FROM mine) SELECT 1) -- fails
WITH x AS (INSERT INTO mine VALUES (2) RETURNING a) SELECT a FROM x UNION SELECT 3
CREATE TABLE moved AS WITH x AS (DELETE FROM mine RETURNING a) SELECT * FROM x
SELECT (SELECT count(*) FROM mine), * FROM moved
RESET ROLE
GRANT SELECT ON t TO ic_writer
SET ROLE ic_writer
MERGE INTO t USING (SELECT 22 AS a) q ON t.a = q.a WHEN NOT MATCHED THEN INSERT VALUES (q.a, 'merged')
MERGE INTO t USING (SELECT 23 AS a) q ON t.a = q.a WHEN NOT MATCHED THEN INSERT VALUES (q.a, 'merged', 0) -- fails
RESET ROLE
-- The owner of a written view needs SELECT only where the statement reads a column.
CREATE TABLE u (a int PRIMARY KEY, b text)
CREATE VIEW lower_view AS SELECT * FROM u WHERE a > 0 WITH CHECK OPTION
CREATE VIEW upper_view AS SELECT * FROM lower_view WHERE b IS DISTINCT FROM 'hidden'
CREATE VIEW narrow AS SELECT a FROM u
CREATE VIEW whole AS SELECT a, u AS everything FROM u
CREATE VIEW invoked WITH (security_invoker) AS SELECT * FROM u
ALTER VIEW lower_view OWNER TO ic_viewer
ALTER VIEW narrow OWNER TO ic_viewer
ALTER VIEW whole OWNER TO ic_viewer
GRANT INSERT, UPDATE, DELETE ON u TO ic_viewer
GRANT INSERT ON u TO ic_writer
GRANT ALL ON lower_view, upper_view, narrow, whole, invoked TO ic_writer
INSERT INTO lower_view VALUES (1, 'one') RETURNING a -- fails
SET ROLE ic_writer
INSERT INTO lower_view VALUES (1, 'one')
INSERT INTO lower_view VALUES (-1, 'one') -- fails
INSERT INTO upper_view VALUES (2, 'two')
INSERT INTO upper_view VALUES (3, 'three') RETURNING 1
INSERT INTO upper_view VALUES (4, 'four') RETURNING * -- fails
INSERT INTO upper_view VALUES (4, 'four') RETURNING upper_view -- fails
INSERT INTO lower_view VALUES (1, 'one') ON CONFLICT DO NOTHING
INSERT INTO lower_view VALUES (1, 'one') ON CONFLICT (a) DO NOTHING -- fails
INSERT INTO invoked VALUES (5, 'five')
INSERT INTO invoked VALUES (6, 'six') RETURNING a -- fails
UPDATE upper_view SET b = 'all'
UPDATE upper_view SET b = b || '!' -- fails
UPDATE upper_view SET b = (SELECT upper_view.b) -- fails
UPDATE lower_view SET b = 'some' WHERE a = 1 -- fails
DELETE FROM lower_view USING (SELECT 1 AS a) q WHERE q.a = lower_view.a -- fails
RESET ROLE
GRANT SELECT (a) ON u TO ic_viewer
SET ROLE ic_writer
DELETE FROM narrow WHERE a = 2 RETURNING a
DELETE FROM lower_view WHERE a = 3 -- fails
DELETE FROM whole WHERE a = 3 RETURNING everything -- fails
RESET ROLE
SELECT * FROM u ORDER BY a
SELECT * FROM t ORDER BY a
SELECT * FROM parts ORDER BY a
DROP OWNED BY ic_writer, ic_viewer CASCADE
DROP ROLE ic_writer, ic_viewer
