-- Each kind of join by each method, over more rows than a leader takes.
CREATE TABLE parent (id int PRIMARY KEY, kind int, lo int, name text)
CREATE TABLE child (parent int, at int, n int, note text, PRIMARY KEY (parent, at))
CREATE TABLE tag (id int PRIMARY KEY, child_n int, word text)
CREATE INDEX ON tag (child_n, word DESC)
INSERT INTO parent SELECT g, nullif(g % 7, 3), g * 3 % 500, 'p' || g FROM generate_series(1, 3000) g
INSERT INTO child SELECT g % 600, g, nullif(g % 211, 0), repeat('n', g % 40) FROM generate_series(1, 3000) g
INSERT INTO child SELECT 7, g, g % 50, 'many' FROM generate_series(3001, 7500) g
INSERT INTO tag SELECT g, nullif(g % 230, 5), 'w' || g % 13 FROM generate_series(1, 3000) g
ANALYZE parent, child, tag
SET enable_hashjoin = off
SELECT count(*), sum(c.at) FROM parent p, LATERAL (SELECT at FROM child WHERE parent = p.id ORDER BY at DESC LIMIT 2) c
SELECT count(*), sum(c.at) FROM parent p LEFT JOIN LATERAL (SELECT at FROM child WHERE parent = p.id AND n > p.kind * 8 ORDER BY at LIMIT 2 OFFSET 1) c ON true
SELECT count(*), sum(t.id) FROM parent p, LATERAL (SELECT id FROM tag WHERE child_n = p.lo AND id % 3 > 0 ORDER BY word DESC, id LIMIT 3) t
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 29 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(length((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 300 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
SET work_mem = '64kB'
SELECT count(*), sum(c.at) FROM parent p, LATERAL (SELECT at FROM child WHERE parent = p.id ORDER BY at DESC LIMIT 2) c
SELECT count(*), sum(c.at) FROM parent p LEFT JOIN LATERAL (SELECT at FROM child WHERE parent = p.id AND n > p.kind * 8 ORDER BY at LIMIT 2 OFFSET 1) c ON true
SELECT count(*), sum(t.id) FROM parent p, LATERAL (SELECT id FROM tag WHERE child_n = p.lo AND id % 3 > 0 ORDER BY word DESC, id LIMIT 3) t
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 29 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(length((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 300 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
RESET enable_hashjoin
SET enable_nestloop = off
SELECT count(*), sum(c.at) FROM parent p, LATERAL (SELECT at FROM child WHERE parent = p.id ORDER BY at DESC LIMIT 2) c
SELECT count(*), sum(c.at) FROM parent p LEFT JOIN LATERAL (SELECT at FROM child WHERE parent = p.id AND n > p.kind * 8 ORDER BY at LIMIT 2 OFFSET 1) c ON true
SELECT count(*), sum(t.id) FROM parent p, LATERAL (SELECT id FROM tag WHERE child_n = p.lo AND id % 3 > 0 ORDER BY word DESC, id LIMIT 3) t
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 29 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(length((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 300 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
SELECT (kind, lo) IN (SELECT nullif(n % 7, 1), parent FROM child WHERE parent < 90), count(*) FROM parent WHERE id < 300 GROUP BY 1
RESET enable_nestloop
RESET work_mem
SELECT count(*) FROM parent WHERE (id, kind) NOT IN (SELECT at, n % 7 FROM child WHERE n > 3)
-- A subquery keeps the order of the rows around it, and a query in FROM its own.
SELECT id, (SELECT count(*) FROM parent c WHERE c.kind = p.kind) FROM parent p ORDER BY id LIMIT 10 -- ordered
SELECT id, (SELECT count(*) FROM parent c WHERE c.kind = p.kind) FROM (SELECT * FROM parent WHERE id < 20 ORDER BY id DESC) p -- ordered
SELECT parent, array_agg(at) FROM (SELECT * FROM child WHERE parent < 4 ORDER BY parent, n DESC, at) s GROUP BY parent ORDER BY parent -- ordered
SELECT DISTINCT ON (parent) parent, at FROM (SELECT * FROM child ORDER BY parent, at DESC) s ORDER BY parent LIMIT 2 -- ordered
SELECT parent, row_number() OVER (PARTITION BY parent ORDER BY at) FROM child ORDER BY parent FETCH FIRST 1 ROW WITH TIES
CREATE SEQUENCE numbers
SELECT * FROM (SELECT id, nextval('numbers') FROM parent WHERE id < 20) s ORDER BY id DESC LIMIT 2 -- ordered
-- No value is computed for a row that nothing asks for.
CREATE TABLE pairs AS SELECT g AS k, CASE WHEN g > 0 THEN g::text ELSE 'abc' END AS v FROM generate_series(0, 200) g
ANALYZE pairs
SELECT sum((SELECT v::int FROM pairs WHERE k = p.id)), sum((SELECT sum(v::int) FROM pairs WHERE k = p.id)) FROM parent p WHERE id < 400
SELECT count(*) FROM parent p WHERE id < 400 AND lo IN (SELECT v::int FROM pairs WHERE k = p.id)
SELECT sum(x) FROM parent p, LATERAL (SELECT v::int AS x FROM pairs WHERE k = p.id) s
SELECT sum(x) FROM parent p LEFT JOIN (SELECT k, v::int AS x FROM pairs) s ON s.k = p.id
SELECT count(*) FROM parent p JOIN pairs ON k = p.id AND (SELECT v::int) > p.lo
SELECT count(k) FROM parent p LEFT JOIN pairs ON k = p.id AND (SELECT v::int) > p.lo WHERE id < 400
SELECT count(*) FROM parent p JOIN pairs ON k = p.id, generate_series(199, v::int)
SELECT * FROM (SELECT id, row_number() OVER w AS n, lead(id) OVER w FROM parent WINDOW w AS (ORDER BY id DESC)) s WHERE n BETWEEN 3 AND 5
SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id) AS n, count(*) OVER () FROM parent) s WHERE n < 3
SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id) AS n FROM parent) s WHERE n <= -1
SELECT id FROM parent FULL JOIN (SELECT k AS id FROM pairs) s USING (id) WHERE id = 7
SELECT * FROM (VALUES (1, 1, 2), (2, 1, 1), (3, NULL, 1)) f (k, x, y) FULL JOIN (VALUES (1), (2), (9)) g (k) ON f.k = g.k AND x = y WHERE coalesce(x, y) = 1 ORDER BY 1
