# The example of the manual's page on types.
CREATE EXTENSION citext;
CREATE TYPE address AS (street text, city text COLLATE "de-x-icu");
CREATE TABLE customers (mail citext PRIMARY KEY, home address);
INSERT INTO customers VALUES ('Ann@example.org', ROW('Ring 1', 'Überlingen'));
UPDATE customers SET home.street = 'Ring 2' WHERE mail = 'ann@EXAMPLE.org';
SELECT (home).* FROM customers ORDER BY (home).city;
----

# What PostgreSQL can do with composite types, and Apus refuses.
CREATE INDEX ON customers (home);
----

CREATE INDEX ON customers (((home).city)); ALTER TYPE address ADD ATTRIBUTE zip text;
----

CREATE TABLE copies (customer customers); ALTER TABLE customers ADD phone text;
----

# A key is not made by other rules than those that its column recorded.
CREATE COLLATION old (provider = icu, locale = 'de', version = '1.0');
CREATE TABLE words (word text COLLATE old PRIMARY KEY);
SELECT collversion = pg_collation_actual_version(oid) AS is_current FROM pg_collation WHERE collname = 'old';
----

INSERT INTO words VALUES ('a');
----

SET client_min_messages = warning; ALTER COLLATION old REFRESH VERSION;
ALTER TABLE words ALTER word TYPE text COLLATE old;
INSERT INTO words VALUES ('ä'), ('z'); SELECT word FROM words WHERE word < 'b';
----

# An extension is known under its schema.
CREATE SCHEMA extensions; CREATE EXTENSION pgcrypto WITH SCHEMA extensions; CREATE EXTENSION hstore SCHEMA extensions;
----

SELECT crypt('a', 'ab');
----

SELECT extensions.crypt('a', 'ab') AS des, extensions.crypt('a', '$1$abc') AS md5, extensions.crypt('a', '$2a$06$......................') AS bf;
----

SELECT bool_and(extensions.crypt('x', h) = h AND extensions.crypt('y', h) <> h) AS checks
FROM (SELECT extensions.crypt('x', extensions.gen_salt(a)) AS h FROM unnest('{bf,md5,des,xdes}'::text[]) a OFFSET 0) s;
----

SELECT extensions.crypt('a', '$2a$31$......................');
----

CREATE TABLE things (h extensions.hstore CHECK (h OPERATOR(extensions.?) 'a' AND extensions.defined(h, 'a')));
SET search_path = '';
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.things'::regclass;
----

SET search_path = extensions;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.things'::regclass;
----

DROP SCHEMA extensions;
----
