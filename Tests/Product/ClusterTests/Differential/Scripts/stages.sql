-- The order in which a query computes groups, windows, sets, subqueries and functions of the session.
CREATE TABLE t (k int PRIMARY KEY, a int, b varchar(5), c int[]);
INSERT INTO t VALUES (1, 1, 'x', '{1,2}'), (2, 1, 'y', '{}'), (3, NULL, NULL, NULL), (4, 2, 'x', '{3}');
SELECT generate_series(1, unnest(c)), generate_series(7, 8), k FROM t;
SELECT jsonb_object_keys(jsonb_array_elements('[{"a":1,"b":2},{"c":3}]'));
SELECT generate_series(1, unnest(c)), count(*) FROM t GROUP BY 1;
SELECT k, rank() OVER (ORDER BY k DESC) IN (SELECT a FROM t) FROM t;
SELECT k, rank() OVER (ORDER BY k) > ALL (SELECT i.a FROM t i WHERE i.k < t.k) FROM t;
SELECT a, rank() OVER (ORDER BY a) IN (SELECT i.k FROM t i WHERE i.a = t.a) FROM t GROUP BY a;
SELECT row_number() OVER () IN (SELECT generate_series(3, 20000)) FROM t;
SELECT CASE WHEN rank() OVER (ORDER BY k) > 2 THEN (SELECT i.k FROM t i WHERE i.a = t.a) END FROM t;
SELECT unnest(c) IN (SELECT i.a FROM t i WHERE i.k <= t.k) FROM t; -- fails
SELECT a, (SELECT i.k FROM t i WHERE i.a = t.a) FROM t GROUP BY a HAVING count(*) = 1;
SELECT DISTINCT count(*) FROM t GROUP BY a ORDER BY count(*); -- ordered
SELECT DISTINCT rank() OVER (ORDER BY a) FROM t ORDER BY rank() OVER (ORDER BY a); -- ordered
SELECT DISTINCT unnest(c) FROM t ORDER BY unnest(c) DESC; -- ordered
SELECT sum(k * 1.0), sum(k * 1.00), string_agg(DISTINCT b, ',' ORDER BY b) FROM t;
SELECT 'all', a, (SELECT grouping(a)) FROM t GROUP BY GROUPING SETS (1, 2);
SELECT lag(k, 1, 0.5) OVER (ORDER BY k), sum(k) OVER (ORDER BY time '1:00' + k * interval '1' hour RANGE '1h' PRECEDING) FROM t;
SELECT k FROM t WHERE EXISTS (SELECT FROM t i WHERE i.a = t.a) AND NOT EXISTS (SELECT FROM t i WHERE i.a = t.k);
SELECT CASE WHEN k > 1 THEN unnest(c) END FROM t; -- fails
SELECT sum(unnest(c)) OVER () FROM t; -- fails
SELECT sum(k) OVER (ROWS k PRECEDING) FROM t; -- fails
SELECT rank() FILTER (WHERE k > 1) OVER () FROM t; -- fails
SELECT 1 WINDOW w AS (), w AS (); -- fails
SELECT DISTINCT to_json(k) FROM t; -- fails
WITH RECURSIVE x AS (SELECT (SELECT n FROM y)), y(n) AS (SELECT 5) TABLE x;
WITH RECURSIVE r AS (SELECT 1 UNION SELECT 2 WHERE EXISTS (TABLE r)) TABLE r; -- fails
CREATE TABLE many AS SELECT g, nullif(g % 4, 2) AS m FROM generate_series(1, 200) g;
ANALYZE t, many;
SELECT k FROM t WHERE a IN (SELECT m FROM many WHERE g > (SELECT max(i.k) FROM t i WHERE i.a = m));
SELECT k FROM t WHERE k IN (SELECT DISTINCT m FROM many WHERE NOT EXISTS (SELECT FROM t i WHERE i.a = m) ORDER BY m);
SELECT k FROM t WHERE k > ANY (SELECT m FROM many WHERE EXISTS (SELECT FROM t i WHERE i.a = m));
CREATE SEQUENCE s;
SELECT coalesce(1, nextval('s')), CASE WHEN false THEN nextval('s') END;
SELECT nextval('s') WHERE false;
SELECT coalesce(NULL, nextval('s'::regclass)), currval('s'::regclass), nextval('s');
SELECT nextval('s'), currval('s'), lastval() FROM t;
SELECT nextval('s') + k, k FROM t ORDER BY k DESC LIMIT 2; -- ordered
SELECT nextval('s') * count(*), a FROM t GROUP BY a ORDER BY a DESC; -- ordered
SELECT nextval('s'), k FROM t ORDER BY k DESC LIMIT 1 FOR UPDATE;
INSERT INTO t (k, a) VALUES (coalesce(5, nextval('s')), coalesce(NULL, nextval('s'))) RETURNING *;
SELECT setval(oid, nextval(oid)) FROM pg_class WHERE oid = 's'::regclass;
SELECT nextval('s'), generate_series(1, 3);
SELECT * FROM (SELECT a FROM t ORDER BY k LIMIT 2) q JOIN t ON t.k = q.a, (VALUES (1)) v FOR UPDATE OF q;
SELECT (SELECT current_setting(n)) FROM (VALUES ('TimeZone')) v(n);
INSERT INTO t (k) VALUES (generate_series(10, 11)) RETURNING k;
CREATE TABLE child (k int REFERENCES t);
WITH i AS (INSERT INTO t VALUES (20)) UPDATE t SET a = 9 WHERE k > 10 RETURNING *;
WITH i AS (INSERT INTO t VALUES (21)) DELETE FROM t WHERE k > 10 RETURNING k;
WITH i AS (INSERT INTO child VALUES (30) RETURNING k) INSERT INTO t SELECT k FROM i;
WITH d AS (DELETE FROM t WHERE k = 30 RETURNING k) DELETE FROM child WHERE k NOT IN (TABLE d); -- fails
BEGIN;
WITH d AS (DELETE FROM t WHERE k = 30 RETURNING k) DELETE FROM child WHERE k IN (TABLE d);
SAVEPOINT p;
WITH i AS (INSERT INTO child VALUES (31)) INSERT INTO t VALUES (1); -- fails
ROLLBACK TO p;
INSERT INTO child VALUES (32); -- fails
ROLLBACK;
SELECT * FROM (WITH d AS (DELETE FROM child RETURNING k) TABLE d) q; -- fails
CREATE VIEW v AS WITH d AS (DELETE FROM child RETURNING k) TABLE d; -- fails
WITH d AS (DELETE FROM child) TABLE d; -- fails
TABLE t;
