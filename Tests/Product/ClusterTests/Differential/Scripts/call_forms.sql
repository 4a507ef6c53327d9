-- VARIADIC with functions that take arguments of any type.
SELECT format('%s, %2$I, %L', VARIADIC ARRAY['a', 'B', NULL]), format('none', VARIADIC NULL::text[]), concat(VARIADIC ARRAY[1, NULL, 2]), concat(VARIADIC NULL::int[]), concat_ws('-', VARIADIC '{{1,2},{3,4}}'::int[]), concat_ws('-', VARIADIC '{}'::int[])
SELECT json_build_array(VARIADIC ARRAY[1, NULL]), jsonb_build_object(VARIADIC ARRAY['a', '1', 'b', NULL]), jsonb_build_array(VARIADIC '{}'::text[]), json_build_object(VARIADIC NULL::text[]), num_nulls(VARIADIC ARRAY[1, NULL])
SELECT jsonb_build_object(VARIADIC ARRAY['a']) -- fails
SELECT concat_ws(',', VARIADIC 10) -- fails
CREATE TABLE lists (id int PRIMARY KEY, items text[] CHECK (concat_ws(',', VARIADIC items) <> 'x,y'), n numeric)
INSERT INTO lists VALUES (1, '{a,b}', 5.35), (2, '{c,d}', -1), (3, NULL, 10)
INSERT INTO lists VALUES (4, '{x,y}') -- fails
SELECT format('%s and %s', VARIADIC items) FROM lists WHERE items IS NOT NULL
SELECT pg_get_constraintdef(oid) ~ 'VARIADIC items' FROM pg_constraint WHERE conrelid = 'lists'::regclass AND contype = 'c'
SELECT width_bucket(n, 0, 10, 5), width_bucket(n, 10, 0, 5), width_bucket('Infinity', 0, n, 3) FROM lists
SELECT width_bucket(1.0, 2, 2, 5) -- fails
SELECT jsonb '["1", 2]' @? '-$[*]', jsonb '["1", 2]' @? 'strict -$[*]', jsonb_path_query('"1000000-01-01"', '$.datetime() > "2020-01-01 12:00:00".datetime()')
-- EXPLAIN of a prepared statement.
PREPARE bump (int) AS UPDATE lists SET n = n + 1 WHERE id = $1
DO $$ BEGIN EXECUTE 'EXPLAIN EXECUTE bump(1)'; EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) EXECUTE bump(2)'; END $$
EXPLAIN EXECUTE bump -- fails
DEALLOCATE bump
SELECT id, n FROM lists
-- A volatile function sees the rows that its statement has written.
CREATE TABLE ranks (id int PRIMARY KEY, place int UNIQUE CHECK (place < 20), note text)
INSERT INTO ranks VALUES (1), (2), (3)
CREATE FUNCTION last_place() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN coalesce(max(place), 0) FROM ranks; END'
CREATE FUNCTION next_place(step int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN last_place() + step; END'
UPDATE ranks SET place = next_place(1), note = 'first' RETURNING place, note
UPDATE ranks SET place = next_place(step) FROM (VALUES (2)) v (step) WHERE id > 1 RETURNING place, step
UPDATE ranks SET place = next_place(5) -- fails
UPDATE ranks SET place = next_place(1) WHERE id > 9
DELETE FROM ranks
INSERT INTO ranks VALUES (1, next_place(1), 'a'), (2, next_place(2), 'b') RETURNING *
INSERT INTO ranks SELECT id + 2, next_place(id), (SELECT count(*) FROM ranks) FROM ranks ORDER BY id DESC RETURNING *
ALTER TABLE ranks ALTER place SET DEFAULT next_place(1)
INSERT INTO ranks VALUES (5), (1), (6) ON CONFLICT DO NOTHING RETURNING *
INSERT INTO ranks SELECT g FROM generate_series(7, 8) g RETURNING *
INSERT INTO ranks SELECT g FROM generate_series(9, 30) g -- fails
ALTER FUNCTION last_place() STABLE
UPDATE ranks SET note = last_place() RETURNING note
SELECT place FROM ranks
-- Procedures are no functions for GRANT.
CREATE PROCEDURE nothing() LANGUAGE sql AS 'SELECT 1'
DO $$ BEGIN EXECUTE format('REVOKE ALL ON ALL FUNCTIONS IN SCHEMA %I FROM PUBLIC', current_schema()); END $$
SELECT has_function_privilege('public', 'nothing()', 'EXECUTE'), has_function_privilege('public', 'last_place()', 'EXECUTE')
DO $$ BEGIN EXECUTE format('GRANT ALL ON ALL ROUTINES IN SCHEMA %I TO PUBLIC; REVOKE ALL ON ALL PROCEDURES IN SCHEMA %1$I FROM PUBLIC', current_schema()); END $$
SELECT has_function_privilege('public', 'nothing()', 'EXECUTE'), has_function_privilege('public', 'last_place()', 'EXECUTE')
-- The constraint of a domain has a comment.
CREATE DOMAIN positive AS int CONSTRAINT sign CHECK (VALUE > 0)
COMMENT ON CONSTRAINT sign ON DOMAIN positive IS 'above zero'
COMMENT ON CONSTRAINT other ON DOMAIN positive IS 'none' -- fails
ALTER DOMAIN positive RENAME CONSTRAINT sign TO other
SELECT conname, obj_description(oid, 'pg_constraint'), obj_description(contypid, 'pg_type') FROM pg_constraint WHERE contypid = 'positive'::regtype
ALTER DOMAIN positive DROP CONSTRAINT other
ALTER DOMAIN positive ADD CONSTRAINT other CHECK (VALUE > 1)
SELECT obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE contypid = 'positive'::regtype
