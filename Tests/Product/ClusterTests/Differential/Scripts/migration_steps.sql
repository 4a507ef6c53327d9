-- Schema changes in a transaction that has its snapshot already.
CREATE TABLE t (id int PRIMARY KEY, n int)
CREATE TABLE u (id int)
CREATE TABLE parts (id int) PARTITION BY RANGE (id)
INSERT INTO t VALUES (1, 1), (2, 2)
INSERT INTO u VALUES (1), (2)
ALTER TABLE t ADD CONSTRAINT c CHECK (n > 0) NOT VALID
BEGIN ISOLATION LEVEL REPEATABLE READ
SELECT count(*) FROM u
ALTER TABLE t VALIDATE CONSTRAINT c
ALTER TABLE t ALTER n SET NOT NULL
ALTER TABLE t ADD UNIQUE (n)
ALTER TABLE u ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES t (n)
ALTER TABLE u ADD PRIMARY KEY (id)
ALTER TABLE t ADD COLUMN serial_number serial, ADD COLUMN twice int GENERATED ALWAYS AS (id * 2) STORED
INSERT INTO t VALUES (3, 3)
SELECT * FROM t WHERE n > 1
COMMIT
BEGIN ISOLATION LEVEL SERIALIZABLE
SELECT count(*) FROM t
ALTER TABLE u DROP CONSTRAINT f, ALTER id TYPE bigint
ALTER TABLE t ALTER n TYPE text USING n || '!', DROP CONSTRAINT c
CREATE INDEX ON t (twice)
CREATE TABLE low (id int)
INSERT INTO low VALUES (5)
COMMIT
BEGIN ISOLATION LEVEL REPEATABLE READ
SELECT count(*) FROM u
ALTER TABLE parts ATTACH PARTITION low FOR VALUES FROM (0) TO (10)
SELECT * FROM parts
COMMIT
BEGIN ISOLATION LEVEL SERIALIZABLE
SELECT count(*) FROM parts
ALTER TABLE parts DETACH PARTITION low
COMMIT
SELECT * FROM t, u, low
-- A deferrable constraint from an index.
CREATE TABLE seats (id int, place int)
INSERT INTO seats VALUES (1, 1), (2, 2)
CREATE UNIQUE INDEX seats_place ON seats (place)
CREATE UNIQUE INDEX seats_id ON seats (id)
ALTER TABLE seats ADD UNIQUE USING INDEX seats_place DEFERRABLE, ADD CONSTRAINT seats_key PRIMARY KEY USING INDEX seats_id DEFERRABLE INITIALLY DEFERRED
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'seats'::regclass
UPDATE seats SET place = 3 - place, id = id + 1
UPDATE seats SET place = 1 -- fails
INSERT INTO seats VALUES (NULL, 9) -- fails
-- A foreign key from citext compares by bytes while the key is a varchar.
CREATE EXTENSION IF NOT EXISTS citext
CREATE TABLE people (mail varchar(80) PRIMARY KEY)
CREATE TABLE logins (mail varchar(80) REFERENCES people ON DELETE CASCADE ON UPDATE CASCADE)
CREATE TABLE visits (mail citext REFERENCES people)
CREATE INDEX ON logins (mail)
CREATE INDEX ON visits (mail)
INSERT INTO people VALUES ('a'), ('A'), ('b'), ('B')
INSERT INTO logins VALUES ('a'), ('A'), ('b'), ('B')
INSERT INTO visits VALUES ('a')
ALTER TABLE logins ALTER mail TYPE citext
DELETE FROM people WHERE mail = 'A'
DELETE FROM people WHERE mail = 'a' -- fails
UPDATE people SET mail = mail || ascii(mail) WHERE mail IN ('b', 'B')
INSERT INTO logins VALUES ('A') -- fails
SELECT * FROM logins
ALTER TABLE people ALTER mail TYPE citext
INSERT INTO logins VALUES ('A')
DROP TABLE people, logins, visits
DROP EXTENSION citext
-- Each rollback brings back the rows of its savepoint.
CREATE TABLE nested (id int PRIMARY KEY, v int)
INSERT INTO nested VALUES (1, 1), (2, 2)
BEGIN
UPDATE nested SET v = v + 1 WHERE id = 1
SAVEPOINT a
ALTER TABLE nested ALTER v TYPE bigint USING v * 10
SAVEPOINT b
TRUNCATE nested
INSERT INTO nested VALUES (1, 7)
ROLLBACK TO b
SELECT * FROM nested
ROLLBACK TO a
UPDATE nested SET v = v + 1 WHERE id = 1
SET CONSTRAINTS nested_pkey IMMEDIATE
COMMIT
SELECT * FROM nested
