-- Operators and casts of users.
CREATE FUNCTION matches(text, text) RETURNS boolean LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $2 ~ $1'
CREATE OPERATOR ~<< (FUNCTION = matches, LEFTARG = text, RIGHTARG = text)
CREATE OPERATOR ~<< (FUNCTION = matches, LEFTARG = text, RIGHTARG = text) -- fails
CREATE OPERATOR ~<< (FUNCTION = matches, LEFTARG = int, RIGHTARG = text) -- fails
CREATE OPERATOR ~<< (LEFTARG = int, RIGHTARG = text) -- fails
CREATE OPERATOR ~<< (FUNCTION = matches, LEFTARG = text) -- fails
CREATE OPERATOR === (PROCEDURE = int4eq, LEFTARG = int, RIGHTARG = int, COMMUTATOR = ===, RESTRICT = eqsel, JOIN = eqjoinsel)
CREATE FUNCTION twice(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 2 * $1; END'
CREATE OPERATOR !! (FUNCTION = twice, RIGHTARG = int)
CREATE FUNCTION repeated(text, int) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT repeat($1, $2)'
CREATE OPERATOR * (FUNCTION = repeated, LEFTARG = text, RIGHTARG = int)
CREATE FUNCTION last_of(anyarray) RETURNS anyelement LANGUAGE sql IMMUTABLE AS 'SELECT $1[cardinality($1)]'
CREATE OPERATOR @> (FUNCTION = last_of, RIGHTARG = anyarray)
SELECT '^a' ~<< 'abc', '^a'::varchar ~<< NULL, 1 === 1, 1::smallint === '2', !! 4, 'ab'::text * 3, '2' * 3, 2 * 3.5, @> ARRAY[1, 2], ARRAY[1] @> ARRAY[1]
SELECT 1 ~<< 2 -- fails
SELECT 'b' ~<< ANY (SELECT 'abc'), 1 OPERATOR(pg_catalog.*) 2
CREATE TYPE pair AS (x int, y int)
CREATE FUNCTION added(pair, pair) RETURNS pair LANGUAGE sql IMMUTABLE AS 'SELECT $1.x + $2.x, $1.y + $2.y'
CREATE OPERATOR + (FUNCTION = added, LEFTARG = pair, RIGHTARG = pair)
SELECT (1, 2)::pair + (3, 4)::pair, (1, 2)::pair + '(5,6)'
CREATE TABLE words (word text CHECK ('^[a-z]' ~<< word), n int, long text GENERATED ALWAYS AS (word * n) STORED)
INSERT INTO words VALUES ('ab', 2), ('c', 1)
INSERT INTO words VALUES ('Z', 2) -- fails
CREATE VIEW doubled AS SELECT long, !! n AS n FROM words WHERE 'b' ~<< word
SELECT * FROM doubled
SELECT pg_get_constraintdef(oid) LIKE '% ~<< word%' FROM pg_constraint WHERE conrelid = 'words'::regclass
SELECT oprname, oprkind, oprleft::regtype, oprright::regtype, oprresult::regtype, oprcode, oprrest, oprcom = oid FROM pg_operator WHERE oprnamespace = current_schema::regnamespace
COMMENT ON OPERATOR !! (NONE, int) IS 'twice'
SELECT obj_description(oid, 'pg_operator') FROM pg_operator WHERE oprnamespace = current_schema::regnamespace
DROP FUNCTION repeated -- fails
DROP OPERATOR !! (NONE, int) -- fails
DROP OPERATOR !! (NONE, int) CASCADE
SELECT * FROM doubled -- fails
DROP OPERATOR !! (NONE, int) -- fails
DROP OPERATOR IF EXISTS !! (NONE, int), === (int, int)
DROP OPERATOR ~<< (text, text) CASCADE
INSERT INTO words VALUES ('Z', 2)
-- Casts belong to the database: these are of types that no other script has.
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE TABLE people (id int, mood mood)
INSERT INTO people VALUES (1, 'glad'::varchar) -- fails
CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT
CREATE CAST (varchar AS mood) WITH INOUT -- fails
CREATE CAST (int AS bigint) WITH INOUT -- fails
CREATE CAST (mood AS mood) WITH INOUT -- fails
INSERT INTO people VALUES (1, 'glad'::varchar)
INSERT INTO people VALUES (1, 'mad'::varchar) -- fails
INSERT INTO people VALUES (1, 'glad'::text) -- fails
CREATE FUNCTION is_glad(mood) RETURNS boolean LANGUAGE sql AS $$SELECT $1 = 'glad'$$
SELECT is_glad('glad'::varchar)
SELECT upper(mood) FROM people -- fails
CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT
SELECT upper(mood), mood LIKE 'g%', mood = 'glad'::text, mood > 'sad' FROM people
CREATE FUNCTION mood_of(int) RETURNS mood LANGUAGE sql IMMUTABLE STRICT AS $$SELECT CASE WHEN $1 > 0 THEN 'glad' ELSE 'sad' END::mood$$
CREATE CAST (bigint AS mood) WITH FUNCTION mood_of(int) -- fails
CREATE CAST (int AS pair) WITH FUNCTION mood_of(int) -- fails
CREATE CAST (int AS mood) WITH FUNCTION mood_of(int) AS ASSIGNMENT
CREATE CAST (mood AS boolean) WITH FUNCTION is_glad
INSERT INTO people VALUES (2, -1), (3, NULL::int)
UPDATE people SET mood = id WHERE id = 3
SELECT is_glad(1) -- fails
SELECT id, mood, mood::boolean, (-id)::mood FROM people
SELECT * FROM people WHERE mood -- fails
CREATE VIEW glad AS SELECT id FROM people WHERE mood::boolean
CREATE TABLE marks (mark int)
INSERT INTO marks VALUES (1), (0)
ALTER TABLE marks ALTER mark TYPE mood
SELECT * FROM marks
SELECT castsource::regtype, casttarget::regtype, castfunc::regproc, castcontext, castmethod FROM pg_cast WHERE 'mood'::regtype IN (castsource, casttarget)
DROP FUNCTION mood_of -- fails
SELECT * FROM glad
DROP FUNCTION is_glad -- fails
DROP FUNCTION is_glad CASCADE
SELECT * FROM glad -- fails
DROP CAST (int AS mood)
DROP CAST (mood AS boolean) -- fails
DROP CAST IF EXISTS (mood AS boolean)
SELECT mood::boolean FROM people -- fails
DROP TYPE mood CASCADE
