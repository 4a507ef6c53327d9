-- IMMUTABLE functions whose bodies depend on settings
CREATE FUNCTION joined(text[]) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT array_to_string($1, ' ') $$
CREATE FUNCTION day_of(timestamptz) RETURNS date LANGUAGE sql IMMUTABLE STRICT AS $$ SELECT $1::date $$
CREATE FUNCTION in_utc(s varchar) RETURNS timestamp LANGUAGE plpgsql IMMUTABLE STRICT AS $$ BEGIN RETURN s::timestamptz AT TIME ZONE 'UTC'; END $$
CREATE FUNCTION labelled(text[], int) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT concat_ws('/', joined($1), $2) $$
CREATE FUNCTION unpromised(text[]) RETURNS text LANGUAGE sql STABLE AS $$ SELECT array_to_string($1, ' ') $$
SET TimeZone = 'Asia/Tokyo'
CREATE TABLE posts (id int PRIMARY KEY, tags text[], at timestamptz, doc jsonb, day date GENERATED ALWAYS AS (day_of(at)) STORED, sent timestamp GENERATED ALWAYS AS (in_utc(doc ->> 'sent')) STORED, score float8 GENERATED ALWAYS AS ((doc ->> 'score')::float8) STORED) WITH (fillfactor = '70')
INSERT INTO posts VALUES (1, '{a,b}', '2020-01-01 20:00Z', '{"sent": "2020-05-05T10:00:00+02:00", "score": 1.5}'), (2, '{c}', '2020-01-01 10:00Z', '{}')
CREATE UNIQUE INDEX posts_tags ON posts (joined(tags))
CREATE INDEX posts_day ON posts (day_of(at)) WHERE labelled(tags, id) <> ''
CREATE INDEX posts_all_days ON posts (day_of(at))
CREATE INDEX posts_words ON posts USING gin (to_tsvector('simple', joined(tags)))
CREATE INDEX ON posts (unpromised(tags)) -- fails
CREATE INDEX ON posts (array_to_string(tags, ' ')) -- fails
CREATE INDEX ON posts (joined(ARRAY[at::text])) -- fails
INSERT INTO posts VALUES (3, '{a b}', NULL, NULL) -- fails
INSERT INTO posts VALUES (3, '{a b}', NULL, NULL) ON CONFLICT (joined(tags)) DO NOTHING
SELECT indexdef FROM pg_indexes WHERE indexname = 'posts_tags'
SELECT generation_expression FROM information_schema.columns WHERE table_schema = current_schema() AND column_name = 'day'
SELECT id, day, sent, score FROM posts
SELECT id FROM posts WHERE joined(tags) = 'a b'
SELECT id FROM posts WHERE day_of(at) = '2020-01-02'
SELECT id FROM posts WHERE to_tsvector('simple', joined(tags)) @@ 'c'
UPDATE posts SET at = now(), tags = tags || to_char(now(), 'YYYY') WHERE id = 2
SELECT day = current_date, joined(tags) = 'c ' || to_char(now(), 'YYYY') FROM posts WHERE day_of(at) = current_date
ALTER TABLE posts ALTER COLUMN tags TYPE varchar(20)[]
SELECT id FROM posts WHERE joined(tags) = 'a b'
SET TimeZone = 'UTC'
SELECT id FROM posts WHERE at::date = '2020-01-01'
RESET TimeZone
-- Another body for a function in a default and a check
CREATE FUNCTION first_state() RETURNS text LANGUAGE sql AS $$ SELECT 'new' $$
CREATE FUNCTION is_short(text) RETURNS bool LANGUAGE sql IMMUTABLE AS $$ SELECT length($1) < 6 $$
CREATE TABLE tickets (id int PRIMARY KEY, state text DEFAULT upper(first_state()) CHECK (is_short(state)))
INSERT INTO tickets VALUES (1)
CREATE OR REPLACE FUNCTION first_state() RETURNS text LANGUAGE sql AS $$ SELECT 'received' $$
INSERT INTO tickets VALUES (2) -- fails
BEGIN
CREATE OR REPLACE FUNCTION is_short(text) RETURNS bool LANGUAGE sql IMMUTABLE AS $$ SELECT length($1) < 10 $$
INSERT INTO tickets VALUES (2) RETURNING state
ROLLBACK
INSERT INTO tickets VALUES (2) -- fails
CREATE OR REPLACE FUNCTION is_short(text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RETURN length($1) BETWEEN 4 AND 10; END $$
INSERT INTO tickets VALUES (2) RETURNING state
INSERT INTO tickets VALUES (3, 'no') -- fails
CREATE OR REPLACE FUNCTION first_state() RETURNS text LANGUAGE sql AS $$ SELECT 'open' || count(*) FROM posts $$
INSERT INTO tickets VALUES (3)
SELECT * FROM tickets
DROP FUNCTION first_state() -- fails
DROP FUNCTION is_short(text) -- fails
-- A default whose function names what is not there yet, or returns NULL for now
SET check_function_bodies = off
CREATE FUNCTION next_label() RETURNS text LANGUAGE sql AS $$ SELECT 'n' || nextval('labels') $$
CREATE FUNCTION caller() RETURNS text LANGUAGE sql AS $$ SELECT NULL::text $$
RESET check_function_bodies
CREATE TABLE parcels (label text DEFAULT next_label() || next_label(), sender text DEFAULT caller())
INSERT INTO parcels DEFAULT VALUES -- fails
CREATE SEQUENCE labels
CREATE OR REPLACE FUNCTION caller() RETURNS text LANGUAGE sql AS $$ SELECT 'ann' $$
INSERT INTO parcels DEFAULT VALUES RETURNING *
-- Defaults that the session computes
CREATE TABLE audits (n int DEFAULT nextval(('audit_numbers'::text)::regclass), note text, xact bigint DEFAULT txid_current(), query text DEFAULT current_query())
INSERT INTO audits (note) VALUES ('early') -- fails
CREATE SEQUENCE audit_numbers
INSERT INTO audits (note) VALUES ('a'), ('b') RETURNING n, xact = txid_current(), left(query, 18)
INSERT INTO audits (note) SELECT state FROM tickets RETURNING n
UPDATE audits SET n = DEFAULT WHERE note = 'a' RETURNING n
ALTER TABLE audits ADD COLUMN since xid8 DEFAULT pg_current_xact_id()
SELECT count(DISTINCT since::text), count(since) FROM audits
-- ON CONFLICT sets the primary key
CREATE TABLE codes (code int PRIMARY KEY, owner text UNIQUE, uses int DEFAULT 0)
CREATE TABLE attempts (code int REFERENCES codes ON UPDATE CASCADE)
INSERT INTO codes VALUES (1, 'ann'), (2, 'bob')
INSERT INTO attempts VALUES (1)
INSERT INTO codes VALUES (3, 'ann'), (4, 'cy'), (2, 'bob') ON CONFLICT (owner) DO UPDATE SET code = excluded.code, uses = codes.uses + 1 RETURNING *, xmax = 0 -- ordered
INSERT INTO codes VALUES (4, 'ann') ON CONFLICT (owner) DO UPDATE SET code = excluded.code -- fails
INSERT INTO codes VALUES (4, 'x') ON CONFLICT (code) DO UPDATE SET code = codes.code + 10
INSERT INTO codes SELECT 14, 'y' FROM posts WHERE id = 1 ON CONFLICT (code) DO UPDATE SET code = 15 RETURNING owner
INSERT INTO codes VALUES (15, 'x'), (16, 'z') ON CONFLICT (code) DO UPDATE SET code = 16 -- fails
SELECT * FROM codes LEFT JOIN attempts USING (code)
SELECT code FROM codes WHERE owner = 'cy'
-- ON DELETE sets some columns
CREATE TABLE members (team int, id int, PRIMARY KEY (team, id))
CREATE TABLE tasks (team int NOT NULL, owner int, reviewer int DEFAULT 0, CONSTRAINT owned FOREIGN KEY (team, owner) REFERENCES members ON DELETE SET NULL (owner))
ALTER TABLE tasks ADD CONSTRAINT reviewed FOREIGN KEY (team, reviewer) REFERENCES members ON DELETE SET DEFAULT (reviewer)
ALTER TABLE tasks ADD FOREIGN KEY (team, owner) REFERENCES members ON DELETE SET NULL (reviewer) -- fails
ALTER TABLE tasks ADD FOREIGN KEY (team, owner) REFERENCES members ON DELETE SET NULL (nobody) -- fails
INSERT INTO members VALUES (1, 0), (1, 1), (1, 2)
INSERT INTO tasks VALUES (1, 1, 2), (1, 2, 1)
ALTER TABLE tasks ALTER COLUMN owner TYPE bigint
DELETE FROM members WHERE id = 1
SELECT * FROM tasks
SELECT pg_get_constraintdef(oid), confdelsetcols FROM pg_constraint WHERE conrelid = 'tasks'::regclass
-- Another primary key, while foreign keys refer to a unique column
CREATE TABLE paths (id int PRIMARY KEY, wide bigint NOT NULL UNIQUE, parent bigint REFERENCES paths (wide))
CREATE TABLE visits (path bigint REFERENCES paths (wide) ON DELETE CASCADE)
INSERT INTO paths VALUES (1, 10, NULL), (2, 20, 10)
INSERT INTO visits VALUES (10), (20)
ALTER TABLE paths DROP COLUMN id
ALTER TABLE paths ADD PRIMARY KEY (wide)
INSERT INTO visits VALUES (30) -- fails
DELETE FROM paths WHERE wide = 10 -- fails
DELETE FROM paths WHERE wide = 20
SELECT * FROM visits
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE confrelid = 'paths'::regclass
-- Derived names that are too long
CREATE TABLE a_table_whose_name_leaves_no_room_at_all_for_any_of_the_suffixes (id serial PRIMARY KEY, a_column_whose_name_is_also_rather_long_indeed int UNIQUE CHECK (a_column_whose_name_is_also_rather_long_indeed > 0) REFERENCES codes, CHECK (true), CHECK (1 < 2))
CREATE TABLE brief (a_column_whose_name_leaves_no_room_for_the_tables_name_or_more serial UNIQUE, größenmäßig_überaus_üppige_änderungen_ähnlich_öder int REFERENCES codes)
SELECT conname FROM pg_constraint WHERE conrelid::regclass::text ~ '^(a_table|brief)' AND connamespace = current_schema()::regnamespace
SELECT relname FROM pg_class WHERE relname ~ '^(a_table|brief)' AND relnamespace = current_schema()::regnamespace
-- An aggregate beside the built-in ones of its name
CREATE FUNCTION larger(uuid, uuid) RETURNS uuid LANGUAGE sql IMMUTABLE STRICT AS $$ SELECT greatest($1, $2) $$
CREATE AGGREGATE max(uuid) (sfunc = larger, stype = uuid)
CREATE VIEW greatest_ids AS SELECT max(md5(id::text)::uuid) AS hashed, max(id) AS plain FROM tickets
SELECT * FROM greatest_ids
SELECT id, max(md5(id::text)::uuid) OVER (ORDER BY id) FROM tickets
SELECT min(md5(id::text)::uuid) FROM tickets -- fails
-- Functions and small forms
SELECT date(at), count(*) FROM posts WHERE id = 1 GROUP BY date
SELECT lower(state), count(*) FROM tickets GROUP BY lower
SELECT id, state, count(*) FROM tickets GROUP BY (id, upper(state))
SELECT id, count(*) FROM tickets GROUP BY ROW(id, state) -- fails
SELECT (state, id > 1), count(*) FROM tickets GROUP BY (state, id > 1)
CREATE TABLE tokens (token text, hash varchar(255) GENERATED ALWAYS AS (sha256(token::bytea)) STORED)
INSERT INTO tokens VALUES ('a') RETURNING hash
CREATE UNLOGGED SEQUENCE quick
SELECT hashtext(repeat('é', n) || 'x'), hashtextextended(repeat('a', n), n - 3), hashint4(n - 3), hashint8((n - 5) * 3000000000), hashint8extended(-n, 7) FROM generate_series(0, 13) n
SELECT hashtext(''), hashname('a'), hashint2(-1::int2), hashoid(4000000000), uuid_hash(md5('a')::uuid), uuid_hash_extended(md5('a')::uuid, 1)
SELECT normalize(U&'a\0308\FB01')::bytea, normalize(U&'\00E4\FB01', NFD)::bytea, normalize(U&'a\0308\FB01', NFKC)::bytea, normalize(repeat(U&'\FDFA', 3), NFKD)::bytea
SELECT U&'a\0308' IS NORMALIZED, U&'a\0308' IS NFD NORMALIZED, 'plain' IS NOT NFKC NORMALIZED
SELECT pg_catalog.normalize('a', 'NFX') -- fails
SELECT pg_current_xact_id()::text = txid_current()::text
CREATE EXTENSION fuzzystrmatch
SELECT levenshtein(a, b), levenshtein(a, b, 2, 3, 4), levenshtein_less_equal(a, b, 9), levenshtein_less_equal(a, b, 1) > 1, soundex(a), soundex(b) FROM (VALUES ('kitten', 'sitting'), ('', 'Pfister'), ('Ashcraft', 'ärger'), (' o''Hara-lee', '12')) v (a, b)
SELECT difference('Anne', 'Ann'), difference('Anne', 'Andrew'), difference('Anne', 'Margaret')
SELECT levenshtein(repeat('a', 256), 'b') -- fails
DROP EXTENSION fuzzystrmatch
CREATE EXTENSION tsm_system_rows
SELECT count(DISTINCT id), (SELECT count(*) FROM tickets TABLESAMPLE system_rows(200)) FROM tickets TABLESAMPLE system_rows(2)
DROP EXTENSION tsm_system_rows
CREATE EXTENSION moddatetime
CREATE TABLE drafts (id int PRIMARY KEY, "changed at" timestamptz)
CREATE TRIGGER stamp BEFORE UPDATE ON drafts FOR EACH ROW EXECUTE FUNCTION moddatetime("changed at")
INSERT INTO drafts VALUES (1)
UPDATE drafts SET id = 2 RETURNING "changed at" = now()
SELECT pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgrelid = 'drafts'::regclass
DROP EXTENSION moddatetime -- fails
DROP EXTENSION moddatetime CASCADE
CREATE TRIGGER stamp BEFORE UPDATE ON drafts FOR EACH ROW EXECUTE FUNCTION moddatetime("changed at") -- fails
CREATE TABLE keyless (a int)
ALTER TABLE keyless ADD b int
SELECT max(attnum) = count(*), count(*) FILTER (WHERE NOT attisdropped), bool_or(atthasdef) FROM pg_attribute WHERE attrelid = 'keyless'::regclass AND attnum > 0
