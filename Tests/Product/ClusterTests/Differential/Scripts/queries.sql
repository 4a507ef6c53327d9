CREATE TABLE a (id int PRIMARY KEY, g int, t text);
CREATE TABLE b (id int PRIMARY KEY, a int, n numeric);
CREATE INDEX ON a (g, id);
INSERT INTO a SELECT i, nullif(i % 4, 0), 't' || i % 3 FROM generate_series(1, 12) i;
INSERT INTO b SELECT i * 2, nullif(i % 5, 0), i * 1.5 FROM generate_series(1, 9) i;
-- Joins
SELECT * FROM a NATURAL FULL JOIN b;
SELECT j.id, t FROM a RIGHT JOIN b USING (id) AS j;
SELECT j.* FROM (a JOIN b USING (id)) j;
SELECT * FROM (a CROSS JOIN b) j (p, q, r, s) WHERE p = s;
SELECT a.id, l.* FROM a LEFT JOIN LATERAL (SELECT n FROM b WHERE b.a = a.id ORDER BY id DESC LIMIT 1) l ON true;
SELECT id, v FROM a, LATERAL (VALUES (id), (g)) x (v);
SELECT a.id FROM a JOIN b ON b.a = a.id FOR UPDATE OF a FOR SHARE OF b;
SELECT * FROM (SELECT * FROM a WHERE id < 3) s FOR UPDATE OF s;
SELECT a.id FROM a LEFT JOIN b ON b.a = a.id FOR UPDATE OF b; -- fails
SELECT * FROM a RIGHT JOIN LATERAL (SELECT a.id) s ON true; -- fails
WITH w AS (SELECT 1 k) SELECT * FROM a, w WHERE id = k FOR UPDATE;
-- Subqueries
SELECT count(DISTINCT (SELECT random() WHERE a.g > 0)) FROM a;
SELECT id FROM a WHERE (id, g) = (SELECT id, a + 1 FROM b WHERE id = 2);
SELECT id FROM a WHERE (id, g) < (SELECT 3, 4);
SELECT id FROM a WHERE (id, g) NOT IN (SELECT id, a FROM b);
SELECT id, ARRAY(SELECT n FROM b WHERE b.a = a.g ORDER BY n) FROM a;
SELECT id FROM a ORDER BY (SELECT max(n) FROM b WHERE b.a = a.id), id; -- ordered
SELECT id FROM a ORDER BY id LIMIT (SELECT count(*) FROM b) OFFSET (SELECT 2); -- ordered
SELECT (SELECT count(*) FROM b WHERE b.a = a.g), count(*) FROM a GROUP BY 1;
SELECT g, sum((SELECT max(n) FROM b WHERE b.a = a.id)) FROM a GROUP BY g;
SELECT g FROM a GROUP BY g HAVING EXISTS (SELECT FROM b WHERE b.id = max(a.id));
SELECT (SELECT max(a.id)) FROM a;
SELECT * FROM generate_series(1, (SELECT count(*) FROM b));
SELECT id, x FROM a, unnest(ARRAY(SELECT n FROM b WHERE b.a = a.id)) x;
VALUES ((SELECT max(id) FROM a)), (2);
SELECT id, sum(id) OVER (PARTITION BY (SELECT count(*) FROM b WHERE b.a = a.g)) FROM a;
SELECT CASE WHEN id < 0 THEN (SELECT id FROM b) END FROM a;
SELECT CASE WHEN g IS NULL THEN (SELECT id FROM b WHERE b.a = a.g) END FROM a;
SELECT coalesce(id, (SELECT 1 / (a.id - 1))) FROM a;
SELECT id, (SELECT array_agg(id) FROM (SELECT id FROM b ORDER BY id LIMIT a.g) s) FROM a;
-- WITH
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT * FROM r LIMIT 5;
WITH RECURSIVE f (x, y) AS (SELECT 1, 1 UNION ALL SELECT y, x + y FROM f) SELECT x FROM f LIMIT 45;
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT n + 1 FROM r) SELECT EXISTS (SELECT FROM r WHERE n = 9), (SELECT n FROM r OFFSET 20 LIMIT 1);
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 4) SELECT * FROM r x, r y;
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT 2 UNION ALL SELECT n + 2 FROM r WHERE n < 6) SELECT * FROM r;
WITH RECURSIVE r (n) AS (SELECT 1 UNION (WITH w AS (SELECT * FROM r) SELECT x.n + y.n FROM w x, w y WHERE x.n < 9)) SELECT * FROM r;
WITH RECURSIVE x AS (SELECT * FROM y), y AS (SELECT 1 n) SELECT * FROM x;
WITH RECURSIVE r (n) AS (SELECT 1::bigint UNION SELECT id + 1 FROM r JOIN a ON id = n) SELECT * FROM r;
WITH RECURSIVE r (n, p) AS (SELECT 1, 1 UNION SELECT 2, NULL FROM r) SELECT * FROM r;
WITH RECURSIVE r (n) AS (WITH s AS (SELECT 3 m) SELECT 1 UNION SELECT n + 1 FROM r, s WHERE n < m) SELECT * FROM r;
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT x.n FROM r x, r y) SELECT * FROM r; -- fails
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT max(n) FROM r) SELECT * FROM r; -- fails
WITH RECURSIVE r (n) AS (SELECT n FROM r UNION SELECT 1) SELECT * FROM r; -- fails
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT n FROM a LEFT JOIN r ON n = id) SELECT * FROM r; -- fails
WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT 1.5 FROM r) SELECT * FROM r; -- fails
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT t FROM r JOIN a ON id = n LIMIT 2;
-- Sets, groups and windows
SELECT * FROM (SELECT g, count(*) FROM a GROUP BY ROLLUP (g)) s WHERE g IS NULL;
(SELECT g FROM a EXCEPT ALL SELECT a FROM b) UNION ALL (VALUES (7), (8) ORDER BY 1 DESC LIMIT 1);
TABLE b INTERSECT TABLE b;
SELECT g, t, grouping(g, t), count(*) FROM a GROUP BY DISTINCT ROLLUP (g, t), CUBE (g);
SELECT id, t, count(*) FROM a GROUP BY id;
SELECT percentile_cont(ARRAY[0.25, 0.5]) WITHIN GROUP (ORDER BY id), percentile_disc(0.5) WITHIN GROUP (ORDER BY t DESC), mode() WITHIN GROUP (ORDER BY g) FROM a;
SELECT DISTINCT ON (g) * FROM a ORDER BY g, id DESC; -- ordered
SELECT id, count(*) FILTER (WHERE g > 1) OVER (w ORDER BY id), lag(t, 2, '-') OVER (w ORDER BY id) FROM a WINDOW w AS (PARTITION BY t);
SELECT id, count(*) OVER (ORDER BY date '2024-01-01' + id RANGE '2 days' PRECEDING) FROM a;
SELECT g, sum(sum(id)) OVER (ORDER BY g) FROM a GROUP BY ROLLUP (g);
-- Functions that return sets, and whole rows
SELECT * FROM unnest(ARRAY[1, 2], ARRAY['x']) WITH ORDINALITY;
SELECT * FROM ROWS FROM (generate_series(1, 3), jsonb_each('{"a": 1}')) WITH ORDINALITY;
SELECT id, generate_series(1, g), unnest(ARRAY[5, 6]) FROM a;
SELECT unnest(ARRAY[g, 1]) u, count(*) FROM a GROUP BY u;
SELECT (jsonb_each('{"a": 1}')).*, jsonb_each('{"b": 2}');
SELECT a::text, to_jsonb(a), (a).t, row_to_json(a.*), a IS NOT NULL FROM a;
SELECT count(b), count(DISTINCT b), jsonb_agg(b ORDER BY a.id) FROM a LEFT JOIN b USING (id);
SELECT (x).* FROM a x JOIN a y ON x = y ORDER BY x; -- ordered
-- The last rows of a key or an index
SELECT * FROM a WHERE id < 9 ORDER BY id DESC LIMIT 3 OFFSET 1; -- ordered
SELECT * FROM a WHERE id IN (2, 5, 7, 40) ORDER BY id DESC LIMIT 2; -- ordered
SELECT * FROM a WHERE g IN (1, 3) ORDER BY g DESC, id DESC LIMIT 5; -- ordered
BEGIN;
UPDATE a SET id = id + 10 WHERE id IN (5, 12);
SELECT g, id FROM a ORDER BY g DESC, id DESC LIMIT 5; -- ordered
SELECT * FROM a ORDER BY id DESC LIMIT 4 FOR UPDATE; -- ordered
SELECT * FROM a ORDER BY id DESC LIMIT NULL FOR UPDATE; -- ordered
ROLLBACK;
SELECT g AS p, g AS q, count(*) FROM a GROUP BY p, ROLLUP (q);
SELECT g AS p, g AS q, count(*) FROM a GROUP BY ROLLUP (q), g;
SELECT g AS p, g AS q, count(*) FROM a GROUP BY CUBE (1, 2);
SELECT g AS p, g AS q, count(*) FROM a GROUP BY ROLLUP (g);
SELECT id, (SELECT max((SELECT a.id + b.id)) FROM b) FROM a;
SELECT DISTINCT ON (g) g, generate_series(1, 2) s FROM a ORDER BY g, s DESC;
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::float8[]) x;
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::float8[]) x;
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 'inf' FOLLOWING AND 'inf' FOLLOWING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::float8[]) x;
SELECT x, count(*) OVER (ORDER BY x DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::numeric[]) x;
SELECT x, count(*) OVER (ORDER BY x DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::numeric[]) x;
SELECT x, count(*) OVER (ORDER BY x DESC RANGE BETWEEN 'inf' FOLLOWING AND 'inf' FOLLOWING) FROM unnest('{-inf,4,7,inf,NaN,NULL}'::numeric[]) x;
SELECT count(*) OVER (ORDER BY x RANGE 'NaN' PRECEDING) FROM unnest('{4,7}'::numeric[]) x; -- fails
-- Columns that depend on a primary key that every grouping set has
CREATE TABLE keyed (id int PRIMARY KEY, g int, t text, j json);
INSERT INTO keyed VALUES (1, 1, 'a', '{}'), (2, 1, NULL, '[1]'), (3, NULL, 'c', NULL);
SELECT id, g, t, j, grouping(g, id), count(*) FROM keyed GROUP BY id, ROLLUP (g);
SELECT t, (SELECT t || g), rank() OVER (ORDER BY t) FROM keyed GROUP BY GROUPING SETS ((id), (g, id), (id)) HAVING t > '';
SELECT g, g + 1, t FROM keyed GROUP BY id, CUBE (g + 1);
SELECT x.t, y.g, sum(y.id) FROM keyed x JOIN keyed y ON y.id >= x.id GROUP BY x.id, ROLLUP (y.g);
SELECT t FROM keyed GROUP BY ROLLUP (id); -- fails
SELECT grouping(t) FROM keyed GROUP BY id, ROLLUP (g); -- fails
-- GROUPING of an outer query
SELECT g, (SELECT grouping(g, t)) FROM keyed GROUP BY CUBE (g, t);
SELECT (SELECT (SELECT grouping(x.g)) + grouping(y.g) FROM keyed y WHERE id = 1 GROUP BY y.g) FROM keyed x GROUP BY ROLLUP (g);
SELECT g FROM keyed x GROUP BY ROLLUP (g) HAVING EXISTS (SELECT FROM keyed WHERE id = grouping(x.g));
SELECT (SELECT sum(id + grouping(x.g)) FROM keyed) FROM keyed x GROUP BY ROLLUP (g);
SELECT (SELECT grouping(t)) FROM keyed GROUP BY g; -- fails
SELECT (SELECT grouping(g)) FROM keyed; -- fails
SELECT g FROM keyed WHERE (SELECT grouping(g)) = 0 GROUP BY g; -- fails
-- Output columns that the outer query does not read
CREATE VIEW risky AS SELECT id, (SELECT id FROM keyed) AS once, (SELECT id FROM keyed WHERE g = x.g) AS per_row FROM keyed x;
SELECT id FROM risky;
SELECT count(*) FROM risky;
SELECT per_row FROM risky WHERE id = 3;
SELECT r.id, k.t FROM risky r LEFT JOIN keyed k USING (id);
SELECT id, (SELECT r.id + 1), sum(id) OVER () FROM (SELECT * FROM risky ORDER BY id LIMIT 2) r;
SELECT id FROM keyed k WHERE EXISTS (SELECT * FROM risky WHERE id = k.g);
SELECT EXISTS (SELECT (SELECT id FROM keyed) FROM keyed);
SELECT g FROM (SELECT g, (SELECT id FROM keyed), count(*) FROM keyed GROUP BY g) s;
SELECT id FROM (SELECT * FROM risky UNION ALL SELECT * FROM risky) s;
SELECT s.id FROM keyed k, LATERAL (SELECT k.id, (SELECT id FROM keyed) m) s;
WITH w AS (SELECT * FROM risky) SELECT id FROM w;
SELECT id FROM (SELECT id, (SELECT -x.id) n FROM keyed x ORDER BY n LIMIT 1) s;
SELECT count(*) FROM (SELECT DISTINCT (SELECT x.g) FROM keyed x) s;
SELECT count(*) FROM (SELECT (SELECT 1) UNION SELECT (SELECT 2)) s;
SELECT count(*) FROM (SELECT generate_series(1, (SELECT 3)) + (SELECT 1)) s;
CREATE SEQUENCE drawn;
SELECT id FROM (SELECT id, nextval('drawn') FROM keyed) s;
SELECT nextval('drawn');
SELECT once FROM risky; -- fails
SELECT id FROM risky ORDER BY per_row; -- fails
WITH w AS MATERIALIZED (SELECT * FROM risky) SELECT id FROM w; -- fails
-- Endless recursions below other tables of WITH
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r), s(n) AS (SELECT n FROM r UNION ALL SELECT n FROM s) SELECT * FROM s LIMIT 3;
WITH RECURSIVE s(n) AS (SELECT 1 UNION (WITH RECURSIVE r(m) AS (SELECT 2 UNION ALL SELECT m + 1 FROM r) SELECT m FROM r UNION ALL SELECT n FROM s)) SELECT * FROM s LIMIT 5;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r), s AS MATERIALIZED (SELECT n * 2 FROM r) SELECT * FROM s LIMIT 3;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r), s AS (SELECT n FROM r) SELECT * FROM (TABLE s LIMIT 2) x, (TABLE s LIMIT 3) y;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r), s AS MATERIALIZED (SELECT n FROM r) SELECT (SELECT n FROM s WHERE n > id LIMIT 1) FROM keyed;
SELECT * FROM (WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT * FROM r) s WHERE n > 2 LIMIT 3;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT n FROM r JOIN keyed ON id = n LIMIT 3;
-- A subquery in the condition of an outer join runs once for many pairs.
CREATE TABLE paired AS SELECT g AS a, g % 1000 AS b FROM generate_series(1, 10000) g
SELECT count(*), count(y.a) FROM paired x LEFT JOIN paired y ON x.a = y.a AND EXISTS (SELECT FROM paired z WHERE z.b = y.a)
SELECT count(*), count(y.a) FROM paired x FULL JOIN paired y ON x.a = y.a AND y.b < (SELECT max(b) FROM paired z WHERE z.a = x.b * 2) AND x.a < 40 AND y.a < 40
-- More relations than the planner orders at once.
SELECT t0.a, t65.a, t66.a FROM generate_series(0, 1) t0 (a), generate_series(1, 2) t1 (a), generate_series(2, 3) t2 (a), generate_series(3, 4) t3 (a), generate_series(4, 5) t4 (a), generate_series(5, 6) t5 (a), generate_series(6, 7) t6 (a), generate_series(7, 8) t7 (a), generate_series(8, 9) t8 (a), generate_series(9, 10) t9 (a), generate_series(10, 11) t10 (a), generate_series(11, 12) t11 (a), generate_series(12, 13) t12 (a), generate_series(13, 14) t13 (a), generate_series(14, 15) t14 (a), generate_series(15, 16) t15 (a), generate_series(16, 17) t16 (a), generate_series(17, 18) t17 (a), generate_series(18, 19) t18 (a), generate_series(19, 20) t19 (a), generate_series(20, 21) t20 (a), generate_series(21, 22) t21 (a), generate_series(22, 23) t22 (a), generate_series(23, 24) t23 (a), generate_series(24, 25) t24 (a), generate_series(25, 26) t25 (a), generate_series(26, 27) t26 (a), generate_series(27, 28) t27 (a), generate_series(28, 29) t28 (a), generate_series(29, 30) t29 (a), generate_series(30, 31) t30 (a), generate_series(31, 32) t31 (a), generate_series(32, 33) t32 (a), generate_series(33, 34) t33 (a), generate_series(34, 35) t34 (a), generate_series(35, 36) t35 (a), generate_series(36, 37) t36 (a), generate_series(37, 38) t37 (a), generate_series(38, 39) t38 (a), generate_series(39, 40) t39 (a), generate_series(40, 41) t40 (a), generate_series(41, 42) t41 (a), generate_series(42, 43) t42 (a), generate_series(43, 44) t43 (a), generate_series(44, 45) t44 (a), generate_series(45, 46) t45 (a), generate_series(46, 47) t46 (a), generate_series(47, 48) t47 (a), generate_series(48, 49) t48 (a), generate_series(49, 50) t49 (a), generate_series(50, 51) t50 (a), generate_series(51, 52) t51 (a), generate_series(52, 53) t52 (a), generate_series(53, 54) t53 (a), generate_series(54, 55) t54 (a), generate_series(55, 56) t55 (a), generate_series(56, 57) t56 (a), generate_series(57, 58) t57 (a), generate_series(58, 59) t58 (a), generate_series(59, 60) t59 (a), generate_series(60, 61) t60 (a), generate_series(61, 62) t61 (a), generate_series(62, 63) t62 (a), generate_series(63, 64) t63 (a), generate_series(64, 65) t64 (a), generate_series(65, 66) t65 (a), generate_series(66, 67) t66 (a) WHERE t0.a + 1 = t1.a AND t1.a + 1 = t2.a AND t2.a + 1 = t3.a AND t3.a + 1 = t4.a AND t4.a + 1 = t5.a AND t5.a + 1 = t6.a AND t6.a + 1 = t7.a AND t7.a + 1 = t8.a AND t8.a + 1 = t9.a AND t9.a + 1 = t10.a AND t10.a + 1 = t11.a AND t11.a + 1 = t12.a AND t12.a + 1 = t13.a AND t13.a + 1 = t14.a AND t14.a + 1 = t15.a AND t15.a + 1 = t16.a AND t16.a + 1 = t17.a AND t17.a + 1 = t18.a AND t18.a + 1 = t19.a AND t19.a + 1 = t20.a AND t20.a + 1 = t21.a AND t21.a + 1 = t22.a AND t22.a + 1 = t23.a AND t23.a + 1 = t24.a AND t24.a + 1 = t25.a AND t25.a + 1 = t26.a AND t26.a + 1 = t27.a AND t27.a + 1 = t28.a AND t28.a + 1 = t29.a AND t29.a + 1 = t30.a AND t30.a + 1 = t31.a AND t31.a + 1 = t32.a AND t32.a + 1 = t33.a AND t33.a + 1 = t34.a AND t34.a + 1 = t35.a AND t35.a + 1 = t36.a AND t36.a + 1 = t37.a AND t37.a + 1 = t38.a AND t38.a + 1 = t39.a AND t39.a + 1 = t40.a AND t40.a + 1 = t41.a AND t41.a + 1 = t42.a AND t42.a + 1 = t43.a AND t43.a + 1 = t44.a AND t44.a + 1 = t45.a AND t45.a + 1 = t46.a AND t46.a + 1 = t47.a AND t47.a + 1 = t48.a AND t48.a + 1 = t49.a AND t49.a + 1 = t50.a AND t50.a + 1 = t51.a AND t51.a + 1 = t52.a AND t52.a + 1 = t53.a AND t53.a + 1 = t54.a AND t54.a + 1 = t55.a AND t55.a + 1 = t56.a AND t56.a + 1 = t57.a AND t57.a + 1 = t58.a AND t58.a + 1 = t59.a AND t59.a + 1 = t60.a AND t60.a + 1 = t61.a AND t61.a + 1 = t62.a AND t62.a + 1 = t63.a AND t63.a + 1 = t64.a AND t64.a + 1 = t65.a AND t65.a + 1 = t66.a
