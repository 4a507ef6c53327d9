-- What triggers and functions see of the statement that runs them.
CREATE TABLE seen (id serial PRIMARY KEY, what text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen (what) VALUES (TG_OP || coalesce(OLD::text, '') || coalesce(NEW::text, '')); RETURN coalesce(NEW, OLD); END $$
-- The actions of a key to its own table follow the statement's last row.
CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree ON DELETE CASCADE)
CREATE TRIGGER note BEFORE DELETE ON tree FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO tree SELECT n, nullif(n / 2, 0) FROM generate_series(1, 15) n
DELETE FROM tree WHERE id IN (2, 4, 9) RETURNING id
CREATE INDEX ON tree (parent)
BEGIN ISOLATION LEVEL REPEATABLE READ
DELETE FROM tree USING (VALUES (6), (13)) AS gone (n) WHERE id = n RETURNING id
COMMIT
WITH gone AS (DELETE FROM tree WHERE id < 8 RETURNING id) SELECT count(*) FROM gone
SELECT count(*) FROM tree
CREATE TABLE staff (id int PRIMARY KEY, code text UNIQUE, boss text REFERENCES staff (code) ON UPDATE CASCADE ON DELETE SET NULL, edits int DEFAULT 0)
CREATE FUNCTION count_edit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM 1 FROM seen; NEW.edits := OLD.edits + 1; RETURN NEW; END $$
CREATE TRIGGER count_edit BEFORE UPDATE ON staff FOR EACH ROW EXECUTE FUNCTION count_edit()
CREATE TRIGGER note BEFORE DELETE ON staff FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO staff VALUES (1, 'a', NULL), (2, 'b', 'a'), (3, 'c', 'b'), (4, 'd', 'b')
UPDATE staff SET code = upper(code) RETURNING *
SELECT * FROM staff
DELETE FROM staff WHERE id IN (2, 3) RETURNING *
SELECT * FROM staff
SELECT what FROM seen
-- An action finds the rows whose keys have changed meanwhile, and takes none along that a trigger has led to a deleted row.
CREATE TABLE edges (id int UNIQUE, a int REFERENCES edges (id) ON UPDATE CASCADE, b int REFERENCES edges (id) ON UPDATE CASCADE, PRIMARY KEY (a, b))
CREATE INDEX ON edges (b)
INSERT INTO edges VALUES (1, 1, 1), (3, 1, 3), (2, 3, 3)
CREATE TRIGGER note BEFORE UPDATE ON edges FOR EACH ROW EXECUTE FUNCTION note()
UPDATE edges SET id = 30 WHERE id = 3
SELECT * FROM edges
CREATE FUNCTION move() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF OLD.id = 4 THEN UPDATE tree SET id = 20 WHERE id = 2; ELSIF OLD.id = 6 THEN UPDATE tree SET parent = 5 WHERE id = 7; END IF; RETURN OLD; END $$
CREATE TRIGGER move BEFORE DELETE ON tree FOR EACH ROW EXECUTE FUNCTION move()
INSERT INTO tree VALUES (1, NULL), (2, 1), (4, NULL), (5, NULL), (6, NULL), (7, 6)
DELETE FROM tree WHERE id IN (1, 4)
DELETE FROM tree WHERE id IN (5, 6) -- fails
SELECT * FROM tree
-- Subqueries and stable functions see the table as it was.
CREATE TABLE accounts (id int PRIMARY KEY, balance int, owner int UNIQUE)
INSERT INTO accounts VALUES (1, 10, 101), (2, 20, 102), (3, 30, 103)
CREATE TRIGGER note BEFORE INSERT ON accounts FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO accounts VALUES (1, 0), (2, 0) ON CONFLICT (id) DO UPDATE SET balance = (SELECT balance FROM accounts other WHERE other.id = 3 - accounts.id) RETURNING *
CREATE FUNCTION balance(int) RETURNS int STABLE LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT balance FROM accounts WHERE owner = 100 + $1); END $$
CREATE FUNCTION total(int) RETURNS int STABLE LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN SELECT count(*) INTO n FROM accounts; RETURN n * 1000 + balance($1); END $$
WITH raised AS (UPDATE accounts SET balance = balance + 1 RETURNING *) SELECT id, balance - balance(id) AS gain FROM raised
BEGIN
INSERT INTO accounts VALUES (4, 40, 104)
DELETE FROM accounts WHERE id > 2 RETURNING total(id)
SELECT total(1)
COMMIT
MERGE INTO accounts USING (VALUES (1), (9)) AS given (n) ON id = n WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (n, balance(1))
SELECT * FROM accounts
-- A program that takes one row computes one.
CREATE TABLE jobs (id int PRIMARY KEY, is_taken bool DEFAULT false)
INSERT INTO jobs SELECT generate_series(1, 5)
CREATE FUNCTION claim(int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN UPDATE jobs SET is_taken = true WHERE id = $1; RETURN $1; END $$
DO $$ DECLARE n int; BEGIN SELECT claim(id) INTO n FROM jobs ORDER BY id; SELECT 10 / (3 - id) INTO n FROM jobs ORDER BY id; END $$
CREATE FUNCTION last_job() RETURNS int LANGUAGE sql AS $$ SELECT 1; SELECT claim(id) FROM jobs ORDER BY id DESC $$
SELECT last_job()
SELECT * FROM jobs
CREATE FUNCTION claim_new() RETURNS int LANGUAGE sql AS $$ WITH added AS (INSERT INTO jobs VALUES (6), (7) RETURNING id) SELECT claim(id - 4) FROM added $$
SELECT claim_new()
SELECT * FROM jobs
CREATE FUNCTION claim_all() RETURNS void LANGUAGE sql AS $$ SELECT claim(id) FROM jobs $$
SELECT claim_all() IS NULL AS a
SELECT * FROM jobs
DO $$ DECLARE n int; BEGIN SELECT id INTO STRICT n FROM jobs; END $$ -- fails
-- A partition's trigger has its order of columns.
CREATE TABLE pairs (id int PRIMARY KEY, a int, b text) PARTITION BY RANGE (id)
CREATE TABLE turned (b text, id int NOT NULL, a int)
ALTER TABLE pairs ATTACH PARTITION turned DEFAULT
CREATE TABLE straight PARTITION OF pairs FOR VALUES FROM (10) TO (20)
CREATE FUNCTION show_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.a := NEW.a + 1; NEW.b := NEW::text; RETURN NEW; END $$
CREATE TRIGGER show_row BEFORE INSERT ON pairs FOR EACH ROW WHEN (NEW.a > 0) EXECUTE FUNCTION show_row()
INSERT INTO pairs VALUES (1, 5, 'x'), (11, 6, 'y'), (2, 0, 'z') RETURNING *
-- ON COMMIT DROP means the table, not its name.
BEGIN
CREATE TEMP TABLE reused (a int) ON COMMIT DROP
DROP TABLE reused
CREATE TEMP TABLE reused AS SELECT 2 AS a
CREATE TEMP TABLE renamed ON COMMIT DROP AS SELECT 1 AS a
ALTER TABLE renamed RENAME TO other_name
ALTER TABLE other_name ADD PRIMARY KEY (a)
COMMIT
SELECT a, to_regclass('other_name') FROM reused
DROP TABLE reused
