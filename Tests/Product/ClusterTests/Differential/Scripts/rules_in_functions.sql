-- Domains whose checks call functions with statements.
CREATE FUNCTION is_zone(name text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$ BEGIN PERFORM now() AT TIME ZONE name; RETURN true; EXCEPTION WHEN invalid_parameter_value THEN RETURN false; END $$
CREATE DOMAIN zone AS text DEFAULT 'UTC' CHECK (is_zone(VALUE))
CREATE DOMAIN short_zone AS zone NOT NULL CHECK (length(VALUE) < 5)
SELECT 'Europe/Oslo'::zone, NULL::zone, 'UTC'::short_zone
SELECT 'Mars'::zone -- fails
SELECT 'Mars'::short_zone -- fails
SELECT 'Europe/Oslo'::short_zone -- fails
SELECT name::zone FROM (VALUES ('UTC'), ('CET'), ('Mars')) v (name) WHERE name <> 'Mars'
SELECT name::zone FROM (VALUES ('UTC'), ('Mars')) v (name) -- fails
SELECT CASE WHEN is_zone(name) THEN name::zone END FROM (VALUES ('UTC'), ('Mars')) v (name)
SELECT name::zone, count(*) FROM (VALUES ('UTC'), ('UTC')) v (name) GROUP BY name::zone
SELECT ARRAY['UTC', 'CET']::zone[]::text[]
SELECT ARRAY['UTC', 'Mars']::zone[] -- fails
CREATE TABLE places (id int PRIMARY KEY, own zone, others zone[], note text)
INSERT INTO places (id) VALUES (1) RETURNING id, own
INSERT INTO places VALUES (2, 'CET', '{UTC}'), (3, NULL, NULL), (4, 'UTC'::zone, NULL) RETURNING id, own, others::text[]
INSERT INTO places VALUES (5, 'CET'), (6, 'Mars') -- fails
INSERT INTO places VALUES (5, 'CET', '{UTC,Mars}') -- fails
INSERT INTO places SELECT 7, 'Mars' -- fails
UPDATE places SET own = 'Mars' WHERE id = 1 -- fails
UPDATE places SET own = own || 'x' -- fails
UPDATE places SET own = 'Asia/Tokyo', note = 'moved' WHERE own = 'CET'::zone RETURNING id, own, note
UPDATE places SET own = v.name FROM (VALUES (1, 'Mars')) v (id, name) WHERE v.id = places.id -- fails
INSERT INTO places VALUES (1, 'UTC') ON CONFLICT (id) DO UPDATE SET own = 'Mars' -- fails
MERGE INTO places USING (VALUES (9, 'Mars')) v (id, name) ON places.id = v.id WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.name) -- fails
CREATE VIEW zones AS SELECT id, own FROM places
UPDATE zones SET own = 'Mars' -- fails
INSERT INTO places VALUES (1, 'Mars') ON CONFLICT DO NOTHING -- fails
INSERT INTO places VALUES (1, 'Mars') ON CONFLICT (id) DO UPDATE SET own = 'CET' -- fails
DO $$ DECLARE p places; BEGIN p.own := 'CET'; SELECT 1, 'UTC' INTO p; END $$
DO $$ DECLARE p places; BEGIN p.own := 'Mars'; END $$ -- fails
DO $$ DECLARE p places; BEGIN SELECT 1, 'Mars' INTO p; END $$ -- fails
SELECT id, own, others::text[], note FROM places
ALTER TABLE places ADD second zone DEFAULT 'Mars' -- fails
ALTER TABLE places ADD second zone DEFAULT 'CET'
ALTER TABLE places ALTER note TYPE zone -- fails
CREATE FUNCTION kept(name text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE own zone; BEGIN own := name; RETURN own; END $$
CREATE FUNCTION as_zone(name text) RETURNS zone LANGUAGE sql AS $$ SELECT name $$
CREATE FUNCTION of_zone(name zone) RETURNS int LANGUAGE sql AS $$ SELECT length(name) $$
SELECT kept('UTC'), as_zone('UTC'), of_zone('UTC')
SELECT kept('Mars') -- fails
SELECT as_zone('Mars') -- fails
SELECT of_zone('Mars') -- fails
CREATE TABLE allowed (name text PRIMARY KEY)
INSERT INTO allowed VALUES ('UTC'), ('CET')
CREATE FUNCTION is_allowed(text) RETURNS boolean LANGUAGE sql STABLE STRICT AS $$ SELECT EXISTS (SELECT FROM allowed WHERE name = $1) $$
CREATE DOMAIN code AS text
CREATE TABLE coded (id int PRIMARY KEY, own code)
INSERT INTO coded VALUES (1, 'UTC'), (2, 'old')
ALTER DOMAIN code ADD CONSTRAINT known CHECK (is_allowed(VALUE)) -- fails
ALTER DOMAIN code ADD CONSTRAINT known CHECK (is_allowed(VALUE)) NOT VALID
UPDATE coded SET id = id + 10 RETURNING *
INSERT INTO coded VALUES (3, 'old') -- fails
ALTER DOMAIN code VALIDATE CONSTRAINT known -- fails
INSERT INTO allowed VALUES ('old')
ALTER DOMAIN code VALIDATE CONSTRAINT known
DROP FUNCTION is_allowed(text) -- fails
CREATE OR REPLACE FUNCTION is_allowed(text) RETURNS boolean LANGUAGE sql STABLE STRICT AS $$ SELECT $1 = 'new' $$
INSERT INTO coded VALUES (3, 'new')
INSERT INTO coded VALUES (4, 'old') -- fails
-- Aggregates whose steps have statements, or whose states are rows.
CREATE TABLE readings (id int PRIMARY KEY, kind text, value numeric, weight int)
INSERT INTO readings VALUES (1, 'a', 1, 1), (2, 'a', 4, 2), (3, 'b', 10, 5), (4, 'b', NULL, 1), (5, 'c', NULL, NULL)
CREATE TYPE sums AS (total numeric, weight int)
CREATE FUNCTION add_reading(state sums, value numeric, weight int) RETURNS sums LANGUAGE plpgsql STRICT IMMUTABLE AS $$ BEGIN state.total := state.total + value * weight; state.weight := state.weight + weight; RETURN state; END $$
CREATE FUNCTION mean_of(state sums) RETURNS numeric LANGUAGE sql IMMUTABLE AS $$ SELECT round(state.total / nullif(state.weight, 0), 2) $$
CREATE AGGREGATE weighted(numeric, int) (SFUNC = add_reading, STYPE = sums, FINALFUNC = mean_of, INITCOND = '(0,0)')
CREATE AGGREGATE summed(numeric, int) (SFUNC = add_reading, STYPE = sums, INITCOND = '(0,0)')
SELECT kind, weighted(value, weight), summed(value, weight), (summed(value, weight)).total FROM readings GROUP BY kind
SELECT weighted(value, weight), summed(value, weight) FROM readings WHERE false
SELECT id, weighted(value, weight) OVER (ORDER BY id) FROM readings
SELECT kind FROM readings GROUP BY kind HAVING weighted(value, weight) > 5
SELECT aggtranstype::regtype::text, pg_get_function_result(aggfnoid) FROM pg_aggregate WHERE aggfnoid = 'summed'::regproc
CREATE FUNCTION wider(state readings, own readings) RETURNS readings LANGUAGE sql STRICT AS $$ SELECT CASE WHEN own.weight > state.weight THEN own ELSE state END $$
CREATE AGGREGATE heaviest(readings) (SFUNC = wider, STYPE = readings)
SELECT kind, (heaviest(r ORDER BY id)).id FROM readings r GROUP BY kind
CREATE FUNCTION merged(a anyarray, b anyarray) RETURNS anyarray LANGUAGE sql AS $$ SELECT array_agg(DISTINCT x ORDER BY x) FROM unnest(a || b) x $$
CREATE AGGREGATE all_of(anyarray) (SFUNC = merged, STYPE = anyarray)
SELECT kind, all_of(ARRAY[id, weight]) FILTER (WHERE id < 5) FROM readings GROUP BY kind ORDER BY all_of(ARRAY[id]) -- ordered
CREATE FUNCTION with_known(state text, name text) RETURNS text LANGUAGE plpgsql STABLE AS $$ BEGIN FOR n IN 1..2 LOOP IF EXISTS (SELECT FROM allowed WHERE allowed.name = with_known.name) THEN state := state || name; END IF; END LOOP; RETURN state; END $$
CREATE AGGREGATE known(text) (SFUNC = with_known, STYPE = text, INITCOND = '')
SELECT known(name ORDER BY name), known(DISTINCT 'UTC'::text) FROM (VALUES ('UTC'), ('x'), ('CET')) v (name)
CREATE VIEW means AS SELECT kind, weighted(value, weight) FROM readings GROUP BY kind
SELECT * FROM means WHERE weighted > 2
DROP TYPE sums -- fails
-- EXISTS does not compute its output.
CREATE SEQUENCE calls
CREATE FUNCTION called() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN nextval('calls'); END $$
SELECT EXISTS (SELECT called()), EXISTS (SELECT called() FROM readings), EXISTS (SELECT 1 / (id - id) FROM readings)
SELECT id FROM readings r WHERE EXISTS (SELECT called() FROM readings WHERE id = r.weight)
SELECT nextval('calls')
-- Indexes and generated columns that have the labels of an enum as text.
CREATE TYPE stage AS ENUM ('new', 'done')
CREATE FUNCTION stage_of(text) RETURNS stage LANGUAGE sql IMMUTABLE RETURN CAST($1 AS stage)
CREATE FUNCTION label_of(stage) RETURNS text LANGUAGE sql IMMUTABLE RETURN $1::text
CREATE TABLE runs (id int PRIMARY KEY, body jsonb, now stage GENERATED ALWAYS AS (stage_of(body ->> 'stage')) STORED, wanted stage)
CREATE UNIQUE INDEX runs_label ON runs (upper(label_of(wanted)))
INSERT INTO runs (id, body, wanted) VALUES (1, '{"stage": "new"}', 'done') RETURNING *
INSERT INTO runs (id, body) VALUES (2, '{"stage": "late"}') -- fails
UPDATE runs SET body = '{"stage": "late"}' -- fails
ALTER TYPE stage ADD VALUE 'late' BEFORE 'done'
INSERT INTO runs (id, body, wanted) VALUES (2, '{"stage": "late"}', 'late') RETURNING *
UPDATE runs SET body = '{"stage": "late"}' WHERE id = 1 RETURNING *
UPDATE runs SET wanted = 'late' -- fails
SELECT id FROM runs WHERE upper(label_of(wanted)) = 'LATE'
DROP INDEX runs_label
ALTER TYPE stage RENAME VALUE 'new' TO 'fresh'
UPDATE runs SET body = '{"stage": "fresh"}' RETURNING *
UPDATE runs SET body = '{"stage": "new"}' -- fails
SELECT id FROM runs WHERE (body ->> 'stage' || 'x')::stage = now -- fails
CREATE TABLE times (at timestamptz, own stage, local timestamp GENERATED ALWAYS AS (at) STORED, label text GENERATED ALWAYS AS (own) STORED)
INSERT INTO times VALUES ('2020-01-01 10:00+02', 'late') RETURNING *
ALTER TABLE times ADD written timestamp GENERATED ALWAYS AS (at::timestamp) STORED -- fails
-- A function can have the name of a built-in aggregate.
CREATE FUNCTION min(a anyelement, b anyelement) RETURNS anyelement LANGUAGE sql AS $$ SELECT CASE WHEN a < b THEN a ELSE b END $$
SELECT min(id, 2), min(1, 2) FROM readings WHERE min(id, weight) = 1
SELECT min(min(id, weight)), min(min(id), 0) FROM readings
CREATE AGGREGATE sum(numeric, int) (SFUNC = add_reading, STYPE = sums, INITCOND = '(0,0)')
SELECT sum(value, weight), sum(value) FROM readings
SELECT max(id, id) FROM readings -- fails
-- Checks are tried by their names, so one can guard the next.
CREATE TABLE guarded (a int, CONSTRAINT second CHECK (10 / a > 0), CONSTRAINT first CHECK (a <> 0))
INSERT INTO guarded VALUES (0) -- fails
-- The fields of a row keep the rules of their domains.
CREATE DOMAIN digit AS int CHECK (VALUE < 10)
CREATE TABLE digits (id int, own digit)
SELECT * FROM jsonb_populate_recordset(NULL::digits, '[{"own": 9}, {"id": 1}]')
SELECT * FROM jsonb_populate_recordset(NULL::digits, '[{"own": 10}]') -- fails
DO $$ DECLARE d digits; BEGIN d.own := 10; END $$ -- fails
DO $$ DECLARE d digits%ROWTYPE; BEGIN d := ROW(1, 10); END $$ -- fails
-- Checks know the labels of enums.
CREATE TYPE size AS ENUM ('s', 'm', 'l')
CREATE DOMAIN small AS size CHECK (VALUE::text <> 'l')
CREATE TABLE shirts (id int PRIMARY KEY, own size CHECK (own <> enum_last(NULL::size)), other size CHECK (other::text <> 'm'), label text CHECK (label = ANY (enum_range(NULL::size)::text[])), least small)
INSERT INTO shirts VALUES (1, 's', 's', 's', 's')
UPDATE shirts SET own = 'l' -- fails
UPDATE shirts SET other = 'm' -- fails
UPDATE shirts SET label = 'xl' -- fails
UPDATE shirts SET least = 'l' -- fails
ALTER TYPE size ADD VALUE 'xl'
UPDATE shirts SET own = 'l', label = 'xl' RETURNING own::text, label
-- The inputs of an aggregate have its declared types.
CREATE AGGREGATE product (numeric) (SFUNC = numeric_mul, STYPE = numeric)
SELECT product(n), product(n) FILTER (WHERE n = 2) / 4, product(DISTINCT n ORDER BY n) FROM (VALUES (2), (3), (3)) v (n)
SELECT n, product(sum(n)) OVER (ORDER BY n) FROM (VALUES (2), (3), (3)) v (n) GROUP BY n
CREATE FUNCTION keep_first(anyelement, anyelement) RETURNS anyelement LANGUAGE sql IMMUTABLE STRICT AS $$ SELECT $1 $$
CREATE AGGREGATE earliest (anyelement) (SFUNC = keep_first, STYPE = anyelement)
SELECT (earliest(shirts ORDER BY id)).label FROM shirts
-- A definition does not depend on the bodies of the functions that it calls.
SET check_function_bodies = off
CREATE FUNCTION is_member(int) RETURNS boolean LANGUAGE sql STABLE AS $$ SELECT EXISTS (SELECT FROM members WHERE id = $1) $$
CREATE FUNCTION member_size(int) RETURNS size LANGUAGE sql STABLE AS $$ SELECT own FROM members WHERE id = $1 $$
CREATE FUNCTION all_members() RETURNS TABLE (id int, own size) LANGUAGE sql STABLE AS $$ SELECT id, own FROM members $$
CREATE FUNCTION doubled(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT times_two($1) $$
RESET check_function_bodies
CREATE POLICY members_only ON shirts AS RESTRICTIVE USING (is_member(id))
CREATE VIEW worn AS SELECT doubled(s.id), member_size(s.id)::text, m.own::text, count(*) FROM shirts s, all_members() m WHERE is_member(s.id) GROUP BY 1, 2, 3
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM all_members() WITH NO DATA
CREATE FUNCTION is_first_member() RETURNS boolean LANGUAGE sql RETURN is_member(1)
SELECT * FROM worn -- fails
CREATE TABLE members AS SELECT id, own FROM shirts
CREATE FUNCTION times_two(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT 2 * $1 $$
REFRESH MATERIALIZED VIEW counted
SELECT *, is_first_member() FROM worn, counted
CREATE TABLE boxes (shirt digits)
INSERT INTO boxes VALUES (ROW(1, 2))
CREATE FUNCTION all_boxes() RETURNS SETOF boxes LANGUAGE sql AS $$ SELECT ROW(shirt)::boxes FROM boxes $$
CREATE VIEW boxed AS SELECT (shirt).own FROM all_boxes()
SELECT own::int FROM boxed
PREPARE of_one AS SELECT product($1)
EXECUTE of_one (2)
