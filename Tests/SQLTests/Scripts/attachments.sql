# What a partition cannot have is refused, where PostgreSQL would keep it. Nothing is dropped in silence.
CREATE TABLE owners (id int PRIMARY KEY);
----
CREATE TABLE

CREATE TABLE trips (id int NOT NULL, zone text NOT NULL, km int) PARTITION BY LIST (zone);
----
CREATE TABLE

CREATE TABLE reordered (zone text NOT NULL, id int NOT NULL, km int);
----
CREATE TABLE

ALTER TABLE trips ATTACH PARTITION reordered FOR VALUES IN ('n');
----
ERROR: 0A000: a partition with another order of columns than its table is not supported
HINT: Use CREATE TABLE … PARTITION OF, and copy the rows with INSERT … SELECT.

CREATE TABLE north (id serial, zone text, km int NOT NULL CHECK (km > 0) REFERENCES owners, PRIMARY KEY (id, zone));
----
CREATE TABLE

CREATE INDEX ON north (km);
----
CREATE INDEX

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its primary key "north_pkey" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

ALTER TABLE trips ADD PRIMARY KEY (id, zone);
----
ALTER TABLE

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its index "north_km_idx" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

CREATE INDEX ON trips (km);
----
CREATE INDEX

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its constraint "north_km_check" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

ALTER TABLE north DROP CONSTRAINT north_km_check;
----
ALTER TABLE

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its constraint "north_km_fkey" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

ALTER TABLE trips ADD FOREIGN KEY (km) REFERENCES owners;
----
ALTER TABLE

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its NOT NULL of column "km" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

ALTER TABLE north ALTER km DROP NOT NULL;
----
ALTER TABLE

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that would lose its sequence "north_id_seq" is not supported
HINT: A partition has only what its table has. Drop it first, or give "trips" the same.

ALTER SEQUENCE north_id_seq OWNED BY NONE;
----
ALTER SEQUENCE

CREATE VIEW far AS SELECT id FROM north;
----
CREATE VIEW

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ERROR: 0A000: attaching a table that view far depends on is not supported
HINT: Drop that first, and create it again afterwards.

DROP VIEW far;
----
DROP VIEW

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
ALTER TABLE

INSERT INTO north (zone) VALUES ('n') RETURNING *;
----
id:integer|zone:text|km:integer
1|n|∅
INSERT 0 1

DROP SEQUENCE north_id_seq;
----
ERROR: 2BP01: cannot drop sequence north_id_seq because other objects depend on it
DETAIL: default value for column id of table north depends on sequence north_id_seq
HINT: Use DROP ... CASCADE to drop the dependent objects too.

DROP INDEX north_km_idx;
----
ERROR: 0A000: an index of the partition "north" is not supported
HINT: Name that of the partitioned table.

CREATE INDEX ON ONLY trips (id);
----
NOTICE: 00000: the index covers all partitions of "trips", in spite of ONLY
CREATE INDEX

CREATE VIEW far AS SELECT id FROM north;
----
CREATE VIEW

ALTER TABLE trips DETACH PARTITION north;
----
ERROR: 0A000: detaching a table that view far depends on is not supported
HINT: Drop that first, and create it again afterwards.

# A dump of Apus has the checks with the partitioned table alone.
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
ERROR: 23514: new row for relation "trips" violates check constraint "trips_km_check"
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
ERROR: 0A000: another type for the primary key of a table with partitions in tablespaces is not supported
HINT: Make a new table, and put the rows there.

# A table keeps a copy of a function's body.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
CREATE FUNCTION

ALTER TABLE owners ADD CHECK (twice(id) > 0);
----
ALTER TABLE

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
CREATE FUNCTION

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 3';
----
ERROR: 0A000: another body for a function that the definition of table owners calls is not supported
HINT: Drop the default, check, index or generated column first, and add it again afterwards.

# An INSERT would see the value that the statement before it has taken.
CREATE TABLE numbered (id serial, other int);
----
CREATE TABLE

INSERT INTO numbered DEFAULT VALUES RETURNING currval('numbered_id_seq');
----
ERROR: 0A000: currval or lastval in an INSERT whose defaults advance the sequence is not supported
HINT: Use RETURNING with the column, or call nextval in the statement.

# The bound has to imply a check that the partitioned table lacks.
CREATE TABLE ranged (a int, b numeric) PARTITION BY RANGE (a); CREATE TABLE narrow (a int CHECK (a >= 0 AND a < 9), b numeric);
CREATE TABLE listed (a int, b numeric) PARTITION BY LIST (b); CREATE TABLE spelt (a int, b numeric CHECK (b::text = '1'));
----
CREATE TABLE
CREATE TABLE
CREATE TABLE
CREATE TABLE

ALTER TABLE ranged ATTACH PARTITION narrow FOR VALUES FROM (0) TO (10);
----
ERROR: 0A000: attaching a table that would lose its constraint "narrow_a_check" is not supported
HINT: A partition has only what its table has. Drop it first, or give "ranged" the same.

ALTER TABLE ranged ATTACH PARTITION narrow FOR VALUES FROM (MINVALUE) TO (9);
----
ERROR: 0A000: attaching a table that would lose its constraint "narrow_a_check" is not supported
HINT: A partition has only what its table has. Drop it first, or give "ranged" the same.

ALTER TABLE listed ATTACH PARTITION spelt FOR VALUES IN (1);
----
ERROR: 0A000: attaching a table that would lose its constraint "spelt_b_check" is not supported
HINT: A partition has only what its table has. Drop it first, or give "listed" the same.

ALTER TABLE ranged ATTACH PARTITION narrow FOR VALUES FROM (0) TO (9);
----
ALTER TABLE

