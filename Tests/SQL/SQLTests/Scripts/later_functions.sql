# Functions of PostgreSQL 16 to 18.
CREATE TABLE rings (id uuid PRIMARY KEY DEFAULT uuidv7(), n int, doc json); INSERT INTO rings (n, doc) SELECT n, CASE WHEN n = 7 THEN '{}'::json END FROM generate_series(1, 300) n;
----
CREATE TABLE
INSERT 0 300

SELECT array_agg(n ORDER BY id) = array_agg(n ORDER BY n) AS ordered, min(uuid_extract_version(id)) AS version, any_value(doc) AS doc, any_value(n) FILTER (WHERE n < 0) AS nothing FROM rings;
----
ordered:boolean|version:smallint|doc:json|nothing:integer
t|7|{}|∅
SELECT 1

SELECT any_value(n) OVER () FROM rings WHERE n = 3;
----
any_value:integer
3
SELECT 1

SELECT uuid_extract_timestamp('017f22e2-79b0-7cc3-98c4-dc0c0c07398f') = '2022-02-22 19:22:22Z' AS v7, uuid_extract_timestamp('c232ab00-9414-11ec-b3c8-9f6bdeced846') = '2022-02-22 19:22:22Z' AS v1, uuid_extract_timestamp(uuidv4()) IS NULL AS v4, uuidv7('1 day') > uuidv7() AS shifted;
----
v7:boolean|v1:boolean|v4:boolean|shifted:boolean
t|t|t|t
SELECT 1

SELECT array_agg(DISTINCT a)::text AS a, array_agg(DISTINCT b)::text AS b FROM (SELECT random(-1, 1) a, random(min => 0.98, max => 1) b FROM rings) r;
----
a:text|b:text
{-1,0,1}|{0.98,0.99,1.00}
SELECT 1

SELECT random(2, 1);
----
ERROR: 22023: lower bound must be less than or equal to upper bound

CREATE DOMAIN few AS int CHECK (VALUE < 9);
----
CREATE DOMAIN

SELECT string_agg(pg_input_is_valid(given, type)::text, ' ') AS valid FROM (VALUES ('1', 'int'), ('x', 'int'), ('abc', 'varchar(2)'), ('9', 'few'), ('{8}', 'few[]'), ('{', 'jsonb')) v (given, type);
----
valid:text
true false false false true false
SELECT 1

SELECT pg_input_is_valid('1', 'nothing');
----
ERROR: 42704: type "nothing" does not exist

# A user's function that takes the arguments comes first. Earlier definitions keep their meaning.
CREATE VIEW fresh AS SELECT uuidv7() AS id; CREATE FUNCTION uuidv7(n int DEFAULT 1) RETURNS text LANGUAGE sql AS $$ SELECT 'own' $$; CREATE FUNCTION random(numeric, numeric) RETURNS numeric LANGUAGE sql AS 'SELECT -1.0'; CREATE AGGREGATE any_value(int) (SFUNC = int4pl, STYPE = int);
----
CREATE VIEW
CREATE FUNCTION
CREATE FUNCTION
CREATE AGGREGATE

SELECT uuidv7(), random(1, 2), any_value(n) AS own, any_value(doc) AS doc, uuid_extract_version(pg_catalog.uuidv7()) AS named, (SELECT uuid_extract_version(id) FROM fresh) AS stored FROM rings;
----
uuidv7:text|random:numeric|own:integer|doc:json|named:smallint|stored:smallint
own|-1.0|45150|{}|7|7
SELECT 1

