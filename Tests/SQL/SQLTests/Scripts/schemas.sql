# Schemas, the search path, and names with and without a schema.
CREATE SCHEMA shop
----
CREATE SCHEMA

CREATE SCHEMA shop
----
ERROR: 42P06: schema "shop" already exists

CREATE SCHEMA IF NOT EXISTS shop
----
NOTICE: 42P06: schema "shop" already exists, skipping
CREATE SCHEMA

CREATE SCHEMA pg_shop
----
ERROR: 42939: unacceptable schema name "pg_shop"
DETAIL: The prefix "pg_" is reserved for system schemas.

CREATE TABLE shop.t (a int PRIMARY KEY, b text)
----
CREATE TABLE

CREATE TABLE t (a int PRIMARY KEY, c text)
----
CREATE TABLE

INSERT INTO shop.t VALUES (1, 'in shop')
----
INSERT 0 1

INSERT INTO t VALUES (1, 'in public')
----
INSERT 0 1

SELECT * FROM t
----
a:integer|c:text
1|in public
SELECT 1

SET search_path = shop, public
----
SET

SELECT * FROM t
----
a:integer|b:text
1|in shop
SELECT 1

SELECT current_schema()
----
current_schema:name
shop
SELECT 1

SELECT shop.t.b, public.t.c FROM shop.t, public.t
----
b:text|c:text
in shop|in public
SELECT 1

SET search_path = public
----
SET

CREATE TABLE nowhere.t (a int)
----
ERROR: 3F000: schema "nowhere" does not exist
POSITION: 14

SELECT * FROM nowhere.t
----
ERROR: 42P01: relation "nowhere.t" does not exist
POSITION: 15

DROP SCHEMA shop
----
ERROR: 2BP01: cannot drop schema shop because other objects depend on it
DETAIL: table shop.t depends on schema shop
HINT: Use DROP ... CASCADE to drop the dependent objects too.

ALTER SCHEMA shop RENAME TO store
----
ALTER SCHEMA

SELECT b FROM store.t
----
b:text
in shop
SELECT 1

SELECT b FROM shop.t
----
ERROR: 42P01: relation "shop.t" does not exist
POSITION: 15

ALTER TABLE t SET SCHEMA store
----
ERROR: 42P07: relation "t" already exists in schema "store"

ALTER TABLE store.t RENAME TO u
----
ALTER TABLE

ALTER TABLE t SET SCHEMA store
----
ALTER TABLE

SELECT a FROM store.t
----
a:integer
1
SELECT 1

DROP SCHEMA store CASCADE
----
NOTICE: 00000: drop cascades to 2 other objects
DETAIL: drop cascades to table store.u
drop cascades to table store.t
DROP SCHEMA

SELECT a FROM store.t
----
ERROR: 42P01: relation "store.t" does not exist
POSITION: 15

DROP SCHEMA IF EXISTS store
----
NOTICE: 00000: schema "store" does not exist, skipping
DROP SCHEMA

DROP SCHEMA store
----
ERROR: 3F000: schema "store" does not exist

# The schema that is there from the start can go, and come back.
DROP SCHEMA public CASCADE
----
DROP SCHEMA

CREATE TABLE t (a int)
----
ERROR: 3F000: no schema has been selected to create in
POSITION: 14

CREATE SCHEMA public
----
CREATE SCHEMA

CREATE TABLE t (a int)
----
CREATE TABLE

DROP TABLE t
----
DROP TABLE

