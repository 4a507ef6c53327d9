# Queries inside of expressions, WITH and set operations. The answers are PostgreSQL 15's.
CREATE TABLE a (id int PRIMARY KEY, x int);
CREATE TABLE b (id int PRIMARY KEY, a_id int, y int);
INSERT INTO a VALUES (1, 10), (2, 20), (3, NULL), (4, 10);
INSERT INTO b VALUES (1, 1, 100), (2, 1, 200), (3, 2, NULL), (4, NULL, 5);
----
CREATE TABLE
CREATE TABLE
INSERT 0 4
INSERT 0 4

SELECT id FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.a_id = a.id) ORDER BY 1;
SELECT id FROM a WHERE id IN (SELECT a_id FROM b) ORDER BY 1;
----
id:integer
1
2
SELECT 2
id:integer
1
2
SELECT 2

# A NULL among them: nothing is surely not there.
SELECT id FROM a WHERE id NOT IN (SELECT a_id FROM b);
SELECT id FROM a WHERE id NOT IN (SELECT a_id FROM b WHERE a_id IS NOT NULL) ORDER BY 1;
----
id:integer
SELECT 0
id:integer
3
4
SELECT 2

SELECT id, (SELECT sum(y) FROM b WHERE b.a_id = a.id) FROM a ORDER BY id;
SELECT id FROM a WHERE x = (SELECT max(x) FROM a);
SELECT id FROM a WHERE x < ALL (SELECT y FROM b WHERE y IS NOT NULL AND y > 5) ORDER BY id;
----
id:integer|sum:bigint
1|300
2|∅
3|∅
4|∅
SELECT 4
id:integer
2
SELECT 1
id:integer
1
2
4
SELECT 3

SELECT (SELECT id FROM a);
----
ERROR: 21000: more than one row returned by a subquery used as an expression

SELECT (SELECT id, x FROM a);
----
ERROR: 42601: subquery must return only one column
POSITION: 8

SELECT x, count(*), (SELECT count(*) FROM b WHERE b.y > a.x) FROM a GROUP BY x ORDER BY x;
----
x:integer|count:bigint|count:bigint
10|2|2
20|1|2
∅|1|0
SELECT 3

WITH q AS (SELECT * FROM a WHERE x = 10) SELECT q.id, r.id FROM q JOIN q r USING (x) ORDER BY 1, 2;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 4) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n * 2 % 7 FROM r) SELECT * FROM r;
----
id:integer|id:integer
1|1
1|4
4|1
4|4
SELECT 4
n:integer
1
2
3
4
SELECT 4
n:integer
1
2
4
SELECT 3

SELECT id FROM a UNION SELECT id FROM b ORDER BY 1;
SELECT id FROM a INTERSECT SELECT a_id FROM b ORDER BY 1;
SELECT a_id FROM b EXCEPT ALL SELECT id FROM a WHERE id = 1 ORDER BY 1;
SELECT NULL UNION SELECT 1 ORDER BY 1;
----
id:integer
1
2
3
4
SELECT 4
id:integer
1
2
SELECT 2
a_id:integer
1
2
∅
SELECT 3
?column?:integer
1
∅
SELECT 2

SELECT 1 UNION SELECT 'x';
----
ERROR: 22P02: invalid input syntax for type integer: "x"
POSITION: 23

# Two literals are texts before the third query is looked at.
SELECT NULL UNION SELECT NULL UNION SELECT 1;
----
ERROR: 42804: UNION types text and integer cannot be matched

SELECT pg_typeof(v) FROM (SELECT 'y' v UNION ALL SELECT '' UNION ALL SELECT 'x'::char(3)) q LIMIT 1;
----
pg_typeof:regtype
text
SELECT 1

SELECT 1, 2 UNION SELECT 1;
----
ERROR: 42601: each UNION query must have the same number of columns

# An aggregate that reads columns of an outer query alone is one of that query.
SELECT (SELECT max(a.x) FROM b WHERE b.id = 1), count(*) FROM a;
SELECT (SELECT max(a.x)) FROM a;
SELECT x, (SELECT count(a.id) + b.id FROM b WHERE b.id = 4) FROM a GROUP BY x ORDER BY x;
SELECT x FROM a GROUP BY x HAVING EXISTS (SELECT 1 FROM b WHERE b.a_id = max(a.id) - 2) ORDER BY x;
SELECT (SELECT sum(a.x + b.id) FROM b) FROM a ORDER BY 1;
----
max:integer|count:bigint
20|4
SELECT 1
max:integer
20
SELECT 1
x:integer|?column?:bigint
10|6
20|5
∅|5
SELECT 3
x:integer
10
∅
SELECT 2
sum:bigint
50
50
90
∅
SELECT 4

SELECT id FROM a WHERE x IN (SELECT max(a.x) FROM b);
----
ERROR: 42803: aggregate functions are not allowed in WHERE
POSITION: 37

SELECT a.id FROM a, LATERAL (SELECT max(a.x) FROM b) c;
----
ERROR: 42803: aggregate functions are not allowed in FROM clause of their own query level
POSITION: 37

# Changes, with subqueries that do not read the changed row.
UPDATE a SET x = (SELECT max(y) FROM b) WHERE id IN (SELECT a_id FROM b) RETURNING *;
INSERT INTO b VALUES ((SELECT max(id) + 1 FROM b), 3, 1) RETURNING *;
DELETE FROM b WHERE a_id = (SELECT min(id) FROM a) RETURNING id;
----
id:integer|x:integer
1|200
2|200
UPDATE 2
id:integer|a_id:integer|y:integer
5|3|1
INSERT 0 1
id:integer
1
2
DELETE 2

UPDATE a SET x = (SELECT y FROM b WHERE b.a_id = a.id);
----
UPDATE 4

# What is compared with a subquery's rows may have subqueries of its own.
SELECT id FROM (VALUES (1), (2), (3)) v(id)
  WHERE CASE WHEN id < ANY (SELECT 2) THEN 5 ELSE 3 END
    >= ALL (SELECT w.k FROM (VALUES (1, 4), (2, 4), (3, 3)) w(i, k) WHERE w.i = v.id) ORDER BY id;
SELECT id FROM (VALUES (1), (2), (3)) v(id)
  WHERE CASE WHEN EXISTS (SELECT 1 FROM (VALUES (1)) e(i) WHERE e.i = v.id) THEN 5 ELSE 3 END >= ALL (SELECT 4);
----
id:integer
1
3
SELECT 2
id:integer
1
SELECT 1

# LATERAL reads queries around its own, whatever the order of the joins, and relations before the join that it is in.
CREATE TABLE w (a int, b int);
----
CREATE TABLE

INSERT INTO w VALUES (1, 1), (2, 2), (3, 3);
----
INSERT 0 3

SELECT q.a, (SELECT sum(l.v) FROM w o CROSS JOIN LATERAL (SELECT i.b FROM w i WHERE i.a <= q.a) l (v)) FROM w q ORDER BY 1;
----
a:integer|sum:bigint
1|3
2|9
3|18
SELECT 3

SELECT q.a, (SELECT sum(l.v) FROM w o JOIN LATERAL (SELECT i.b FROM w i WHERE i.a <= q.a AND q.b > 1) l (v) ON l.v = o.a WHERE q.a IN (2, 3, NULL)) FROM w q ORDER BY 1;
----
a:integer|sum:bigint
1|∅
2|3
3|6
SELECT 3

SELECT q.a, (SELECT count(l.v) + count(*) FROM w o LEFT JOIN LATERAL (SELECT i.b FROM w i WHERE i.a < q.a) l (v) ON l.v = o.a) FROM w q ORDER BY 1;
----
a:integer|?column?:bigint
1|3
2|4
3|5
SELECT 3

SELECT q.a, s.* FROM w q, LATERAL (SELECT sum(l.v) FROM w o, LATERAL (SELECT i.b FROM w i WHERE i.a = q.a) l (v)) s ORDER BY 1;
----
a:integer|sum:bigint
1|3
2|6
3|9
SELECT 3

SELECT x.a, y.b, z.v FROM w x CROSS JOIN (w y JOIN LATERAL (SELECT i.a + y.a FROM w i WHERE i.a = x.a) z (v) ON true) ORDER BY 1, 2;
----
a:integer|b:integer|v:integer
1|1|2
1|2|3
1|3|4
2|1|3
2|2|4
2|3|5
3|1|4
3|2|5
3|3|6
SELECT 9

SELECT x.a, y.b, z.v FROM w x LEFT JOIN (w y JOIN LATERAL (SELECT i.a + y.a FROM w i WHERE i.a = x.a) z (v) ON true) ON y.a = x.a ORDER BY 1, 2;
----
a:integer|b:integer|v:integer
1|1|2
2|2|4
3|3|6
SELECT 3

DROP TABLE w;
----
DROP TABLE

# What the outer row alone decides comes first: the other conditions are not computed where it says no.
SELECT id, (SELECT k FROM (VALUES (2, 'two')) w(i, k) WHERE v.id <> 0 AND w.i = 10 / v.id) AS k,
  EXISTS (SELECT 1 FROM (VALUES (2)) w(i) WHERE v.id <> 0 AND w.i = 10 / v.id) AS found FROM (VALUES (0), (5), (1)) v(id);
----
id:integer|k:text|found:boolean
0|∅|f
5|two|t
1|∅|f
SELECT 3

