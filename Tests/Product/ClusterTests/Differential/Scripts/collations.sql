CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE COLLATION numbers (provider = icu, locale = 'en-u-kn-true')
CREATE COLLATION IF NOT EXISTS numbers FROM "C"
CREATE COLLATION numbers FROM "C" -- fails
CREATE COLLATION swedish FROM "sv-x-icu"
CREATE COLLATION bytes (locale = 'C')
CREATE COLLATION bad (provider = icu) -- fails
CREATE COLLATION bad (locale = 'C', deterministic = false) -- fails
CREATE COLLATION bad (locale = 'nowhere') -- fails
SELECT 'a' COLLATE nothing -- fails
SELECT 1 COLLATE "C" -- fails
SELECT 'a' < 'B', 'a' < 'B' COLLATE "en-x-icu", 'a10' < 'a9' COLLATE numbers, 'Ab' = 'aB' COLLATE caseless, 'z' < 'ä' COLLATE swedish
SELECT 'a' COLLATE "C" < 'b' COLLATE swedish -- fails
SELECT upper('straße' COLLATE "de-x-icu"), lower('I' COLLATE "tr-x-icu"), initcap('élan vital' COLLATE "fr-x-icu")
CREATE TABLE words (de text COLLATE "de-x-icu" PRIMARY KEY, plain varchar(9), sv varchar(9) COLLATE swedish, c text COLLATE "C", list text[] COLLATE "de-x-icu")
INSERT INTO words SELECT w, w, w, w, ARRAY[w] FROM unnest('{a,B,ä,z,Z,ab,Ab,b,zz}'::text[]) w
INSERT INTO words (de) VALUES ('ä') -- fails
CREATE INDEX ON words (sv)
CREATE INDEX by_german ON words (plain COLLATE "de-x-icu" DESC)
SET enable_seqscan = off
SELECT de FROM words ORDER BY de -- ordered
SELECT de FROM words ORDER BY de COLLATE "C" -- ordered
SELECT sv FROM words ORDER BY sv DESC LIMIT 3 -- ordered
SELECT plain FROM words ORDER BY plain COLLATE "de-x-icu" DESC LIMIT 4 -- ordered
SELECT list FROM words ORDER BY list -- ordered
SELECT de || '!' AS x FROM (SELECT * FROM words OFFSET 0) w ORDER BY x -- ordered
SELECT de FROM words WHERE de > 'a' AND de < 'b'
SELECT de FROM words WHERE de < 'a' COLLATE "C"
SELECT sv FROM words WHERE sv >= 'zz'
SELECT sv FROM words WHERE sv COLLATE "C" >= 'zz'
SELECT plain FROM words WHERE plain COLLATE "de-x-icu" BETWEEN 'a' AND 'b'
SELECT de FROM words WHERE de LIKE 'a%' OR de IN ('Z', 'b') OR de = ANY ('{ä}')
SELECT de FROM words WHERE de LIKE 'a%'
SELECT de FROM words WHERE (de, plain) > ('b', 'a')
SELECT de FROM words WHERE plain = 'ab' COLLATE caseless
SELECT min(de), max(de), max(sv), max(plain), max(sv COLLATE "C"), min(plain COLLATE swedish), string_agg(plain, ' ' ORDER BY sv) FROM words
SELECT de, greatest(de, 'b'), rank() OVER (ORDER BY de) FROM words
SELECT count(*) FROM words a JOIN words b ON a.plain < b.de
SELECT de FROM words UNION SELECT 'Aa' ORDER BY 1 -- ordered
SELECT de < sv FROM words -- fails
SELECT de < c FROM words -- fails
SELECT de || sv FROM words
SELECT collation for (de), collation for (plain), collation for (c), collation for (sv || 'x') FROM words WHERE de = 'a'
CREATE TABLE users (name text COLLATE caseless PRIMARY KEY, mail varchar(20) COLLATE caseless UNIQUE)
CREATE TABLE posts (id int PRIMARY KEY, author text COLLATE caseless REFERENCES users ON DELETE CASCADE)
INSERT INTO users VALUES ('Ann', 'Ann@x'), ('Émile', 'e@x')
INSERT INTO users VALUES ('ANN', 'other') -- fails
INSERT INTO users VALUES ('Bob', 'ann@X') -- fails
INSERT INTO users VALUES ('ann', 'new@x') ON CONFLICT (name) DO UPDATE SET mail = excluded.mail RETURNING *
INSERT INTO posts VALUES (1, 'ann'), (2, 'ANN'), (3, 'éMILE')
INSERT INTO posts VALUES (4, 'Emile') -- fails
SELECT * FROM users WHERE name = 'aNN' OR mail IN ('E@X', 'y')
SELECT * FROM users WHERE name = 'aNN'
SELECT * FROM users WHERE mail = 'E@X'
SELECT * FROM users WHERE mail COLLATE "C" = 'E@X'
SELECT name, id FROM users JOIN posts ON author = name
SELECT id FROM posts WHERE author IN (SELECT name FROM users)
SELECT lower(author), count(*), count(DISTINCT author) FROM posts GROUP BY author
SELECT count(*) FROM (SELECT author FROM posts UNION SELECT name FROM users) s
SELECT * FROM users WHERE name LIKE 'a%' -- fails
SELECT * FROM users WHERE name COLLATE "C" LIKE 'A%'
DELETE FROM users WHERE name = 'ANN'
SELECT * FROM posts
ALTER TABLE words ALTER plain TYPE text COLLATE numbers
ALTER TABLE words ALTER de TYPE text COLLATE swedish
ALTER TABLE words ALTER de TYPE text COLLATE caseless -- fails
SELECT de FROM words WHERE de > 'b' ORDER BY de -- ordered
SELECT plain FROM words WHERE plain COLLATE "de-x-icu" < 'b'
CREATE DOMAIN title AS text COLLATE numbers CHECK (VALUE COLLATE numbers < 'v100')
SELECT 'v20'::title < 'v30'
CREATE VIEW sorted AS SELECT c COLLATE swedish AS s FROM words
ALTER COLLATION swedish RENAME TO svenska
COMMENT ON COLLATION svenska IS 'ä after z'
ALTER COLLATION svenska REFRESH VERSION
SELECT s FROM sorted ORDER BY s -- ordered
SELECT collname, collprovider, collisdeterministic, colliculocale, collcollate, collversion = pg_collation_actual_version(oid), CASE WHEN collnamespace = current_schema::regnamespace THEN obj_description(oid, 'pg_collation') END FROM pg_collation WHERE collnamespace = current_schema::regnamespace OR collname IN ('und-x-icu', 'C')
SELECT attname, attcollation::regcollation FROM pg_attribute WHERE attrelid IN ('words'::regclass, 'sorted'::regclass) AND attnum > 0
SELECT column_name, collation_name FROM information_schema.columns WHERE table_name = 'words' AND table_schema = current_schema
DROP COLLATION caseless -- fails
DROP COLLATION bytes
DROP COLLATION IF EXISTS bytes
DROP COLLATION numbers CASCADE
SELECT * FROM words WHERE de = 'a'
-- The check of a domain compares by the collation of the base type.
CREATE DOMAIN early AS varchar(3) COLLATE "en-x-icu" CHECK (VALUE < 'C')
CREATE DOMAIN word AS text COLLATE "en-x-icu"
CREATE DOMAIN early_word AS word COLLATE "C" CHECK (VALUE < 'C')
SELECT 'B'::early, 'b'::early_word
SELECT 'b'::early -- fails
CREATE TABLE earlies (a early, b early_word)
INSERT INTO earlies VALUES ('B', 'b')
INSERT INTO earlies VALUES ('b', 'b') -- fails
UPDATE earlies SET a = b -- fails
SELECT domain_name, collation_name FROM information_schema.domains WHERE domain_name ~ '^(early|word)' AND domain_schema = current_schema
-- A catalog's key does not stand for a comparison that ignores case.
CREATE TABLE found_caseless ()
SELECT count(*) FROM pg_class WHERE relname::text COLLATE caseless IN ('FOUND_CASELESS', 'none')
-- Indexes and checks need a collation that orders by bytes, too.
CREATE COLLATION plain_bytes FROM "C"
CREATE TABLE needs_bytes (a text)
INSERT INTO needs_bytes VALUES ('b'), ('C')
CREATE INDEX needs_key ON needs_bytes (lower(a) COLLATE plain_bytes)
DROP COLLATION plain_bytes -- fails
CREATE INDEX needs_predicate ON needs_bytes (a) WHERE a COLLATE plain_bytes > 'a'
ALTER TABLE needs_bytes ADD CHECK (a COLLATE plain_bytes > 'A')
DROP COLLATION plain_bytes -- fails
SELECT a FROM needs_bytes WHERE a = 'b'
DROP COLLATION plain_bytes CASCADE
SELECT count(*) FROM pg_index WHERE indrelid = 'needs_bytes'::regclass
INSERT INTO needs_bytes VALUES ('0')
