-- Expressions in partition keys.
CREATE TABLE events (at timestamp NOT NULL, kind text, n numeric) PARTITION BY RANGE ((at::date))
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM ('2024-01-01') TO ('2024-02-01') PARTITION BY LIST (lower(kind))
CREATE TABLE events_1a PARTITION OF events_1 FOR VALUES IN ('a', NULL)
CREATE TABLE events_1z PARTITION OF events_1 DEFAULT
CREATE TABLE events_2 PARTITION OF events FOR VALUES FROM ('2024-02-01') TO (MAXVALUE) PARTITION BY RANGE ((EXTRACT(month FROM at)::int), (n::int + 1), kind)
CREATE TABLE events_2a PARTITION OF events_2 FOR VALUES FROM (2, MINVALUE, MINVALUE) TO (3, 5, 'm')
CREATE TABLE events_2b PARTITION OF events_2 DEFAULT
CREATE TABLE overlapping PARTITION OF events FOR VALUES FROM ('2024-01-31') TO ('2024-02-01') -- fails
CREATE INDEX ON events (kind)
INSERT INTO events VALUES ('2024-01-31 23:00', 'A', 1), ('2024-01-02', 'b', 2), ('2024-01-03', NULL, 3), ('2024-03-01', 'c', 4), ('2024-03-01', 'x', 4)
INSERT INTO events VALUES ('2023-01-01', 'a', 1) -- fails
INSERT INTO events_1a VALUES ('2024-01-05', 'b', 1) -- fails
SELECT tableoid::regclass::text, * FROM events
SELECT n FROM events WHERE at::date = '2024-01-31'
SELECT n FROM events WHERE at = '2024-01-31 23:00'
SELECT n FROM events WHERE at::date >= '2024-01-31' AND lower(kind) IN ('a', 'x')
SELECT n FROM events WHERE at::date < '2024-02-01' AND kind = 'A'
UPDATE events SET kind = 'a' WHERE n = 2
UPDATE events SET at = at + interval '1 hour' WHERE n = 1
SELECT tableoid::regclass::text, * FROM events
SELECT relname, CASE WHEN relname <> 'events_2' THEN pg_get_partkeydef(oid) END, pg_get_expr(relpartbound, oid) FROM pg_class WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p')
SELECT partattrs::text, pg_get_expr(partexprs, partrelid) FROM pg_partitioned_table WHERE partrelid IN ('events'::regclass, 'events_1'::regclass)
ALTER TABLE events RENAME kind TO sort
ALTER TABLE events RENAME at TO moment
SELECT pg_get_partkeydef('events'::regclass), pg_get_partkeydef('events_1'::regclass)
ALTER TABLE events DROP sort -- fails
ALTER TABLE events ALTER n TYPE int -- fails
ALTER TABLE events ADD PRIMARY KEY (moment, sort, n) -- fails
CREATE UNIQUE INDEX ON events_1 (sort) -- fails
CREATE UNIQUE INDEX ON events_1a (n)
ALTER TABLE events DETACH PARTITION events_2
SELECT pg_get_partkeydef('events_2'::regclass) LIKE 'RANGE (%moment))::integer), (((n)::integer + 1)), sort)'
INSERT INTO events_2 VALUES ('2024-02-10', 'q', 9)
ALTER TABLE events ATTACH PARTITION events_2 FOR VALUES FROM ('2024-02-01') TO (MAXVALUE)
SELECT tableoid::regclass::text, * FROM events
CREATE TABLE forms (n numeric) PARTITION BY LIST ((n::text))
CREATE TABLE forms_short PARTITION OF forms FOR VALUES IN ('1.0')
CREATE TABLE forms_rest PARTITION OF forms DEFAULT
INSERT INTO forms VALUES (1.0), (1.00)
SELECT n FROM forms WHERE n = 1.0
CREATE TABLE wrong (a int) PARTITION BY RANGE ((1)) -- fails
CREATE TABLE wrong (a int) PARTITION BY RANGE ((a + random())) -- fails
CREATE TABLE wrong (a timestamptz) PARTITION BY RANGE ((a::date)) -- fails
CREATE TABLE wrong (a int) PARTITION BY RANGE (sum(a)) -- fails
CREATE TABLE wrong (a int) PARTITION BY RANGE (((SELECT 1))) -- fails
CREATE TABLE wrong (a int) PARTITION BY RANGE ((b + 1)) -- fails
CREATE TABLE wrong (a int PRIMARY KEY) PARTITION BY RANGE ((a + 1)) -- fails
CREATE TABLE wrong (a int, b int GENERATED ALWAYS AS (a) STORED) PARTITION BY RANGE ((b + 1)) -- fails
-- Hash partitions take the rows that PostgreSQL's do.
CREATE TABLE by_numeric (k numeric) PARTITION BY HASH (k)
CREATE TABLE by_numeric_0 PARTITION OF by_numeric FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE by_numeric_1 PARTITION OF by_numeric FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE by_numeric_2 PARTITION OF by_numeric FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO by_numeric SELECT (n * 37.125 - 400)::numeric FROM generate_series(1, 20) n UNION ALL VALUES (0), (0.00), (0.00001), (10000), (1e20), ('NaN'::numeric), (NULL)
SELECT tableoid::regclass::text, k FROM by_numeric
SELECT k, (SELECT h.tableoid::regclass::text), (SELECT (SELECT tableoid = h.tableoid)), (SELECT count(*) FROM by_numeric WHERE tableoid = h.tableoid) FROM by_numeric h
CREATE TABLE by_double (k float8) PARTITION BY HASH (k)
CREATE TABLE by_double_0 PARTITION OF by_double FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE by_double_1 PARTITION OF by_double FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE by_double_2 PARTITION OF by_double FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO by_double SELECT n / 7::float8 FROM generate_series(-9, 9) n UNION ALL VALUES ('-0'::float8), ('NaN'), ('Infinity')
SELECT tableoid::regclass::text, k FROM by_double
CREATE TABLE by_real (k float4) PARTITION BY HASH (k)
CREATE TABLE by_real_0 PARTITION OF by_real FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE by_real_1 PARTITION OF by_real FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE by_real_2 PARTITION OF by_real FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO by_real SELECT n / 7::float4 FROM generate_series(-9, 9) n
SELECT tableoid::regclass::text, k FROM by_real
CREATE TABLE by_char (k char(6)) PARTITION BY HASH (k)
CREATE TABLE by_char_0 PARTITION OF by_char FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE by_char_1 PARTITION OF by_char FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE by_char_2 PARTITION OF by_char FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO by_char SELECT 'k' || n FROM generate_series(1, 20) n
SELECT tableoid::regclass::text, k FROM by_char
CREATE TABLE by_oid (k oid) PARTITION BY HASH (k)
CREATE TABLE by_oid_0 PARTITION OF by_oid FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE by_oid_1 PARTITION OF by_oid FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE by_oid_2 PARTITION OF by_oid FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO by_oid SELECT n * 200000000::bigint FROM generate_series(1, 20) n
SELECT tableoid::regclass::text, k FROM by_oid
SELECT k FROM by_numeric WHERE k = 10000.00
SELECT k FROM by_double WHERE k = 0
SELECT k FROM by_char WHERE k = 'k7 '
CREATE TABLE by_sum (a int, b int) PARTITION BY HASH ((a + b))
CREATE TABLE by_sum_0 PARTITION OF by_sum FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE by_sum_1 PARTITION OF by_sum FOR VALUES WITH (MODULUS 2, REMAINDER 1)
INSERT INTO by_sum SELECT n, 3 FROM generate_series(1, 9) n
SELECT tableoid::regclass::text, a FROM by_sum WHERE a + b IN (5, 6, 7, 8)
-- Foreign keys to single partitions.
CREATE TABLE users (zone int NOT NULL, id int NOT NULL, mail text) PARTITION BY LIST (zone)
CREATE TABLE users_1 PARTITION OF users (PRIMARY KEY (id)) FOR VALUES IN (1, 11)
CREATE TABLE users_2 (mail text, id int NOT NULL, zone int NOT NULL)
ALTER TABLE users ATTACH PARTITION users_2 FOR VALUES IN (2)
CREATE TABLE users_3 PARTITION OF users FOR VALUES IN (3)
CREATE UNIQUE INDEX users_mail ON users (mail, zone)
INSERT INTO users SELECT z, n, 'm' || n FROM generate_series(1, 3) z, generate_series(1, 100 + 5 * z) n
CREATE TABLE posts (id int, author int REFERENCES users_1 ON DELETE CASCADE ON UPDATE CASCADE)
CREATE TABLE mails (mail text, zone int)
INSERT INTO mails VALUES ('m1', 1)
ALTER TABLE mails ADD FOREIGN KEY (mail, zone) REFERENCES users_2 (mail, zone) -- fails
UPDATE mails SET zone = 2
ALTER TABLE mails ADD FOREIGN KEY (mail, zone) REFERENCES users_2 (mail, zone) DEFERRABLE
CREATE TABLE wrong (author int REFERENCES users_3 (id)) -- fails
CREATE TABLE wrong (author int REFERENCES users (id)) -- fails
SELECT conname, confrelid::regclass::text, confkey, conindid::regclass::text, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('posts'::regclass, 'mails'::regclass)
SELECT table_name, column_name FROM information_schema.constraint_column_usage WHERE constraint_schema = current_schema() AND constraint_name LIKE '%fkey'
INSERT INTO posts SELECT n, n FROM generate_series(1, 5) n
INSERT INTO posts VALUES (6, 108) -- fails
INSERT INTO mails VALUES ('m1', 3) -- fails
DELETE FROM users WHERE id = 1 AND zone <> 2
DELETE FROM users WHERE id = 1 -- fails
DELETE FROM users WHERE id = 2 AND zone > 1
UPDATE users SET id = 300 WHERE id = 3 AND zone = 3
UPDATE users SET id = 400 WHERE id = 4
UPDATE users SET zone = 11 WHERE id = 5 AND zone = 1
SELECT * FROM posts
UPDATE users SET zone = 3 WHERE id = 1 -- fails
TRUNCATE users_1 -- fails
TRUNCATE users_3
DROP TABLE users_1 -- fails
DROP TABLE users_3
DROP TABLE users -- fails
ALTER TABLE users_1 DROP CONSTRAINT users_1_pkey -- fails
TRUNCATE users_1 CASCADE
SELECT count(*) FROM mails
INSERT INTO posts VALUES (1, 7) -- fails
INSERT INTO users VALUES (1, 7, 'm7')
INSERT INTO posts VALUES (1, 7)
ALTER TABLE users ALTER id TYPE bigint
INSERT INTO posts VALUES (2, 8) -- fails
DROP TABLE users_1 CASCADE
INSERT INTO posts VALUES (2, 8)
DROP TABLE mails, users_2
SELECT count(*) FROM users
-- The primary key of a partition decides its other columns in a group.
CREATE TABLE sales (gone int, region int, id int, note text) PARTITION BY LIST (region)
ALTER TABLE sales DROP gone
CREATE TABLE sales_1 (note text, id int PRIMARY KEY, region int)
ALTER TABLE sales ATTACH PARTITION sales_1 FOR VALUES IN (1)
CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2)
CREATE TABLE sales_3 PARTITION OF sales (PRIMARY KEY (id)) FOR VALUES IN (3)
INSERT INTO sales VALUES (1, 1, 'a'), (1, 2, 'a'), (2, 1, 'b'), (3, 1, 'c')
SELECT s.*, count(*) FROM sales JOIN sales_1 s USING (id) GROUP BY s.id
SELECT id, note FROM sales_3 GROUP BY id
SELECT id, note FROM sales_1 GROUP BY note -- fails
SELECT id, note FROM sales_2 GROUP BY id -- fails
SELECT id, note FROM sales GROUP BY id -- fails
SELECT id, note FROM (TABLE sales_3) s GROUP BY id -- fails
