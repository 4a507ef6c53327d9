-- Times of one type against keys of another, also where a zone's offset changes.
CREATE TABLE moments (id int PRIMARY KEY, wall timestamp(3), instant timestamptz, day date)
INSERT INTO moments SELECT i, t, t AT TIME ZONE 'UTC', t FROM generate_series(0, 239) i, LATERAL (SELECT (ARRAY['2024-03-30', '2024-10-26', '2011-12-29']::timestamp[])[i % 3 + 1] + i / 3 * interval '50 minutes' AS t) s
INSERT INTO moments VALUES (240, 'infinity', 'infinity', 'infinity'), (241, '-infinity', '-infinity', '-infinity'), (242, NULL, NULL, NULL)
CREATE INDEX ON moments (wall)
CREATE INDEX ON moments (instant DESC)
CREATE INDEX ON moments (day, id)
PREPARE walls (timestamptz) AS SELECT (SELECT sum(id) FROM moments WHERE wall > $1), (SELECT sum(id) FROM moments WHERE $1 >= wall), (SELECT sum(id) FROM moments WHERE wall = $1), (SELECT sum(id) FROM moments WHERE day >= $1), (SELECT sum(id) FROM moments WHERE day < $1), (SELECT sum(id) FROM moments WHERE day = $1)
PREPARE instants (timestamp, date) AS SELECT (SELECT sum(id) FROM moments WHERE instant > $1), (SELECT sum(id) FROM moments WHERE instant <= $1), (SELECT sum(id) FROM moments WHERE instant < $2), (SELECT sum(id) FROM moments WHERE wall = $2), (SELECT sum(id) FROM moments WHERE day > $1), (SELECT sum(id) FROM moments WHERE day <= $1)
SET TIME ZONE 'Europe/Berlin'
EXECUTE walls ('2024-03-31 01:10+00')
EXECUTE walls ('2024-03-31 01:40+00')
EXECUTE walls ('2024-10-27 00:30+00')
EXECUTE walls ('2024-10-27 01:40+00')
EXECUTE walls ('2024-10-26 22:00+00')
EXECUTE walls ('infinity')
EXECUTE walls (NULL)
EXECUTE instants ('2024-03-31 02:30', '2024-03-30')
EXECUTE instants ('2024-10-27 00:00', '-infinity')
SET TIME ZONE 'Pacific/Apia'
EXECUTE walls ('2011-12-30 10:00+00')
EXECUTE walls ('2011-12-30 20:00+00')
EXECUTE instants ('2011-12-30 12:00', '2011-12-30')
DELETE FROM moments WHERE wall < timestamptz '2011-12-30 11:00+00' RETURNING id
-- A leader writes JSON with the session's zone.
SELECT m.id, j.all FROM moments m LEFT JOIN LATERAL (SELECT jsonb_agg(o.instant ORDER BY o.id) AS all FROM moments o WHERE o.day = m.day AND o.id < 20) j ON true ORDER BY m.id LIMIT 4 -- ordered
SELECT json_agg(json_build_object('at', instant) ORDER BY id)::text FROM moments WHERE id IN (3, 4)
RESET TIME ZONE
DEALLOCATE walls
DEALLOCATE instants
-- EXISTS whose own conditions choose few rows.
CREATE TABLE posts (id bigint PRIMARY KEY, author int, state text)
CREATE TABLE labels (post int, tag int)
INSERT INTO posts SELECT i, nullif(i % 500, 3), CASE WHEN i % 100 = 7 THEN 'new' ELSE 'done' END FROM generate_series(1, 2000) i
INSERT INTO labels SELECT nullif(i * 7 % 2100, 21), i % 200 FROM generate_series(1, 4000) i
CREATE INDEX ON labels (tag)
CREATE INDEX ON posts (id) WHERE state = 'new'
CREATE INDEX ON posts (state)
CREATE INDEX ON posts ((author * 2))
ANALYZE posts, labels
SELECT id FROM posts p WHERE EXISTS (SELECT 1 FROM labels l WHERE l.post = p.id AND l.tag = 3 LIMIT 1)
SELECT id FROM posts p WHERE EXISTS (SELECT FROM labels l WHERE p.author = l.post AND l.tag IN (3, 9)) AND state = 'done'
SELECT count(*) FROM posts p WHERE EXISTS (SELECT FROM labels l WHERE l.post = p.id + p.author AND l.tag = 3)
SELECT count(*) FROM posts p WHERE NOT EXISTS (SELECT FROM labels l WHERE l.post = p.author AND l.tag = 3 LIMIT 1)
SELECT count(*) FROM posts p WHERE EXISTS (SELECT FROM labels l WHERE l.post = p.id AND l.tag = 3 LIMIT 0)
SELECT count(*) FROM posts p WHERE EXISTS (SELECT FROM labels l WHERE l.post = p.id AND l.tag = 3 AND p.author > 200)
SELECT id FROM posts p WHERE EXISTS (SELECT FROM labels l WHERE l.post = p.id AND l.tag = 3) ORDER BY id LIMIT 3 FOR UPDATE -- ordered
SELECT id FROM posts WHERE state = 'new' ORDER BY id LIMIT 2 -- ordered
SELECT id FROM posts WHERE author * 2 = 14
PREPARE optional (bigint, text) AS SELECT count(*) FROM posts WHERE ($1 IS NULL OR id = $1) AND ($2 IS NULL OR state = $2)
EXECUTE optional (7, NULL)
EXECUTE optional (NULL, 'new')
EXECUTE optional (NULL, NULL)
EXECUTE optional (8, 'new')
DEALLOCATE optional
-- The first distinct rows of an order.
CREATE INDEX ON labels (post)
SELECT DISTINCT p.id FROM posts p LEFT JOIN labels l ON l.post = p.id ORDER BY p.id LIMIT 9 OFFSET 2 -- ordered
SELECT DISTINCT p.* FROM posts p JOIN labels l ON l.post = p.id WHERE l.tag < 150 ORDER BY p.id DESC LIMIT 9 -- ordered
SELECT DISTINCT p.id, l.tag FROM posts p JOIN labels l ON l.post = p.id WHERE p.id < 15 ORDER BY p.id LIMIT 90
SELECT DISTINCT state FROM posts ORDER BY state LIMIT 5 -- ordered
SELECT DISTINCT tag FROM labels ORDER BY tag DESC LIMIT 3 -- ordered
SELECT count(*) FROM posts p JOIN labels l ON l.post = p.id WHERE p.id = ANY (ARRAY(SELECT generate_series(1, 9000, 3)))
-- An index has only the first column of an order.
CREATE INDEX ON posts (author)
SELECT id FROM posts ORDER BY author, id DESC LIMIT 6 -- ordered
SELECT id, state FROM posts ORDER BY author DESC, state, id LIMIT 5 OFFSET 2 -- ordered
SELECT id FROM posts WHERE author > 100 AND state = 'done' ORDER BY author, -id LIMIT 3 OFFSET 3 -- ordered
SELECT id FROM posts ORDER BY author, id DESC LIMIT 0
SELECT id FROM posts ORDER BY author, id DESC LIMIT NULL OFFSET 1995 -- ordered
SELECT id FROM posts ORDER BY author, id DESC LIMIT 2 FOR UPDATE -- ordered
SELECT id, lpad(state, 5) FROM posts ORDER BY author, id DESC LIMIT 5 OFFSET 1 -- ordered
SELECT * FROM (SELECT id FROM posts ORDER BY author, id DESC LIMIT 6) s WHERE id > 600
