# Statements that read the tables which they change.
CREATE TABLE s (id int PRIMARY KEY, n int);
----
CREATE TABLE

INSERT INTO s VALUES (1, 10), (2, 20), (3, 30);
----
INSERT 0 3

CREATE TABLE child (id int PRIMARY KEY, s int REFERENCES s ON DELETE CASCADE);
----
CREATE TABLE

INSERT INTO child VALUES (11, 1), (12, 1), (13, 3);
----
INSERT 0 3

BEGIN;
----
BEGIN
(in a block)

# The rest of a statement reads what was there before its WITH changed it.
WITH up AS (UPDATE s SET n = 0 WHERE id < 3 RETURNING id, n) SELECT s.id, s.n, up.n FROM s LEFT JOIN up USING (id) ORDER BY 1;
----
id:integer|n:integer|n:integer
1|10|0
2|20|0
3|30|∅
SELECT 3
(in a block)

WITH old AS (SELECT * FROM s WHERE id = 3), up AS (UPDATE s SET n = n + 1 WHERE id = 3 RETURNING n) SELECT old.n, up.n FROM old, up;
----
n:integer|n:integer
30|31
SELECT 1
(in a block)

WITH old AS (SELECT * FROM s WHERE id = 3 FOR UPDATE), up AS (UPDATE s SET n = s.n + 1 FROM old WHERE old.id = s.id RETURNING s.id, s.n) SELECT old.n, up.n FROM old JOIN up USING (id);
----
n:integer|n:integer
31|32
SELECT 1
(in a block)

# Rows that go with others by a foreign key are still there, too.
WITH gone AS (DELETE FROM s WHERE id = 1 RETURNING *) SELECT (SELECT count(*) FROM s), (SELECT count(*) FROM gone), (SELECT count(*) FROM child);
----
count:bigint|count:bigint|count:bigint
3|1|3
SELECT 1
(in a block)

SELECT (SELECT count(*) FROM s), (SELECT count(*) FROM child);
----
count:bigint|count:bigint
2|1
SELECT 1
(in a block)

WITH moved AS (DELETE FROM s WHERE id = 2 RETURNING *) INSERT INTO s SELECT max(s.id) + 10, max(moved.n) + count(*) FROM s, moved;
----
INSERT 0 1
(in a block)

WITH a AS (INSERT INTO s VALUES (4, 40) RETURNING id), b AS (INSERT INTO s VALUES (5, 50) RETURNING id) SELECT (SELECT id FROM a), (SELECT id FROM b), count(*) FROM s;
----
id:integer|id:integer|count:bigint
4|5|2
SELECT 1
(in a block)

# What is explained does not happen.
EXPLAIN (COSTS OFF) WITH gone AS (DELETE FROM s RETURNING *) SELECT * FROM gone;
----
QUERY PLAN:text
CTE Scan on gone
  CTE gone
    ->  Delete on s
          ->  Seq Scan on s
                Tablets: 1 of 1
EXPLAIN
(in a block)

SELECT count(*) FROM s;
----
count:bigint
4
SELECT 1
(in a block)

# So do subqueries in RETURNING.
UPDATE s SET n = n + 1 WHERE id > 3 RETURNING id, (SELECT count(*) FROM child WHERE child.s < s.id), (SELECT max(n) FROM s), n = ANY (SELECT 41);
----
id:integer|count:bigint|max:integer|?column?:boolean
4|1|50|t
5|1|50|f
13|1|50|f
UPDATE 3
(in a block)

INSERT INTO child VALUES (20, 3), (21, 4) RETURNING id, (SELECT n FROM s WHERE s.id = child.s), (SELECT count(*) FROM child);
----
id:integer|n:integer|count:bigint
20|32|1
21|41|1
INSERT 0 2
(in a block)

DELETE FROM child USING s WHERE s.id = child.s AND s.id = 3 RETURNING child.id, s.n, EXISTS (SELECT FROM child c WHERE c.id = child.id + 1);
----
id:integer|n:integer|exists:boolean
13|32|f
20|32|t
DELETE 2
(in a block)

WITH d AS (DELETE FROM child RETURNING id, (SELECT n FROM s WHERE s.id = child.s) AS n) SELECT * FROM d;
----
id:integer|n:integer
21|41
SELECT 1
(in a block)

ROLLBACK;
----
ROLLBACK

SELECT count(*) FROM s;
----
count:bigint
3
SELECT 1

# Subqueries with more rows than are sent to the tablets.
UPDATE s SET n = n + 1 WHERE id IN (SELECT generate_series(2, 20000)) RETURNING id, n;
----
id:integer|n:integer
2|21
3|31
UPDATE 2

DELETE FROM s WHERE id NOT IN (SELECT generate_series(2, 20000)) RETURNING id;
----
id:integer
1
DELETE 1

INSERT INTO s SELECT 100, 1 WHERE 7 IN (SELECT generate_series(2, 20000));
----
INSERT 0 1

INSERT INTO s VALUES (101, CASE WHEN 7 IN (SELECT generate_series(2, 20000)) THEN 1 END) RETURNING n;
----
n:integer
1
INSERT 0 1

