# The order of joins follows from statistics.
CREATE TABLE region (r_id int PRIMARY KEY, r_name text);
----
CREATE TABLE

CREATE TABLE nation (n_id int PRIMARY KEY, n_region int, n_name text);
----
CREATE TABLE

CREATE TABLE customer (c_id int PRIMARY KEY, c_nation int, c_name text);
----
CREATE TABLE

CREATE TABLE orders (o_id int PRIMARY KEY, o_customer int, o_day int);
----
CREATE TABLE

CREATE TABLE lines (l_order int, l_number int, l_price int, PRIMARY KEY (l_order, l_number));
----
CREATE TABLE

INSERT INTO region SELECT n, 'region ' || n FROM generate_series(1, 5) n;
----
INSERT 0 5

INSERT INTO nation SELECT n, n % 5 + 1, 'nation ' || n FROM generate_series(1, 25) n;
----
INSERT 0 25

INSERT INTO customer SELECT n, n % 25 + 1, 'customer ' || n FROM generate_series(1, 500) n;
----
INSERT 0 500

INSERT INTO orders SELECT n, n % 400 + 1, n % 100 FROM generate_series(1, 3000) n;
----
INSERT 0 3000

INSERT INTO lines SELECT o, l, o % 7 + l FROM generate_series(1, 3000) o, generate_series(1, 3) l;
----
INSERT 0 9000

SELECT reltuples FROM pg_class WHERE relname = 'lines';
----
reltuples:real
-1
SELECT 1

ANALYZE;
----
ANALYZE

SELECT relname, reltuples FROM pg_class WHERE reltuples >= 0 ORDER BY relname;
----
relname:name|reltuples:real
customer|500
lines|9000
nation|25
orders|3000
region|5
SELECT 5

SELECT attname, null_frac, avg_width, n_distinct FROM pg_stats WHERE tablename = 'orders';
----
attname:name|null_frac:real|avg_width:integer|n_distinct:real
o_id|0|4|-1
o_customer|0|4|-0.13333334
o_day|0|4|100
SELECT 3

SELECT most_common_vals, most_common_freqs FROM pg_stats WHERE tablename = 'nation' AND attname = 'n_region';
----
most_common_vals:anyarray|most_common_freqs:real[]
{1,2,3,4,5}|{0.2,0.2,0.2,0.2,0.2}
SELECT 1

EXPLAIN SELECT count(*) FROM customer, orders, lines, nation, region
WHERE c_id = o_customer AND l_order = o_id AND c_nation = n_id AND n_region = r_id AND r_name = 'region 2' AND o_day < 10;
----
QUERY PLAN:text
Aggregate  (cost=2797.34..2797.39 rows=1 width=8)
  ->  Nested Loop  (cost=2227.28..2773.58 rows=198 width=0)
        ->  Hash Join  (cost=2195.38..2213.98 rows=66 width=4)
              Hash Cond: (customer.c_id = orders.o_customer)
              ->  Hash Join  (cost=641.50..652.10 rows=100 width=4)
                    Hash Cond: (nation.n_id = customer.c_nation)
                    ->  Nested Loop  (cost=56.30..215.00 rows=5 width=4)
                          ->  Seq Scan on nation  (cost=27.00..159.50 rows=25 width=8)
                                Tablets: 1 of 1
                          ->  Index Scan using region_pkey on region  (cost=2.50..3.30 rows=1 width=0)
                                Index Cond: (r_id = nation.n_region)
                                Storage Filter: (r_name = 'region 2'::text)
                    ->  Hash  (cost=27.00..539.50 rows=500 width=8)
                          ->  Seq Scan on customer  (cost=27.00..539.50 rows=500 width=8)
                                Tablets: 1 of 1
              ->  Hash  (cost=27.00..1605.00 rows=330 width=8)
                    ->  Seq Scan on orders  (cost=27.00..1605.00 rows=330 width=8)
                          Storage Filter: (o_day < 10)
                          Tablets: 1 of 1
        ->  Index Scan using lines_pkey on lines  (cost=3.50..5.90 rows=3 width=0)
              Index Cond: (l_order = orders.o_id)
EXPLAIN

SELECT count(*), sum(l_price) FROM customer, orders, lines, nation, region
WHERE c_id = o_customer AND l_order = o_id AND c_nation = n_id AND n_region = r_id AND r_name = 'region 2' AND o_day < 10;
----
count:bigint|sum:bigint
180|912
SELECT 1

# Of a = b and b = c follows a = c: the smallest relation may come between the others.
EXPLAIN (COSTS OFF) SELECT count(*) FROM orders, lines, region WHERE o_id = l_order AND l_order = r_id;
----
QUERY PLAN:text
Aggregate
  Runs At: leader of tablet 1000
  ->  Nested Loop
        ->  Nested Loop
              ->  Seq Scan on region
                    Tablets: 1 of 1
              ->  Index Scan using orders_pkey on orders
                    Index Cond: (o_id = region.r_id)
        ->  Index Scan using lines_pkey on lines
              Index Cond: (l_order = orders.o_id)
EXPLAIN

# What an OR says of one relation is tested there.
EXPLAIN SELECT count(*) FROM nation a, nation b
WHERE a.n_region = b.n_region AND (a.n_name = 'nation 1' AND b.n_name = 'nation 6' OR a.n_name = 'nation 6' AND b.n_name = 'nation 1');
----
QUERY PLAN:text
Aggregate  (cost=318.04..318.09 rows=1 width=8)
  Runs At: leader of tablet 1000
  ->  Hash Join  (cost=317.58..317.92 rows=1 width=0)
        Hash Cond: (a.n_region = b.n_region)
        Join Filter: (((a.n_name = 'nation 1'::text) AND (b.n_name = 'nation 6'::text)) OR ((a.n_name = 'nation 6'::text) AND (b.n_name = 'nation 1'::text)))
        ->  Seq Scan on nation a  (cost=27.00..151.45 rows=2 width=36)
              Storage Filter: ((n_name = 'nation 1'::text) OR (n_name = 'nation 6'::text))
              Tablets: 1 of 1
        ->  Hash  (cost=27.00..151.45 rows=2 width=36)
              ->  Seq Scan on nation b  (cost=27.00..151.45 rows=2 width=36)
                    Storage Filter: ((n_name = 'nation 6'::text) OR (n_name = 'nation 1'::text))
                    Tablets: 1 of 1
EXPLAIN

EXPLAIN SELECT * FROM orders WHERE o_day BETWEEN 10 AND 19;
----
QUERY PLAN:text
Seq Scan on orders  (cost=27.00..1584.00 rows=270 width=12)
  Storage Filter: ((o_day >= 10) AND (o_day <= 19))
  Tablets: 1 of 1
EXPLAIN

EXPLAIN SELECT * FROM orders WHERE o_day = 10 OR o_customer < 200;
----
QUERY PLAN:text
Seq Scan on orders  (cost=27.00..2053.53 rows=1612 width=12)
  Storage Filter: ((o_day = 10) OR (o_customer < 200))
  Tablets: 1 of 1
EXPLAIN

EXPLAIN SELECT o_day, count(*) FROM orders GROUP BY o_day;
----
QUERY PLAN:text
Finalize HashAggregate  (cost=2334.50..2339.50 rows=100 width=12)
  Group Key: o_day
  ->  Partial HashAggregate  (cost=2334.50..2339.50 rows=100 width=12)
        Group Key: o_day
        ->  Seq Scan on orders  (cost=0.00..2334.50 rows=3000 width=4)
              Tablets: 1 of 1
EXPLAIN

# Conditions on a view's groups reach its table.
CREATE VIEW totals AS SELECT l_order, sum(l_price) AS total FROM lines GROUP BY l_order;
----
CREATE VIEW

EXPLAIN (COSTS OFF) SELECT total FROM totals WHERE l_order = 17 AND total > 3;
----
QUERY PLAN:text
HashAggregate
  Group Key: l_order
  Filter: (sum(l_price) > 3)
  Runs At: leader of tablet 1000
  ->  Index Scan using lines_pkey on lines
        Index Cond: (l_order = 17)
        Tablets: 1 of 1
EXPLAIN

SELECT total FROM totals WHERE l_order = 17 AND total > 3;
----
total:bigint
15
SELECT 1

# Correlated subqueries run once for many rows.
SELECT o_id, (SELECT sum(l_price) FROM lines WHERE l_order = o_id) AS total FROM orders WHERE o_id < 4 ORDER BY o_id;
----
o_id:integer|total:bigint
1|9
2|12
3|15
SELECT 3

SELECT c_id, (SELECT count(*) FROM orders WHERE o_customer = c_id AND o_day = 7) FROM customer WHERE c_id IN (7, 8, 450) ORDER BY c_id;
----
c_id:integer|count:bigint
7|0
8|8
450|0
SELECT 3

SELECT count(*) FROM customer WHERE NOT EXISTS (SELECT 1 FROM orders WHERE o_customer = c_id);
----
count:bigint
100
SELECT 1

SELECT count(*) FROM lines a WHERE EXISTS (SELECT 1 FROM lines b WHERE b.l_order = a.l_order AND b.l_price < a.l_price AND b.l_number > 1);
----
count:bigint
3000
SELECT 1

SELECT (SELECT o_id FROM orders WHERE o_customer = c_id) FROM customer WHERE c_id = 3;
----
ERROR: 21000: more than one row returned by a subquery used as an expression

SELECT (SELECT n_name FROM nation WHERE n_id = c_nation) FROM customer WHERE c_id = 3;
----
n_name:text
nation 4
SELECT 1

EXPLAIN (ANALYZE, TIMING OFF, SUMMARY OFF) SELECT n_name, count(*) FROM customer JOIN nation ON c_nation = n_id WHERE n_region = 1 GROUP BY n_name ORDER BY n_name LIMIT 3;
----
QUERY PLAN:text
Limit  (cost=606.35..606.50 rows=3 width=40) (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Sort  (cost=606.35..607.60 rows=25 width=40) (actual rows=3 loops=1)
        Sort Key: nation.n_name
        ->  HashAggregate  (cost=601.60..602.85 rows=25 width=40) (actual rows=5 loops=1)
              Group Key: nation.n_name
              ->  Hash Join  (cost=579.00..589.60 rows=100 width=32) (actual rows=100 loops=1)
                    Hash Cond: (nation.n_id = customer.c_nation)
                    ->  Seq Scan on nation  (cost=27.00..152.50 rows=5 width=36) (actual rows=5 loops=1)
                          Storage Filter: (n_region = 1)
                          Tablets: 1 of 1
                          Storage Rows Read: 25
                    ->  Hash  (cost=27.00..539.50 rows=500 width=4) (actual rows=500 loops=1)
                          ->  Seq Scan on customer  (cost=27.00..539.50 rows=500 width=4) (actual rows=500 loops=1)
                                Tablets: 1 of 1
                                Storage Rows Read: 500
EXPLAIN

EXPLAIN (ANALYZE, FORMAT JSON, TIMING OFF, SUMMARY OFF) SELECT count(*) FROM nation JOIN region ON n_region = r_id;
----
QUERY PLAN:json
[
  {
    "Plan": {
      "Node Type": "Aggregate",
      "Strategy": "Plain",
      "Partial Mode": "Simple",
      "Parallel Aware": false,
      "Async Capable": false,
      "Startup Cost": 224.00,
      "Total Cost": 224.05,
      "Plan Rows": 1,
      "Plan Width": 8,
      "Actual Rows": 1,
      "Actual Loops": 1,
      "Runs At": "leader of tablet 1000",
      "Plans": [
        {
          "Node Type": "Nested Loop",
          "Join Type": "Inner",
          "Parallel Aware": false,
          "Async Capable": false,
          "Startup Cost": 56.30,
          "Total Cost": 221.00,
          "Plan Rows": 25,
          "Plan Width": 0,
          "Actual Rows": 25,
          "Actual Loops": 1,
          "Plans": [
            {
              "Node Type": "Seq Scan",
              "Relation Name": "nation",
              "Alias": "nation",
              "Parallel Aware": false,
              "Async Capable": false,
              "Startup Cost": 27.00,
              "Total Cost": 159.50,
              "Plan Rows": 25,
              "Plan Width": 4,
              "Actual Rows": 25,
              "Actual Loops": 1,
              "Tablets": "1 of 1",
              "Storage Rows Read": 25
            },
            {
              "Node Type": "Index Scan",
              "Scan Direction": "Forward",
              "Index Name": "region_pkey",
              "Relation Name": "region",
              "Alias": "region",
              "Parallel Aware": false,
              "Async Capable": false,
              "Startup Cost": 2.50,
              "Total Cost": 3.30,
              "Plan Rows": 1,
              "Plan Width": 0,
              "Actual Rows": 1,
              "Actual Loops": 5,
              "Index Cond": "(r_id = nation.n_region)",
              "Storage Rows Read": 5
            }
          ]
        }
      ]
    }
  }
]
EXPLAIN

# What WHERE asks of both sides of an outer join is asked where others are joined to it, too.
SELECT count(*) FROM region FULL JOIN nation ON r_id = n_id, customer WHERE r_id < n_region AND c_id = n_id;
----
count:bigint
4
SELECT 1

TRUNCATE lines;
----
TRUNCATE TABLE

SELECT reltuples FROM pg_class WHERE relname = 'lines';
----
reltuples:real
-1
SELECT 1

DROP TABLE lines CASCADE;
----
NOTICE: 00000: drop cascades to view totals
DROP TABLE

SELECT count(*) FROM pg_stats WHERE tablename = 'lines';
----
count:bigint
0
SELECT 1

