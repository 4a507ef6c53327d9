# Who has prepared a statement relies on its columns.
CREATE TABLE t (a int, b text);
----
CREATE TABLE

INSERT INTO t VALUES (1, 'x');
----
INSERT 0 1

PREPARE every AS SELECT * FROM t;
----
PREPARE

PREPARE one AS SELECT b FROM t;
----
PREPARE

EXECUTE every;
----
a:integer|b:text
1|x
SELECT 1

ALTER TABLE t RENAME a TO c;
----
ALTER TABLE

EXECUTE every;
----
ERROR: 0A000: cached plan must not change result type

EXECUTE one;
----
b:text
x
SELECT 1

ALTER TABLE t RENAME c TO a;
----
ALTER TABLE

EXECUTE every;
----
a:integer|b:text
1|x
SELECT 1

ALTER TABLE t ALTER a TYPE bigint;
----
ALTER TABLE

EXECUTE every;
----
ERROR: 0A000: cached plan must not change result type

ALTER TABLE t DROP a;
----
ALTER TABLE

EXECUTE one;
----
b:text
x
SELECT 1

EXECUTE every;
----
ERROR: 0A000: cached plan must not change result type

# A domain's new rule that is not valid for old values lets them be.
CREATE DOMAIN small AS int;
----
CREATE DOMAIN

CREATE TABLE d (id int PRIMARY KEY, v small, n int);
----
CREATE TABLE

INSERT INTO d VALUES (1, 100, 1), (2, 1, 1);
----
INSERT 0 2

ALTER DOMAIN small ADD CONSTRAINT is_small CHECK (VALUE < 10) NOT VALID;
----
ALTER DOMAIN

UPDATE d SET n = n + 1;
----
UPDATE 2

UPDATE d SET v = 100 WHERE id = 2;
----
ERROR: 23514: value for domain small violates check constraint "is_small"

INSERT INTO d VALUES (3, 11, 1);
----
ERROR: 23514: value for domain small violates check constraint "is_small"

SELECT * FROM d ORDER BY id;
----
id:integer|v:integer|n:integer
1|100|2
2|1|2
SELECT 2

