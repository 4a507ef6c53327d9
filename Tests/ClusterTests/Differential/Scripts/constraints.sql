-- Foreign keys between different types.
CREATE TABLE amounts (id numeric PRIMARY KEY)
CREATE TABLE whole (id int REFERENCES amounts ON UPDATE CASCADE)
INSERT INTO amounts VALUES (1.0), (2.4), (2)
INSERT INTO whole VALUES (1), (2)
INSERT INTO whole VALUES (3) -- fails
DELETE FROM amounts WHERE id = 2.4
DELETE FROM amounts WHERE id = 1 -- fails
UPDATE amounts SET id = 5 WHERE id = 2
UPDATE amounts SET id = 5000000000 WHERE id = 5 -- fails
SELECT * FROM whole
CREATE TABLE teams (id varchar(8) PRIMARY KEY, code char(5) UNIQUE)
CREATE TABLE members (team char(4) REFERENCES teams ON UPDATE CASCADE ON DELETE CASCADE, code char(3) REFERENCES teams (code))
INSERT INTO teams VALUES ('a', 'x'), ('a ', 'y')
INSERT INTO members VALUES ('a', 'x')
INSERT INTO members VALUES ('b', 'x') -- fails
DELETE FROM teams WHERE id = 'a '
UPDATE teams SET code = 'z' -- fails
UPDATE teams SET id = 'too long' -- fails
UPDATE teams SET id = 'b'
SELECT * FROM members
CREATE TABLE integers (id int PRIMARY KEY)
CREATE TABLE bad (id numeric REFERENCES integers) -- fails
-- No action of a foreign key writes a generated column.
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED REFERENCES integers ON UPDATE CASCADE) -- fails
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED REFERENCES integers ON DELETE SET NULL) -- fails
CREATE TABLE bad (a int GENERATED ALWAYS AS (b) STORED, b int GENERATED ALWAYS AS (1) STORED) -- fails
ALTER TABLE integers ADD b int DEFAULT 1 GENERATED ALWAYS AS (id) STORED -- fails
-- A table stays as it is while one of its deferred constraints does not hold.
CREATE TABLE later (id int REFERENCES integers DEFERRABLE INITIALLY DEFERRED)
BEGIN
INSERT INTO later VALUES (5)
SAVEPOINT before
ALTER TABLE later DROP CONSTRAINT later_id_fkey -- fails
ROLLBACK TO before
TRUNCATE later -- fails
ROLLBACK TO before
DROP TABLE later -- fails
ROLLBACK TO before
CREATE INDEX ON later (id) -- fails
ROLLBACK TO before
ALTER TABLE integers ADD note text
COMMIT -- fails
INSERT INTO integers VALUES (5)
INSERT INTO later VALUES (5)
BEGIN
DELETE FROM integers
ALTER TABLE later DROP CONSTRAINT later_id_fkey -- fails
ROLLBACK
-- A cascade passes on another form of an equal value.
CREATE TABLE zeros (a float8 PRIMARY KEY)
CREATE TABLE signs (a float8 REFERENCES zeros ON UPDATE CASCADE)
INSERT INTO zeros VALUES ('-0')
INSERT INTO signs VALUES ('-0')
UPDATE zeros SET a = '0'
SELECT * FROM signs
-- Definitions depend on the functions that they call.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2'
CREATE TABLE generating (a int, b int GENERATED ALWAYS AS (twice(a)) STORED)
DROP FUNCTION twice -- fails
INSERT INTO generating VALUES (1) RETURNING *
DROP TABLE generating
CREATE TABLE calling (a int CHECK (twice(a) < 10), b int DEFAULT twice(4))
CREATE UNIQUE INDEX calling_twice ON calling (twice(a)) WHERE twice(b) > 0
INSERT INTO calling VALUES (1)
INSERT INTO calling VALUES (1) ON CONFLICT (twice(a)) WHERE twice(b) > 0 DO NOTHING
INSERT INTO calling VALUES (5) -- fails
ALTER TABLE calling RENAME a TO c
DROP FUNCTION twice -- fails
DROP FUNCTION twice CASCADE
INSERT INTO calling VALUES (5), (1)
SELECT *, to_regclass('calling_twice') IS NULL FROM calling
CREATE FUNCTION is_fine(int) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1 > 0'
CREATE DOMAIN fine_number AS int CHECK (is_fine(VALUE))
SELECT 0::fine_number -- fails
DROP FUNCTION is_fine -- fails
-- Columns.
CREATE TABLE bad (xmin int) -- fails
ALTER TABLE calling RENAME c TO ctid -- fails
ALTER TABLE calling DROP xmin -- fails
CREATE TABLE bad (a int NULL NOT NULL) -- fails
CREATE TABLE bad (a int GENERATED ALWAYS AS IDENTITY NULL) -- fails
CREATE TABLE fine (a int NOT NULL REFERENCES integers NOT DEFERRABLE, b int NULL PRIMARY KEY)
DROP INDEX fine_pkey -- fails
CREATE UNIQUE INDEX fine_descending ON fine (a DESC)
ALTER TABLE fine ADD UNIQUE USING INDEX fine_descending -- fails
ALTER TABLE fine ALTER a SET STATISTICS 5
ALTER TABLE fine ALTER missing SET STATISTICS 5 -- fails
ANALYZE fine (a)
ANALYZE fine (missing) -- fails
