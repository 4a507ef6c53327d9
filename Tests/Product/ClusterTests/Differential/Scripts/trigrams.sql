CREATE EXTENSION pg_trgm
CREATE EXTENSION unaccent
CREATE EXTENSION btree_gin
CREATE EXTENSION btree_gist
SELECT show_trgm('a Cat, b2'), similarity('word', 'two words'), word_similarity('word', 'two words'), strict_word_similarity('word', 'two words'), 'word' <-> 'words', 'word' <<-> 'two words', 'two words' <->>> 'word', show_limit()
SELECT unaccent('Hôtel Æsir straße'), unaccent('unaccent', 'é')
CREATE TABLE people (id int PRIMARY KEY, team int, name varchar(40))
INSERT INTO people SELECT i, i % 5, initcap(left(md5(i::text), 6)) || ' Smith' || i % 10 FROM generate_series(1, 200) i
CREATE INDEX ON people USING gin (team, name gin_trgm_ops)
CREATE INDEX ON people USING gist (lower(name) gist_trgm_ops (siglen = 32))
SELECT id FROM people WHERE name LIKE '%4ca4%'
SELECT id FROM people WHERE name ILIKE 'c%SMITH_' AND team IN (1, 2)
SELECT count(*) FROM people WHERE name LIKE '%a%'
SELECT id FROM people WHERE lower(name) ~ 'c4ca?.*h1$'
SELECT id FROM people WHERE name LIKE ANY ('{%4ca%,%1e7%}')
SELECT id FROM people WHERE name % 'c4ca42 smith'
SELECT id FROM people WHERE 'c4ca4' <% name OR name %>> 'c81e72'
SET pg_trgm.similarity_threshold = 0.6
SELECT id, similarity(name, 'c4ca42 smith') FROM people WHERE name % 'c4ca42 smith'
RESET pg_trgm.similarity_threshold
CREATE TABLE cages (cage int, animal text, EXCLUDE USING gist (cage WITH =, animal WITH <>))
INSERT INTO cages VALUES (1, 'lion'), (1, 'lion'), (2, 'zebra')
INSERT INTO cages VALUES (1, 'zebra') -- fails
DROP EXTENSION pg_trgm -- fails
DROP TABLE people, cages
DROP EXTENSION pg_trgm, unaccent, btree_gin, btree_gist
