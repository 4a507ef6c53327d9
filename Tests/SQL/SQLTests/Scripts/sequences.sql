# Sequences are objects of their own, also those of columns.
CREATE SEQUENCE s START 5 INCREMENT 3
----
CREATE SEQUENCE

SELECT nextval('s'), nextval('s')
----
nextval:bigint|nextval:bigint
5|8
SELECT 1

SELECT currval('s'), lastval()
----
currval:bigint|lastval:bigint
8|8
SELECT 1

SELECT setval('s', 100)
----
setval:bigint
100
SELECT 1

SELECT nextval('s')
----
nextval:bigint
103
SELECT 1

SELECT setval('s', 7, false)
----
setval:bigint
7
SELECT 1

SELECT nextval('s')
----
nextval:bigint
7
SELECT 1

ALTER SEQUENCE s RESTART WITH 50
----
ALTER SEQUENCE

SELECT nextval('s')
----
nextval:bigint
50
SELECT 1

ALTER SEQUENCE s INCREMENT -1 MINVALUE 40 MAXVALUE 60
----
ERROR: 22023: START value (5) cannot be less than MINVALUE (40)

SELECT nextval('s')
----
nextval:bigint
53
SELECT 1

CREATE SEQUENCE short MAXVALUE 2
----
CREATE SEQUENCE

SELECT nextval('short'), nextval('short')
----
nextval:bigint|nextval:bigint
1|2
SELECT 1

SELECT nextval('short')
----
ERROR: 2200H: nextval: reached maximum value of sequence "short" (2)

ALTER SEQUENCE short CYCLE
----
ALTER SEQUENCE

SELECT nextval('short')
----
nextval:bigint
1
SELECT 1

CREATE SEQUENCE s
----
ERROR: 42P07: relation "s" already exists

CREATE SEQUENCE IF NOT EXISTS s
----
NOTICE: 42P07: relation "s" already exists, skipping
CREATE SEQUENCE

CREATE SEQUENCE blocks CACHE 1
----
CREATE SEQUENCE

SELECT nextval('blocks')
----
nextval:bigint
1
SELECT 1

# A new increment counts from the last value.
ALTER SEQUENCE blocks INCREMENT 50
----
ALTER SEQUENCE

SELECT nextval('blocks')
----
nextval:bigint
51
SELECT 1

DROP SEQUENCE blocks
----
DROP SEQUENCE

CREATE SEQUENCE bad INCREMENT 0
----
ERROR: 22023: INCREMENT must not be zero

CREATE SEQUENCE bad MINVALUE 9 MAXVALUE 3
----
ERROR: 22023: MINVALUE (9) must be less than MAXVALUE (3)

CREATE TABLE t (id serial PRIMARY KEY, n int DEFAULT nextval('s'))
----
CREATE TABLE

INSERT INTO t DEFAULT VALUES RETURNING *
----
id:integer|n:integer
1|56
INSERT 0 1

INSERT INTO t (id) VALUES (DEFAULT), (DEFAULT) RETURNING *
----
id:integer|n:integer
2|59
3|62
INSERT 0 2

SELECT currval('t_id_seq')
----
currval:bigint
3
SELECT 1

DROP SEQUENCE t_id_seq
----
ERROR: 2BP01: cannot drop sequence t_id_seq because other objects depend on it
DETAIL: default value for column id of table t depends on sequence t_id_seq
HINT: Use DROP ... CASCADE to drop the dependent objects too.

DROP SEQUENCE s CASCADE
----
NOTICE: 00000: drop cascades to default value for column n of table t
DROP SEQUENCE

INSERT INTO t DEFAULT VALUES RETURNING *
----
id:integer|n:integer
4|∅
INSERT 0 1

TRUNCATE t RESTART IDENTITY
----
TRUNCATE TABLE

INSERT INTO t DEFAULT VALUES RETURNING *
----
id:integer|n:integer
1|∅
INSERT 0 1

CREATE TABLE i (id int GENERATED ALWAYS AS IDENTITY (START 10) PRIMARY KEY)
----
CREATE TABLE

INSERT INTO i DEFAULT VALUES RETURNING *
----
id:integer
10
INSERT 0 1

DROP SEQUENCE i_id_seq
----
ERROR: 2BP01: cannot drop sequence i_id_seq because column id of table i requires it
HINT: You can drop column id of table i instead.

DROP TABLE t, i
----
DROP TABLE

SELECT nextval('t_id_seq')
----
ERROR: 42P01: relation "t_id_seq" does not exist

SELECT setval('short', 9)
----
ERROR: 22003: setval: value 9 is out of bounds for sequence "short" (1..2)

SELECT nextval('nothing')
----
ERROR: 42P01: relation "nothing" does not exist

# The setting gives new sequences their CACHE, unless they name one.
SET apus.sequence_cache = 1
----
SET

CREATE TABLE ordered (a serial, b int GENERATED ALWAYS AS IDENTITY (CACHE 5))
----
CREATE TABLE

CREATE SEQUENCE ordered_own
----
CREATE SEQUENCE

SELECT sequencename, cache_size FROM pg_sequences WHERE sequencename LIKE 'ordered%' ORDER BY 1
----
sequencename:name|cache_size:bigint
ordered_a_seq|1
ordered_b_seq|5
ordered_own|1
SELECT 3

RESET apus.sequence_cache
----
RESET

