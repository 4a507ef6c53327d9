# UPDATE … FROM, DELETE … USING, subqueries for each row, and WITH around changes.
CREATE TABLE t (id int PRIMARY KEY, n int, s text)
----
CREATE TABLE

CREATE TABLE d (id int PRIMARY KEY, add int)
----
CREATE TABLE

INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c')
----
INSERT 0 3

INSERT INTO d VALUES (1, 10), (2, 20), (4, 40)
----
INSERT 0 3

UPDATE t SET n = n + d.add FROM d WHERE d.id = t.id RETURNING t.*, d.add
----
id:integer|n:integer|s:text|add:integer
1|11|a|10
2|22|b|20
UPDATE 2

SELECT * FROM t ORDER BY id
----
id:integer|n:integer|s:text
1|11|a
2|22|b
3|3|c
SELECT 3

UPDATE t AS x SET s = s || add FROM d WHERE d.id = x.id AND d.id = 1 RETURNING x.s
----
s:text
a10
UPDATE 1

UPDATE t SET n = (SELECT add FROM d WHERE d.id = t.id) WHERE EXISTS (SELECT 1 FROM d WHERE d.id = t.id)
----
UPDATE 2

SELECT * FROM t ORDER BY id
----
id:integer|n:integer|s:text
1|10|a10
2|20|b
3|3|c
SELECT 3

BEGIN; UPDATE t SET id = d.add FROM d WHERE d.id = t.id; SELECT * FROM t ORDER BY id; ROLLBACK
----
BEGIN
UPDATE 2
id:integer|n:integer|s:text
3|3|c
10|10|a10
20|20|b
SELECT 3
ROLLBACK

DELETE FROM t USING d WHERE d.id = t.id AND d.add > 10 RETURNING t.id, d.add
----
id:integer|add:integer
2|20
DELETE 1

DELETE FROM t WHERE NOT EXISTS (SELECT 1 FROM d WHERE d.id = t.id)
----
DELETE 1

SELECT * FROM t ORDER BY id
----
id:integer|n:integer|s:text
1|10|a10
SELECT 1

WITH gone AS (DELETE FROM d WHERE id > 1 RETURNING *) INSERT INTO t SELECT id, add, 'moved' FROM gone
----
INSERT 0 2

SELECT * FROM t ORDER BY id
----
id:integer|n:integer|s:text
1|10|a10
2|20|moved
4|40|moved
SELECT 3

WITH new AS (INSERT INTO d VALUES (9, 90) RETURNING id, add) SELECT * FROM new
----
id:integer|add:integer
9|90
SELECT 1

WITH x AS (SELECT 1 AS one) UPDATE t SET n = one FROM x WHERE t.id = one RETURNING n
----
n:integer
1
UPDATE 1

WITH up AS (UPDATE t SET n = 0 RETURNING id) DELETE FROM t USING up WHERE t.id = up.id
----
DELETE 0

SELECT t.id, d.add FROM t JOIN d ON d.id = t.id FOR UPDATE OF t
----
id:integer|add:integer
1|10
SELECT 1

SELECT t.id, d.add FROM t LEFT JOIN d ON d.id = t.id ORDER BY t.id FOR UPDATE
----
ERROR: 0A000: FOR UPDATE cannot be applied to the nullable side of an outer join

SELECT t.id, d.add FROM t LEFT JOIN d ON d.id = t.id ORDER BY t.id FOR UPDATE OF t
----
id:integer|add:integer
1|10
2|∅
4|∅
SELECT 3

