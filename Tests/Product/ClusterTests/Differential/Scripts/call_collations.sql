-- The collation of a call. Runs in databases of several locales, too.
CREATE COLLATION numbers (provider = icu, locale = 'en-u-kn')
CREATE DOMAIN code AS text COLLATE "C"
CREATE DOMAIN heading AS text COLLATE "en-x-icu"
CREATE TABLE words (id int PRIMARY KEY, english text COLLATE "en-x-icu", bytes text COLLATE "C", plain text, counted text COLLATE numbers, relabeled code COLLATE "en-x-icu")
INSERT INTO words SELECT id, w, w, w, w, w FROM unnest(ARRAY['a', 'B', 'É', 'ä', '10', '9']) WITH ORDINALITY given (w, id)
-- The parameters of EXECUTE have the collations of their types.
CREATE FUNCTION executed(a text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE h heading := a; r text; BEGIN EXECUTE 'SELECT concat($1 < ''B'', lower($1), $2 < ''B'', $3 < ''B'', $4 < ''B'', lower($5), $6 < ''B''::heading)' INTO r USING a, a COLLATE "en-x-icu", a COLLATE "C", h, a::code, a COLLATE "default"; RETURN r; END $$
SELECT id, executed(english), executed(bytes), executed(plain) FROM words
-- Arguments of different collations give the body the default one, and the result none.
CREATE FUNCTION joined(a text, b text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN concat(a, b, a = b, a < 'B', lower(b)); END $$
CREATE FUNCTION inlined(a text, b text) RETURNS text LANGUAGE sql AS $$ SELECT concat(a = b, a < 'B', b < 'B', greatest(a, 'B'), lower(b)) $$
SELECT id, joined(english, bytes), inlined(english, bytes), inlined(counted, english), inlined(english, bytes COLLATE "default") FROM words
SELECT id FROM words WHERE joined(english, bytes) < 'B' -- fails
-- A collation by bytes knows only the letters of ASCII.
CREATE FUNCTION lowered(a text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(a)'
CREATE FUNCTION folded(a text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$ DECLARE b text := 'É'; BEGIN RETURN lower(a) || lower(b); END $$
SELECT id, lowered(bytes), lowered(plain), lowered(plain COLLATE "C"), folded(bytes), folded(plain), folded(bytes COLLATE "C.utf8") FROM words
-- The result has the collation of the arguments, whatever the body says.
CREATE FUNCTION looked_up(n int) RETURNS text LANGUAGE sql STABLE AS 'SELECT english FROM words WHERE id = n'
CREATE FUNCTION fixed(a text) RETURNS text LANGUAGE sql AS $$ SELECT 'a' COLLATE "C" $$
SELECT id, looked_up(id) < 'B', fixed(english) < 'B', fixed(plain) < 'B', lowered(plain COLLATE "C") < english FROM words
-- So has each element of a set. The columns of a row have the collations of their types.
CREATE FUNCTION listed(a text) RETURNS SETOF text LANGUAGE sql STABLE AS 'SELECT english FROM words'
CREATE FUNCTION byte_list(n int) RETURNS SETOF text LANGUAGE sql STABLE AS 'SELECT bytes FROM words'
CREATE FUNCTION paired(a text) RETURNS TABLE (word text, n int) LANGUAGE sql STABLE AS 'SELECT a, 1'
CREATE FUNCTION whole(a text) RETURNS SETOF words LANGUAGE sql STABLE AS 'SELECT id, a, a, a, a, a FROM words WHERE id = 1'
SELECT w, w < 'B' FROM listed('') w
SELECT w, w < 'B', w < 'B' COLLATE "en-x-icu" FROM listed('' COLLATE "C") w
SELECT w, w < 'B' FROM byte_list(1) w
SELECT w, w < 'B', b, b < 'B' FROM (SELECT listed('') w, byte_list(1) b) s
SELECT w, w < 'B', b, b < 'B' FROM ROWS FROM (listed(''), byte_list(1)) s (w, b)
SELECT e.word < 'B', b.word < 'B' FROM paired('a' COLLATE "en-x-icu") e, paired('a' COLLATE "C") b
SELECT english < 'B', plain < 'B' FROM whole('a' COLLATE "C")
SELECT bytes < 'B', plain < 'B' FROM whole('a' COLLATE "en-x-icu")
CREATE FUNCTION any_pair(a anyelement) RETURNS TABLE (word anyelement, coded code) LANGUAGE sql STABLE AS $$ SELECT a, 'a'::code $$
SELECT e.word < 'B', e.coded < 'B', b.word < 'B' FROM any_pair('a'::text COLLATE "en-x-icu") e, any_pair('a'::text COLLATE "C") b
-- The cast to the domain of a parameter gives an argument its collation.
CREATE FUNCTION coded(a code, b text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE c text := b; h heading := b; BEGIN RETURN concat(a < 'B', b < 'B', c < 'B', h < 'B', lower(a)); END $$
CREATE FUNCTION early(a code DEFAULT 'a') RETURNS boolean LANGUAGE sql AS $$ SELECT a < 'B' $$
CREATE FUNCTION headed(a heading, b text) RETURNS text LANGUAGE sql AS $$ SELECT concat(a < 'B', b < 'B') $$
SELECT coded('a', 'a'), coded('É', 'a'), early('a'), early(), early('a' COLLATE "en-x-icu"), early('a' COLLATE "default"), headed('a', 'a'), headed('a' COLLATE "default", 'a')
SELECT id, coded(english, plain), coded(relabeled, plain), coded(plain COLLATE "default", plain), early(english), early(relabeled), headed(bytes, plain) FROM words
-- An index changes no answer.
CREATE FUNCTION below(a text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$ SELECT a < 'B' $$
CREATE FUNCTION trimmed(a text) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT btrim(a)'
CREATE FUNCTION least_of(a text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT w FROM unnest(ARRAY[a, 'B', '9']) w WHERE w <> '9' OR a = '10' ORDER BY w LIMIT 1 $$
CREATE TABLE others (word text)
CREATE INDEX ON others (below(word), trimmed(word), least_of(word), folded(word), lowered(word))
CREATE INDEX ON words (lower(bytes COLLATE "default"))
SELECT id, below(english), below(bytes), least_of(english), least_of(counted), folded(bytes), lowered(bytes), lower(bytes) FROM words
CREATE INDEX ON words (below(english))
CREATE INDEX ON words (least_of(english))
CREATE INDEX ON words (least_of(counted))
CREATE UNIQUE INDEX ON words (trimmed(english))
CREATE UNIQUE INDEX ON words (folded(bytes))
CREATE UNIQUE INDEX ON words (lowered(bytes)) WHERE below(english)
SELECT id FROM words WHERE below(english) = true
SELECT id FROM words WHERE below(english COLLATE "C") = true
SELECT id FROM words WHERE least_of(english) = 'B'
SELECT id FROM words WHERE least_of(counted) = '9'
SELECT id FROM words WHERE trimmed(english) < 'b'
SELECT id FROM words ORDER BY trimmed(english) LIMIT 4 -- ordered
SELECT id FROM words ORDER BY trimmed(english COLLATE "C") LIMIT 4 -- ordered
SELECT trimmed(english), count(*) FROM words GROUP BY trimmed(english)
INSERT INTO words (id, bytes) VALUES (7, 'é'), (8, 'b') ON CONFLICT (folded(bytes)) DO NOTHING RETURNING id
INSERT INTO words (id, english) VALUES (9, ' a') ON CONFLICT (trimmed(english)) DO NOTHING RETURNING id
INSERT INTO words (id, english, bytes) VALUES (10, 'aa', 'A') ON CONFLICT (lowered(bytes)) WHERE below(english) DO NOTHING RETURNING id
-- So it is in generated columns, checks and defaults.
CREATE FUNCTION looped(a text) RETURNS text LANGUAGE plpgsql STRICT AS $$ BEGIN LOOP RETURN concat(a < 'B', lower(a)); END LOOP; END $$
CREATE DOMAIN checked AS text CHECK (looped(VALUE COLLATE "C") <> 'fÉ')
CREATE TABLE kept (english text COLLATE "en-x-icu" CHECK (looped(english) LIKE 't%'), bytes text COLLATE "C" CHECK (looped(bytes) <> 'fÉ'), is_below boolean GENERATED ALWAYS AS (below(english)) STORED, low text GENERATED ALWAYS AS (folded(bytes)) STORED, one text DEFAULT looped('É' COLLATE "C"), two text DEFAULT looped('a' COLLATE numbers))
INSERT INTO kept VALUES ('a', 'Ä') RETURNING *
INSERT INTO kept VALUES ('C', 'a') -- fails
INSERT INTO kept VALUES ('a', 'É') -- fails
UPDATE kept SET bytes = 'É' -- fails
ALTER TABLE kept ADD three text DEFAULT looped('É' COLLATE "C")
TABLE kept
SELECT 'é'::checked
SELECT 'É'::checked -- fails
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'kept'::regclass
CREATE VIEW shown AS SELECT id, lowered(plain COLLATE "C") AS low, below(english) FROM words
TABLE shown
