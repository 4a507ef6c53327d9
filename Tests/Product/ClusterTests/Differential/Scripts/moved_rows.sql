-- For row triggers, a row that moves to another partition is deleted and inserted.
CREATE TABLE log (n serial, line text)
CREATE TABLE t (k int, v text) PARTITION BY LIST (k)
CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1, 11)
CREATE TABLE t2 PARTITION OF t FOR VALUES IN (2)
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, TG_TABLE_NAME, TG_WHEN, TG_OP, OLD, NEW)); IF TG_OP = 'DELETE' AND OLD.v = 'stays' OR TG_OP = 'INSERT' AND NEW.v = 'goes' AND NEW.k = 2 THEN RETURN NULL; END IF; IF TG_OP = 'INSERT' THEN NEW.v := NEW.v || '+'; END IF; RETURN coalesce(NEW, OLD); END $$
INSERT INTO t VALUES (1, 'moves'), (1, 'stays'), (1, 'goes')
CREATE TRIGGER added AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION tell()
UPDATE t SET k = 2 WHERE v = 'moves'
CREATE TRIGGER changed AFTER UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER whole AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH STATEMENT EXECUTE FUNCTION tell()
UPDATE t SET k = 1 WHERE v = 'moves'
UPDATE t SET k = 11 WHERE v = 'moves'
SELECT line FROM log ORDER BY n -- ordered
TRUNCATE log
CREATE TRIGGER first BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER own BEFORE INSERT ON t2 FOR EACH ROW EXECUTE FUNCTION tell()
UPDATE t SET k = 2 WHERE v = 'moves' RETURNING *
UPDATE t SET k = 2 WHERE v = 'stays' RETURNING *
UPDATE t SET k = 2 WHERE v = 'goes' RETURNING *
SELECT line FROM log ORDER BY n -- ordered
SELECT tableoid::regclass, * FROM t
TRUNCATE log
UPDATE t SET k = s.k FROM (VALUES (1)) s (k) WHERE t.k = 2 RETURNING t.*
-- A statement that names a partition fires no statement trigger of its table.
INSERT INTO t1 VALUES (11, 'new')
UPDATE t1 SET v = 'newer' WHERE k = 11
DELETE FROM t1 WHERE k = 11
SELECT line FROM log ORDER BY n -- ordered
-- Keys pass from row to row across the parts of a large statement.
CREATE TABLE many (id int PRIMARY KEY, code int UNIQUE)
CREATE TABLE of_many (id int REFERENCES many, code int REFERENCES many (code))
INSERT INTO many SELECT n, n FROM generate_series(1, 25000) n
INSERT INTO of_many VALUES (20000, 20000)
UPDATE many SET id = id - 1, code = code - 1
UPDATE many SET id = id + 25000 -- fails
SELECT count(*), min(id), max(code), (SELECT id FROM many WHERE code = 20000) FROM many
-- A cursor follows its row to other keys
CREATE TABLE walked (id int PRIMARY KEY, v text) PARTITION BY RANGE (id)
CREATE TABLE walked_low PARTITION OF walked FOR VALUES FROM (0) TO (100)
CREATE TABLE walked_high PARTITION OF walked FOR VALUES FROM (100) TO (200)
INSERT INTO walked VALUES (3, 'c'), (2, 'b'), (1, 'a')
BEGIN
DECLARE w CURSOR FOR SELECT v FROM walked ORDER BY id FOR UPDATE
FETCH w
SAVEPOINT s
UPDATE walked SET id = 50 WHERE CURRENT OF w RETURNING *
UPDATE walked SET id = id + 1 WHERE CURRENT OF w RETURNING *
ROLLBACK TO s
UPDATE walked SET v = v || '!' WHERE CURRENT OF w RETURNING *
UPDATE walked SET id = 4 WHERE id = 3
UPDATE walked SET id = id + 1 WHERE id < 3
UPDATE walked SET v = v || '?' WHERE CURRENT OF w RETURNING *
UPDATE walked SET id = 150 WHERE CURRENT OF w RETURNING *
INSERT INTO walked VALUES (2, 'new')
DELETE FROM walked WHERE CURRENT OF w RETURNING *
DECLARE b CURSOR FOR SELECT v FROM walked ORDER BY id FOR UPDATE
FETCH 2 FROM b
DELETE FROM walked WHERE id = 3
UPDATE walked SET id = 3 WHERE id = 4
UPDATE walked SET id = 20 WHERE id = 3
DELETE FROM walked WHERE CURRENT OF b RETURNING *
COMMIT
SELECT * FROM walked
