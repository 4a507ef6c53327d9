-- Writes that come to a partition by a view or by MERGE.
CREATE TABLE stock (id int PRIMARY KEY, n int DEFAULT 0, note text) PARTITION BY RANGE (id)
CREATE TABLE stock_low (note text DEFAULT 'low', n int, id int NOT NULL)
ALTER TABLE stock ATTACH PARTITION stock_low FOR VALUES FROM (0) TO (10)
CREATE TABLE stock_high PARTITION OF stock FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (id)
CREATE TABLE stock_10 PARTITION OF stock_high FOR VALUES FROM (10) TO (20)
CREATE TABLE stock_20 PARTITION OF stock_high FOR VALUES FROM (20) TO (30)
INSERT INTO stock VALUES (1, 1), (2, 2), (11, 11)
CREATE VIEW low AS SELECT * FROM stock_low
CREATE VIEW few AS SELECT id AS key, n FROM stock_high WHERE n < 50 WITH CHECK OPTION
INSERT INTO low VALUES ('given', 3, 3) RETURNING *
INSERT INTO low (id) VALUES (4) RETURNING *
INSERT INTO low (id) VALUES (12) -- fails
INSERT INTO low (id) VALUES (4) ON CONFLICT (id) DO UPDATE SET n = 44 RETURNING *
UPDATE low SET n = n + 1 RETURNING *
UPDATE low SET n = x FROM (VALUES (1, 7), (11, 7)) v (i, x) WHERE id = i RETURNING id, n
UPDATE low SET id = 13 WHERE id = 1 -- fails
UPDATE few SET key = 21 RETURNING *
UPDATE few SET n = 50 -- fails
DELETE FROM low WHERE id IN (2, 21) RETURNING *
SELECT tableoid::regclass::text, * FROM stock
MERGE INTO stock_low USING (VALUES (1), (3), (5)) v (i) ON id = i WHEN MATCHED AND id = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET n = stock_low.n * 10 WHEN NOT MATCHED THEN INSERT (id) VALUES (i)
MERGE INTO stock_low l USING (VALUES (6)) v (i) ON l.id = i WHEN NOT MATCHED THEN INSERT VALUES ('merged', 6, i)
MERGE INTO stock_low USING (VALUES (21)) v (i) ON id = i WHEN MATCHED THEN DELETE
MERGE INTO stock_low USING (VALUES (22)) v (i) ON id = i WHEN NOT MATCHED THEN INSERT (id) VALUES (i) -- fails
MERGE INTO stock_low USING (VALUES (3)) v (i) ON id = i WHEN MATCHED THEN UPDATE SET id = 15 -- fails
MERGE INTO stock_high h USING stock s ON h.id = s.id WHEN MATCHED THEN UPDATE SET id = 15
SELECT tableoid::regclass::text, * FROM stock
ANALYZE stock
SELECT relname, reltuples FROM pg_class WHERE oid IN (SELECT relid FROM pg_partition_tree('stock') WHERE isleaf OR level = 0)
-- An upsert that changes keys is judged by foreign keys as a whole.
CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree ON UPDATE CASCADE, u int UNIQUE)
INSERT INTO tree VALUES (1, 1, 1), (2, 1, 2), (3, 2, 3)
INSERT INTO tree VALUES (5, NULL, 1), (6, NULL, 2), (3, NULL, 3), (9, 6, 9) ON CONFLICT (u) DO UPDATE SET id = excluded.id RETURNING *
SELECT * FROM tree
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER keep BEFORE UPDATE ON tree FOR EACH ROW EXECUTE FUNCTION keep()
INSERT INTO tree VALUES (15, NULL, 1), (16, NULL, 2) ON CONFLICT (u) DO UPDATE SET id = excluded.id
UPDATE tree SET id = id + 100
SELECT * FROM tree
CREATE TABLE chain (id int PRIMARY KEY, next int REFERENCES chain, u int UNIQUE)
INSERT INTO chain VALUES (1, 2, 1), (2, 1, 2)
INSERT INTO chain VALUES (3, 4, 1), (4, 3, 2) ON CONFLICT (u) DO UPDATE SET id = excluded.id, next = excluded.next
INSERT INTO chain VALUES (5, 4, 1) ON CONFLICT (u) DO UPDATE SET id = excluded.id -- fails
CREATE TRIGGER keep AFTER UPDATE ON chain FOR EACH ROW EXECUTE FUNCTION keep()
INSERT INTO chain VALUES (7, 8, 1), (8, 7, 2) ON CONFLICT (u) DO UPDATE SET id = excluded.id, next = excluded.next
SELECT * FROM chain
