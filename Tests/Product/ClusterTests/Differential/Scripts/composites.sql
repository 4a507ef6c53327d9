CREATE TYPE mood AS ENUM ('sad', 'fine')
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
CREATE TYPE point2 AS (x int, y numeric(4,1))
CREATE TYPE place AS (name varchar(8), at point2, tags text[], m mood, n positive)
CREATE TYPE point2 AS (a int) -- fails
CREATE TYPE twice AS (a int, a int) -- fails
CREATE TYPE pseudo AS (a record) -- fails
SELECT '(1,2.25)'::point2, ROW(1, '3')::point2, (ROW(1, 2)::point2).y, ' (,) '::point2, NULL::point2
SELECT '("a ""b""\\","(1,2)","{x,""y z""}",fine,3)'::place
SELECT '(1)'::point2 -- fails
SELECT '(1,2,3)'::point2 -- fails
SELECT '(1,2) x'::point2 -- fails
SELECT '(x,2)'::point2 -- fails
SELECT '(a,,,,0)'::place -- fails
SELECT ROW('a', NULL, NULL, NULL, 0)::place -- fails
SELECT ROW(1)::point2 -- fails
SELECT ('(1,2)'::point2).z -- fails
SELECT * FROM point2 -- fails
CREATE TABLE places (id int PRIMARY KEY, p place, route point2[], home point2 DEFAULT ROW(0, 0))
INSERT INTO places VALUES (1, ROW('a', ROW(1, 2), '{t}', 'sad', 1), ARRAY[ROW(1, 1), ROW(2, 2)]::point2[])
INSERT INTO places VALUES (2, '(b,"(3,4)",{},fine,2)', '{"(5,5)",NULL}', '(9,9)'), (3, NULL, NULL, NULL)
INSERT INTO places (id, p.name, p.at.x, home.y) VALUES (4, 'd', 7, 1.26)
INSERT INTO places (id, home) SELECT 5, ROW(g, g)::point2 FROM generate_series(8, 8) g
INSERT INTO places (id, route) SELECT 6, array_agg(ROW(g, g))::text::point2[] FROM generate_series(1, 2) g
INSERT INTO places (id, p) VALUES (7, ROW('far too long', NULL, NULL, NULL, NULL)) -- fails
INSERT INTO places (id, home) VALUES (7, ROW(true, 1)) -- fails
INSERT INTO places (id, home) VALUES (7, 5) -- fails
SELECT * FROM places
SELECT id, (p).name, ((p).at).x, (p).tags[1], (route[2]).y, (home).* FROM places
SELECT id, p::text, to_jsonb(p), to_json(route) FROM places WHERE p::text LIKE '%sad%' OR to_jsonb(p) ->> 'm' = 'fine'
SELECT id, p IS NULL, p IS NOT NULL, home IS NULL, home IS DISTINCT FROM NULL FROM places
SELECT id FROM places WHERE home = ROW(0, 0)::point2 OR home > '(8,9)'::point2
SELECT home, count(*) FROM places GROUP BY home ORDER BY home -- ordered
SELECT id, r.* FROM places, unnest(route) r
SELECT pg_typeof(p), pg_typeof(route), pg_typeof((p).at), pg_typeof(places) FROM places WHERE id = 1
SELECT coalesce(home, '(-1,-1)') FROM places
SELECT home FROM places UNION SELECT '(0,0)'
UPDATE places SET p.name = 'z', p.at.y = ((p).at).y + 1, p.tags[2] = 'u', route[1].x = 10 WHERE id = 1 RETURNING *
UPDATE places SET home.x = 1 WHERE id = 3 RETURNING home
UPDATE places SET home.z = 1 -- fails
UPDATE places SET id.x = 1 -- fails
UPDATE places SET p.n = 0 -- fails
CREATE INDEX ON places (((home).x))
SELECT id FROM places WHERE (home).x = 9
CREATE FUNCTION moved(p point2, dx int) RETURNS point2 LANGUAGE sql AS 'SELECT (p).x + dx, (p).y'
CREATE FUNCTION homes() RETURNS SETOF point2 LANGUAGE sql AS 'SELECT home FROM places'
SELECT moved(home, 1), moved('(1,1)', 2), (moved(ROW(1, 1), 3)).x FROM places
SELECT * FROM homes()
SELECT json_populate_record(NULL::place, '{"name": "j", "at": {"x": 1}, "tags": ["a"], "m": "sad", "other": 1}')
SELECT * FROM jsonb_populate_record('(1,2)'::point2, '{"y": 5}')
SELECT * FROM json_populate_recordset(NULL::point2, '[{"x": 1}, {"y": 2}]')
SELECT (jsonb_populate_record(t, '{"home": {"x": 4}}')).home FROM places t WHERE id = 2
SELECT * FROM json_to_record('{"a": {"x": 1, "y": 2}}') AS t (a point2)
CREATE VIEW homely AS SELECT id, home, (home).x, ROW(id, 1)::point2 AS made FROM places
SELECT * FROM homely
CREATE TABLE copied AS SELECT home, t FROM places t WHERE id < 3
SELECT (t).id, ((t).p).m, home FROM copied
DROP TABLE copied
PREPARE by_home(point2) AS SELECT id FROM places WHERE home = $1
EXECUTE by_home('(9,9)')
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'place'::regclass
SELECT typname, typtype, typcategory, typrelid::regclass, typelem::regtype FROM pg_type WHERE oid IN ('place'::regtype, 'place[]'::regtype)
SELECT relkind, reltype::regtype FROM pg_class WHERE oid = 'place'::regclass
SELECT column_name, data_type, udt_name FROM information_schema.columns WHERE table_name = 'places' AND table_schema = current_schema
COMMENT ON TYPE place IS 'somewhere'
SELECT obj_description('place'::regtype, 'pg_type')
DROP TYPE point2 -- fails
ALTER TYPE point2 ALTER ATTRIBUTE x TYPE bigint -- fails
ALTER TYPE point2 ADD VALUE 'a' -- fails
CREATE TYPE pair AS (a int, b text)
ALTER TYPE pair ADD ATTRIBUTE self pair -- fails
ALTER TYPE pair ALTER ATTRIBUTE a TYPE bigint
CREATE TABLE pairs (id int, p pair)
INSERT INTO pairs VALUES (1, (1, 'one')), (2, NULL)
ALTER TYPE pair ADD ATTRIBUTE c date, DROP ATTRIBUTE a
ALTER TYPE pair RENAME ATTRIBUTE b TO word
ALTER TYPE pair RENAME TO couple
UPDATE pairs SET p.c = '2020-01-01' WHERE id = 1
SELECT id, p, to_json(p), pg_typeof(p) FROM pairs
CREATE DOMAIN worded AS couple CHECK ((VALUE).word <> '')
SELECT (ROW('a', NULL)::worded).word
SELECT '("",)'::worded -- fails
DROP TYPE couple CASCADE
SELECT * FROM pairs
CREATE DOMAIN three_letters AS varchar(3)
SELECT * FROM json_to_record('{"x": "abc"}') AS given(x three_letters)
SELECT * FROM json_to_record('{"x": "abcd"}') AS given(x three_letters) -- fails
SELECT * FROM jsonb_to_recordset('[{"x": ["abcd"]}]') AS given(x three_letters[]) -- fails
CREATE FUNCTION repeat_letters(given three_letters) RETURNS text LANGUAGE sql RETURN given
SELECT repeat_letters('abc')
SELECT repeat_letters('abcd'::text) -- fails
CREATE FUNCTION to_letters(given text) RETURNS three_letters LANGUAGE plpgsql AS 'BEGIN RETURN given; END'
SELECT to_letters('abc')
SELECT to_letters('abcd') -- fails
PREPARE as_letters AS SELECT $1::three_letters
EXECUTE as_letters('abcd') -- fails
PREPARE given_letters (three_letters) AS SELECT $1::text
EXECUTE given_letters('abc')
EXECUTE given_letters('abcd') -- fails
