# Several relations in FROM. The answers are PostgreSQL 15's.
CREATE TABLE a (id int PRIMARY KEY, x int, t text);
CREATE TABLE b (id int PRIMARY KEY, a_id int, y int, t text);
INSERT INTO a VALUES (1, 10, 'one'), (2, 20, 'two'), (3, NULL, 'three'), (4, 10, NULL);
INSERT INTO b VALUES (1, 1, 100, 'one'), (2, 1, 200, 'x'), (3, 2, NULL, 'two'), (4, NULL, 5, NULL), (5, 9, 7, 'five');
----
CREATE TABLE
CREATE TABLE
INSERT 0 4
INSERT 0 5

SELECT a.id, b.id FROM a JOIN b ON a.id = b.a_id ORDER BY 1, 2;
----
id:integer|id:integer
1|1
1|2
2|3
SELECT 3

SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.a_id ORDER BY 1, 2;
----
id:integer|id:integer
1|1
1|2
2|3
3|∅
4|∅
SELECT 5

SELECT a.id, b.id FROM a RIGHT JOIN b ON a.id = b.a_id ORDER BY 2;
----
id:integer|id:integer
1|1
1|2
2|3
∅|4
∅|5
SELECT 5

SELECT a.id, b.id FROM a FULL JOIN b ON a.id = b.a_id ORDER BY 1, 2;
----
id:integer|id:integer
1|1
1|2
2|3
3|∅
4|∅
∅|4
∅|5
SELECT 7

# A condition without columns is true of no pair here, and keeps no row of the full join's other side away.
SELECT a.id, b.id, c.id FROM a JOIN b ON a.id = b.a_id AND (SELECT 1) = 2 FULL JOIN a c ON a.id = c.id ORDER BY 3;
----
id:integer|id:integer|id:integer
∅|∅|1
∅|∅|2
∅|∅|3
∅|∅|4
SELECT 4

# A condition may have a subquery that reads the joined rows, of outer joins too.
SELECT a.id, b.id FROM a JOIN b ON a.id = b.a_id AND b.id = (SELECT max(c.id) FROM b c WHERE c.a_id = a.id) ORDER BY 1;
SELECT a.id, b.id FROM a LEFT JOIN b ON b.id = (SELECT max(c.id) FROM b c WHERE c.a_id = a.id) ORDER BY 1;
SELECT a.id, b.id FROM a RIGHT JOIN b ON a.id = b.a_id AND EXISTS (SELECT 1 FROM a c WHERE c.x + b.y > a.x + 150) ORDER BY 2;
----
id:integer|id:integer
1|2
2|3
SELECT 2
id:integer|id:integer
1|2
2|3
3|∅
4|∅
SELECT 4
id:integer|id:integer
∅|1
1|2
∅|3
∅|4
∅|5
SELECT 5

SELECT a.id, b.id, c.id FROM a JOIN b ON a.id IN (SELECT a_id FROM b d WHERE d.id <= b.id) FULL JOIN a c ON c.id = b.id ORDER BY 3, 2, 1;
----
id:integer|id:integer|id:integer
1|1|1
1|2|2
1|3|3
2|3|3
1|4|4
2|4|4
1|5|∅
2|5|∅
SELECT 8

SELECT a.id, c.v FROM a LEFT JOIN LATERAL (SELECT y FROM b WHERE a_id = a.id) c (v) ON c.v > (SELECT min(y) FROM b WHERE a_id = a.id) ORDER BY 1;
----
id:integer|v:integer
1|200
2|∅
3|∅
4|∅
SELECT 4

# A condition of the join decides about partners, one of WHERE about rows.
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.a_id AND b.y > 100 ORDER BY 1;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.a_id WHERE b.y > 100 ORDER BY 1;
----
id:integer|id:integer
1|2
2|∅
3|∅
4|∅
SELECT 4
id:integer|id:integer
1|2
SELECT 1

# USING and NATURAL merge columns; they come first.
SELECT * FROM a JOIN b USING (id) ORDER BY id;
SELECT id, y FROM a FULL JOIN b USING (id) ORDER BY id;
SELECT * FROM a NATURAL JOIN b;
----
id:integer|x:integer|t:text|a_id:integer|y:integer|t:text
1|10|one|1|100|one
2|20|two|1|200|x
3|∅|three|2|∅|two
4|10|∅|∅|5|∅
SELECT 4
id:integer|y:integer
1|100
2|200
3|∅
4|5
5|7
SELECT 5
id:integer|t:text|x:integer|a_id:integer|y:integer
1|one|10|1|100
SELECT 1

SELECT a.t, sum(b.y), count(*) FROM a JOIN b ON a.id = b.a_id GROUP BY a.id ORDER BY a.id;
----
t:text|sum:bigint|count:bigint
one|300|2
two|∅|1
SELECT 2

SELECT a.id, l.y FROM a, LATERAL (SELECT y FROM b WHERE b.a_id = a.id ORDER BY y DESC LIMIT 1) l ORDER BY 1;
SELECT a.id, g FROM a, generate_series(1, a.id) g WHERE a.id < 3 ORDER BY 1, 2;
----
id:integer|y:integer
1|200
2|∅
SELECT 2
id:integer|g:integer
1|1
2|1
2|2
SELECT 3

# Names.
SELECT id FROM a, b;
----
ERROR: 42702: column reference "id" is ambiguous
POSITION: 8

SELECT a.nope FROM a JOIN b ON true;
----
ERROR: 42703: column a.nope does not exist
POSITION: 8

SELECT b.id FROM a;
----
ERROR: 42P01: missing FROM-clause entry for table "b"
POSITION: 8

SELECT * FROM a JOIN a ON true;
----
ERROR: 42712: table name "a" specified more than once

SELECT 1 FROM a JOIN b USING (nope);
----
ERROR: 42703: column "nope" specified in USING clause does not exist in left table

EXPLAIN (COSTS off) SELECT a.t, b.y FROM a JOIN b ON a.id = b.a_id WHERE b.id = 1;
----
QUERY PLAN:text
Nested Loop
  Runs At: leader of tablet 1000
  ->  Index Scan using b_pkey on b
        Index Cond: (id = 1)
        Tablets: 1 of 1
  ->  Index Scan using a_pkey on a
        Index Cond: (id = b.a_id)
EXPLAIN

SELECT a.id FROM a JOIN b ON a.id = b.a_id FOR UPDATE;
----
id:integer
1
1
2
SELECT 3

