-- Functions in SQL.
CREATE TABLE t (k int PRIMARY KEY, b text);
INSERT INTO t VALUES (1, 'x'), (2, 'x'), (3, NULL);
CREATE FUNCTION twice(anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[$1, $1]';
SELECT twice(k), twice(b), ((twice(t))[2]).k FROM t;
SELECT twice('x'); -- fails
CREATE FUNCTION undecided(int) RETURNS anyelement LANGUAGE sql AS 'SELECT 1'; -- fails
CREATE FUNCTION lowest(VARIADIC a anycompatiblearray) RETURNS anycompatible LANGUAGE sql AS 'SELECT min(x) FROM unnest(a) x';
SELECT lowest(k, 2.5), lowest(VARIADIC ARRAY[b, 'y']) FROM t;
CREATE FUNCTION backward(a anyarray) RETURNS SETOF anyelement LANGUAGE sql AS 'SELECT unnest(a) ORDER BY 1 DESC';
SELECT k, x, n FROM t, backward(ARRAY[k, 2]) WITH ORDINALITY r(x, n);
CREATE FUNCTION label(int) RETURNS text LANGUAGE sql AS 'SELECT b FROM t WHERE k = $1';
SELECT label(k), count(*) FROM t GROUP BY label(t.k) ORDER BY label(k); -- ordered
SELECT label(generate_series(2, 3)), label((rank() OVER ())::int);
SELECT label(generate_series(1, k)), count(*) FROM t GROUP BY 1;
WITH t(k, b) AS (VALUES (1, 'hidden')) SELECT label(1);
CREATE FUNCTION label(r t) RETURNS text LANGUAGE sql AS 'SELECT r.b || $1.k';
SELECT label(t), label(t.*) FROM t;
CREATE FUNCTION below(n int) RETURNS SETOF t LANGUAGE sql STRICT AS 'SELECT * FROM t WHERE k < coalesce(n, 9)';
SELECT below(3)::text, (below(2)).*;
SELECT * FROM below(NULL);
SELECT * FROM ROWS FROM (below(2), generate_series(1, 2));
CREATE VIEW v AS SELECT * FROM below((SELECT max(k) FROM t));
ALTER FUNCTION below(int) RENAME TO under;
ALTER FUNCTION under STABLE;
TABLE v;
DROP FUNCTION under; -- fails
SELECT table_name FROM information_schema.view_routine_usage WHERE table_schema = current_schema;
SELECT pg_get_functiondef('under'::regproc), pg_get_function_arguments('lowest'::regproc);
CREATE FUNCTION pair(n int, OUT a numeric, OUT b text) LANGUAGE sql AS 'SELECT n, n WHERE n > 1';
SELECT pair(k), p.* FROM t, pair(k) p;
CREATE FUNCTION start(n int) RETURNS int LANGUAGE sql AS 'SELECT generate_series(n, 5) LIMIT 3';
CREATE FUNCTION lists() RETURNS SETOF int[] LANGUAGE sql AS 'VALUES (ARRAY[1]), (ARRAY[2, 3])';
CREATE FUNCTION pg_temp.nothing() RETURNS void LANGUAGE sql AS 'SELECT 1';
SELECT start(2), lists(), pg_temp.nothing();
CREATE FUNCTION pg_temp.nothings() RETURNS SETOF void LANGUAGE sql AS 'SELECT pg_sleep(0)';
SELECT count(*) FROM pg_temp.nothings();
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FUNCTION less(positive) RETURNS positive LANGUAGE sql AS 'SELECT abs($1 - 1)';
SELECT less(2);
SELECT less(1); -- fails
SELECT less(0); -- fails
DROP DOMAIN positive; -- fails
CREATE FUNCTION put(anyelement) RETURNS t LANGUAGE sql AS 'INSERT INTO t VALUES (9, $1::text) RETURNING *';
SELECT * FROM put(true);
-- A volatile function may read the columns that its statement does not change.
CREATE TABLE staff (id int PRIMARY KEY, boss int, name text, boss_name text, unread int)
INSERT INTO staff VALUES (1, NULL, 'a'), (2, 1, 'b'), (3, 2, 'c')
CREATE FUNCTION name_of(int) RETURNS text LANGUAGE sql AS 'SELECT name FROM staff WHERE id = $1'
CREATE FUNCTION reports(int) RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM staff a JOIN staff b ON b.boss = a.id WHERE a.id = $1'
UPDATE staff SET boss_name = name_of(boss), unread = reports(id)
SELECT * FROM staff
