# A volatile function would have to see the rows that its statement has changed so far.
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
ERROR: 0A000: reading "n" in the volatile function next_pos during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

INSERT INTO n VALUES (3, next_pos()), (4, next_pos())
----
ERROR: 0A000: reading "n" in the volatile function next_pos during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

UPDATE n SET pos = next_pos()
----
ERROR: 0A000: reading "n" in the volatile function next_pos during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

INSERT INTO n VALUES (3, 9) RETURNING next_pos()
----
ERROR: 0A000: reading "n" in the volatile function next_pos during a change of that table is not supported
POSITION: 39
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

WITH w AS (DELETE FROM n RETURNING id) SELECT next_pos() FROM w
----
ERROR: 0A000: reading "n" in the volatile function next_pos during a change of that table is not supported
POSITION: 47
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

SELECT * FROM n ORDER BY id
----
id:integer|pos:integer
1|3
2|2
SELECT 2

ALTER FUNCTION next_pos STABLE
----
ALTER FUNCTION

UPDATE n SET pos = next_pos() RETURNING pos
----
pos:integer
4
4
UPDATE 2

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
ERROR: 0A000: reading "g" in the volatile function top_b during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

UPDATE g SET id = id + 10 + above(0)
----
ERROR: 0A000: reading "g" in the volatile function above during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

UPDATE g SET c = pairs()
----
ERROR: 0A000: reading "g" in the volatile function pairs during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

UPDATE g SET c = top_b() + above(id) RETURNING c
----
c:integer
4
3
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
ERROR: 0A000: reading "numbered" in the volatile function so_far during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

INSERT INTO numbered SELECT k + 10, NULL, so_far() FROM numbered GROUP BY k
----
ERROR: 0A000: reading "numbered" in the volatile function so_far during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

MERGE INTO numbered USING generate_series(3, 4) s ON k = s WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT (k) VALUES (s)
----
ERROR: 0A000: reading "numbered" in the volatile function so_far during a change of that table is not supported
HINT: Declare the function STABLE if it need not see these changes, or change one row in each statement.

SELECT age(xmin) FROM numbered
----
ERROR: 0A000: the age of a transaction id is not supported
HINT: xmin tells whether a row has changed, not when. Order the rows by a column with a time.

