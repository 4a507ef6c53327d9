-- A trigger's condition keeps what its names stood for.
CREATE TYPE mood AS ENUM ('calm', 'glad')
CREATE TABLE birds (id int PRIMARY KEY, mood mood, marks text DEFAULT '')
CREATE FUNCTION is_odd(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN n % 2 = 1; END'
CREATE FUNCTION is_last(b birds) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN b.id = 3; END'
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.marks = NEW.marks || TG_NAME; RETURN NEW; END'
CREATE TRIGGER a BEFORE UPDATE ON birds FOR EACH ROW WHEN (is_odd(NEW.id)) EXECUTE FUNCTION mark()
CREATE TRIGGER b BEFORE UPDATE ON birds FOR EACH ROW WHEN (NEW.mood='glad'::mood and pg_trigger_depth()=0) EXECUTE FUNCTION mark()
CREATE TRIGGER c BEFORE UPDATE ON birds FOR EACH ROW WHEN (OLD.* is distinct from NEW.*) EXECUTE FUNCTION mark()
CREATE TRIGGER d BEFORE UPDATE ON birds FOR EACH ROW WHEN (is_last(NEW.*)) EXECUTE FUNCTION mark()
INSERT INTO birds VALUES (0, 'calm'), (1, 'calm'), (2, 'glad'), (3, 'glad')
ALTER FUNCTION is_odd RENAME TO is_uneven
ALTER TYPE mood RENAME TO temper
UPDATE birds SET marks = '' RETURNING id, marks
SELECT tgname, split_part(pg_get_triggerdef(oid), ' WHEN ', 2) FROM pg_trigger WHERE tgrelid = 'birds'::regclass
-- Rows come in the order of their window.
SELECT x, count(*) OVER (), sum(x) OVER (ORDER BY x) FROM (VALUES (3), (1), (2)) v (x) -- ordered
SELECT id, rank() OVER (ORDER BY id DESC) FROM birds LIMIT 2 -- ordered
SELECT id, rank() OVER (ORDER BY id DESC) FROM birds ORDER BY id LIMIT 2 -- ordered
SELECT k, x, row_number() OVER (PARTITION BY k ORDER BY x) FROM (VALUES (NULL, 1), ('b', 2), ('a', 3), ('b', 1)) v (k, x) -- ordered
-- A dump has a function behind those that its defaults call.
CREATE FUNCTION viewer() RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION allowed(who int DEFAULT viewer()) RETURNS bool LANGUAGE sql AS 'SELECT who = 1'
SELECT deptype FROM pg_depend WHERE objid = 'allowed'::regproc AND refobjid = 'viewer'::regproc
-- Functions of users in the FROM of a view.
CREATE FUNCTION up_to(n int) RETURNS SETOF int LANGUAGE sql AS 'SELECT generate_series(1, n)'
CREATE VIEW side_by_side AS SELECT * FROM ROWS FROM (up_to(2), generate_series(1, 3), is_uneven(1))
SELECT * FROM side_by_side
CREATE FUNCTION pairs() RETURNS SETOF record LANGUAGE sql AS $$SELECT 1, 'glad'::temper$$
CREATE VIEW defined AS SELECT * FROM pairs() AS (n int, "how so" temper)
SELECT * FROM defined
-- A set as a grouping key.
SELECT up_to(id), count(*) FROM birds GROUP BY up_to(id)
SELECT up_to(id) + 1, count(*) FROM birds GROUP BY up_to(id) ORDER BY up_to(id) -- ordered
SELECT up_to(id + 1) FROM birds GROUP BY up_to(id) -- fails
