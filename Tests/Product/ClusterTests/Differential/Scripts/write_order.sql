CREATE TABLE log (n serial PRIMARY KEY, what text)
CREATE FUNCTION note(what text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (what); RETURN 1; END $$
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM note(concat_ws(' ', TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, pg_trigger_depth(), OLD::text, NEW::text)); RETURN coalesce(NEW, OLD); END $$
CREATE TABLE stock (id int PRIMARY KEY, code text UNIQUE, amount int CHECK (amount >= 0), twice int GENERATED ALWAYS AS (amount * 2) STORED)
CREATE TRIGGER a AFTER INSERT OR UPDATE OR DELETE ON stock FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER s AFTER INSERT OR UPDATE OR DELETE ON stock EXECUTE FUNCTION tell()
INSERT INTO stock VALUES (3, 'c', 3), (1, 'a', 1), (2, 'b', 2)
INSERT INTO stock VALUES (9, 'i', 9), (1, 'x', 5), (8, 'h', 8), (3, 'y', 5) ON CONFLICT (id) DO UPDATE SET amount = stock.amount + excluded.amount RETURNING *, xmax = 0 -- ordered
SELECT what FROM log ORDER BY n -- ordered
TRUNCATE log
CREATE TRIGGER b BEFORE INSERT OR UPDATE OR DELETE ON stock FOR EACH ROW EXECUTE FUNCTION tell()
INSERT INTO stock VALUES (20, 't', note('first value')), (21, 'u', note('second value')) RETURNING note('returned ' || id)
MERGE INTO stock USING (VALUES (20, 0), (30, 7), (21, 4)) v (id, amount) ON stock.id = v.id WHEN MATCHED AND v.amount = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET amount = v.amount WHEN NOT MATCHED THEN INSERT VALUES (v.id, 'v', v.amount)
SELECT what FROM log WHERE what NOT LIKE '%ROW%' ORDER BY n -- ordered
SELECT what FROM log ORDER BY what -- ordered
TRUNCATE log
WITH one AS (UPDATE stock SET amount = 1 WHERE id = 1), two AS (DELETE FROM stock WHERE id = 2), three AS (INSERT INTO stock VALUES (40, 'w', 4) RETURNING id) UPDATE stock SET amount = three.id FROM three WHERE stock.id = 3
SELECT what FROM log ORDER BY n -- ordered
WITH gone AS (DELETE FROM stock WHERE id = 1) INSERT INTO stock VALUES (1, 'again', 1) -- fails
WITH gone AS (DELETE FROM stock WHERE id = 1 RETURNING *) INSERT INTO stock SELECT id, code, amount + 1 FROM gone RETURNING *
WITH new AS (INSERT INTO stock VALUES (50, 'z', 1)) UPDATE stock SET amount = amount + 1 WHERE id >= 40 RETURNING id
WITH first AS (UPDATE stock SET amount = 7 WHERE id = 50 RETURNING id) MERGE INTO stock USING (VALUES (40)) v (id) ON stock.id = v.id WHEN MATCHED THEN DELETE
DROP TRIGGER a ON stock
DROP TRIGGER b ON stock
DROP TRIGGER s ON stock
INSERT INTO stock VALUES (60, 'c', 1), (61, 'k', -1) -- fails
INSERT INTO stock VALUES (61, 'k', -1), (60, 'c', 1) -- fails
INSERT INTO stock VALUES (62, 'l', 1), (63, 'c', 1), (3, 'm', 1) -- fails
INSERT INTO stock VALUES (3, 'free', 1), (64, 'c', 1) ON CONFLICT (id) DO UPDATE SET code = excluded.code RETURNING id, code -- ordered
INSERT INTO stock VALUES (65, 'c', 1), (64, 'other', 1) ON CONFLICT (id) DO UPDATE SET code = excluded.code -- fails
INSERT INTO stock VALUES (70, 'n', 1), (70, 'o', 2) ON CONFLICT (id) DO UPDATE SET amount = 0 -- fails
CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS $$ SELECT sum(amount) FROM stock $$
INSERT INTO stock SELECT 100 + n, 'sum' || n, total() FROM generate_series(1, 3) n RETURNING amount, total() -- ordered
INSERT INTO stock SELECT * FROM (SELECT 110 + n, 'inner' || n, total() FROM generate_series(1, 2) n UNION ALL SELECT 120, 'last', total()) s RETURNING amount -- ordered
SELECT * FROM stock
CREATE FUNCTION meddle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF pg_trigger_depth() = 1 THEN UPDATE stock SET amount = amount + 1 WHERE id = OLD.id; END IF; RETURN NEW; END $$
CREATE TRIGGER meddle BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION meddle()
UPDATE stock SET amount = 0 WHERE id = 1 -- fails
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree ON DELETE CASCADE ON UPDATE CASCADE)
INSERT INTO tree SELECT n, CASE WHEN n < 9000 THEN 9000 END FROM generate_series(1, 9000) n
UPDATE tree SET id = 9001 WHERE id = 9000
SELECT up, count(*) FROM tree GROUP BY up
DELETE FROM tree WHERE id = 9001
SELECT count(*) FROM tree
CREATE TABLE people (id int PRIMARY KEY)
CREATE TABLE guarded (id int PRIMARY KEY, author int REFERENCES people, reader int REFERENCES people ON DELETE CASCADE)
CREATE TABLE freed (id int PRIMARY KEY, reader int REFERENCES people ON DELETE CASCADE, author int REFERENCES people)
CREATE TABLE remarks (id int PRIMARY KEY, author int DEFAULT 3 REFERENCES people ON DELETE SET DEFAULT)
INSERT INTO people VALUES (1), (2), (3)
INSERT INTO guarded VALUES (1, 1, 1)
INSERT INTO freed VALUES (1, 2, 2)
INSERT INTO remarks VALUES (1, 2)
CREATE TRIGGER b BEFORE UPDATE OR DELETE ON remarks FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER a AFTER UPDATE OR DELETE ON remarks FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER a AFTER DELETE ON people FOR EACH ROW EXECUTE FUNCTION tell()
CREATE TRIGGER "A" AFTER DELETE ON people FOR EACH ROW EXECUTE FUNCTION tell()
TRUNCATE log
DELETE FROM people WHERE id = 1 -- fails
DELETE FROM people WHERE id = 2
DELETE FROM people WHERE id = 3 -- fails
SELECT what FROM log ORDER BY n -- ordered
CREATE TABLE seats (id int PRIMARY KEY, place int UNIQUE DEFERRABLE, holder int REFERENCES people DEFERRABLE INITIALLY DEFERRED)
INSERT INTO seats VALUES (1, 1, 1), (2, 2, 1)
UPDATE seats SET place = 3 - place RETURNING *
UPDATE seats SET place = 1 -- fails
BEGIN
INSERT INTO seats VALUES (3, 3, 77)
SAVEPOINT s
INSERT INTO people VALUES (77)
SET CONSTRAINTS ALL IMMEDIATE
ROLLBACK TO s
COMMIT -- fails
BEGIN
INSERT INTO seats VALUES (3, 3, 77)
UPDATE seats SET id = 4 WHERE id = 3
COMMIT -- fails
SET apus.optimize = off
INSERT INTO seats SELECT n, n, 1 FROM generate_series(10, 20) n
UPDATE seats SET place = 30 - place WHERE id >= 10
DELETE FROM seats USING people WHERE people.id = seats.holder AND seats.place > 15 RETURNING seats.id
RESET apus.optimize
SELECT * FROM seats
CREATE TABLE movers (id int, k int, note text DEFAULT 'none', PRIMARY KEY (id, k)) PARTITION BY RANGE (k)
CREATE TABLE movers_low PARTITION OF movers FOR VALUES FROM (0) TO (10)
CREATE TABLE movers_high PARTITION OF movers FOR VALUES FROM (10) TO (20)
INSERT INTO movers VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c')
CREATE FUNCTION count_movers() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.note = (SELECT count(*) FROM movers); RETURN CASE WHEN NEW.id <> 3 THEN NEW END; END $$
CREATE TRIGGER b BEFORE INSERT ON movers FOR EACH ROW EXECUTE FUNCTION count_movers()
UPDATE movers SET k = k + 10 RETURNING *
SELECT * FROM movers
CREATE TABLE noted (id int PRIMARY KEY, note text DEFAULT 'none')
CREATE VIEW shown AS SELECT * FROM noted
INSERT INTO shown VALUES (1, DEFAULT), (2, 'b'), (3, 'c') RETURNING *
UPDATE shown SET note = DEFAULT WHERE id = 2 RETURNING *
INSERT INTO shown VALUES (3, 'd') ON CONFLICT (id) DO UPDATE SET note = DEFAULT RETURNING *
