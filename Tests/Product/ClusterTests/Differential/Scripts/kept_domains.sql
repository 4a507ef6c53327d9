-- A value keeps its domain through queries
CREATE DOMAIN d AS int CHECK (VALUE > 0)
CREATE DOMAIN n AS varchar(3) NOT NULL
CREATE TYPE holder AS (f d)
CREATE TABLE t (id int PRIMARY KEY, v d, a d[], s n, h holder)
INSERT INTO t VALUES (1, 2, '{3}', 'a', ROW(4))
CREATE VIEW vw AS SELECT id, v, a, 1::d AS w, v + 1 AS plain FROM t
CREATE FUNCTION same(anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1'
SELECT pg_typeof(v), pg_typeof(a), pg_typeof(a[1]), pg_typeof(w), pg_typeof(plain) FROM vw
SELECT pg_typeof(x), pg_typeof(y) FROM (SELECT v x, 1::d y FROM t) s
SELECT pg_typeof((SELECT v FROM t)), pg_typeof(coalesce((SELECT v FROM t), v)), pg_typeof(nullif(v, 1)), pg_typeof(ARRAY(SELECT v FROM t)), pg_typeof((h).f), pg_typeof(same(v)), pg_typeof(abs(v)) FROM t
SELECT pg_typeof(array_append(a, v)), pg_typeof(array_append(a, 1)), pg_typeof(a || v), pg_typeof(a || a), pg_typeof(a || 1), pg_typeof(array_remove(a, NULL)), pg_typeof(cardinality(a)), pg_typeof(ARRAY[a]), pg_typeof(array_fill(v, '{2}')), pg_typeof(s || s) FROM t
SELECT pg_typeof(min(v)), pg_typeof(array_agg(v)), pg_typeof(array_agg(a)), pg_typeof(max(a)), pg_typeof(max(s)) FROM t
SELECT pg_typeof(lag(v) OVER ()), pg_typeof(lag(v, 1, 5) OVER ()), pg_typeof(unnest(a)) FROM t
WITH w AS (SELECT v, 2::d z FROM t), u AS (UPDATE t SET v = 2 RETURNING v AS r) SELECT pg_typeof(v), pg_typeof(z), pg_typeof(r) FROM w, u
SELECT pg_typeof(x), pg_typeof(y) FROM (SELECT v x, v y FROM t UNION ALL SELECT v, 1 FROM t) s
SELECT pg_typeof(x), pg_typeof(y) FROM (VALUES (1::d, 1::d), (2::d, 2)) s (x, y)
SELECT pg_typeof(x), (SELECT pg_typeof(x)) FROM t, unnest(a) WITH ORDINALITY u (x, o)
SELECT pg_typeof(v) FROM t JOIN (SELECT 2 AS v) s USING (v)
SELECT pg_typeof(v), pg_typeof(count(*)) FROM t GROUP BY v
CREATE TABLE c AS SELECT g, v, s, 1::d AS w, v + 1 AS z, ARRAY[s] AS l FROM generate_series(1, 2) g LEFT JOIN t ON id = g
SELECT attname, atttypid::regtype, atttypmod FROM pg_attribute WHERE attrelid = 'c'::regclass AND attnum > 0
SELECT g, v, s, w, z, l::text FROM c
INSERT INTO c (v, s) VALUES (-1, 'a') -- fails
INSERT INTO c (v) VALUES (1) -- fails
DROP TABLE t CASCADE
DROP DOMAIN d -- fails
-- A check sees the collation of the domain below its own
CREATE DOMAIN bytes AS text COLLATE "C"
CREATE DOMAIN capitals AS bytes CHECK (upper(VALUE) = VALUE)
CREATE DOMAIN word AS bytes CHECK (VALUE ~ '^\w+$')
SELECT 'é'::capitals, 'a'::word
SELECT 'a'::capitals -- fails
SELECT 'é'::word -- fails
CREATE TABLE letters (c capitals, w word)
INSERT INTO letters VALUES ('é', 'a')
INSERT INTO letters VALUES ('A', 'é') -- fails
-- The columns of views and the variables of functions.
CREATE DOMAIN wingspan AS numeric(4, 1) NOT NULL
CREATE TABLE wings (span wingspan, spans wingspan[])
INSERT INTO wings VALUES (40, '{41}')
CREATE VIEW wing_view AS SELECT span, spans, span + 1 AS more, 3::wingspan AS made FROM wings
CREATE MATERIALIZED VIEW wing_copy AS SELECT * FROM wing_view
SELECT attrelid::regclass::text, attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid IN ('wing_view'::regclass, 'wing_copy'::regclass) AND attnum > 0
SELECT column_name::text, domain_name::text, data_type::text, is_nullable::text, numeric_precision::int FROM information_schema.columns WHERE table_name = 'wing_view'
SELECT pg_typeof(span)::text, pg_typeof(spans)::text, pg_typeof(more)::text FROM wing_copy
CREATE FUNCTION wing_types(a wingspan) RETURNS text LANGUAGE plpgsql AS $$ DECLARE b wingspan := 1; c wing_view.span%TYPE := 2; d b%TYPE := 3; e wingspan[]; w wings := ROW(1, NULL); BEGIN RETURN concat_ws(' ', pg_typeof(a), pg_typeof($1), pg_typeof(b), pg_typeof(c), pg_typeof(d), pg_typeof(e), pg_typeof(e[1]), pg_typeof(w), pg_typeof(w.span), pg_typeof(b + 1)); END $$
CREATE FUNCTION wing_type(a wingspan) RETURNS text LANGUAGE sql AS $$ SELECT pg_typeof(a) || ' ' || pg_typeof($1) $$
CREATE FUNCTION wing_steps(a wingspan) RETURNS text LANGUAGE sql AS $$ SELECT 1; SELECT pg_typeof(a) || ' ' || pg_typeof($1) $$
SELECT wing_types(1), wing_type(1), wing_steps(1)
CREATE FUNCTION any_type(anyelement) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN pg_typeof($1); END'
CREATE FUNCTION wing_pair(OUT a wingspan, OUT b int) LANGUAGE sql AS 'SELECT 1, 2'
CREATE FUNCTION wing_records() RETURNS text LANGUAGE plpgsql AS 'DECLARE r record; s record; BEGIN SELECT span INTO r FROM wings; FOR s IN TABLE wings LOOP RETURN pg_typeof(r.span)::text || pg_typeof(s.spans); END LOOP; END'
SELECT any_type(a), any_type(1.0), any_type(b), wing_records() FROM wing_pair()
CREATE TABLE wing_like (LIKE wing_view, note text)
CREATE FUNCTION wing_note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.note := pg_typeof(NEW.span); RETURN NEW; END'
CREATE TRIGGER noted BEFORE INSERT OR UPDATE ON wing_like FOR EACH ROW EXECUTE FUNCTION wing_note()
INSERT INTO wing_like TABLE wing_view RETURNING note
UPDATE wing_like SET more = 1 RETURNING note
CREATE OR REPLACE VIEW wing_view AS SELECT span::numeric(4, 1), spans, span + 1 AS more, 3::wingspan AS made FROM wings -- fails
