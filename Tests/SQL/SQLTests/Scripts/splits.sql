# A table that has grown gets more tablets, where its rows are.
CREATE TABLE grown (id int PRIMARY KEY, v text UNIQUE);
----
CREATE TABLE

INSERT INTO grown SELECT n, 'v' || n FROM generate_series(1, 1000) n;
----
INSERT 0 1000

SELECT tablets FROM sys.tables WHERE table_name = 'grown';
----
tablets:bigint
1
SELECT 1

ALTER TABLE grown SPLIT INTO 4 TABLETS;
----
ALTER TABLE

SELECT tablets FROM sys.tables WHERE table_name = 'grown';
----
tablets:bigint
4
SELECT 1

SELECT count(*), sum(id) FROM grown;
----
count:bigint|sum:bigint
1000|500500
SELECT 1

SELECT id FROM grown WHERE v = 'v77';
----
id:integer
77
SELECT 1

INSERT INTO grown VALUES (1001, 'v77');
----
ERROR: 23505: duplicate key value violates unique constraint "grown_v_key"
DETAIL: Key (v)=(v77) already exists.

alter table grown split at values ((10), (500));
----
ALTER TABLE

ALTER TABLE grown SPLIT AT VALUES ((500));
----
ALTER TABLE

SELECT tablets FROM sys.tables WHERE table_name = 'grown';
----
tablets:bigint
6
SELECT 1

SELECT lower_bound, upper_bound FROM sys.tablets WHERE table_name = 'grown' ORDER BY lower_bound NULLS FIRST;
----
lower_bound:text|upper_bound:text
∅|(10)
(10)|(251)
(251)|(500)
(500)|(501)
(501)|(751)
(751)|∅
SELECT 6

BEGIN;
----
BEGIN
(in a block)

ALTER TABLE grown SPLIT AT VALUES ((20));
----
ERROR: 25001: ALTER TABLE … SPLIT cannot run inside a transaction block
(in a failed block)

ROLLBACK;
----
ROLLBACK

ALTER TABLE grown SPLIT AT VALUES ((500), (10));
----
ERROR: 42P16: split points must be in key order and all different
POSITION: 44

ALTER TABLE grown SPLIT AT VALUES ((1, 2));
----
ERROR: 42P16: a split point has 1 to 1 values
POSITION: 37

ALTER TABLE grown SPLIT INTO 0 TABLETS;
----
ERROR: 42P16: SPLIT INTO is for hash-sharded tables
POSITION: 19
HINT: Give the split points with SPLIT AT VALUES.

ALTER TABLE grown SPLIT INTO many TABLETS;
----
ERROR: 42601: syntax error at or near "many"
POSITION: 30

ALTER TABLE grown SPLIT INTO 1 TABLETS;
----
ALTER TABLE

SELECT tablets FROM sys.tables WHERE table_name = 'grown';
----
tablets:bigint
1
SELECT 1

SELECT count(*), sum(id) FROM grown;
----
count:bigint|sum:bigint
1000|500500
SELECT 1

CREATE TABLE priced (price numeric PRIMARY KEY); INSERT INTO priced SELECT (g - 500) * 1.5 FROM generate_series(1, 1000) g;
----
CREATE TABLE
INSERT 0 1000

ALTER TABLE priced SPLIT INTO 3 TABLETS;
----
ALTER TABLE

SELECT lower_bound, upper_bound FROM sys.tablets WHERE table_name = 'priced' ORDER BY lower_bound;
----
lower_bound:text|upper_bound:text
('-1')|('250')
('250')|∅
∅|('-1')
SELECT 3

CREATE TABLE small (id int PRIMARY KEY);
----
CREATE TABLE

ALTER TABLE small SPLIT INTO 3 TABLETS;
----
ERROR: 55000: table "small" has too few rows for 3 tablets
HINT: Say where it is to be split: SPLIT AT VALUES.

ALTER TABLE small SET LOGGED;
----
ALTER TABLE

