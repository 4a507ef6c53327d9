-- A subquery fails only where a row asks for its value.
CREATE TABLE t (a int PRIMARY KEY, b int)
CREATE TABLE g (k int, v text)
INSERT INTO t SELECT n, n % 3 FROM generate_series(1, 300) n
INSERT INTO g VALUES (1, '1'), (2, '2'), (2, '2'), (400, 'x'), (NULL, NULL)
ANALYZE t, g
SELECT count(*) FROM t WHERE a >= 0 OR b = (SELECT a FROM t)
SELECT count(*) FROM t WHERE a >= 9 OR b = (SELECT a FROM t) -- fails
SELECT count(*) FROM t WHERE a >= 0 OR b = (SELECT max(1 / b) FROM t)
SELECT count(*) FROM t WHERE a >= 9 OR b = (SELECT max(1 / b) FROM t) -- fails
SELECT count(*) FROM t WHERE a = (SELECT a FROM t) -- fails
SELECT count(*) FROM t WHERE b = (SELECT 1 + (SELECT a FROM t)) -- fails
SELECT count(*) FROM t JOIN g ON g.k = t.a AND (t.b > 0 OR g.k = (SELECT a FROM t))
UPDATE t SET b = b WHERE a >= 0 OR b = (SELECT a FROM t)
UPDATE t SET b = b WHERE a >= 9 OR b = (SELECT a FROM t) -- fails
DELETE FROM t WHERE b IS DISTINCT FROM (SELECT a FROM t) -- fails
SELECT k FROM g WHERE k = 1 OR EXISTS (SELECT FROM t WHERE a = 100 / (k - 1))
SELECT a FROM t WHERE a = 1 OR EXISTS (SELECT FROM g WHERE k = 100 / (a - 1))
SELECT a, a <> 2 AND (SELECT v FROM g WHERE k = a) = '1' FROM t
SELECT a, a <> 1 AND (SELECT v FROM g WHERE k = a) = '1' FROM t -- fails
SELECT a, CASE WHEN a > 1 THEN (SELECT count(*) FROM g WHERE k = a) END FROM t
SELECT a, a > 0 OR b IN (SELECT v::int FROM g) FROM t
SELECT a, a > 5 OR b::bigint IN (SELECT k / 1 FROM g), a > 5 OR nullif(b, 1) NOT IN (SELECT k / 1 FROM g WHERE k > 0) FROM t
SELECT a, (SELECT array_agg(i.a ORDER BY i.a + o.a) FROM t i WHERE i.b::bigint = o.a AND i.a % 2 = 1) FROM t o
SELECT o.a, i.a FROM t o LEFT JOIN t i ON i.b = o.a AND EXISTS (SELECT FROM g WHERE k = i.a - o.a + 1)
SELECT k, a FROM g LEFT JOIN t ON a = k AND v ~ '^[0-9]+$' AND (v::int > 1 OR EXISTS (SELECT FROM t i WHERE i.b = k))
SELECT a, CASE WHEN a = 1 THEN (SELECT sum(1e308::float8) FROM g WHERE k = a) END FROM t
SELECT a, EXISTS (SELECT FROM g WHERE b <> 0 AND k = 2 / b) FROM t
SELECT k, EXISTS (SELECT FROM t WHERE k <> 1 AND a = 2 / (k - 1)) FROM g
SELECT k FROM g WHERE to_tsvector(current_setting('work_mem')::regconfig, v) @@ 'a' -- fails
-- A row of NULLs is a row, and a missing one has no value.
SELECT count(g.tableoid), count(g) FROM t LEFT JOIN g ON coalesce(k, 7) = a
SELECT count(s) FROM t LEFT JOIN (SELECT) s ON a = 1
SELECT a, to_json(s)::text, (SELECT to_json(s)::text) FROM t LEFT JOIN (SELECT NULL::int AS n) s ON a = 1 WHERE a < 3
SELECT a, (SELECT to_json(g)::text) FROM t LEFT JOIN g ON coalesce(k, 7) = a WHERE a < 9
WITH s AS MATERIALIZED (SELECT * FROM g) SELECT s::text, count(*) FROM s RIGHT JOIN t ON coalesce(k, 7) = a GROUP BY s
SELECT * FROM (SELECT k FROM g) s NATURAL FULL JOIN (SELECT 1 AS k, 2 AS l) u
SELECT j.* FROM ((SELECT k FROM g) s FULL JOIN (SELECT 1 AS l) u ON k = l) j (x, y)
CREATE VIEW found AS SELECT a, s.*, (SELECT to_json(s)::text) AS j FROM t LEFT JOIN (SELECT NULL::int AS n) s ON a = 1
SELECT * FROM found WHERE a < 3
SELECT a, v FROM t LEFT JOIN g ON k = a WHERE k IS NULL AND a < 5
SELECT a, v FROM t LEFT JOIN g ON coalesce(k, 3) = a WHERE k IS NULL AND a < 5
-- Each setting of the switches has a plan of its own.
PREPARE switched (int, bool, text) AS SELECT a FROM t WHERE ($1 IS NULL OR b = $1) AND NOT ($2 AND NOT EXISTS (SELECT FROM g WHERE k = a)) ORDER BY CASE WHEN $3 = 'down' THEN a END DESC, a LIMIT 3
EXECUTE switched (NULL, false, 'up') -- ordered
EXECUTE switched (1, false, 'down') -- ordered
EXECUTE switched (2, false, 'down') -- ordered
EXECUTE switched (NULL, true, NULL) -- ordered
EXECUTE switched (NULL, NULL, 'down') -- ordered
EXECUTE switched (NULL, false, 'up') -- ordered
PREPARE limited (int) AS SELECT a FROM t WHERE EXISTS (SELECT FROM g WHERE k = a LIMIT $1)
EXECUTE limited (1)
EXECUTE limited (0)
DEALLOCATE switched
DEALLOCATE limited
DELETE FROM t WHERE ctid IN (SELECT ctid FROM t WHERE b = 1 ORDER BY a LIMIT 2) RETURNING a
DELETE FROM g WHERE ctid = ANY (ARRAY(SELECT ctid FROM g WHERE k = 2 LIMIT 1)) RETURNING k
