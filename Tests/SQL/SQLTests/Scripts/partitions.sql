# Partitioned tables: one table, whose keys begin with the number of a partition (the page of Schema).
CREATE TABLESPACE eu WITH (survive = 'zone', regions = 'eu-west-1');
----
CREATE TABLESPACE

CREATE TABLE users (id int, region text, email text, PRIMARY KEY (id, region), UNIQUE (email, region)) PARTITION BY LIST (region);
----
CREATE TABLE

INSERT INTO users VALUES (1, 'eu', 'a@eu');
----
ERROR: 23514: no partition of relation "users" found for row
DETAIL: Partition key of the failing row contains (region) = (eu).

CREATE TABLE users_eu PARTITION OF users FOR VALUES IN ('eu', 'uk') TABLESPACE eu;
----
CREATE TABLE

CREATE TABLE users_us PARTITION OF users FOR VALUES IN ('us');
----
CREATE TABLE

CREATE TABLE users_x PARTITION OF users FOR VALUES IN ('asia', 'us');
----
ERROR: 42P17: partition "users_x" would overlap partition "users_us"

INSERT INTO users VALUES (1, 'eu', 'a@eu'), (2, 'uk', 'b@uk'), (3, 'us', 'c@us'), (4, 'us', 'd@us');
----
INSERT 0 4

INSERT INTO users VALUES (5, 'asia', 'e@asia');
----
ERROR: 23514: no partition of relation "users" found for row
DETAIL: Partition key of the failing row contains (region) = (asia).

INSERT INTO users VALUES (5, NULL, 'e@asia');
----
ERROR: 23514: no partition of relation "users" found for row
DETAIL: Partition key of the failing row contains (region) = (null).

INSERT INTO users VALUES (9, 'eu', 'a@eu');
----
ERROR: 23505: duplicate key value violates unique constraint "users_email_region_key"
DETAIL: Key (email, region)=(a@eu, eu) already exists.

INSERT INTO users VALUES (1, 'eu', 'z@eu');
----
ERROR: 23505: duplicate key value violates unique constraint "users_pkey"
DETAIL: Key (id, region)=(1, eu) already exists.

INSERT INTO users VALUES (1, 'eu', 'z@eu') ON CONFLICT (id, region) DO UPDATE SET email = excluded.email RETURNING *;
----
id:integer|region:text|email:text
1|eu|z@eu
INSERT 0 1

INSERT INTO users VALUES (7, 'eu', 'z@eu') ON CONFLICT (email, region) DO NOTHING;
----
INSERT 0 0

SELECT * FROM users ORDER BY id;
----
id:integer|region:text|email:text
1|eu|z@eu
2|uk|b@uk
3|us|c@us
4|us|d@us
SELECT 4

SELECT * FROM users_eu ORDER BY id;
----
id:integer|region:text|email:text
1|eu|z@eu
2|uk|b@uk
SELECT 2

SELECT id, tableoid::regclass FROM users ORDER BY id;
----
id:integer|tableoid:regclass
1|users_eu
2|users_eu
3|users_us
4|users_us
SELECT 4

SELECT count(*) FROM users WHERE tableoid = 'users_us'::regclass;
----
count:bigint
2
SELECT 1

# What a condition says of the region chooses the partitions.
EXPLAIN (COSTS OFF) SELECT * FROM users WHERE region = 'eu';
----
QUERY PLAN:text
Seq Scan on users_eu
  Storage Filter: (region = 'eu'::text)
  Tablets: 1 of 3
  Runs At: leader of tablet 1001
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users WHERE region = 'eu' AND id = 1;
----
QUERY PLAN:text
Index Scan using users_eu_pkey on users_eu
  Index Cond: ((id = 1) AND (region = 'eu'::text))
  Tablets: 1 of 3
  Runs At: leader of tablet 1001
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users WHERE id = 1;
----
QUERY PLAN:text
Index Scan using users_pkey on users
  Partitions: users_eu, users_us
  Index Cond: (id = 1)
  Tablets: 2 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users WHERE email = 'c@us';
----
QUERY PLAN:text
Index Only Scan using users_email_region_key on users
  Partitions: users_eu, users_us
  Index Cond: (email = 'c@us'::text)
  Tablets: 2 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users WHERE region = 'us' ORDER BY id LIMIT 1;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Index Scan using users_us_pkey on users_us
        Storage Filter: (region = 'us'::text)
        Tablets: 1 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users;
----
QUERY PLAN:text
Seq Scan on users
  Partitions: users_eu, users_us
  Tablets: 2 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM users_eu WHERE id = 1;
----
QUERY PLAN:text
Index Scan using users_eu_pkey on users_eu
  Index Cond: (id = 1)
  Tablets: 1 of 3
  Runs At: leader of tablet 1001
EXPLAIN

EXPLAIN (COSTS OFF) UPDATE users SET email = 'a@eu' WHERE region = 'eu' AND id = 1;
----
QUERY PLAN:text
Update on users
  ->  Index Scan using users_eu_pkey on users_eu
        Index Cond: ((id = 1) AND (region = 'eu'::text))
        Tablets: 1 of 3
EXPLAIN

PREPARE by_region(text) AS SELECT id FROM users WHERE region = $1 ORDER BY id;
----
PREPARE

EXECUTE by_region('us');
----
id:integer
3
4
SELECT 2

EXECUTE by_region('nowhere');
----
id:integer
SELECT 0

SELECT id FROM users WHERE region IN ('us', 'uk') ORDER BY id;
----
id:integer
2
3
4
SELECT 3

SELECT id FROM users WHERE email = 'c@us';
----
id:integer
3
SELECT 1

SELECT region, count(*) FROM users GROUP BY region ORDER BY region;
----
region:text|count:bigint
eu|1
uk|1
us|2
SELECT 3

# An update may take a row to another partition.
UPDATE users SET region = 'us' WHERE id = 2 RETURNING id, region, tableoid::regclass;
----
id:integer|region:text|tableoid:regclass
2|us|users_us
UPDATE 1

UPDATE users SET region = 'mars' WHERE id = 2;
----
ERROR: 23514: no partition of relation "users" found for row
DETAIL: Partition key of the failing row contains (region) = (mars).

SELECT * FROM users_us ORDER BY id;
----
id:integer|region:text|email:text
2|us|b@uk
3|us|c@us
4|us|d@us
SELECT 3

# A partition can be named like a table.
INSERT INTO users_eu VALUES (10, 'uk', 'j@uk');
----
INSERT 0 1

INSERT INTO users_eu VALUES (11, 'us', 'k@us');
----
ERROR: 23514: new row for relation "users_eu" violates partition constraint
DETAIL: Failing row contains (11, us, k@us).

UPDATE users_eu SET email = upper(email) WHERE users_eu.region = 'uk' RETURNING id, email;
----
id:integer|email:text
10|J@UK
UPDATE 1

DELETE FROM users_eu WHERE id = 4;
----
DELETE 0

DELETE FROM users_eu WHERE id = 10;
----
DELETE 1

DELETE FROM ONLY users_eu WHERE id = 77;
----
DELETE 0

BEGIN;
----
BEGIN
(in a block)

TRUNCATE users_eu;
----
TRUNCATE TABLE
(in a block)

ROLLBACK;
----
ROLLBACK

CREATE INDEX ON users_eu (email);
----
CREATE INDEX

CREATE INDEX users_email ON users (lower(email));
----
CREATE INDEX

SELECT id FROM users WHERE lower(email) = 'd@us';
----
id:integer
4
SELECT 1

# What clients see of it.
SELECT relname, relkind, relispartition, pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname LIKE 'users%' ORDER BY relname;
----
relname:name|relkind:"char"|relispartition:boolean|pg_get_expr:text
users|p|f|∅
users_email|I|f|∅
users_email_region_key|I|f|∅
users_eu|r|t|FOR VALUES IN ('eu', 'uk')
users_eu_email_idx|i|f|∅
users_eu_email_region_key|i|t|∅
users_eu_lower_idx|i|t|∅
users_eu_pkey|i|t|∅
users_pkey|I|f|∅
users_us|r|t|FOR VALUES IN ('us')
users_us_email_region_key|i|t|∅
users_us_lower_idx|i|t|∅
users_us_pkey|i|t|∅
SELECT 13

SELECT inhrelid::regclass, inhparent::regclass FROM pg_inherits ORDER BY 1;
----
inhrelid:regclass|inhparent:regclass
users_eu|users
users_us|users
users_eu_pkey|users_pkey
users_eu_email_region_key|users_email_region_key
users_eu_lower_idx|users_email
users_us_pkey|users_pkey
users_us_email_region_key|users_email_region_key
users_us_lower_idx|users_email
SELECT 8

SELECT partrelid::regclass, partstrat, partattrs, pg_get_partkeydef(partrelid) FROM pg_partitioned_table;
----
partrelid:regclass|partstrat:"char"|partattrs:int2vector|pg_get_partkeydef:text
users|l|2|LIST (region)
SELECT 1

SELECT indexdef FROM pg_indexes WHERE tablename = 'users' ORDER BY indexname;
----
indexdef:text
CREATE INDEX users_email ON ONLY public.users USING btree (lower(email))
CREATE UNIQUE INDEX users_email_region_key ON ONLY public.users USING btree (email, region)
CREATE UNIQUE INDEX users_pkey ON ONLY public.users USING btree (id, region)
SELECT 3

SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'users'::regclass ORDER BY conname;
----
conname:name|pg_get_constraintdef:text
users_email_region_key|UNIQUE (email, region)
users_pkey|PRIMARY KEY (id, region)
SELECT 2

SELECT attname, attnum FROM pg_attribute WHERE attrelid = 'users_eu'::regclass AND attnum > 0 ORDER BY attnum;
----
attname:name|attnum:smallint
id|1
region|2
email|3
SELECT 3

SELECT table_name, tablespace_name FROM (SELECT table_name, 1 AS n FROM sys.tablets WHERE table_name LIKE 'users_eu') t, sys.tablespaces WHERE tablespace_name = 'eu' LIMIT 1;
----
table_name:text|tablespace_name:text
users_eu|eu
SELECT 1

# The default partition takes what no other one does.
CREATE TABLE users_others PARTITION OF users DEFAULT;
----
CREATE TABLE

INSERT INTO users VALUES (5, 'asia', 'e@asia');
----
INSERT 0 1

CREATE TABLE users_asia PARTITION OF users FOR VALUES IN ('asia');
----
ERROR: 23514: updated partition constraint for default partition "users_others" would be violated by some row

CREATE TABLE users_mars PARTITION OF users FOR VALUES IN ('mars');
----
CREATE TABLE

CREATE TABLE users_others2 PARTITION OF users DEFAULT;
----
ERROR: 42P17: partition "users_others2" conflicts with existing default partition "users_others"

INSERT INTO users VALUES (6, 'mars', 'f@mars');
----
INSERT 0 1

SELECT id, tableoid::regclass FROM users ORDER BY id;
----
id:integer|tableoid:regclass
1|users_eu
2|users_us
3|users_us
4|users_us
5|users_others
6|users_mars
SELECT 6

DROP TABLE users_us;
----
DROP TABLE

SELECT id, region FROM users ORDER BY id;
----
id:integer|region:text
1|eu
5|asia
6|mars
SELECT 3

DROP TABLESPACE eu;
----
ERROR: 55000: tablespace "eu" is not empty

ALTER TABLE users_eu RENAME TO users_europe;
----
ALTER TABLE

SELECT id FROM users_europe ORDER BY id;
----
id:integer
1
SELECT 1

ALTER TABLE users ADD COLUMN name text DEFAULT 'nobody';
----
ALTER TABLE

SELECT * FROM users_europe;
----
id:integer|region:text|email:text|name:text
1|eu|z@eu|nobody
SELECT 1

ALTER TABLE users DROP COLUMN region;
----
ERROR: 42P16: cannot drop column "region" because it is part of the partition key of relation "users"

ALTER TABLE users ALTER region TYPE varchar(3);
----
ERROR: 42P16: cannot alter column "region" because it is part of the partition key of relation "users"

TRUNCATE users;
----
TRUNCATE TABLE

SELECT count(*) FROM users;
----
count:bigint
0
SELECT 1

# It would have no rows.
SELECT * FROM ONLY users;
----
id:integer|region:text|email:text|name:text
SELECT 0

DROP TABLE users;
----
DROP TABLE

SELECT count(*) FROM pg_class WHERE relname LIKE 'users%';
----
count:bigint
0
SELECT 1

# By ranges, of more than one column, too.
CREATE TABLE events (at date NOT NULL, n int, body text) PARTITION BY RANGE (at);
----
CREATE TABLE

CREATE TABLE events_24 PARTITION OF events FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');
----
CREATE TABLE

CREATE TABLE events_25 PARTITION OF events FOR VALUES FROM ('2025-01-01') TO (MAXVALUE);
----
CREATE TABLE

CREATE TABLE events_y PARTITION OF events FOR VALUES FROM ('2023-01-01') TO ('2024-01-02');
----
ERROR: 42P17: partition "events_y" would overlap partition "events_24"

CREATE TABLE events_z PARTITION OF events FOR VALUES FROM ('2023-01-01') TO ('2023-01-01');
----
ERROR: 42P17: empty range bound specified for partition "events_z"
DETAIL: Specified lower bound ('2023-01-01') is greater than or equal to upper bound ('2023-01-01').

CREATE TABLE events_l PARTITION OF events FOR VALUES IN ('2023-01-01');
----
ERROR: 42P16: invalid bound specification for a range partition

INSERT INTO events VALUES ('2024-01-01', 1, 'a'), ('2024-12-31', 2, 'b'), ('2025-01-01', 3, 'c'), ('2026-05-05', 4, 'd');
----
INSERT 0 4

INSERT INTO events VALUES ('2023-12-31', 0, 'x');
----
ERROR: 23514: no partition of relation "events" found for row
DETAIL: Partition key of the failing row contains (at) = (2023-12-31).

SELECT n, tableoid::regclass FROM events ORDER BY n;
----
n:integer|tableoid:regclass
1|events_24
2|events_24
3|events_25
4|events_25
SELECT 4

EXPLAIN (COSTS OFF) SELECT * FROM events WHERE at >= '2025-03-01';
----
QUERY PLAN:text
Seq Scan on events_25
  Storage Filter: (at >= '2025-03-01'::date)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM events WHERE at < '2024-06-01';
----
QUERY PLAN:text
Seq Scan on events_24
  Storage Filter: (at < '2024-06-01'::date)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM events WHERE at = '2024-06-01';
----
QUERY PLAN:text
Seq Scan on events_24
  Storage Filter: (at = '2024-06-01'::date)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

SELECT n FROM events WHERE at >= '2024-12-31' AND at < '2025-01-02' ORDER BY n;
----
n:integer
2
3
SELECT 2

SELECT relname, pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname LIKE 'events%' AND relkind <> 'v' ORDER BY relname;
----
relname:name|pg_get_expr:text
events|∅
events_24|FOR VALUES FROM ('2024-01-01') TO ('2025-01-01')
events_25|FOR VALUES FROM ('2025-01-01') TO (MAXVALUE)
SELECT 3

CREATE TABLE pairs (a int, b int, PRIMARY KEY (a, b)) PARTITION BY RANGE (a, b);
----
CREATE TABLE

CREATE TABLE pairs_1 PARTITION OF pairs FOR VALUES FROM (MINVALUE, MINVALUE) TO (5, 5);
----
CREATE TABLE

CREATE TABLE pairs_2 PARTITION OF pairs FOR VALUES FROM (5, 5) TO (9, MINVALUE);
----
CREATE TABLE

INSERT INTO pairs VALUES (1, 100), (5, 4), (5, 5), (8, 100);
----
INSERT 0 4

INSERT INTO pairs VALUES (9, 1);
----
ERROR: 23514: no partition of relation "pairs" found for row
DETAIL: Partition key of the failing row contains (a, b) = (9, 1).

SELECT a, b, tableoid::regclass FROM pairs ORDER BY a, b;
----
a:integer|b:integer|tableoid:regclass
1|100|pairs_1
5|4|pairs_1
5|5|pairs_2
8|100|pairs_2
SELECT 4

SELECT a, b FROM pairs WHERE a = 5 ORDER BY b;
----
a:integer|b:integer
5|4
5|5
SELECT 2

# By a hash.
CREATE TABLE hashed (id int PRIMARY KEY, v text) PARTITION BY HASH (id);
----
CREATE TABLE

CREATE TABLE hashed_0 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
----
CREATE TABLE

CREATE TABLE hashed_x PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER 2);
----
ERROR: 42P17: partition "hashed_x" would overlap partition "hashed_0"

CREATE TABLE hashed_1 PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER 1);
----
CREATE TABLE

CREATE TABLE hashed_3 PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER 3);
----
CREATE TABLE

INSERT INTO hashed SELECT n, 'v' || n FROM generate_series(1, 100) n;
----
INSERT 0 100

SELECT tableoid::regclass, count(*) FROM hashed GROUP BY 1 ORDER BY 1;
----
tableoid:regclass|count:bigint
hashed_0|52
hashed_1|31
hashed_3|17
SELECT 3

SELECT v FROM hashed WHERE id = 42;
----
v:text
v42
SELECT 1

# What is refused.
CREATE TABLE t (a int PRIMARY KEY, b int) PARTITION BY LIST (b);
----
ERROR: 0A000: unique constraint on partitioned table must include all partitioning columns
DETAIL: PRIMARY KEY constraint lacks column "b" which is part of the partition key.
HINT: UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.

CREATE TABLE t (a int, b int UNIQUE) PARTITION BY LIST (a);
----
ERROR: 0A000: unique constraint on partitioned table must include all partitioning columns
DETAIL: UNIQUE constraint lacks column "a" which is part of the partition key.
HINT: UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.

CREATE TABLE t (a interval) PARTITION BY HASH (a);
----
ERROR: 0A000: PARTITION BY HASH over a column of this type is not supported
POSITION: 29

CREATE TABLE t (a int) PARTITION BY LIST (b);
----
ERROR: 42703: column "b" named in partition key does not exist
POSITION: 24

CREATE TABLE t (a int, b int) PARTITION BY LIST (a, b);
----
ERROR: 42P17: cannot use "list" partition strategy with more than one column
POSITION: 31

CREATE TABLE t PARTITION OF nowhere FOR VALUES IN (1);
----
ERROR: 42P01: relation "nowhere" does not exist
POSITION: 29

CREATE TABLE plain (a int PRIMARY KEY);
----
CREATE TABLE

CREATE TABLE t PARTITION OF plain FOR VALUES IN (1);
----
ERROR: 42P17: "plain" is not partitioned
POSITION: 29

CREATE TABLE refers (a int REFERENCES plain, b int) PARTITION BY LIST (b);
----
CREATE TABLE

CREATE TABLE refers_1 PARTITION OF refers FOR VALUES IN (1, NULL);
----
CREATE TABLE

INSERT INTO refers VALUES (1, 1);
----
ERROR: 23503: insert or update on table "refers_1" violates foreign key constraint "refers_a_fkey"
DETAIL: Key (a)=(1) is not present in table "plain".

INSERT INTO plain VALUES (1);
----
INSERT 0 1

INSERT INTO refers VALUES (1, 1), (1, NULL);
----
INSERT 0 2

DELETE FROM plain;
----
ERROR: 23503: update or delete on table "plain" violates foreign key constraint "refers_a_fkey" on table "refers"
DETAIL: Key (a)=(1) is still referenced from table "refers".

SELECT * FROM refers WHERE b IS NULL;
----
a:integer|b:integer
1|∅
SELECT 1

# Others refer to rows of all partitions.
CREATE TABLE p (r text, id int, v int UNIQUE, PRIMARY KEY (r, id)) PARTITION BY LIST (r);
----
ERROR: 0A000: unique constraint on partitioned table must include all partitioning columns
DETAIL: UNIQUE constraint lacks column "r" which is part of the partition key.
HINT: UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.

CREATE TABLE p (r text, id int, v int, PRIMARY KEY (id, r), UNIQUE (r, v)) PARTITION BY LIST (r);
----
CREATE TABLE

CREATE TABLE p_a PARTITION OF p FOR VALUES IN ('a');
----
CREATE TABLE

CREATE TABLE p_b PARTITION OF p FOR VALUES IN ('b');
----
CREATE TABLE

CREATE TABLE c (k int PRIMARY KEY, r text, id bigint, FOREIGN KEY (r, id) REFERENCES p (r, id) ON DELETE CASCADE ON UPDATE CASCADE);
----
CREATE TABLE

CREATE TABLE d (r text, v int, FOREIGN KEY (r, v) REFERENCES p (r, v));
----
CREATE TABLE

INSERT INTO p VALUES ('a', 1, 1), ('b', 1, 1), ('b', 2, 2);
----
INSERT 0 3

INSERT INTO c VALUES (1, 'a', 1), (2, 'b', 1);
----
INSERT 0 2

INSERT INTO c VALUES (3, 'b', 9);
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_r_id_fkey"
DETAIL: Key (r, id)=(b, 9) is not present in table "p".

INSERT INTO c VALUES (3, 'z', 1);
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_r_id_fkey"
DETAIL: Key (r, id)=(z, 1) is not present in table "p".

UPDATE p SET r = 'b', id = 7, v = 7 WHERE r = 'a';
----
UPDATE 1

SELECT * FROM c ORDER BY k;
----
k:integer|r:text|id:bigint
1|b|7
2|b|1
SELECT 2

DELETE FROM p WHERE id = 7;
----
DELETE 1

SELECT * FROM c;
----
k:integer|r:text|id:bigint
2|b|1
SELECT 1

INSERT INTO d VALUES ('b', 2), ('b', NULL);
----
INSERT 0 2

INSERT INTO d VALUES ('b', 3);
----
ERROR: 23503: insert or update on table "d" violates foreign key constraint "d_r_v_fkey"
DETAIL: Key (r, v)=(b, 3) is not present in table "p".

DELETE FROM p WHERE id = 2;
----
ERROR: 23503: update or delete on table "p" violates foreign key constraint "d_r_v_fkey" on table "d"
DETAIL: Key (r, v)=(b, 2) is still referenced from table "d".

DROP TABLE d;
----
DROP TABLE

ALTER TABLE p DETACH PARTITION p_a;
----
ALTER TABLE

DROP TABLE p_b;
----
ERROR: 2BP01: cannot drop table p_b because other objects depend on it
DETAIL: constraint c_r_id_fkey on table c depends on table p_b
HINT: Use DROP ... CASCADE to drop the dependent objects too.

DROP TABLE p_b CASCADE;
----
NOTICE: 00000: drop cascades to constraint c_r_id_fkey on table c
DROP TABLE

INSERT INTO c VALUES (3, 'z', 1);
----
INSERT 0 1

DROP TABLE p, c;
----
DROP TABLE

# A partition can have partitions.
CREATE TABLE world (region text, id int, at int, v text, PRIMARY KEY (region, id, at)) PARTITION BY LIST (region);
----
CREATE TABLE

CREATE TABLE world_eu PARTITION OF world FOR VALUES IN ('eu') PARTITION BY RANGE (at);
----
CREATE TABLE

CREATE TABLE world_us PARTITION OF world FOR VALUES IN ('us');
----
CREATE TABLE

CREATE TABLE world_eu_1 PARTITION OF world_eu FOR VALUES FROM (0) TO (10);
----
CREATE TABLE

CREATE TABLE world_eu_2 PARTITION OF world_eu FOR VALUES FROM (10) TO (20);
----
CREATE TABLE

CREATE TABLE world_eu_3 PARTITION OF world_eu FOR VALUES FROM (15) TO (30);
----
ERROR: 42P17: partition "world_eu_3" would overlap partition "world_eu_2"

INSERT INTO world VALUES ('eu', 1, 1, 'a'), ('eu', 2, 11, 'b'), ('us', 3, 1, 'c');
----
INSERT 0 3

INSERT INTO world VALUES ('eu', 4, 99, 'd');
----
ERROR: 23514: no partition of relation "world" found for row
DETAIL: Partition key of the failing row contains (region, at) = (eu, 99).

SELECT tableoid::regclass::text AS part, * FROM world ORDER BY id;
----
part:text|region:text|id:integer|at:integer|v:text
world_eu_1|eu|1|1|a
world_eu_2|eu|2|11|b
world_us|us|3|1|c
SELECT 3

SELECT * FROM world_eu ORDER BY id;
----
region:text|id:integer|at:integer|v:text
eu|1|1|a
eu|2|11|b
SELECT 2

SELECT id FROM world WHERE region = 'eu' AND at > 5;
----
id:integer
2
SELECT 1

INSERT INTO world_eu VALUES ('us', 5, 5, 'e');
----
ERROR: 23514: new row for relation "world_eu" violates partition constraint
DETAIL: Failing row contains (us, 5, 5, e).

INSERT INTO world_eu VALUES ('eu', 5, 5, 'e');
----
INSERT 0 1

UPDATE world_eu SET v = v || '!';
----
UPDATE 3

UPDATE world SET at = 15 WHERE id = 1;
----
UPDATE 1

SELECT id, v FROM world_eu_2 ORDER BY id;
----
id:integer|v:text
1|a!
2|b!
SELECT 2

DELETE FROM world_eu WHERE id = 5;
----
DELETE 1

CREATE TABLE world_eu_x PARTITION OF world_eu DEFAULT PARTITION BY HASH (id);
----
CREATE TABLE

CREATE TABLE world_eu_x1 PARTITION OF world_eu_x FOR VALUES WITH (MODULUS 1, REMAINDER 0);
----
CREATE TABLE

INSERT INTO world VALUES ('eu', 4, 99, 'd');
----
INSERT 0 1

CREATE TABLE world_eu_4 PARTITION OF world_eu FOR VALUES FROM (90) TO (100);
----
ERROR: 23514: updated partition constraint for default partition "world_eu_x" would be violated by some row

SELECT relname, relkind, pg_get_expr(relpartbound, oid) AS bound, pg_get_partkeydef(oid) AS key FROM pg_class WHERE relname LIKE 'world%' AND relkind IN ('r', 'p') ORDER BY 1;
----
relname:name|relkind:"char"|bound:text|key:text
world|p|∅|LIST (region)
world_eu|p|FOR VALUES IN ('eu')|RANGE (at)
world_eu_1|r|FOR VALUES FROM (0) TO (10)|∅
world_eu_2|r|FOR VALUES FROM (10) TO (20)|∅
world_eu_x|p|DEFAULT|HASH (id)
world_eu_x1|r|FOR VALUES WITH (modulus 1, remainder 0)|∅
world_us|r|FOR VALUES IN ('us')|∅
SELECT 7

CREATE TABLE world_ap PARTITION OF world FOR VALUES IN ('ap') PARTITION BY LIST (v);
----
ERROR: 0A000: unique constraint on partitioned table must include all partitioning columns
DETAIL: PRIMARY KEY constraint lacks column "v" which is part of the partition key.
HINT: UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.

CREATE TABLE t PARTITION OF world_eu_1 FOR VALUES IN (1);
----
ERROR: 42P17: "world_eu_1" is not partitioned
POSITION: 29

DROP TABLE world_eu;
----
DROP TABLE

SELECT * FROM world;
----
region:text|id:integer|at:integer|v:text
us|3|1|c
SELECT 1

SELECT count(*) FROM pg_class WHERE relname LIKE 'world_eu%';
----
count:bigint
0
SELECT 1

# A table becomes a partition, and a partition a table.
CREATE TABLE logs (day int PRIMARY KEY, body text CHECK (body <> '')) PARTITION BY RANGE (day);
----
CREATE TABLE

CREATE TABLE logs_1 PARTITION OF logs FOR VALUES FROM (0) TO (10);
----
CREATE TABLE

CREATE TABLE logs_2 (day int NOT NULL, body text CONSTRAINT logs_body_check CHECK (body <> ''));
----
CREATE TABLE

INSERT INTO logs_2 VALUES (10, 'ten'), (11, 'eleven');
----
INSERT 0 2

INSERT INTO logs VALUES (1, 'one'), (2, 'two');
----
INSERT 0 2

ALTER TABLE logs ATTACH PARTITION logs_2 FOR VALUES FROM (11) TO (20);
----
ERROR: 23514: partition constraint of relation "logs_2" is violated by some row

ALTER TABLE logs ATTACH PARTITION logs_2 FOR VALUES FROM (5) TO (20);
----
ERROR: 42P17: partition "logs_2" would overlap partition "logs_1"

ALTER TABLE logs ATTACH PARTITION logs_2 FOR VALUES FROM (10) TO (20);
----
ALTER TABLE

SELECT day, body, tableoid::regclass FROM logs ORDER BY day;
----
day:integer|body:text|tableoid:regclass
1|one|logs_1
2|two|logs_1
10|ten|logs_2
11|eleven|logs_2
SELECT 4

ALTER TABLE logs ATTACH PARTITION logs_2 FOR VALUES FROM (10) TO (20);
----
ERROR: 42809: "logs_2" is already a partition

ALTER TABLE logs DETACH PARTITION logs_1;
----
ALTER TABLE

SELECT count(*) FROM logs;
----
count:bigint
2
SELECT 1

SELECT * FROM logs_1 ORDER BY day;
----
day:integer|body:text
1|one
2|two
SELECT 2

INSERT INTO logs_1 VALUES (2, 'again');
----
ERROR: 23505: duplicate key value violates unique constraint "logs_1_pkey"
DETAIL: Key (day)=(2) already exists.

INSERT INTO logs VALUES (1, 'one');
----
ERROR: 23514: no partition of relation "logs" found for row
DETAIL: Partition key of the failing row contains (day) = (1).

ALTER TABLE logs DETACH PARTITION logs_1;
----
ERROR: 42P01: relation "logs_1" is not a partition of relation "logs"

CREATE TABLE logs_3 (day int, title text);
----
CREATE TABLE

ALTER TABLE logs ATTACH PARTITION logs_3 FOR VALUES FROM (20) TO (30);
----
ERROR: 42804: table "logs_3" contains column "title" not found in parent "logs"
DETAIL: The new partition may contain only the columns present in parent.

# It would have no rows.
SELECT * FROM ONLY logs;
----
day:integer|body:text
SELECT 0

DELETE FROM ONLY logs_2 WHERE day = 77;
----
DELETE 0

