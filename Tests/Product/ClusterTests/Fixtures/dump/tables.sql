-- Names are chosen so that pg_dump's order by name is wrong wherever it lacks a dependency.
CREATE SCHEMA archive;
CREATE TYPE mood AS ENUM ('calm', 'wild');
CREATE FUNCTION positive(int) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT $1 > 0';
CREATE DOMAIN weight AS int CHECK (public.positive(VALUE));
CREATE DOMAIN a_weight AS weight DEFAULT 1;
CREATE TABLE towns (id serial PRIMARY KEY, name text UNIQUE, mood mood, size a_weight);
CREATE INDEX towns_lower ON towns (lower(name)) WHERE size > 1;
COMMENT ON TABLE towns IS 'Where swifts nest';
COMMENT ON INDEX towns_lower IS 'For searches';
CREATE VIEW a_grouped AS SELECT id, name, count(*) FROM towns GROUP BY id;
CREATE VIEW a_count AS SELECT count(*) FROM towns;
CREATE FUNCTION all_towns() RETURNS SETOF towns LANGUAGE sql AS 'SELECT * FROM public.towns';
CREATE VIEW a_call AS SELECT name FROM all_towns();
INSERT INTO towns (name, mood, size) VALUES ('Ulm', 'calm', 3), (E'K\u00f6ln\t\\', 'wild', DEFAULT), (NULL, NULL, 2);
CREATE MATERIALIZED VIEW stored AS SELECT name FROM towns;
CREATE MATERIALIZED VIEW a_stored AS SELECT count(*) FROM stored;
