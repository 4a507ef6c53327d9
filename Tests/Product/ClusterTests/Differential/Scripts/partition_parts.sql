CREATE TABLE shops (id int PRIMARY KEY)
INSERT INTO shops VALUES (1), (2), (3)
CREATE TABLE sales (id int NOT NULL, zone text NOT NULL, day int NOT NULL, shop int, note text, CONSTRAINT known CHECK (id > 0)) PARTITION BY LIST (zone)
CREATE TABLE north PARTITION OF sales (CONSTRAINT early CHECK (day < 100), note NOT NULL, UNIQUE (note)) FOR VALUES IN ('n')
CREATE TABLE south PARTITION OF sales FOR VALUES IN ('s') PARTITION BY RANGE (day)
CREATE TABLE south_1 PARTITION OF south FOR VALUES FROM (0) TO (10)
CREATE TABLE rest PARTITION OF sales DEFAULT
CREATE VIEW indexes AS SELECT t.relname AS tablename, c.relname, c.relkind, c.relispartition, i.indisvalid, i.indisprimary, i.indkey::text, (SELECT p.relname FROM pg_inherits h JOIN pg_class p ON p.oid = h.inhparent WHERE h.inhrelid = c.oid) AS parent, replace(pg_get_indexdef(c.oid), current_schema() || '.', '') AS definition, obj_description(c.oid, 'pg_class') FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_class t ON t.oid = i.indrelid WHERE c.relnamespace = current_schema()::regnamespace
CREATE VIEW constraints AS SELECT t.relname, conname, contype, conislocal, coninhcount, conparentid <> 0 AS has_parent, convalidated, conkey::text, pg_get_constraintdef(c.oid), obj_description(c.oid, 'pg_constraint') FROM pg_constraint c JOIN pg_class t ON t.oid = conrelid WHERE connamespace = current_schema()::regnamespace AND (contype <> 'f' OR confrelid = 'shops'::regclass)
-- Constraints of one partition hold for its rows alone.
INSERT INTO sales VALUES (1, 'n', 1, 1, 'a'), (2, 's', 2, 9, 'a'), (3, 'x', 300, 9, NULL), (4, 'x', 4, 2, 'a')
INSERT INTO sales VALUES (5, 'n', 100, 1, 'b') -- fails
INSERT INTO sales VALUES (5, 'n', 5, 1, NULL) -- fails
INSERT INTO sales VALUES (5, 'n', 5, 1, 'a') -- fails
UPDATE sales SET zone = 'n' WHERE id = 3 -- fails
UPDATE sales SET zone = 'n' WHERE id = 4 -- fails
UPDATE north SET note = NULL -- fails
INSERT INTO north VALUES (5, 'n', 5, 1, 'a') ON CONFLICT (note) DO UPDATE SET shop = 2 RETURNING *
INSERT INTO north VALUES (5, 'n', 5, 1, 'a') ON CONFLICT ON CONSTRAINT north_note_key DO NOTHING
INSERT INTO sales VALUES (5, 'n', 5, 1, 'a') ON CONFLICT (note) DO NOTHING -- fails
INSERT INTO sales VALUES (5, 'n', 5, 1, 'a'), (6, 's', 6, 1, 'a') ON CONFLICT DO NOTHING
ALTER TABLE south ADD CONSTRAINT early CHECK (day < 5) -- fails
ALTER TABLE south ADD CONSTRAINT early CHECK (day < 15)
ALTER TABLE south ADD UNIQUE (id) -- fails
ALTER TABLE south ADD UNIQUE (id, day)
CREATE TABLE south_2 PARTITION OF south FOR VALUES FROM (10) TO (20)
INSERT INTO sales VALUES (7, 's', 16, 1, 'c') -- fails
INSERT INTO sales VALUES (7, 's', 11, 1, 'c'), (7, 's', 11, 1, 'd') -- fails
INSERT INTO sales VALUES (7, 's', 11, 1, 'c')
ALTER TABLE south_2 DROP CONSTRAINT early -- fails
ALTER TABLE sales DROP CONSTRAINT early -- fails
ALTER TABLE rest ALTER note SET NOT NULL -- fails
ALTER TABLE rest ALTER day DROP NOT NULL -- fails
ALTER TABLE rest ADD PRIMARY KEY (shop)
ALTER TABLE rest ADD PRIMARY KEY (id) -- fails
ALTER TABLE rest ALTER shop DROP NOT NULL -- fails
SELECT attrelid::regclass, attname, attnum, attnotnull, attislocal FROM pg_attribute WHERE attrelid IN ('north'::regclass, 'rest'::regclass, 'sales'::regclass) AND attnum > 0
TABLE indexes
TABLE constraints
ALTER TABLE rest DROP CONSTRAINT rest_pkey
ALTER TABLE rest ALTER shop DROP NOT NULL
-- Foreign keys.
ALTER TABLE south ADD FOREIGN KEY (shop) REFERENCES shops -- fails
ALTER TABLE north ADD FOREIGN KEY (shop) REFERENCES shops ON DELETE CASCADE
ALTER TABLE south_2 ADD CONSTRAINT to_shop FOREIGN KEY (shop) REFERENCES shops DEFERRABLE INITIALLY DEFERRED
INSERT INTO sales VALUES (8, 'n', 8, 9, 'e') -- fails
INSERT INTO sales VALUES (8, 's', 12, 9, 'e') -- fails
UPDATE sales SET day = 12 WHERE id = 2 -- fails
UPDATE sales SET zone = 'n', note = 'moved' WHERE id = 2 -- fails
DELETE FROM shops WHERE id = 1 -- fails
DELETE FROM shops WHERE id = 2
SELECT tableoid::regclass, * FROM sales
-- Indexes, also as a dump makes them.
CREATE INDEX ON north (shop)
CREATE INDEX by_shop ON rest (shop) WHERE day > 100
CREATE INDEX ON sales (lower(note), day)
INSERT INTO sales VALUES (9, 'n', 9, 3, 'f')
SELECT id FROM north WHERE shop = 3
SELECT id FROM sales WHERE shop = 9 AND day > 100
SELECT id FROM sales WHERE shop = 9
CREATE INDEX sales_shop ON sales (shop)
TABLE indexes
DROP INDEX north_shop_idx -- fails
DROP INDEX sales_shop, by_shop
CREATE INDEX north_day ON north (day)
CREATE INDEX sales_day ON ONLY sales (day)
CREATE INDEX rest_day_too ON rest (day)
CREATE INDEX rest_day ON rest (day)
CREATE INDEX south_1_day ON south_1 (day)
CREATE INDEX south_day ON ONLY south (day)
CREATE INDEX south_2_day ON south_2 (day)
TABLE indexes
ALTER INDEX sales_day ATTACH PARTITION north_day
ALTER INDEX sales_day ATTACH PARTITION rest_day
ALTER INDEX sales_day ATTACH PARTITION rest_day_too -- fails
ALTER INDEX sales_day ATTACH PARTITION south_1_day -- fails
ALTER INDEX south_day ATTACH PARTITION south_1_day
ALTER INDEX sales_day ATTACH PARTITION south_day
ALTER INDEX south_day ATTACH PARTITION south_2_day
COMMENT ON INDEX north_day IS 'by day'
COMMENT ON CONSTRAINT early ON south IS 'in time'
ALTER INDEX rest_day RENAME TO rest_by_day
TABLE indexes
SELECT id FROM sales WHERE day = 9
SELECT * FROM pg_partition_tree('sales')
SELECT * FROM pg_partition_tree('sales_day')
SELECT pg_partition_root('south_2'), pg_partition_root('shops'), array(SELECT pg_partition_ancestors('south_2'))
ALTER TABLE sales ALTER shop TYPE bigint USING shop + 0, ALTER note TYPE varchar(20)
ALTER TABLE south_1 RENAME TO south_first
INSERT INTO sales VALUES (10, 'n', 10, 9, 'g') -- fails
INSERT INTO sales VALUES (10, 'n', 10, 3, 'f') -- fails
INSERT INTO sales VALUES (10, 'x', 10, 9, NULL)
-- A table keeps what it has when it is attached or detached.
CREATE TABLE west (note varchar(20), shop bigint REFERENCES shops, day int NOT NULL CHECK (day <> 13), zone text NOT NULL, id serial PRIMARY KEY, CONSTRAINT known CHECK (id > 0))
CREATE INDEX west_day ON west (day)
COMMENT ON COLUMN west.day IS 'of the month'
INSERT INTO west VALUES ('w', 1, 1, 'w')
CREATE VIEW western AS SELECT * FROM west
ALTER TABLE sales ATTACH PARTITION west FOR VALUES IN ('w')
INSERT INTO west VALUES ('v', 3, 2, 'w') RETURNING *
INSERT INTO west VALUES ('v', 3, 13, 'w') -- fails
INSERT INTO sales VALUES (1, 'w', 3, 1, 'u') -- fails
UPDATE west SET day = day + 1 RETURNING *
DELETE FROM west WHERE id = 2 RETURNING *
TABLE west
TABLE western
SELECT col_description('west'::regclass, 3), pg_get_serial_sequence('west', 'id') IS NOT NULL
TABLE indexes
TABLE constraints
ALTER TABLE sales DETACH PARTITION west
ALTER TABLE sales DETACH PARTITION south
ALTER TABLE sales DETACH PARTITION north
INSERT INTO west VALUES ('t', 3, 2, 'e') RETURNING *
TABLE western
SELECT tableoid::regclass, * FROM south
TABLE sales
TABLE indexes
TABLE constraints
ALTER TABLE sales ATTACH PARTITION south FOR VALUES IN ('s')
ALTER TABLE sales ATTACH PARTITION north FOR VALUES IN ('n')
SELECT tableoid::regclass, * FROM sales
TABLE indexes
TABLE constraints
DROP TABLE south, north
TABLE indexes
TABLE constraints
DELETE FROM shops WHERE id = 3 -- fails
-- A table that others refer to.
CREATE TABLE days (day date PRIMARY KEY) PARTITION BY HASH (day)
CREATE TABLE days_0 PARTITION OF days FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE days_1 PARTITION OF days FOR VALUES WITH (MODULUS 2, REMAINDER 1)
INSERT INTO days SELECT date '1999-12-25' + n FROM generate_series(1, 12) n
SELECT tableoid::regclass, * FROM days
CREATE TABLE visits (day date REFERENCES days)
INSERT INTO visits SELECT min(day) FROM days_0
ALTER TABLE days DETACH PARTITION days_0 -- fails
ALTER TABLE days DETACH PARTITION days_1
INSERT INTO visits SELECT min(day) FROM days_1 -- fails
CREATE TABLE moments (at timestamptz, ok bool, raw bytea) PARTITION BY HASH (at, ok, raw)
CREATE TABLE moments_0 PARTITION OF moments FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE moments_1 PARTITION OF moments FOR VALUES WITH (MODULUS 2, REMAINDER 1)
INSERT INTO moments SELECT to_timestamp(n * 1e8), n % 3 = 0, n::text::bytea FROM generate_series(1, 14) n
SELECT tableoid::regclass, * FROM moments
