CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, other int, n int)
INSERT INTO item VALUES (1, 1, 2, 0), (2, 2, NULL, 0), (3, 3, NULL, 0)
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF pg_trigger_depth() = 1 THEN UPDATE item SET n = n WHERE id = coalesce(NEW.other, OLD.other); END IF; RETURN coalesce(NEW, OLD); END $$
CREATE TRIGGER touch BEFORE INSERT OR UPDATE OR DELETE ON item FOR EACH ROW EXECUTE FUNCTION touch()
DELETE FROM item WHERE id < 3 -- fails
UPDATE item SET n = 1 WHERE id < 3 -- fails
UPDATE item SET other = 3 WHERE id = 3 -- fails
INSERT INTO item VALUES (2, 9, 2, 0) ON CONFLICT (id) DO UPDATE SET n = 5 -- fails
INSERT INTO item VALUES (7, 7, 3, 0), (8, 3, NULL, 0) ON CONFLICT (code) DO UPDATE SET n = 5 -- fails
INSERT INTO item VALUES (2, 9, 2, 0) ON CONFLICT DO NOTHING
UPDATE item SET n = 1 WHERE id <> 2 RETURNING *
DROP TRIGGER touch ON item
WITH u AS (UPDATE item SET n = 7 WHERE id = 1 RETURNING n) INSERT INTO item VALUES (1, 1, NULL, 0), (4, 4, NULL, 0) ON CONFLICT (id) DO UPDATE SET n = (SELECT n + 1 FROM u)
TABLE item
CREATE TABLE ranged (id int PRIMARY KEY, n int) PARTITION BY RANGE (id)
CREATE TABLE low PARTITION OF ranged FOR VALUES FROM (0) TO (10)
CREATE TABLE high PARTITION OF ranged FOR VALUES FROM (10) TO (20)
INSERT INTO ranged VALUES (1, 0), (2, 0)
INSERT INTO ranged VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET id = 5 RETURNING tableoid::regclass, *
INSERT INTO low VALUES (5, 0) ON CONFLICT (id) DO UPDATE SET id = low.id + 1 RETURNING *
INSERT INTO ranged VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET id = 6 -- fails
INSERT INTO ranged VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET id = 15 -- fails
INSERT INTO ranged VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET id = 25 -- fails
INSERT INTO low VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET id = 15 -- fails
TABLE ranged
CREATE SEQUENCE calls
CREATE FUNCTION sets(x int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN PERFORM set_config('own.n', x::text, false), nextval('calls'); RETURN x; END $$
SET own.n = 0
SELECT sets(id), current_setting('own.n') FROM item ORDER BY n, id -- ordered
SELECT (SELECT sets(i.id + 10)) FROM item i ORDER BY n DESC, id LIMIT 1
SELECT currval('calls'), current_setting('own.n')
CREATE TABLE stamped (early int DEFAULT current_setting('own.n')::int, given int, late int DEFAULT current_setting('own.n')::int)
INSERT INTO stamped (given) VALUES (sets(40)) RETURNING *
INSERT INTO stamped (given) VALUES (set_config('own.n', '41', false)::int) RETURNING *
INSERT INTO stamped (given) VALUES (sets(42)), (sets(43)) RETURNING *
CREATE TABLE twice (a int DEFAULT nextval('calls'), b int, c int DEFAULT nextval('calls'))
INSERT INTO twice (b) VALUES (1), (2) RETURNING b, c - a
INSERT INTO twice (b) SELECT generate_series(1, 3) RETURNING b, c - a
CREATE TABLE shifted (id int PRIMARY KEY, kind int)
CREATE INDEX ON shifted (kind)
CREATE FUNCTION passes() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM 1; RETURN NEW; END $$
CREATE TRIGGER passes BEFORE UPDATE ON shifted FOR EACH ROW EXECUTE FUNCTION passes()
INSERT INTO shifted VALUES (3, 5), (2, 5), (1, 5)
UPDATE shifted SET id = id + 1
SELECT id FROM shifted WHERE kind = 5
CREATE TABLE follower (code int REFERENCES item (code) ON UPDATE CASCADE)
CREATE FUNCTION counts() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('calls'); RETURN NULL; END $$
CREATE TRIGGER counts AFTER UPDATE ON follower EXECUTE FUNCTION counts()
UPDATE item SET code = 30 WHERE id = 3
SELECT currval('calls')
UPDATE stamped SET late = DEFAULT WHERE given = 41 AND set_config('own.n', (given + 9)::text, false) <> '' RETURNING *
CREATE FUNCTION keeps() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$
CREATE TRIGGER keeps BEFORE DELETE ON ranged FOR EACH ROW EXECUTE FUNCTION keeps()
UPDATE low SET id = 15 WHERE id = 2 -- fails
UPDATE ranged SET id = 15 WHERE id = 2
CREATE TABLE doubled (code int UNIQUE DEFERRABLE)
CREATE UNIQUE INDEX ON doubled (code)
CREATE TABLE pointing (code int REFERENCES doubled (code))
INSERT INTO pointing VALUES (1) -- fails
CREATE TABLE dated (id int PRIMARY KEY, at timestamptz CHECK (at::date <= '2020-01-01'))
INSERT INTO dated VALUES (1), (2)
SET timezone = 'Asia/Tokyo'
UPDATE dated SET at = '2020-01-01 20:00+00' WHERE id = 1 -- fails
INSERT INTO dated VALUES (2) ON CONFLICT (id) DO UPDATE SET at = '2020-01-01 20:00+00' -- fails
SET timezone = 'America/New_York'
INSERT INTO dated VALUES (3, '2020-01-01 23:00')
WITH other AS (DELETE FROM dated WHERE id = 2) INSERT INTO dated VALUES (4, '2020-01-01 23:00')
UPDATE dated SET at = '2020-01-01 23:00' WHERE id = 1
SET timezone = 'UTC'
