# A volatile function sees the rows that its statement has changed so far.
CREATE TABLE n (id int PRIMARY KEY, pos int)
----
CREATE TABLE

CREATE FUNCTION next_pos() RETURNS int LANGUAGE sql VOLATILE AS 'SELECT coalesce(max(pos), 0) + 1 FROM n'
----
CREATE FUNCTION

INSERT INTO n VALUES (1, next_pos())
----
INSERT 0 1

INSERT INTO n SELECT 2, next_pos() RETURNING pos
----
pos:integer
2
INSERT 0 1

UPDATE n SET pos = next_pos() WHERE id = 1 RETURNING pos
----
pos:integer
3
UPDATE 1

INSERT INTO n SELECT g, next_pos() FROM generate_series(3, 5) g
----
INSERT 0 3

INSERT INTO n VALUES (6, next_pos()), (7, next_pos())
----
INSERT 0 2

UPDATE n SET pos = next_pos()
----
UPDATE 7

INSERT INTO n VALUES (8, 90) RETURNING next_pos()
----
next_pos:integer
91
INSERT 0 1

WITH w AS (DELETE FROM n WHERE id > 6 RETURNING id) SELECT next_pos() FROM w
----
next_pos:integer
91
15
SELECT 2

SELECT * FROM n ORDER BY id
----
id:integer|pos:integer
1|9
2|10
3|11
4|12
5|13
6|14
SELECT 6

ALTER FUNCTION next_pos STABLE
----
ALTER FUNCTION

UPDATE n SET pos = next_pos() RETURNING pos
----
pos:integer
15
15
15
15
15
15
UPDATE 6

# A change of a column that the function reads, also by way of a generated column, a key or a join.
CREATE TABLE g (id int PRIMARY KEY, a int, b int GENERATED ALWAYS AS (a + 1) STORED, c int); INSERT INTO g (id, a) VALUES (1, 1), (2, 2);
CREATE FUNCTION top_b() RETURNS int LANGUAGE sql AS 'SELECT max(b) FROM g';
CREATE FUNCTION above(int) RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM g WHERE id > $1';
CREATE FUNCTION pairs() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM n JOIN g ON g.c = n.id'
----
CREATE TABLE
INSERT 0 2
CREATE FUNCTION
CREATE FUNCTION
CREATE FUNCTION

UPDATE g SET a = top_b()
----
UPDATE 2

UPDATE g SET id = id + 10 + above(0)
----
UPDATE 2

UPDATE g SET c = pairs()
----
UPDATE 2

UPDATE g SET c = top_b() + above(id) RETURNING c
----
c:integer
6
5
UPDATE 2

CREATE TABLE numbered (k int PRIMARY KEY, parent int REFERENCES numbered, n bigint);
CREATE FUNCTION so_far() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM numbered); END $$;
ALTER TABLE numbered ALTER n SET DEFAULT so_far()
----
CREATE TABLE
CREATE FUNCTION
ALTER TABLE

COPY numbered (k, parent) FROM STDIN;
<1	2
<2	1
<3	\N
----
COPY IN 2
COPY 3

COPY numbered (k, parent) FROM STDIN;
<4	5
----
COPY IN 2
ERROR: 23503: insert or update on table "numbered" violates foreign key constraint "numbered_parent_fkey"
DETAIL: Key (parent)=(5) is not present in table "numbered".

SELECT * FROM numbered
----
k:integer|parent:integer|n:bigint
1|2|0
2|1|1
3|∅|2
SELECT 3

UPDATE numbered SET n = 0 RETURNING so_far()
----
so_far:bigint
3
3
3
UPDATE 3

INSERT INTO numbered SELECT k + 10, NULL, so_far() FROM numbered GROUP BY k
----
INSERT 0 3

MERGE INTO numbered USING generate_series(3, 4) s ON k = s WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT (k) VALUES (s)
----
MERGE 2

SELECT age(xmin) FROM numbered
----
ERROR: 0A000: the age of a transaction id is not supported
HINT: xmin tells whether a row has changed, not when. Order the rows by a column with a time.

