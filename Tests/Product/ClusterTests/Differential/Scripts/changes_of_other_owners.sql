-- A definition may change the objects of other owners that depend on its own, and no others.
CREATE ROLE mason
CREATE ROLE tiler
GRANT mason, tiler TO CURRENT_USER
DO $$ BEGIN EXECUTE format('GRANT ALL ON SCHEMA %I TO mason, tiler', current_schema); END $$
SET ROLE mason
CREATE TYPE stone AS ENUM ('flint', 'slate')
CREATE DOMAIN height AS int DEFAULT 1
CREATE TYPE spot AS (x int, y int)
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * $1'
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE SEQUENCE numbers
CREATE TABLE walls (id int PRIMARY KEY, code int UNIQUE, note text)
CREATE TABLE rows_of (id int PRIMARY KEY, n int) PARTITION BY LIST (id)
CREATE TABLE first_row PARTITION OF rows_of FOR VALUES IN (1)
CREATE TABLE second_row PARTITION OF rows_of FOR VALUES IN (2)
INSERT INTO walls VALUES (1, 10, 'north')
GRANT SELECT, REFERENCES, TRIGGER ON walls TO tiler WITH GRANT OPTION
GRANT USAGE ON numbers TO tiler
RESET ROLE
ALTER TABLE second_row OWNER TO tiler
SET ROLE tiler
CREATE TABLE roofs (id int PRIMARY KEY DEFAULT nextval('numbers'), wall int REFERENCES walls, code int REFERENCES walls (code), kind stone, up height, at spot, n int DEFAULT twice(1) CHECK (twice(n) > 0))
CREATE INDEX ON roofs (twice(n))
CREATE VIEW notes AS SELECT id, note FROM walls
CREATE POLICY low ON roofs USING (EXISTS (SELECT note FROM walls))
CREATE TRIGGER keep BEFORE INSERT ON walls FOR EACH ROW EXECUTE FUNCTION keep()
CREATE TRIGGER keep BEFORE INSERT ON roofs FOR EACH ROW EXECUTE FUNCTION keep()
GRANT SELECT ON walls TO PUBLIC
INSERT INTO roofs (wall, code, kind, at) VALUES (1, 10, 'flint', (1, 2))
CREATE INDEX ON second_row (n)
ALTER TABLE second_row ADD CHECK (n > 0)
CREATE TABLE copied (LIKE rows_of) -- fails
CREATE TABLE zones (LIKE pg_timezone_names)
CREATE TABLE refused (id int REFERENCES first_row (id)) -- fails
SET ROLE mason
ALTER TABLE walls RENAME note TO remark
ALTER TABLE walls RENAME TO sides
ALTER TABLE sides ALTER code TYPE int8
ALTER TABLE sides ALTER id TYPE int8 -- fails
REINDEX TABLE sides
ALTER TYPE stone ADD VALUE 'chalk'
ALTER TYPE stone RENAME VALUE 'flint' TO 'chert'
ALTER TYPE spot ADD ATTRIBUTE z int
ALTER DOMAIN height SET DEFAULT 2
ALTER DOMAIN height ADD CHECK (VALUE > 0)
CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 + $1'
ALTER FUNCTION twice RENAME TO doubled
CREATE TRIGGER keep BEFORE INSERT ON rows_of EXECUTE FUNCTION keep()
TRUNCATE rows_of
ALTER TABLE rows_of DETACH PARTITION second_row
TRUNCATE sides CASCADE -- fails
ALTER TABLE sides DROP remark CASCADE
ALTER TABLE sides DROP code CASCADE
DROP FUNCTION doubled, keep CASCADE
DROP SEQUENCE numbers CASCADE
DROP TYPE stone CASCADE
DROP TABLE sides CASCADE
RESET ROLE
SELECT * FROM roofs
SELECT conname FROM pg_constraint WHERE conrelid = 'roofs'::regclass
SELECT tableowner FROM pg_tables WHERE tablename = 'second_row' AND schemaname = current_schema
DROP OWNED BY mason, tiler CASCADE
DROP ROLE mason, tiler
