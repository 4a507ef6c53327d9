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
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 9 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(hashtext((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 50 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
SET work_mem = '64kB'
SELECT count(*), sum(c.at) FROM parent p, LATERAL (SELECT at FROM child WHERE parent = p.id ORDER BY at DESC LIMIT 2) c
SELECT count(*), sum(c.at) FROM parent p LEFT JOIN LATERAL (SELECT at FROM child WHERE parent = p.id AND n > p.kind * 8 ORDER BY at LIMIT 2 OFFSET 1) c ON true
SELECT count(*), sum(t.id) FROM parent p, LATERAL (SELECT id FROM tag WHERE child_n = p.lo AND id % 3 > 0 ORDER BY word DESC, id LIMIT 3) t
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 9 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(hashtext((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 50 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
RESET enable_hashjoin
SET enable_nestloop = off
SELECT count(*), sum(c.at) FROM parent p, LATERAL (SELECT at FROM child WHERE parent = p.id ORDER BY at DESC LIMIT 2) c
SELECT count(*), sum(c.at) FROM parent p LEFT JOIN LATERAL (SELECT at FROM child WHERE parent = p.id AND n > p.kind * 8 ORDER BY at LIMIT 2 OFFSET 1) c ON true
SELECT count(*), sum(t.id) FROM parent p, LATERAL (SELECT id FROM tag WHERE child_n = p.lo AND id % 3 > 0 ORDER BY word DESC, id LIMIT 3) t
SELECT count(*), sum(c.at) FROM parent p JOIN child c ON c.parent BETWEEN p.lo + 8 AND p.lo + 9 WHERE p.id % 9 = 0
SELECT count(*), sum(c.n) FROM parent p JOIN child c ON c.parent = p.kind + 1 WHERE p.id % 500 = 6
SELECT sum(hashtext((SELECT string_agg(c.at || ':' || (SELECT max(word) FROM tag WHERE child_n = c.n), ',' ORDER BY at) FROM child c WHERE c.parent = p.id))) FROM parent p WHERE id > 7
SELECT count(*) FROM parent p WHERE EXISTS (SELECT FROM child c WHERE c.parent = p.id AND c.n > p.lo)
SELECT count(*) FROM parent p WHERE NOT EXISTS (SELECT FROM tag t WHERE t.child_n = p.lo)
SELECT count(*) FROM parent p WHERE kind = 1 OR EXISTS (SELECT FROM child c WHERE c.parent = p.id)
SELECT kind + 207 IN (SELECT n FROM child), kind NOT IN (SELECT at FROM child), count(*) FROM parent GROUP BY 1, 2
SELECT count(*), sum((SELECT t.child_n FROM tag t WHERE t.id + 0 = p.id + 5)) FROM parent p WHERE id % 50 = 0
SELECT sum((SELECT c.n FROM child c WHERE c.parent = p.id)) FROM parent p -- fails
SELECT count(*), count(p.id), count(c.at) FROM parent p FULL JOIN child c ON c.at = p.id * 3 WHERE coalesce(p.kind, 1) = 1
SELECT p.id, (SELECT 10 / (c.parent - 4) FROM child c WHERE c.parent = p.id ORDER BY at LIMIT 1) FROM parent p ORDER BY id LIMIT 3 -- ordered
