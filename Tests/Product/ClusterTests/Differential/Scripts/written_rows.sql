CREATE TABLE log (entry text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (concat_ws(' ', TG_NAME, TG_OP, OLD::text, NEW::text)); RETURN coalesce(NEW, OLD); END $$
CREATE FUNCTION noted(n int) RETURNS int LANGUAGE sql AS $$ INSERT INTO log VALUES (n) RETURNING n $$
-- Generated columns and partitions follow the volatile value that is stored.
CREATE TABLE tokens (id int PRIMARY KEY, token text DEFAULT gen_random_uuid(), hash text GENERATED ALWAYS AS (md5(token)) STORED)
INSERT INTO tokens VALUES (1), (2)
UPDATE tokens SET token = DEFAULT RETURNING hash = md5(token)
SELECT count(DISTINCT token) FROM tokens
UPDATE tokens SET token = concat(id, n, (SELECT 7), random()) FROM (SELECT 5 AS n) s RETURNING left(token, 3), hash = md5(token)
INSERT INTO tokens VALUES (1, 'a'), (2, 'b') ON CONFLICT (id) DO UPDATE SET token = excluded.token || random() RETURNING left(token, 1), hash = md5(token)
MERGE INTO tokens USING (SELECT 1) s ON true WHEN MATCHED THEN UPDATE SET token = gen_random_uuid()
SELECT count(DISTINCT token), bool_and(hash = md5(token)) FROM tokens
CREATE FUNCTION rotate() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.token := gen_random_uuid(); RETURN NEW; END $$
CREATE TRIGGER rotate BEFORE UPDATE ON tokens FOR EACH ROW EXECUTE FUNCTION rotate()
UPDATE tokens SET token = '' RETURNING hash = md5(token)
CREATE TABLE lots (id int, side int) PARTITION BY LIST (side)
CREATE TABLE lots_0 PARTITION OF lots FOR VALUES IN (0)
CREATE TABLE lots_other PARTITION OF lots DEFAULT
INSERT INTO lots SELECT generate_series(1, 40), 0
UPDATE lots SET side = random()::int
SELECT (SELECT count(*) FROM lots WHERE side = 0) + (SELECT count(*) FROM lots WHERE side = 1)
-- Equal arguments may give different results.
CREATE TABLE terms (id int PRIMARY KEY, span interval, price numeric)
INSERT INTO terms VALUES (1, '1 month', 1.0), (2, '30 days', 1.00)
CREATE FUNCTION due(span interval) RETURNS date STABLE LANGUAGE plpgsql AS $$ BEGIN PERFORM 1; RETURN date '2020-01-01' + span; END $$
SELECT id, due(span), (SELECT price::text FROM generate_series(1, 1)) FROM terms
-- EXECUTE INTO runs to its end.
DO $$ DECLARE n int; BEGIN EXECUTE 'SELECT CASE WHEN g % 500 = 0 THEN noted(g) END FROM generate_series(1, 2100) g' INTO n; GET DIAGNOSTICS n = ROW_COUNT; PERFORM noted(n); END $$
DELETE FROM log RETURNING entry
-- DO UPDATE computes nothing for a row that it leaves alone.
CREATE TABLE stock (id int PRIMARY KEY, a int, b int)
INSERT INTO stock VALUES (1, 1, 1), (2, 2, 2)
INSERT INTO stock VALUES (1, 5), (2, 6) ON CONFLICT (id) DO UPDATE SET a = noted(excluded.a) WHERE stock.id = 2
INSERT INTO stock VALUES (1, 7), (2, 8) ON CONFLICT (id) DO UPDATE SET a = noted(excluded.a) WHERE noted(stock.id) = 1
DELETE FROM log RETURNING entry
-- DO UPDATE sets a key to an equal one.
CREATE TABLE sizes (size numeric PRIMARY KEY)
INSERT INTO sizes VALUES (1.0)
INSERT INTO sizes VALUES (1.00) ON CONFLICT (size) DO UPDATE SET size = excluded.size
SELECT size::text FROM sizes
CREATE TRIGGER of_id AFTER UPDATE OF id ON stock FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO stock VALUES (1) ON CONFLICT (id) DO UPDATE SET id = excluded.id
DELETE FROM log RETURNING entry
-- The cascade of DO UPDATE follows the whole statement.
CREATE TABLE brands (id int PRIMARY KEY, code text UNIQUE)
CREATE TABLE goods (id int PRIMARY KEY, code text REFERENCES brands (code) ON UPDATE CASCADE, n int)
INSERT INTO brands VALUES (1, 'a')
INSERT INTO goods VALUES (1, 'a', 0)
WITH u AS (INSERT INTO brands VALUES (1, 'b') ON CONFLICT (id) DO UPDATE SET code = excluded.code RETURNING id) SELECT code FROM goods, u
WITH u AS (INSERT INTO brands VALUES (1, 'c') ON CONFLICT (id) DO UPDATE SET code = excluded.code) UPDATE goods SET n = 1 WHERE code = 'b'
SELECT * FROM goods
-- UPDATE OF counts the columns of all clauses.
CREATE TRIGGER of_any AFTER UPDATE ON stock EXECUTE FUNCTION note()
CREATE TRIGGER before_b BEFORE UPDATE OF b ON stock EXECUTE FUNCTION note()
CREATE TRIGGER after_b AFTER UPDATE OF b ON stock EXECUTE FUNCTION note()
MERGE INTO stock USING (VALUES (1), (2)) s (n) ON id = n WHEN MATCHED AND n = 1 THEN UPDATE SET a = 0 WHEN MATCHED THEN UPDATE SET b = 0
DELETE FROM log RETURNING entry
-- NEW has no generated values before the row is written.
CREATE TABLE pages (id int PRIMARY KEY, body text, version int, twice int GENERATED ALWAYS AS (version * 2) STORED)
INSERT INTO pages VALUES (1, 'a', 1)
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW IS DISTINCT FROM OLD THEN NEW.version := OLD.version + 1; END IF; RETURN NEW; END $$
CREATE TRIGGER bump BEFORE UPDATE ON pages FOR EACH ROW EXECUTE FUNCTION bump()
UPDATE pages SET body = 'a' RETURNING *
CREATE TRIGGER of_twice AFTER UPDATE OF twice ON pages FOR EACH ROW EXECUTE FUNCTION note()
UPDATE pages SET body = 'b'
DELETE FROM log RETURNING entry
-- Two ways lead from a project to its tasks.
CREATE TABLE projects (id int PRIMARY KEY)
CREATE TABLE stages (id int PRIMARY KEY, project int REFERENCES projects ON DELETE CASCADE)
CREATE TABLE tasks (id int PRIMARY KEY, project int REFERENCES projects ON DELETE CASCADE, stage int REFERENCES stages ON DELETE SET NULL)
CREATE TABLE remarks (task int REFERENCES tasks ON DELETE CASCADE)
INSERT INTO projects SELECT generate_series(1, 7)
INSERT INTO stages SELECT id, id FROM projects
INSERT INTO tasks SELECT id, id, id FROM projects
INSERT INTO remarks SELECT id FROM projects
WITH d AS (DELETE FROM projects WHERE id = 1 RETURNING id) INSERT INTO log SELECT task FROM remarks JOIN d ON id = task
DELETE FROM log RETURNING entry
-- Actions run level by level.
CREATE TABLE bills (project int REFERENCES projects ON DELETE RESTRICT, stage int REFERENCES stages ON DELETE CASCADE)
INSERT INTO bills VALUES (2, 2)
DELETE FROM projects WHERE id = 2 -- fails
SELECT * FROM bills
CREATE TABLE cards (project int REFERENCES projects ON DELETE CASCADE, stage int REFERENCES stages ON DELETE RESTRICT)
INSERT INTO cards SELECT id, id FROM projects
DELETE FROM projects WHERE id = 3
CREATE TABLE labels (project int REFERENCES projects ON DELETE CASCADE, stage int REFERENCES stages)
INSERT INTO labels SELECT id, id FROM projects
CREATE TRIGGER of_task AFTER UPDATE OR DELETE ON tasks FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER after_stage AFTER DELETE ON stages FOR EACH ROW EXECUTE FUNCTION note()
DELETE FROM projects WHERE id = 4
CREATE TRIGGER before_stage BEFORE DELETE ON stages FOR EACH ROW EXECUTE FUNCTION note()
DELETE FROM projects WHERE id = 5
CREATE TRIGGER before_project BEFORE DELETE ON projects FOR EACH ROW EXECUTE FUNCTION note()
DELETE FROM projects WHERE id > 5
DELETE FROM projects WHERE id = 2 -- fails
DELETE FROM log RETURNING entry
-- Any number of rows can take new keys from another relation.
CREATE TABLE seats (hall text, number int, guest int, PRIMARY KEY (hall, number))
INSERT INTO seats SELECT 'hall ' || n % 70, n / 70, n FROM generate_series(1, 4000) n
UPDATE seats SET number = 100 + n * 7 % 4001, guest = -n FROM generate_series(2, 3900) n WHERE guest = n
SELECT md5(string_agg(seats::text, '' ORDER BY guest)) FROM seats
-- A trigger may assign a value only to test it.
CREATE TABLE codes (id int PRIMARY KEY, code text)
INSERT INTO codes VALUES (1, '1')
CREATE FUNCTION require_number() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE z int; BEGIN z := NEW.code::int; RETURN NEW; END $$
CREATE TRIGGER require_number BEFORE UPDATE ON codes FOR EACH ROW EXECUTE FUNCTION require_number()
UPDATE codes SET code = code || 'x' -- fails
UPDATE codes SET code = 'x' -- fails
UPDATE codes SET code = '2' RETURNING *
-- A deferred trigger fires under its new name.
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON codes INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION require_number()
BEGIN
INSERT INTO codes VALUES (2, 'x')
ALTER TRIGGER late ON codes RENAME TO later
COMMIT -- fails
SELECT * FROM codes
