-- Text search configurations and dictionaries of users.
CREATE TEXT SEARCH DICTIONARY plain_english (TEMPLATE = pg_catalog.simple, STOPWORDS = english)
CREATE TEXT SEARCH DICTIONARY only_stops (TEMPLATE = simple, STOPWORDS = 'german', ACCEPT = false)
CREATE TEXT SEARCH DICTIONARY all_stems (TEMPLATE = snowball, LANGUAGE = english)
CREATE TEXT SEARCH DICTIONARY all_stems (TEMPLATE = snowball, LANGUAGE = english) -- fails
CREATE TEXT SEARCH DICTIONARY bad (TEMPLATE = snowball) -- fails
CREATE TEXT SEARCH DICTIONARY bad (TEMPLATE = snowball, LANGUAGE = klingon) -- fails
CREATE TEXT SEARCH DICTIONARY bad (TEMPLATE = simple, COLOUR = red) -- fails
CREATE TEXT SEARCH DICTIONARY bad (TEMPLATE = simple, STOPWORDS = klingon) -- fails
CREATE TEXT SEARCH DICTIONARY bad (TEMPLATE = none_such) -- fails
CREATE TEXT SEARCH DICTIONARY bad (STOPWORDS = english) -- fails
SELECT d, w, ts_lexize(d::regdictionary, w) FROM unnest(ARRAY['plain_english', 'only_stops', 'all_stems', 'english_stem']) d, unnest(ARRAY['The', 'und', 'Flying']) w
CREATE TEXT SEARCH CONFIGURATION docs (COPY = pg_catalog.english)
CREATE TEXT SEARCH CONFIGURATION bare (PARSER = default)
CREATE TEXT SEARCH CONFIGURATION bad (PARSER = default, COPY = english) -- fails
CREATE TEXT SEARCH CONFIGURATION bad (PARSER = other) -- fails
CREATE TEXT SEARCH CONFIGURATION bad (COPY = other) -- fails
SELECT to_tsvector('docs', 'The flying swifts und 3 well-known owls at a.org/nest'), to_tsvector('bare', 'The flying swifts')
ALTER TEXT SEARCH CONFIGURATION docs ALTER MAPPING FOR asciiword, asciihword WITH only_stops, plain_english
ALTER TEXT SEARCH CONFIGURATION docs DROP MAPPING FOR url_path, uint
ALTER TEXT SEARCH CONFIGURATION docs DROP MAPPING FOR uint -- fails
ALTER TEXT SEARCH CONFIGURATION docs DROP MAPPING IF EXISTS FOR uint
ALTER TEXT SEARCH CONFIGURATION docs ADD MAPPING FOR word WITH simple -- fails
ALTER TEXT SEARCH CONFIGURATION docs ADD MAPPING FOR noun WITH simple -- fails
ALTER TEXT SEARCH CONFIGURATION docs ADD MAPPING FOR uint WITH nothing -- fails
ALTER TEXT SEARCH CONFIGURATION docs ALTER MAPPING REPLACE english_stem WITH all_stems
ALTER TEXT SEARCH CONFIGURATION bare ADD MAPPING FOR asciiword WITH only_stops
ALTER TEXT SEARCH CONFIGURATION bare ADD MAPPING FOR uint WITH simple
SELECT to_tsvector('docs', 'The flying swifts und 3 well-known owls at a.org/nest'), to_tsvector('bare', 'eins 1 und 2')
SELECT to_tsquery('docs', 'flying & the'), phraseto_tsquery('docs', 'flying und swifts'), websearch_to_tsquery('docs', 'swifts -owls'), plainto_tsquery('docs', 'Flying owls')
SELECT ts_headline('docs', 'The flying swifts fly', to_tsquery('docs', 'flying')), ts_headline('docs', 'The flying swifts', to_tsquery('docs', 'swifts'), 'StartSel=[, StopSel=]'), jsonb_to_tsvector('docs', '{"a": "flying owls"}', '["string"]')
SELECT alias, token, dictionaries, dictionary, lexemes FROM ts_debug('docs', 'und flying 3') -- ordered
SELECT maptokentype, mapseqno, mapdict::regdictionary FROM pg_ts_config_map WHERE mapcfg = 'docs'::regconfig
SELECT dictname, dictinitoption FROM pg_ts_dict WHERE dictnamespace = current_schema::regnamespace
ALTER TEXT SEARCH DICTIONARY only_stops (STOPWORDS = french, ACCEPT)
SELECT ts_lexize('only_stops', 'und'), ts_lexize('only_stops', 'avec'), to_tsvector('docs', 'the avec owls')
ALTER TEXT SEARCH DICTIONARY only_stops (STOPWORDS = german, ACCEPT = false)
CREATE TABLE pages (id int PRIMARY KEY, language regconfig DEFAULT 'docs', body text, words tsvector GENERATED ALWAYS AS (to_tsvector('docs', body)) STORED, own tsvector GENERATED ALWAYS AS (to_tsvector(language, body)) STORED)
CREATE INDEX pages_body ON pages USING gin (to_tsvector('docs', body))
INSERT INTO pages (id, body) VALUES (1, 'The flying swifts'), (2, 'owls und swifts')
INSERT INTO pages (id, language, body) VALUES (3, 'english', 'The flying owls')
SELECT * FROM pages
SELECT id, to_tsvector(language, body), language::text FROM pages
SELECT id FROM pages WHERE language::text = 'docs'
SELECT id FROM pages WHERE to_tsvector('docs', body) @@ to_tsquery('docs', 'flying')
SELECT id, to_tsvector(lower('DOCS' || left(body, 0))::regconfig, body) FROM pages
SELECT pg_get_indexdef('pages_body'::regclass, 1, true)
CREATE VIEW found AS SELECT id, to_tsvector('bare', body) AS words FROM pages
ALTER TEXT SEARCH CONFIGURATION bare RENAME TO naked
COMMENT ON TEXT SEARCH CONFIGURATION naked IS 'few words'
SELECT words, obj_description('naked'::regconfig, 'pg_ts_config') FROM found
SELECT 'bare'::regconfig -- fails
DROP TEXT SEARCH CONFIGURATION naked -- fails
DROP TEXT SEARCH DICTIONARY plain_english -- fails
DROP TEXT SEARCH CONFIGURATION docs -- fails
DROP VIEW found
DROP TABLE pages
DROP TEXT SEARCH DICTIONARY plain_english CASCADE
DROP TEXT SEARCH CONFIGURATION docs -- fails
DROP TEXT SEARCH CONFIGURATION IF EXISTS docs, naked
