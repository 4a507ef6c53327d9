-- Definitions whose expressions need the catalog for each stored row.
CREATE TABLE first ()
CREATE TABLE second ()
CREATE TABLE watched (kept regclass PRIMARY KEY, other regclass, name text)
INSERT INTO watched VALUES ('first', 'second', 'first'), ('second', NULL, 'second')
ALTER TABLE watched ADD CHECK (other::text <> 'second') -- fails
ALTER TABLE watched ALTER other TYPE text
ALTER TABLE watched ALTER kept TYPE text USING kept::text || name
SELECT * FROM watched
CREATE DOMAIN relation_name AS text
ALTER TABLE watched ALTER name TYPE relation_name
ALTER DOMAIN relation_name ADD CHECK (VALUE::regclass::text <> 'second') -- fails
ALTER DOMAIN relation_name ADD CHECK (to_regclass(VALUE) IS NOT NULL)
CREATE TYPE link AS (target regclass)
CREATE TABLE links (id int PRIMARY KEY, l link)
INSERT INTO links VALUES (1, '(first)')
ALTER TABLE links ADD CHECK (l::text <> '(first)') -- fails
ALTER TABLE links ALTER l TYPE text
SELECT * FROM links
ANALYZE watched
