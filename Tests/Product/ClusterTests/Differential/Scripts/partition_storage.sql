-- A table with another order of columns, a dropped one and one that older rows lack, is attached with its indexes.
CREATE TABLE kinds (id int PRIMARY KEY)
INSERT INTO kinds VALUES (1), (2), (3)
CREATE TABLE log (id bigint, gone text, day int, kind int REFERENCES kinds, note text, tags text[], n int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day)
ALTER TABLE log DROP gone
CREATE INDEX log_kind ON log (kind) INCLUDE (n)
CREATE UNIQUE INDEX log_note ON log (note, day)
CREATE INDEX log_tags ON log USING gin (tags)
CREATE TABLE log_1 PARTITION OF log FOR VALUES FROM (0) TO (10)
INSERT INTO log SELECT i, i % 10, 1 + i % 3, CASE WHEN i % 4 > 0 THEN 'n' || i END, ARRAY['t' || i % 5], i FROM generate_series(1, 40) i
CREATE TABLE log_2 (tags text[], junk numeric, note text, kind int, day int, id bigint, PRIMARY KEY (id, day))
INSERT INTO log_2 SELECT ARRAY['t' || i % 5], i, CASE WHEN i % 4 > 0 THEN 'n' || i END, 1 + i % 3, 10 + i % 10, i FROM generate_series(1, 40) i
ALTER TABLE log_2 DROP junk, ADD n int DEFAULT 7, ADD last text DEFAULT 'x'
UPDATE log_2 SET n = id WHERE id < 10
ALTER TABLE log_2 DROP last
CREATE UNIQUE INDEX log_2_note ON log_2 (note, day)
CREATE INDEX log_2_tags ON log_2 USING gin (tags)
CREATE INDEX log_2_own ON log_2 (n) WHERE kind = 1
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (10) TO (19) -- fails
BEGIN
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (10) TO (20)
DELETE FROM log WHERE id > 5
INSERT INTO log VALUES (100, 15, 1, 'new', '{}', 1)
SELECT * FROM log
ROLLBACK
SELECT * FROM log_2
UPDATE log_2 SET kind = 9 WHERE id = 40
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (10) TO (20) -- fails
BEGIN
UPDATE log_2 SET kind = 2 WHERE id = 40
INSERT INTO log_2 VALUES ('{t1}', NULL, 1, 11, 41, 41)
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (10) TO (20)
UPDATE log SET n = n + 1 WHERE id = 41
COMMIT
SELECT tableoid::regclass::text, * FROM log
SELECT * FROM log_2
SELECT day, count(*), sum(n) FROM log GROUP BY day
SELECT id, day, n FROM log WHERE kind = 2
SELECT id, day FROM log WHERE note = 'n5'
SELECT id, day FROM log WHERE note IS NULL
SELECT id, day FROM log WHERE tags @> '{t1}'
SELECT id FROM log_2 WHERE n = 7 AND kind = 1
SELECT id, day FROM log WHERE id IN (3, 13) AND day IN (3, 13)
SELECT id, day FROM log ORDER BY id DESC, day DESC LIMIT 5 -- ordered
SELECT id, day FROM log_2 WHERE (id, day) > (30, 10) ORDER BY id DESC, day DESC LIMIT 5 -- ordered
SELECT indexname FROM pg_indexes WHERE tablename = 'log_2' AND schemaname = current_schema
INSERT INTO log VALUES (99, 15, 1, 'n5') -- fails
INSERT INTO log VALUES (5, 15, 1, 'other') -- fails
INSERT INTO log VALUES (5, 15, 1, 'other') ON CONFLICT (id, day) DO UPDATE SET n = log.n + 100 RETURNING *
INSERT INTO log VALUES (98, 16, 1, 'n6') ON CONFLICT (note, day) DO UPDATE SET kind = 3 RETURNING *
UPDATE log SET day = 19 - day, id = id + 1000 WHERE id IN (4, 12, 21) RETURNING *
DELETE FROM log WHERE note IS NULL AND id < 30 RETURNING id, day
DELETE FROM kinds WHERE id = 3 -- fails
-- The table changes afterwards.
ALTER TABLE log ADD a text DEFAULT 'a', ADD b numeric
UPDATE log SET b = id / 2.0 WHERE id % 2 = 1
ALTER TABLE log ALTER n TYPE bigint
SELECT id, day, n + 4000000000, a, b FROM log
ALTER TABLE log ALTER kind TYPE smallint, ADD c serial
ALTER TABLE log DROP c
CREATE INDEX log_b ON log (b)
SELECT id, day, kind FROM log WHERE b BETWEEN 2 AND 8
SELECT id, day, n FROM log WHERE kind = 2
-- Both leave, and new columns show no values of dropped ones.
ALTER TABLE log DETACH PARTITION log_2
BEGIN
INSERT INTO log VALUES (77, 7, 1, 'own')
ALTER TABLE log DETACH PARTITION log_1
SELECT count(*) FROM log
SAVEPOINT s
DELETE FROM log_1
ROLLBACK TO s
COMMIT
ALTER TABLE log_1 ADD d int
ALTER TABLE log_2 ADD d int
SELECT * FROM log_1
SELECT * FROM log_2
SELECT id, n FROM log_2 WHERE kind = 2
SELECT id FROM log_2 WHERE b = 2.5
SELECT id FROM log_1 WHERE tags @> '{t2}'
INSERT INTO log_1 (id, day, note) VALUES (500, 5, 'n5') -- fails
DELETE FROM log_1 WHERE note IS NULL RETURNING id
SELECT count(*) FROM log_1 WHERE note IS NULL
SELECT indexname FROM pg_indexes WHERE tablename IN ('log_1', 'log_2') AND schemaname = current_schema
-- They come back, also several times in one transaction, and outlive their table.
ALTER TABLE log_1 DROP d
ALTER TABLE log_2 DROP d
BEGIN
UPDATE log_2 SET note = note || '!' WHERE id = 1
ALTER TABLE log ATTACH PARTITION log_2 FOR VALUES FROM (10) TO (20)
UPDATE log SET note = note || '?' WHERE id = 1
ALTER TABLE log DETACH PARTITION log_2
UPDATE log_2 SET note = note || '.' WHERE id = 1
ALTER TABLE log ATTACH PARTITION log_2 DEFAULT
COMMIT
ALTER TABLE log ATTACH PARTITION log_1 FOR VALUES FROM (0) TO (11) -- fails
ALTER TABLE log ATTACH PARTITION log_1 FOR VALUES FROM (0) TO (10)
SELECT tableoid::regclass::text, * FROM log WHERE note > ''
ALTER TABLE log DETACH PARTITION log_1
TRUNCATE log
INSERT INTO log VALUES (1, 1, 1, 'again')
SELECT * FROM log
DROP TABLE log
SELECT count(*), sum(n) FROM log_1
-- Without a primary key, and with one that came later; an index that is missing finds duplicates.
CREATE TABLE heap (region text, v int) PARTITION BY LIST (region)
CREATE TABLE heap_a PARTITION OF heap FOR VALUES IN ('a')
INSERT INTO heap VALUES ('a', 1), ('a', 2)
ALTER TABLE heap ADD PRIMARY KEY (v, region)
CREATE TABLE heap_b (v int NOT NULL, region text NOT NULL CHECK (region IN ('b')))
INSERT INTO heap_b VALUES (1, 'b'), (1, 'b'), (2, 'b')
ALTER TABLE heap ATTACH PARTITION heap_b FOR VALUES IN ('c') -- fails
DELETE FROM heap_b WHERE v = 1
ALTER TABLE heap ATTACH PARTITION heap_b FOR VALUES IN ('c') -- fails
ALTER TABLE heap ATTACH PARTITION heap_b FOR VALUES IN ('b', 'c')
INSERT INTO heap VALUES ('b', 2) -- fails
ALTER TABLE heap DETACH PARTITION heap_a
INSERT INTO heap_a VALUES ('z', 1), ('a', 1) -- fails
INSERT INTO heap_a VALUES ('a', 1) ON CONFLICT (v, region) DO UPDATE SET v = 5 RETURNING *
SELECT conname, contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'heap_a'::regclass
CREATE TABLE heap_user (v int, region text, FOREIGN KEY (v, region) REFERENCES heap_a)
INSERT INTO heap_user VALUES (1, 'a') -- fails
DROP TABLE heap_user
ALTER TABLE heap ATTACH PARTITION heap_a FOR VALUES IN ('a')
SELECT * FROM heap
-- A check that lets NULL pass proves no bound.
CREATE TABLE span (k bigint, v int) PARTITION BY RANGE (k)
CREATE TABLE span_1 (k bigint CHECK (k >= 0 AND k < 10), v int)
INSERT INTO span_1 VALUES (1, 1), (NULL, 2)
ALTER TABLE span ATTACH PARTITION span_1 FOR VALUES FROM (0) TO (10) -- fails
DELETE FROM span_1 WHERE k IS NULL
ALTER TABLE span_1 ALTER k SET NOT NULL
ALTER TABLE span ATTACH PARTITION span_1 FOR VALUES FROM (2) TO (10) -- fails
ALTER TABLE span ATTACH PARTITION span_1 FOR VALUES FROM (0) TO (10)
-- Another key than the table's: the rows are copied.
CREATE TABLE span_2 (k bigint PRIMARY KEY, v int)
INSERT INTO span_2 VALUES (11, 1)
ALTER TABLE span ATTACH PARTITION span_2 FOR VALUES FROM (10) TO (20)
SELECT * FROM span
-- Partitions of partitions, and a key whose type changes in between.
CREATE TABLE tree (a int, b int, c int, v text, PRIMARY KEY (a, b, c)) PARTITION BY LIST (a)
CREATE INDEX ON tree (v)
CREATE TABLE tree_1 (v text, c int, b int, a int, PRIMARY KEY (a, b, c)) PARTITION BY HASH (b)
CREATE TABLE tree_1_0 PARTITION OF tree_1 FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE tree_1_1 PARTITION OF tree_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1)
CREATE INDEX ON tree_1_1 (v)
INSERT INTO tree_1 SELECT 'v' || i % 3, i, i, 1 FROM generate_series(1, 12) i
ALTER TABLE tree ATTACH PARTITION tree_1 FOR VALUES IN (2) -- fails
ALTER TABLE tree ATTACH PARTITION tree_1 FOR VALUES IN (1)
SELECT tableoid::regclass::text, * FROM tree WHERE v = 'v1'
ALTER TABLE tree_1 DETACH PARTITION tree_1_0
UPDATE tree_1_0 SET a = 2 WHERE b = (SELECT min(b) FROM tree_1_0)
ALTER TABLE tree_1 ATTACH PARTITION tree_1_0 FOR VALUES WITH (MODULUS 2, REMAINDER 0) -- fails
UPDATE tree_1_0 SET a = 1
ALTER TABLE tree_1 ATTACH PARTITION tree_1_0 FOR VALUES WITH (MODULUS 2, REMAINDER 0)
ALTER TABLE tree DETACH PARTITION tree_1
SELECT tableoid::regclass::text, * FROM tree_1 WHERE v = 'v2'
ALTER TABLE tree ATTACH PARTITION tree_1 FOR VALUES IN (1)
ALTER TABLE tree ALTER c TYPE numeric
SELECT tableoid::regclass::text, * FROM tree WHERE v = 'v0'
ALTER TABLE tree DETACH PARTITION tree_1
SELECT * FROM tree_1
-- Rows that a transaction has written stay when it then loads the table.
BEGIN
CREATE TABLE bulk (k int PRIMARY KEY, v int) PARTITION BY RANGE (k)
CREATE INDEX ON bulk (v)
CREATE TABLE bulk_2 PARTITION OF bulk FOR VALUES FROM (1000) TO (100000)
CREATE TABLE bulk_1 (v int, k int PRIMARY KEY)
INSERT INTO bulk_1 VALUES (-1, 0)
ALTER TABLE bulk ATTACH PARTITION bulk_1 FOR VALUES FROM (0) TO (1000)
INSERT INTO bulk SELECT i, i FROM generate_series(1, 3000) i
COMMIT
SELECT count(*), sum(v) FROM bulk
SELECT k FROM bulk WHERE v IN (-1, 5, 2000)
