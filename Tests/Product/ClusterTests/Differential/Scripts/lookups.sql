-- Queries of few rows, which run at their tablet's leader.
CREATE TABLE u (id bigint PRIMARY KEY, email varchar(40) NOT NULL UNIQUE, name text, team int, born date, code char(3), score numeric(6,2))
CREATE TABLE p (id int PRIMARY KEY, owner bigint, item int NOT NULL, status text, total numeric(8,2), at timestamp NOT NULL)
CREATE TABLE i (id smallint PRIMARY KEY, title text, tags jsonb)
CREATE TABLE pair (a int, b int, v text, PRIMARY KEY (a, b))
CREATE INDEX ON u (name)
CREATE INDEX ON u (lower(email))
CREATE INDEX ON u (team DESC, born) WHERE born IS NOT NULL
CREATE INDEX ON p (owner, at)
CREATE INDEX ON p (item) INCLUDE (status)
INSERT INTO u SELECT g, 'U' || g || '@x', nullif('n' || g % 40, 'n7'), nullif(g % 9, 4), CASE WHEN g % 5 > 0 THEN date '2000-01-01' + g END, 'c' || g % 4, g % 13 / 4.0 FROM generate_series(1, 120) g
INSERT INTO p SELECT g, nullif(g % 100, 3), g % 37, (ARRAY['new', 'paid', NULL])[g % 3 + 1], g % 50, timestamp '2020-01-01' + g * interval '7 hours' FROM generate_series(1, 600) g
INSERT INTO i SELECT g, 'item ' || g, jsonb_build_object('k', g % 3) FROM generate_series(1, 30) g
INSERT INTO pair SELECT g / 6, g % 6, 'v' || g FROM generate_series(0, 59) g
ANALYZE u, p, i, pair
SELECT * FROM u WHERE email = 'U7@x' LIMIT 21
SELECT id FROM u WHERE lower(email) = 'u8@x'
SELECT id FROM u WHERE name = 'n3' AND score > 1
SELECT id FROM u WHERE name IS NULL ORDER BY id -- ordered
SELECT id FROM u WHERE email = 'U7@x' OR name = 'n8' OR id = 8
SELECT id, born FROM u WHERE team = 2 AND born > '2000-02-01' ORDER BY born DESC LIMIT 3 OFFSET 1 -- ordered
SELECT id FROM p WHERE owner IN (5, 6, 7, NULL) AND status = 'new' ORDER BY owner DESC, at DESC LIMIT 4 -- ordered
SELECT status, count(*), sum(total), max(at) FROM p WHERE owner = 9 GROUP BY 1 HAVING count(*) > 1
SELECT count(*), min(id) FROM p WHERE owner = 1000
SELECT DISTINCT status FROM p WHERE item = 4
SELECT DISTINCT ON (owner) owner, id FROM p WHERE owner < 6 ORDER BY owner, at DESC LIMIT 3 -- ordered
SELECT item % 2 FROM p WHERE owner = 5 ORDER BY 1 FETCH FIRST 1 ROWS WITH TIES
SELECT min(at), max(at) FROM p WHERE owner = 8
SELECT * FROM pair WHERE (a, b) > (3, 4) ORDER BY a, b LIMIT 4 -- ordered
SELECT date_trunc('month', at), at::timestamptz::date FROM p WHERE owner = 2
SELECT title FROM i WHERE tags ->> 'k' = '1' AND title LIKE '%2%'
SELECT p.id, u.name, i.title FROM p JOIN u ON u.id = p.owner JOIN i ON i.id = p.item WHERE p.owner = 11 ORDER BY p.at DESC LIMIT 4 -- ordered
SELECT p.id, u.name FROM u JOIN p ON u.id = p.owner AND u.team = 1 ORDER BY p.id DESC LIMIT 7 OFFSET 2 -- ordered
SELECT p.id, u.name, i.title FROM p LEFT JOIN u ON u.id = p.owner AND u.team > 2 LEFT JOIN i ON i.id = p.item AND p.total > 4 ORDER BY p.id LIMIT 9 -- ordered
SELECT u.id FROM u LEFT JOIN p ON p.owner = u.id WHERE p.id IS NULL AND u.id BETWEEN 95 AND 105
SELECT u.id, p.id FROM p RIGHT JOIN u ON p.owner = u.id AND p.status = 'new' WHERE u.id IN (2, 3, 110)
SELECT u.id, i.id FROM u LEFT JOIN p ON p.owner = u.id JOIN i ON i.id = coalesce(p.item, 1) WHERE u.id IN (3, 4)
SELECT u.id, count(p.id) FROM u LEFT JOIN p ON p.owner = u.id WHERE u.name = 'n3' GROUP BY u.id
SELECT a.id, b.id FROM u a JOIN u b ON a.code = b.code AND a.score = b.score WHERE a.id = 4
SELECT pair.v, p.id FROM p JOIN pair ON pair.a = p.item AND pair.b = p.id % 6 WHERE p.owner = 2
SELECT u.id, l.id FROM u LEFT JOIN LATERAL (SELECT id FROM p WHERE owner = u.id ORDER BY at DESC LIMIT 2) l ON true WHERE u.id < 5
SELECT u.id, s.n FROM u JOIN (SELECT owner, count(*) n FROM p GROUP BY owner) s ON s.owner = u.id WHERE u.id IN (2, 3)
SELECT id FROM u WHERE id < 9 AND EXISTS (SELECT FROM p WHERE owner = u.id AND total > 4)
SELECT id FROM u WHERE id < 9 AND NOT EXISTS (SELECT FROM p WHERE owner = u.id)
SELECT id, (SELECT sum(total) FROM p WHERE owner = u.id), ARRAY(SELECT id FROM p WHERE owner = u.id ORDER BY at) FROM u WHERE id < 5
SELECT id, CASE WHEN id = 3 THEN (SELECT id FROM p WHERE owner = u.id) END FROM u WHERE id < 5
SELECT (SELECT id FROM p WHERE owner = u.id) FROM u WHERE id = 4 -- fails
SELECT title FROM i WHERE id IN (SELECT item FROM p WHERE owner = 6)
SELECT id, id NOT IN (SELECT owner FROM p WHERE id < 5), team > ALL (SELECT item FROM p WHERE owner = 1000) FROM u WHERE id < 7
SELECT id, 'new' IN (SELECT status FROM p WHERE owner = u.id AND id < 150) FROM u WHERE id < 9
SELECT id FROM p WHERE id < 20 AND (item, owner) IN (SELECT b, a FROM pair)
SELECT id FROM p WHERE owner = (SELECT id FROM u WHERE email = 'U9@x') LIMIT (SELECT count(*) FROM i)
SELECT item FROM p WHERE owner = 1 UNION SELECT id FROM i WHERE id < 3 ORDER BY 1 LIMIT 4 -- ordered
WITH mine AS (SELECT * FROM p WHERE owner = 12) SELECT i.title FROM mine JOIN i ON i.id = mine.item
SELECT 10 / (id - 3) FROM u WHERE id < 9 ORDER BY id LIMIT 2 -- ordered
SELECT 10 / (id - 3) FROM u WHERE id < 9 -- fails
-- One plan serves all values, also those for which it is too long.
PREPARE by_ids (bigint[]) AS SELECT id FROM p WHERE owner = ANY ($1)
EXECUTE by_ids ('{1,2,NULL,2}')
EXECUTE by_ids ('{}')
EXECUTE by_ids (NULL)
PREPARE by_prefix (text) AS SELECT id FROM u WHERE name LIKE $1
EXECUTE by_prefix ('n12%')
EXECUTE by_prefix ('n_3')
EXECUTE by_prefix ('%9')
EXECUTE by_prefix (NULL)
PREPARE triples (int) AS SELECT count(*) FROM p a JOIN p b ON b.item = a.item JOIN u ON u.id = b.owner WHERE a.id <= $1
EXECUTE triples (1)
EXECUTE triples (600)
EXECUTE triples (2)
-- A transaction sees its own writes, forward and backward.
BEGIN ISOLATION LEVEL SERIALIZABLE
INSERT INTO p VALUES (1000, 11, 2, 'new', 1, '2030-01-01')
UPDATE p SET owner = 12 WHERE id = 511
DELETE FROM p WHERE id = 411
UPDATE u SET name = 'other' WHERE id = 11
SELECT p.id, u.name FROM p JOIN u ON u.id = p.owner WHERE p.owner = 11 ORDER BY p.at DESC LIMIT 3 -- ordered
SELECT id FROM p WHERE owner IN (11, 12)
ROLLBACK
SELECT array_agg(id ORDER BY at), string_agg(status, ',' ORDER BY id), bool_or(total > 5) FROM p WHERE owner = 5
SELECT concat(id, '-', name), born::timestamp AT TIME ZONE 'Asia/Tokyo' FROM u WHERE id = ANY (ARRAY[1, 2]::bigint[])
SELECT id FROM u WHERE name LIKE 'n' || 12 || '%'
