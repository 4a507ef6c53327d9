-- Rows as values, and domains over and within arrays.
CREATE TABLE t (k int PRIMARY KEY, b text, d date);
INSERT INTO t VALUES (1, 'x', '2024-01-01'), (2, NULL, NULL);
SELECT (r).b, (r).*, r IS NULL, r IS NOT NULL FROM (SELECT t AS r FROM t LIMIT 5) q;
SELECT (unnest(array_agg(t))).* FROM t;
SELECT ((array_agg(t ORDER BY k DESC))[1]).k FROM t;
SELECT (lag(t) OVER (ORDER BY k)).b FROM t;
SELECT * FROM unnest(ARRAY(SELECT t FROM t ORDER BY k)) WITH ORDINALITY;
SELECT (e).key, (e).value FROM (SELECT jsonb_each('{"a":1,"b":2}') AS e) q;
SELECT (NULL::t).k, (ROW(1.4, 'y', '2024-02-02')::t).*, to_json(ROW(1, NULL, NULL)::t);
SELECT ROW(1)::t; -- fails
SELECT q.*, v.* FROM t, LATERAL (SELECT t.*) q, LATERAL (VALUES (t.*)) v;
INSERT INTO t VALUES (2, 'z') ON CONFLICT (k) DO UPDATE SET (k, b, d) = ROW(excluded.*) RETURNING *;
CREATE VIEW v AS SELECT (t).k AS key, (SELECT to_jsonb(t)) AS whole, (ROW(k, b, d)::t).* FROM t;
TABLE v;
CREATE DOMAIN positive AS int NOT NULL DEFAULT 1 CHECK (VALUE > 0);
CREATE DOMAIN few AS positive[] CHECK (cardinality(VALUE) < 3);
CREATE TABLE d (ps positive[], f few);
INSERT INTO d VALUES ('{1,7}', '{3}'), (NULL, NULL), (DEFAULT, '{}');
INSERT INTO d VALUES ('{1,0}'); -- fails
INSERT INTO d VALUES ('{NULL}'); -- fails
UPDATE d SET ps[1] = -1; -- fails
UPDATE d SET f = '{-1}'; -- fails
UPDATE d SET ps[1] = 2 RETURNING ps::text, pg_typeof(ps), pg_typeof(f);
SELECT ARRAY[1, 2]::positive[]::text, (random() * 0 + 1)::positive, 'positive[]'::regtype;
SELECT ARRAY[1, 0]::positive[]; -- fails
SELECT ARRAY[1, 2, 3]::few; -- fails
ALTER DOMAIN positive ADD CHECK (VALUE < 9) NOT VALID;
INSERT INTO d VALUES ('{9}'); -- fails
SELECT format_type(atttypid, atttypmod), typname FROM pg_attribute JOIN pg_type y ON y.oid = atttypid WHERE attrelid = 'd'::regclass AND attnum > 0;
ALTER TABLE d ADD p positive;
ALTER TABLE d ADD q positive DEFAULT NULL; -- fails
ALTER TABLE d ADD n int DEFAULT 0;
ALTER TABLE d ALTER n TYPE positive; -- fails
ALTER TABLE d ALTER n TYPE positive USING n + 2;
SELECT p, n FROM d;
SELECT column_name, domain_name, is_nullable FROM information_schema.columns WHERE table_name = 'd' AND table_schema = current_schema;
DROP DOMAIN few; -- fails
SELECT '+(int4,int4)'::regoperator, '-(NONE,int8)'::regoperator, '||/'::regoper;
CREATE TYPE shown_mood AS ENUM ('calm', 'cross')
CREATE TABLE shown_moods (k int PRIMARY KEY, m shown_mood, ms shown_mood[])
INSERT INTO shown_moods VALUES (1, 'cross', '{calm}')
SELECT ROW(k, m)::text, ROW(ms)::text FROM shown_moods
