-- The actions of foreign keys follow the last part of a statement.
CREATE TABLE owners (id int PRIMARY KEY)
CREATE TABLE pets (id int PRIMARY KEY, owner int REFERENCES owners ON DELETE CASCADE ON UPDATE CASCADE, friend int REFERENCES owners ON DELETE SET NULL)
CREATE TABLE archive (LIKE pets)
INSERT INTO owners SELECT generate_series(1, 9)
INSERT INTO pets VALUES (1, 1, 1), (2, 1, 3), (3, 3, 3), (4, 4, NULL), (5, 5, NULL), (6, 6, NULL), (7, 6, NULL)
WITH gone AS (DELETE FROM owners WHERE id = 1 RETURNING id) UPDATE pets SET owner = 2 WHERE owner IN (SELECT id FROM gone)
SELECT * FROM pets
WITH gone AS (DELETE FROM owners WHERE id = 3 RETURNING id) UPDATE pets SET friend = 2 WHERE friend IN (SELECT id FROM gone) AND owner <> 3 RETURNING *
SELECT * FROM pets
WITH gone AS (DELETE FROM owners WHERE id = 4 RETURNING id), taken AS (DELETE FROM pets WHERE owner IN (SELECT id FROM gone) RETURNING *) INSERT INTO archive SELECT * FROM taken
SELECT * FROM archive
WITH gone AS (DELETE FROM owners WHERE id = 5 RETURNING id) INSERT INTO pets SELECT 8, 2 FROM gone
WITH gone AS (DELETE FROM owners WHERE id = 6 RETURNING id), moved AS (UPDATE pets SET owner = 2 WHERE id = 6 AND owner IN (SELECT id FROM gone) RETURNING id) SELECT * FROM moved
WITH gone AS (DELETE FROM owners WHERE id = 7) INSERT INTO pets VALUES (9, 7) -- fails
WITH moved AS (UPDATE owners SET id = 18 WHERE id = 8 RETURNING id) INSERT INTO pets SELECT 10, id FROM moved
SELECT * FROM pets
SELECT * FROM owners
CREATE TABLE codes (id int PRIMARY KEY, note text)
CREATE TABLE uses (code int REFERENCES codes)
INSERT INTO codes VALUES (1, 'old'), (2, 'old')
INSERT INTO uses VALUES (1), (2)
WITH gone AS (DELETE FROM codes WHERE id = 1 RETURNING id) INSERT INTO codes SELECT id, 'new' FROM gone
WITH gone AS (DELETE FROM codes WHERE id = 2 RETURNING id) INSERT INTO codes SELECT id + 1, 'new' FROM gone -- fails
SELECT * FROM codes
-- And the last row of a table with a BEFORE trigger.
CREATE TABLE people (id int PRIMARY KEY, favorite int)
CREATE TABLE items (id int PRIMARY KEY, person int REFERENCES people ON DELETE CASCADE)
ALTER TABLE people ADD FOREIGN KEY (favorite) REFERENCES items ON DELETE CASCADE
CREATE TABLE fired (id int)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (OLD.id); RETURN OLD; END $$
CREATE TRIGGER note BEFORE DELETE ON people FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO people VALUES (1), (2)
INSERT INTO items VALUES (1, 1), (2, 2)
UPDATE people SET favorite = 3 - id
DELETE FROM people RETURNING id
SELECT * FROM fired
SELECT * FROM items
-- A row that a trigger keeps is no sign of a concurrent change.
CREATE TABLE folders (id int PRIMARY KEY)
CREATE TABLE files (id int PRIMARY KEY, folder int REFERENCES folders ON DELETE CASCADE, gone boolean)
CREATE FUNCTION soften() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE files SET gone = true, folder = NULL WHERE id = OLD.id; RETURN NULL; END $$
CREATE TRIGGER soften BEFORE DELETE ON files FOR EACH ROW EXECUTE FUNCTION soften()
INSERT INTO folders VALUES (1)
INSERT INTO files VALUES (1, 1)
BEGIN ISOLATION LEVEL REPEATABLE READ
DELETE FROM folders
COMMIT
SELECT * FROM files
SELECT EXISTS (SELECT FROM pets WHERE id = 1 AND EXISTS (SELECT FROM owners WHERE owners.id = pets.owner) FOR UPDATE)
-- EXPLAIN ANALYZE keeps the same order.
INSERT INTO pets VALUES (11, 9)
DO $$ BEGIN EXECUTE 'EXPLAIN ANALYZE WITH gone AS (DELETE FROM owners WHERE id = 9 RETURNING id) UPDATE pets SET owner = 2 WHERE owner IN (SELECT id FROM gone)'; END $$
SELECT * FROM pets
