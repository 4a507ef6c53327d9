# What a partition cannot have is refused, where PostgreSQL would keep it. Nothing is dropped in silence.
CREATE TABLE owners (id int PRIMARY KEY);
----
?

CREATE TABLE trips (id int NOT NULL, zone text NOT NULL, km int) PARTITION BY LIST (zone);
----
?

CREATE TABLE reordered (zone text NOT NULL, id int NOT NULL, km int);
----
?

ALTER TABLE trips ATTACH PARTITION reordered FOR VALUES IN ('n');
----
?

CREATE TABLE north (id serial, zone text, km int NOT NULL CHECK (km > 0) REFERENCES owners, PRIMARY KEY (id, zone));
----
?

CREATE INDEX ON north (km);
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

ALTER TABLE trips ADD PRIMARY KEY (id, zone);
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

CREATE INDEX ON trips (km);
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

ALTER TABLE north DROP CONSTRAINT north_km_check;
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

ALTER TABLE trips ADD FOREIGN KEY (km) REFERENCES owners;
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

ALTER TABLE north ALTER km DROP NOT NULL;
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

ALTER SEQUENCE north_id_seq OWNED BY NONE;
----
?

CREATE VIEW far AS SELECT id FROM north;
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

DROP VIEW far;
----
?

ALTER TABLE trips ATTACH PARTITION north FOR VALUES IN ('n');
----
?

INSERT INTO north (zone) VALUES ('n') RETURNING *;
----
?

DROP SEQUENCE north_id_seq;
----
?

DROP INDEX north_km_idx;
----
?

CREATE INDEX ON ONLY trips (id);
----
?

CREATE VIEW far AS SELECT id FROM north;
----
?

ALTER TABLE trips DETACH PARTITION north;
----
?

# A dump of Apus has the checks with the partitioned table alone.
ALTER TABLE trips ADD CHECK (km < 100);
----
?

CREATE TABLE south (id int NOT NULL, zone text NOT NULL, km int);
----
?

ALTER TABLE trips ATTACH PARTITION south FOR VALUES IN ('s');
----
?

ALTER TABLE ONLY trips ATTACH PARTITION south FOR VALUES IN ('s');
----
?

INSERT INTO south VALUES (1, 's', 100);
----
?

# The rows of a new key would leave their tablespace.
CREATE TABLESPACE eu WITH (survive = 'zone', regions = 'eu-west-1');
----
?

CREATE TABLE users (id int, region text, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
----
?

CREATE TABLE users_eu PARTITION OF users FOR VALUES IN ('eu') TABLESPACE eu;
----
?

ALTER TABLE users ALTER id TYPE bigint;
----
?

# A table keeps a copy of a function's body.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
?

ALTER TABLE owners ADD CHECK (twice(id) > 0);
----
?

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
----
?

CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 3';
----
?

# An INSERT would see the value that the statement before it has taken.
CREATE TABLE numbered (id serial, other int);
----
?

INSERT INTO numbered DEFAULT VALUES RETURNING currval('numbered_id_seq');
----
?

