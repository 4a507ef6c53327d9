-- A subquery that no row asks for has no effect, and raises no error.
CREATE TABLE log (id serial PRIMARY KEY, said text)
CREATE TABLE tags (id int PRIMARY KEY, name text UNIQUE)
CREATE TABLE nothing (id int PRIMARY KEY)
CREATE SEQUENCE numbers
INSERT INTO tags VALUES (1, 'a'), (2, 'b'), (3, 'c')
CREATE FUNCTION say(t text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (said) VALUES (t); RETURN t; END $$
CREATE FUNCTION tag(t text) RETURNS int LANGUAGE sql AS $$ INSERT INTO tags SELECT max(id) + 1, t FROM tags RETURNING id $$
CREATE FUNCTION stop() RETURNS int STABLE LANGUAGE plpgsql AS $$ BEGIN RAISE 'denied'; END $$
SELECT coalesce((SELECT id FROM tags WHERE name = 'a'), (SELECT tag('a'))) AS id
SELECT coalesce((SELECT id FROM tags WHERE name = 'd'), (SELECT tag('d'))) AS id
SELECT coalesce((SELECT id FROM tags WHERE name = 'd'), (SELECT nextval('numbers'))) AS id
SELECT nextval('numbers')
SELECT CASE WHEN EXISTS (SELECT FROM tags) THEN 'skipped' ELSE (SELECT say('else')) END AS a
SELECT CASE WHEN EXISTS (SELECT FROM nothing) THEN 'skipped' ELSE (SELECT say('taken')) END AS a
SELECT id, CASE WHEN id > 9 THEN (SELECT say('no row')) END AS a FROM tags
SELECT id, CASE WHEN id > 1 THEN (SELECT say('once')) END AS a FROM tags
SELECT id, CASE WHEN id > 9 THEN name IN (SELECT say('no list')) END AS a FROM tags
SELECT id, name IN (SELECT say('b')) AS a FROM tags
SELECT (SELECT say('false')) FROM tags WHERE false
SELECT (SELECT say('unmatched')) FROM tags WHERE name = 'z'
SELECT (SELECT say('no group')), count(*) FROM nothing GROUP BY id
SELECT (SELECT say('one group')), count(*) FROM nothing
SELECT count((SELECT say('no input'))) FROM nothing
SELECT (SELECT say('gated')) WHERE NOT EXISTS (SELECT FROM tags)
SELECT 1 AS a WHERE EXISTS (SELECT FROM tags) OR (SELECT say('or')) = 'x'
SELECT 1 AS a WHERE EXISTS (SELECT FROM nothing) AND (SELECT say('and')) = 'x'
SELECT id FROM tags WHERE name = (SELECT say('c'))
SELECT * FROM say('from') WHERE NOT EXISTS (SELECT FROM tags)
SELECT * FROM say('from, taken') WHERE EXISTS (SELECT FROM tags)
SELECT * FROM tags, say('joined') WHERE false
SELECT count(*) FROM tags WHERE false LIMIT (SELECT length(say('')))
UPDATE tags SET name = (SELECT say('no update')) WHERE name = 'z'
UPDATE tags SET name = id || (SELECT say('update')) WHERE id > 2 RETURNING *
INSERT INTO tags VALUES (7, 'g') ON CONFLICT (id) DO UPDATE SET name = (SELECT say('no conflict'))
INSERT INTO tags VALUES (7, 'h'), (1, 'i') ON CONFLICT (id) DO UPDATE SET name = excluded.name || (SELECT say('conflict')) RETURNING *
INSERT INTO tags VALUES (8, coalesce((SELECT 'j' FROM tags LIMIT 1), (SELECT say('values')))) RETURNING *
INSERT INTO nothing SELECT length((SELECT say('no insert'))) WHERE NOT EXISTS (SELECT FROM tags)
DO $$ DECLARE v int; BEGIN v := coalesce((SELECT id FROM tags WHERE name = 'b'), (SELECT tag('b'))); END $$
SELECT id, (SELECT tag('behind')) FROM tags
SELECT said FROM log ORDER BY id -- ordered
SELECT * FROM tags
SELECT stop() FROM nothing
SELECT (SELECT stop()) FROM nothing
SELECT (SELECT 1 / (id - 1) FROM tags WHERE id = 1) AS a FROM nothing
SELECT CASE WHEN EXISTS (SELECT FROM tags) THEN 1 ELSE stop() END AS a
SELECT CASE WHEN EXISTS (SELECT FROM tags) THEN 1 ELSE (SELECT stop()) END AS a
SELECT CASE WHEN id > 0 THEN 1 ELSE (SELECT stop()) END AS a FROM tags
SELECT stop() FROM tags -- fails
SELECT (SELECT stop()) FROM tags -- fails
SELECT (SELECT id FROM tags) FROM tags -- fails
SELECT id FROM tags WHERE id = (SELECT stop()) -- fails
