# The ways to rows that applications count on.
CREATE TABLE people (id int PRIMARY KEY, email varchar(40) UNIQUE, name text, score int, boss int, note text);
----
CREATE TABLE

INSERT INTO people SELECT g, 'e' || g, 'n' || g, nullif(g % 500, 0), CASE WHEN g > 2 THEN g / 3 END FROM generate_series(1, 1000) g;
----
INSERT 0 1000

CREATE INDEX ON people (name);
----
CREATE INDEX

CREATE INDEX ON people (score DESC NULLS LAST);
----
CREATE INDEX

CREATE INDEX ON people (boss);
----
CREATE INDEX

ANALYZE people;
----
ANALYZE

# OR: each branch by its own key.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id, note FROM people WHERE email = 'e5' OR name = 'n5' OR id BETWEEN 7 AND 8;
----
QUERY PLAN:text
Bitmap Heap Scan on people (actual rows=3 loops=1)
  Storage Filter: (((email)::text = 'e5'::text) OR (name = 'n5'::text) OR ((id >= 7) AND (id <= 8)))
  Runs At: leader of tablet 1000
  Storage Rows Read: 7
  ->  BitmapOr
        ->  Bitmap Index Scan on people_email_key
              Index Cond: (email = 'e5'::text)
              Tablets: 1 of 1
        ->  Bitmap Index Scan on people_name_idx
              Index Cond: (name = 'n5'::text)
              Tablets: 1 of 1
        ->  Bitmap Index Scan on people_pkey
              Index Cond: ((id >= 7) AND (id <= 8))
              Tablets: 1 of 1
EXPLAIN

SELECT id, note FROM people WHERE email = 'e5' OR name = 'n5' OR id BETWEEN 7 AND 8 ORDER BY id;
----
id:integer|note:text
5|∅
7|∅
8|∅
SELECT 3

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id FROM people WHERE id < 3 OR id > 998;
----
QUERY PLAN:text
Index Scan using people_pkey on people (actual rows=4 loops=1)
  Index Cond: ((id < 3) OR (id > 998))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 4
EXPLAIN

EXPLAIN (COSTS OFF) UPDATE people SET note = 'x' WHERE email = 'e5' OR name = 'n6';
----
QUERY PLAN:text
Update on people
  ->  Bitmap Heap Scan on people
        Storage Filter: (((email)::text = 'e5'::text) OR (name = 'n6'::text))
        ->  BitmapOr
              ->  Bitmap Index Scan on people_email_key
                    Index Cond: (email = 'e5'::text)
                    Tablets: 1 of 1
              ->  Bitmap Index Scan on people_name_idx
                    Index Cond: (name = 'n6'::text)
                    Tablets: 1 of 1
EXPLAIN

UPDATE people SET note = 'x' WHERE email = 'e5' OR name = 'n6' OR name = 'n5' RETURNING id;
----
id:integer
5
6
UPDATE 2

SELECT id FROM people WHERE email = 'e5' OR name = 'n6' ORDER BY id DESC LIMIT 1 FOR UPDATE;
----
id:integer
6
SELECT 1

# A branch without an index, or with most rows, takes a scan.
EXPLAIN (COSTS OFF) SELECT id FROM people WHERE email = 'e5' OR note = 'x';
----
QUERY PLAN:text
Seq Scan on people
  Storage Filter: (((email)::text = 'e5'::text) OR (note = 'x'::text))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT note FROM people WHERE email = 'e5' OR score > 5;
----
QUERY PLAN:text
Seq Scan on people
  Storage Filter: (((email)::text = 'e5'::text) OR (score > 5))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

# IS NULL
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id, name FROM people WHERE boss IS NULL;
----
QUERY PLAN:text
Index Scan using people_boss_idx on people (actual rows=2 loops=1)
  Index Cond: (boss IS NULL)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 4
EXPLAIN

EXPLAIN (COSTS OFF) SELECT id, name FROM people WHERE boss IS NULL AND id > 5 ORDER BY id LIMIT 3;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Index Scan using people_boss_idx on people
        Index Cond: ((boss IS NULL) AND (id > 5))
        Tablets: 1 of 1
EXPLAIN

# NULLs at the declared end.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT score, note FROM people ORDER BY score DESC NULLS LAST LIMIT 3 OFFSET 1;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Merge Append (actual rows=4 loops=1)
        Sort Key: score DESC NULLS LAST
        ->  Index Scan using people_score_idx on people (actual rows=4 loops=1)
              Index Filter: (score IS NOT NULL)
              Tablets: 1 of 1
              Storage Rows Read: 8
        ->  Index Scan using people_score_idx on people (actual rows=2 loops=1)
              Index Cond: (score IS NULL)
              Tablets: 1 of 1
              Storage Rows Read: 4
EXPLAIN

SELECT score FROM people ORDER BY score DESC NULLS LAST LIMIT 3 OFFSET 1;
----
score:integer
499
498
498
SELECT 3

SELECT score FROM people ORDER BY score NULLS FIRST LIMIT 3;
----
score:integer
∅
∅
1
SELECT 3

SELECT score FROM people ORDER BY score NULLS FIRST LIMIT 3 FOR UPDATE;
----
score:integer
∅
∅
1
SELECT 3

SELECT score FROM people ORDER BY score DESC NULLS LAST LIMIT 9223372036854775807 OFFSET 997;
----
score:integer
1
∅
∅
SELECT 3

EXPLAIN (COSTS OFF) SELECT score FROM people WHERE score < 9 ORDER BY score DESC NULLS LAST LIMIT 3;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Index Only Scan using people_score_idx on people
        Index Cond: (score < 9)
        Tablets: 1 of 1
EXPLAIN

# LIKE with a parameter
PREPARE named (text) AS SELECT id, email FROM people WHERE name LIKE $1 ORDER BY id;
----
PREPARE

SET my.pattern = 'n100%';
----
SET

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT email FROM people WHERE name LIKE current_setting('my.pattern');
----
QUERY PLAN:text
Index Scan using people_name_idx on people (actual rows=2 loops=1)
  Index Cond: ((name >= 'n100'::text) AND (name < 'n101'::text))
  Index Filter: (name ~~ $1)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 4
EXPLAIN

EXECUTE named ('n100%');
----
id:integer|email:character varying(40)
100|e100
1000|e1000
SELECT 2

EXECUTE named ('%000');
----
id:integer|email:character varying(40)
1000|e1000
SELECT 1

EXECUTE named (NULL);
----
id:integer|email:character varying(40)
SELECT 0

# A join shows by which values it looks rows up.
EXPLAIN (COSTS OFF) SELECT s.name, b.name FROM people p JOIN people s ON s.boss = p.id JOIN people b ON b.id = p.boss WHERE p.email = 'e30';
----
QUERY PLAN:text
Nested Loop
  Runs At: leader of tablet 1000
  ->  Nested Loop
        ->  Index Scan using people_email_key on people p
              Index Cond: (email = 'e30'::text)
              Tablets: 1 of 1
        ->  Index Scan using people_pkey on people b
              Index Cond: (id = p.boss)
  ->  Index Scan using people_boss_idx on people s
        Index Cond: (boss = p.id)
EXPLAIN

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT s.name, b.name FROM people p JOIN people s ON s.boss = p.id JOIN people b ON b.id = p.boss WHERE p.email = 'e30';
----
QUERY PLAN:text
Nested Loop (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Nested Loop (actual rows=1 loops=1)
        ->  Index Scan using people_email_key on people p (actual rows=1 loops=1)
              Index Cond: (email = 'e30'::text)
              Tablets: 1 of 1
              Storage Rows Read: 2
        ->  Index Scan using people_pkey on people b (actual rows=1 loops=1)
              Index Cond: (id = p.boss)
              Storage Rows Read: 1
  ->  Index Scan using people_boss_idx on people s (actual rows=3 loops=1)
        Index Cond: (boss = p.id)
        Storage Rows Read: 6
EXPLAIN

EXPLAIN (COSTS OFF) SELECT count(s.name) FROM people p JOIN people s ON s.boss = p.id;
----
QUERY PLAN:text
Aggregate
  Runs At: leader of tablet 1000
  ->  Hash Join
        Hash Cond: (s.boss = p.id)
        ->  Seq Scan on people s
              Tablets: 1 of 1
        ->  Hash
              ->  Seq Scan on people p
                    Tablets: 1 of 1
EXPLAIN

# A join that was planned for other parameters.
PREPARE staff (int, int) AS SELECT count(*), min(s.name) FROM people p LEFT JOIN people s ON s.boss = p.id AND s.id > $2 WHERE p.id < $1;
----
PREPARE

EXECUTE staff (3, 0);
----
count:bigint|min:text
6|n3
SELECT 1

EXECUTE staff (4, 7);
----
count:bigint|min:text
5|n10
SELECT 1

EXECUTE staff (900, 500);
----
count:bigint|min:text
1232|n1000
SELECT 1

EXECUTE staff (NULL, 0);
----
count:bigint|min:text
0|∅
SELECT 1

EXECUTE staff (3, NULL);
----
count:bigint|min:text
2|∅
SELECT 1

# The leader finds the rows of a rare term. The gateway intersects frequent ones, and reads only the rows that have all.
CREATE TABLE tagged (id int PRIMARY KEY, tags int[]);
----
CREATE TABLE

INSERT INTO tagged SELECT i, ARRAY[i % 7, 10 + i % 11, 100 + i % 500] FROM generate_series(1, 2000) i;
----
INSERT 0 2000

CREATE INDEX ON tagged USING gin (tags);
----
CREATE INDEX

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id FROM tagged WHERE tags @> ARRAY[3, 103];
----
QUERY PLAN:text
Bitmap Heap Scan on tagged (actual rows=1 loops=1)
  Storage Filter: (tags @> ARRAY[3, 103])
  Runs At: leader of tablet 1000
  Storage Rows Read: 76
  ->  Bitmap Index Scan on tagged_tags_idx
        Index Cond: (tags @> ARRAY[3, 103])
        Tablets: 1 of 1
EXPLAIN

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id FROM tagged WHERE tags @> ARRAY[3, 13];
----
QUERY PLAN:text
Bitmap Heap Scan on tagged (actual rows=26 loops=1)
  Storage Filter: (tags @> ARRAY[3, 13])
  Storage Nodes: 1
  Storage Round Trips: 5
  Storage Read Requests: 5
  Storage Rows Read: 560
  Storage Rows Returned: 560
  ->  Bitmap Index Scan on tagged_tags_idx
        Index Cond: (tags @> ARRAY[3, 13])
        Tablets: 1 of 1
EXPLAIN

CREATE TABLE posts (id int PRIMARY KEY, title text, state text, at timestamp(3));
----
CREATE TABLE

CREATE TABLE labels (post int, tag int, PRIMARY KEY (tag, post));
----
CREATE TABLE

INSERT INTO posts SELECT i, 'T' || i, CASE WHEN i % 100 = 7 THEN 'new' ELSE 'done' END, timestamp '2024-01-01' + i * interval '1 hour' FROM generate_series(1, 3000) i;
----
INSERT 0 3000

INSERT INTO labels SELECT i, i % 600 FROM generate_series(1, 3000) i;
----
INSERT 0 3000

CREATE INDEX ON posts (at); CREATE INDEX ON posts (lower(title)); CREATE INDEX ON posts (state, at); CREATE INDEX fresh ON posts (id) WHERE state = 'new'; ANALYZE posts, labels;
----
CREATE INDEX
CREATE INDEX
CREATE INDEX
CREATE INDEX
ANALYZE

# A time of another type bounds a key.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT title FROM posts WHERE at > timestamptz '2024-05-04 20:00:00.000001+00';
----
QUERY PLAN:text
Index Scan using posts_at_idx on posts (actual rows=4 loops=1)
  Index Cond: (at >= LEAST(((('2024-05-04 20:00:00.000001+00'::timestamp with time zone + '-48:00:00'::interval))::timestamp without time zone + '48:00:00'::interval), ((('2024-05-04 20:00:00.000001+00'::timestamp with time zone + '00:00:00'::interval))::timestamp without time zone + '00:00:00'::interval), ((('2024-05-04 20:00:00.000001+00'::timestamp with time zone + '48:00:00'::interval))::timestamp without time zone + '-48:00:00'::interval)))
  Index Filter: (at > '2024-05-04 20:00:00.000001+00'::timestamp with time zone)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 8
EXPLAIN

# An index on an expression has no statistics, and is used.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT at FROM posts WHERE lower(title) = 't77';
----
QUERY PLAN:text
Index Scan using posts_lower_idx on posts (actual rows=1 loops=1)
  Index Cond: (lower(title) = 't77'::text)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 2
EXPLAIN

# A partial index has the first rows of its condition.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT title FROM posts WHERE state = 'new' ORDER BY id LIMIT 1;
----
QUERY PLAN:text
Limit (actual rows=1 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Scan using fresh on posts (actual rows=1 loops=1)
        Storage Filter: (state = 'new'::text)
        Tablets: 1 of 1
        Storage Rows Read: 2
EXPLAIN

# The few rows of an EXISTS choose those around it.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT title FROM posts p WHERE EXISTS (SELECT 1 FROM labels l WHERE l.post = p.id AND l.tag = 3 LIMIT 1);
----
QUERY PLAN:text
Nested Loop (actual rows=5 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Scan using labels_pkey on labels l (actual rows=5 loops=1)
        Index Cond: (tag = 3)
        Tablets: 1 of 1
        Storage Rows Read: 5
  ->  Index Scan using posts_pkey on posts p (actual rows=1 loops=5)
        Index Cond: (id = l.post)
        Storage Rows Read: 5
EXPLAIN

# A parameter turns a condition on.
PREPARE optional (int) AS SELECT title FROM posts WHERE $1 IS NULL OR id = $1;
----
PREPARE

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) EXECUTE optional (7);
----
QUERY PLAN:text
Index Scan using posts_pkey on posts (actual rows=1 loops=1)
  Index Cond: (id = $1)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
  Storage Rows Read: 1
EXPLAIN

# A leader aggregates JSON for the first rows only.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT p.id, (SELECT jsonb_agg(l.post) FROM labels l WHERE l.tag = p.id) FROM posts p ORDER BY p.id LIMIT 2;
----
QUERY PLAN:text
Limit (actual rows=2 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Scan using posts_pkey on posts p (actual rows=2 loops=1)
        Tablets: 1 of 1
        Storage Rows Read: 2
  SubPlan 1
    ->  Aggregate (actual rows=1 loops=2)
          Storage Rows Read: 10
          ->  Index Scan using labels_pkey on labels l
                Index Cond: (tag = p.id)
EXPLAIN

# The first distinct rows of a join come in the order of a key.
CREATE INDEX ON labels (post);
----
CREATE INDEX

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT DISTINCT p.* FROM posts p JOIN labels l ON l.post = p.id ORDER BY p.id LIMIT 3;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  GroupAggregate (actual rows=3 loops=1)
        Group Key: p.id, p.title, p.state, p.at
        ->  Nested Loop (actual rows=4 loops=1)
              ->  Index Only Scan using labels_post_idx on labels l (actual rows=4 loops=1)
                    Tablets: 1 of 1
                    Storage Rows Read: 4
              ->  Index Scan using posts_pkey on posts p (actual rows=1 loops=4)
                    Index Cond: (id = l.post)
                    Storage Rows Read: 4
EXPLAIN

# An index has only the first column of an order.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id FROM posts ORDER BY at DESC, title LIMIT 3;
----
QUERY PLAN:text
Limit (actual rows=3 loops=1)
  Runs At: leader of tablet 1000
  ->  Incremental Sort (actual rows=3 loops=1)
        Sort Key: at DESC, title
        Presorted Key: at
        ->  Index Scan Backward using posts_at_idx on posts (actual rows=4 loops=1)
              Tablets: 1 of 1
              Storage Rows Read: 8
EXPLAIN

# A query in FROM, a table of WITH and the branches of a UNION learn what the query around them asks for.
EXPLAIN (COSTS OFF) SELECT * FROM (SELECT id, name FROM people WHERE note IS NULL) s ORDER BY name LIMIT 2;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Index Scan using people_name_idx on people
        Storage Filter: (note IS NULL)
        Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) WITH known AS (SELECT * FROM people WHERE note IS NULL) SELECT id FROM known WHERE email = 'e5';
----
QUERY PLAN:text
Index Scan using people_email_key on people
  Index Cond: (email = 'e5'::text)
  Storage Filter: (note IS NULL)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM (SELECT id, name FROM people UNION ALL SELECT id, title FROM posts) s WHERE id > 7 ORDER BY id LIMIT 2;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Merge Append
        Sort Key: id
        ->  Index Scan using people_pkey on people
              Index Cond: (id > 7)
              Tablets: 1 of 1
        ->  Index Scan using posts_pkey on posts
              Index Cond: (id > 7)
              Tablets: 1 of 1
EXPLAIN

# The next page, where each value is a parameter of its own.
PREPARE next_page (text, text, int) AS SELECT id FROM people WHERE name > $1 OR (name = $2 AND id > $3) ORDER BY name LIMIT 2;
----
PREPARE

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) EXECUTE next_page ('n5', 'n5', 5);
----
QUERY PLAN:text
Limit (actual rows=2 loops=1)
  Runs At: leader of tablet 1000
  ->  Index Only Scan using people_name_idx on people (actual rows=2 loops=1)
        Index Cond: (name >= LEAST($1, $2))
        Storage Filter: ((name > $1) OR ((name = $2) AND (id > $3)))
        Tablets: 1 of 1
        Storage Rows Read: 3
EXPLAIN

# A pattern has a prefix also in a branch of OR, and as a regular expression.
PREPARE sought (int, text) AS SELECT note FROM people WHERE id = $1 OR name LIKE $2;
----
PREPARE

EXPLAIN (COSTS OFF) EXECUTE sought (1, 'n99%');
----
QUERY PLAN:text
Bitmap Heap Scan on people
  Storage Filter: ((id = $1) OR (name ~~ $2))
  Runs At: leader of tablet 1000
  ->  BitmapOr
        ->  Bitmap Index Scan on people_name_idx
              Index Cond: ((name >= 'n99'::text) AND (name < 'n9:'::text))
              Index Filter: (name ~~ $2)
              Tablets: 1 of 1
        ->  Bitmap Index Scan on people_pkey
              Index Cond: (id = $1)
              Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) SELECT note FROM people WHERE name ~ '^n99\d';
----
QUERY PLAN:text
Index Scan using people_name_idx on people
  Index Cond: ((name >= 'n99'::text) AND (name < 'n9:'::text))
  Index Filter: (name ~ '^n99\d'::text)
  Storage Filter: (name ~ '^n99\d'::text)
  Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) SELECT min(name), max(boss) FROM people;
----
QUERY PLAN:text
Aggregate
  Runs At: leader of tablet 1000
  ->  Append
        ->  Limit
              ->  Index Scan using people_name_idx on people
                    Index Filter: (name IS NOT NULL)
                    Tablets: 1 of 1
        ->  Limit
              ->  Index Scan Backward using people_boss_idx on people
                    Index Filter: (boss IS NOT NULL)
                    Tablets: 1 of 1
EXPLAIN

# The first groups of a join come from the first rows of one table.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT p.id, count(l.tag) FROM posts p LEFT JOIN labels l ON l.post = p.id GROUP BY p.id ORDER BY p.id LIMIT 2;
----
QUERY PLAN:text
Limit (actual rows=2 loops=1)
  Runs At: leader of tablet 1000
  ->  GroupAggregate (actual rows=2 loops=1)
        Group Key: p.id
        ->  Nested Loop Left Join (actual rows=3 loops=1)
              ->  Index Scan using posts_pkey on posts p (actual rows=3 loops=1)
                    Tablets: 1 of 1
                    Storage Rows Read: 3
              ->  Index Only Scan using labels_post_idx on labels l (actual rows=1 loops=3)
                    Index Cond: (post = p.id)
                    Storage Rows Read: 3
EXPLAIN

# The newest rows are few.
EXPLAIN (COSTS OFF) SELECT title FROM posts WHERE at > now() + interval '170 days';
----
QUERY PLAN:text
Index Scan using posts_at_idx on posts
  Index Cond: (at >= LEAST(((((now() + '170 days'::interval) + '-48:00:00'::interval))::timestamp without time zone + '48:00:00'::interval), ((((now() + '170 days'::interval) + '00:00:00'::interval))::timestamp without time zone + '00:00:00'::interval), ((((now() + '170 days'::interval) + '48:00:00'::interval))::timestamp without time zone + '-48:00:00'::interval)))
  Index Filter: (at > (now() + '170 days'::interval))
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

CREATE TABLE loans (id int PRIMARY KEY, state text, due int); CREATE INDEX urgent ON loans (due) WHERE state IN ('late', 'lost');
----
CREATE TABLE
CREATE INDEX

# A partial index serves a condition that implies its predicate, and its scan does not test that.
EXPLAIN (COSTS OFF) SELECT id FROM loans WHERE state = 'late' ORDER BY due LIMIT 1;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1000
  ->  Index Scan using urgent on loans
        Storage Filter: (state = 'late'::text)
        Tablets: 1 of 1
EXPLAIN

EXPLAIN (COSTS OFF) SELECT max(due) FROM loans WHERE state IN ('late', 'lost');
----
QUERY PLAN:text
Aggregate
  Runs At: leader of tablet 1000
  ->  Limit
        ->  Index Only Scan Backward using urgent on loans
              Storage Filter: (due IS NOT NULL)
              Tablets: 1 of 1
EXPLAIN

# A later part of a statement looks a changed table's rows up by their keys.
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) WITH changed AS (UPDATE posts SET title = 'other' WHERE id = 5) SELECT title FROM posts WHERE id = 5;
----
QUERY PLAN:text
Index Scan using posts_pkey on posts (actual rows=1 loops=1)
  Index Cond: (id = 5)
  Tablets: 1 of 1
  Storage Nodes: 1
  Storage Round Trips: 1
  Storage Read Requests: 1
  Storage Rows Read: 1
  Storage Rows Returned: 1
  CTE changed
    ->  Update on posts
          ->  Index Scan using posts_pkey on posts
                Index Cond: (id = 5)
                Tablets: 1 of 1
EXPLAIN

# A loop over documents cannot count on runs that repeat, so the other side leads and uses their index.
CREATE TABLE papers AS SELECT g AS id, jsonb_build_object('boss', g % 2000) AS facts FROM generate_series(1, 6000) g;
----
SELECT 6000

CREATE INDEX ON papers USING gin (facts);
----
CREATE INDEX

ANALYZE papers;
----
ANALYZE

EXPLAIN (COSTS OFF) SELECT p.id FROM people JOIN papers p ON facts @> jsonb_build_object('boss', boss) WHERE people.id < 800;
----
QUERY PLAN:text
Nested Loop
  ->  Index Scan using people_pkey on people
        Index Cond: (id < 800)
        Tablets: 1 of 1
  ->  Bitmap Heap Scan on papers p
        Storage Filter: (facts @> jsonb_build_object('boss'::unknown, people.boss))
        ->  Bitmap Index Scan on papers_facts_idx
              Index Cond: (facts @> jsonb_build_object('boss'::unknown, people.boss))
              Tablets: 1 of 1
EXPLAIN

