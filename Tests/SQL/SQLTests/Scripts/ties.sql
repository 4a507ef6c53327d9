# FETCH … WITH TIES. All of this is PostgreSQL's answer.
CREATE TABLE scored (id int PRIMARY KEY, score int, team text);
INSERT INTO scored VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 20, 'a'), (4, 30, 'b'), (5, 30, 'a'), (6, NULL, 'a');
----
CREATE TABLE
INSERT 0 6

SELECT score FROM scored ORDER BY score FETCH FIRST 2 ROWS WITH TIES;
----
score:integer
10
20
20
SELECT 3

SELECT score FROM scored ORDER BY score OFFSET 2 FETCH FIRST 2 ROWS WITH TIES;
----
score:integer
20
30
30
SELECT 3

SELECT score FROM scored ORDER BY score DESC NULLS LAST FETCH FIRST 3 ROWS WITH TIES;
----
score:integer
30
30
20
20
SELECT 4

SELECT score FROM scored ORDER BY score FETCH FIRST 0 ROWS WITH TIES;
----
score:integer
SELECT 0

SELECT count(*) FROM scored GROUP BY team, score ORDER BY count(*) DESC FETCH FIRST 1 ROW WITH TIES;
----
count:bigint
1
1
1
1
1
1
SELECT 6

# In the order of the key, no two rows are alike.
SELECT id FROM scored ORDER BY id FETCH FIRST 2 ROWS WITH TIES;
----
id:integer
1
2
SELECT 2

SELECT score FROM scored UNION ALL SELECT 10 ORDER BY score FETCH FIRST 1 ROW WITH TIES;
----
score:integer
10
10
SELECT 2

SELECT id FROM scored FETCH FIRST 1 ROW WITH TIES;
----
ERROR: 42601: WITH TIES cannot be specified without ORDER BY clause

CREATE VIEW best AS SELECT score FROM scored ORDER BY score OFFSET 1 FETCH FIRST 2 ROWS WITH TIES; SELECT * FROM best; SELECT pg_get_viewdef('best');
----
CREATE VIEW
score:integer
20
20
SELECT 2
pg_get_viewdef:text
 SELECT scored.score
   FROM scored
  ORDER BY scored.score
 OFFSET 1
 FETCH FIRST (2) ROWS WITH TIES;
SELECT 1

