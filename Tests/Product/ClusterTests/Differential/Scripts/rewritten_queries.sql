-- A trigger computes a variable also where no branch that it takes reads it.
CREATE TABLE forms (id int PRIMARY KEY, t text, n int)
INSERT INTO forms VALUES (1, '1', 0)
CREATE FUNCTION parse() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE z int; BEGIN z := NEW.t::int; IF NEW.n > 0 THEN NEW.n := z; END IF; RETURN NEW; END $$
CREATE TRIGGER parse BEFORE UPDATE ON forms FOR EACH ROW EXECUTE FUNCTION parse()
UPDATE forms SET t = 'x' -- fails
UPDATE forms SET t = '3', n = 1 RETURNING *
-- An order names the output's call of a set-returning function.
CREATE FUNCTION upto(n int) RETURNS SETOF int LANGUAGE sql AS 'SELECT generate_series(1, n)'
SELECT DISTINCT upto(x) FROM generate_series(1, 3) x ORDER BY upto(x) DESC -- ordered
SELECT DISTINCT upto(3) ORDER BY upto(3) DESC -- ordered
SELECT DISTINCT ON (upto(x)) upto(x), x FROM generate_series(1, 3) x ORDER BY upto(x), x -- ordered
SELECT DISTINCT upto(x) FROM generate_series(1, 3) x ORDER BY upto(x + 1) -- fails
-- Left joins among inner joins.
CREATE TABLE users (id int PRIMARY KEY, name text, active bool)
CREATE TABLE posts (id int PRIMARY KEY, author int, kind int)
CREATE TABLE likes (id int PRIMARY KEY, post int, fan int)
INSERT INTO users SELECT g, 'n' || g, CASE g % 3 WHEN 0 THEN true WHEN 1 THEN false END FROM generate_series(1, 2400, 2) g
INSERT INTO posts SELECT g, nullif(g % 600, 7), g % 2 FROM generate_series(1, 1200) g
INSERT INTO likes SELECT g, nullif(g / 2, 9), g / 7 FROM generate_series(1, 1200) g
CREATE INDEX ON posts (kind, author)
CREATE INDEX ON likes (post)
CREATE INDEX ON likes (fan)
ANALYZE users, posts, likes
SELECT * FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = p.id WHERE fan = 2
SELECT p.id FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = p.id AND u.id IS NULL WHERE fan < 4
SELECT * FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = coalesce(u.id, 4) WHERE p.id < 9
SELECT * FROM posts p LEFT JOIN users u ON u.id = author LEFT JOIN users v ON v.id = u.id + 2, likes LEFT JOIN users f ON f.id = fan WHERE post = p.id AND fan < 4 AND (u.active OR v.id IS NULL)
SELECT * FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = p.id AND u.id IS NULL RIGHT JOIN users f ON f.id = fan WHERE f.id < 6
SELECT * FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = p.id, generate_series(u.id, 4) WHERE fan < 2
SELECT * FROM posts LEFT JOIN users u ON u.id = author WHERE u.id = ANY (ARRAY[1, 2, NULL])
SELECT count(*) FROM posts LEFT JOIN users u ON u.id = author WHERE u.id = ALL ('{}') AND NOT u.id = ANY ('{}')
-- A join on the optional side.
SELECT * FROM posts p LEFT JOIN (likes JOIN users u ON u.id = fan) ON post = p.id WHERE p.id < 15
SELECT p.id, name FROM posts p LEFT JOIN (likes LEFT JOIN users u ON u.id = fan) ON post = p.id AND active IS NOT TRUE WHERE p.id < 15
SELECT count(*) FROM posts p LEFT JOIN (likes JOIN users u ON u.id = fan AND fan = 1) ON kind = 1 WHERE p.id < 4
SELECT p.id, name FROM posts p LEFT JOIN (likes JOIN users u ON u.id = fan) ON post = p.id WHERE p.id < 6 FOR UPDATE OF p
-- Conditions on a query with windows or DISTINCT ON.
SELECT * FROM (SELECT *, rank() OVER (PARTITION BY fan ORDER BY id) FROM likes) s WHERE fan = 5 AND id > 36 AND rank < 6
SELECT * FROM (SELECT *, rank() OVER (PARTITION BY fan ORDER BY id), count(*) OVER () FROM likes) s WHERE fan = 5
SELECT * FROM (SELECT fan, post, sum(count(*)) OVER (PARTITION BY fan) FROM likes GROUP BY post, fan) s WHERE fan = 5 AND post = 18
SELECT * FROM (SELECT DISTINCT ON (fan) * FROM likes ORDER BY fan, id DESC) s WHERE fan < 7 AND id % 2 = 0
-- Columns of an order or of an index that have one value.
SELECT * FROM posts WHERE kind = 1 ORDER BY kind, author DESC, id DESC LIMIT 5 -- ordered
SELECT * FROM posts WHERE kind IN (0, 1) ORDER BY kind DESC, author, id LIMIT 5 -- ordered
CREATE TABLE seats (hall int, id int, price int, PRIMARY KEY (hall, id))
CREATE INDEX ON seats (hall, price)
INSERT INTO seats SELECT g % 2, g, g % 3 FROM generate_series(1, 40) g
SELECT * FROM seats WHERE hall = 1 ORDER BY price DESC, id DESC LIMIT 9 -- ordered
SELECT * FROM seats ORDER BY hall, price, id LIMIT 25 -- ordered
-- The first rows of several partitions.
CREATE TABLE events (id int, kind int, at int, PRIMARY KEY (id, kind)) PARTITION BY LIST (kind)
CREATE TABLE events_low PARTITION OF events FOR VALUES IN (0, 1)
CREATE TABLE events_none PARTITION OF events FOR VALUES IN (9)
CREATE TABLE events_other PARTITION OF events DEFAULT
CREATE INDEX ON events (at)
INSERT INTO events SELECT g, g % 3, nullif(g % 1000, 5) FROM generate_series(1, 3000) g
ANALYZE events
SELECT id FROM events ORDER BY at DESC, id DESC LIMIT 7 OFFSET 2 -- ordered
SELECT * FROM events WHERE kind IN (0, 1) ORDER BY id LIMIT 5 -- ordered
SELECT * FROM events WHERE kind IN (0, 1, 2) AND id > 10 ORDER BY id LIMIT 5 -- ordered
SELECT * FROM events ORDER BY id LIMIT 3 FOR UPDATE -- ordered
SELECT min(id), max(id), max(at) FROM events
SELECT n, (SELECT max(id) FROM events WHERE kind IN (n, 1)) FROM generate_series(0, 3) n
-- EXISTS and IN begin with the side that has few rows.
SELECT * FROM posts p LEFT JOIN users u ON u.id = author WHERE EXISTS (SELECT FROM likes WHERE post = p.id AND fan = 2)
SELECT * FROM posts p LEFT JOIN users u ON u.id = author WHERE EXISTS (SELECT FROM likes WHERE post = u.id AND fan = 2)
SELECT * FROM posts WHERE id IN (8, 9, 700) AND id IN (SELECT post FROM likes)
SELECT * FROM posts WHERE id IN (1, 7, 8) AND author IN (SELECT DISTINCT post FROM likes WHERE post > 1) FOR UPDATE
SELECT * FROM posts WHERE id IN (8, 9, 700) AND id NOT IN (SELECT post FROM likes)
SELECT * FROM posts WHERE id IN (4, 8, 9) AND id IN (SELECT post FROM likes JOIN users u ON u.id = fan)
-- A boolean predicate in other words.
CREATE INDEX ON users (name) WHERE active = false
SELECT * FROM users WHERE NOT active AND name IN ('n1', 'n3', 'n5')
SELECT * FROM users WHERE active IS NOT TRUE AND name IN ('n1', 'n3', 'n5')
SELECT * FROM users WHERE active AND name IN ('n1', 'n3', 'n5')
