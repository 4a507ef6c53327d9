-- Triggers around partitions and deferred events, and calls behind a sort.
CREATE TABLE log (n serial, what text)
CREATE TABLE p (id int PRIMARY KEY, v int) PARTITION BY RANGE (id)
CREATE TABLE p0 PARTITION OF p FOR VALUES FROM (0) TO (10)
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (10) TO (20)
CREATE FUNCTION edits() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF TG_OP = 'DELETE' THEN IF OLD.v = 0 THEN RETURN NULL; END IF; RETURN OLD; END IF; IF NEW.v = 1 THEN NEW.v := 1; ELSIF NEW.v = 2 THEN NEW.id := NEW.id % 10; ELSIF NEW.v = 3 THEN RETURN NULL; END IF; RETURN NEW; END $$
CREATE TRIGGER edits BEFORE INSERT OR DELETE ON p FOR EACH ROW EXECUTE FUNCTION edits()
-- A partition that the statement names takes the row for its triggers, whatever the key is.
INSERT INTO p0 VALUES (11, 9) -- fails
INSERT INTO p0 VALUES (11, 1) -- fails
INSERT INTO p0 VALUES (31, 1) -- fails
INSERT INTO p0 VALUES (11, 2), (32, 2), (33, 3) RETURNING *
INSERT INTO p VALUES (13, 2) -- fails
INSERT INTO p VALUES (33, 3) -- fails
-- A row leaves its partition before the next one is looked for.
INSERT INTO p VALUES (4, 0), (5, 9)
UPDATE p SET id = 40 WHERE id = 4
UPDATE p SET id = 50 WHERE id = 5 -- fails
DROP TRIGGER edits ON p
CREATE TRIGGER edits BEFORE INSERT ON p1 FOR EACH ROW EXECUTE FUNCTION edits()
INSERT INTO p VALUES (16, 2) -- fails
-- The transition tables of MERGE show a move as a delete and an insert.
CREATE FUNCTION shows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) SELECT TG_OP || ' ' || coalesce(string_agg(id::text, ',' ORDER BY id), '') FROM rows; RETURN NULL; END $$
CREATE TRIGGER inserted AFTER INSERT ON p REFERENCING NEW TABLE AS rows FOR EACH STATEMENT EXECUTE FUNCTION shows()
CREATE TRIGGER updated AFTER UPDATE ON p REFERENCING NEW TABLE AS rows FOR EACH STATEMENT EXECUTE FUNCTION shows()
CREATE TRIGGER deleted AFTER DELETE ON p REFERENCING OLD TABLE AS rows FOR EACH STATEMENT EXECUTE FUNCTION shows()
MERGE INTO p USING (VALUES (4, 14), (5, 6), (7, 7)) AS s (id, next) ON p.id = s.id WHEN MATCHED AND s.next = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET id = s.next WHEN NOT MATCHED THEN INSERT VALUES (s.id, 9)
MERGE INTO p USING (VALUES (6, 16)) AS s (id, next) ON p.id = s.id WHEN MATCHED THEN UPDATE SET id = s.next
UPDATE p SET id = 17 WHERE id = 7
SELECT what FROM log ORDER BY n -- ordered
SELECT tableoid::regclass::text, * FROM p
-- The deferred events of a statement come before those of its triggers' statements.
CREATE TABLE d (id int PRIMARY KEY)
INSERT INTO d VALUES (1), (2), (11), (12)
CREATE FUNCTION notes() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES ('late ' || OLD.id); RETURN NULL; END $$
CREATE FUNCTION follows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM d WHERE id = OLD.id + 10; RETURN NULL; END $$
CREATE CONSTRAINT TRIGGER a AFTER DELETE ON d INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION notes()
CREATE TRIGGER b AFTER DELETE ON d FOR EACH ROW EXECUTE FUNCTION follows()
DELETE FROM d WHERE id < 10
SELECT what FROM log WHERE what LIKE 'late%' ORDER BY n -- ordered
-- `currval` runs behind the sort, as `nextval` does.
CREATE SEQUENCE s
SELECT nextval('s')
SELECT nextval('s'), currval('s'), lastval() FROM p ORDER BY v, id -- ordered
-- A locking query skips a row that its own function has changed.
CREATE FUNCTION bumps(key int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN UPDATE d SET id = id WHERE id = key; RETURN key; END $$
INSERT INTO d VALUES (1), (2)
SELECT id, bumps(1) FROM d ORDER BY id FOR UPDATE
-- So does a command notice a write of the same values.
UPDATE d SET id = bumps(id) WHERE id = 2 -- fails
-- A trigger's function that is STABLE does not see what its statement has written.
CREATE TABLE c (id int PRIMARY KEY, seen bigint)
CREATE FUNCTION counts() RETURNS trigger STABLE LANGUAGE plpgsql AS $$ BEGIN NEW.seen := (SELECT count(*) FROM c); RETURN NEW; END $$
CREATE FUNCTION limits() RETURNS trigger STABLE LANGUAGE plpgsql AS $$ BEGIN IF (SELECT count(*) FROM c) > 3 THEN RAISE EXCEPTION 'full'; END IF; RETURN NULL; END $$
CREATE TRIGGER counts BEFORE INSERT ON c FOR EACH ROW EXECUTE FUNCTION counts()
CREATE TRIGGER limits AFTER INSERT ON c FOR EACH ROW EXECUTE FUNCTION limits()
INSERT INTO c VALUES (1), (2) RETURNING *
INSERT INTO c VALUES (3), (4), (5) RETURNING *
INSERT INTO c VALUES (6) -- fails
-- A row that moves has its own reference checked before the action of its old key.
CREATE TABLE nodes (id int PRIMARY KEY, up int REFERENCES nodes ON UPDATE CASCADE) PARTITION BY RANGE (id)
CREATE TABLE nodes0 PARTITION OF nodes FOR VALUES FROM (0) TO (10)
CREATE TABLE nodes1 PARTITION OF nodes FOR VALUES FROM (10) TO (20)
INSERT INTO nodes VALUES (1, 1), (2, 1), (3, 2)
UPDATE nodes SET id = 11 WHERE id = 1 -- fails
UPDATE nodes SET id = 12 WHERE id = 2
TABLE nodes
-- A subquery locks the rows of a view.
CREATE VIEW open_d AS SELECT id + 1 AS next, id FROM d WHERE id > 0
UPDATE d SET id = id + 100 WHERE id IN (SELECT id FROM open_d ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id
SELECT id, (SELECT next FROM open_d o WHERE o.id = d.id FOR UPDATE) FROM d WHERE EXISTS (SELECT FROM open_d o WHERE o.id = d.id FOR SHARE)
-- Of the parts that update one table, the first decides on the BEFORE triggers of the statement, and the last on its AFTER triggers.
CREATE TABLE chain (id int PRIMARY KEY, r int REFERENCES chain ON UPDATE CASCADE, v int)
INSERT INTO chain VALUES (1, NULL, 0), (2, 1, 0)
CREATE FUNCTION named() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (TG_NAME); RETURN NULL; END $$
CREATE TRIGGER after_id AFTER UPDATE OF id ON chain EXECUTE FUNCTION named()
CREATE TRIGGER before_r BEFORE UPDATE OF r ON chain EXECUTE FUNCTION named()
DELETE FROM log
UPDATE chain SET id = 11 WHERE id = 1
SELECT what FROM log ORDER BY n -- ordered
DELETE FROM log
WITH w AS (UPDATE chain SET v = 1 WHERE id = 11) UPDATE chain SET id = 2, r = NULL WHERE id = 2
SELECT what FROM log ORDER BY n -- ordered
DELETE FROM log
WITH w AS (UPDATE chain SET id = 2, r = 11 WHERE id = 2) UPDATE chain SET v = 2 WHERE id = 11
SELECT what FROM log ORDER BY n -- ordered
-- The condition of an update's trigger is asked behind RETURNING, for a row that changes its partition.
CREATE TABLE hop (id int) PARTITION BY LIST (id)
CREATE TABLE hop1 PARTITION OF hop FOR VALUES IN (1)
CREATE TABLE hop2 PARTITION OF hop FOR VALUES IN (2)
INSERT INTO hop VALUES (1)
CREATE FUNCTION noted(what text) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (what); RETURN true; END $$
CREATE TRIGGER hops AFTER UPDATE ON hop FOR EACH ROW WHEN (noted('when')) EXECUTE FUNCTION named()
DELETE FROM log
UPDATE hop SET id = 2 RETURNING noted('returning')
SELECT what FROM log ORDER BY n -- ordered
-- The transition table of an INSERT has the row that a MERGE beside it moves
CREATE TABLE shifted (id int PRIMARY KEY) PARTITION BY RANGE (id)
CREATE TABLE shifted_low PARTITION OF shifted FOR VALUES FROM (0) TO (10)
CREATE TABLE shifted_high PARTITION OF shifted FOR VALUES FROM (10) TO (20)
INSERT INTO shifted VALUES (1)
CREATE FUNCTION arrived() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) SELECT string_agg(id::text, ' ' ORDER BY id) FROM arrivals; RETURN NULL; END $$
CREATE TRIGGER arrived AFTER INSERT ON shifted REFERENCING NEW TABLE AS arrivals FOR EACH STATEMENT EXECUTE FUNCTION arrived()
DELETE FROM log
WITH added AS (INSERT INTO shifted VALUES (2)) MERGE INTO shifted USING (VALUES (1)) AS s (id) ON shifted.id = s.id WHEN MATCHED THEN UPDATE SET id = 11
MERGE INTO shifted USING (VALUES (2)) AS s (id) ON shifted.id = s.id WHEN MATCHED THEN UPDATE SET id = 12
SELECT what FROM log ORDER BY n -- ordered
-- A value fails before a trigger overwrites it
CREATE DOMAIN above_zero AS int CHECK (VALUE > 0)
CREATE TABLE overwritten (id int PRIMARY KEY, n int, size above_zero)
INSERT INTO overwritten VALUES (1, 1, 1)
CREATE FUNCTION overwrite() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = 5; NEW.size = 5; RETURN NEW; END'
CREATE TRIGGER overwrite BEFORE UPDATE ON overwritten FOR EACH ROW EXECUTE FUNCTION overwrite()
UPDATE overwritten SET n = 1 / (id - 1) -- fails
UPDATE overwritten SET size = -id -- fails
UPDATE overwritten SET n = 2 RETURNING *
-- A trigger compares rows by the collations of their columns
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE TABLE revised (id int PRIMARY KEY, word text COLLATE any_case, revision int)
INSERT INTO revised VALUES (1, 'a', 0)
CREATE FUNCTION revise() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN IF NEW IS DISTINCT FROM OLD THEN NEW.revision = OLD.revision + 1; END IF; RETURN NEW; END'
CREATE TRIGGER revise BEFORE UPDATE ON revised FOR EACH ROW EXECUTE FUNCTION revise()
UPDATE revised SET word = 'A' RETURNING *
-- A row that leaves its partition, and that a trigger keeps out of the next, is among the old rows of its update
CREATE FUNCTION kept_out() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
CREATE TRIGGER kept_out BEFORE INSERT ON shifted FOR EACH ROW EXECUTE FUNCTION kept_out()
CREATE FUNCTION counted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) SELECT (SELECT count(*) FROM olds) || ' ' || (SELECT count(*) FROM news); RETURN NULL; END $$
CREATE TRIGGER counted AFTER UPDATE ON shifted REFERENCING OLD TABLE AS olds NEW TABLE AS news FOR EACH STATEMENT EXECUTE FUNCTION counted()
DELETE FROM log
UPDATE shifted SET id = CASE id WHEN 11 THEN 1 ELSE id END
SELECT what FROM log ORDER BY n -- ordered
