CREATE EXTENSION citext;
----
CREATE EXTENSION

CREATE TABLE a (id int, region text, email citext UNIQUE WITH (global), nick text, n int DEFAULT 0, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
----
CREATE TABLE

CREATE TABLE a_eu PARTITION OF a FOR VALUES IN ('eu');
----
CREATE TABLE

CREATE TABLE a_us PARTITION OF a FOR VALUES IN ('us') PARTITION BY HASH (id);
----
CREATE TABLE

CREATE TABLE a_us0 PARTITION OF a_us FOR VALUES WITH (MODULUS 2, REMAINDER 0);
----
CREATE TABLE

CREATE TABLE a_us1 PARTITION OF a_us FOR VALUES WITH (MODULUS 2, REMAINDER 1);
----
CREATE TABLE

# Up to the next comment, PostgreSQL answers the same for a table without partitions.
INSERT INTO a VALUES (1, 'eu', 'ann', 'A'), (2, 'us', 'bob', 'a'), (3, 'us', NULL, NULL), (4, 'eu', NULL, NULL);
----
INSERT 0 4

CREATE UNIQUE INDEX nicks ON a (lower(nick)) WITH (global) WHERE n >= 0;
----
ERROR: 23505: could not create unique index "nicks"
DETAIL: Key (lower(nick))=(a) is duplicated.

UPDATE a SET nick = 'B' WHERE id = 2;
----
UPDATE 1

CREATE UNIQUE INDEX nicks ON a (lower(nick)) WITH (global) WHERE n >= 0;
----
CREATE INDEX

ALTER TABLE a ADD UNIQUE NULLS NOT DISTINCT (nick) WITH (global);
----
ERROR: 23505: could not create unique index "a_nick_key"
DETAIL: Key (nick)=(null) is duplicated.

INSERT INTO a VALUES (5, 'us', 'ANN');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(ANN) already exists.

INSERT INTO a VALUES (5, 'eu', 'Ann');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(Ann) already exists.

INSERT INTO a VALUES (5, 'eu', 'bob', 'a');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(bob) already exists.

INSERT INTO a VALUES (5, 'eu', 'cho'), (6, 'us', 'Cho');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(Cho) already exists.

INSERT INTO a VALUES (5, 'eu', 'cho', 'b', -1);
----
INSERT 0 1

UPDATE a SET n = 0 WHERE id = 5;
----
ERROR: 23505: duplicate key value violates unique constraint "nicks"
DETAIL: Key (lower(nick))=(b) already exists.

UPDATE a SET email = 'same' WHERE id IN (3, 4);
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(same) already exists.

UPDATE a SET email = 'ann', n = 1 WHERE id IN (1, 2);
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(ann) already exists.

UPDATE a SET region = 'us' WHERE email = 'CHO' RETURNING id;
----
id:integer
5
UPDATE 1

INSERT INTO a VALUES (6, 'eu', 'bob', NULL), (7, 'eu', 'dan', NULL), (8, 'us', 'DAN', NULL), (9, 'us', 'eve', 'a') ON CONFLICT DO NOTHING RETURNING id;
----
id:integer
7
INSERT 0 1

INSERT INTO a VALUES (8, 'eu', 'BOB') ON CONFLICT (email) DO UPDATE SET n = a.n + 1 RETURNING *;
----
id:integer|region:text|email:"#15500"|nick:text|n:integer
2|us|bob|B|1
INSERT 0 1

INSERT INTO a VALUES (8, 'eu', 'bob'), (9, 'us', 'ann'), (10, 'us', 'eve') ON CONFLICT ON CONSTRAINT a_email_key DO UPDATE SET n = a.n + 1 RETURNING id, n;
----
id:integer|n:integer
2|2
1|1
10|0
INSERT 0 3

INSERT INTO a VALUES (11, 'eu', 'fay'), (12, 'us', 'fay') ON CONFLICT (email) DO UPDATE SET n = 9;
----
ERROR: 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.

INSERT INTO a VALUES (11, 'eu', 'fay', 'b') ON CONFLICT (email) DO NOTHING;
----
ERROR: 23505: duplicate key value violates unique constraint "nicks"
DETAIL: Key (lower(nick))=(b) already exists.

MERGE INTO a USING (VALUES ('eve'::citext)) s (email) ON a.email = s.email WHEN MATCHED THEN UPDATE SET region = 'eu';
----
MERGE 1

MERGE INTO a USING (VALUES (11)) s (id) ON a.id = s.id WHEN NOT MATCHED THEN INSERT VALUES (s.id, 'us', 'eve');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(eve) already exists.

WITH gone AS (DELETE FROM a WHERE email = 'dan' RETURNING email) INSERT INTO a SELECT 11, 'us', email FROM gone;
----
INSERT 0 1

ALTER TABLE a ALTER email TYPE text USING CASE WHEN id < 3 THEN 'x' END;
----
ERROR: 23505: could not create unique index "a_email_key"
DETAIL: Key (email)=(x) is duplicated.

SELECT * FROM a ORDER BY id;
----
id:integer|region:text|email:"#15500"|nick:text|n:integer
1|eu|ann|A|1
2|us|bob|B|2
3|us|∅|∅|0
4|eu|∅|∅|0
5|us|cho|b|-1
10|eu|eve|∅|0
11|us|dan|∅|0
SELECT 7

# Rows of different partitions exchange their values.
UPDATE a SET email = CASE id WHEN 1 THEN 'bob' ELSE 'ann' END WHERE id < 3;
----
UPDATE 2

COPY a_eu (id, region, email) FROM STDIN;
<12	eu	ann
----
COPY IN 3
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(ann) already exists.
CONTEXT: COPY a, line 1

INSERT INTO a_eu VALUES (12, 'eu', 'ann') ON CONFLICT (email) DO NOTHING;
----
INSERT 0 0

# Partitions that come and go.
ALTER TABLE a DETACH PARTITION a_eu;
----
ALTER TABLE

INSERT INTO a VALUES (12, 'us', 'eve');
----
INSERT 0 1

ALTER TABLE a ATTACH PARTITION a_eu FOR VALUES IN ('eu');
----
ERROR: 23505: could not create unique index "a_email_key"
DETAIL: Key (email)=(eve) is duplicated.

TRUNCATE a_us;
----
TRUNCATE TABLE

ALTER TABLE a ATTACH PARTITION a_eu FOR VALUES IN ('eu');
----
ALTER TABLE

INSERT INTO a VALUES (12, 'us', 'eve');
----
ERROR: 23505: duplicate key value violates unique constraint "a_email_key"
DETAIL: Key (email)=(eve) already exists.

DROP TABLE a_eu;
----
DROP TABLE

INSERT INTO a VALUES (12, 'us', 'eve');
----
INSERT 0 1

SELECT pg_get_constraintdef(oid), pg_get_indexdef(conindid) FROM pg_constraint WHERE conname = 'a_email_key';
----
pg_get_constraintdef:text|pg_get_indexdef:text
UNIQUE (email) WITH (global='true')|CREATE UNIQUE INDEX a_email_key ON ONLY public.a USING btree (email) WITH (global='true')
SELECT 1

# Refusals.
INSERT INTO a_us VALUES (13, 'us', 'eve') ON CONFLICT (email) DO UPDATE SET n = 1;
----
ERROR: 0A000: ON CONFLICT DO UPDATE on a partition by a global key is not supported
POSITION: 43
HINT: Insert into table "a".

ALTER TABLE a ADD UNIQUE (id) WITH (global) DEFERRABLE;
----
ERROR: 0A000: a deferrable global key is not supported

ALTER TABLE a ADD UNIQUE (id) WITH (global = off);
----
ERROR: 0A000: unique constraint on partitioned table must include all partitioning columns
DETAIL: UNIQUE constraint lacks column "region" which is part of the partition key.
HINT: UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.

ALTER TABLE a ADD UNIQUE (id) WITH (global = 7);
----
ERROR: 22023: invalid value for boolean option "global": 7

CREATE INDEX ON a (id) WITH (global);
----
ERROR: 22023: unrecognized parameter "global"

ALTER INDEX nicks RESET (global);
----
ERROR: 0A000: this form of ALTER TABLE (ResetRelOptions) is not supported

