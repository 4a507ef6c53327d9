-- DISABLE TRIGGER ALL of a partition holds for the rows in that partition alone.
CREATE TABLE fired (what text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (concat_ws(' ', TG_NAME, TG_OP, TG_TABLE_NAME, OLD.id, NEW.id)); RETURN coalesce(NEW, OLD); END $$
CREATE TABLE towns (id int PRIMARY KEY)
INSERT INTO towns VALUES (1)
CREATE TABLE sales (zone int, id int, town int REFERENCES towns, PRIMARY KEY (zone, id)) PARTITION BY LIST (zone)
CREATE TABLE sales_1 PARTITION OF sales FOR VALUES IN (1)
CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2)
CREATE TABLE sales_3 PARTITION OF sales FOR VALUES IN (3, 4) PARTITION BY LIST (zone)
CREATE TABLE sales_3a PARTITION OF sales_3 FOR VALUES IN (3)
CREATE TABLE sales_3b PARTITION OF sales_3 FOR VALUES IN (4)
CREATE TABLE refunds (zone int, id int, FOREIGN KEY (zone, id) REFERENCES sales ON DELETE CASCADE)
ALTER TABLE sales_1 DISABLE TRIGGER ALL
INSERT INTO sales SELECT 2, g, 99 FROM generate_series(1, 3000) g -- fails
INSERT INTO sales VALUES (2, 1, 99) -- fails
INSERT INTO sales VALUES (1, 1, 99), (2, 1, 99) -- fails
INSERT INTO sales VALUES (1, 1, 99), (1, 2, 1), (2, 1, 1), (2, 2, 1)
INSERT INTO sales_1 VALUES (1, 3, 99)
UPDATE sales SET town = 98 WHERE zone = 1 AND id = 1
UPDATE sales SET town = 98 WHERE zone = 2 -- fails
UPDATE sales SET zone = 2 WHERE id = 3 -- fails
INSERT INTO refunds VALUES (1, 2), (2, 2)
DELETE FROM sales WHERE id = 2
SELECT * FROM refunds
ALTER TABLE sales_1 ENABLE TRIGGER ALL
INSERT INTO sales VALUES (1, 4, 99) -- fails
-- Triggers from above.
CREATE TRIGGER early BEFORE INSERT OR UPDATE OR DELETE ON sales FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER late AFTER INSERT OR UPDATE OR DELETE ON sales FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER whole AFTER INSERT ON sales EXECUTE FUNCTION note()
CREATE TRIGGER own AFTER INSERT ON sales_1 FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER own AFTER INSERT ON sales_3a FOR EACH ROW EXECUTE FUNCTION note()
ALTER TABLE sales_1 DISABLE TRIGGER ALL
ALTER TABLE sales_3 DISABLE TRIGGER ALL
SELECT tgrelid::regclass::text, tgname, tgenabled FROM pg_trigger WHERE tgfoid = 'note'::regproc AND tgrelid <> 'sales_3'::regclass
INSERT INTO sales VALUES (1, 5, 99), (2, 5, 1), (3, 5, 99), (4, 5, 99)
UPDATE sales SET town = 1 WHERE id = 5
UPDATE sales SET zone = 3 - zone, id = 5 + zone WHERE id = 5 AND zone < 3
DELETE FROM sales WHERE id >= 5
SELECT what FROM fired
TRUNCATE fired
-- The table's statement holds for all partitions, and one of them can then differ again.
ALTER TABLE sales ENABLE TRIGGER ALL
INSERT INTO sales VALUES (1, 8, 99) -- fails
INSERT INTO sales VALUES (4, 8, 99) -- fails
ALTER TABLE sales DISABLE TRIGGER ALL
ALTER TABLE sales_2 ENABLE TRIGGER ALL
INSERT INTO sales VALUES (2, 9, 99) -- fails
INSERT INTO sales VALUES (1, 9, 99), (2, 9, 1), (4, 9, 99)
ALTER TABLE sales ENABLE TRIGGER ALL
BEGIN
ALTER TABLE sales_2 DISABLE TRIGGER ALL
INSERT INTO sales_2 VALUES (2, 10, 99)
ALTER TABLE sales_2 ENABLE TRIGGER ALL
INSERT INTO sales_2 VALUES (2, 11, 99) -- fails
ROLLBACK
SELECT what FROM fired
SELECT * FROM sales
-- A migration may add a key while the table's other keys are disabled.
CREATE TABLE owners (id int PRIMARY KEY)
CREATE TABLE pets (owner int REFERENCES owners)
INSERT INTO owners VALUES (1)
ALTER TABLE pets DISABLE TRIGGER ALL
ALTER TABLE pets ADD sitter int REFERENCES owners
ALTER TABLE pets ENABLE TRIGGER ALL
INSERT INTO pets VALUES (1, 2) -- fails
