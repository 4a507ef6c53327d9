-- Migration tools compare these texts with their model.
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE TYPE pair AS (x int, y int)
CREATE DOMAIN small AS int CHECK (VALUE BETWEEN 0 AND 99)
CREATE DOMAIN mail AS varchar(20) CHECK (VALUE LIKE '%@%' OR VALUE IN ('a', 'b'))
CREATE FUNCTION twice(numeric) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN $1 * 2
CREATE TABLE w (i int, b bigint, n numeric, f float8, t text, v varchar(30), c char(3), y boolean, d date, s timestamp, z timestamptz, j jsonb, g int[], m mood, o small, e mail, p pair)
CREATE INDEX k0 ON w ((j['ring']), (j['a'][0]), (j[t]), (lower(v || '!')), (j ->> 'a'), ((j ->> 'a')::int), ((j ->> 'a')::int + 1), (j -> 'a' ->> 'b'), (j #>> '{a,b}'), (jsonb_extract_path_text(j, 'a', v)))
CREATE INDEX k1 ON w ((i + b * 2), ((i + b) * 2), (i - (b - 1)), (i - b - 1), (-i), (i + -1), (n * 2), (n * 1.5), (f * 2), (b + 5000000000), (i::text), ((i + 1)::numeric * 2), ((i + 1)::text || 'a'), (t::text || v || c))
CREATE INDEX k2 ON w ((coalesce(v, '')), (coalesce(b, 0)), (coalesce(n, i, -1)), (nullif(v, '')), (nullif(b, 0)), (greatest(i, b + 1)), (g[1]), (g[i + 1]), (g[1:2]), ((g || 1)[1]), (ARRAY[i, b]), (ARRAY[v, 'a']::text[]), (cardinality(g)))
CREATE INDEX k3 ON w ((left(v, 3)), (substring(v, 1, 2)), (substring(v FROM 1 FOR 2)), (trim(v)), (lower(trim(LEADING 'x' FROM t))), (btrim(v)), (position('a' IN t)), (overlay(t PLACING 'x' FROM 2)), (normalize(t, NFKC)), (md5(t)::uuid))
-- No key is an AT TIME ZONE alone: PostgreSQL 15.18 and 15.20 put different brackets around it.
CREATE INDEX k4 ON w ((extract(year FROM d)), ((z AT TIME ZONE 'UTC')::date), (timezone('UTC', z)), (date_trunc('day', s)), (date(s)), (s::date), (s + interval '1 day'), (d + 1), (make_interval(days => i)), (tsrange(s, NULL, '[]')))
CREATE INDEX k5 ON w ((CASE WHEN i > 0 THEN v ELSE 'x' END), (CASE i WHEN 1 THEN n WHEN 2 THEN 0 END), (1 + CASE WHEN y THEN CASE v WHEN 'a' THEN 1 END ELSE i + 2 END), (t IS NULL), (NOT y))
CREATE INDEX k6 ON w ((twice(i)), (twice(n + 1) + 1), (lower(e)), (o + 1), (i::small), (v::varchar(3)), (round(n, 2)), (n::numeric(5, 1)), (to_tsvector('english', coalesce(v, '') || ' ' || t)), (lower(t COLLATE "C")), (lower(t) COLLATE "C"), ((t || 'a') COLLATE "C"), ((p).x))
ALTER TABLE w ADD CONSTRAINT c0_0 CHECK (i IN (1, 2)), ADD CONSTRAINT c0_1 CHECK (b NOT IN (1, 2)), ADD CONSTRAINT c0_2 CHECK (v IN ('a', 'b')), ADD CONSTRAINT c0_3 CHECK (t IN ('a')), ADD CONSTRAINT c0_4 CHECK (c IN ('a', 'b')), ADD CONSTRAINT c0_5 CHECK (n IN (1, 2.5)), ADD CONSTRAINT c0_6 CHECK (m IN ('sad', 'glad')), ADD CONSTRAINT c0_7 CHECK (i IN (1, 2, b)), ADD CONSTRAINT c0_8 CHECK (e IN ('a', 'b')), ADD CONSTRAINT c0_9 CHECK (t = ANY ('{a,b}')), ADD CONSTRAINT c0_10 CHECK (t = ANY (ARRAY['a', 'b'])), ADD CONSTRAINT c0_11 CHECK (v = ANY (ARRAY['a', 'b'])), ADD CONSTRAINT c0_12 CHECK (1 = ANY (g) AND y)
ALTER TABLE w ADD CONSTRAINT c1_0 CHECK (i BETWEEN 1 AND 5), ADD CONSTRAINT c1_1 CHECK (n NOT BETWEEN 1 AND 5), ADD CONSTRAINT c1_2 CHECK (i BETWEEN SYMMETRIC 1 AND b), ADD CONSTRAINT c1_3 CHECK (i BETWEEN 1 AND 2 AND y), ADD CONSTRAINT c1_4 CHECK (y AND (i > 0 OR b > 0)), ADD CONSTRAINT c1_5 CHECK (y OR i > 0 AND NOT b > 0), ADD CONSTRAINT c1_6 CHECK (NOT (y AND i > 0)), ADD CONSTRAINT c1_7 CHECK ((t IS NULL) = (v IS NULL)), ADD CONSTRAINT c1_8 CHECK (i + 1 > b * 2)
ALTER TABLE w ADD CONSTRAINT c2_0 CHECK (v LIKE 'a%'), ADD CONSTRAINT c2_1 CHECK (t NOT ILIKE 'a%'), ADD CONSTRAINT c2_2 CHECK (t LIKE 'a!%' ESCAPE '!'), ADD CONSTRAINT c2_3 CHECK (v ~ '^a'), ADD CONSTRAINT c2_4 CHECK (t SIMILAR TO 'a%'), ADD CONSTRAINT c2_5 CHECK (length(v) > 0), ADD CONSTRAINT c2_6 CHECK (v <> ''), ADD CONSTRAINT c2_7 CHECK (y IS NOT TRUE), ADD CONSTRAINT c2_8 CHECK (y IS UNKNOWN), ADD CONSTRAINT c2_9 CHECK (y = true), ADD CONSTRAINT c2_10 CHECK (y = 't'), ADD CONSTRAINT c2_11 CHECK (i IS DISTINCT FROM b), ADD CONSTRAINT c2_12 CHECK (v IS NOT DISTINCT FROM 'a'), ADD CONSTRAINT c2_13 CHECK (i IS DISTINCT FROM NULL)
ALTER TABLE w ADD CONSTRAINT c3_0 CHECK (m = 'sad'), ADD CONSTRAINT c3_1 CHECK (d > '2020-01-01'), ADD CONSTRAINT c3_2 CHECK (n >= 0), ADD CONSTRAINT c3_3 CHECK (o > 0), ADD CONSTRAINT c3_4 CHECK (j ? 'a'), ADD CONSTRAINT c3_5 CHECK (j @> '{"a":1}'), ADD CONSTRAINT c3_6 CHECK ((j ->> 'a')::int > 0), ADD CONSTRAINT c3_7 CHECK ((j ->> 'a')::boolean), ADD CONSTRAINT c3_8 CHECK (j ->> 'a' IS NOT NULL), ADD CONSTRAINT c3_9 CHECK (num_nonnulls(i, t) = 1), ADD CONSTRAINT c3_10 CHECK (g <> '{}'), ADD CONSTRAINT c3_11 CHECK (y::int + (t IS NULL)::int = 1), ADD CONSTRAINT c3_13 CHECK ((s, s) OVERLAPS (s, s))
CREATE UNIQUE INDEX partial ON w (lower(v) text_pattern_ops, (i + 1) DESC) WHERE v IN ('a', 'b') AND t IS NULL
CREATE VIEW forms AS SELECT unnest(ARRAY[false, true]) AS pretty
SELECT indexrelid::regclass::text, k, pretty, pg_get_indexdef(indexrelid, k, pretty) FROM pg_index, generate_series(0, indnatts) k, forms WHERE indrelid = 'w'::regclass
SELECT pretty, pg_get_expr(indexprs, indrelid, pretty), pg_get_expr(indpred, indrelid, pretty) FROM pg_index, forms WHERE indexrelid = 'partial'::regclass
SELECT conname, pretty, pg_get_constraintdef(oid, pretty) FROM pg_constraint, forms WHERE connamespace = current_schema()::regnamespace
CREATE TABLE filled (a int DEFAULT -1, b int DEFAULT 1 + 2 * 3, c varchar(5) DEFAULT 'a', d timestamp DEFAULT (now() AT TIME ZONE 'utc'), e timestamptz DEFAULT CURRENT_TIMESTAMP + '1 day', f text[] DEFAULT ARRAY[]::text[], g jsonb DEFAULT jsonb_build_object('a', 1), h text DEFAULT gen_random_uuid()::text, i numeric DEFAULT extract(epoch FROM now()) * 1000, j mood DEFAULT 'sad'::mood, k jsonb DEFAULT '{}'::jsonb, l text DEFAULT 'a' || 1, m text GENERATED ALWAYS AS (c || ' ' || h) STORED, n date DEFAULT CURRENT_DATE + 1, o text DEFAULT lower(CURRENT_USER), p text DEFAULT current_setting('a.b', true), q varchar[] DEFAULT ARRAY['a']::varchar[])
SELECT adnum, pretty, pg_get_expr(adbin, adrelid, pretty) FROM pg_attrdef, forms WHERE adrelid = 'filled'::regclass
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER changed BEFORE UPDATE ON w FOR EACH ROW WHEN (OLD.v IS DISTINCT FROM NEW.v AND NEW.i IN (1, 2)) EXECUTE FUNCTION pass()
SELECT pretty, pg_get_triggerdef(oid, pretty) FROM pg_trigger, forms WHERE tgrelid = 'w'::regclass
CREATE TABLE parted (d date, v varchar(9), i int) PARTITION BY RANGE (extract(year FROM d), left(v, 1), (i + 1))
SELECT pg_get_partkeydef('parted'::regclass)
-- A dump has the shown form, and statements go on using the written one.
CREATE TABLE jobs (id int, state varchar(9), kind text, n int)
CREATE UNIQUE INDEX ON jobs (id) WHERE (((state)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])) AND (kind = ANY (ARRAY['x'::text, 'y'::text])) AND (n = ANY (ARRAY[1, 2])))
INSERT INTO jobs VALUES (1, 'a', 'x', 1), (1, 'b', 'x', 2) ON CONFLICT (id) WHERE state IN ('a', 'b') AND kind IN ('x', 'y') AND n IN (1, 2) DO NOTHING
ALTER TABLE jobs RENAME kind TO sort
ALTER TABLE jobs ALTER state TYPE varchar(20)
SELECT pg_get_indexdef('jobs_id_idx'::regclass)
