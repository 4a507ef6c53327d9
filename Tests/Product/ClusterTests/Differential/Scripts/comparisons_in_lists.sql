-- An element that reads the row is compared by itself, in its own type and collation.
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE TABLE rings (id int PRIMARY KEY, serial bigint, mass real, mail text COLLATE caseless, token text, code char(4), note text, day date, at timestamptz)
INSERT INTO rings VALUES (1, 20000000, 0.1, 'Eve', 'Tk', 'ab', 'ab ', '2020-01-01', '2020-01-02'), (2, 5, NULL, 'al', 'x', 'x', 'y', NULL, NULL)
SELECT id, 20000001 IN (serial, mass), 20000001 NOT IN (serial, mass), 20000001 IN (serial, mass, 3, 4) FROM rings
SELECT id, 'tK' IN (mail, token), 'EVE' IN (token, mail), token IN (mail, 'tk'), code IN (note, token), note IN (code, 'q', 'r') FROM rings
SELECT id, '5' IN (serial, token), '1' IN (id, '01'), '2020-01-01 10:00' IN (day, at), mass IN (serial, 0.1), mass IN (serial, 0.1, 0.2) FROM rings
SELECT id, 20000001 IN (max(serial), max(mass)), 20000001 IN ((SELECT serial), (SELECT mass)) FROM rings GROUP BY id
SELECT a.id, b.id FROM rings a JOIN rings b ON a.serial + 1 IN (b.serial, b.mass, b.id + 4)
CREATE VIEW found AS SELECT id, 20000001 IN (serial, mass) AS by_number, '5' IN (serial, token) AS by_text, mass = ANY (ARRAY[0.1, 0.2]) AS by_array FROM rings
SELECT * FROM found
ALTER TABLE rings ADD CONSTRAINT other CHECK (20000001 NOT IN (serial, mass)), ADD CONSTRAINT light CHECK (mass <> ALL (ARRAY[0.1, 0.2]))
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'rings'::regclass AND contype = 'c'
-- The literals of an array do not take the type of the operand.
SELECT id, mass = ANY (ARRAY[0.1, 0.2]), mass IN (0.1, 0.2), mass <> ALL (ARRAY[0.1, 2]), code = ANY (ARRAY['ab ', 'x']), code IN ('ab ', 'x') FROM rings
SELECT id, mass = ANY (ARRAY[0.1]), code = ANY (ARRAY['ab ']), code <> ALL (ARRAY['ab ']), code IN ('ab ') FROM rings
