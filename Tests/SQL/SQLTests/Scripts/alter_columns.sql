# What ALTER TABLE does to columns.
CREATE TABLE t (id int PRIMARY KEY, a varchar(5) NOT NULL, b int CHECK (b > 0))
----
CREATE TABLE

INSERT INTO t VALUES (1, 'one', 1), (2, 'two', NULL)
----
INSERT 0 2

CREATE INDEX t_a ON t (a)
----
CREATE INDEX

ALTER TABLE t ADD COLUMN c text DEFAULT 'd' NOT NULL
----
ALTER TABLE

SELECT * FROM t ORDER BY id
----
id:integer|a:character varying(5)|b:integer|c:text
1|one|1|d
2|two|∅|d
SELECT 2

INSERT INTO t (id, a) VALUES (3, 'three')
----
INSERT 0 1

ALTER TABLE t ALTER COLUMN c DROP DEFAULT
----
ALTER TABLE

INSERT INTO t (id, a) VALUES (4, 'four')
----
ERROR: 23502: null value in column "c" of relation "t" violates not-null constraint
DETAIL: Failing row contains (4, four, null, null).

SELECT id, c FROM t ORDER BY id
----
id:integer|c:text
1|d
2|d
3|d
SELECT 3

ALTER TABLE t ADD COLUMN e int NOT NULL
----
ERROR: 23502: column "e" of relation "t" contains null values

ALTER TABLE t ALTER b SET NOT NULL
----
ERROR: 23502: column "b" of relation "t" contains null values

ALTER TABLE t ALTER a DROP NOT NULL, ALTER a SET DEFAULT 'x'
----
ALTER TABLE

INSERT INTO t (id, c) VALUES (5, 'c') RETURNING *
----
id:integer|a:character varying(5)|b:integer|c:text
5|x|∅|c
INSERT 0 1

ALTER TABLE t ALTER id DROP NOT NULL
----
ERROR: 42P16: column "id" is in a primary key

ALTER TABLE t ALTER a TYPE varchar(50)
----
ALTER TABLE

UPDATE t SET a = 'much longer than that' WHERE id = 1 RETURNING a
----
a:character varying(50)
much longer than that
UPDATE 1

ALTER TABLE t ALTER a TYPE text
----
ALTER TABLE

SELECT id FROM t WHERE a = 'two'
----
id:integer
2
SELECT 1

ALTER TABLE t ALTER c TYPE int
----
ERROR: 42804: column "c" cannot be cast automatically to type integer
HINT: You might need to specify "USING c::integer".

ALTER TABLE t ALTER c TYPE int USING length(c)
----
ALTER TABLE

SELECT * FROM t ORDER BY id
----
id:integer|a:text|b:integer|c:integer
1|much longer than that|1|1
2|two|∅|1
3|three|∅|1
5|x|∅|1
SELECT 4

ALTER TABLE t RENAME b TO bb
----
ALTER TABLE

INSERT INTO t VALUES (6, 'six', -1, 2)
----
ERROR: 23514: new row for relation "t" violates check constraint "t_b_check"
DETAIL: Failing row contains (6, six, -1, 2).

ALTER TABLE t RENAME COLUMN nothing TO x
----
ERROR: 42703: column "nothing" does not exist

ALTER TABLE t RENAME COLUMN bb TO a
----
ERROR: 42701: column "a" of relation "t" already exists

ALTER TABLE t DROP COLUMN a
----
ALTER TABLE

SELECT * FROM t ORDER BY id
----
id:integer|bb:integer|c:integer
1|1|1
2|∅|1
3|∅|1
5|∅|1
SELECT 4

DROP INDEX t_a
----
ERROR: 42704: index "t_a" does not exist

ALTER TABLE t DROP COLUMN a
----
ERROR: 42703: column "a" of relation "t" does not exist

ALTER TABLE t DROP COLUMN IF EXISTS a
----
NOTICE: 00000: column "a" of relation "t" does not exist, skipping
ALTER TABLE

INSERT INTO t VALUES (7, 8, 9) RETURNING *
----
id:integer|bb:integer|c:integer
7|8|9
INSERT 0 1

ALTER TABLE t ADD COLUMN a text
----
ALTER TABLE

SELECT * FROM t WHERE id = 7
----
id:integer|bb:integer|c:integer|a:text
7|8|9|∅
SELECT 1

ALTER TABLE t ADD COLUMN twice int GENERATED ALWAYS AS (c * 2) STORED
----
ALTER TABLE

SELECT id, c, twice FROM t ORDER BY id
----
id:integer|c:integer|twice:integer
1|1|2
2|1|2
3|1|2
5|1|2
7|9|18
SELECT 5

UPDATE t SET c = 10 WHERE id = 7 RETURNING twice
----
twice:integer
20
UPDATE 1

INSERT INTO t (id, twice, c) VALUES (8, 1, 1)
----
ERROR: 428C9: cannot insert a non-DEFAULT value into column "twice"
DETAIL: Column "twice" is a generated column.

INSERT INTO t (id, twice, c) VALUES (8, DEFAULT, 1) RETURNING twice
----
twice:integer
2
INSERT 0 1

UPDATE t SET twice = 1
----
ERROR: 428C9: column "twice" can only be updated to DEFAULT
DETAIL: Column "twice" is a generated column.

ALTER TABLE t ALTER COLUMN twice TYPE bigint USING c * 3
----
ERROR: 42611: cannot specify USING when altering type of generated column
DETAIL: Column "twice" is a generated column.

INSERT INTO t (id, c) VALUES (8, 20) ON CONFLICT (id) DO UPDATE SET c = excluded.c RETURNING twice
----
twice:integer
40
INSERT 0 1

ALTER TABLE t DROP COLUMN c
----
ERROR: 2BP01: cannot drop column c of table t because other objects depend on it
DETAIL: column twice of table t depends on column c of table t
HINT: Use DROP ... CASCADE to drop the dependent objects too.

ALTER TABLE t DROP COLUMN c CASCADE
----
NOTICE: 00000: drop cascades to column twice of table t
ALTER TABLE

SELECT * FROM t WHERE id = 8
----
id:integer|bb:integer|a:text
8|∅|∅
SELECT 1

ALTER TABLE t RENAME CONSTRAINT t_b_check TO positive
----
ALTER TABLE

INSERT INTO t VALUES (9, -1)
----
ERROR: 23514: new row for relation "t" violates check constraint "positive"
DETAIL: Failing row contains (9, -1, null).

COMMENT ON COLUMN t.a IS 'again'
----
COMMENT

COMMENT ON COLUMN t.nothing IS 'x'
----
ERROR: 42703: column "nothing" of relation "t" does not exist

COMMENT ON TABLE t IS 'all'
----
COMMENT

ALTER TABLE nothing ADD COLUMN a int
----
ERROR: 42P01: relation "nothing" does not exist
POSITION: 13

ALTER TABLE IF EXISTS nothing ADD COLUMN a int
----
NOTICE: 00000: relation "nothing" does not exist, skipping
ALTER TABLE

# NOT NULL holds for what USING yields, too.
CREATE TABLE filled (id int PRIMARY KEY, a int NOT NULL, at time)
----
CREATE TABLE

INSERT INTO filled VALUES (1, 1), (2, 2)
----
INSERT 0 2

ALTER TABLE filled ALTER COLUMN a TYPE text USING nullif(a, 2)
----
ERROR: 23502: column "a" of relation "filled" contains null values

SELECT * FROM filled
----
id:integer|a:integer|at:time without time zone
1|1|∅
2|2|∅
SELECT 2

# How a time is written depends on no setting.
CREATE INDEX ON filled ((at::text))
----
CREATE INDEX

