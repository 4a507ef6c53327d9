-- What the suites of drivers and ORMs ask for.
SET standard_conforming_strings = off
SELECT 'a\tb', 'it\'s', '\\' /* '\' */, E'\\n', $$\n$$, N'\101', text'\x41', 'plain' AS "a\"
SELECT '\'; SELECT 1; --'
CREATE TABLE paths (path text DEFAULT 'a\\b')
RESET standard_conforming_strings
INSERT INTO paths VALUES (DEFAULT), ('a\\b')
SELECT * FROM paths
SELECT ARRAY['{NULL,NULL}', ARRAY[1, NULL]]::int[], ARRAY[ARRAY[1], '{2}']::text[]
CREATE TABLE nothing (id int, note text, UNIQUE (id) INCLUDE (note))
SELECT conname FROM pg_constraint WHERE conrelid = 'nothing'::regclass
SELECT * FROM nothing WHERE 1 / 0 = 1 -- fails
DELETE FROM nothing WHERE 1 / 0 = 1 -- fails
SELECT * FROM nothing WHERE false AND 1 / 0 = 1
CREATE VIEW failing AS SELECT * FROM nothing WHERE 1 / 0 = 1
SELECT '{1,NULL}'::int[]::anyarray, 1::anyelement
SELECT 1::anyarray -- fails
CREATE FUNCTION halves(whole int, OUT half int, OUT rest int) LANGUAGE sql AS 'SELECT $1 / 2, $1 % 2'
PREPARE callable (void, int, void) AS SELECT * FROM halves($1, $2, $3) AS result
EXECUTE callable (NULL, 5, NULL)
DEALLOCATE callable
DECLARE raw BINARY CURSOR FOR SELECT 1 -- fails
BEGIN
DECLARE raw BINARY CURSOR FOR SELECT 1633837924
SELECT is_binary FROM pg_cursors WHERE name = 'raw'
FETCH raw
COMMIT
CREATE TABLE titles (title varchar(9), note text)
CREATE INDEX titles_like ON titles (title varchar_pattern_ops DESC, note) WITH (fillfactor = 80)
INSERT INTO titles VALUES ('ab', 'x'), ('b', 'y')
ALTER TABLE titles ALTER title TYPE text
SELECT pg_get_indexdef(oid), reloptions, (SELECT note FROM titles WHERE title LIKE 'a%') FROM pg_class WHERE oid = 'titles_like'::regclass
