-- The whole row of a partition has the partition's order of columns.
CREATE TABLE pairs (k int PRIMARY KEY, a text, b text) PARTITION BY LIST (k)
CREATE TABLE pairs_1 (b text, a text, k int PRIMARY KEY)
ALTER TABLE pairs ATTACH PARTITION pairs_1 FOR VALUES IN (1)
INSERT INTO pairs_1 VALUES ('b', 'a', 1) RETURNING pairs_1::text
INSERT INTO pairs_1 VALUES ('d', 'c', 1) ON CONFLICT (k) DO UPDATE SET a = excluded::text, b = pairs_1::text RETURNING *
INSERT INTO pairs_1 VALUES ('f', 'e', 1) ON CONFLICT (k) DO UPDATE SET (b, a, k) = ROW(excluded.*) RETURNING *
MERGE INTO pairs_1 p USING pairs s ON p.k = s.k WHEN MATCHED THEN UPDATE SET a = p::text, b = s::text
UPDATE pairs_1 p SET a = p::text RETURNING row_to_json(p)::text
DELETE FROM pairs_1 p RETURNING p::text
-- EXECUTE and DO read strings as the session does.
CREATE FUNCTION answer(query text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE t text; BEGIN EXECUTE query INTO t; RETURN t; END $$
SET escape_string_warning = off
SET standard_conforming_strings = off
SELECT answer($$SELECT 'a\142\'c'$$)
DO $$ BEGIN INSERT INTO pairs VALUES (1, 'a\142'); END $$
RESET standard_conforming_strings
SELECT * FROM pairs
-- tsvector_update_trigger computes the vector only where an update sets one of its texts.
CREATE TABLE notes (k int PRIMARY KEY, title text, body text, words tsvector)
CREATE TRIGGER words BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', title, body)
INSERT INTO notes VALUES (1, 'swifts', 'sleep') RETURNING words::text
UPDATE notes SET words = setweight(words, 'A') RETURNING words::text
UPDATE notes SET k = 2 RETURNING words::text
INSERT INTO notes VALUES (2, 'other') ON CONFLICT (k) DO UPDATE SET words = notes.words || excluded.words RETURNING words::text
UPDATE notes SET body = 'fly' RETURNING words::text
