CREATE SEQUENCE s
CREATE TABLE u (k int PRIMARY KEY, a int, b int)
INSERT INTO u SELECT g, g, g FROM generate_series(1, 3) g
CREATE TABLE calls (n serial, what text)
CREATE FUNCTION f(what text, x int) RETURNS int LANGUAGE plpgsql AS $$BEGIN INSERT INTO calls (what) VALUES (what); RETURN x; END$$
CREATE FUNCTION made() RETURNS text LANGUAGE sql AS $$WITH gone AS (DELETE FROM calls RETURNING *) SELECT string_agg(what, ' ' ORDER BY n) FROM gone$$
-- CASE, NULLIF and row comparisons compute an operand once
CREATE TYPE side AS ENUM ('left', 'right')
CREATE TABLE visitors (id int PRIMARY KEY, variant text DEFAULT CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END, one float8 DEFAULT nullif(floor(random() * 2), 0), hand side DEFAULT CASE floor(random() * 2) WHEN 0 THEN 'left'::side WHEN 1 THEN 'right' END, parity text DEFAULT CASE nextval('s') % 2 WHEN 0 THEN 'even' WHEN 1 THEN 'odd' END)
INSERT INTO visitors (id) SELECT generate_series(1, 200)
SELECT count(variant), count(DISTINCT variant), min(one), count(hand), count(*) FILTER (WHERE parity = 'odd'), currval('s') FROM visitors
UPDATE visitors SET variant = CASE floor(random() * 3) WHEN 0 THEN 'a' WHEN 1 THEN 'b' WHEN 2 THEN 'c' END
SELECT count(variant), min(nullif(floor(random() * 2), 0)) FROM visitors
UPDATE visitors SET variant = DEFAULT
SELECT count(variant) FROM visitors
SELECT count(*) FROM visitors WHERE CASE floor(random() * 2) WHEN 0 THEN true WHEN 1 THEN true END
SELECT CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END FROM visitors GROUP BY CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END
SELECT count(v) FROM (SELECT CASE floor(random() * 2) + count(*) WHEN 1 THEN 'a' WHEN 2 THEN 'b' END v FROM visitors GROUP BY id) x
SELECT count(*) FROM visitors WHERE (floor(random() * 2), 0) < (1, 1)
CREATE FUNCTION side() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END; END$$
CREATE FUNCTION known(x float8) RETURNS boolean STRICT LANGUAGE sql AS 'SELECT x IS NOT NULL'
SELECT count(side()), bool_and(known(CASE WHEN random() < 0.5 THEN 1 END)) FROM visitors
SELECT CASE f('x', k) WHEN f('one', 1) THEN f('first', 0) WHEN f('two', 2) THEN f('second', 0) ELSE f('else', 0) END, nullif(f('l', k), f('r', 2)) FROM u
SELECT made()
SELECT (f('a', k), f('b', 1)) < (f('c', 2), f('d', 2)), (f('e', k), f('f', 1)) = (f('g', 2), f('h', 2)) FROM u
SELECT made()
-- BETWEEN and IN compute one for each comparison
SELECT f('x', k) BETWEEN f('low', 2) AND f('high', 2), f('y', k) NOT BETWEEN SYMMETRIC 3 AND 2 FROM u
SELECT made()
SELECT f('x', k) IN (1, 2), f('y', 2) IN (a, b), f('z', k) IN (a + 1, 1, 2), (f('r', k), 1) IN ((1, 1), (2, 1)) FROM u
SELECT made()
SELECT nextval('s') BETWEEN 1 AND 1000, currval('s')
-- A branch that is not taken makes no call, whatever its condition is
SELECT count(v) BETWEEN 1 AND 199 FROM (SELECT CASE WHEN random() < 0.5 THEN f('taken', 1) END v FROM visitors) x
CREATE TABLE outcomes AS SELECT coalesce(CASE WHEN random() < 0.5 THEN 0 END, f('second', 1)) v, random() < 0.5 AND f('and', 1) = 1 w FROM visitors
SELECT sum(v) = (SELECT count(*) FROM calls WHERE what = 'second'), count(*) FILTER (WHERE w) = (SELECT count(*) FROM calls WHERE what = 'and'), (SELECT count(*) < 200 FROM calls WHERE what = 'taken') FROM outcomes
TRUNCATE calls
SELECT currval('s') < 0 AND nextval('s') > 0, currval('s') > 0 OR nextval('s') > 0, currval('s')
WITH unread AS (SELECT nextval('s')) SELECT currval('s')
WITH once AS (SELECT nextval('s') n) SELECT (SELECT n FROM once WHERE u.k > 0) FROM u
-- A row makes all its calls before the next one
SELECT f('outer', f('inner', k)) FROM u WHERE f('where', k) <> 2
SELECT made()
-- The columns of an assigned row come from one run of its query
UPDATE u SET (a, b) = (SELECT n, -n FROM (SELECT f('row', u.k) n) x)
SELECT made()
UPDATE visitors SET (variant, parity) = (SELECT r::text, r::text FROM (SELECT random() + id r) x)
SELECT count(*) FROM visitors WHERE variant = parity
UPDATE u SET (a, b) = (SELECT nextval('s'), 1 WHERE false) RETURNING *
-- currval, lastval and current_setting see what their statement has done
CREATE TABLE orders (id serial PRIMARY KEY, code text)
CREATE TABLE lines (order_id int REFERENCES orders)
INSERT INTO orders (code) VALUES ('first')
WITH o AS (INSERT INTO orders (code) VALUES ('second') RETURNING id) INSERT INTO lines SELECT currval('orders_id_seq') FROM o RETURNING order_id
WITH o AS (INSERT INTO orders (code) VALUES ('third') RETURNING id) SELECT id, lastval() FROM o
INSERT INTO orders (code) VALUES ('fourth') RETURNING id, currval(pg_get_serial_sequence('orders', 'id'))
INSERT INTO orders (code) VALUES ('N-' || currval(pg_get_serial_sequence('orders', 'id'))) RETURNING *
INSERT INTO orders (code) VALUES ('A-' || currval('orders_id_seq')), ('B-' || lastval()) RETURNING *, lastval()
SELECT n, currval('s') FROM (SELECT nextval('s') n FROM u) x
CREATE FUNCTION handle(status text) RETURNS int LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('reply.status', status, true); RETURN 1; END$$
CREATE FUNCTION status() RETURNS text STABLE LANGUAGE sql AS $$SELECT current_setting('reply.status', true)$$
CREATE FUNCTION kept_status() RETURNS text STABLE LANGUAGE plpgsql AS $$BEGIN RETURN current_setting('reply.status', true); END$$
WITH r AS (SELECT handle('201')) SELECT count(*), current_setting('reply.status', true) FROM r
WITH r AS (SELECT handle('202')) SELECT status(), kept_status(), (SELECT current_setting('reply.status', true)) FROM r
SELECT handle(k::text), current_setting('reply.status'), status(), kept_status() FROM u
SELECT current_setting('reply.status', true) FROM u WHERE set_config('reply.status', 'row ' || k, true) <> ''
SELECT k FROM u WHERE set_config('my.count', (coalesce(nullif(current_setting('my.count', true), '')::int, 0) + 1)::text, true) = k::text
CREATE TABLE notes (id int PRIMARY KEY, author text DEFAULT current_setting('app.author', true))
SET app.author = 'before'
WITH s AS (SELECT set_config('app.author', 'now', true)) INSERT INTO notes (id) SELECT 1 FROM s RETURNING author
INSERT INTO notes SELECT * FROM (VALUES (1, 'new')) s WHERE set_config('my.n', (coalesce(nullif(current_setting('my.n', true), '')::int, 0) + 1)::text, true) <> '0' ON CONFLICT (id) DO UPDATE SET author = excluded.author WHERE set_config('my.n', (coalesce(nullif(current_setting('my.n', true), '')::int, 0) - 1)::text, true) <> '-1' RETURNING *
-- They fail only where a row reaches them
UPDATE notes SET author = current_setting('app.unset') WHERE id = 0
UPDATE notes SET author = current_setting('app.unset') WHERE id = 1 -- fails
SELECT current_setting('app.unset') FROM notes WHERE id = 0
SELECT current_setting('app.unset') FROM notes -- fails
SELECT CASE WHEN current_setting('app.unset', true) IS NULL THEN 'none' ELSE current_setting('app.unset') END
SELECT current_setting('app.author'), count(*) FROM u GROUP BY current_setting('app.author')
CREATE SEQUENCE unused
SELECT coalesce(id, currval('unused')) FROM notes
SELECT CASE WHEN to_regclass('absent') IS NULL THEN 0 ELSE pg_relation_size('absent'::text::regclass) END
CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.author := coalesce(NEW.author, current_setting('app.unset')); RETURN NEW; END$$
CREATE TRIGGER fill BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION fill()
INSERT INTO notes VALUES (2, 'bo') RETURNING author
INSERT INTO notes VALUES (3, NULL) -- fails
BEGIN
CREATE ROLE evaluation_clerk
GRANT USAGE ON SCHEMA feature_evaluation_order TO evaluation_clerk
GRANT SELECT ON notes TO evaluation_clerk
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON notes USING (CASE WHEN current_setting('app.admin', true) = 'on' THEN true ELSE author = current_setting('app.unset') END)
SET app.admin = on
SET ROLE evaluation_clerk
SELECT count(*) FROM notes
ROLLBACK
-- Locking queries
SELECT k FROM u WHERE f('tested', k) > 1 LIMIT 1 FOR UPDATE
SELECT made()
SELECT k FROM u ORDER BY k DESC OFFSET 1 FOR UPDATE -- ordered
-- DISCARD TEMP belongs to its transaction
CREATE TEMP TABLE basket (id serial PRIMARY KEY, item int UNIQUE)
CREATE TEMP VIEW items AS SELECT item FROM basket
INSERT INTO basket (item) VALUES (7)
BEGIN
DISCARD TEMP
SELECT to_regclass('basket'), to_regclass('items')
ROLLBACK
SELECT item FROM items
BEGIN
DISCARD TEMP
CREATE TEMP TABLE basket (other int)
COMMIT
SELECT * FROM basket
DISCARD TEMP
SELECT * FROM basket -- fails
CREATE TABLE keyed (id int, k int, v int, PRIMARY KEY (id, k))
INSERT INTO keyed SELECT n / 2, n, 10 - n FROM generate_series(1, 9) n
SELECT * FROM keyed WHERE id = 2 ORDER BY v FOR UPDATE -- ordered
SELECT * FROM keyed WHERE id = 2 AND k > (SELECT 1) ORDER BY v FOR SHARE -- ordered
SELECT *, (SELECT count(*) FROM keyed o WHERE o.id = keyed.id) FROM keyed WHERE id >= 3 ORDER BY v LIMIT 9 FOR UPDATE -- ordered
SELECT * FROM keyed WHERE id = 2 AND random() < 2 ORDER BY v LIMIT 9 FOR UPDATE -- ordered
SELECT * FROM (SELECT * FROM keyed WHERE id = 2 ORDER BY v FOR UPDATE) l WHERE v > 0
SELECT * FROM keyed a JOIN keyed b USING (id) WHERE a.id = 2 AND b.k = 4 ORDER BY a.v FOR UPDATE OF a -- ordered
-- A subquery that reads no outer column runs once, also inside of one that does
DELETE FROM calls
CREATE TABLE three (k int PRIMARY KEY, a int)
INSERT INTO three SELECT g, g FROM generate_series(1, 3) g
UPDATE three SET a = (SELECT three.k + (SELECT f('once', 1)))
SELECT (SELECT count(*) FROM three q WHERE q.k < t.k AND q.a IN (SELECT f('list', k) FROM three)) FROM three t
SELECT * FROM three t, LATERAL (SELECT t.k, EXISTS (SELECT FROM three WHERE f('exists', k) > 0)) l
DO $$BEGIN PERFORM (SELECT t.k + (SELECT f('block', 1))) FROM three t; END$$
CREATE FUNCTION nested(x int) RETURNS int LANGUAGE sql AS $$SELECT (SELECT x + (SELECT f('each call', 1)))$$
SELECT nested(k) FROM three
CREATE FUNCTION nested_in_statement() RETURNS void LANGUAGE plpgsql AS $$BEGIN PERFORM (SELECT t.k + (SELECT f('statement', 1))) FROM three t; END$$
SELECT nested_in_statement() IS NULL
SELECT made()
-- EXISTS computes no output, OFFSET keeps the limit, and a function without a value computes all its rows
SELECT (SELECT EXISTS (SELECT f('unread', 1) FROM three) AND t.k > 0) FROM three t
SELECT f('first', k) FROM three WHERE f('claim', k) > 0 LIMIT (SELECT 1) OFFSET 0
CREATE FUNCTION for_all() RETURNS void LANGUAGE sql AS $$SELECT f('void', generate_series(1, 3))$$
SELECT for_all() IS NULL
SELECT made()
-- The rows that OFFSET skips get their calls, and those behind LIMIT get none
SELECT f('row ' || k, k) FROM three ORDER BY k DESC OFFSET 1 -- ordered
SELECT f('row ' || k, k) FROM three ORDER BY k LIMIT 1 OFFSET 1
SELECT f('row ' || k, k) FROM three ORDER BY k LIMIT 0 OFFSET 2
SELECT f('row ' || k, k) FROM three ORDER BY k LIMIT (SELECT min(k) FROM three) OFFSET (SELECT 1) FOR UPDATE
SELECT f('tie', 0) FROM three ORDER BY k / 2 OFFSET 1 FETCH FIRST ROW WITH TIES
SELECT f('set', generate_series(1, 2)) FROM three WHERE k = 1 OFFSET 1
SELECT (SELECT f('inner ' || t.k, k) FROM three ORDER BY k LIMIT 1 OFFSET t.k - 1) FROM three t ORDER BY t.k -- ordered
SELECT made()
SELECT f('none', k) FROM three ORDER BY k / 2 OFFSET 1 FETCH FIRST 0 ROWS WITH TIES
SELECT f('row ' || k, k) FROM three ORDER BY k LIMIT 1 OFFSET f('offset', 1)
SELECT made()
-- A query in FROM makes its calls for the rows that are read
SELECT * FROM (SELECT k, f('sorted ' || k, k) FROM three ORDER BY k) q LIMIT 1
WITH q AS (SELECT g, f('with ' || g, g) AS v FROM generate_series(1, 9) g) SELECT * FROM q WHERE v > 1 LIMIT 1
SELECT g FROM (SELECT g FROM generate_series(1, 9) g WHERE f('tested ' || g, g) > 2) q LIMIT 1
SELECT f('branch ' || g, g) FROM generate_series(1, 3) g UNION ALL SELECT f('second', 0) LIMIT 1
SELECT EXISTS (SELECT * FROM (SELECT f('exists ' || g, g) FROM generate_series(1, 5) g OFFSET 1) q)
SELECT made()
SELECT k, f('output ' || k, k) FROM three WHERE f('filter', k) > 0 ORDER BY -k FOR UPDATE -- ordered
SELECT made()
-- A row leaves its partition, with the WHEN of that delete, before the next one checks it
CREATE TABLE moving (k int CHECK (f('check', k) > 0)) PARTITION BY LIST (k)
CREATE TABLE moving_one PARTITION OF moving FOR VALUES IN (1)
CREATE TABLE moving_two PARTITION OF moving FOR VALUES IN (2)
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NULL; END$$
CREATE TRIGGER gone AFTER DELETE ON moving FOR EACH ROW WHEN (f('when', OLD.k) > 0) EXECUTE FUNCTION nothing()
INSERT INTO moving VALUES (1)
UPDATE moving SET k = 2 RETURNING tableoid::regclass::text
SELECT made()
-- Expressions follow the statement's set_config
SELECT set_config('TimeZone', 'Asia/Tokyo', true), timestamptz '2020-01-01 20:00+00'::date
SELECT (timestamptz '2020-01-01 20:00+00' + k * interval '0')::text, set_config('TimeZone', 'Asia/Tokyo', true) FROM three
CREATE TABLE zoned (k int PRIMARY KEY, zone text, at timestamptz DEFAULT '2020-01-01 20:00+00', shown text)
INSERT INTO zoned VALUES (1), (2)
UPDATE zoned SET zone = set_config('TimeZone', 'Asia/Tokyo', true), shown = at RETURNING shown
INSERT INTO zoned (k, zone, shown) VALUES (9, set_config('TimeZone', 'Asia/Tokyo', true), timestamptz '2020-01-01 20:00+00') RETURNING shown
SELECT at::date, count(*), set_config('DateStyle', 'ISO, YMD', true) FROM zoned GROUP BY at::date
SELECT DISTINCT max(at::date) OVER (), set_config('role', 'none', true) FROM zoned ORDER BY max(at::date) OVER ()
SELECT count(*) OVER (ORDER BY at RANGE now() - current_date PRECEDING), set_config('TimeZone', 'UTC', true) FROM zoned
CREATE FUNCTION steady() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
CREATE FUNCTION idle() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
SELECT idle(), count(*) OVER (ORDER BY k ROWS BETWEEN current_setting('extra_float_digits')::int PRECEDING AND steady() FOLLOWING) FROM zoned
SELECT idle(), count(*) OVER (ORDER BY k ROWS idle() PRECEDING), count(*) OVER (ORDER BY k ROWS (SELECT 1) PRECEDING) FROM zoned
CREATE SEQUENCE window_turns
CREATE FUNCTION turn() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN nextval('window_turns'); END $$
SELECT sum(turn()) OVER (), sum(turn()) OVER () FROM generate_series(1, 1)
SELECT sum((SELECT turn())) OVER (), sum((SELECT turn())) OVER () FROM generate_series(1, 1)
SELECT date_trunc('day', at AT TIME ZONE current_setting('TimeZone')), count(*) FROM zoned GROUP BY 1
SELECT DISTINCT at AT TIME ZONE current_setting('TimeZone') FROM zoned ORDER BY at AT TIME ZONE current_setting('TimeZone')
SELECT current_setting('TimeZone'), set_config('TimeZone', 'Asia/Tokyo', true), current_setting('TimeZone'), current_setting('DateStyle')
SELECT DISTINCT at::date, set_config('DateStyle', 'ISO, YMD', true) FROM zoned ORDER BY at::date
WITH s AS (SELECT set_config('TimeZone', 'Asia/Tokyo', true)) SELECT (timestamptz '2020-01-01 20:00+00' + k * interval '2 hours')::text FROM s, three
SELECT set_config('search_path', 'pg_catalog', true), current_schema(), current_schema
SELECT set_config('role', 'pg_monitor', true), current_user, upper(current_role)
-- A value passes its domain before a trigger sees it
CREATE DOMAIN counted AS int CHECK (f('domain', VALUE) > 0)
CREATE DOMAIN above_zero AS int CHECK (VALUE > 0)
CREATE TABLE repaired (a counted, b above_zero)
CREATE FUNCTION repair() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM f('trigger', 0); NEW.b := 1; RETURN NEW; END$$
CREATE TRIGGER repair BEFORE INSERT OR UPDATE ON repaired FOR EACH ROW EXECUTE FUNCTION repair()
INSERT INTO repaired VALUES (1, -1) -- fails
INSERT INTO repaired SELECT -k, 1 FROM three -- fails
INSERT INTO repaired VALUES (1, 2)
UPDATE repaired SET a = 2
SELECT made()
-- Parts of WITH that share a sequence take their numbers in turn
CREATE SEQUENCE turns
CREATE TABLE turn_a (x int DEFAULT nextval('turns'))
CREATE TABLE turn_b (x int, y int)
WITH w AS (INSERT INTO turn_a VALUES (0), (nextval('turns')) RETURNING x) INSERT INTO turn_b SELECT x, nextval('turns') FROM w RETURNING *
WITH w AS (INSERT INTO turn_a VALUES (DEFAULT), (DEFAULT) RETURNING x) SELECT x, nextval('turns') FROM w
-- A statement does not find the rows that its own statement triggers have changed
CREATE TABLE owner (id int PRIMARY KEY)
CREATE TABLE owned (id int PRIMARY KEY, owner int REFERENCES owner ON DELETE CASCADE, n int)
INSERT INTO owner VALUES (1), (2)
INSERT INTO owned VALUES (1, 1, 0), (2, 2, 0)
CREATE FUNCTION touch_owned() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN UPDATE owned SET n = n + 1 WHERE id = 1; RETURN NULL; END$$
CREATE TRIGGER touch BEFORE DELETE ON owned EXECUTE FUNCTION touch_owned()
CREATE TRIGGER touch BEFORE UPDATE ON owner EXECUTE FUNCTION touch_owned()
UPDATE owner SET id = id WHERE id = ANY (ARRAY(SELECT id FROM owned ORDER BY id LIMIT 1 FOR SHARE)) RETURNING id
UPDATE owner SET id = id WHERE id = ANY (ARRAY(SELECT id FROM owned FOR SHARE)) RETURNING id
DELETE FROM owner WHERE id = 1 -- fails
DELETE FROM owner WHERE id = 2
SELECT * FROM owned
-- A STABLE function finds the rows of a table that gets an index during its statement
CREATE FUNCTION key_of(x int) RETURNS int STABLE LANGUAGE plpgsql AS $$BEGIN RETURN (SELECT k FROM three WHERE a = x); END$$
CREATE FUNCTION indexing(x int) RETURNS int LANGUAGE plpgsql AS $$BEGIN IF x = 3 THEN CREATE INDEX ON three (a); END IF; RETURN x; END$$
SELECT key_of(indexing(g)) FROM generate_series(2, 4) g
-- An upsert stores another spelling of an equal key
CREATE TABLE spelled (j jsonb, x float8, PRIMARY KEY (j, x))
INSERT INTO spelled VALUES ('[2.50]', 0)
INSERT INTO spelled VALUES ('[2.5]', '-0') ON CONFLICT (j, x) DO UPDATE SET j = excluded.j, x = excluded.x RETURNING *
-- The arguments of EXECUTE call functions of the session
CREATE SEQUENCE executed
CREATE FUNCTION halved(n bigint) RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN n / 2; END'
PREPARE echoed(text, bigint, bigint) AS SELECT $1, $2, $3
EXECUTE echoed(set_config('order.own', 'x', false), nextval('executed'), halved(currval('executed') + 9))
EXECUTE echoed(current_setting('order.own'), nextval('executed'), nextval('executed'))
DEALLOCATE echoed
CREATE TABLE spans (span numrange PRIMARY KEY)
INSERT INTO spans VALUES ('[1.0,2)')
INSERT INTO spans VALUES ('[1.00,2)') ON CONFLICT (span) DO UPDATE SET span = excluded.span RETURNING *, xmax::text::int > 0
-- A query does not see what its own functions write
CREATE TABLE tally (id int PRIMARY KEY)
CREATE FUNCTION tallied() RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO tally SELECT coalesce(max(id), 0) + 1 FROM tally; RETURN 1; END'
CREATE FUNCTION tally_count(int) RETURNS bigint STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM tally); END'
SELECT tallied(), tally_count(n), (SELECT count(*) FROM tally WHERE id >= n) FROM generate_series(1, 2) n
SELECT tallied()::bigint UNION ALL SELECT count(*) FROM tally
BEGIN
SELECT tallied(), tally_count(0)
SELECT tallied(), tally_count(n), (SELECT count(*) FROM tally WHERE id >= n) FROM generate_series(1, 2) n
DO $$ DECLARE seen bigint := tallied() + tally_count(0); BEGIN INSERT INTO tally VALUES (-seen); END $$
COMMIT
SELECT * FROM tally
-- A function fills an empty table that its statement has planned with
CREATE TABLE marks (id int PRIMARY KEY, tally int REFERENCES tally)
CREATE FUNCTION filled() RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO tally SELECT generate_series(1, 5000); RETURN 1; END'
BEGIN
TRUNCATE tally, marks
INSERT INTO marks VALUES (1, filled())
COMMIT
