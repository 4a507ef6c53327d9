-- EXECUTE where a query may stand.
PREPARE few (int) AS SELECT n, $2::text AS label FROM generate_series(1, $1) n
PREPARE one AS SELECT 1 AS n
CREATE TABLE copied (a, b) AS EXECUTE few (1 + 2, 'x')
SELECT * FROM copied
DO $$BEGIN EXECUTE 'CREATE TEMP TABLE empty AS EXECUTE one WITH NO DATA'; END$$
SELECT count(n) FROM empty
CREATE TABLE IF NOT EXISTS copied AS EXECUTE one
CREATE TABLE wrong AS EXECUTE few (1) -- fails
CREATE TABLE wrong AS EXECUTE absent -- fails
PREPARE adding AS INSERT INTO copied VALUES (9, 'y') RETURNING a
CREATE TABLE wrong AS EXECUTE adding -- fails
CREATE FUNCTION opened(q text) RETURNS int LANGUAGE plpgsql AS $$DECLARE c refcursor; r record; BEGIN OPEN c FOR EXECUTE q; FETCH c INTO r; FETCH c INTO r; CLOSE c; RETURN r.n; END$$
SELECT opened('EXECUTE few (3, ''a'')')
CREATE FUNCTION looped(q text) RETURNS int LANGUAGE plpgsql AS $$DECLARE r record; s int := 0; BEGIN FOR r IN EXECUTE q LOOP s := s + r.n; END LOOP; RETURN s; END$$
SELECT looped('EXECUTE few (4, NULL)'), looped('EXECUTE one')
CREATE FUNCTION returned(q text) RETURNS TABLE (n int, label text) LANGUAGE plpgsql AS $$BEGIN RETURN QUERY EXECUTE q; END$$
SELECT * FROM returned('EXECUTE few (2, ''b'')')
DO $$BEGIN EXECUTE 'CREATE TEMP TABLE inside AS EXECUTE few (2, ''c'')'; END$$
SELECT * FROM inside
DROP TABLE empty, inside
DEALLOCATE few
DEALLOCATE one
DEALLOCATE adding

-- A prepared statement keeps the values of its literals, and converts under the present settings.
PREPARE dated AS SELECT '01/02/2020'::date, '2020-01-01 12:00'::timestamptz, '2020-01-01 12:00'::timestamp::timestamptz, '01/02/2020'::text::date
SET datestyle = 'ISO, DMY'
SET timezone = 'Asia/Tokyo'
EXECUTE dated
SELECT '01/02/2020'::date
RESET datestyle
RESET timezone
-- The age of two constants stays that of the first execution. That of one follows the time zone.
PREPARE aged AS SELECT age(timestamptz '2020-03-01 01:00+00', timestamptz '2020-01-31 01:00+00'), extract(hour FROM age(timestamptz '2020-03-01 01:00+00'))
SET timezone = 'America/New_York'
EXECUTE aged
SET timezone = 'UTC'
EXECUTE aged
DEALLOCATE aged
-- So does the age of two columns.
SET timezone = 'Europe/Berlin'
CREATE TABLE spans (id int PRIMARY KEY, a timestamptz, b timestamptz, r interval, g interval GENERATED ALWAYS AS (age(a, b)) STORED)
INSERT INTO spans VALUES (1, '2024-07-01', '2024-01-01')
UPDATE spans SET r = age(a, b) RETURNING r, g
SELECT max(age(a, b)) FROM spans WHERE age(a, b) = '6 mons'
CREATE INDEX ON spans (age(a, b))
SELECT id FROM spans WHERE age(a, b) = '6 mons'
DROP TABLE spans
RESET timezone
-- A raised error ends no session, whatever its state.
DO $$BEGIN RAISE 'not really' USING errcode = '57P01'; END$$ -- fails
EXECUTE dated
DEALLOCATE dated
