-- A SET LOCAL of a clause's setting ends with the function, and a SET outlasts it
CREATE SCHEMA fs_one
CREATE SCHEMA fs_two
CREATE TABLE fs_one.t AS SELECT 1 AS n
CREATE TABLE fs_two.t AS SELECT 2 AS n
SET search_path = feature_function_settings
CREATE FUNCTION switch(is_local boolean) RETURNS text LANGUAGE plpgsql SET search_path = fs_one AS $$ DECLARE s text := ''; BEGIN FOR i IN 1..2 LOOP s := s || current_setting('search_path') || (SELECT n FROM t) || current_schema(); PERFORM set_config('search_path', 'fs_two', is_local); END LOOP; RETURN s; END $$
CREATE FUNCTION choose() RETURNS void LANGUAGE plpgsql AS $$ BEGIN SET LOCAL search_path = fs_two; END $$
CREATE FUNCTION nested() RETURNS int LANGUAGE plpgsql SECURITY DEFINER SET search_path = fs_one, pg_temp AS $$ BEGIN PERFORM feature_function_settings.choose(); RETURN (SELECT n FROM t); END $$
CREATE FUNCTION undone() RETURNS int LANGUAGE plpgsql SET search_path = fs_one AS $$ BEGIN BEGIN SET search_path = fs_two; RAISE EXCEPTION 'no'; EXCEPTION WHEN OTHERS THEN NULL; END; RETURN (SELECT n FROM t); END $$
CREATE FUNCTION shown() RETURNS text LANGUAGE sql STABLE SET search_path = "$user", fs_one AS $$ SELECT current_setting('search_path') $$
CREATE FUNCTION failing() RETURNS void LANGUAGE plpgsql SET search_path = '' AS $$ BEGIN SET search_path = fs_two; RAISE EXCEPTION 'no'; END $$
BEGIN
SELECT switch(true), nested(), undone(), shown() FROM generate_series(1, 2)
SHOW search_path
COMMIT
SELECT failing() -- fails
SHOW search_path
SELECT switch(false)
SELECT n, current_setting('search_path') FROM t
SET search_path = feature_function_settings
CREATE FUNCTION limit_to(text, boolean) RETURNS text LANGUAGE plpgsql SET lock_timeout = '7s' AS $$ DECLARE s text := current_setting('lock_timeout'); BEGIN PERFORM set_config('lock_timeout', $1, $2); RETURN s || current_setting('lock_timeout'); END $$
SELECT limit_to('8s', true)
SHOW lock_timeout
BEGIN
SET LOCAL lock_timeout = '5s'
SELECT limit_to('8s', true)
SHOW lock_timeout
SELECT limit_to('9s', false)
COMMIT
SHOW lock_timeout
RESET lock_timeout
CREATE FUNCTION inner_choice() RETURNS text LANGUAGE sql AS $$ SELECT set_config('search_path', 'fs_two', true) $$
CREATE FUNCTION outer_choice() RETURNS text LANGUAGE sql SET search_path = fs_one AS 'SELECT feature_function_settings.inner_choice()'
BEGIN
SELECT outer_choice()
SHOW search_path
COMMIT
-- Temporary tables come where the path says pg_temp, and temporary functions do not
CREATE TEMPORARY TABLE t AS SELECT 3 AS n
CREATE TEMPORARY TABLE own AS SELECT 4 AS n
CREATE FUNCTION fs_one.twice(bigint) RETURNS bigint LANGUAGE sql AS 'SELECT 2 * $1'
CREATE FUNCTION pg_temp.twice(int) RETURNS bigint LANGUAGE sql AS 'SELECT 0'
CREATE FUNCTION guarded() RETURNS text LANGUAGE plpgsql SECURITY DEFINER SET search_path = fs_one, pg_temp AS $$ DECLARE s text := (SELECT twice(n) FROM t); BEGIN s := s || (TABLE own); SET LOCAL search_path = fs_two, pg_temp; RETURN s || (TABLE t) || (TABLE pg_temp.t); END $$
SELECT guarded(), shown(), (TABLE t)
SET search_path = fs_one, pg_temp
CREATE TEMPORARY TABLE later AS TABLE t
SELECT (TABLE t), (TABLE own), (TABLE later), pg_temp.twice(1), cardinality(current_schemas(true))
DROP TABLE pg_temp.t, own, later
DROP FUNCTION pg_temp.twice(int)
DROP SCHEMA fs_one, fs_two CASCADE
SELECT set_config(NULL, 'x', false) -- fails
