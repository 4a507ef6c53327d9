CREATE TABLE notes (id int PRIMARY KEY, owner int, at int, title text, amount numeric)
CREATE TABLE mails (box int, id bigint, at int, title varchar(20), PRIMARY KEY (box, id))
INSERT INTO notes SELECT i, i % 40, nullif(i / 3, 7), 'n' || i, i % 5 FROM generate_series(1, 1500) i
INSERT INTO mails SELECT i % 9, i, nullif(i / 2, 3), CASE WHEN i % 4 = 0 THEN i::text ELSE 'm' || i END FROM generate_series(1, 900) i
CREATE INDEX ON notes (owner)
CREATE INDEX ON notes (at, id)
CREATE INDEX ON notes (title)
CREATE INDEX ON notes (upper(title))
CREATE INDEX ON mails (at DESC)
ANALYZE notes, mails
-- Queries in FROM.
SELECT count(*) FROM (SELECT * FROM notes WHERE owner = 3) s
SELECT * FROM (SELECT id, at + 1 AS later FROM notes WHERE owner = 3) s WHERE later > 100 ORDER BY id DESC LIMIT 3 -- ordered
SELECT * FROM (SELECT * FROM (SELECT * FROM mails WHERE box = 2) a WHERE id > 20) b ORDER BY id LIMIT 3 -- ordered
SELECT n FROM (SELECT title::int AS n FROM mails WHERE title ~ '^[0-9]+$') s WHERE n < 20
SELECT id FROM (SELECT id, 1 / (id - id) FROM notes) s WHERE id < 3
SELECT m.id, s.one FROM mails m LEFT JOIN (SELECT id, 1 AS one FROM notes WHERE owner = 3) s ON s.id = m.id WHERE m.id < 6
SELECT a, b, count(*) FROM (SELECT owner AS a, owner AS b FROM notes WHERE id < 3) s GROUP BY GROUPING SETS ((a), (b))
SELECT total FROM (SELECT sum(amount) AS total FROM notes WHERE owner = 4) s WHERE total > 0
SELECT id, (SELECT count(*) FROM (SELECT * FROM mails WHERE at = n.id) s WHERE box > 1) FROM notes n WHERE id < 6
SELECT id FROM (SELECT id, owner FROM notes WHERE id < 50) s WHERE owner = 3 FOR UPDATE
UPDATE notes SET amount = 9 FROM (SELECT id FROM mails WHERE box = 1) s WHERE s.id = notes.id AND s.id < 30 RETURNING notes.id
-- Tables of WITH.
WITH mine AS (SELECT * FROM mails WHERE box = 2) SELECT * FROM mine WHERE id = 11
WITH a AS (SELECT * FROM notes), b AS (SELECT id, at FROM a WHERE id > 5) SELECT * FROM b ORDER BY at DESC, id DESC LIMIT 3 -- ordered
WITH a AS (SELECT * FROM notes WHERE owner = 3) SELECT id, (SELECT count(*) FROM a) FROM a WHERE id < 90
WITH a AS MATERIALIZED (SELECT * FROM notes WHERE owner = 3) SELECT id FROM a WHERE id < 90
WITH a AS NOT MATERIALIZED (SELECT * FROM notes) SELECT id FROM a WHERE id = 3 UNION ALL SELECT id FROM a WHERE title = 'n9'
WITH sums AS (SELECT owner, sum(amount) FROM notes GROUP BY owner) SELECT * FROM sums WHERE owner = 7
WITH a AS (SELECT id, row_number() OVER (ORDER BY id DESC) FROM notes) SELECT * FROM a WHERE id = 7
WITH old AS (SELECT * FROM notes WHERE owner = 1), gone AS (DELETE FROM notes WHERE id = 41 RETURNING id) SELECT id FROM old WHERE id < 90
WITH a AS (SELECT owner FROM notes GROUP BY owner HAVING owner <> 0) SELECT * FROM a WHERE 6 / owner > 1
CREATE SEQUENCE counter
WITH a AS (SELECT id, nextval('counter') FROM notes WHERE id < 9) SELECT id FROM a WHERE id = 3
SELECT currval('counter')
-- Branches of a UNION.
CREATE VIEW feed AS SELECT 'note' AS kind, id, at, title FROM notes UNION ALL SELECT 'mail', id, at, title FROM mails
SELECT * FROM feed WHERE at = 12
SELECT * FROM feed WHERE kind = 'mail' AND at < 3
SELECT * FROM feed ORDER BY at DESC, kind, id LIMIT 6 OFFSET 3 -- ordered
SELECT id FROM feed WHERE at > 100 ORDER BY at FETCH FIRST 2 ROWS WITH TIES
SELECT id FROM feed ORDER BY -at, kind, id LIMIT 2 -- ordered
SELECT DISTINCT at FROM feed ORDER BY at LIMIT 4 -- ordered
SELECT id, count(*) OVER () FROM feed ORDER BY id DESC LIMIT 2 -- ordered
SELECT n.id, f.kind FROM notes n JOIN feed f ON f.at = n.id WHERE n.id < 3
SELECT at FROM notes UNION SELECT at FROM mails ORDER BY 1 LIMIT 5 -- ordered
SELECT at FROM notes UNION ALL (SELECT at FROM mails ORDER BY id DESC LIMIT 2) UNION ALL VALUES (449) ORDER BY 1 DESC NULLS LAST LIMIT 3 OFFSET 150 -- ordered
SELECT DISTINCT at FROM notes UNION ALL SELECT max(at) FROM mails GROUP BY box ORDER BY 1 LIMIT 4 -- ordered
SELECT * FROM (SELECT at FROM notes UNION ALL (SELECT at FROM mails ORDER BY id LIMIT 5)) s WHERE at > 1 AND at < 5
SELECT * FROM (SELECT at FROM notes EXCEPT SELECT at FROM mails) s WHERE at < 9
-- The next page, where each value is a parameter of its own.
PREPARE page (int, int, int) AS SELECT id FROM notes WHERE at < $1 OR (at = $2 AND id < $3) ORDER BY at DESC, id DESC LIMIT 4
EXECUTE page (100, 100, 301) -- ordered
EXECUTE page (50, 100, 301) -- ordered
EXECUTE page (100, 50, 301) -- ordered
EXECUTE page (NULL, 100, 302) -- ordered
EXECUTE page (100, NULL, NULL) -- ordered
SELECT id FROM mails WHERE (at = 20 AND id >= 41) OR at > 30 ORDER BY at, id LIMIT 3 -- ordered
SELECT (SELECT id FROM notes WHERE at > 9 OR (o.amount <> 0 AND at = 3 / o.amount::int AND id > 0) ORDER BY at, id LIMIT 1) FROM notes o WHERE id < 7
-- Prefixes of patterns.
PREPARE sought (int, text) AS SELECT id FROM notes WHERE id = $1 OR title LIKE $2
EXECUTE sought (1, 'n149%')
EXECUTE sought (1, '%499')
EXECUTE sought (1, NULL)
SELECT id FROM notes WHERE title ~ '^n149'
SELECT count(*) FROM notes WHERE title ~ '^n149?'
SELECT count(*) FROM notes WHERE title ~ '^n149{0}'
SELECT count(*) FROM notes WHERE title ~ '^n149|7$'
SELECT count(*) FROM notes WHERE title ~ '^n1.9\d'
-- Ends of several indexes.
SELECT max(upper(title)), min(at), max(owner) FROM notes
SELECT min(upper(title)) FROM notes WHERE upper(title) > 'O'
-- The first rows of a join or a grouping, at the gateway.
CREATE TABLE remarks (id int PRIMARY KEY, note int, word varchar(9))
INSERT INTO remarks SELECT i, i * 7 % 1600, 'w' || i % 700 FROM generate_series(1, 4000) i
CREATE INDEX ON remarks (note)
CREATE INDEX ON remarks (word)
ANALYZE remarks
SELECT n.id, count(r.id) FROM notes n LEFT JOIN remarks r ON r.note = n.id GROUP BY n.id ORDER BY n.id DESC LIMIT 4 OFFSET 2 -- ordered
SELECT n.id, count(*) FROM notes n JOIN remarks r ON r.note = n.id GROUP BY n.id HAVING count(*) > 2 AND n.id % 40 = 0 ORDER BY n.id LIMIT 4 -- ordered
SELECT n.id, r.id FROM notes n LEFT JOIN remarks r ON r.note = n.id ORDER BY n.at DESC, r.id, n.id LIMIT 12 -- ordered
SELECT n.id, r.id FROM notes n JOIN remarks r ON r.note = n.id ORDER BY n.at, r.id DESC LIMIT 5 -- ordered
SELECT n.id, r.id FROM remarks r LEFT JOIN notes n ON r.note = n.id ORDER BY n.id DESC, r.id LIMIT 5 -- ordered
SELECT n.id, r.id FROM notes n JOIN remarks r ON r.note = n.id AND r.id > n.id * 2 + 1000 WHERE n.id + r.id > 4000 ORDER BY n.id, r.id LIMIT 5 -- ordered
SELECT id, (SELECT json_agg(r.id ORDER BY r.id)::text FROM remarks r WHERE r.note = n.id) FROM notes n ORDER BY amount DESC, id LIMIT 3 -- ordered
SELECT note, count(*) FROM remarks GROUP BY note ORDER BY note DESC LIMIT 3 -- ordered
SELECT word, count(*) FROM remarks GROUP BY word ORDER BY word LIMIT 3 OFFSET 1 -- ordered
SELECT DISTINCT ON (r.word) r.word, n.id FROM remarks r JOIN notes n ON n.id = r.note ORDER BY r.word DESC, n.id LIMIT 3 -- ordered
-- EXISTS over a join, and in a change.
SELECT id FROM notes n WHERE EXISTS (SELECT FROM remarks r JOIN mails m ON m.id = r.id WHERE r.note = n.id AND m.at = 9)
SELECT id FROM notes n WHERE EXISTS (SELECT FROM remarks r LEFT JOIN mails m ON m.id = r.id WHERE r.note = n.id AND r.word = 'w5' AND m.id IS NULL)
UPDATE notes n SET amount = 0 WHERE EXISTS (SELECT FROM remarks r WHERE r.note = n.id AND r.word = 'w5') RETURNING id
DELETE FROM remarks r WHERE EXISTS (SELECT FROM notes n WHERE n.id = r.note AND n.title = 'n7') RETURNING id
-- The subquery of an inner join reads the optional side of an earlier left join.
CREATE TABLE hops (id int PRIMARY KEY, next int)
INSERT INTO hops VALUES (1, 2), (2, 3), (3, 1), (4, NULL)
SELECT a.id, d.id FROM hops a LEFT JOIN (SELECT * FROM hops LIMIT 9) b ON b.id = a.next JOIN hops c ON c.id = (SELECT min(id) FROM hops WHERE next = b.next) JOIN hops d ON d.id = c.next
