CREATE TABLE stock (id int PRIMARY KEY, amount int NOT NULL, note text)
CREATE INDEX ON stock (amount)
INSERT INTO stock VALUES (1, 10, 'a'), (2, 20, NULL), (3, 30, 'c') RETURNING old.*, new.*, old IS NULL, new::text
UPDATE stock SET amount = amount + 1 WHERE id = 1 RETURNING old.amount, new.amount, amount, new.amount - old.amount, old.tableoid::regclass
UPDATE stock SET id = id + 10 WHERE id = 3 RETURNING WITH (OLD AS before, NEW AS after) before::text, after::text, (SELECT count(*) FROM stock s WHERE s.id < before.id)
UPDATE stock SET note = old.word FROM (VALUES ('w')) old (word) WHERE id = 2 RETURNING old.*, new.note
INSERT INTO stock VALUES (1, 5), (4, 40) ON CONFLICT (id) DO UPDATE SET amount = stock.amount + excluded.amount RETURNING id, old.amount, new.amount
DELETE FROM stock WHERE id = 13 RETURNING old.*, new.*, new::text
DELETE FROM stock RETURNING WITH (OLD AS stock) 1 -- fails
DELETE FROM stock RETURNING WITH (OLD AS a, OLD AS b) 1 -- fails
DELETE FROM stock RETURNING WITH (OLD AS a) old.id -- fails
WITH changed AS (UPDATE stock SET amount = 2 * amount RETURNING old.amount AS a, new.amount AS b) SELECT sum(b - a) FROM changed
CREATE VIEW plenty AS SELECT id, amount, 7 AS seven FROM stock WHERE amount > 35 WITH CHECK OPTION
INSERT INTO plenty VALUES (5, 50) RETURNING old.*, new.*
DELETE FROM plenty WHERE id = 5 RETURNING old::text, new::text
-- MERGE.
CREATE TABLE wanted (id int, amount int)
INSERT INTO wanted VALUES (1, 100), (6, 60), (NULL, NULL)
MERGE INTO stock s USING wanted w ON s.id = w.id WHEN MATCHED THEN UPDATE SET amount = w.amount WHEN NOT MATCHED BY TARGET AND w.id > 0 THEN INSERT VALUES (w.id, w.amount) WHEN NOT MATCHED BY SOURCE AND CASE WHEN s.id = 2 THEN true END THEN DELETE WHEN NOT MATCHED BY SOURCE THEN UPDATE SET note = 'unwanted' RETURNING merge_action(), *, old.amount, new.note, (SELECT merge_action() || s.id)
TABLE stock
MERGE INTO stock s USING (SELECT 1 WHERE false) none ON true WHEN NOT MATCHED BY SOURCE AND s.id = 4 THEN UPDATE SET amount = 41 RETURNING s.id
MERGE INTO stock s USING wanted w ON s.id = w.id AND s.amount > 70 WHEN NOT MATCHED BY SOURCE THEN UPDATE SET amount = s.amount + 1
MERGE INTO stock s USING wanted w ON s.id = w.id WHEN NOT MATCHED BY SOURCE THEN UPDATE SET amount = w.amount -- fails
MERGE INTO stock s USING wanted w ON s.id = w.id WHEN NOT MATCHED BY SOURCE THEN INSERT VALUES (9, 9) -- fails
WITH done AS (MERGE INTO stock USING (VALUES (7, 70), (1, 0)) v (id, amount) ON stock.id = v.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.amount) RETURNING merge_action() AS action, stock.id) SELECT * FROM done
SELECT merge_action() -- fails
MERGE INTO plenty p USING (VALUES (4, 44), (8, 80)) v (id, amount) ON p.id = v.id WHEN MATCHED THEN UPDATE SET amount = v.amount WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.amount) RETURNING p.*, old.seven
MERGE INTO plenty p USING (VALUES (9, 1)) v (id, amount) ON p.id = v.id WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.amount) -- fails
CREATE FUNCTION put(key int, value int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE action text; BEGIN MERGE INTO stock USING (SELECT) s ON id = key WHEN MATCHED THEN UPDATE SET amount = value WHEN NOT MATCHED THEN INSERT VALUES (key, value) RETURNING merge_action() INTO action; RETURN action; END $$
SELECT put(20, 1), put(20, 2)
TABLE stock
-- Partitions, and children.
CREATE TABLE parts (k int, v int) PARTITION BY LIST (k)
CREATE TABLE one PARTITION OF parts FOR VALUES IN (1)
CREATE TABLE two PARTITION OF parts FOR VALUES IN (2)
INSERT INTO parts VALUES (1, 1), (1, 2), (2, 3)
UPDATE parts SET k = 2 WHERE v = 1 RETURNING old.*, new.*, old.tableoid::regclass, new.tableoid::regclass
MERGE INTO one USING (SELECT 5 AS v) s ON one.v = s.v WHEN NOT MATCHED BY SOURCE THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (1, s.v) RETURNING one.*
TABLE parts
CREATE TABLE elder (a int)
CREATE TABLE younger (b int) INHERITS (elder)
INSERT INTO younger VALUES (1, 2)
UPDATE elder SET a = a + 1 RETURNING old.*, new.*
CREATE FUNCTION keep_only(key int) RETURNS SETOF text BEGIN ATOMIC WITH done AS (MERGE INTO stock USING (SELECT key AS k) s ON id = k WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING merge_action() || old.id AS what) SELECT what FROM done; END
SELECT keep_only(20)
INSERT INTO stock VALUES (30, 1) RETURNING old.xmin IS NULL, new.xmin IS NULL
MERGE INTO stock USING wanted ON false WHEN MATCHED THEN DELETE RETURNING ALL -- fails
