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
