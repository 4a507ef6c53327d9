-- A change of a type may call any function.
CREATE TABLE readings (id text PRIMARY KEY, raw text, kind text CHECK (kind IS NOT NULL))
CREATE INDEX ON readings (raw)
CREATE TABLE kinds (id int PRIMARY KEY, name text)
CREATE TABLE calls (value text)
INSERT INTO kinds VALUES (7, 'swift'), (8, 'tern')
CREATE FUNCTION number_or_null(t text) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN t::int; EXCEPTION WHEN data_exception THEN RETURN NULL; END'
CREATE FUNCTION kind_id(t text) RETURNS int LANGUAGE sql STABLE AS 'SELECT id FROM kinds WHERE name = t'
CREATE FUNCTION noted(t text) RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO calls VALUES (t); RETURN -t::int; END'
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no trigger fires''; END'
BEGIN
ALTER TABLE readings ALTER raw TYPE int USING number_or_null(raw)
ROLLBACK
INSERT INTO readings SELECT n, CASE WHEN n % 3 = 0 THEN 'cloudy' ELSE n::text END, 'swift' FROM generate_series(1, 1200) n
CREATE TRIGGER refuse BEFORE UPDATE OR INSERT ON readings FOR EACH ROW EXECUTE FUNCTION refuse()
ALTER TABLE readings ALTER kind TYPE int USING kind_id(raw) -- fails
ALTER TABLE readings ALTER raw TYPE int USING noted(raw) -- fails
SELECT count(*) FROM calls
ALTER TABLE readings ALTER raw TYPE bigint USING number_or_null(raw) + 1, ALTER kind TYPE int USING kind_id(kind)
SELECT count(raw), sum(raw), sum(kind), pg_typeof(min(raw)) FROM readings
ALTER TABLE readings ALTER id TYPE int USING noted(id), ALTER kind TYPE text USING kind + number_or_null(id)
SELECT count(*), count(DISTINCT value) FROM calls
SELECT * FROM readings WHERE id = -5 OR raw = 9 ORDER BY id
SELECT attname, attnum FROM pg_attribute WHERE attrelid = 'readings'::regclass AND attnum > 0 ORDER BY 2

-- A function of a row as its column.
SELECT k.count FROM kinds k
SELECT k.to_jsonb, k.row_to_json::text, k.quote_literal FROM kinds k ORDER BY id
SELECT k.length FROM kinds k -- fails

-- The threshold of trigrams.
CREATE EXTENSION IF NOT EXISTS pg_trgm
PREPARE alike AS SELECT name FROM kinds WHERE name % 'swifts' ORDER BY 1
EXECUTE alike
SELECT set_limit(0.75)
SELECT show_limit(), current_setting('pg_trgm.similarity_threshold')
EXECUTE alike
SELECT set_limit(NULL)
SELECT set_limit(2) -- fails
BEGIN
SELECT set_limit(0.1)
ROLLBACK
SELECT show_limit()
RESET pg_trgm.similarity_threshold

-- A function of an extension may be marked as immutable.
CREATE EXTENSION IF NOT EXISTS unaccent
CREATE TABLE towns (name text)
CREATE INDEX ON towns (unaccent(name)) -- fails
ALTER FUNCTION unaccent IMMUTABLE -- fails
ALTER FUNCTION unaccent(int) IMMUTABLE -- fails
ALTER FUNCTION unaccent(text) IMMUTABLE PARALLEL SAFE
CREATE UNIQUE INDEX plain ON towns (lower(unaccent(name)))
INSERT INTO towns VALUES ('Zürich')
INSERT INTO towns VALUES ('zurich') -- fails
SELECT pronargs, provolatile FROM pg_proc WHERE proname = 'unaccent' ORDER BY 1
SELECT name FROM towns WHERE lower(unaccent(name)) = 'zurich'
SELECT pg_get_indexdef('plain'::regclass, 1, true)
ALTER FUNCTION unaccent(text) STABLE
CREATE INDEX ON towns (unaccent(name)) -- fails
INSERT INTO towns VALUES ('Genève')
SELECT name FROM towns WHERE lower(unaccent(name)) = 'geneve'
-- One IMMUTABLE wrapper of a stable function takes the result of another.
CREATE FUNCTION joined_tags(text[]) RETURNS text LANGUAGE sql IMMUTABLE AS $$SELECT array_to_string($1, '|')$$
CREATE FUNCTION marked_tags(text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN concat('#', $1); END$$
CREATE TABLE tagged_events (tags text[])
CREATE UNIQUE INDEX ON tagged_events (marked_tags(lower(joined_tags(tags))))
INSERT INTO tagged_events VALUES ('{a,B}')
INSERT INTO tagged_events VALUES ('{A|b}') -- fails
CREATE INDEX ON tagged_events (marked_tags(array_to_string(tags, ''))) -- fails
