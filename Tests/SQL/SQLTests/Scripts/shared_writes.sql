CREATE TABLE t (id int PRIMARY KEY, n int);
----
CREATE TABLE

INSERT INTO t SELECT g, g * 10 FROM generate_series(1, 5) g;
----
INSERT 0 5

# Each part finds its rows as they were before the statement.
WITH a AS (UPDATE t SET n = n + 1 WHERE id = 1 RETURNING *), b AS (DELETE FROM t WHERE id = 2 RETURNING *) UPDATE t SET n = n + 100 WHERE id > 3 RETURNING *;
----
id:integer|n:integer
4|140
5|150
UPDATE 2

SELECT * FROM t ORDER BY id;
----
id:integer|n:integer
1|11
3|30
4|140
5|150
SELECT 4

WITH a AS (UPDATE t SET id = id, n = 7 WHERE id = 1) SELECT 1;
----
?column?:integer
1
SELECT 1

# A row is changed once: by the statement itself, unless it reads the part of WITH.
WITH a AS (UPDATE t SET n = 1 WHERE id <= 3) UPDATE t SET n = 2 WHERE id = 3 RETURNING *;
----
id:integer|n:integer
3|2
UPDATE 1

SELECT * FROM t ORDER BY id;
----
id:integer|n:integer
1|1
3|2
4|140
5|150
SELECT 4

WITH a AS (UPDATE t SET n = 3 WHERE id <= 3 RETURNING id, n) UPDATE t SET n = -a.n FROM a WHERE t.id = a.id OR t.id = a.id + 3 RETURNING t.id, t.n;
----
id:integer|n:integer
4|-3
UPDATE 1

SELECT * FROM t ORDER BY id;
----
id:integer|n:integer
1|3
3|3
4|-3
5|150
SELECT 4

WITH a AS (UPDATE t SET n = 1 WHERE id = 5), b AS (UPDATE t SET n = 2 WHERE id = 5) SELECT n FROM t WHERE id = 5;
----
n:integer
150
SELECT 1

SELECT n FROM t WHERE id = 5;
----
n:integer
2
SELECT 1

WITH a AS (DELETE FROM t WHERE id = 5 RETURNING *), b AS (UPDATE t SET n = a.n + 1 FROM a WHERE t.id = 4 RETURNING t.*) SELECT a.n, b.n FROM a, b;
----
n:integer|n:integer
2|3
SELECT 1

SELECT * FROM t ORDER BY id;
----
id:integer|n:integer
1|3
3|3
4|3
SELECT 3

