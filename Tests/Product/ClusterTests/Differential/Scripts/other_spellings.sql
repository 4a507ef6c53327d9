-- ON CONFLICT finds indexes that are written as a dump has them.
CREATE TABLE jobs (a int, b int, c int, d int, e int, state bigint, kind varchar(9), price numeric, mail varchar(20))
CREATE UNIQUE INDEX ON jobs (a) WHERE (state = ANY (ARRAY[(1)::bigint, (2)::bigint]))
CREATE UNIQUE INDEX ON jobs (b) WHERE (state <> ALL (ARRAY[(3)::bigint, (4)::bigint]))
CREATE UNIQUE INDEX ON jobs (c) WHERE ((kind)::text <> ALL ((ARRAY['x'::character varying, 'y'::character varying])::text[]))
CREATE UNIQUE INDEX ON jobs (d) WHERE (price > (0)::numeric)
CREATE UNIQUE INDEX ON jobs (e) WHERE ((state < 3) OR (state > 5))
CREATE UNIQUE INDEX ON jobs (lower((mail)::text))
INSERT INTO jobs VALUES (1, 1, 1, 1, 1, 1, 'a', 1, 'Ann'), (1, 1, 1, 1, 1, 3, 'x', 0, 'Bob')
INSERT INTO jobs (a, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (a) WHERE state IN (1, 2) DO NOTHING
INSERT INTO jobs (a, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (a) WHERE state IN (1, 3) DO NOTHING -- fails
SELECT mail FROM jobs WHERE a = 1 AND state IN (1, 2)
INSERT INTO jobs (b, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (b) WHERE state NOT IN (3, 4) DO NOTHING
INSERT INTO jobs (b, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (b) WHERE state NOT IN (3, 5) DO NOTHING -- fails
SELECT mail FROM jobs WHERE b = 1 AND state NOT IN (3, 4)
INSERT INTO jobs (c, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (c) WHERE kind NOT IN ('x', 'y') DO NOTHING
INSERT INTO jobs (c, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (c) WHERE kind IN ('x', 'y') DO NOTHING -- fails
SELECT mail FROM jobs WHERE c = 1 AND kind NOT IN ('x', 'y')
INSERT INTO jobs (d, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (d) WHERE price > 0 DO NOTHING
INSERT INTO jobs (d, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (d) WHERE price >= 0 DO NOTHING -- fails
SELECT mail FROM jobs WHERE d = 1 AND price > 0
INSERT INTO jobs (e, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (e) WHERE state NOT BETWEEN 3 AND 5 DO NOTHING
INSERT INTO jobs (e, state, kind, price) VALUES (1, 1, 'a', 1) ON CONFLICT (e) WHERE state NOT BETWEEN 3 AND 4 DO NOTHING -- fails
SELECT mail FROM jobs WHERE e = 1 AND state NOT BETWEEN 3 AND 5
INSERT INTO jobs (mail) VALUES ('ANN') ON CONFLICT (lower(mail)) DO UPDATE SET price = 2 RETURNING mail
INSERT INTO jobs (mail) VALUES ('ANN') ON CONFLICT (lower(mail::varchar(2))) DO NOTHING -- fails
SELECT lower(mail) FROM jobs GROUP BY lower((mail)::text)
CREATE TABLE tags (id int PRIMARY KEY, a int, b int, n int, tag varchar(9))
CREATE UNIQUE INDEX ON tags (a) WHERE (((n < 5) OR (n > 3)) AND ((n < 3) OR (n > 5)))
CREATE UNIQUE INDEX ON tags (b) WHERE (((tag COLLATE "C"))::text > 'a'::text)
INSERT INTO tags VALUES (1, 1, 1, 1, 'b'), (2, 1, 1, 4, 'a')
INSERT INTO tags VALUES (3, 1, 3, 1, 'b') ON CONFLICT (a) WHERE n NOT BETWEEN SYMMETRIC 5 AND 3 DO NOTHING
INSERT INTO tags VALUES (3, 1, 3, 1, 'b') ON CONFLICT (a) WHERE n NOT BETWEEN SYMMETRIC 4 AND 3 DO NOTHING -- fails
INSERT INTO tags VALUES (3, 3, 1, 1, 'b') ON CONFLICT (b) WHERE tag COLLATE "C" > 'a' DO NOTHING
-- Only the declaration of a function makes a value of the session constant.
CREATE FUNCTION labeled(bigint) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT current_database()::text || $1::text'
CREATE UNIQUE INDEX ON tags (labeled(n))
CREATE INDEX ON tags ((current_database()::text || tag)) -- fails
ALTER TABLE tags ALTER n TYPE bigint
SELECT id FROM tags WHERE labeled(n) = labeled(4)
INSERT INTO tags (id, n) VALUES (3, 4) ON CONFLICT (labeled(n)) DO NOTHING
-- These uses of system columns need no pages and no ids of transactions.
SELECT id FROM tags ORDER BY id, xmin::text
SELECT id FROM tags ORDER BY id, xmin::text::bigint
SELECT max(xmin::text::bigint) IS NOT NULL FROM pg_namespace
SELECT id FROM tags WHERE ctid::text ~ '(.*)' AND ctid::text ~ ANY ('{(.+)}')
-- An aggregate of a function's argument belongs to the query that calls it.
CREATE FUNCTION later(uuid, uuid) RETURNS uuid IMMUTABLE LANGUAGE sql AS 'SELECT greatest($1, $2)'
CREATE AGGREGATE max(uuid) (SFUNC = later, STYPE = uuid)
CREATE FUNCTION itself(int) RETURNS int LANGUAGE sql AS 'SELECT max($1)'
CREATE FUNCTION for_all(each_tag int) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT sum(each_tag) FROM tags'
SELECT itself(7), itself(id), for_all(id) FROM tags
-- A built-in function is no procedure, and no materialized view is temporary.
CALL abs(1) -- fails
CALL pg_catalog.now() -- fails
CALL abs(1, 2) -- fails
CREATE MATERIALIZED VIEW pg_temp.brief AS SELECT 1 -- fails
-- Namesakes behind pg_catalog, and before it.
CREATE TEXT SEARCH CONFIGURATION english (COPY = simple)
CREATE FUNCTION json_to_record(json) RETURNS record LANGUAGE sql AS 'SELECT 7'
CREATE VIEW built_in AS SELECT a, to_tsvector('english', 'cats') AS words FROM json_to_record('{"a": 1}') AS r (a int)
SET search_path = feature_other_spellings, pg_catalog
CREATE VIEW own AS SELECT a, to_tsvector('english', 'cats') AS words FROM json_to_record('{"a": 1}') AS r (a int)
SELECT to_tsvector('english', 'cats'), to_tsvector('pg_catalog.english', 'cats'), 'pg_catalog.english'::regconfig
SELECT to_tsvector('english'::regconfig, 'dogs')
SELECT to_tsvector(c, 'dogs') FROM unnest('{pg_catalog.english,feature_other_spellings.english}'::regconfig[]) c
CREATE TYPE setup AS (config regconfig)
SELECT to_tsvector(('(pg_catalog.english)'::setup).config, 'dogs'), to_tsvector(('(feature_other_spellings.english)'::setup).config, 'dogs')
SELECT to_tsvector(config, 'dogs') FROM json_populate_record(NULL::setup, '{"config": "pg_catalog.english"}')
SELECT * FROM built_in, own
SET search_path = feature_other_spellings
SELECT * FROM built_in, own
DROP VIEW built_in, own
DROP TEXT SEARCH CONFIGURATION feature_other_spellings.english
