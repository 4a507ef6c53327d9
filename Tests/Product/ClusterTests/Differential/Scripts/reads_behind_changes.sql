-- Later parts of a statement read a changed table as it was, by every way to its rows.
CREATE TABLE tags (id int PRIMARY KEY, name text UNIQUE, uses int NOT NULL, parent int REFERENCES tags ON DELETE CASCADE, words text[])
CREATE INDEX ON tags (uses)
CREATE INDEX ON tags (parent)
CREATE INDEX ON tags USING gin (words)
INSERT INTO tags SELECT n, 't' || n, n % 100, CASE WHEN n > 2990 THEN n - 1 END, ARRAY['w' || n % 500] FROM generate_series(1, 3000) n
ANALYZE tags
WITH i AS (INSERT INTO tags VALUES (5001, 'new', 0) ON CONFLICT (name) DO NOTHING RETURNING id) SELECT id, true FROM i UNION ALL SELECT id, false FROM tags WHERE name = 'new'
WITH i AS (INSERT INTO tags VALUES (5002, 'new', 0) ON CONFLICT (name) DO NOTHING RETURNING id) SELECT id, true FROM i UNION ALL SELECT id, false FROM tags WHERE name = 'new'
WITH given(id, name) AS (VALUES (5003, 'a'), (5004, 't7')), i AS (INSERT INTO tags SELECT id, name, 0 FROM given ON CONFLICT DO NOTHING RETURNING id) SELECT id FROM i UNION ALL SELECT t.id FROM given JOIN tags t USING (name)
WITH u AS (UPDATE tags SET uses = 777, name = name || 'x' WHERE id < 4 RETURNING *) SELECT t.name, t.uses, u.name, u.uses FROM u JOIN tags t USING (id)
WITH u AS (UPDATE tags SET uses = 778 WHERE uses = 777) SELECT (SELECT count(*) FROM tags WHERE uses = 777), (SELECT count(*) FROM tags WHERE uses = 778), max(uses) FROM tags
WITH u AS (UPDATE tags SET uses = 0 WHERE uses = 778) SELECT name, uses FROM tags ORDER BY uses DESC, id LIMIT 4 -- ordered
WITH u AS (UPDATE tags SET words = '{other}' WHERE words @> '{w9}') SELECT id, words FROM tags WHERE words && '{w9,other}'
WITH d AS (DELETE FROM tags WHERE id = 2995 RETURNING id), rest AS (SELECT t.id FROM tags t, d WHERE t.id >= d.id) SELECT count(*), max(id) FROM rest
WITH RECURSIVE d AS (DELETE FROM tags WHERE id = 2991 RETURNING id), below AS (SELECT id FROM d UNION ALL SELECT t.id FROM tags t JOIN below b ON t.parent = b.id) SELECT * FROM below
UPDATE tags SET uses = uses + 1 WHERE id IN (10, 11) RETURNING uses, (SELECT uses FROM tags t WHERE t.id = tags.id)
INSERT INTO tags VALUES (6000, 'b', 0), (6001, 'c', 0) RETURNING (SELECT count(*) FROM tags WHERE id >= 5000)
-- A function in an earlier table of WITH does not see the change either.
CREATE FUNCTION uses_of(int) RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT uses FROM tags WHERE id = $1); END'
WITH old AS (SELECT id, uses_of(id) FROM tags WHERE id = 30), u AS (UPDATE tags SET uses = -1 WHERE id = 30) SELECT * FROM old
WITH old AS (SELECT id FROM tags WHERE id < 40 AND uses_of(id) = 31), d AS (DELETE FROM tags WHERE id = 31) SELECT * FROM old
WITH u AS (UPDATE tags SET uses = -1 WHERE id = 34 RETURNING id), next AS (SELECT uses_of(id + 1) FROM u) SELECT * FROM next
WITH u AS (UPDATE tags SET uses = -1 WHERE id = 36) SELECT (WITH own AS MATERIALIZED (SELECT uses_of(n)) SELECT * FROM own) AS uses FROM generate_series(37, 38) n
WITH d AS (DELETE FROM tags WHERE id = 32) UPDATE tags SET uses = 0 WHERE id IN (SELECT id FROM tags WHERE id = 33 FOR UPDATE SKIP LOCKED) RETURNING id
-- What the transaction wrote before the statement is seen.
BEGIN
UPDATE tags SET uses = 900 WHERE id = 20
DELETE FROM tags WHERE id = 21
INSERT INTO tags VALUES (7000, 'own', 900)
WITH u AS (UPDATE tags SET uses = 901 WHERE uses = 900), i AS (INSERT INTO tags VALUES (21, 'again', 900)) SELECT id, name, uses FROM tags WHERE uses >= 900 OR id BETWEEN 20 AND 22
WITH d AS (DELETE FROM tags WHERE id IN (20, 21, 7000)) SELECT id, name, uses FROM tags WHERE id IN (20, 21, 7000)
WITH i AS (INSERT INTO tags VALUES (20, 'third', 1)) UPDATE tags SET uses = 5 WHERE id IN (20, 22) RETURNING id
SELECT id, name, uses FROM tags WHERE id IN (20, 21, 22, 7000)
COMMIT
-- The same where the writes have left the leader's memory.
CREATE TABLE wide (id int PRIMARY KEY, turn int, body text)
INSERT INTO wide SELECT n, 0, repeat('x', 10000) FROM generate_series(1, 2500) n
BEGIN
UPDATE wide SET turn = 1 WHERE id > 5
WITH u AS (UPDATE wide SET turn = turn + 10 RETURNING id) SELECT (SELECT count(*) FROM u), sum(turn), (SELECT sum(turn) FROM wide WHERE id IN (1, 6, 2500)) FROM wide
SELECT sum(turn) FROM wide
COMMIT
