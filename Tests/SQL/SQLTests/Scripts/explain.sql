# Plans: what runs where.
CREATE TABLE acc (aid int PRIMARY KEY, bid int, abalance int, filler char(84));
----
CREATE TABLE

CREATE TABLE ev (k text, at bigint, v int, PRIMARY KEY ((k) HASH, at DESC));
----
CREATE TABLE

CREATE TABLE rg (a int, b int, PRIMARY KEY (a ASC, b ASC)) SPLIT AT VALUES ((10), (20));
----
CREATE TABLE

EXPLAIN SELECT abalance FROM acc WHERE aid = 5;
----
QUERY PLAN:text
Index Scan using acc_pkey on acc  (cost=26.00..26.80 rows=1 width=4)
  Index Cond: (aid = 5)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM acc WHERE aid IN (1, 2, 3) AND bid > 2;
----
QUERY PLAN:text
Index Scan using acc_pkey on acc
  Index Cond: (aid = ANY ('{1,2,3}'::integer[]))
  Storage Filter: (bid > 2)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM acc WHERE abalance + 1 > 5 ORDER BY abalance DESC LIMIT 3;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Sort
        Sort Key: abalance DESC
        ->  Seq Scan on acc
              Storage Filter: ((abalance + 1) > 5)
              Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) SELECT bid, count(*), sum(abalance) FROM acc GROUP BY bid HAVING count(*) > 1 ORDER BY 2 DESC;
----
QUERY PLAN:text
Sort
  Sort Key: count(*) DESC
  Runs At: leader of tablet 1000
  ->  HashAggregate
        Group Key: bid
        Filter: (count(*) > 1)
        ->  Seq Scan on acc
              Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) SELECT v FROM ev WHERE k = 'a' AND at >= 10 AND at < 20 ORDER BY at DESC LIMIT 5;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1002
  ->  Index Scan using ev_pkey on ev
        Index Cond: ((k = 'a'::text) AND (at >= 10) AND (at < 20))
        Tablets: 1 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT v FROM ev WHERE at > 3;
----
QUERY PLAN:text
Seq Scan on ev
  Storage Filter: (at > 3)
  Tablets: 3 of 3
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM rg WHERE a >= 12 AND a < 15;
----
QUERY PLAN:text
Index Scan using rg_pkey on rg
  Index Cond: ((a >= 12) AND (a < 15))
  Tablets: 1 of 3
  Runs At: leader of tablet 1005
EXPLAIN

EXPLAIN (COSTS OFF) SELECT DISTINCT bid FROM acc;
----
QUERY PLAN:text
HashAggregate
  Group Key: bid
  Runs At: leader of tablet 1000
  ->  Seq Scan on acc
        Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) UPDATE acc SET abalance = abalance + 1 WHERE aid = 5;
----
QUERY PLAN:text
Update on acc
  ->  Index Scan using acc_pkey on acc
        Index Cond: (aid = 5)
        Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) DELETE FROM rg WHERE a = 1;
----
QUERY PLAN:text
Delete on rg
  ->  Index Scan using rg_pkey on rg
        Index Cond: (a = 1)
        Tablets: 1 of 3
EXPLAIN

EXPLAIN (COSTS OFF) INSERT INTO rg SELECT i, i FROM generate_series(1, 3) i;
----
QUERY PLAN:text
Insert on rg
  ->  Function Scan on generate_series
EXPLAIN

EXPLAIN (FORMAT JSON) SELECT abalance FROM acc WHERE aid = 5;
----
QUERY PLAN:json
[
  {
    "Plan": {
      "Node Type": "Index Scan",
      "Scan Direction": "Forward",
      "Index Name": "acc_pkey",
      "Relation Name": "acc",
      "Alias": "acc",
      "Parallel Aware": false,
      "Async Capable": false,
      "Startup Cost": 26.00,
      "Total Cost": 26.80,
      "Plan Rows": 1,
      "Plan Width": 4,
      "Index Cond": "(aid = 5)",
      "Tablets": "1 of 1",
      "Runs At": "leader of tablet 1000"
    }
  }
]
EXPLAIN

EXPLAIN (FORMAT YAML, COSTS OFF) SELECT abalance FROM acc WHERE aid < 5 ORDER BY abalance;
----
QUERY PLAN:text
- Plan: 
    Node Type: "Sort"
    Parallel Aware: false
    Async Capable: false
    Sort Key: 
      - "abalance"
    Runs At: "leader of tablet 1000"
    Plans: 
      - Node Type: "Index Scan"
        Scan Direction: "Forward"
        Index Name: "acc_pkey"
        Relation Name: "acc"
        Alias: "acc"
        Parallel Aware: false
        Async Capable: false
        Index Cond: "(aid < 5)"
        Tablets: "1 of 1"
EXPLAIN

EXPLAIN (FORMAT XML, COSTS OFF) SELECT abalance FROM acc WHERE aid < 5;
----
QUERY PLAN:text
<explain xmlns="http://www.postgresql.org/2009/explain">
  <Query>
    <Plan>
      <Node-Type>Index Scan</Node-Type>
      <Scan-Direction>Forward</Scan-Direction>
      <Index-Name>acc_pkey</Index-Name>
      <Relation-Name>acc</Relation-Name>
      <Alias>acc</Alias>
      <Parallel-Aware>false</Parallel-Aware>
      <Async-Capable>false</Async-Capable>
      <Index-Cond>(aid &lt; 5)</Index-Cond>
      <Tablets>1 of 1</Tablets>
      <Runs-At>leader of tablet 1000</Runs-At>
    </Plan>
  </Query>
</explain>
EXPLAIN

INSERT INTO rg VALUES (1, 1), (1, 2), (11, 1);
----
INSERT 0 3

EXPLAIN (ANALYZE, COSTS OFF) SELECT * FROM rg WHERE a = 1 ORDER BY b LIMIT 1;
----
QUERY PLAN:text
Limit (actual time=0.000..0.000 rows=1 loops=1)
  Runs At: leader of tablet 1004
  ->  Index Scan using rg_pkey on rg (actual time=0.000..0.000 rows=1 loops=1)
        Index Cond: (a = 1)
        Tablets: 1 of 3
        Storage Rows Read: 1
Planning Time: 0.000 ms
Storage Nodes: 1
Storage Round Trips: 1
Storage Read Requests: 1
Storage Rows Read: 1
Storage Rows Returned: 1
Execution Time: 0.000 ms
EXPLAIN

EXPLAIN (BOGUS) SELECT 1;
----
ERROR: 42601: unrecognized EXPLAIN option "bogus"
POSITION: 10

EXPLAIN CREATE TABLE x (a int);
----
ERROR: 42601: syntax error at or near "int"
POSITION: 27

# A few integers of a hashed key are looked up one by one; more, or as many as the type has, are a scan.
CREATE TABLE spans (k int PRIMARY KEY, v int);
----
CREATE TABLE

INSERT INTO spans SELECT n, n FROM generate_series(1, 20) AS n;
----
INSERT 0 20

EXPLAIN SELECT v FROM spans WHERE k BETWEEN 3 AND 102;
----
QUERY PLAN:text
Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=4)
  Index Cond: ((k >= 3) AND (k <= 102))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN SELECT sum(v) FROM spans WHERE k > 3 AND 7 >= k AND v > 0;
----
QUERY PLAN:text
Aggregate  (cost=30.05..30.10 rows=1 width=8)
  Runs At: leader of tablet 1000
  ->  Index Scan using spans_pkey on spans  (cost=0.00..30.05 rows=2 width=4)
        Index Cond: ((k > 3) AND (k <= 7))
        Storage Filter: ((7 >= k) AND (v > 0))
        Tablets: 1 of 1
EXPLAIN

EXPLAIN SELECT v FROM spans WHERE k >= 1 AND k < 1001 ORDER BY k LIMIT 2;
----
QUERY PLAN:text
Limit  (cost=27.00..28.60 rows=2 width=4)
  Runs At: leader of tablet 1000
  ->  Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=8)
        Index Cond: ((k >= 1) AND (k < 1001))
        Tablets: 1 of 1
EXPLAIN

EXPLAIN SELECT v FROM spans WHERE k BETWEEN 1 AND 1001;
----
QUERY PLAN:text
Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=4)
  Index Cond: ((k >= 1) AND (k <= 1001))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN SELECT v FROM spans WHERE k BETWEEN -2147483648 AND 2147483647;
----
QUERY PLAN:text
Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=4)
  Index Cond: ((k >= '-2147483648'::integer) AND (k <= 2147483647))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN SELECT v FROM spans WHERE k >= 5;
----
QUERY PLAN:text
Index Scan using spans_pkey on spans  (cost=27.00..293.67 rows=333 width=4)
  Index Cond: (k >= 5)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN UPDATE spans SET v = 0 WHERE k BETWEEN 3 AND 5;
----
QUERY PLAN:text
Update on spans  (cost=27.00..31.00 rows=0 width=0)
  ->  Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=8)
        Index Cond: ((k >= 3) AND (k <= 5))
        Tablets: 1 of 1
EXPLAIN

PREPARE span (int, bigint) AS SELECT v FROM spans WHERE k BETWEEN $1 AND $2 ORDER BY v;
----
PREPARE

EXECUTE span (18, 9000000000);
----
v:integer
18
19
20
SELECT 3

EXECUTE span (18, 21);
----
v:integer
18
19
20
SELECT 3

EXECUTE span (5, 4);
----
v:integer
SELECT 0

EXECUTE span (NULL, 4);
----
v:integer
SELECT 0

EXPLAIN EXECUTE span (18, 21);
----
QUERY PLAN:text
Sort  (cost=31.90..32.15 rows=5 width=4)
  Sort Key: v
  Runs At: leader of tablet 1000
  ->  Index Scan using spans_pkey on spans  (cost=27.00..31.00 rows=5 width=4)
        Index Cond: ((k >= $1) AND (k <= $2))
        Tablets: 1 of 1
EXPLAIN

DROP TABLE spans;
----
DROP TABLE

# The last rows of a key or an index are read backward, and no others.
CREATE TABLE feed (id int PRIMARY KEY, author int, at int, body text);
----
CREATE TABLE

CREATE INDEX ON feed (author, at);
----
CREATE INDEX

INSERT INTO feed SELECT g, g % 5, g / 2, 'x' FROM generate_series(1, 200) g;
----
INSERT 0 200

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT * FROM feed ORDER BY id DESC LIMIT 3;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Scan Backward using feed_pkey on feed (actual rows=3 loops=1)
        Tablets: 1 of 1
        Storage Rows Read: 3
EXPLAIN

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT * FROM feed WHERE author = 2 ORDER BY at DESC LIMIT 3;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Scan Backward using feed_author_at_idx on feed (actual rows=3 loops=1)
        Index Cond: (author = 2)
        Tablets: 1 of 1
        Storage Rows Read: 6
EXPLAIN

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT * FROM feed ORDER BY author, at DESC LIMIT 3;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Incremental Sort (actual rows=3 loops=1)
        Sort Key: author, at DESC
        Presorted Key: author
        ->  Index Scan using feed_author_at_idx on feed (actual rows=84 loops=1)
              Tablets: 1 of 1
              Storage Rows Read: 168
EXPLAIN

EXPLAIN (TIMING) SELECT 1;
----
ERROR: 22023: EXPLAIN option TIMING requires ANALYZE

