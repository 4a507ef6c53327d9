-- A DROP that fails drops nothing, and CASCADE takes all dependents.
CREATE TABLE cas_u (a int, b int, c int CONSTRAINT cas_c UNIQUE)
CREATE UNIQUE INDEX cas_a ON cas_u (a)
CREATE UNIQUE INDEX cas_b ON cas_u (b)
CREATE TABLE cas_f (x int REFERENCES cas_u (b), y int REFERENCES cas_u (b), z int REFERENCES cas_u (c), w int REFERENCES cas_u (c))
DROP INDEX cas_a, cas_b -- fails
INSERT INTO cas_u VALUES (1, 1, 1), (1, 2, 2) -- fails
DROP INDEX cas_b, cas_b CASCADE
ALTER TABLE cas_u DROP CONSTRAINT cas_c CASCADE
INSERT INTO cas_f VALUES (7, 7, 7, 7) RETURNING *
SELECT indexname FROM pg_indexes WHERE tablename = 'cas_u'
-- A generated column that goes along may be the key, and have a view.
CREATE TABLE cas_g (a int, b int, g int GENERATED ALWAYS AS (a * 2) STORED PRIMARY KEY)
CREATE VIEW cas_v AS SELECT g FROM cas_g
INSERT INTO cas_g VALUES (1, 2)
ALTER TABLE cas_g DROP a -- fails
ALTER TABLE cas_g DROP a CASCADE
INSERT INTO cas_g VALUES (3), (3)
SELECT * FROM cas_g
SELECT * FROM cas_v -- fails
-- A wider type shows the digits of a default.
CREATE TABLE cas_d (k int, n numeric(5,2) DEFAULT 1.239, t timestamp(0) DEFAULT '2020-01-01 10:00:00.7')
INSERT INTO cas_d (k) VALUES (1)
ALTER TABLE cas_d ALTER n TYPE numeric(4,1), ADD m numeric(3,1) DEFAULT 2.25
ALTER TABLE cas_d ALTER n TYPE numeric, ALTER t TYPE timestamp
INSERT INTO cas_d (k) VALUES (2)
SELECT * FROM cas_d
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'cas_d'
-- A domain keeps the default that its base had.
CREATE DOMAIN cas_d1 AS int DEFAULT 1
CREATE DOMAIN cas_d2 AS cas_d1
CREATE DOMAIN cas_d3 AS cas_d2
CREATE TABLE cas_o (k int, a cas_d1, b cas_d2, c cas_d3)
ALTER DOMAIN cas_d1 SET DEFAULT 5
INSERT INTO cas_o (k) VALUES (1) RETURNING *
ALTER DOMAIN cas_d2 DROP DEFAULT
INSERT INTO cas_o (k) VALUES (2) RETURNING *
-- A check depends on the domain that it casts to.
CREATE DOMAIN cas_m AS int CHECK (VALUE > 0)
CREATE TABLE cas_k (b int CHECK (b::cas_m < 50))
DROP DOMAIN cas_m -- fails
DROP DOMAIN cas_m CASCADE
INSERT INTO cas_k VALUES (-1), (60) RETURNING b
-- The grant of a partition's column follows a conversion.
CREATE TABLE cas_p (k int, v int) PARTITION BY RANGE (k)
CREATE TABLE cas_p1 PARTITION OF cas_p FOR VALUES FROM (0) TO (9)
GRANT SELECT (v) ON cas_p1 TO PUBLIC
ALTER TABLE cas_p ALTER v TYPE text
SELECT has_column_privilege('public', 'cas_p1', 'v', 'SELECT')
-- Actions on many keys run in parts, unless a key passes from one row to another.
CREATE TABLE lots (shop int, id numeric, PRIMARY KEY (shop, id))
CREATE TABLE lot_items (k int PRIMARY KEY, shop int, id numeric, FOREIGN KEY (shop, id) REFERENCES lots ON UPDATE CASCADE ON DELETE CASCADE)
CREATE INDEX ON lot_items (shop, id)
CREATE TABLE lot_marks (shop int, id numeric, FOREIGN KEY (shop, id) REFERENCES lots ON UPDATE CASCADE)
INSERT INTO lots SELECT n % 2, n FROM generate_series(400, 1, -1) n
INSERT INTO lot_items SELECT id, shop, id FROM lots
INSERT INTO lot_marks VALUES (1, 399)
UPDATE lots SET id = id + 200.0
SELECT count(*) FROM lot_items WHERE id = k + 200
UPDATE lots SET id = id + 1000
SELECT count(*) FROM lot_items WHERE id = k + 1200
DELETE FROM lots -- fails
DELETE FROM lots WHERE id <> 1599
TABLE lot_items
-- Constraints are judged behind the last part.
CREATE TABLE seats (hall int, n int, PRIMARY KEY (hall, n))
CREATE TABLE guests (hall int, n int UNIQUE DEFERRABLE, friend int, PRIMARY KEY (hall, n), FOREIGN KEY (hall, n) REFERENCES seats ON UPDATE CASCADE, FOREIGN KEY (hall, friend) REFERENCES guests)
CREATE TABLE coats (hall int, n int PRIMARY KEY, FOREIGN KEY (hall, n) REFERENCES seats ON UPDATE CASCADE)
INSERT INTO seats SELECT 1, generate_series(300, 1, -1)
INSERT INTO guests SELECT 1, n, 150 FROM seats
INSERT INTO coats TABLE seats
UPDATE seats SET hall = 2, n = n + 1
SELECT hall, count(*), sum(n) FROM guests JOIN coats USING (hall, n) GROUP BY hall
-- A key passes from a deleted row to an updated one
CREATE TABLE heirs (id int PRIMARY KEY, title text UNIQUE)
CREATE TABLE estates (name text PRIMARY KEY, heir int REFERENCES heirs ON UPDATE CASCADE ON DELETE CASCADE)
CREATE TABLE peerages (name text PRIMARY KEY, title text REFERENCES heirs (title) ON UPDATE CASCADE ON DELETE SET NULL)
INSERT INTO heirs SELECT n, 't' || n FROM generate_series(100, 1, -1) n
INSERT INTO estates SELECT title, id FROM heirs
INSERT INTO peerages SELECT title, title FROM heirs
MERGE INTO heirs USING generate_series(100, 1, -1) n ON id = n WHEN MATCHED AND n % 2 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET id = n + 1, title = 't' || n + 1
SELECT * FROM estates
SELECT * FROM peerages
CREATE TABLE floors (id int PRIMARY KEY) PARTITION BY RANGE (id)
CREATE TABLE low_floors PARTITION OF floors FOR VALUES FROM (0) TO (3)
CREATE TABLE high_floors PARTITION OF floors FOR VALUES FROM (3) TO (9)
CREATE TABLE flats (n int PRIMARY KEY, floor int REFERENCES low_floors ON UPDATE CASCADE ON DELETE CASCADE)
INSERT INTO floors VALUES (2), (1)
INSERT INTO flats VALUES (1, 1), (2, 2)
UPDATE floors SET id = id + 1
SELECT * FROM flats
CREATE TABLE crowns (id int PRIMARY KEY)
CREATE TABLE realms (name text PRIMARY KEY, crown int REFERENCES crowns ON UPDATE CASCADE ON DELETE RESTRICT)
INSERT INTO crowns SELECT generate_series(6, 1, -1)
INSERT INTO realms VALUES ('a', 1), ('b', 3), ('c', 5)
MERGE INTO crowns USING generate_series(6, 1, -1) n ON id = n WHEN MATCHED AND n % 2 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET id = n + 1
SELECT * FROM realms
MERGE INTO crowns USING (VALUES (4), (2)) v (n) ON id = n WHEN MATCHED AND n = 4 THEN DELETE WHEN MATCHED THEN UPDATE SET id = 4 -- fails
-- Another spelling of an equal key sets off an action
CREATE TABLE rates (rate numeric PRIMARY KEY)
CREATE TABLE loans (rate numeric REFERENCES rates ON UPDATE SET NULL)
CREATE TABLE bonds (rate numeric REFERENCES rates ON UPDATE RESTRICT)
INSERT INTO rates VALUES (1.0), (2.0)
INSERT INTO loans VALUES (1.0)
INSERT INTO bonds VALUES (2.0)
UPDATE rates SET rate = 1.00 WHERE rate = 1
UPDATE rates SET rate = 2.00 WHERE rate = 2 -- fails
SELECT * FROM loans
