-- Text search objects, operators, casts and range types, and what uses them.
CREATE SCHEMA tools;
CREATE EXTENSION unaccent SCHEMA tools;
CREATE EXTENSION bloom;
CREATE TEXT SEARCH DICTIONARY tools.stops (TEMPLATE = simple, STOPWORDS = english, ACCEPT = false);
CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = tools.unaccent, RULES = 'unaccent');
CREATE TEXT SEARCH CONFIGURATION tools.words (COPY = french);
ALTER TEXT SEARCH CONFIGURATION tools.words ALTER MAPPING FOR word, hword WITH tools.unaccent, tools.stops, french_stem;
ALTER TEXT SEARCH CONFIGURATION tools.words ALTER MAPPING FOR hword_part WITH plain, simple;
COMMENT ON TEXT SEARCH CONFIGURATION tools.words IS 'Without accents';
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE FUNCTION mood_of(int) RETURNS mood LANGUAGE sql IMMUTABLE
  AS $$SELECT CASE WHEN $1 > 0 THEN 'glad'::public.mood ELSE 'sad' END$$;
CREATE CAST (int AS mood) WITH FUNCTION mood_of(int) AS ASSIGNMENT;
CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT;
COMMENT ON CAST (varchar AS mood) IS 'For JDBC';
CREATE FUNCTION tools.says(text, mood) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT $1 = $2::text';
CREATE OPERATOR tools.=== (FUNCTION = tools.says, LEFTARG = text, RIGHTARG = mood, RESTRICT = eqsel);
CREATE OPERATOR *** (FUNCTION = repeat, LEFTARG = text, RIGHTARG = int);
CREATE OPERATOR ==== (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int, COMMUTATOR = ====);
CREATE FUNCTION seconds(time, time) RETURNS float8 LANGUAGE sql IMMUTABLE AS 'SELECT extract(epoch FROM $1 - $2)::float8';
CREATE TYPE tools.hours AS RANGE (subtype = time, subtype_diff = seconds);
CREATE TYPE textrange AS RANGE (subtype = text, multirange_type_name = alphabets);
CREATE TABLE notes (
  id int PRIMARY KEY, body text CHECK (body *** 2 <> ''), title varchar(20), mood mood GENERATED ALWAYS AS (id::mood) STORED,
  words tsvector GENERATED ALWAYS AS (to_tsvector('tools.words', body)) STORED, language regconfig DEFAULT 'tools.words',
  during tools.hours DEFAULT tools.hours('1:00', '2:00', '[]'), letters textrange[], EXCLUDE USING gist (during WITH &&));
CREATE INDEX ON notes USING gin (to_tsvector('tools.words', body));
CREATE INDEX ON notes (title varchar_pattern_ops, id DESC) WITH (fillfactor = 80);
CREATE INDEX ON notes USING bloom (id, body) WITH (length = 80);
CREATE INDEX ON notes ((body *** 2));
INSERT INTO notes (id, body, letters) VALUES (1, 'Hôtels de la Méditerranée', ARRAY[textrange('', 'b')]);
CREATE VIEW a_notes AS
  SELECT body OPERATOR(tools.===) mood AS says, id::mood, to_tsvector('tools.words', body) AS words, tools.unaccent('plain', body) FROM notes;
CREATE STATISTICS tools.of_notes (ndistinct, mcv) ON id, title, lower(body), (id + 1) FROM notes;
ALTER STATISTICS tools.of_notes SET STATISTICS 50;
COMMENT ON STATISTICS tools.of_notes IS 'for reports';
