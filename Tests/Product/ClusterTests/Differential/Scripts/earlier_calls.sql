-- A volatile function of one query sees what the calls before it have written
CREATE TABLE log (n serial PRIMARY KEY)
CREATE FUNCTION put() RETURNS int LANGUAGE sql AS 'INSERT INTO log DEFAULT VALUES RETURNING n'
CREATE FUNCTION seen() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM log'
CREATE FUNCTION seen_before() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM log'
CREATE FUNCTION listed(int) RETURNS SETOF int LANGUAGE sql AS 'SELECT n FROM log WHERE n >= $1'
CREATE FUNCTION both_calls() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN put() * 100 + seen(); END'
SELECT put(), seen(), seen_before()
SELECT seen(), put(), seen()
SELECT g, seen(), put(), seen() FROM generate_series(1, 3) g
SELECT * FROM put() p, listed(p)
SELECT both_calls()
-- A subquery between two volatile calls keeps their order, and sees none of their writes
CREATE TABLE tally (id int PRIMARY KEY, n int)
INSERT INTO tally VALUES (1, 0), (2, 0), (3, 0)
CREATE FUNCTION bump(int) RETURNS int LANGUAGE sql AS 'UPDATE tally SET n = n + 1 WHERE id = $1 RETURNING n'
CREATE FUNCTION spawn() RETURNS int LANGUAGE sql AS 'INSERT INTO tally SELECT max(id) + 1, 0 FROM tally RETURNING id'
CREATE FUNCTION tallied(int) RETURNS int LANGUAGE sql STABLE AS 'SELECT n FROM tally WHERE id = $1'
SELECT g, bump(1), tallied(1), bump(1) FROM generate_series(1, 3) g
SELECT g, bump(2), (SELECT n FROM tally WHERE id = g), bump(2) FROM generate_series(1, 3) g
SELECT g, bump(3), EXISTS (SELECT FROM tally WHERE id = g + 3), spawn(), bump(3) FROM generate_series(1, 4) g
SELECT g, spawn(), g + 7 IN (SELECT id FROM tally), spawn() FROM generate_series(1, 3) g
SELECT g, bump(1) FROM generate_series(1, 20) g WHERE bump(1) > 0 AND spawn() IN (SELECT id + 3 FROM tally)
SELECT id, bump(id), (SELECT sum(n) FROM tally o WHERE o.id <= t.id), bump(1) FROM tally t WHERE id = 2
SELECT * FROM tally ORDER BY id
-- The calls of one row stay together, also over a table and through a subquery in FROM
CREATE TABLE three (id int PRIMARY KEY)
INSERT INTO three VALUES (1), (2), (3)
CREATE SEQUENCE drawn
CREATE FUNCTION last_drawn() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN currval('drawn'); END$$
CREATE FUNCTION grow() RETURNS int LANGUAGE sql AS 'INSERT INTO three SELECT max(id) + 1 FROM three RETURNING id'
SELECT nextval('drawn'), last_drawn() FROM three
SELECT last_drawn() FROM three WHERE nextval('drawn') > 0
SELECT set_config('a.b', id::text, true) = current_setting('a.b'), bump(id) > 0, current_setting('a.b') FROM three
SELECT x, bump(1) FROM (SELECT bump(1) x FROM three) s
SELECT x, bump(1) FROM three t, LATERAL (SELECT bump(1) x, t.id) s
SELECT x, last_drawn() FROM (SELECT nextval('drawn') x FROM three LIMIT 2) s
WITH w AS (SELECT bump(1) x FROM three) SELECT x, bump(1) FROM w
SELECT x, bump(1) FROM (SELECT bump(1) x FROM three UNION ALL SELECT bump(1) FROM three) s
SELECT count(*), max(g) FROM (SELECT x, grow() g FROM (SELECT nextval('drawn') x FROM three LIMIT 100) s) o
WITH w AS (SELECT nextval('drawn') x FROM three) SELECT count(grow()), count(x) FROM w
-- A limit over a subquery with such calls
SELECT * FROM (SELECT nextval('drawn')) q LIMIT 1
SELECT * FROM (SELECT bump(1)) q LIMIT 1
SELECT count(*) FROM (SELECT * FROM (SELECT nextval('drawn') FROM generate_series(1, 3000)) q LIMIT 2 OFFSET 2000) o
-- The output makes its calls behind the windows
SELECT last_drawn(), count(*) OVER () FROM generate_series(1, 3) WHERE nextval('drawn') > 0
SELECT last_drawn(), sum(nextval('drawn')) OVER () FROM generate_series(1, 3)
SELECT g, nextval('drawn'), rank() OVER (ORDER BY g DESC), last_drawn() FROM generate_series(1, 3) g
-- The condition of a trigger may call any function
CREATE TABLE watched (id int PRIMARY KEY)
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
CREATE FUNCTION watched_before() RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM watched); END'
CREATE TRIGGER a BEFORE INSERT ON watched FOR EACH ROW WHEN (watched_before() > 0 AND bump(2) > 0) EXECUTE FUNCTION skip()
CREATE TRIGGER b BEFORE INSERT ON watched FOR EACH ROW WHEN (nextval('drawn') < 0 OR bump(3) < 0) EXECUTE FUNCTION skip()
INSERT INTO watched VALUES (1), (2), (3)
INSERT INTO watched VALUES (4)
SELECT *, currval('drawn') FROM tally WHERE id IN (2, 3) ORDER BY id
