-- Dropped and emptied partitions leave their rows in the store, where nothing may find them.
CREATE TABLE guests (id int PRIMARY KEY)
INSERT INTO guests VALUES (1), (2), (3)
CREATE TABLE log (year int, id int, guest int REFERENCES guests, code int, tags int[], PRIMARY KEY (year, id)) PARTITION BY RANGE (year)
CREATE TABLE log_1 PARTITION OF log FOR VALUES FROM (1) TO (2)
CREATE TABLE log_2 PARTITION OF log (code NOT NULL, CHECK (id > 0)) FOR VALUES FROM (2) TO (3)
CREATE TABLE log_3 PARTITION OF log FOR VALUES FROM (3) TO (5) PARTITION BY LIST (year)
CREATE TABLE log_3a PARTITION OF log_3 FOR VALUES IN (3)
CREATE TABLE log_3b PARTITION OF log_3 FOR VALUES IN (4)
CREATE INDEX log_code ON log (code)
CREATE INDEX log_tags ON log USING gin (tags)
CREATE UNIQUE INDEX log_2_code ON log_2 (code)
ALTER TABLE log_3 ADD CHECK (id < 1000)
CREATE VIEW second AS SELECT * FROM log_2
INSERT INTO log SELECT 1, n, 1, NULL, ARRAY[n] FROM generate_series(1, 110) n
INSERT INTO log SELECT y, n, least(y, 3), n, ARRAY[n] FROM generate_series(2, 4) y, generate_series(1, 110) n
PREPARE counted(int) AS SELECT count(*) FROM log WHERE code = $1
EXECUTE counted(7)
BEGIN
DROP TABLE log_1
TRUNCATE log_2
SELECT year, count(*) FROM log GROUP BY 1
INSERT INTO log VALUES (2, 7, 3, 7)
SAVEPOINT s
TRUNCATE log_3
EXECUTE counted(7)
ROLLBACK TO s
EXECUTE counted(7)
ROLLBACK
SELECT year, count(*) FROM log GROUP BY 1
INSERT INTO log VALUES (2, 111, 3, 7) -- fails
DELETE FROM guests WHERE id = 1 -- fails
DROP TABLE log_1
DELETE FROM guests WHERE id = 1
SELECT count(*), min(year), max(year) FROM log
SELECT year FROM log WHERE tags @> '{5}'
SELECT year FROM log ORDER BY year, id LIMIT 1
SELECT count(*) FROM log WHERE code IS NULL
ALTER TABLE log ALTER code SET NOT NULL
ALTER TABLE log ADD CHECK (year > 1)
ALTER TABLE log ADD CONSTRAINT again FOREIGN KEY (guest) REFERENCES guests
CREATE UNIQUE INDEX log_once ON log (year, code)
DROP INDEX log_once
ALTER TABLE log ALTER code DROP NOT NULL
ALTER TABLE log_2 ALTER code SET NOT NULL
TRUNCATE log_2, log_3a, log_2
EXECUTE counted(7)
SELECT count(*) FROM second
DELETE FROM guests WHERE id = 2
INSERT INTO log VALUES (2, 7, 3, 7, '{7}'), (3, 7, 3, 7, '{7}')
INSERT INTO log VALUES (2, 8, 3, 7) -- fails
INSERT INTO log VALUES (2, 0, 3, 9) -- fails
INSERT INTO log VALUES (2, 9, 3, NULL) -- fails
INSERT INTO log VALUES (3, 1000, 3, 9) -- fails
INSERT INTO log VALUES (3, 8, 3, 8) ON CONFLICT (year, id) DO UPDATE SET code = 0 RETURNING code
ALTER TABLE log_2 ALTER code DROP NOT NULL
INSERT INTO log VALUES (2, 9, 3, NULL)
SELECT tableoid::regclass::text, id FROM log WHERE code = 7
SELECT year FROM log WHERE tags @> '{7}'
SELECT year, id FROM log ORDER BY year, id LIMIT 5 -- ordered
SELECT id FROM second
SELECT indexname FROM pg_indexes WHERE schemaname = current_schema() AND tablename = 'log_2'
UPDATE log SET code = code + 1
ALTER TABLE log ALTER id TYPE bigint -- fails
DROP VIEW second
ALTER TABLE log ALTER id TYPE bigint
ALTER TABLE log ADD extra serial
SELECT year, count(*), count(DISTINCT extra) FROM log GROUP BY 1
-- An attached or detached table stays the same object.
CREATE TABLE ids AS SELECT oid AS id, relname FROM pg_class WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p') AND relname LIKE 'log%'
CREATE VIEW third AS SELECT year, id FROM log_3a
ALTER TABLE log DETACH PARTITION log_3
SELECT relname FROM ids WHERE id <> relname::text::regclass::oid
SELECT count(*) FROM log_3
INSERT INTO log_3 (year, id, extra) VALUES (3, 7, 0) -- fails
SELECT year, count(*) FROM log GROUP BY 1
BEGIN
ALTER TABLE log ATTACH PARTITION log_3 FOR VALUES FROM (3) TO (5)
ALTER TABLE log_3 DETACH PARTITION log_3a
INSERT INTO log_3a (year, id, extra) SELECT 3, n, 0 FROM generate_series(8, 20) n -- fails
ROLLBACK
ALTER TABLE log ATTACH PARTITION log_3 FOR VALUES FROM (3) TO (5)
SELECT relname FROM ids WHERE id <> relname::text::regclass::oid
SELECT * FROM third
SELECT year, count(*) FROM log GROUP BY 1
BEGIN
ALTER TABLE log DETACH PARTITION log_2 CONCURRENTLY -- fails
ROLLBACK
ALTER TABLE log DETACH PARTITION log_2 CONCURRENTLY
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'log_2'::regclass AND contype = 'c'
INSERT INTO log_2 (year, id, extra) VALUES (3, 50, 0) -- fails
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (2) TO (3)
CREATE TABLE log_rest PARTITION OF log DEFAULT
ALTER TABLE log DETACH PARTITION log_2 CONCURRENTLY -- fails
SELECT year, count(*) FROM log GROUP BY 1
-- CASCADE reaches only the partition that has the foreign key.
CREATE TABLE codes (code int PRIMARY KEY)
INSERT INTO codes SELECT generate_series(0, 120)
ALTER TABLE log_3b ADD FOREIGN KEY (code) REFERENCES codes
TRUNCATE codes -- fails
BEGIN
TRUNCATE codes, log_3
ROLLBACK
TRUNCATE codes CASCADE
SELECT year, count(*) FROM log GROUP BY 1
INSERT INTO log (year, id, code) VALUES (4, 1, 1) -- fails
