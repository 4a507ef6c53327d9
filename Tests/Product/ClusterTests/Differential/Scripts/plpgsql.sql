-- Control flow
CREATE FUNCTION fact(n int) RETURNS numeric LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN CASE WHEN n <= 1 THEN 1 ELSE n * fact(n - 1) END; END $$
SELECT fact(20), fact(0)
SELECT n, fact(n) FROM generate_series(1, 5) n WHERE fact(n) > 2
CREATE FUNCTION flow(n int) RETURNS text LANGUAGE plpgsql AS $$ <<top>> DECLARE s text := ''; i int = -1; BEGIN <<a>> FOR i IN REVERSE n..1 BY 2 LOOP FOR j IN 1..3 LOOP CONTINUE a WHEN j = 3; EXIT a WHEN i < 2; s := s || i || j || ' '; END LOOP; END LOOP a; WHILE i < 2 LOOP i:=i+1; END LOOP; LOOP EXIT WHEN i > 4; i = i + 2; END LOOP; DECLARE i text := 'in'; BEGIN s := s || i || top.i; END; IF n > 9 THEN s := 'big'; ELSIF n > 4 THEN s := s || '!'; ELSE NULL; END IF; CASE n WHEN 1, 2 THEN RETURN 'few'; WHEN 5, 10 THEN RETURN s; END CASE; END top $$
SELECT flow(1), flow(5), flow(10)
SELECT flow(3) -- fails
CREATE FUNCTION parts(a int[]) RETURNS text LANGUAGE plpgsql AS $$ DECLARE x int; r int[]; s text := ''; j jsonb := '{}'; BEGIN FOREACH x IN ARRAY a LOOP s := s || x; END LOOP; FOREACH r SLICE 1 IN ARRAY a LOOP s := s || r::text; END LOOP; r[5] := '7'; r[1:2] := ARRAY[8, 9]; j['k'] := '1'; RETURN s || r::text || j::text; END $$
SELECT parts('{{1,2},{3,4}}')
SELECT parts(NULL) -- fails
CREATE FUNCTION lost() RETURNS int LANGUAGE plpgsql AS $$ BEGIN END $$
SELECT lost() -- fails
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1 END $$ -- fails
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$ BEGIN x := 1; END $$ -- fails
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$ DECLARE x nothing; BEGIN END $$ -- fails
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$ DECLARE x CONSTANT int := 1; BEGIN x := 2; END $$ -- fails
SET check_function_bodies = off
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1 END $$
RESET check_function_bodies
SELECT broken() -- fails
CREATE FUNCTION endless(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN endless(n + 1); END $$
SELECT endless(1) -- fails
SET statement_timeout = 200
DO $$ BEGIN LOOP END LOOP; END $$ -- fails
DO $$ BEGIN LOOP BEGIN PERFORM pg_sleep(1); EXCEPTION WHEN OTHERS THEN END; END LOOP; END $$ -- fails
RESET statement_timeout
-- A handler catches a timeout, and the statement goes on.
CREATE TABLE waits (id int PRIMARY KEY, reason text)
CREATE FUNCTION outwait() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(60); EXCEPTION WHEN query_canceled THEN NEW.reason := SQLERRM; RETURN NEW; END $$
CREATE TRIGGER outwait BEFORE INSERT ON waits FOR EACH ROW EXECUTE FUNCTION outwait()
CREATE TABLE naps (seconds float8)
CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(NEW.seconds); RETURN NULL; END $$
CREATE CONSTRAINT TRIGGER nap AFTER INSERT ON naps INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION nap()
SET statement_timeout = 2000
INSERT INTO waits VALUES (1) RETURNING *
-- A timeout in the query of a loop passes the handlers in its body.
DO $$ DECLARE r record; BEGIN INSERT INTO naps VALUES (0); FOR r IN SELECT n, pg_sleep(n / 5000 * 60) FROM generate_series(1, 5000) n LOOP BEGIN IF r.n = 1 THEN INSERT INTO naps VALUES (0); END IF; EXCEPTION WHEN query_canceled THEN NULL; END; END LOOP; EXCEPTION WHEN query_canceled THEN UPDATE waits SET reason = 'in the query'; END $$
TABLE waits
-- It stops deferred triggers only at the commit of a procedure.
INSERT INTO naps VALUES (2.2)
BEGIN
INSERT INTO naps VALUES (2.2)
COMMIT
DO $$ BEGIN INSERT INTO naps VALUES (60); COMMIT; END $$ -- fails
RESET statement_timeout
TABLE naps
-- Queries and rows
CREATE TABLE items (id int PRIMARY KEY, name varchar(5) NOT NULL, price numeric(6,2))
INSERT INTO items VALUES (1, 'one', 1.5), (2, 'two', 2.5), (3, 'three', NULL)
CREATE FUNCTION item(wanted items.id%TYPE) RETURNS items LANGUAGE plpgsql AS $$ DECLARE r items%ROWTYPE; p items.price%TYPE := 1.239; BEGIN SELECT * INTO STRICT r FROM items WHERE id = wanted; r.price := coalesce(r.price, p); RETURN r; END $$
SELECT * FROM item(3)
SELECT (item(1)).name, item(2)
SELECT item(9) -- fails
SELECT i.id, o.price FROM items i, LATERAL item(i.id) o
CREATE FUNCTION cheap(top numeric) RETURNS TABLE (n int, label text) LANGUAGE plpgsql STABLE AS $$ DECLARE r record; BEGIN FOR r IN SELECT id, name FROM items WHERE price < top ORDER BY id LOOP n := r.id; label := r.name; RETURN NEXT; END LOOP; RETURN QUERY SELECT 0, FOUND::text; RETURN QUERY EXECUTE 'SELECT $1, $2' USING 9, 'dyn'; END $$
SELECT * FROM cheap(2) -- ordered
SELECT count(*), max(label) FROM cheap(9) WHERE n > 0
SELECT cheap(0)
SELECT * FROM cheap(2) WITH ORDINALITY c (a, b, o) JOIN items ON id = a
CREATE FUNCTION pairs() RETURNS SETOF record LANGUAGE plpgsql AS $$ BEGIN RETURN NEXT (1, 'a'::text); RETURN QUERY SELECT 2, 'b'::text; END $$
SELECT * FROM pairs() AS p (n int, t text)
SELECT * FROM pairs() -- fails
CREATE FUNCTION lists() RETURNS SETOF int[] LANGUAGE plpgsql AS $$ BEGIN RETURN NEXT ARRAY[1]; RETURN NEXT ARRAY[2, 3]; END $$
SELECT l, lists() FROM lists() l
CREATE FUNCTION wrong() RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY SELECT 'a'::text; END $$
SELECT * FROM wrong() -- fails
CREATE FUNCTION outs(OUT s int, a int, INOUT b int DEFAULT 5) LANGUAGE plpgsql AS $$ BEGIN s := $2 + b; b := a * b; END $$
SELECT * FROM outs(2)
SELECT outs(b => 1, a => 3)
CREATE FUNCTION twice(x anyelement) RETURNS anyarray LANGUAGE plpgsql AS $$ DECLARE y x%TYPE := x; BEGIN RETURN ARRAY[x, y]; END $$
SELECT twice(1), twice('a'::text), twice(1.5)
CREATE FUNCTION total(VARIADIC n int[]) RETURNS int LANGUAGE plpgsql STRICT AS $$ BEGIN RETURN (SELECT sum(x) FROM unnest(n) x); END $$
SELECT total(1, 2, 3), total(VARIADIC NULL)
CREATE FUNCTION clash(id int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM items WHERE items.id = id); END $$
SELECT clash(1) -- fails
CREATE OR REPLACE FUNCTION clash(id int) RETURNS int LANGUAGE plpgsql AS $$ #variable_conflict use_column BEGIN RETURN (SELECT count(*) FROM items WHERE id > clash.id); END $$
SELECT clash(1)
DO $$ BEGIN SELECT 1; END $$ -- fails
DO $$ DECLARE r record; BEGIN RAISE NOTICE '%', r.a; END $$ -- fails
DO $$ DECLARE n int NOT NULL := 1; BEGIN n := NULL; END $$ -- fails
DO $$ DECLARE v varchar(2); BEGIN v := 'abc'; END $$ -- fails
DO $$ BEGIN ASSERT 1 = 2, 'no'; END $$ -- fails
-- Writes
CREATE TABLE log (n serial PRIMARY KEY, note text)
CREATE FUNCTION note(t text) RETURNS int LANGUAGE plpgsql AS $$ DECLARE k int; BEGIN INSERT INTO log (note) VALUES (t) RETURNING n INTO k; RETURN k; END $$
SELECT note(name) FROM items ORDER BY id -- ordered
SELECT note('copy') > 0 FROM log
SELECT false AND note('never') > 0, CASE WHEN true THEN 0 ELSE note('never') END
UPDATE items SET price = note('update') WHERE id = 3
INSERT INTO items VALUES (note('insert'), 'new', 0)
SELECT note('gone'), 1 / (3 - id) FROM items -- fails
SELECT note, count(*) FROM log GROUP BY 1
CREATE FUNCTION stable_writer() RETURNS void LANGUAGE plpgsql STABLE AS $$ BEGIN DELETE FROM log; END $$
SELECT stable_writer() -- fails
CREATE FUNCTION both_sql(t text) RETURNS bigint LANGUAGE sql AS $$ INSERT INTO log (note) VALUES (t); SELECT count(*) FROM log WHERE note = t $$
SELECT both_sql('sql') FROM generate_series(1, 3)
CREATE FUNCTION gcd_sql(a int, b int) RETURNS int LANGUAGE sql AS $$ SELECT CASE WHEN b = 0 THEN a ELSE gcd_sql(b, a % b) END $$
SELECT gcd_sql(84, 36)
DO $$ DECLARE n int; t text := 'made'; BEGIN EXECUTE format('CREATE TABLE %I (a int); INSERT INTO %1$I VALUES (1), (2)', t); GET DIAGNOSTICS n = ROW_COUNT; CREATE TABLE made_as AS SELECT n AS rows, t AS name; UPDATE made SET a = 0 WHERE false; IF NOT FOUND THEN INSERT INTO made VALUES (n + 1); END IF; END $$
SELECT * FROM made, made_as
-- Exceptions
CREATE FUNCTION guarded(k int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text := 'a'; c text; d text; BEGIN INSERT INTO made VALUES (10); BEGIN s := 'b'; INSERT INTO made VALUES (20); INSERT INTO items VALUES (k, 'x', 1 / k); RAISE 'own % of 100%%', k USING ERRCODE = 'AB123', DETAIL = 'more'; EXCEPTION WHEN unique_violation THEN GET STACKED DIAGNOSTICS c = CONSTRAINT_NAME; RETURN s || c; WHEN data_exception THEN RAISE; WHEN SQLSTATE 'AB123' THEN GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL, c = PG_EXCEPTION_CONTEXT; RETURN SQLSTATE || SQLERRM || d || c; END; END $$
SELECT guarded(1), guarded(50)
SELECT guarded(0) -- fails
SELECT a, count(*) FROM made GROUP BY a
DO $$ BEGIN CREATE TYPE mood AS ENUM ('a'); BEGIN CREATE TYPE mood AS ENUM ('b'); EXCEPTION WHEN duplicate_object THEN NULL; END; END $$
DO $$ BEGIN ALTER TABLE made ADD COLUMN a int; EXCEPTION WHEN duplicate_column THEN ALTER TABLE made ADD COLUMN b mood DEFAULT 'a'; END $$
SELECT DISTINCT b FROM made
DO $$ BEGIN RAISE division_by_zero; END $$ -- fails
-- Cursors
CREATE FUNCTION walk() RETURNS text LANGUAGE plpgsql AS $$ DECLARE c SCROLL CURSOR (low int) FOR SELECT id, name FROM items WHERE id BETWEEN low AND 3 ORDER BY id; u refcursor; r record; a int; b text; s text := ''; BEGIN FOR x IN c(2) LOOP s := s || x.name; END LOOP; OPEN c(low := 1); FETCH LAST FROM c INTO a, b; MOVE BACKWARD 2 IN c; FETCH c INTO r; s := s || a || b || r.id; CLOSE c; OPEN u FOR SELECT * FROM items WHERE id = 1 FOR UPDATE; FETCH u INTO r; UPDATE items SET name = 'cur' WHERE CURRENT OF u; FETCH u INTO r; RETURN s || FOUND; END $$
SELECT walk()
CREATE FUNCTION opened(c refcursor) RETURNS refcursor LANGUAGE plpgsql AS $$ BEGIN OPEN c FOR EXECUTE 'SELECT name FROM items WHERE id < $1 ORDER BY id' USING 3; RETURN c; END $$
BEGIN
SELECT opened('mine')
FETCH ALL FROM mine -- ordered
COMMIT
-- Procedures
CREATE PROCEDURE batches(INOUT done int, OUT last text) LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN FOR r IN SELECT id FROM items WHERE id <= 3 ORDER BY id LOOP INSERT INTO made VALUES (100 + r.id); IF r.id = 2 THEN ROLLBACK; ELSE COMMIT; done := done + 1; END IF; last := r.id; END LOOP; END $$
CALL batches(0, NULL)
DO $$ DECLARE n int := 5; t text; BEGIN CALL batches(n, t); INSERT INTO made VALUES (n * 1000 + t::int); COMMIT; RAISE 'late'; END $$ -- fails
SELECT a, count(*) FROM made WHERE a > 100 GROUP BY a
BEGIN
CALL batches(0, NULL) -- fails
ROLLBACK
CALL note('x') -- fails
CALL nothing() -- fails
CREATE PROCEDURE plain(t text) LANGUAGE sql AS $$ DELETE FROM log WHERE note <> t $$
CALL plain('one')
SELECT note FROM log
ALTER PROCEDURE plain(text) RENAME TO simple
COMMENT ON PROCEDURE simple IS 'keeps one'
DROP FUNCTION simple -- fails
DROP PROCEDURE simple(text)
-- Settings of a function, and functions in definitions
CREATE FUNCTION zone() RETURNS text LANGUAGE plpgsql SET timezone = 'Asia/Tokyo' COST 5 AS $$ BEGIN RETURN current_setting('timezone'); END $$
SELECT zone(), current_setting('timezone') = 'Asia/Tokyo'
CREATE FUNCTION tidy(t text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$ DECLARE s text := lower(t); BEGIN IF s = '' THEN RETURN NULL; END IF; RETURN btrim(s); END $$
CREATE FUNCTION known(k int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM items WHERE id = k; RETURN FOUND; END $$
CREATE TABLE uses (n int DEFAULT note('default'), item int CHECK (known(item)), t text, tidied text GENERATED ALWAYS AS (tidy(t)) STORED)
CREATE UNIQUE INDEX ON uses (tidy(t))
INSERT INTO uses (item, t) VALUES (1, ' A'), (2, '')
INSERT INTO uses (item, t) VALUES (1, 'a ') -- fails
INSERT INTO uses (item) VALUES (99) -- fails
UPDATE uses SET item = 99 -- fails
ALTER TABLE uses ADD CHECK (known(item + 2)) -- fails
SELECT count(DISTINCT n), count(tidied), min(tidied) FROM uses
DROP FUNCTION known -- fails
CREATE VIEW facts AS SELECT id, fact(id) FROM items WHERE id < 4
SELECT * FROM facts
CREATE FUNCTION length(a int, b int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN b - a; END $$
SELECT length(1, 4), length('abc')
SELECT proname, prokind, lanname, proargmodes, proargnames, procost, prorows, pg_get_function_arguments(p.oid), pg_get_function_result(p.oid) FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE pronamespace = current_schema()::regnamespace AND proname IN ('outs', 'batches', 'cheap', 'zone', 'total', 'item')
-- Composite types
CREATE TYPE pair AS (n int, t text)
CREATE FUNCTION swapped(given pair[]) RETURNS SETOF pair LANGUAGE plpgsql AS $$ DECLARE p pair; q pair := (0, 'zero'); BEGIN FOREACH p IN ARRAY given LOOP p.n := -p.n; RETURN NEXT p; END LOOP; RETURN NEXT q; RETURN QUERY SELECT u.n, u.t FROM unnest(given) u; END $$
SELECT * FROM swapped(ARRAY[(1, 'a'), (2, 'b')]::pair[])
SELECT (swapped(ARRAY[(3, 'c')]::pair[])).t
CREATE TABLE late (p pair)
DO $$ DECLARE r late; BEGIN r.p := (4, 'd'); INSERT INTO late VALUES (r.*); END $$
SELECT * FROM late
-- A queue takes its next job
SELECT id FROM items i WHERE NOT EXISTS (SELECT FROM items o WHERE o.id < i.id AND o.id <> 1) ORDER BY id DESC LIMIT 1 FOR UPDATE SKIP LOCKED
