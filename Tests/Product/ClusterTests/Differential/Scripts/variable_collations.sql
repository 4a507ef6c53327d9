-- A variable has the collation of its COLLATE, its column, its domain or its call.
CREATE DOMAIN heading AS text COLLATE "en-x-icu"
CREATE DOMAIN code AS text COLLATE "C"
CREATE TABLE words (id int PRIMARY KEY, english text COLLATE "en-x-icu", bytes text COLLATE "C", plain text)
INSERT INTO words VALUES (1, 'a', 'a', 'a'), (2, 'B', 'B', 'B'), (3, 'c', 'c', 'c')
CREATE FUNCTION declared() RETURNS text LANGUAGE plpgsql AS $$ DECLARE a heading COLLATE "C" := 'a'; b heading := 'a'; c text COLLATE "en-x-icu" := 'a'; d text := 'a'; e heading COLLATE "default" := 'a'; f c%TYPE := 'a'; g words.english%TYPE := 'a'; h text[] COLLATE pg_catalog."en-x-icu" := '{a}'; BEGIN RETURN concat(a < 'B', b < 'B', c < 'B', d < 'B', e < 'B', f < 'B', g < 'B', h[1] < 'B', (SELECT count(*) FROM words WHERE plain < c)); END $$
SELECT declared(), declared()
CREATE FUNCTION letters() RETURNS text LANGUAGE plpgsql AS $$ DECLARE a text COLLATE "C" := 'é'; b code := 'é'; c words.bytes%TYPE := 'é'; BEGIN RETURN concat(upper(a), upper(b), upper(c), COLLATION FOR (a)); END $$
SELECT letters()
CREATE FUNCTION assigned() RETURNS boolean LANGUAGE plpgsql AS $$ DECLARE a text COLLATE "C"; BEGIN SELECT english INTO a FROM words WHERE id = 1; RETURN a < 'B'; END $$
SELECT assigned()
CREATE FUNCTION counted() RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int COLLATE "C"; BEGIN RETURN n; END $$ -- fails
CREATE FUNCTION missing() RETURNS text LANGUAGE plpgsql AS $$ DECLARE a text COLLATE nowhere; BEGIN RETURN a; END $$ -- fails
-- The fields of a row have the collations of their columns.
CREATE FUNCTION fields() RETURNS text LANGUAGE plpgsql AS $$ DECLARE w words%ROWTYPE := (1, 'é', 'é', 'é'); BEGIN RETURN concat(w.english < 'F', upper(w.bytes), upper(w.plain)); END $$
SELECT fields()
CREATE TABLE shouted (id int PRIMARY KEY, bytes text COLLATE "C", loud text)
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.loud := upper(NEW.bytes); RETURN NEW; END $$
CREATE TRIGGER shout BEFORE INSERT OR UPDATE ON shouted FOR EACH ROW EXECUTE FUNCTION shout()
INSERT INTO shouted VALUES (1, 'aé') RETURNING loud
UPDATE shouted SET bytes = 'bé' RETURNING loud
-- A stored expression computes the function without a session.
CREATE FUNCTION early(given text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$ DECLARE a heading COLLATE "C" := given; BEGIN RETURN a < 'B'; END $$
CREATE TABLE marked (word text, is_early boolean GENERATED ALWAYS AS (early(word)) STORED)
INSERT INTO marked VALUES ('a'), ('A') RETURNING *
-- The arguments give their collation to parameters, variables and the result.
CREATE FUNCTION below(a text, b text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE c text := a; d text COLLATE "C" := a; BEGIN RETURN concat(a < b, c < 'B', d < 'B'); END $$
SELECT id, below(english, 'B'), below(plain, 'B'), below(english COLLATE "C", 'B'), below('a', 'B' COLLATE "en-x-icu") FROM words
SELECT below('a' COLLATE "C", 'B' COLLATE "en-x-icu") -- fails
CREATE FUNCTION inlined(a text, b text) RETURNS boolean LANGUAGE sql AS 'SELECT a < b'
CREATE FUNCTION queried(a text) RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM words WHERE plain < a'
SELECT id, inlined(english, 'B'), inlined('B', english), inlined(plain, 'B'), queried(english), queried(plain) FROM words
CREATE FUNCTION same(a text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN a; END $$
SELECT id FROM words ORDER BY same(english) -- ordered
SELECT id FROM words ORDER BY same(plain) -- ordered
CREATE FUNCTION lowered(a text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(a)'
CREATE UNIQUE INDEX ON words (lowered(english))
INSERT INTO words VALUES (4, 'A') ON CONFLICT (lowered(english)) DO NOTHING RETURNING id
SELECT id FROM words WHERE lowered(english) = 'b'
CREATE FUNCTION before(a anyelement, b anyelement) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RETURN a < b; END $$
SELECT before(english, 'B'), before(plain, 'B') FROM words WHERE id = 1
