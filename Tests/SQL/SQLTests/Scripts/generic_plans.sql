# EXPLAIN (GENERIC_PLAN): plans for parameters without values.
CREATE TABLE a (id int PRIMARY KEY, b_id int, v int);
----
CREATE TABLE

CREATE TABLE b (id int PRIMARY KEY, name text);
----
CREATE TABLE

EXPLAIN (GENERIC_PLAN, COSTS OFF) SELECT v FROM a WHERE id = $1;
----
QUERY PLAN:text
Index Scan using a_pkey on a
  Index Cond: (id = $1)
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (GENERIC_PLAN, COSTS OFF) UPDATE a SET v = v + $1 WHERE id = $2;
----
QUERY PLAN:text
Update on a
  ->  Index Scan using a_pkey on a
        Index Cond: (id = $2)
EXPLAIN

# A join passes keys on under numbers that the statement does not use.
EXPLAIN (GENERIC_PLAN, COSTS OFF) SELECT row_number() OVER () FROM a JOIN b ON a.b_id = b.id WHERE a.id = $1 AND name = $2;
----
QUERY PLAN:text
WindowAgg
  Runs At: leader of tablet 1000
  ->  Nested Loop
        ->  Index Scan using a_pkey on a
              Index Cond: (id = $1)
        ->  Index Scan using b_pkey on b
              Index Cond: (id = a.b_id)
              Storage Filter: (name = $2)
EXPLAIN

# Nothing is computed.
CREATE SEQUENCE s;
----
CREATE SEQUENCE

EXPLAIN (GENERIC_PLAN, COSTS OFF) SELECT nextval('s'), pg_sleep($1);
----
QUERY PLAN:text
Result
EXPLAIN

SELECT nextval('s');
----
nextval:bigint
1
SELECT 1

EXPLAIN (GENERIC_PLAN, ANALYZE) SELECT 1;
----
ERROR: 22023: EXPLAIN options ANALYZE and GENERIC_PLAN cannot be used together

