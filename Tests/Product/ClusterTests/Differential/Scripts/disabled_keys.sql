-- DISABLE TRIGGER ALL holds for the foreign keys and partitions that there are, and not for later ones.
CREATE TABLE keepers (id int PRIMARY KEY)
CREATE TABLE aviaries (id int NOT NULL, keeper int REFERENCES keepers, helper int)
ALTER TABLE aviaries DISABLE TRIGGER ALL
ALTER TABLE aviaries ADD FOREIGN KEY (helper) REFERENCES keepers
INSERT INTO aviaries SELECT g, 99, 99 FROM generate_series(1, 3000) g -- fails
INSERT INTO aviaries VALUES (1, NULL, 99) -- fails
INSERT INTO keepers VALUES (1), (2), (3), (4)
INSERT INTO aviaries VALUES (1, 99, 1)
ALTER TABLE aviaries ADD PRIMARY KEY (id)
INSERT INTO aviaries VALUES (2, 99, 1)
UPDATE aviaries SET helper = 99 -- fails
ALTER TABLE aviaries DISABLE TRIGGER ALL
UPDATE aviaries SET helper = 99
-- A key is made anew with the type of its column.
UPDATE aviaries SET helper = 1
ALTER TABLE aviaries ALTER helper TYPE bigint
UPDATE aviaries SET helper = 99 -- fails
UPDATE aviaries SET keeper = 98
-- The referenced side.
ALTER TABLE keepers DISABLE TRIGGER ALL
CREATE TABLE feedings (keeper int REFERENCES keepers ON DELETE CASCADE, relief int REFERENCES keepers DEFERRABLE INITIALLY DEFERRED)
INSERT INTO feedings VALUES (1, NULL), (2, 3)
DELETE FROM keepers WHERE id = 1
DELETE FROM keepers WHERE id = 3 -- fails
ALTER TABLE keepers DISABLE TRIGGER ALL
DELETE FROM keepers WHERE id IN (2, 3)
SELECT * FROM feedings
ALTER TABLE keepers ENABLE TRIGGER ALL
-- A new partition has enabled keys, and the other triggers as its parent has them.
CREATE TABLE meals_seen (zone int)
CREATE FUNCTION see_meal() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO meals_seen VALUES (NEW.zone); RETURN NEW; END $$
CREATE TABLE meals (zone int, id int, keeper int REFERENCES keepers, cook int, PRIMARY KEY (zone, id)) PARTITION BY LIST (zone)
CREATE TABLE meals_1 PARTITION OF meals FOR VALUES IN (1)
CREATE TABLE dishes (zone int, id int, FOREIGN KEY (zone, id) REFERENCES meals ON DELETE CASCADE)
CREATE TRIGGER see AFTER INSERT ON meals FOR EACH ROW EXECUTE FUNCTION see_meal()
ALTER TABLE meals DISABLE TRIGGER ALL
CREATE TABLE meals_2 PARTITION OF meals FOR VALUES IN (2)
INSERT INTO meals SELECT 2, g, 99 FROM generate_series(1, 3000) g -- fails
CREATE TABLE meals_3 (LIKE meals INCLUDING ALL)
INSERT INTO meals_3 VALUES (3, 1, 99)
ALTER TABLE meals ATTACH PARTITION meals_3 FOR VALUES IN (3) -- fails
UPDATE meals_3 SET keeper = 4
ALTER TABLE meals ATTACH PARTITION meals_3 FOR VALUES IN (3)
INSERT INTO meals VALUES (1, 1, 99), (2, 1, 4)
INSERT INTO meals_2 VALUES (2, 2, 99) -- fails
INSERT INTO meals VALUES (3, 2, 99) -- fails
INSERT INTO dishes VALUES (1, 1), (2, 1), (3, 1)
DELETE FROM meals
SELECT * FROM dishes
DELETE FROM dishes
TRUNCATE meals_2, dishes
INSERT INTO meals VALUES (2, 2, 99) -- fails
-- Each key has its state in each partition.
ALTER TABLE meals ADD FOREIGN KEY (cook) REFERENCES keepers
INSERT INTO meals VALUES (1, 2, 4, 99) -- fails
-- A partition keeps the state of its keys when it leaves and returns.
ALTER TABLE meals DETACH PARTITION meals_1
INSERT INTO meals_1 VALUES (1, 2, 99, 4)
INSERT INTO meals_1 VALUES (1, 3, 4, 99) -- fails
ALTER TABLE meals ATTACH PARTITION meals_1 FOR VALUES IN (1)
INSERT INTO meals VALUES (1, 3, 99, 4), (2, 3, 4, 4)
INSERT INTO meals VALUES (1, 4, 4, 99) -- fails
INSERT INTO dishes VALUES (1, 3), (2, 3)
DELETE FROM meals WHERE id = 3
SELECT * FROM dishes
ALTER TABLE meals_2 DISABLE TRIGGER ALL
INSERT INTO meals VALUES (1, 5, 99, 4), (2, 5, 99, 99)
INSERT INTO meals VALUES (1, 6, 4, 99) -- fails
INSERT INTO meals VALUES (3, 6, 99, 4) -- fails
ALTER TABLE meals DISABLE TRIGGER ALL
INSERT INTO meals VALUES (1, 7, 99, 99), (3, 7, 99, 99)
ALTER TABLE meals ENABLE TRIGGER ALL
-- The same below a partition that is divided again.
CREATE TABLE meals_4 PARTITION OF meals FOR VALUES IN (4, 5) PARTITION BY LIST (zone)
CREATE TABLE meals_4a PARTITION OF meals_4 FOR VALUES IN (4)
ALTER TABLE meals_4 DISABLE TRIGGER ALL
CREATE TABLE meals_4b PARTITION OF meals_4 FOR VALUES IN (5)
INSERT INTO meals VALUES (5, 8, 99) -- fails
INSERT INTO meals VALUES (1, 8, 4), (4, 8, 99), (5, 8, 4)
ALTER TABLE meals_4a ENABLE TRIGGER ALL
SELECT tgrelid::regclass::text, tgenabled FROM pg_trigger WHERE tgfoid = 'see_meal'::regproc
SELECT * FROM meals_seen
SELECT * FROM meals
-- Each row trigger has its state in each partition, whatever the keys do there.
CREATE TABLE nests_seen (what text)
CREATE FUNCTION see_nest() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO nests_seen VALUES (concat_ws(' ', TG_NAME, TG_TABLE_NAME, NEW.id)); RETURN NEW; END $$
CREATE TABLE nests (zone int, id int, keeper int REFERENCES keepers) PARTITION BY LIST (zone)
CREATE TABLE nests_1 PARTITION OF nests FOR VALUES IN (1)
CREATE TABLE nests_2 PARTITION OF nests FOR VALUES IN (2)
CREATE TRIGGER first BEFORE INSERT ON nests FOR EACH ROW EXECUTE FUNCTION see_nest()
ALTER TABLE nests_1 DISABLE TRIGGER ALL
ALTER TABLE nests DETACH PARTITION nests_1
ALTER TABLE nests ATTACH PARTITION nests_1 FOR VALUES IN (1)
INSERT INTO nests VALUES (1, 1, 99), (2, 1, 4)
ALTER TABLE nests DISABLE TRIGGER ALL
CREATE TRIGGER second AFTER INSERT ON nests FOR EACH ROW EXECUTE FUNCTION see_nest()
ALTER TABLE nests_1 ENABLE TRIGGER ALL
CREATE TABLE nests_3 PARTITION OF nests FOR VALUES IN (3)
INSERT INTO nests VALUES (1, 2, 4), (2, 2, 99), (3, 2, 4)
SELECT tgrelid::regclass::text, tgname, tgenabled, tgparentid = 0 FROM pg_trigger WHERE tgfoid = 'see_nest'::regproc
ALTER TRIGGER first ON nests RENAME TO third
DROP TRIGGER second ON nests
INSERT INTO nests VALUES (1, 3, 4), (2, 3, 99), (3, 3, 4)
ALTER TABLE nests ENABLE TRIGGER third
INSERT INTO nests VALUES (1, 4, 4), (2, 4, 99), (3, 4, 4)
ALTER TABLE nests DETACH PARTITION nests_2
INSERT INTO nests_2 VALUES (2, 5, 99)
SELECT * FROM nests_seen
-- A partition may be older than its parent, and the parent may have had none when its triggers were disabled.
CREATE TABLE nests_4a (LIKE nests)
CREATE TABLE nests_4 (LIKE nests) PARTITION BY LIST (id)
CREATE TABLE nests_old (LIKE nests) PARTITION BY LIST (zone)
ALTER TABLE nests_4 ATTACH PARTITION nests_4a DEFAULT
ALTER TABLE nests_old ATTACH PARTITION nests_4 DEFAULT
ALTER TABLE nests ATTACH PARTITION nests_old FOR VALUES IN (4)
ALTER TABLE nests ENABLE TRIGGER ALL
CREATE TABLE nests_5 PARTITION OF nests FOR VALUES IN (5) PARTITION BY LIST (id)
ALTER TABLE nests_5 DISABLE TRIGGER ALL
CREATE TABLE nests_5a PARTITION OF nests_5 DEFAULT
INSERT INTO nests VALUES (4, 6, 4), (5, 6, 4)
INSERT INTO nests VALUES (5, 7, 99) -- fails
SELECT * FROM nests_seen WHERE what LIKE '% 6'
-- The table's statement leaves the triggers of a divided partition as they are below it.
CREATE TRIGGER middle AFTER INSERT ON nests_4 FOR EACH ROW EXECUTE FUNCTION see_nest()
ALTER TABLE nests_4a DISABLE TRIGGER ALL
ALTER TABLE nests ENABLE TRIGGER ALL
INSERT INTO nests VALUES (4, 8, 4)
-- A trigger that is made above a disabled partition also fires in the later partitions of that.
CREATE TABLE nests_6 PARTITION OF nests FOR VALUES IN (6, 7) PARTITION BY LIST (zone)
CREATE TABLE nests_6a PARTITION OF nests_6 FOR VALUES IN (6)
ALTER TABLE nests_6 DISABLE TRIGGER ALL
CREATE TRIGGER fourth AFTER INSERT ON nests FOR EACH ROW EXECUTE FUNCTION see_nest()
CREATE TABLE nests_6b PARTITION OF nests_6 FOR VALUES IN (7)
INSERT INTO nests VALUES (6, 8, 99), (7, 8, 4)
SELECT * FROM nests_seen WHERE what LIKE '% 8'
SELECT tgrelid::regclass::text, tgname, tgenabled FROM pg_trigger WHERE tgfoid = 'see_nest'::regproc
DROP FUNCTION see_nest -- fails
DROP FUNCTION see_nest CASCADE
INSERT INTO nests VALUES (4, 9, 4), (7, 9, 4)
-- A partition has a switch of its own for each trigger from above, which dumps use.
CREATE TABLE perches (zone int, id int, keeper int, PRIMARY KEY (zone, id)) PARTITION BY LIST (zone)
CREATE TABLE perches_1 PARTITION OF perches FOR VALUES IN (1)
CREATE TABLE perches_2 PARTITION OF perches FOR VALUES IN (2)
CREATE FUNCTION fill_perch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.id := NEW.id + 100; RETURN NEW; END $$
CREATE TRIGGER fill BEFORE INSERT ON perches FOR EACH ROW EXECUTE FUNCTION fill_perch()
ALTER TABLE perches_1 DISABLE TRIGGER fill
INSERT INTO perches VALUES (1, 1), (2, 1) RETURNING *
ALTER TABLE perches DISABLE TRIGGER fill
ALTER TABLE perches_1 ENABLE TRIGGER USER
INSERT INTO perches VALUES (1, 2), (2, 2) RETURNING *
ALTER TABLE ONLY perches ENABLE REPLICA TRIGGER fill
SELECT tgrelid::regclass::text, tgenabled FROM pg_trigger WHERE tgname = 'fill'
ALTER TABLE perches ENABLE REPLICA TRIGGER fill
ALTER TABLE perches_2 ENABLE TRIGGER ALL
INSERT INTO perches VALUES (1, 3), (2, 3) RETURNING *
ALTER TABLE perches_1 DISABLE TRIGGER unknown -- fails
DROP FUNCTION fill_perch CASCADE
-- The table's statement does not disable the keys of single partitions.
CREATE TABLE wardens (id int PRIMARY KEY)
ALTER TABLE perches_1 ADD FOREIGN KEY (keeper) REFERENCES wardens
CREATE TABLE roosts (zone int, perch int, FOREIGN KEY (zone, perch) REFERENCES perches_1)
INSERT INTO roosts VALUES (1, 1)
ALTER TABLE perches DISABLE TRIGGER ALL
INSERT INTO perches VALUES (1, 4, 99) -- fails
DELETE FROM perches WHERE zone = 1 AND id = 1 -- fails
ALTER TABLE perches_1 DISABLE TRIGGER ALL
INSERT INTO perches VALUES (1, 4, 99)
DELETE FROM perches WHERE zone = 1 AND id = 1
-- A new type enables a key again, also where no row changes.
CREATE TABLE rings (code varchar(5) PRIMARY KEY, former varchar(5) REFERENCES rings)
ALTER TABLE rings DISABLE TRIGGER ALL
ALTER TABLE rings ALTER former TYPE varchar(9)
INSERT INTO rings VALUES ('a', 'lost') -- fails
