# Window functions and DISTINCT ON. The answers are PostgreSQL 15's.
CREATE TABLE a (id int PRIMARY KEY, x int, t text);
INSERT INTO a VALUES (1, 10, 'one'), (2, 20, 'two'), (3, NULL, 'three'), (4, 10, NULL), (5, 50, 'five');
----
CREATE TABLE
INSERT 0 5

SELECT id, x, rank() OVER (ORDER BY x), dense_rank() OVER (ORDER BY x), ntile(2) OVER (ORDER BY id) FROM a ORDER BY id;
----
id:integer|x:integer|rank:bigint|dense_rank:bigint|ntile:integer
1|10|1|1|1
2|20|3|2|1
3|∅|5|4|1
4|10|1|1|2
5|50|4|3|2
SELECT 5

SELECT id, lag(x) OVER w, lead(x, 2, 0) OVER w, first_value(t) OVER w, last_value(t) OVER w FROM a WINDOW w AS (ORDER BY id) ORDER BY id;
----
id:integer|lag:integer|lead:integer|first_value:text|last_value:text
1|∅|∅|one|one
2|10|10|one|two
3|20|50|one|three
4|∅|0|one|∅
5|10|0|one|five
SELECT 5

# The frame ends with the current row's equals, unless it says otherwise.
SELECT id, sum(x) OVER (ORDER BY x), avg(x) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM a ORDER BY id;
----
id:integer|sum:bigint|avg:numeric
1|20|15.0000000000000000
2|40|15.0000000000000000
3|90|15.0000000000000000
4|20|30.0000000000000000
5|90|30.0000000000000000
SELECT 5

SELECT x, count(*), sum(count(*)) OVER (ORDER BY x) FROM a GROUP BY x ORDER BY x;
----
x:integer|count:bigint|sum:numeric
10|2|2
20|1|3
50|1|4
∅|1|5
SELECT 4

SELECT DISTINCT ON (x) x, id FROM a ORDER BY x, id DESC;
----
x:integer|id:integer
10|4
20|2
50|5
∅|3
SELECT 4

SELECT DISTINCT ON (x) x, id FROM a ORDER BY id;
----
ERROR: 42P10: SELECT DISTINCT ON expressions must match initial ORDER BY expressions
POSITION: 21

SELECT id FROM a WHERE rank() OVER () = 1;
----
ERROR: 42P20: window functions are not allowed in WHERE
POSITION: 24

SELECT rank() FROM a;
----
ERROR: 42809: window function rank requires an OVER clause
POSITION: 8

# A frame may reach as far as a distance in the order's value.
SELECT id, sum(x) OVER (ORDER BY x RANGE 10 PRECEDING), count(*) OVER (ORDER BY x DESC RANGE BETWEEN 10 PRECEDING AND 30 FOLLOWING) FROM a ORDER BY id;
----
id:integer|sum:bigint|count:bigint
1|20|3
2|40|3
3|∅|1
4|20|3
5|50|2
SELECT 5

SELECT id, count(*) OVER (ORDER BY date '2024-03-01' - x RANGE BETWEEN '10 days' PRECEDING AND '1 month' FOLLOWING) FROM a ORDER BY id;
----
id:integer|count:bigint
1|3
2|3
3|1
4|3
5|2
SELECT 5

SELECT sum(x) OVER (ORDER BY x RANGE -1 PRECEDING) FROM a;
----
ERROR: 22013: invalid preceding or following size in window function

SELECT sum(x) OVER (ORDER BY x, id RANGE 1 PRECEDING) FROM a;
----
ERROR: 42P20: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
POSITION: 20

SELECT sum(x) OVER (ORDER BY t RANGE 1 PRECEDING) FROM a;
----
ERROR: 0A000: RANGE with offset PRECEDING/FOLLOWING is not supported for column type text
POSITION: 20

SELECT sum(x) OVER (ORDER BY x RANGE NULL PRECEDING) FROM a;
----
ERROR: 22004: frame starting offset must not be null

SELECT x, first_value(x) OVER (ORDER BY x::float8 RANGE BETWEEN 0.5 FOLLOWING AND 40 FOLLOWING) FROM a ORDER BY id;
----
x:integer|first_value:integer
10|20
20|50
∅|∅
10|20
50|∅
SELECT 5

