-- Functions in indexes and generated columns whose bodies are queries over their arguments.
CREATE FUNCTION lowered(text[]) RETURNS text[] IMMUTABLE LANGUAGE sql AS $$ SELECT array_agg(lower(x)) FROM unnest($1) x $$
CREATE FUNCTION initials(text[]) RETURNS text IMMUTABLE LANGUAGE sql AS $$ SELECT string_agg(left(x, 1), '' ORDER BY ordinality DESC) FROM unnest($1) WITH ORDINALITY x $$
CREATE FUNCTION texts(jsonb) RETURNS text[] IMMUTABLE STRICT LANGUAGE sql AS $$ SELECT ARRAY(SELECT DISTINCT jsonb_array_elements_text($1) ORDER BY 1 DESC) $$
CREATE FUNCTION best(a text[], least_length int) RETURNS text IMMUTABLE LANGUAGE sql AS $$ SELECT concat(x, '*', count(*)) FROM unnest(a) x WHERE length(x) >= least_length GROUP BY x HAVING count(*) > 0 ORDER BY count(*) DESC, x LIMIT 3 $$
CREATE FUNCTION repeats(a text[]) RETURNS boolean IMMUTABLE LANGUAGE sql AS $$ SELECT EXISTS (SELECT FROM (SELECT x, (SELECT count(*) FROM unnest(a) y WHERE y = x) n FROM unnest(a) x) s WHERE n > 1) $$
CREATE TABLE t (k int PRIMARY KEY, names text[], tags jsonb, i text GENERATED ALWAYS AS (initials(names)) STORED, x text[] GENERATED ALWAYS AS (texts(tags)) STORED, b text GENERATED ALWAYS AS (best(names, 2)) STORED, r boolean GENERATED ALWAYS AS (repeats(names)) STORED)
INSERT INTO t VALUES (1, '{Ann,BOB,BOB,c,c,c}', '["a", "b", "a"]'), (2, '{}', '[]'), (3, NULL, NULL), (4, '{NULL,Cy}', '[null, 1]')
INSERT INTO t VALUES (5, '{}', '{}') -- fails
CREATE INDEX ON t USING gin (lowered(names))
CREATE UNIQUE INDEX ON t (initials(names))
INSERT INTO t VALUES (5, '{Cleo}', '[]') -- fails
UPDATE t SET names = names || '{bob}' WHERE k = 2
SELECT * FROM t
SELECT k, lowered(names) FROM t WHERE lowered(names) @> '{bob}'
SELECT k FROM t WHERE initials(names) = 'C'
-- Another body holds for new values, and for the index.
CREATE FUNCTION score(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + 1'
CREATE TABLE scores (k int PRIMARY KEY, v int, s int GENERATED ALWAYS AS (score(v)) STORED)
CREATE INDEX scores_v ON scores (score(v)) WHERE score(k) > 0
INSERT INTO scores VALUES (1, 1), (2, 2)
CREATE OR REPLACE FUNCTION score(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 * 10'
REINDEX INDEX scores_v
INSERT INTO scores VALUES (3, 3)
UPDATE scores SET v = 4 WHERE k = 2
SELECT * FROM scores
SELECT k FROM scores WHERE score(v) IN (10, 30) AND score(k) > 0
SELECT indexdef LIKE '%score(v)%' FROM pg_indexes WHERE indexname = 'scores_v' AND schemaname = current_schema
-- Keys of a composite type.
CREATE TYPE triple AS (major int, minor int, note text)
CREATE FUNCTION parsed(text) RETURNS triple IMMUTABLE LANGUAGE sql AS $$ SELECT (split_part($1, '.', 1)::int, split_part($1, '.', 2)::int, nullif(split_part($1, '.', 3), ''))::triple WHERE strpos($1, '-') = 0 $$
CREATE TABLE versions (num text PRIMARY KEY, parts triple GENERATED ALWAYS AS (parsed(num)) STORED UNIQUE)
CREATE INDEX ON versions (parsed(num) DESC NULLS LAST)
INSERT INTO versions VALUES ('1.10'), ('1.2'), ('1.2.a'), ('2.0-beta'), ('3.0-beta'), ('0.9')
INSERT INTO versions VALUES ('01.2') -- fails
INSERT INTO versions VALUES ('01.2') ON CONFLICT (parts) DO NOTHING
SELECT parts FROM versions ORDER BY parts LIMIT 4 -- ordered
SELECT num FROM versions ORDER BY parsed(num) DESC NULLS LAST LIMIT 3 -- ordered
SELECT num FROM versions WHERE parts > '(1,2,a)'::triple
SELECT num FROM versions WHERE parts = '(1,2,)'::triple
-- The final function of an aggregate can be any function.
CREATE FUNCTION middle(int[]) RETURNS int IMMUTABLE LANGUAGE sql AS $$ WITH q AS (SELECT v FROM unnest($1) v ORDER BY v) SELECT v FROM q LIMIT 1 OFFSET (SELECT count(*) / 2 FROM q) $$
CREATE AGGREGATE median(int) (SFUNC = array_append, STYPE = int[], FINALFUNC = middle, INITCOND = '{}')
SELECT n % 2, median(n * n) FROM generate_series(1, 9) n GROUP BY 1 HAVING median(n) > 0
SELECT median(k) FROM t WHERE false
SELECT n, median(n) OVER (ORDER BY n) FROM generate_series(1, 4) n
