-- Triggers of single partitions.
CREATE TABLE fired (n serial, what text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired (what) VALUES (concat_ws(' ', TG_NAME, TG_OP, TG_TABLE_NAME, OLD.id, NEW.id)); RETURN coalesce(NEW, OLD); END $$
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.mark := TG_ARGV[0]; RETURN NEW; END $$
CREATE TABLE towns (id int PRIMARY KEY)
INSERT INTO towns VALUES (1), (2)
CREATE TABLE sales (zone int, id int, town int REFERENCES towns ON DELETE CASCADE, mark text, spare int, PRIMARY KEY (zone, id)) PARTITION BY LIST (zone)
CREATE TABLE sales_1 PARTITION OF sales FOR VALUES IN (1)
CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2)
CREATE TABLE sales_3 PARTITION OF sales FOR VALUES IN (3, 4) PARTITION BY LIST (zone)
CREATE TABLE sales_3a PARTITION OF sales_3 FOR VALUES IN (3)
INSERT INTO sales VALUES (1, 0, 1)
CREATE TRIGGER stamp BEFORE UPDATE ON sales_1 FOR EACH ROW WHEN (NEW.id < 5) EXECUTE FUNCTION stamp('one')
CREATE TRIGGER stamp BEFORE UPDATE ON sales_2 FOR EACH ROW WHEN (NEW.id > 2) EXECUTE FUNCTION stamp('two')
CREATE TRIGGER a AFTER INSERT OR UPDATE OR DELETE ON sales_1 FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER c AFTER INSERT OR DELETE ON sales_3 FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER d AFTER UPDATE OF spare ON sales_2 FOR EACH ROW EXECUTE FUNCTION note()
CREATE TABLE sales_3b PARTITION OF sales_3 FOR VALUES IN (4)
CREATE TRIGGER a AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION note() -- fails
CREATE TRIGGER c AFTER INSERT ON sales_3a FOR EACH ROW EXECUTE FUNCTION note() -- fails
INSERT INTO sales (zone, id, town) VALUES (1, 1, 1), (2, 2, 1), (2, 3, 2), (3, 4, 2), (4, 5, 2)
INSERT INTO sales_1 (zone, id, town) VALUES (1, 6, 2)
UPDATE sales SET town = town
UPDATE sales_2 SET spare = 1
INSERT INTO sales (zone, id) VALUES (1, 1) ON CONFLICT (zone, id) DO UPDATE SET spare = 2
UPDATE sales SET zone = 3 WHERE id = 0
UPDATE sales SET zone = 1 FROM towns WHERE sales.id = 2 AND towns.id = town
SELECT * FROM sales
DELETE FROM towns WHERE id = 2
SELECT what FROM fired
TRUNCATE fired
CREATE TRIGGER b AFTER INSERT ON sales FOR EACH ROW EXECUTE FUNCTION note()
INSERT INTO sales (zone, id) VALUES (1, 7), (4, 8)
ALTER TABLE sales_1 DISABLE TRIGGER a
INSERT INTO sales (zone, id) VALUES (1, 9)
ALTER TABLE sales_1 ENABLE TRIGGER a
SELECT what FROM fired ORDER BY n -- ordered
COMMENT ON TRIGGER stamp ON sales_2 IS 'Marks rows'
SELECT tgrelid::regclass::text, pg_get_triggerdef(oid, true), obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE tgrelid IN ('sales_1'::regclass, 'sales_2'::regclass) AND tgparentid = 0 AND NOT tgisinternal
ALTER TABLE sales DROP spare -- fails
ALTER TABLE sales ALTER id TYPE bigint -- fails
DROP FUNCTION stamp() -- fails
ALTER TABLE sales DROP spare CASCADE
TRUNCATE fired
ALTER TABLE sales DETACH PARTITION sales_1
UPDATE sales_1 SET mark = NULL WHERE id IN (1, 7) RETURNING id, mark
CREATE TABLE sales_5 (mark text, town int, id int NOT NULL, zone int NOT NULL)
CREATE TRIGGER stamp BEFORE INSERT OR UPDATE OF town ON sales_5 FOR EACH ROW WHEN (NEW.id > 10 AND NEW.mark IS NULL) EXECUTE FUNCTION stamp('five')
INSERT INTO sales_5 VALUES (NULL, 1, 10, 5)
ALTER TABLE sales ATTACH PARTITION sales_5 FOR VALUES IN (5)
ALTER TABLE sales ATTACH PARTITION sales_1 FOR VALUES IN (1)
INSERT INTO sales (zone, id) VALUES (5, 9), (5, 11), (1, 12) RETURNING id, mark
SELECT split_part(pg_get_triggerdef(oid), ' FOR ', 2), tgattr::text FROM pg_trigger WHERE tgrelid = 'sales_5'::regclass AND tgname = 'stamp'
SELECT what FROM fired
DROP TRIGGER stamp ON sales_5
DROP FUNCTION stamp() CASCADE
UPDATE sales SET mark = 'free' RETURNING mark
-- Policies of single partitions hold for statements that name these.
DROP ROLE IF EXISTS pp_ann
CREATE ROLE pp_ann
DO $$ BEGIN EXECUTE format('GRANT USAGE ON SCHEMA %I TO pp_ann', current_schema()); END $$
CREATE TABLE notes (year int, id int, who text, PRIMARY KEY (year, id)) PARTITION BY LIST (year)
CREATE TABLE notes_1 PARTITION OF notes FOR VALUES IN (1)
CREATE TABLE notes_2 (who text, id int NOT NULL, year int NOT NULL)
CREATE TABLE notes_3 PARTITION OF notes FOR VALUES IN (3)
ALTER TABLE notes_1 ENABLE ROW LEVEL SECURITY
ALTER TABLE notes_2 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
ALTER TABLE notes_3 ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON notes_1 USING (who = current_user)
CREATE POLICY own ON notes_2 USING (notes_2.who = current_user) WITH CHECK (id IN (SELECT id + 5 FROM towns))
INSERT INTO notes_2 VALUES ('pp_ann', 1, 2), ('other', 2, 2)
ALTER TABLE notes ATTACH PARTITION notes_2 FOR VALUES IN (2)
INSERT INTO notes VALUES (1, 1, 'pp_ann'), (1, 2, 'other'), (3, 1, 'pp_ann')
GRANT ALL ON notes, notes_1, notes_2, notes_3, towns TO pp_ann
SELECT tablename, policyname, cmd FROM pg_policies WHERE schemaname = current_schema()
SELECT qual FROM pg_policies WHERE schemaname = current_schema() AND tablename = 'notes_1'
SELECT relname, relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname LIKE 'notes%' AND relkind IN ('r', 'p') AND relnamespace = current_schema()::regnamespace
SET ROLE pp_ann
SELECT * FROM notes
SELECT tableoid::regclass::text, * FROM notes_1
SELECT * FROM notes_2 n WHERE 1 / (2 - id) = 1
SELECT * FROM notes_3
SELECT a.id, b.id FROM notes_1 a JOIN notes_2 b USING (who)
INSERT INTO notes_1 VALUES (1, 3, 'other') -- fails
INSERT INTO notes_1 VALUES (1, 3, 'pp_ann')
INSERT INTO notes_1 VALUES (1, 2, 'pp_ann') ON CONFLICT (year, id) DO UPDATE SET who = 'pp_ann' -- fails
INSERT INTO notes_2 VALUES ('pp_ann', 5, 2) -- fails
INSERT INTO notes_2 VALUES ('pp_ann', 6, 2) RETURNING *
INSERT INTO notes_3 VALUES (3, 2, 'pp_ann') -- fails
UPDATE notes_1 SET who = 'other' -- fails
UPDATE notes_1 SET id = id + 10 RETURNING id
UPDATE notes_1 n SET id = n.id + 10 FROM towns RETURNING n.id
DELETE FROM notes_2 USING towns RETURNING notes_2.id
DELETE FROM notes_3
RESET ROLE
ALTER TABLE notes DROP who -- fails
ALTER TABLE notes RENAME who TO author
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
ALTER TABLE notes_3 DISABLE ROW LEVEL SECURITY
SET ROLE pp_ann
SELECT * FROM notes
SELECT * FROM notes_1
UPDATE notes_3 SET id = 4 RETURNING *
RESET ROLE
ALTER TABLE notes DETACH PARTITION notes_1
SET ROLE pp_ann
SELECT * FROM notes_1
RESET ROLE
SELECT * FROM notes_1
ALTER TABLE notes_1 DROP author -- fails
DROP POLICY own ON notes_2
ALTER TABLE notes DROP author
DROP OWNED BY pp_ann
DROP ROLE pp_ann
