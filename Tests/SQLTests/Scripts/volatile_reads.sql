# A volatile function would have to see the rows that its statement has changed so far.
CREATE TABLE n (id int PRIMARY KEY, pos int)
----
CREATE TABLE

CREATE FUNCTION next_pos() RETURNS int LANGUAGE sql VOLATILE AS 'SELECT coalesce(max(pos), 0) + 1 FROM n'
----
CREATE FUNCTION

INSERT INTO n VALUES (1, next_pos())
----
?

INSERT INTO n SELECT 2, next_pos() RETURNING pos
----
?

UPDATE n SET pos = next_pos() WHERE id = 1 RETURNING pos
----
?

INSERT INTO n SELECT g, next_pos() FROM generate_series(3, 5) g
----
?

INSERT INTO n VALUES (3, next_pos()), (4, next_pos())
----
?

UPDATE n SET pos = next_pos()
----
?

INSERT INTO n VALUES (3, 9) RETURNING next_pos()
----
?

WITH w AS (DELETE FROM n RETURNING id) SELECT next_pos() FROM w
----
?

SELECT * FROM n ORDER BY id
----
?

ALTER FUNCTION next_pos STABLE
----
?

UPDATE n SET pos = next_pos() RETURNING pos
----
?

