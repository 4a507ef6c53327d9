-- Arrays change in place, and no other value sees that
CREATE FUNCTION edits(given int[]) RETURNS text LANGUAGE plpgsql AS $$ DECLARE a int[] := given; b int[]; x int; BEGIN FOR i IN 1..3 LOOP b := a; a[i] := i * 10; a := a || i; a := array_append(a, NULL); a := a || a[1:1]; END LOOP; FOREACH x IN ARRAY a LOOP a[2] := coalesce(a[2], 0) + coalesce(x, 0); END LOOP; RETURN concat_ws(' ', given, a, b); END $$
SELECT edits('{}'), edits(NULL), edits('{7,8}'), edits('[0:1]={7,8}'), edits('[5:6]={7,8}'), edits('[-3:-2]={7,8}')
SELECT edits('{{1,2},{3,4}}') -- fails
CREATE FUNCTION put(a int[], i int, j int) RETURNS int[] LANGUAGE plpgsql AS $$ BEGIN IF j IS NULL THEN a[i] := 9; ELSE a[i][j] := 9; END IF; RETURN a; END $$
SELECT put('{{1,2},{3,4}}', 2, 1), put('[0:1][2:3]={{1,2},{3,4}}', 0, 3), put('{}', 0, NULL), put('{}', 1, NULL), put('{1}', 4, NULL), put('{1}', -1, NULL), put(NULL, 2, NULL)
SELECT put('{{1,2},{3,4}}', 1, 3) -- fails
SELECT put('{{1,2},{3,4}}', 3, 1) -- fails
SELECT put('{{1,2},{3,4}}', 1, NULL) -- fails
SELECT put('{1}', NULL, NULL) -- fails
CREATE FUNCTION kept() RETURNS text LANGUAGE plpgsql AS $$ DECLARE a int[] := '{1,2}'; s varchar(2)[] := '{a}'; j jsonb := '{}'; BEGIN BEGIN a[1] := 1 / (a[2] - 2); EXCEPTION WHEN division_by_zero THEN a := a || a; END; BEGIN s := s || 'long'::varchar; EXCEPTION WHEN string_data_right_truncation THEN s[2] := 'b'; END; j['k'] := '1'; a := a || '{}'::int[]; a := a || NULL::int[]; a[1] := a[4] + put(a, 1, NULL)::text::varchar(1)::"char"::int; RETURN concat_ws(' ', a, s, j, a[0], a[NULL], a[9]); END $$
SELECT kept(), kept()
CREATE FUNCTION sieve(n int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE p bool[] := array_fill(true, ARRAY[n]); l int[] := '{}'; j int; BEGIN FOR i IN 2..n LOOP CONTINUE WHEN NOT p[i]; l := l || i; j := i * 2; WHILE j <= n LOOP p[j] := false; j := j + i; END LOOP; END LOOP; RETURN cardinality(l) + l[cardinality(l)]; END $$
SELECT sieve(20000)
-- Fields
CREATE DOMAIN small AS int NOT NULL CHECK (VALUE < 10)
CREATE TYPE pair AS (x int, t varchar(3))
CREATE TYPE nest AS (p pair, s small)
CREATE FUNCTION fields(k int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE n nest := ((1, 'a'), 1); m nest; p pair; r record; BEGIN FOR i IN 1..k LOOP m := n; n.s := n.s + 2.2; p.x := i; p.t := i * 111; n.p := p; END LOOP; r := n; r.s := 0; RETURN concat_ws(' ', m, n, r); END $$
SELECT fields(1), fields(4)
SELECT fields(5) -- fails
CREATE FUNCTION shapes() RETURNS text LANGUAGE plpgsql AS $$ DECLARE r record; s text := ''; BEGIN FOR i IN 1..4 LOOP IF i % 2 = 0 THEN SELECT 1 AS a, i AS b INTO r; ELSE SELECT i AS b INTO r; END IF; r.b := r.b + 1; s := s || r.b || r::text; END LOOP; RETURN s; END $$
SELECT shapes(), shapes()
-- Calls run only where an expression reaches them, and in its order
CREATE TABLE log (n serial PRIMARY KEY, what int)
CREATE FUNCTION note(i int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN IF i % 2 = 1 THEN INSERT INTO log (what) VALUES (i); END IF; RETURN i; END $$
CREATE FUNCTION logged() RETURNS bigint LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN (SELECT count(*) FROM log); END $$
CREATE FUNCTION twice(i int) RETURNS int LANGUAGE plpgsql STRICT IMMUTABLE AS $$ BEGIN RETURN coalesce(i, 7) * 2; END $$
CREATE SEQUENCE tick
CREATE FUNCTION calls(i int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE a int; b bigint; BEGIN a := CASE WHEN i > 1 THEN note(1) ELSE note(3) END + coalesce(twice(nullif(i, 2)), note(5), note(7)); IF i = 1 OR note(9) > 0 AND note(2) > 5 AND note(11) > 0 THEN a := a + 100; END IF; b := note(13) * 0 + logged(); PERFORM note(twice(note(15)) + 1); RETURN concat_ws(' ', a, b, FOUND, logged(), nextval('tick') + note(2), currval('tick')); END $$
SELECT calls(1)
SELECT calls(2)
SELECT what FROM log ORDER BY n -- ordered
CREATE FUNCTION fib(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN IF n < 2 THEN RETURN n; END IF; RETURN fib(n - 1) + fib(n - 2); END $$
SELECT fib(17), sum(fib(g % 7)), sum(twice(nullif(g, 3))), sum(note(g * 2 + g / 3000)) FROM generate_series(1, 3000) g
CREATE FUNCTION deep(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN deep(n + 1) + 1; END $$
SELECT deep(g) FROM generate_series(1, 2) g -- fails
CREATE FUNCTION down(n int) RETURNS int LANGUAGE sql AS $$ SELECT 0; SELECT CASE WHEN n = 0 THEN NULL ELSE coalesce(down(n - 1), 0) + 1 END $$
SELECT down(g) FROM generate_series(0, 3) g
-- A handler undoes what the functions below it have written, however late they began to
CREATE FUNCTION risky(i int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE a int := 0; BEGIN BEGIN a := note(i); BEGIN a := a + note(i + 100) + 1 / (i % 3); EXCEPTION WHEN no_data_found THEN a := -1; END; a := a + 1 / (i % 4); EXCEPTION WHEN division_by_zero THEN a := a + note(i + 1000); END; RETURN a; END $$
TRUNCATE log
SELECT g, risky(g) FROM generate_series(1, 13) g
SELECT what FROM log ORDER BY n -- ordered
CREATE FUNCTION leaps() RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text := ''; r record; x int; BEGIN <<a>> FOR i IN 1..4 LOOP BEGIN FOR r IN SELECT g FROM generate_series(1, 3) g LOOP FOREACH x IN ARRAY '{1,2}'::int[] LOOP BEGIN PERFORM 1 / (x - 1); EXCEPTION WHEN OTHERS THEN s := s || note(i); CONTINUE a WHEN i = 1; EXIT a WHEN i = 3; IF i = 2 AND r.g = 2 THEN RAISE; END IF; END; END LOOP; END LOOP; EXCEPTION WHEN division_by_zero THEN s := s || '!'; END; END LOOP; FOR x IN SELECT 1 WHERE false LOOP END LOOP; RETURN concat_ws(' ', s, x, FOUND, (SELECT count(*) FROM pg_cursors WHERE name <> '')); END $$
SELECT leaps()
-- Contexts
CREATE FUNCTION context(sql text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE c text; BEGIN EXECUTE sql; RETURN NULL; EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS c = PG_EXCEPTION_CONTEXT; RETURN SQLSTATE || ' ' || regexp_replace(c, E'\nSQL statement "SELECT places.*|\nPL/pgSQL function context.*|SQL expression "1 / i"\n', '', 'g'); END $$
CREATE FUNCTION inverse(i int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1 / i; END $$
CREATE FUNCTION places(i int) RETURNS smallint LANGUAGE plpgsql AS $$ DECLARE a int := 1 / (i - 1); BEGIN a := inverse(i - 2); IF inverse(i - 3) + 1 > 5 THEN END IF; PERFORM inverse(i - 4); FOR j IN 1..inverse(i - 5) LOOP END LOOP; BEGIN RETURN i * 10000; EXCEPTION WHEN OTHERS THEN RETURN 0; END; END $$
SELECT g, context(format('SELECT places(%s)', g)) FROM generate_series(1, 6) g
-- Roles, search paths and settings
CREATE SCHEMA px_one
CREATE SCHEMA px_two
CREATE FUNCTION px_one.which() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 1; END $$
CREATE FUNCTION px_two.which() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 2; END $$
CREATE FUNCTION px_one.chosen() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN which() + 0; END $$
CREATE FUNCTION px_one.fixed() RETURNS int LANGUAGE plpgsql SET search_path = px_two AS $$ BEGIN RETURN px_one.chosen() * 10; END $$
CREATE FUNCTION px_one.paths() RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text := ''; BEGIN PERFORM set_config('search_path', 'px_one', true); FOR i IN 1..4 LOOP s := s || px_one.chosen() + px_one.fixed() + px_one.chosen() || ' '; IF i = 2 THEN PERFORM set_config('search_path', 'px_two', true); END IF; END LOOP; RETURN s; END $$
SELECT px_one.paths(), px_one.paths()
DROP SCHEMA px_one, px_two CASCADE
CREATE FUNCTION shown(t timestamptz) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN t; END $$
SELECT set_config('timezone', CASE WHEN g < 3 THEN 'UTC' ELSE 'Asia/Tokyo' END, true), shown('2020-01-01 00:00+00'::timestamptz + g * interval '1 hour') FROM generate_series(1, 4) g
-- A function that is replaced while its caller runs
CREATE FUNCTION version_of() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 0; END $$
CREATE FUNCTION replacing() RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text := ''; BEGIN FOR i IN 1..3 LOOP s := s || version_of(); BEGIN EXECUTE format('CREATE OR REPLACE FUNCTION version_of() RETURNS int LANGUAGE plpgsql AS ''BEGIN RETURN %s; END''', i); s := s || version_of() / (i - 2); EXCEPTION WHEN division_by_zero THEN END; END LOOP; RETURN s; END $$
SELECT replacing(), version_of()
-- Domains whose checks call functions
CREATE DOMAIN noted AS int CHECK (note(VALUE) < 50)
CREATE TYPE both_noted AS (a noted, b noted)
CREATE FUNCTION checked(i int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE n noted; b both_noted; BEGIN n := i; b := ROW(i + 2, i + 4.0); SELECT i + 6, i + 8 INTO n, b.a; RETURN concat(n, b); END $$
TRUNCATE log
SELECT checked(1)
SELECT DISTINCT what FROM log
SELECT checked(47) -- fails
-- Long sets, and triggers that need their session for some rows only
CREATE FUNCTION many(n int) RETURNS SETOF text LANGUAGE plpgsql AS $$ BEGIN FOR i IN REVERSE n..1 LOOP RETURN NEXT i * 1.5; END LOOP; RETURN QUERY SELECT g::text FROM generate_series(1, n) g; RETURN NEXT FOUND; END $$
SELECT count(*), md5(string_agg(m, '' ORDER BY o)) FROM many(3000) WITH ORDINALITY AS t (m, o)
CREATE TABLE rows_seen (id int PRIMARY KEY, seen bigint, label text)
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.id % 5 = 0 THEN RETURN NULL; END IF; IF NEW.id % 7 = 0 THEN NEW.seen := (SELECT count(*) FROM rows_seen WHERE label LIKE TG_OP || '%'); END IF; IF NEW.id = 99 THEN RAISE 'no'; END IF; NEW.label := TG_OP || twice(NEW.id) || pg_trigger_depth(); RETURN NEW; END $$
CREATE TRIGGER see BEFORE INSERT OR UPDATE ON rows_seen FOR EACH ROW WHEN (twice(NEW.id) <> 4) EXECUTE FUNCTION see()
INSERT INTO rows_seen SELECT generate_series(1, 30)
SELECT * FROM rows_seen
UPDATE rows_seen SET seen = NULL WHERE id < 20
SELECT * FROM rows_seen
INSERT INTO rows_seen VALUES (41), (1), (99) -- fails
INSERT INTO rows_seen VALUES (41), (99), (1) -- fails
-- A loop that only computes can be stopped
CREATE FUNCTION forever(i int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN WHILE i > 1 LOOP END LOOP; RETURN i; END $$
SET statement_timeout = 100
DO $$ BEGIN LOOP END LOOP; END $$ -- fails
SELECT forever(g) FROM generate_series(1, 2) g -- fails
SELECT fib(60) -- fails
RESET statement_timeout
