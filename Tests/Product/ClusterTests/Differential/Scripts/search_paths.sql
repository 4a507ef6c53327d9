-- With pg_temp first, new objects are temporary.
SET search_path = nowhere, pg_temp, feature_search_paths
SELECT current_schema LIKE 'pg\_temp\_%', cardinality(current_schemas(false)), (current_schemas(true))[1]
CREATE TABLE scratch (n serial)
CREATE TABLE emptied (n int) ON COMMIT DELETE ROWS
CREATE VIEW seen AS SELECT 1 AS n
SELECT 1 AS n INTO copied
CREATE SEQUENCE drawn
CREATE UNLOGGED TABLE neither (n int) -- fails
SELECT relname, relpersistence FROM pg_class WHERE relnamespace = pg_my_temp_schema()
-- No bare name leads to a temporary function.
CREATE FUNCTION fee(int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN 'temporary'; END $$
SELECT fee(1) -- fails
DROP FUNCTION fee(int) -- fails
SET search_path = feature_search_paths
CREATE TABLE lasting (n int) ON COMMIT DROP -- fails
CREATE FUNCTION fee(bigint) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN 'lasting'; END $$
CREATE FUNCTION bill() RETURNS text LANGUAGE plpgsql SECURITY DEFINER SET search_path = feature_search_paths AS $$ BEGIN RETURN fee(1); END $$
SELECT fee(1), bill(), pg_temp.fee(1), to_regprocedure('fee(int)'), pg_function_is_visible('pg_temp.fee(int)'::regprocedure), current_schema
CREATE FUNCTION pg_temp.fires() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$
CREATE TRIGGER fired BEFORE INSERT ON scratch FOR EACH ROW EXECUTE FUNCTION fires() -- fails
CREATE SEQUENCE drawn
CREATE FUNCTION finds() RETURNS text LANGUAGE sql SET search_path = feature_search_paths, pg_temp AS $$ SELECT relpersistence FROM pg_class WHERE oid = 'drawn'::regclass $$
SELECT finds()
-- A temporary type comes first, unless the path gives it a place.
CREATE DOMAIN pg_temp.date AS text
SELECT '2020-2-2'::date::text, date('2020-2-2')::text
SET search_path = feature_search_paths, pg_temp
SELECT '2020-2-2'::date::text
SET search_path = feature_search_paths, pg_catalog, feature_search_paths
SELECT current_schemas(false), (current_schemas(true))[2:]
DISCARD TEMP
-- A function in SQL resolves the names of all its statements before the first one runs.
SET search_path = feature_search_paths
CREATE SCHEMA sp_other
CREATE TABLE place AS SELECT 'first' AS name
CREATE TABLE sp_other.place AS SELECT 'other' AS name
CREATE FUNCTION here() RETURNS text RETURN 'first'
CREATE FUNCTION sp_other.here() RETURNS text RETURN 'other'
CREATE FUNCTION inner_place() RETURNS text LANGUAGE sql AS 'TABLE place'
CREATE FUNCTION moves() RETURNS text LANGUAGE sql AS $$ SELECT set_config('search_path', 'sp_other', true); SELECT concat_ws(' ', name, current_schema, feature_search_paths.inner_place()) FROM place $$
CREATE FUNCTION computes() RETURNS text LANGUAGE sql AS $$ SET LOCAL search_path = sp_other; SELECT here() $$
SELECT moves()
SELECT computes()
SET search_path = sp_other
SELECT feature_search_paths.moves(), feature_search_paths.computes()
SET search_path = feature_search_paths
SELECT computes()
DROP SCHEMA sp_other CASCADE
