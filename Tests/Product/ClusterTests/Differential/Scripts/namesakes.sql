-- The functions, operators and types of users compete with the built-in ones of their names.
CREATE TABLE birds (n int, name varchar CHECK (initcap(name) <> 'mine'), shown text DEFAULT initcap('b'::varchar))
INSERT INTO birds VALUES (1, 'swift'), (2, 'swallow')
CREATE VIEW earlier AS SELECT initcap(name), concat(name::text, 'x'::text), n + 0.5 AS more, abs(n), '2020-02-02'::date AS day FROM birds
CREATE VIEW plain AS SELECT initcap(name), abs(n), n * 2 AS twice FROM birds
CREATE VIEW alone AS SELECT 1 + 0.5 AS more
CREATE FUNCTION standard(varchar) RETURNS text RETURN initcap($1)
-- The better match wins.
CREATE FUNCTION concat(text, text) RETURNS text LANGUAGE sql AS $$ SELECT $1 || ' ' || $2 $$
CREATE FUNCTION concat(text, VARIADIC int[]) RETURNS text LANGUAGE sql AS $$ SELECT array_to_string($2, $1) $$
CREATE FUNCTION initcap(varchar) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN 'mine'; END $$
SELECT concat('a'::text, 'b'::text), concat('a', 'b'), concat('-', 7, 8), concat(1, 2.5), pg_catalog.concat('a', 'b')
SELECT initcap(name), initcap(name::text), initcap('a'), pg_catalog.initcap(name) FROM birds
SELECT initcap('a'::varchar)
SELECT initcap('a')
SELECT * FROM initcap('a'::varchar) a, initcap('a'::text) b
SELECT initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(initcap(name))))))))))))))))))))))))) FROM birds
SELECT initcap(name), initcap(min(name)), count(*) FROM birds GROUP BY initcap(name)
SELECT initcap(DISTINCT name) FROM birds -- fails
SELECT initcap(name) OVER () FROM birds -- fails
SELECT initcap(1) -- fails
CREATE FUNCTION factorial(numeric) RETURNS int RETURN 0
SELECT factorial(3) -- fails
SELECT factorial(3::bigint), factorial(3.0)
CREATE FUNCTION unnest(bool[]) RETURNS SETOF text LANGUAGE sql AS $$ VALUES ('one'), ('two') $$
SELECT unnest(ARRAY[true]), unnest(ARRAY[1])
SELECT * FROM unnest(ARRAY[true]) a, unnest(ARRAY[true], ARRAY[1]) b
SELECT * FROM feature_namesakes.generate_series(1, 2) -- fails
CREATE FUNCTION current_setting(int) RETURNS int RETURN $1
CREATE FUNCTION nextval(int) RETURNS int RETURN $1 + 1
CREATE FUNCTION rank(int) RETURNS int RETURN -$1
CREATE FUNCTION make_interval(moons int) RETURNS interval RETURN moons * interval '28 days'
SELECT current_setting(1), current_setting('TimeZone'), nextval(4), rank(2), rank() OVER (), make_interval(moons => 1), make_interval(days => 1), make_interval(1)
CREATE FUNCTION sum(varchar) RETURNS int RETURN length($1)
CREATE AGGREGATE count(int) (SFUNC = int4pl, STYPE = int)
CREATE AGGREGATE length(int) (SFUNC = int4pl, STYPE = int)
SELECT sum(name) FROM birds
SELECT sum(n), sum(sum(name)), count(n), count(name), count(*), length(n), length('abc') FROM birds
SELECT count(n) OVER (ORDER BY n), sum(n) OVER (ORDER BY n) FROM birds
SELECT rank() OVER (ORDER BY sum(n)) FROM birds
SELECT (SELECT sum(n)) FROM birds
CREATE DOMAIN code AS text
CREATE FUNCTION upper(code) RETURNS text RETURN 'of a code'
CREATE FUNCTION kind(code) RETURNS text RETURN 'code'
CREATE FUNCTION kind(text) RETURNS text RETURN 'text'
CREATE FUNCTION to_json(birds) RETURNS json RETURN '"a bird"'::json
SELECT upper('a'::code), upper('a'::text), upper('a'), kind('a'::code), kind('a'::text), kind('a'), kind('a'::varchar)
SELECT to_json(b), to_json(a) FROM birds b, alone a
CREATE FUNCTION json_populate_record(birds, json) RETURNS int RETURN 7
SELECT * FROM json_populate_record(NULL::birds, '{}')
DROP FUNCTION to_json(birds), json_populate_record(birds, json)
CREATE FUNCTION nothing(int, numeric) RETURNS numeric RETURN 0
CREATE FUNCTION near(int, numeric) RETURNS bool RETURN abs($1 - $2) < 1
CREATE OPERATOR + (LEFTARG = int, RIGHTARG = numeric, FUNCTION = nothing)
CREATE OPERATOR = (LEFTARG = int, RIGHTARG = numeric, FUNCTION = near)
SELECT 1 + 0.5, 1 OPERATOR(pg_catalog.+) 0.5, 1 = 1.5, 1 OPERATOR(pg_catalog.=) 1.5, 1 IN (1.5, 7.5), 1 NOT IN (1.5), 1 = ANY (ARRAY[1.5, 7.5])
SELECT (1, 1) OPERATOR(pg_catalog.=) (1.5, 1), (1, 1) OPERATOR(pg_catalog.<) (1, 2), 1 OPERATOR(pg_catalog.=) ANY (ARRAY[1.5]), 1 OPERATOR(pg_catalog.=) ANY (SELECT 1.5)
SELECT n FROM birds ORDER BY n USING OPERATOR(pg_catalog.>) -- ordered
CREATE VIEW later AS SELECT initcap(name), pg_catalog.initcap(name) AS plain, n IN (1.5, 7.5) AS listed, CASE n WHEN 1.5 THEN 1 END AS chosen FROM birds
TABLE later
-- Stored definitions keep their meaning.
SELECT *, standard('a') FROM earlier, alone
-- For the same types the search path decides, and has pg_catalog first unless it says otherwise.
CREATE FUNCTION now() RETURNS timestamptz RETURN timestamptz '2001-06-01 00:00Z'
CREATE FUNCTION abs(int) RETURNS int RETURN -1
CREATE FUNCTION version() RETURNS text RETURN 'mine'
CREATE FUNCTION to_char(timestamptz, text) RETURNS text RETURN 'mine'
CREATE OPERATOR * (LEFTARG = int, RIGHTARG = int, FUNCTION = int4pl)
CREATE OPERATOR >= (LEFTARG = int, RIGHTARG = int, FUNCTION = int4lt)
CREATE DOMAIN date AS text
CREATE TABLE shown (a int DEFAULT abs(1), b int DEFAULT feature_namesakes.abs(1), c feature_namesakes.date)
SELECT now() < '2002-01-01', abs(3), version() = 'mine', 3 * 4, '2020-2-2'::date::text, pg_function_is_visible('feature_namesakes.abs(int)'::regprocedure)
SELECT pg_get_expr(adbin, adrelid), pg_typeof(NULL::feature_namesakes.date)::text FROM pg_attrdef WHERE adrelid = 'shown'::regclass
SET search_path = feature_namesakes, pg_catalog
SELECT now() < '2002-01-01', abs(3), version() = 'mine', 3 * 4, '2020-2-2'::date::text, pg_function_is_visible('feature_namesakes.abs(int)'::regprocedure)
SELECT pg_get_expr(adbin, adrelid), pg_typeof(NULL::feature_namesakes.date)::text FROM pg_attrdef WHERE adrelid = 'shown'::regclass
SELECT CURRENT_TIMESTAMP < '2002-01-01', timeofday() = 'mine', pg_catalog.abs(3), 3 OPERATOR(pg_catalog.*) 4
TABLE earlier
CREATE COLLATION "POSIX" (provider = icu, locale = 'en')
SELECT 'a' < 'B' COLLATE "POSIX", 'a' < 'B' COLLATE pg_catalog."POSIX", pg_typeof(CURRENT_DATE)::text, format_type(1182, -1), pg_type_is_visible(1082)
SELECT pg_get_viewdef('plain')
CREATE VIEW frozen AS SELECT now(), 3 * 4 AS product, 5 BETWEEN 1 AND 9 AS inside, 'x'::date::text AS day
CREATE TABLE parts (n int) PARTITION BY RANGE (n)
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10)
INSERT INTO parts VALUES (5)
SET search_path = feature_namesakes
TABLE frozen
DROP VIEW plain, earlier, later
ALTER TABLE birds ALTER name TYPE varchar(20)
INSERT INTO birds VALUES (3, 'martin') RETURNING *
