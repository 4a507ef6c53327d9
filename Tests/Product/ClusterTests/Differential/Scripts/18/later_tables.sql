-- Virtual columns.
CREATE TABLE boxes (id int PRIMARY KEY, side int, area int GENERATED ALWAYS AS (side * side) VIRTUAL CHECK (area < 1000), edge int GENERATED ALWAYS AS (side * 12), kept int GENERATED ALWAYS AS (side + 1) STORED UNIQUE, note text STORAGE EXTERNAL)
INSERT INTO boxes (id, side) VALUES (1, 2), (2, 3) RETURNING *
INSERT INTO boxes (id, side) VALUES (3, 40) -- fails
INSERT INTO boxes (id, area) VALUES (3, 4) -- fails
UPDATE boxes SET side = 5 WHERE id = 1 RETURNING old.area, new.area
ALTER TABLE boxes ADD twice int GENERATED ALWAYS AS (side * 2), ALTER note SET STORAGE DEFAULT, ALTER note SET STATISTICS DEFAULT
CREATE INDEX ON boxes (area) -- fails
CREATE INDEX ON boxes (id) WHERE area > 1 -- fails
ALTER TABLE boxes ALTER area DROP EXPRESSION -- fails
CREATE TABLE keyed (a int, b int GENERATED ALWAYS AS (a) PRIMARY KEY) -- fails
CREATE TABLE copied (LIKE boxes INCLUDING GENERATED)
CREATE TABLE plain (LIKE boxes)
SELECT attrelid::regclass, attname, attgenerated FROM pg_attribute WHERE attrelid IN ('boxes'::regclass, 'copied'::regclass, 'plain'::regclass) AND attnum > 0 AND NOT attisdropped
-- A virtual column is computed in its new type, and a stored one is converted.
CREATE TABLE shares (id int PRIMARY KEY, third numeric(6, 1) GENERATED ALWAYS AS (id / 3.0) VIRTUAL, whole int GENERATED ALWAYS AS (id / 4.0) VIRTUAL, kept int GENERATED ALWAYS AS (id / 4.0) STORED)
INSERT INTO shares VALUES (1), (2)
ALTER TABLE shares ALTER third TYPE numeric, ALTER whole TYPE numeric(6, 2), ALTER kept TYPE numeric(6, 2)
INSERT INTO shares VALUES (3), (5)
SELECT * FROM shares
-- SET EXPRESSION fires no trigger, and keeps indexes and constraints.
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$
CREATE TRIGGER refuse BEFORE UPDATE ON boxes FOR EACH ROW EXECUTE FUNCTION refuse()
ALTER TABLE boxes ALTER COLUMN kept SET EXPRESSION AS (side + 2)
SELECT * FROM boxes WHERE kept IN (5, 7)
ALTER TABLE boxes ALTER kept SET EXPRESSION AS (1) -- fails
INSERT INTO copied (id, side) VALUES (1, 2)
ALTER TABLE copied ALTER edge SET EXPRESSION AS (side * 4), ALTER kept SET EXPRESSION AS (NULL)
TABLE copied
ALTER TABLE boxes ALTER side SET EXPRESSION AS (1) -- fails
TABLE boxes
-- NOT NULL as a constraint of the table.
CREATE TABLE filled (a int, b int, c int CHECK (NOT NULL IS NULL OR true) ENFORCED, NOT NULL a, CONSTRAINT has_b NOT NULL b, enforced bool, period daterange, storage text)
INSERT INTO filled (a) VALUES (1) -- fails
INSERT INTO filled (a, b) VALUES (1, 1)
ALTER TABLE filled ADD CONSTRAINT has_c NOT NULL c -- fails
UPDATE filled SET c = 1, enforced = true
ALTER TABLE filled ADD CONSTRAINT has_c NOT NULL c, ADD NOT NULL enforced
ALTER TABLE filled ADD NOT NULL missing -- fails
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'filled'::regclass AND contype = 'n'
-- Keys without overlaps.
CREATE TABLE stays (room int4range, during daterange, guest int4range, PRIMARY KEY (room, during WITHOUT OVERLAPS))
INSERT INTO stays VALUES ('[1,2)', '[2020-01-01,2020-01-05)', '[7,8)'), ('[1,2)', '[2020-01-05,2020-01-09)', '[7,8)'), ('[2,3)', '[2020-01-02,2020-01-03)', '[7,8)')
INSERT INTO stays VALUES ('[1,2)', '[2020-01-04,2020-01-06)') -- fails
INSERT INTO stays VALUES ('[1,2)', 'empty') -- fails
INSERT INTO stays VALUES (NULL, '[2021-01-01,2021-01-02)') -- fails
INSERT INTO stays VALUES ('[1,2)', '[2020-01-04,2020-01-06)') ON CONFLICT DO NOTHING
UPDATE stays SET during = '[2020-01-01,2020-01-06)' WHERE lower(during) = '2020-01-01' -- fails
ALTER TABLE stays ADD UNIQUE (guest, during WITHOUT OVERLAPS) -- fails
DELETE FROM stays WHERE room = '[2,3)'
ALTER TABLE stays ADD UNIQUE (guest, during WITHOUT OVERLAPS)
ALTER TABLE stays ADD PRIMARY KEY (guest, during WITHOUT OVERLAPS) -- fails
SELECT conname, contype, conperiod, conkey, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'stays'::regclass
SELECT indisunique, indisprimary, indisexclusion, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'stays'::regclass
CREATE TABLE visits (room int4range, during daterange, FOREIGN KEY (room, during) REFERENCES stays) -- fails
CREATE TABLE odd (a int4range, b int, UNIQUE (a, b WITHOUT OVERLAPS)) -- fails
CREATE TABLE odd (a int4range, PRIMARY KEY (a WITHOUT OVERLAPS)) -- fails
ALTER TABLE stays DROP CONSTRAINT stays_pkey
INSERT INTO stays VALUES ('[1,2)', '[2020-01-04,2020-01-06)')
TABLE stays
-- SET EXPRESSION keeps a check that calls a routine.
CREATE FUNCTION is_small(n int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RETURN n < 5; EXCEPTION WHEN others THEN RETURN false; END $$
CREATE TABLE bounded (a int, b int GENERATED ALWAYS AS (a) STORED CHECK (is_small(b)))
INSERT INTO bounded VALUES (1)
ALTER TABLE bounded ALTER b SET EXPRESSION AS (a * 10) -- fails
-- A child keeps what its parent demands.
CREATE TABLE elder (a int NOT NULL, b int GENERATED ALWAYS AS (a + 1), id int4range, at daterange)
CREATE TABLE younger () INHERITS (elder)
SELECT attname, attgenerated FROM pg_attribute WHERE attrelid = 'younger'::regclass AND attnum > 0
ALTER TABLE younger ALTER a DROP NOT NULL -- fails
INSERT INTO younger VALUES (1)
ALTER TABLE elder ADD PRIMARY KEY (id, at WITHOUT OVERLAPS) -- fails
ALTER TABLE elder ALTER a DROP NOT NULL
INSERT INTO younger VALUES (NULL)
-- A child may compute a generated column in its own way.
CREATE TABLE measured (a int, twice int GENERATED ALWAYS AS (a * 2) STORED, plain int)
CREATE TABLE remeasured (twice int GENERATED ALWAYS AS (a * 20) STORED) INHERITS (measured)
CREATE TABLE mismeasured (plain int GENERATED ALWAYS AS (a) STORED) INHERITS (measured) -- fails
CREATE TABLE mismeasured (twice int GENERATED ALWAYS AS (a) VIRTUAL) INHERITS (measured) -- fails
INSERT INTO remeasured VALUES (1)
UPDATE measured SET a = 2 RETURNING *
CREATE VIEW paired AS SELECT (a, plain) FROM measured -- fails
