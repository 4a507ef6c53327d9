-- Each change comes between two runs of the statements that it concerns.
CREATE SCHEMA kept_front
CREATE SCHEMA kept_back
SET search_path = kept_front, kept_back
CREATE TABLE kept_back.nests (id int PRIMARY KEY, eggs int DEFAULT 1)
INSERT INTO nests VALUES (1, 1), (2, 2)
CREATE FUNCTION kept_back.twice(bigint) RETURNS bigint LANGUAGE sql AS 'SELECT 2 * $1'
CREATE VIEW kept_back.full_nests AS SELECT id FROM nests WHERE eggs > 1
PREPARE total AS SELECT sum(twice(eggs)) FROM nests
PREPARE viewed AS SELECT * FROM full_nests
PREPARE lay (int) AS INSERT INTO nests (id) VALUES ($1) RETURNING eggs
PREPARE take (int) AS DELETE FROM nests WHERE id = $1
-- Functions and views.
EXECUTE total
CREATE OR REPLACE FUNCTION kept_back.twice(bigint) RETURNS bigint LANGUAGE sql AS 'SELECT 3 * $1'
EXECUTE total
SELECT twice(eggs) FROM nests WHERE id = 1
SELECT twice(eggs) FROM nests WHERE id = 2
CREATE FUNCTION twice(int) RETURNS bigint LANGUAGE sql AS 'SELECT 5::bigint * $1'
SELECT twice(eggs) FROM nests WHERE id = 1
SELECT twice(eggs) FROM nests WHERE id = 2
DROP FUNCTION twice(int)
EXECUTE viewed
CREATE OR REPLACE VIEW kept_back.full_nests AS SELECT id FROM nests WHERE eggs < 2
EXECUTE viewed
-- A name that hides another.
SELECT eggs FROM nests WHERE id = 1
SELECT eggs FROM nests WHERE id = 2
SELECT relnatts FROM pg_class WHERE oid = 'nests'::regclass
CREATE TABLE nests AS SELECT 2 AS id, 20 AS eggs, 0 AS more
SELECT eggs FROM nests WHERE id = 1
SELECT eggs FROM nests WHERE id = 2
SELECT relnatts FROM pg_class WHERE oid = 'nests'::regclass
CREATE TEMP TABLE nests AS SELECT 1 AS id, 30 AS eggs
SELECT eggs FROM nests WHERE id = 1
SELECT eggs FROM nests WHERE id = 2
DROP TABLE pg_temp.nests, kept_front.nests
SELECT eggs FROM nests WHERE id = 1
-- Defaults, triggers, indexes and foreign keys.
EXECUTE lay (3)
ALTER TABLE nests ALTER eggs SET DEFAULT 7
EXECUTE lay (4)
CREATE FUNCTION more_eggs() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.eggs := 9; RETURN NEW; END $$
CREATE TRIGGER more_eggs BEFORE INSERT ON nests FOR EACH ROW EXECUTE FUNCTION more_eggs()
EXECUTE lay (5)
CREATE UNIQUE INDEX ON nests (eggs) WHERE eggs = 9
EXECUTE lay (6) -- fails
EXECUTE take (5)
CREATE TABLE chicks (nest int PRIMARY KEY REFERENCES nests ON DELETE CASCADE)
INSERT INTO chicks VALUES (2), (3), (4)
EXECUTE take (4)
CREATE TABLE rings (chick int REFERENCES chicks ON DELETE CASCADE)
INSERT INTO rings VALUES (2), (3)
EXECUTE take (3)
SELECT * FROM chicks FULL JOIN rings ON chick = nest
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$
CREATE TRIGGER refuse BEFORE DELETE ON rings FOR EACH ROW EXECUTE FUNCTION refuse()
EXECUTE take (2) -- fails
-- Partitions.
CREATE TABLE years (y int, eggs int) PARTITION BY LIST (y)
CREATE TABLE year1 PARTITION OF years FOR VALUES IN (1)
PREPARE note (int) AS INSERT INTO years VALUES ($1, 0) RETURNING eggs
PREPARE second AS SELECT count(*) FROM years WHERE y = 2
EXECUTE note (2) -- fails
EXECUTE second
CREATE TABLE year2 PARTITION OF years FOR VALUES IN (2)
EXECUTE note (2)
EXECUTE second
CREATE TRIGGER more_eggs BEFORE INSERT ON year2 FOR EACH ROW EXECUTE FUNCTION more_eggs()
EXECUTE note (2)
ALTER TABLE years DETACH PARTITION year2
EXECUTE second
-- Types, and names that an execution looks up.
CREATE TYPE shade AS ENUM ('pale', 'dark')
CREATE DOMAIN few AS int
CREATE TYPE pair AS (a int)
SELECT 'pale'::shade, enum_range(NULL::shade), 5::few, to_json(json_populate_record(NULL::pair, '{"b": 1}')), to_regclass('late')
ALTER TYPE shade ADD VALUE 'grey'
SELECT 'pale'::shade, enum_range(NULL::shade), 5::few, to_json(json_populate_record(NULL::pair, '{"b": 1}')), to_regclass('late')
ALTER TYPE pair ADD ATTRIBUTE b int
SELECT 'pale'::shade, enum_range(NULL::shade), 5::few, to_json(json_populate_record(NULL::pair, '{"b": 1}')), to_regclass('late')
CREATE TABLE late ()
SELECT 'pale'::shade, enum_range(NULL::shade), 5::few, to_json(json_populate_record(NULL::pair, '{"b": 1}')), to_regclass('late')
PREPARE small (int) AS SELECT $1::few
EXECUTE small (5)
ALTER DOMAIN few ADD CHECK (VALUE < 3)
EXECUTE small (5) -- fails
-- The statements of functions.
CREATE TABLE kept_back.hives (id int PRIMARY KEY, bees int)
INSERT INTO hives VALUES (1, 10)
CREATE FUNCTION drones(int) RETURNS int LANGUAGE sql AS 'SELECT 2 * $1'
CREATE FUNCTION bees() RETURNS text LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN SELECT h.*, ROW(id) AS own INTO r FROM hives h; RETURN r::text || drones(r.id) || (SELECT count(*) FROM hives); END $$
CREATE FUNCTION swarm(n int) RETURNS int LANGUAGE sql AS 'UPDATE hives SET bees = bees + n; SELECT max(bees)::int FROM hives'
SELECT bees(), swarm(1)
CREATE TABLE unrelated ()
SELECT bees(), swarm(1)
CREATE OR REPLACE FUNCTION drones(int) RETURNS int LANGUAGE sql AS 'SELECT 7 * $1'
SELECT bees(), swarm(1)
CREATE OR REPLACE FUNCTION swarm(n int) RETURNS int LANGUAGE sql AS 'UPDATE hives SET bees = bees - n; SELECT min(bees)::int FROM hives'
SELECT swarm(5)
BEGIN
ALTER TABLE hives ADD queen text DEFAULT 'q'
SELECT bees()
ROLLBACK
SELECT bees()
CREATE TABLE hives AS SELECT 3 AS id, 30 AS bees
SELECT swarm(1)
DEALLOCATE ALL
DROP SCHEMA kept_front, kept_back CASCADE
