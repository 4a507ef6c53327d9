-- A volatile function sees the rows that its statement has written before.
CREATE TABLE t (k int PRIMARY KEY, v int, parent int REFERENCES t)
CREATE TABLE child (k int REFERENCES t)
CREATE FUNCTION total() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT coalesce(sum(v), 0) FROM t); END $$
CREATE FUNCTION has(int) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RETURN EXISTS (SELECT FROM t WHERE v = $1); END $$
CREATE FUNCTION twice(int) RETURNS int STABLE LANGUAGE plpgsql AS $$ BEGIN RAISE DEBUG ''; RETURN 2 * $1; END $$
INSERT INTO t SELECT n, n % 3 FROM generate_series(1, 9) n WHERE NOT has(n % 3)
SELECT * FROM t
INSERT INTO t SELECT n, total() + (SELECT count(*) FROM t)::int, n + 1 - n / 6 FROM generate_series(4, 6) n
SELECT * FROM t
INSERT INTO t VALUES (7, total() + (SELECT max(k) FROM t), 8), (8, total() + (SELECT max(k) FROM t), 7) RETURNING *
INSERT INTO t VALUES (9, total(), 10), (11, total(), 9) -- fails
TRUNCATE t, child
INSERT INTO t SELECT n, 1 FROM generate_series(1, 6) n
UPDATE t SET v = v + 1 WHERE total() < 9 RETURNING k, v
UPDATE t SET v = 12 / (k - 1) WHERE k < 5 AND total() < 25 AND twice(k) > 2 RETURNING k, v
SELECT * FROM t
DELETE FROM t WHERE k > 3 AND total() > 19 RETURNING k
SELECT * FROM t
TRUNCATE t, child
INSERT INTO t VALUES (1, 1), (2, 1)
INSERT INTO t VALUES (1, total()), (3, total()), (2, total()) ON CONFLICT (k) DO UPDATE SET v = excluded.v RETURNING *
INSERT INTO t SELECT n, 0 FROM generate_series(2, 5) n ON CONFLICT (k) DO UPDATE SET v = total() RETURNING *
INSERT INTO t VALUES (8, total()), (8, total()) ON CONFLICT (k) DO UPDATE SET v = excluded.v -- fails
INSERT INTO t VALUES (1, total()), (1, total()) ON CONFLICT (k) DO UPDATE SET v = excluded.v -- fails
MERGE INTO t USING generate_series(4, 7) n ON k = n WHEN NOT MATCHED THEN INSERT VALUES (n, total())
SELECT * FROM t
MERGE INTO t USING (VALUES (1)) s (n) ON k = n WHEN MATCHED THEN UPDATE SET v = total() WHEN NOT MATCHED THEN INSERT VALUES (n, total())
SELECT * FROM t
INSERT INTO t SELECT n, total() FROM generate_series(10, 15) n LIMIT 2 RETURNING *
-- What a sort reads comes before the first row.
INSERT INTO t SELECT n, 1000 FROM generate_series(20, 22) n WHERE NOT has(1000) ORDER BY n DESC
-- Another row takes a key that a foreign key refers to.
TRUNCATE t, child
INSERT INTO t VALUES (1, 1), (2, 1), (3, 1)
INSERT INTO child VALUES (1), (2)
UPDATE t SET k = k - 1, v = total() RETURNING k, v
UPDATE t SET k = k - 1, v = total() -- fails
-- A check sees the rows before its own, and not that one.
CREATE TABLE seats (id int PRIMARY KEY, room int)
CREATE FUNCTION taken(int) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM seats WHERE room = $1); END $$
ALTER TABLE seats ADD CHECK (taken(room) < 2)
INSERT INTO seats VALUES (1, 1), (2, 1), (3, 2)
INSERT INTO seats VALUES (4, 2), (5, 2) -- fails
INSERT INTO seats VALUES (4, 3)
UPDATE seats SET room = 3 WHERE id = 3
UPDATE seats SET room = 3 WHERE id = 1 -- fails
INSERT INTO seats VALUES (1, 4) ON CONFLICT (id) DO UPDATE SET room = 3 -- fails
SELECT * FROM seats
-- Two parts of a statement change a table with a BEFORE trigger.
CREATE TABLE notes (id int PRIMARY KEY, n int, touched boolean)
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.touched := true; RETURN NEW; END $$
CREATE TRIGGER touch BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION touch()
INSERT INTO notes VALUES (1, 1), (2, 2)
WITH first AS (UPDATE notes SET n = 5 WHERE id = 1 RETURNING n) UPDATE notes SET n = first.n + 1 FROM first WHERE id = 2
SELECT * FROM notes
