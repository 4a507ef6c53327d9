CREATE TABLE log (n serial PRIMARY KEY, note text)
CREATE FUNCTION noted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (note) VALUES (concat_ws(' ', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, TG_ARGV[0], OLD, NEW, pg_trigger_depth())); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$
CREATE FUNCTION notes() RETURNS SETOF text LANGUAGE sql AS $$ WITH gone AS (DELETE FROM log RETURNING *) SELECT note FROM gone ORDER BY n $$
CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE, n int)
CREATE TRIGGER b_row BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION noted('arg')
CREATE TRIGGER a_row AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE PROCEDURE noted()
CREATE TRIGGER b_all BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON t EXECUTE FUNCTION noted()
CREATE TRIGGER a_all AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON t FOR EACH STATEMENT EXECUTE FUNCTION noted()
CREATE TRIGGER of_n AFTER UPDATE OF n ON t FOR EACH ROW WHEN (OLD.n IS DISTINCT FROM NEW.n) EXECUTE FUNCTION noted()
-- Every way to write
INSERT INTO t VALUES (1, 'a', 0), (2, 'b', 0)
UPDATE t SET n = 1 WHERE id = 1
UPDATE t SET n = 1 WHERE id = 2
UPDATE t SET n = 1 WHERE v = 'a' RETURNING *
UPDATE t SET n = 1 WHERE false
UPDATE t SET id = 3 WHERE id = 2
SELECT * FROM notes() -- ordered
INSERT INTO t VALUES (1, 'x', 5), (4, 'd', 0) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING *
INSERT INTO t VALUES (5, 'a', 0) ON CONFLICT DO NOTHING
INSERT INTO t VALUES (6, 'a', 0), (7, 'a', 0) ON CONFLICT (v) DO UPDATE SET n = 9 -- fails
UPDATE t SET n = s.k FROM (VALUES (4, 7)) s (id, k) WHERE s.id = t.id RETURNING t.n, s.k
DELETE FROM t USING (VALUES (4)) s (id) WHERE s.id = t.id
INSERT INTO t SELECT id + 10, v || v, n FROM t WHERE id = 1
SELECT * FROM notes() -- ordered
WITH gone AS (DELETE FROM t WHERE id = 11 RETURNING *) SELECT count(*) FROM gone
PREPARE bump (int) AS UPDATE t SET n = n + 1 WHERE id = $1
BEGIN
EXECUTE bump(1)
SAVEPOINT s
EXECUTE bump(3)
ROLLBACK TO s
COMMIT
TRUNCATE t
SELECT * FROM notes() -- ordered
-- The catalog
SELECT tgname, tgtype, tgenabled, tgnargs, tgattr::text, tgargs, pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgrelid = 't'::regclass
SELECT trigger_name, event_manipulation, action_order, action_condition, action_statement, action_orientation, action_timing FROM information_schema.triggers WHERE trigger_schema = current_schema()
CREATE TRIGGER b_row BEFORE INSERT ON t EXECUTE FUNCTION noted() -- fails
CREATE TRIGGER bad BEFORE INSERT ON t EXECUTE FUNCTION notes() -- fails
CREATE TRIGGER bad BEFORE INSERT ON t FOR EACH ROW WHEN (OLD.n > 0) EXECUTE FUNCTION noted() -- fails
CREATE TRIGGER bad INSTEAD OF INSERT ON t FOR EACH ROW EXECUTE FUNCTION noted() -- fails
SELECT noted() -- fails
DROP FUNCTION noted -- fails
ALTER TABLE t DROP COLUMN n -- fails
ALTER TABLE t ALTER n TYPE bigint -- fails
ALTER TABLE t RENAME n TO m
ALTER TRIGGER of_n ON t RENAME TO of_m
COMMENT ON TRIGGER of_m ON t IS 'counts'
SELECT pg_get_triggerdef(oid, true), obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE tgrelid = 't'::regclass AND tgname = 'of_m'
ALTER TABLE t DISABLE TRIGGER USER
ALTER TABLE t ENABLE TRIGGER of_m, ENABLE REPLICA TRIGGER a_row, ENABLE ALWAYS TRIGGER b_all
INSERT INTO t VALUES (1, 'a', 0)
UPDATE t SET m = 1
SET session_replication_role = replica
UPDATE t SET m = 2
RESET session_replication_role
SELECT * FROM notes() -- ordered
ALTER TABLE t DROP COLUMN m CASCADE
DROP TRIGGER of_m ON t -- fails
DROP TRIGGER IF EXISTS of_m ON t
DROP TABLE t
-- BEFORE triggers change and skip rows
CREATE TABLE docs (id int PRIMARY KEY, body text NOT NULL, version int NOT NULL DEFAULT 0, place int CHECK (place < 5), twice int GENERATED ALWAYS AS (version * 2) STORED)
CREATE FUNCTION placed() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.id < 0 THEN RETURN NULL; END IF; NEW.body := coalesce(NEW.body, 'empty'); SELECT count(*) + 1 INTO NEW.place FROM docs; RETURN NEW; END $$
CREATE TRIGGER placed BEFORE INSERT ON docs FOR EACH ROW EXECUTE FUNCTION placed()
CREATE FUNCTION versioned() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF TG_OP = 'UPDATE' AND row(NEW.body) IS DISTINCT FROM row(OLD.body) THEN NEW.version = OLD.version + 1; END IF; RETURN NEW; END $$
CREATE TRIGGER versioned BEFORE UPDATE ON docs FOR EACH ROW WHEN (NEW.id <> 3) EXECUTE FUNCTION versioned()
INSERT INTO docs (id, body) VALUES (1, NULL), (-1, 'no'), (2, 'b'), (3, 'c') RETURNING *
INSERT INTO docs (id) VALUES (4), (5) -- fails
UPDATE docs SET body = 'b' RETURNING *
UPDATE docs SET body = s.b FROM (VALUES ('z')) s (b) RETURNING docs.*
CREATE OR REPLACE FUNCTION versioned() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.body = 'bad' THEN RAISE EXCEPTION 'refused'; END IF; NEW.version = 50; RETURN NEW; END $$
UPDATE docs SET body = 'bad' -- fails
UPDATE docs SET body = 'b' RETURNING *
-- Foreign keys
CREATE TABLE parent (id int PRIMARY KEY, up int REFERENCES parent ON DELETE CASCADE)
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE ON UPDATE SET NULL)
CREATE TRIGGER c BEFORE UPDATE OR DELETE ON child FOR EACH ROW EXECUTE FUNCTION noted()
CREATE TRIGGER d AFTER UPDATE OR DELETE ON child FOR EACH ROW EXECUTE FUNCTION noted()
CREATE TRIGGER p BEFORE INSERT ON parent FOR EACH ROW EXECUTE FUNCTION noted()
INSERT INTO parent VALUES (2, 1), (1, NULL), (3, NULL)
INSERT INTO parent VALUES (4, 9) -- fails
INSERT INTO child VALUES (1, 2), (2, 3)
DELETE FROM parent WHERE id = 1
UPDATE parent SET id = 4
SELECT left(n, -2) FROM notes() n -- ordered
SET session_replication_role = replica
INSERT INTO child VALUES (9, 9)
RESET session_replication_role
-- Transition tables
CREATE FUNCTION summed() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE k int; BEGIN EXECUTE 'SELECT count(*) FROM later' INTO k; INSERT INTO log (note) SELECT k || ':' || coalesce(sum(l.version - e.version), 0) FROM earlier e JOIN later l USING (id); RETURN NULL; END $$
CREATE TRIGGER summed AFTER UPDATE ON docs REFERENCING OLD TABLE AS earlier NEW TABLE AS later EXECUTE FUNCTION summed()
DROP TRIGGER versioned ON docs
UPDATE docs SET version = version + id
UPDATE docs SET version = 0 WHERE false
SELECT * FROM notes() -- ordered
-- Constraint triggers
CREATE TABLE entries (amount int)
CREATE FUNCTION balanced() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF (SELECT sum(amount) FROM entries) <> 0 THEN RAISE check_violation; END IF; RETURN NULL; END $$
CREATE CONSTRAINT TRIGGER balanced AFTER INSERT ON entries DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION balanced()
INSERT INTO entries VALUES (1) -- fails
BEGIN
INSERT INTO entries VALUES (1)
INSERT INTO entries VALUES (-1)
COMMIT
BEGIN
INSERT INTO entries VALUES (1)
COMMIT -- fails
BEGIN
INSERT INTO entries VALUES (1)
SET CONSTRAINTS balanced IMMEDIATE -- fails
ROLLBACK
BEGIN
INSERT INTO entries VALUES (1)
DROP TABLE entries -- fails
ROLLBACK
SELECT count(*) FROM entries
-- Views
CREATE VIEW shown AS SELECT id, upper(body) AS body FROM docs
CREATE FUNCTION shown() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN CASE TG_OP WHEN 'INSERT' THEN INSERT INTO docs VALUES (NEW.*); NEW.body := 'seen'; WHEN 'UPDATE' THEN UPDATE docs SET body = lower(NEW.body) WHERE id = OLD.id; ELSE DELETE FROM docs WHERE id = OLD.id; RETURN OLD; END CASE; RETURN NEW; END $$
CREATE TRIGGER shown INSTEAD OF INSERT OR UPDATE OR DELETE ON shown FOR EACH ROW EXECUTE FUNCTION shown()
INSERT INTO shown VALUES (7, 'new') RETURNING *
UPDATE shown SET body = body || '!' WHERE id > 2 RETURNING *
DELETE FROM shown WHERE id = 1 RETURNING body
SELECT * FROM shown
DROP FUNCTION noted CASCADE
SELECT count(*) FROM pg_trigger WHERE tgrelid = 'child'::regclass AND NOT tgisinternal
-- Definitions fire nothing, and partitions fire the triggers of their table
CREATE FUNCTION named() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (note) VALUES (TG_OP || ' ' || TG_TABLE_NAME); RETURN NEW; END $$
CREATE FUNCTION counted() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN nextval('log_n_seq') * 0 + 7; END $$
CREATE TRIGGER named AFTER UPDATE ON entries FOR EACH ROW EXECUTE FUNCTION named()
ALTER TABLE entries ADD COLUMN n serial, ADD COLUMN k int NOT NULL DEFAULT counted()
SELECT k, count(DISTINCT n) FROM entries GROUP BY k
CREATE TABLE divided (id int, v int) PARTITION BY LIST (id)
CREATE TABLE first PARTITION OF divided FOR VALUES IN (1)
CREATE TRIGGER named BEFORE INSERT OR UPDATE ON divided FOR EACH ROW EXECUTE FUNCTION named()
INSERT INTO divided VALUES (1, 0)
UPDATE first SET v = 1
MERGE INTO entries e USING (VALUES (1)) s (a) ON e.amount = s.a WHEN MATCHED THEN UPDATE SET k = DEFAULT
SELECT * FROM notes() -- ordered
CREATE TABLE plain (v int)
INSERT INTO plain VALUES (1), (2)
CREATE TRIGGER same BEFORE UPDATE ON plain FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
UPDATE plain SET v = 1
CREATE TRIGGER picky AFTER DELETE ON plain FOR EACH ROW WHEN (OLD.v < counted()) EXECUTE FUNCTION named()
DELETE FROM plain WHERE false OR v = 1 RETURNING v
INSERT INTO plain VALUES (1)
SELECT * FROM notes()
-- Check options judge the row that the triggers leave
CREATE FUNCTION negated() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.v := -NEW.v; RETURN NEW; END $$
CREATE TRIGGER negated BEFORE INSERT OR UPDATE ON plain FOR EACH ROW EXECUTE FUNCTION negated()
CREATE VIEW positive AS SELECT * FROM plain WHERE v > 0 WITH CHECK OPTION
INSERT INTO positive VALUES (-5) RETURNING v
INSERT INTO positive VALUES (5) -- fails
UPDATE positive SET v = 3 -- fails
-- A plain view writes through the trigger of a view below it
CREATE TABLE halves (k int PRIMARY KEY, half int)
CREATE VIEW wholes AS SELECT k, 2 * half AS whole FROM halves
CREATE FUNCTION halved() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM halves WHERE k = OLD.k; IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; INSERT INTO halves VALUES (NEW.k, NEW.whole / 2); RETURN NEW; END $$
CREATE TRIGGER halved INSTEAD OF INSERT OR UPDATE OR DELETE ON wholes FOR EACH ROW EXECUTE FUNCTION halved()
CREATE VIEW small_wholes AS SELECT whole AS w, k AS id, whole + 1 AS next FROM wholes WHERE k < 4
CREATE VIEW odd_wholes AS SELECT * FROM small_wholes WHERE id % 2 = 1
INSERT INTO small_wholes VALUES (10, 1), (20, 2), (30, 3), (50, 5) RETURNING *
UPDATE odd_wholes SET w = w + next WHERE w > 10 RETURNING *
UPDATE small_wholes s SET w = v.n FROM (VALUES (2, 8), (5, 8)) v (id, n) WHERE v.id = s.id RETURNING s.w, v.id
UPDATE small_wholes SET next = 1 -- fails
DELETE FROM odd_wholes WHERE id <> 3 RETURNING *
CREATE OR REPLACE TRIGGER halved INSTEAD OF UPDATE ON wholes FOR EACH ROW EXECUTE FUNCTION halved()
DELETE FROM odd_wholes RETURNING id
SELECT * FROM halves ORDER BY k
