-- Recursions at a leader, at the gateway, inside of loops and of each other, and in files.
CREATE TABLE tree (id int PRIMARY KEY, parent int, name text)
CREATE INDEX ON tree (parent)
INSERT INTO tree SELECT g, nullif(g / 3, 0), 'n' || g FROM generate_series(1, 4000) g
ANALYZE tree
WITH RECURSIVE t AS (SELECT id, parent FROM tree WHERE id = 3999 UNION ALL SELECT p.id, p.parent FROM tree p JOIN t ON p.id = t.parent) SELECT id FROM t -- ordered
WITH RECURSIVE t AS (SELECT id, ARRAY[id] path FROM tree WHERE parent IS NULL UNION ALL SELECT c.id, path || c.id FROM tree c JOIN t ON c.parent = t.id) SELECT count(*), max(path) FROM t
WITH RECURSIVE t(n) AS (VALUES (1), (1), (NULL) UNION SELECT n * 3 % 17 FROM t) SELECT n FROM t
WITH RECURSIVE t(n) AS (SELECT 1 WHERE false UNION ALL SELECT n FROM t) SELECT count(*) FROM t
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT n FROM t LIMIT 3 OFFSET 5000 -- ordered
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT EXISTS (SELECT FROM t WHERE n = 70)
WITH RECURSIVE t(n, q) AS (SELECT 9, 0 UNION ALL SELECT n - 1, 100 / n FROM t) SELECT q FROM t LIMIT 10 -- ordered
WITH RECURSIVE t(n, q) AS (SELECT 9, 0 UNION ALL SELECT n - 1, 100 / n FROM t) SELECT q FROM t LIMIT 11 -- fails
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 30) SELECT count(*) FROM t a JOIN t b ON a.n = 2 * b.n
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 30) SELECT id, (SELECT sum(n) FROM t WHERE n < id) FROM tree WHERE id < 9
SELECT id, (WITH RECURSIVE t(n) AS (SELECT o.parent UNION ALL SELECT parent FROM tree JOIN t ON id = n) SELECT sum(n) FROM t) FROM tree o WHERE id IN (1, 50, 3000)
SELECT sum(id * (WITH RECURSIVE t(n) AS (SELECT o.parent UNION ALL SELECT parent FROM tree JOIN t ON id = n) SELECT sum(n) FROM t)) FROM tree o WHERE id < 900
-- Rows with the same parameters share a run, and go on with it after another one.
SELECT k, x, x IN (WITH RECURSIVE t(n) AS (SELECT k UNION ALL SELECT n + k FROM (VALUES (1), (2)) v (i), LATERAL (SELECT n FROM t WHERE n % 2 = i % 2) s WHERE n < 40) SELECT n FROM t) FROM (VALUES (3, 6), (5, 10), (3, 21), (5, 35), (3, 20)) p (k, x)
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT (WITH RECURSIVE u(m) AS (SELECT n UNION ALL SELECT m / 2 FROM u WHERE m > 0) SELECT sum(m)::int + 1 FROM u) FROM t WHERE n < 500) SELECT n FROM t -- ordered
WITH RECURSIVE t(n) AS (SELECT 1 UNION (WITH last AS (SELECT n FROM t WHERE n < 20) SELECT 2 * n FROM last UNION ALL SELECT 3 * n FROM last)) SELECT n FROM t
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 5), u(m) AS (SELECT 10 UNION ALL SELECT m + 10 FROM u WHERE m < 30) SELECT n, m FROM t, u
SET work_mem = '64kB'
WITH RECURSIVE t(n, d) AS (SELECT name, 0 FROM tree UNION ALL SELECT md5(n), d + 1 FROM t WHERE d < 3) SELECT count(*), max(n) FROM t
RESET work_mem
WITH RECURSIVE t AS (SELECT 200 AS id UNION ALL SELECT c.id FROM tree c JOIN t ON c.parent = t.id) DELETE FROM tree WHERE id IN (SELECT id FROM t) RETURNING id
