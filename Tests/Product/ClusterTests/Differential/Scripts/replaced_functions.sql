-- Definitions follow a function that they call.
CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE DOMAIN counted AS int DEFAULT one()
CREATE DOMAIN inner_counted AS counted
CREATE DOMAIN bounded AS int CHECK (VALUE >= one())
CREATE FUNCTION given(a int DEFAULT one()) RETURNS int LANGUAGE sql AS 'SELECT a'
CREATE FUNCTION run(a int DEFAULT one()) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN a; END'
CREATE TABLE filled (a counted, b inner_counted, c int DEFAULT given(), d int DEFAULT run())
CREATE TABLE bounds (e bounded)
CREATE TABLE divided (k int, n int) PARTITION BY LIST (k)
CREATE TABLE divided_1 PARTITION OF divided (n DEFAULT one()) FOR VALUES IN (1)
INSERT INTO filled DEFAULT VALUES RETURNING *
CREATE OR REPLACE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 2'
INSERT INTO filled DEFAULT VALUES RETURNING *
INSERT INTO bounds VALUES (1) -- fails
INSERT INTO bounds VALUES (2)
INSERT INTO divided_1 (k) VALUES (1) RETURNING *
CREATE TABLE later (a counted)
INSERT INTO later DEFAULT VALUES RETURNING *
SELECT given(), run(), pg_get_function_arguments('given'::regproc)
SELECT typdefault FROM pg_type WHERE oid = 'counted'::regtype
-- The defaults of its parameters.
CREATE TABLE limited (a int DEFAULT given() CHECK (a >= given()), b int DEFAULT run() CHECK (b >= run()))
CREATE OR REPLACE FUNCTION given(a int DEFAULT 5) RETURNS int LANGUAGE sql AS 'SELECT a'
CREATE OR REPLACE FUNCTION run(a int DEFAULT 6) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN a; END'
INSERT INTO limited DEFAULT VALUES RETURNING *
INSERT INTO limited (a) VALUES (4) -- fails
INSERT INTO limited (b) VALUES (5) -- fails
-- They need it.
CREATE FUNCTION three() RETURNS int LANGUAGE sql AS 'SELECT 3'
CREATE FUNCTION needy(a int DEFAULT three()) RETURNS int LANGUAGE sql AS 'SELECT a'
DROP FUNCTION three() -- fails
DROP FUNCTION needy(int)
CREATE DOMAIN needy AS int DEFAULT three()
DROP FUNCTION three() -- fails
DROP FUNCTION three() CASCADE
SELECT to_regtype('needy')
-- In the condition of a trigger.
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a = 99; RETURN NEW; END'
CREATE FUNCTION same(x int) RETURNS int LANGUAGE sql AS 'SELECT x'
CREATE TABLE marked (id int PRIMARY KEY, a int, note text)
CREATE TRIGGER of_new BEFORE INSERT ON marked FOR EACH ROW WHEN (same(NEW.id) = 2) EXECUTE FUNCTION mark()
CREATE TRIGGER of_both BEFORE UPDATE ON marked FOR EACH ROW WHEN (same(NEW.a) > OLD.a::counted AND NEW.note COLLATE "C" > 'a') EXECUTE FUNCTION mark()
INSERT INTO marked VALUES (1, 1, 'b'), (2, 2, 'b') RETURNING *
UPDATE marked SET a = 5 RETURNING *
CREATE OR REPLACE FUNCTION same(x int) RETURNS int LANGUAGE sql AS 'SELECT x - 1'
ALTER TABLE marked RENAME id TO key
INSERT INTO marked VALUES (3, 3) RETURNING *
SELECT substring(pg_get_triggerdef(oid) FROM 'same\([^)]*\)') FROM pg_trigger WHERE tgrelid = 'marked'::regclass
