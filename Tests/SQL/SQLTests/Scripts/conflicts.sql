# ON CONFLICT takes its rows one after the other, as PostgreSQL does: each meets the table as those before it left it.
CREATE TABLE o (id int PRIMARY KEY, u int UNIQUE, v text);
----
CREATE TABLE

INSERT INTO o VALUES (1, 10, 'old');
----
INSERT 0 1

# The first row meets the primary key, and so does not take 46 from the second.
INSERT INTO o VALUES (1, 46), (2, 46) ON CONFLICT DO NOTHING RETURNING id;
----
id:integer
2
INSERT 0 1

# NULL is no other NULL's duplicate: this is one of the primary key, which was not asked about.
INSERT INTO o VALUES (5, NULL, 'old');
----
INSERT 0 1

INSERT INTO o VALUES (5, NULL, 'new') ON CONFLICT (u) DO UPDATE SET v = excluded.v;
----
ERROR: 23505: duplicate key value violates unique constraint "o_pkey"
DETAIL: Key (id)=(5) already exists.

INSERT INTO o VALUES (6, NULL, 'a'), (7, NULL, 'b') ON CONFLICT (u) DO UPDATE SET v = 'never';
----
INSERT 0 2

# Rows of one statement meet each other.
INSERT INTO o VALUES (8, 80, 'a'), (9, 80, 'b'), (10, 81, 'c') ON CONFLICT (u) DO NOTHING RETURNING id;
----
id:integer
8
10
INSERT 0 2

INSERT INTO o VALUES (11, 90, 'a'), (12, 90, 'b') ON CONFLICT (u) DO UPDATE SET v = excluded.v;
----
ERROR: 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.

INSERT INTO o VALUES (11, 10, 'a'), (12, 10, 'b') ON CONFLICT (u) DO UPDATE SET v = excluded.v;
----
ERROR: 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.

# A row that WHERE leaves alone may be met again.
INSERT INTO o VALUES (11, 10, 'a'), (12, 10, 'b') ON CONFLICT (u) DO UPDATE SET v = excluded.v WHERE excluded.v = 'b' RETURNING *;
----
id:integer|u:integer|v:text
1|10|b
INSERT 0 1

# An update sets its old key free for the rows behind it, and takes its new one from them.
INSERT INTO o VALUES (13, 10, 'x'), (14, 10, 'y') ON CONFLICT (u) DO UPDATE SET u = 11 RETURNING *;
----
id:integer|u:integer|v:text
1|11|b
14|10|y
INSERT 0 2

INSERT INTO o VALUES (15, 10, 'x'), (16, 12, 'y') ON CONFLICT (u) DO UPDATE SET u = 12;
----
ERROR: 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.

# A key that another row has is a duplicate, also for an update.
INSERT INTO o VALUES (17, 80, 'x') ON CONFLICT (u) DO UPDATE SET u = 81;
----
ERROR: 23505: duplicate key value violates unique constraint "o_u_key"
DETAIL: Key (u)=(81) already exists.

INSERT INTO o VALUES (2, 80, 'x') ON CONFLICT (u) DO UPDATE SET v = excluded.id || excluded.v RETURNING *;
----
id:integer|u:integer|v:text
8|80|2x
INSERT 0 1

SELECT * FROM o ORDER BY id;
----
id:integer|u:integer|v:text
1|11|b
2|46|∅
5|∅|old
6|∅|a
7|∅|b
8|80|2x
10|81|c
14|10|y
SELECT 8

# Several keys, with expressions and conditions.
CREATE TABLE k (id int PRIMARY KEY, a int, b text, n int DEFAULT 1);
----
CREATE TABLE

CREATE UNIQUE INDEX k_a ON k (a) WHERE b = 'on';
----
CREATE INDEX

CREATE UNIQUE INDEX k_b ON k (lower(b), a);
----
CREATE INDEX

INSERT INTO k VALUES (1, 1, 'on'), (2, 1, 'off');
----
INSERT 0 2

INSERT INTO k VALUES (3, 1, 'on') ON CONFLICT (a) DO NOTHING;
----
ERROR: 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification

INSERT INTO k VALUES (3, 1, 'on') ON CONFLICT (a) WHERE b = 'on' DO UPDATE SET n = k.n + 1 RETURNING *;
----
id:integer|a:integer|b:text|n:integer
1|1|on|2
INSERT 0 1

INSERT INTO k VALUES (4, 1, 'OFF') ON CONFLICT (a, lower(b)) DO UPDATE SET n = k.n + 1 RETURNING *;
----
id:integer|a:integer|b:text|n:integer
2|1|off|2
INSERT 0 1

INSERT INTO k VALUES (5, 1, 'ON') ON CONFLICT (a) WHERE b = 'on' DO NOTHING;
----
ERROR: 23505: duplicate key value violates unique constraint "k_b"
DETAIL: Key (lower(b), a)=(on, 1) already exists.

INSERT INTO k VALUES (6, 1, 'new') ON CONFLICT (a) WHERE b = 'on' DO NOTHING;
----
INSERT 0 1

INSERT INTO k VALUES (7, 1, 'OFF'), (8, 2, 'Off'), (8, 3, 'x') ON CONFLICT DO NOTHING RETURNING id;
----
id:integer
8
INSERT 0 1

INSERT INTO k VALUES (7, 1, 'x') ON CONFLICT (nothing) DO NOTHING;
----
ERROR: 42703: column "nothing" does not exist

EXPLAIN (COSTS OFF) INSERT INTO k VALUES (7, 1, 'x') ON CONFLICT (lower(b), a) DO NOTHING;
----
QUERY PLAN:text
Insert on k
  Conflict Resolution: NOTHING
  Conflict Arbiter Indexes: k_b
  ->  Result
EXPLAIN

SELECT * FROM k ORDER BY id;
----
id:integer|a:integer|b:text|n:integer
1|1|on|2
2|1|off|2
6|1|new|1
8|2|Off|1
SELECT 4

# What refers to a row that comes with the same statement is judged at its end.
CREATE TABLE tree (id int PRIMARY KEY, name text UNIQUE, parent int REFERENCES tree);
----
CREATE TABLE

INSERT INTO tree VALUES (1, 'root', NULL);
----
INSERT 0 1

INSERT INTO tree VALUES (2, 'root', NULL), (3, 'leaf', 1) ON CONFLICT (name) DO UPDATE SET parent = 3 RETURNING id, parent;
----
id:integer|parent:integer
1|3
3|1
INSERT 0 2

# Subqueries in DO UPDATE read the stored row and the proposed one.
CREATE TABLE stock (item int PRIMARY KEY, code text UNIQUE, n int);
----
CREATE TABLE

CREATE TABLE price (item int PRIMARY KEY, p int);
----
CREATE TABLE

INSERT INTO stock VALUES (1, 'a', 10), (2, 'b', 20);
----
INSERT 0 2

INSERT INTO price VALUES (1, 5), (2, 6), (3, 7);
----
INSERT 0 3

INSERT INTO stock VALUES (1, 'x', 3), (3, 'c', 30) ON CONFLICT (item) DO UPDATE SET n = stock.n + (SELECT p FROM price WHERE price.item = excluded.n) RETURNING *;
----
item:integer|code:text|n:integer
1|a|17
3|c|30
INSERT 0 2

INSERT INTO stock VALUES (9, 'b', 1), (8, 'd', (SELECT max(p) FROM price)) ON CONFLICT (code) DO UPDATE SET n = (SELECT sum(p) FROM price WHERE price.item > excluded.n AND price.item <> stock.item) RETURNING *;
----
item:integer|code:text|n:integer
2|b|7
8|d|7
INSERT 0 2

INSERT INTO stock VALUES (1, 'x', 3), (2, 'y', 3) ON CONFLICT (item) DO UPDATE SET n = (SELECT max(p) FROM price), code = excluded.code WHERE EXISTS (SELECT FROM price WHERE price.item = stock.item AND p > 5) RETURNING *;
----
item:integer|code:text|n:integer
2|y|7
INSERT 0 1

INSERT INTO stock SELECT item, 'z' || item, p FROM price ON CONFLICT (item) DO UPDATE SET (n, code) = (SELECT p, 'p' || p FROM price WHERE price.item = excluded.item) RETURNING *;
----
item:integer|code:text|n:integer
1|p5|5
2|p6|6
3|p7|7
INSERT 0 3

INSERT INTO stock VALUES (1, 'x', 3) ON CONFLICT (item) DO UPDATE SET n = excluded.n WHERE excluded.n IN (SELECT item FROM price) AND stock.n = ANY (SELECT p FROM price) RETURNING n;
----
n:integer
3
INSERT 0 1

INSERT INTO stock VALUES (1, 'x', 3) ON CONFLICT (item) DO UPDATE SET n = (SELECT p FROM price WHERE p > excluded.n);
----
ERROR: 21000: more than one row returned by a subquery used as an expression

# Libraries set all columns, those of the key too, also where they only want to know the row.
INSERT INTO stock VALUES (1, 'x', 4) ON CONFLICT (item) DO UPDATE SET item = excluded.item, n = excluded.n RETURNING *;
----
item:integer|code:text|n:integer
1|p5|4
INSERT 0 1

INSERT INTO stock VALUES (1, 'x', 5) ON CONFLICT (item) DO UPDATE SET item = excluded.item RETURNING *;
----
item:integer|code:text|n:integer
1|p5|4
INSERT 0 1

INSERT INTO stock VALUES (4, 'p5', 5) ON CONFLICT (code) DO UPDATE SET item = stock.item, n = 6 RETURNING *;
----
item:integer|code:text|n:integer
1|p5|6
INSERT 0 1

