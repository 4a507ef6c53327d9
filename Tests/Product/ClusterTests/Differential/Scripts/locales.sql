-- Runs in databases of several locales.
CREATE EXTENSION citext
CREATE EXTENSION pg_trgm
CREATE TABLE words (id int PRIMARY KEY, word text, caseless citext, document jsonb, lexemes tsvector GENERATED ALWAYS AS (to_tsvector('simple', word)) STORED)
INSERT INTO words SELECT id, word, word, jsonb_build_array(word) FROM unnest(ARRAY['É', 'é', 'f', 'B', 'a', '_', '1', 'éaé', 'Éa «b» c—d', '٣', U&'\00a0', '$', 'A']) WITH ORDINALITY given (word, id)
-- Patterns go by the collation.
SELECT id, word ~* 'é', word !~ '\w', word ~ '\d', word ~ '\s', word ~ '[[:punct:]]', word ~ '\ma\M', word ~* '[é]', word ILIKE 'é%', word SIMILAR TO '[[:alpha:]]+', word ~* ANY ('{é,x}') FROM words
SELECT id, regexp_like(word, 'é', 'i'), regexp_replace(word, '\w', 'x', 'g'), substring(word FROM '\w+'), regexp_split_to_array(word, '\W'), regexp_match(word, '[[:upper:]]'), regexp_count(word, '\w'), regexp_instr(word, '\w'), regexp_substr(word, '\w+') FROM words
SELECT id, regexp_matches(word, '\w', 'g'), regexp_split_to_table(word, '\W') FROM words
SELECT * FROM regexp_matches('éa', '\w', 'g')
SELECT id FROM words WHERE NOT word ~* 'é' AND regexp_like(word, '\w')
SELECT 'É' ~* 'é' COLLATE "C", regexp_like('É' COLLATE "C", 'é', 'i'), 'É'::name ~* 'é', '$' ~ '[[:punct:]]' COLLATE "en-x-icu", 'É' ~* 'é' COLLATE "C.utf8"
SELECT id, document @? '$[0] ? (@ like_regex "é" flag "i")', jsonb_path_match(document, '$[0] < "B"'), jsonb_path_query_array(document, '$[*] ? (@ like_regex "\\w")') FROM words
-- citext.
SELECT typinput, typsend, 'citext_eq'::regproc, pg_get_function_arguments('citext_eq'::regproc) FROM pg_type WHERE oid = 'citext'::regtype
SELECT id, caseless = 'é', caseless < 'f', caseless IN ('é', 'b'), caseless = ANY ('{é,b}'), caseless ~ 'é', caseless LIKE 'é%', strpos(caseless, 'é'::citext), replace(caseless, 'é'::citext, 'x'::citext), regexp_match(caseless, 'é'::citext), lower(caseless), caseless::text = word FROM words
SELECT id FROM words ORDER BY caseless, id -- ordered
SELECT count(DISTINCT caseless), lower(min(caseless)), lower(max(caseless)) FROM words WHERE id NOT IN (10, 11)
SELECT min(id), count(*) FROM words GROUP BY caseless
SELECT a.id, b.id FROM words a JOIN words b USING (caseless)
SELECT count(*) FROM (SELECT 'É'::citext UNION SELECT 'é'::citext UNION SELECT caseless FROM words) all_words
CREATE INDEX ON words (caseless)
SELECT opcname, opcdefault, pg_get_indexdef(indexrelid) FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0] WHERE indrelid = 'words'::regclass
SELECT id, caseless FROM words WHERE caseless = 'é'
SELECT id, caseless FROM words WHERE caseless > 'b' ORDER BY caseless, id -- ordered
CREATE TABLE names (name citext PRIMARY KEY, others citext[])
CREATE TABLE uses (name citext REFERENCES names)
INSERT INTO names VALUES ('É', '{É}'), ('Ann', '{A}')
INSERT INTO names VALUES ('é'), ('ANN') ON CONFLICT (name) DO NOTHING
INSERT INTO uses VALUES ('aNN')
SELECT name, 'é' = ANY (others) FROM names ORDER BY name -- ordered
SELECT names.name FROM names JOIN uses USING (name) WHERE name = 'ann'
-- The strings of jsonb have the database's order.
SELECT id FROM words ORDER BY document -- ordered
SELECT DISTINCT document FROM words ORDER BY 1 DESC -- ordered
SELECT DISTINCT ON (document) document, id FROM words ORDER BY document, id -- ordered
SELECT document, count(*) FROM words GROUP BY document ORDER BY document -- ordered
SELECT document FROM words UNION SELECT '["c"]' ORDER BY 1 -- ordered
SELECT id, rank() OVER (ORDER BY document), document < '["B"]', document BETWEEN '["a"]' AND '["f"]', jsonb_build_object(word, 1) >= '{"B": 1}' FROM words
SELECT array_agg(id ORDER BY document), jsonb_agg(DISTINCT document ORDER BY document) FROM words
SELECT id, greatest(document, '["B"]'), least(document, '["é"]', NULL, '{"b": ["Z"], "A": 1.0}'), greatest(ARRAY[document], ARRAY['["B"]'::jsonb]), document < ALL (ARRAY['["B"]', '["f"]']::jsonb[]), ARRAY[document] < ARRAY['["B"]'::jsonb] FROM words
SELECT greatest('{"b": ["Z", ""], "Aa": 1.0}'::jsonb, '{"b": ["a", ""], "Aa": 1.0}')
CREATE TYPE entry AS (id int, document jsonb)
SELECT id, (0, document)::entry < (0, '["B"]')::entry, least((0, document)::entry, (0, '["B"]')::entry) FROM words
SELECT array_agg(id ORDER BY ARRAY[document]), array_agg(id ORDER BY (0, document)::entry), array_agg(id ORDER BY ARRAY[ROW(document)]) FROM words
SELECT id FROM (SELECT document, id FROM words) pair ORDER BY pair -- ordered
SELECT DISTINCT ARRAY[document] FROM words ORDER BY 1 -- ordered
-- Text search and trigrams go by LC_CTYPE.
SELECT id, lexemes, word @@ 'éa', plainto_tsquery('english', word), websearch_to_tsquery('simple', word), to_tsvector('simple', document), ts_headline('simple', word, 'b'), ts_lexize('simple', word) FROM words
SELECT alias, token FROM ts_debug('simple', 'Éa «b» c—d')
SELECT id, cardinality(show_trgm(word)), similarity(word, 'a'), word <-> 'éa', word_similarity('a', word) FROM words
CREATE INDEX ON words USING gin (word gin_trgm_ops)
SELECT id FROM words WHERE word % 'a'
SELECT id FROM words WHERE word ILIKE '%éaé%'
ALTER TABLE words ADD CONSTRAINT plain CHECK (regexp_count(word, '\w') < 9 AND word !~* 'x' AND document < '{}')
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'plain'
-- A literal beside a name has the collation C.
SELECT id, word::name < 'B', 'B' >= word::name, word::name BETWEEN 'B' AND 'b', word::name < 'B'::text FROM words WHERE id IN (3, 4, 5, 13)
-- The functions of extensions are routines.
SELECT routine_name, routine_schema, routine_type, data_type, type_udt_name, routine_body, external_language, is_deterministic, is_null_call FROM information_schema.routines WHERE routine_name IN ('citext_eq', 'similarity', 'show_trgm', 'akeys')
SELECT ordinal_position, parameter_mode, data_type, udt_schema, udt_name FROM information_schema.parameters WHERE specific_name ~ '^citext_eq_[0-9]+$'
-- An index lists the collation that its key names.
CREATE TABLE keyed (a text, b text COLLATE "C")
CREATE INDEX keyed_c ON keyed (a COLLATE "C")
CREATE INDEX keyed_posix ON keyed (lower(a) COLLATE "POSIX")
CREATE INDEX keyed_default ON keyed (b COLLATE "default")
CREATE INDEX keyed_plain ON keyed (a)
SELECT indexrelid::regclass::text, collname FROM pg_index JOIN pg_collation c ON c.oid = indcollation[0] WHERE indrelid = 'keyed'::regclass
-- A check says that it compares bytes, whatever the database does.
CREATE TABLE checked (a text, b text, CHECK (a ~<~ b), CHECK (a COLLATE "C" < b))
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'checked'::regclass
INSERT INTO checked VALUES ('B', 'a')
INSERT INTO checked VALUES ('a', 'B') -- fails
-- A literal that becomes a name brings the collation C, wherever it stands.
SELECT id, word::name < ANY ('{B}'), word::name < ALL ('{B}'::name[]), word::name < ANY (ARRAY['B']), 'B' > ANY (ARRAY[word::name]), word < ANY ('{B}'::name[]), word::name BETWEEN 'B' AND 'z', (word::name, 1) < ('B', 1), word::name < 'B' COLLATE "en-x-icu" FROM words
SELECT id, greatest(word::name, 'B'), least(word::name, 'B'), greatest(word::name, 'B'::text), greatest(word::name, NULL, upper('b')::name), ARRAY[word::name] < '{B}', ARRAY[word]::name[] < ARRAY['B'::text::name] FROM words
SELECT id, CASE WHEN id > 0 THEN word::name END < 'B'::text, coalesce(word::name, 'x') < 'B'::text, nullif(word::name, 'x') < 'B'::text, ARRAY[word::name, 'x'] < ARRAY['B'::text::name], array_append(ARRAY[word::name], 'x') < ARRAY['B'::text::name], ARRAY[word COLLATE "en-x-icu"]::varchar[] < '{B}' FROM words
SELECT word::name FROM words UNION SELECT 'Z' ORDER BY 1 -- ordered
SELECT word FROM words UNION SELECT 'Z' COLLATE "C" ORDER BY 1 -- ordered
SELECT * FROM (SELECT word FROM words UNION ALL SELECT 'Z' COLLATE "sv-x-icu") together WHERE word > 'b' ORDER BY 1 -- ordered
SELECT * FROM (VALUES ('a'::text::name), ('B')) given ORDER BY 1 -- ordered
-- Indexes, generated columns and defaults say it too, and the catalog has the collations of their keys.
CREATE DOMAIN code AS text COLLATE "POSIX"
CREATE TABLE derived (a text, b text COLLATE "C", c code, n name, g boolean GENERATED ALWAYS AS (a ~<~ 'x') STORED, h boolean GENERATED ALWAYS AS (a COLLATE "C" < b) STORED, d boolean DEFAULT 'a'::text ~>~ 'B'::text)
CREATE INDEX derived_parts ON derived ((a ~>=~ 'x'), (a COLLATE "C" || 'x')) WHERE a ~<~ 'x' AND b < a COLLATE "C"
CREATE INDEX derived_keys ON derived (lower(b), lower(a), md5(c), lower(n), (a || b), coalesce(a, b), (b::varchar), (a::name), length(b), (length(b)::text), lower(a COLLATE "C"), lower(b) COLLATE "default", b COLLATE "default", a COLLATE "POSIX")
INSERT INTO derived (a, c) VALUES ('a', 'aÉ')
SELECT c < 'B', lower(c), a::code < 'B', lower('É'::code), collation for (c) FROM derived
ALTER TABLE derived ALTER n TYPE name COLLATE "C"
SELECT pg_get_indexdef(indexrelid), pg_get_expr(indpred, indrelid) FROM pg_index WHERE indexrelid = 'derived_parts'::regclass
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'derived'::regclass
SELECT attname, attcollation::regcollation, indcollation[attnum - 1]::regcollation FROM pg_attribute JOIN pg_index ON indexrelid = attrelid WHERE indrelid = 'derived'::regclass
CREATE TABLE divided (a text, b text COLLATE "C") PARTITION BY RANGE (a, b, lower(b), a COLLATE "POSIX")
SELECT unnest(partcollation)::regcollation FROM pg_partitioned_table WHERE partrelid = 'divided'::regclass
-- An index over all letters leads to more rows than a condition over ASCII wants.
CREATE INDEX ON words (lower(word))
SELECT id FROM words WHERE lower(word COLLATE "C") = 'É'
SELECT id FROM words WHERE lower(word COLLATE "C") IN ('é', 'a', 'B')
-- A variable's own collation comes before the database's.
CREATE TABLE codes (code text COLLATE "C")
CREATE FUNCTION compared(given text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE a text COLLATE "C" := given; b text := given; c codes.code%TYPE := given; r codes := ROW(given); BEGIN RETURN concat(given < 'B', a < 'B', b < 'B', c < 'B', r.code < 'B', a < upper(b)); END $$
SELECT compared('a'), compared('a' COLLATE "C")
