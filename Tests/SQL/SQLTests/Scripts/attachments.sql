# What a partition cannot have is refused, where PostgreSQL would keep it. Nothing is dropped in silence.
CREATE TABLE owners (id int PRIMARY KEY);
----
CREATE TABLE

CREATE TABLE trips (id int NOT NULL, zone text NOT NULL, km int) PARTITION BY LIST (zone);
----
CREATE TABLE

CREATE TABLE north (zone text NOT NULL, id serial, km int GENERATED ALWAYS AS (id) STORED); CREATE INDEX ON trips (km);
----
CREATE TABLE
CREATE INDEX

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its generation expression of column "km" is not supported
HINT: A partition cannot have that of its own.

ALTER TABLE north ALTER km DROP EXPRESSION;
----
ALTER TABLE

ALTER TABLE north ADD UNIQUE (id); CREATE TABLE stops (trip int REFERENCES north (id));
----
ALTER TABLE
CREATE TABLE

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching or detaching a table that a foreign key refers to is not supported
POSITION: 36
HINT: Drop the foreign key first, and add it again afterwards.

DROP TABLE stops; CREATE FUNCTION northern() RETURNS SETOF north LANGUAGE sql AS 'TABLE north';
----
DROP TABLE
CREATE FUNCTION

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching or detaching a table that function northern() depends on is not supported
HINT: Drop that first, and create it again afterwards.

DROP FUNCTION northern; ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
DROP FUNCTION
ALTER TABLE

ALTER TABLE north ADD FOREIGN KEY (km) REFERENCES north (id);
----
ERROR: 0A000: a foreign key that refers to a partition of its own table, or to one that is divided again is not supported
HINT: Refer to the partitioned table.

INSERT INTO north VALUES ('n') RETURNING *;
----
zone:text|id:integer|km:integer
n|1|∅
INSERT 0 1

DROP SEQUENCE north_id_seq;
----
ERROR: 2BP01: cannot drop sequence north_id_seq because other objects depend on it
DETAIL: default value for column id of table north depends on sequence north_id_seq
HINT: Use DROP ... CASCADE to drop the dependent objects too.

# Statements go by the indexes of single partitions, also through the table.
EXPLAIN (COSTS OFF) SELECT * FROM north WHERE id = 1;
----
QUERY PLAN:text
Index Scan using north_id_key on north
  Index Cond: (id = 1)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

CREATE TABLE east PARTITION OF trips FOR VALUES IN ('e'); CREATE INDEX ON east (id);
----
CREATE TABLE
CREATE INDEX

EXPLAIN (COSTS OFF) SELECT * FROM trips WHERE id = 1;
----
QUERY PLAN:text
Bitmap Heap Scan on trips
  Storage Filter: (id = 1)
  Runs At: leader of tablet 1000
  ->  BitmapOr
        ->  Bitmap Index Scan on north_id_key
              Index Cond: (id = 1)
              Tablets: 1 of 1
        ->  Bitmap Index Scan on east_id_idx
              Index Cond: (id = 1)
              Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) DELETE FROM east WHERE id = 1;
----
QUERY PLAN:text
Delete on trips
  ->  Index Scan using east_id_idx on east
        Index Cond: (id = 1)
        Tablets: 1 of 1
EXPLAIN

# The dumps of earlier releases have the checks with the partitioned table alone.
ALTER TABLE trips ADD CHECK (km < 100);
----
ALTER TABLE

CREATE TABLE south (id int NOT NULL, zone text NOT NULL, km int);
----
CREATE TABLE

ALTER TABLE trips ATTACH PARTITION south FOR VALUES IN ('s');
----
ERROR: 42804: child table is missing constraint "trips_km_check"

ALTER TABLE ONLY trips ATTACH PARTITION south FOR VALUES IN ('s');
----
ALTER TABLE

INSERT INTO south VALUES (1, 's', 100);
----
ERROR: 23514: new row for relation "south" violates check constraint "trips_km_check"
DETAIL: Failing row contains (1, s, 100).

# The rows of a new key would leave their tablespace.
CREATE TABLESPACE eu WITH (survive = 'zone', regions = 'eu-west-1');
----
CREATE TABLESPACE

CREATE TABLE users (id int, region text, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
----
CREATE TABLE

CREATE TABLE users_eu PARTITION OF users FOR VALUES IN ('eu') TABLESPACE eu;
----
CREATE TABLE

ALTER TABLE users ALTER id TYPE bigint;
----
ERROR: 0A000: another type for the primary key of a table with partitions in other tablespaces is not supported
HINT: Make a new table, and put the rows there.

# A table keeps a copy of a function's body.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
CREATE FUNCTION

CREATE INDEX ON owners (twice(id));
----
CREATE INDEX

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
CREATE FUNCTION

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 3';
----
CREATE FUNCTION

# An INSERT sees the value that its default has taken.
CREATE TABLE numbered (id serial, other int);
----
CREATE TABLE

INSERT INTO numbered DEFAULT VALUES RETURNING currval('numbered_id_seq');
----
currval:bigint
1
INSERT 0 1

