-- ONLY.
CREATE TABLE p (a int NOT NULL, b text DEFAULT 'b', c int, CONSTRAINT positive CHECK (c > 0)) PARTITION BY LIST (a)
ALTER TABLE ONLY p ADD d int
ALTER TABLE ONLY p DROP d
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)
INSERT INTO p VALUES (1, 'kept', 1)
TRUNCATE ONLY p -- fails
ALTER TABLE ONLY p DROP b -- fails
ALTER TABLE ONLY p ADD d int -- fails
ALTER TABLE ONLY p ALTER c TYPE bigint -- fails
ALTER TABLE ONLY p ALTER c SET NOT NULL -- fails
ALTER TABLE ONLY p ALTER a DROP NOT NULL -- fails
ALTER TABLE ONLY p ADD CHECK (c < 10) -- fails
ALTER TABLE ONLY p DROP CONSTRAINT positive -- fails
ALTER TABLE ONLY p RENAME b TO e -- fails
ALTER TABLE ONLY p RENAME CONSTRAINT positive TO other -- fails
ALTER TABLE ONLY p ADD PRIMARY KEY (a, c) -- fails
CREATE TABLE target (id int PRIMARY KEY)
ALTER TABLE ONLY p ADD FOREIGN KEY (c) REFERENCES target -- fails
ALTER TABLE p ADD FOREIGN KEY (c) REFERENCES target NOT VALID -- fails
ALTER TABLE ONLY p ALTER b SET DEFAULT 'only'
INSERT INTO p (a, c) VALUES (1, 2)
INSERT INTO p1 (a, c) VALUES (1, 3)
UPDATE p1 SET b = DEFAULT WHERE c = 1
SELECT * FROM p
SELECT table_name::text, column_default::text FROM information_schema.columns WHERE table_schema = current_schema AND column_name = 'b'
ALTER TABLE p1 ALTER c SET DEFAULT 4
ALTER TABLE p ALTER c TYPE numeric, ALTER b SET DEFAULT 'all'
INSERT INTO p1 (a) VALUES (1) RETURNING *
TRUNCATE ONLY p1
SELECT * FROM p
-- A partition has the columns of its table.
ALTER TABLE p1 ADD d int -- fails
ALTER TABLE p1 DROP b -- fails
ALTER TABLE p1 ALTER b TYPE varchar -- fails
ALTER TABLE p1 RENAME b TO e -- fails
ALTER TABLE p1 DROP CONSTRAINT positive -- fails
CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2) PARTITION BY RANGE (c)
ALTER TABLE p DROP c -- fails
ALTER TABLE p ALTER c TYPE int -- fails
TRUNCATE ONLY p2 -- fails
-- ATTACH asks for all that the table has, and keeps defaults and the comment.
CREATE TABLE nullable (a int, b text, c numeric, CONSTRAINT positive CHECK (c > 0))
ALTER TABLE p ATTACH PARTITION nullable FOR VALUES IN (3) -- fails
CREATE TABLE unchecked (LIKE p)
ALTER TABLE p ATTACH PARTITION unchecked FOR VALUES IN (3) -- fails
ALTER TABLE unchecked ADD CONSTRAINT positive CHECK (c > 1)
ALTER TABLE p ATTACH PARTITION unchecked FOR VALUES IN (3) -- fails
CREATE TEMP TABLE fleeting (LIKE p INCLUDING ALL)
ALTER TABLE p ATTACH PARTITION fleeting DEFAULT -- fails
DROP TABLE fleeting
CREATE TEMP TABLE fleeting PARTITION OF p DEFAULT -- fails
ALTER TABLE p ATTACH PARTITION p DEFAULT -- fails
CREATE TABLE p3 (LIKE p INCLUDING CONSTRAINTS)
ALTER TABLE p3 ALTER c SET DEFAULT 3
COMMENT ON TABLE p3 IS 'third'
INSERT INTO p3 VALUES (3, 'x', 1)
ALTER TABLE p ATTACH PARTITION p3 FOR VALUES IN (3)
INSERT INTO p3 (a) VALUES (3)
INSERT INTO p (a) VALUES (3)
SELECT *, obj_description('p3'::regclass, 'pg_class') FROM p3
ALTER TABLE p DETACH PARTITION p3
INSERT INTO p3 (a) VALUES (4)
INSERT INTO p3 VALUES (4, '', -1) -- fails
SELECT *, obj_description('p3'::regclass, 'pg_class') FROM p3
SELECT * FROM p
-- In the order of pg_dump.
CREATE TABLE trips (id int NOT NULL, zone text NOT NULL, year int) PARTITION BY LIST (zone)
CREATE SEQUENCE trips_id_seq OWNED BY trips.id
CREATE TABLE trips_n (id int DEFAULT nextval('trips_id_seq') NOT NULL, zone text NOT NULL, year int) PARTITION BY RANGE (year)
CREATE TABLE trips_n1 (id int DEFAULT nextval('trips_id_seq') NOT NULL, zone text NOT NULL, year int)
ALTER TABLE ONLY trips ATTACH PARTITION trips_n FOR VALUES IN ('n')
ALTER TABLE ONLY trips_n ATTACH PARTITION trips_n1 FOR VALUES FROM (0) TO (10)
ALTER TABLE ONLY trips ALTER id SET DEFAULT nextval('trips_id_seq')
INSERT INTO trips_n1 (zone, year) VALUES ('n', 1)
INSERT INTO trips (zone, year) VALUES ('n', 2)
CREATE INDEX trips_year ON ONLY trips (year)
SELECT * FROM trips
ALTER TABLE trips_n DETACH PARTITION trips_n1
SELECT * FROM trips_n1
-- The rows of a partition go with it, also from indexes.
CREATE SCHEMA feature_partitions_archive
CREATE TABLE events (id int, y int, t int REFERENCES target, v int, PRIMARY KEY (id, y)) PARTITION BY LIST (y)
CREATE UNIQUE INDEX ON events (v, y)
CREATE TABLE feature_partitions_archive.old PARTITION OF events FOR VALUES IN (1)
CREATE TABLE events_rest PARTITION OF events DEFAULT
INSERT INTO target VALUES (1), (2)
INSERT INTO events VALUES (1, 1, 1, NULL), (2, 2, 2, 5)
DROP SCHEMA feature_partitions_archive CASCADE
SELECT id, y FROM events WHERE id = 1 OR tableoid = 'events_rest'::regclass
DELETE FROM target WHERE id = 1
ALTER TABLE events ALTER v SET NOT NULL
TRUNCATE events_rest
INSERT INTO events VALUES (3, 2, 2, 5)
SELECT * FROM events WHERE v = 5
CREATE TABLE notes (id int, y int, FOREIGN KEY (id, y) REFERENCES events)
INSERT INTO notes VALUES (3, 2)
TRUNCATE events_rest -- fails
TRUNCATE events_rest CASCADE
SELECT (SELECT count(*) FROM notes), (SELECT count(*) FROM events)
DROP TABLE events_rest -- fails
DROP TABLE events_rest, notes
-- Keys and bounds.
CREATE TABLE bad (a int) PARTITION BY HASH (a no_such_ops) -- fails
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED) PARTITION BY RANGE (b) -- fails
CREATE TABLE bad (a int, b int) PARTITION BY LIST (a, b) -- fails
CREATE TABLE bad (a int, CHECK (a > 0) NO INHERIT) PARTITION BY LIST (a) -- fails
CREATE TABLE ranged (a int, b int) PARTITION BY RANGE (a, b)
CREATE TABLE bad PARTITION OF ranged FOR VALUES FROM (MINVALUE, 1) TO (1, 1) -- fails
CREATE TABLE bad PARTITION OF ranged FOR VALUES FROM (NULL, 1) TO (1, 1) -- fails
CREATE TABLE hashed (a int) PARTITION BY HASH (a)
CREATE TABLE hashed_0 PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER 0)
CREATE TABLE bad PARTITION OF hashed FOR VALUES WITH (MODULUS 6, REMAINDER 1) -- fails
-- A hash puts each row where PostgreSQL puts it.
CREATE TABLE spread (a int2, b int8, c text, d uuid) PARTITION BY HASH (a, b, c, d)
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 1)
CREATE TABLE spread_3 PARTITION OF spread FOR VALUES WITH (MODULUS 4, REMAINDER 3)
INSERT INTO spread SELECT nullif(n % 7, 3), n * 987654321987, repeat('k', n + 20), md5(n::text)::uuid FROM generate_series(-20, 20) n
SELECT tableoid::regclass::text, b FROM spread
SELECT tableoid::regclass::text, * FROM spread_1
SELECT s::text FROM spread_1 s
-- A check that repeats the bound stays with the attached table until it is dropped.
CREATE TABLE dated (day date NOT NULL, n int) PARTITION BY RANGE (day)
CREATE TABLE january (day date NOT NULL, n int, CONSTRAINT in_january CHECK (day >= DATE '2024-01-01' AND day < DATE '2024-02-01'))
CREATE TABLE february (day date NOT NULL, n int, CONSTRAINT in_february CHECK (day IS NOT NULL AND day BETWEEN '2024-02-01' AND '2024-02-29'))
INSERT INTO january VALUES ('2024-01-31', 1)
ALTER TABLE dated ATTACH PARTITION january FOR VALUES FROM ('2024-01-01') TO ('2024-02-01')
ALTER TABLE dated ATTACH PARTITION february FOR VALUES FROM ('2024-02-01') TO ('2024-03-01')
SELECT conname, contype, conkey, pg_get_constraintdef(oid) IS NULL FROM pg_constraint WHERE conrelid IN ('january'::regclass, 'february'::regclass)
ALTER TABLE january DROP CONSTRAINT in_january
ALTER TABLE january DROP CONSTRAINT in_january -- fails
ALTER TABLE january DROP CONSTRAINT IF EXISTS in_january
ALTER TABLE dated RENAME day TO at
INSERT INTO dated VALUES ('2024-02-29', 2) RETURNING tableoid::regclass
UPDATE dated SET n = n + x FROM (VALUES (1)) s (x) RETURNING *, tableoid::regclass
ALTER TABLE dated DETACH PARTITION january
ALTER TABLE dated DETACH PARTITION february
INSERT INTO january VALUES ('2025-01-01', 3)
INSERT INTO february VALUES ('2025-01-01', 3) -- fails
CREATE TABLE zoned (zone varchar(5), at timestamptz) PARTITION BY LIST (zone)
CREATE TABLE zoned_n (zone varchar(5), at timestamptz, CHECK (zone IN ('n', 'ne')))
CREATE TABLE zoned_s PARTITION OF zoned FOR VALUES IN ('s') PARTITION BY RANGE (at)
CREATE TABLE zoned_s24 (zone varchar(5), at timestamptz, CHECK (zone = 's' AND '2024-01-01' <= at AND at < '2025-01-01'))
BEGIN
ALTER TABLE zoned ATTACH PARTITION zoned_n FOR VALUES IN ('n', 'ne')
ALTER TABLE zoned_n DROP CONSTRAINT zoned_n_zone_check
COMMIT
ALTER TABLE zoned_s ATTACH PARTITION zoned_s24 FOR VALUES FROM ('2024-01-01') TO ('2025-01-01')
INSERT INTO zoned VALUES ('ne', NULL), ('s', '2024-06-01') RETURNING tableoid::regclass
-- An upsert may set the partition key to the value that it has.
CREATE TABLE stocked (sku int, shop text, n int, PRIMARY KEY (sku, shop)) PARTITION BY LIST (shop)
CREATE TABLE stocked_n PARTITION OF stocked FOR VALUES IN ('n')
INSERT INTO stocked VALUES (1, 'n', 1)
INSERT INTO stocked VALUES (1, 'n', 2) ON CONFLICT (sku, shop) DO UPDATE SET shop = excluded.shop, n = excluded.n RETURNING *
INSERT INTO stocked_n VALUES (1, 'n', 3) ON CONFLICT (sku, shop) DO UPDATE SET shop = excluded.shop RETURNING *
-- A partition keeps its own check, so the parent cannot take that name.
CREATE TABLE named (k int PRIMARY KEY) PARTITION BY RANGE (k)
CREATE TABLE named_low (k int PRIMARY KEY, CONSTRAINT within CHECK (k >= 0 AND k < 10))
ALTER TABLE named ATTACH PARTITION named_low FOR VALUES FROM (0) TO (10)
ALTER TABLE named ADD CONSTRAINT within CHECK (k <> 5) -- fails
