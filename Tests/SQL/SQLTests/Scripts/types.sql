# The example of the manual's page on types.
CREATE EXTENSION citext;
CREATE TYPE address AS (street text, city text COLLATE "de-x-icu");
CREATE TABLE customers (mail citext PRIMARY KEY, home address);
INSERT INTO customers VALUES ('Ann@example.org', ROW('Ring 1', 'Überlingen'));
UPDATE customers SET home.street = 'Ring 2' WHERE mail = 'ann@EXAMPLE.org';
SELECT (home).* FROM customers ORDER BY (home).city;
----
CREATE EXTENSION
CREATE TYPE
CREATE TABLE
INSERT 0 1
UPDATE 1
street:text|city:text
Ring 2|Überlingen
SELECT 1

# What PostgreSQL can do with composite types, and Apus refuses.
CREATE INDEX ON customers (home);
----
ERROR: 0A000: this key of a composite type is not supported
POSITION: 17
HINT: Create an index on its fields.

CREATE INDEX ON customers (((home).city)); ALTER TYPE address ADD ATTRIBUTE zip text;
----
CREATE INDEX
ERROR: 0A000: changing the attributes of type "address" while table customers uses it in this way is not supported
HINT: Only columns of the type itself are converted, which no default, check, index or view reads.

CREATE TABLE copies (customer customers); ALTER TABLE customers ADD phone text;
----
CREATE TABLE
ERROR: 0A000: cannot alter table "customers" because table copies uses its row type

# A changed version is seen, and mended.
CREATE COLLATION old (provider = icu, locale = 'de', version = '1.0');
CREATE TABLE words (word text COLLATE old PRIMARY KEY);
SELECT collversion = pg_collation_actual_version(oid) AS is_current FROM pg_collation WHERE collname = 'old';
----
CREATE COLLATION
CREATE TABLE
is_current:boolean
f
SELECT 1

SET client_min_messages = warning; ALTER COLLATION old REFRESH VERSION;
ALTER TABLE words ALTER word TYPE text COLLATE old;
INSERT INTO words VALUES ('ä'), ('z'); SELECT word FROM words WHERE word < 'b';
----
SET
ALTER COLLATION
ALTER TABLE
INSERT 0 2
word:text
ä
SELECT 1

# An extension is known under its schema.
CREATE SCHEMA extensions; CREATE EXTENSION pgcrypto WITH SCHEMA extensions; CREATE EXTENSION hstore SCHEMA extensions;
----
CREATE SCHEMA
CREATE EXTENSION
CREATE EXTENSION

SELECT crypt('a', 'ab');
----
ERROR: 42883: function crypt(unknown, unknown) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

SELECT extensions.crypt('a', 'ab') AS des, extensions.crypt('a', '$1$abc') AS md5, extensions.crypt('a', '$2a$06$......................') AS bf;
----
des:text|md5:text|bf:text
abxxB7HlIeckU|$1$abc$uAXS.Zj1ZDNcW9iX1TVH2/|$2a$06$......................7jYCBxjwtLJUUDcOWfK.czjNbZO.LpW
SELECT 1

SELECT bool_and(extensions.crypt('x', h) = h AND extensions.crypt('y', h) <> h) AS checks
FROM (SELECT extensions.crypt('x', extensions.gen_salt(a)) AS h FROM unnest('{bf,md5,des,xdes}'::text[]) a OFFSET 0) s;
----
checks:boolean
t
SELECT 1

SELECT extensions.crypt('a', '$2a$31$......................');
----
ERROR: 54000: the cost of a Blowfish salt can be 17 at most

CREATE TABLE things (h extensions.hstore CHECK (h OPERATOR(extensions.?) 'a' AND extensions.defined(h, 'a')));
SET search_path = '';
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.things'::regclass;
----
CREATE TABLE
SET
pg_get_constraintdef:text
CHECK (((h OPERATOR(extensions.?) 'a'::text) AND extensions.defined(h, 'a'::text)))
SELECT 1

SET search_path = extensions;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.things'::regclass;
----
SET
pg_get_constraintdef:text
CHECK (((h ? 'a'::text) AND extensions.defined(h, 'a'::text)))
SELECT 1

DROP SCHEMA extensions;
----
ERROR: 2BP01: cannot drop schema extensions because other objects depend on it
DETAIL: extension pgcrypto depends on schema extensions
extension hstore depends on schema extensions
column h of table things depends on extension hstore
constraint things_h_check on table things depends on extension hstore
HINT: Use DROP ... CASCADE to drop the dependent objects too.


SET client_min_messages = error; DO $$ BEGIN RAISE WARNING 'hidden'; END $$;
----
SET
DO

CREATE EXTENSION btree_gist; SELECT 'NaN'::float8 <-> 1 AS apart, 'NaN'::float4 <-> 'NaN' AS same
----
CREATE EXTENSION
apart:double precision|same:real
Infinity|0
SELECT 1

CREATE TABLE zoned (z timestamptz); CREATE INDEX in_utc ON zoned ((z AT TIME ZONE 'UTC')); SELECT pg_get_indexdef('in_utc'::regclass, 1, false) AS key
----
CREATE TABLE
CREATE INDEX
key:text
(z AT TIME ZONE 'UTC'::text)
SELECT 1
