# Views mean the same whatever is renamed, added or found first.
CREATE TABLE people (id int PRIMARY KEY, name text, born int)
----
CREATE TABLE

INSERT INTO people VALUES (1, 'Ada', 1815), (2, 'Emmy', 1882), (3, 'Grace', 1906)
----
INSERT 0 3

CREATE VIEW old AS SELECT * FROM people WHERE born < 1900
----
CREATE VIEW

SELECT * FROM old ORDER BY id
----
id:integer|name:text|born:integer
1|Ada|1815
2|Emmy|1882
SELECT 2

SELECT name FROM old WHERE id = 2
----
name:text
Emmy
SELECT 1

SELECT count(*) FROM old
----
count:bigint
2
SELECT 1

CREATE VIEW old AS SELECT 1
----
ERROR: 42P07: relation "old" already exists

CREATE OR REPLACE VIEW old AS SELECT id FROM people
----
ERROR: 42P16: cannot drop columns from view

CREATE OR REPLACE VIEW old AS SELECT *, born + 100 AS later FROM people WHERE born < 1900
----
CREATE VIEW

SELECT * FROM old ORDER BY id
----
id:integer|name:text|born:integer|later:integer
1|Ada|1815|1915
2|Emmy|1882|1982
SELECT 2

ALTER TABLE people ADD COLUMN extra text
----
ALTER TABLE

SELECT * FROM old WHERE id = 1
----
id:integer|name:text|born:integer|later:integer
1|Ada|1815|1915
SELECT 1

ALTER TABLE people RENAME TO persons
----
ALTER TABLE

ALTER TABLE persons RENAME COLUMN name TO called
----
ALTER TABLE

SELECT * FROM old WHERE id = 1
----
id:integer|name:text|born:integer|later:integer
1|Ada|1815|1915
SELECT 1

CREATE VIEW older (who, years) AS SELECT o.name, p.born FROM old o JOIN persons p USING (id) WHERE p.born < 1850
----
CREATE VIEW

SELECT * FROM older
----
who:text|years:integer
Ada|1815
SELECT 1

SELECT x.who FROM older x JOIN persons ON called = who
----
who:text
Ada
SELECT 1

DROP VIEW old
----
ERROR: 2BP01: cannot drop view old because other objects depend on it
DETAIL: view older depends on view old
HINT: Use DROP ... CASCADE to drop the dependent objects too.

DROP TABLE persons
----
ERROR: 2BP01: cannot drop table persons because other objects depend on it
DETAIL: view old depends on table persons
view older depends on table persons
HINT: Use DROP ... CASCADE to drop the dependent objects too.

ALTER TABLE persons DROP COLUMN born
----
ERROR: 2BP01: cannot drop column born of table persons because other objects depend on it
DETAIL: view old depends on column born of table persons
view older depends on column born of table persons
HINT: Use DROP ... CASCADE to drop the dependent objects too.

ALTER TABLE persons ALTER COLUMN born TYPE bigint
----
ERROR: 0A000: cannot alter type of a column used by a view or rule
DETAIL: rule _RETURN on view old depends on column "born"

INSERT INTO old VALUES (1)
----
ERROR: 23505: duplicate key value violates unique constraint "people_pkey"
DETAIL: Key (id)=(1) already exists.

DROP TABLE old
----
ERROR: 42809: "old" is not a table
HINT: Use DROP VIEW to remove a view.

DROP VIEW persons
----
ERROR: 42809: "persons" is not a view
HINT: Use DROP TABLE to remove a table.

CREATE VIEW twice AS SELECT id, id FROM persons
----
ERROR: 42701: column "id" specified more than once

CREATE VIEW grouped AS SELECT born / 100 AS century, count(*) AS n FROM persons GROUP BY 1
----
CREATE VIEW

SELECT * FROM grouped ORDER BY century
----
century:integer|n:bigint
18|2
19|1
SELECT 2

SELECT * FROM grouped WHERE n > 1
----
century:integer|n:bigint
18|2
SELECT 1

DROP TABLE persons CASCADE
----
NOTICE: 00000: drop cascades to 3 other objects
DETAIL: drop cascades to view old
drop cascades to view older
drop cascades to view grouped
DROP TABLE

SELECT * FROM old
----
ERROR: 42P01: relation "old" does not exist
POSITION: 15

DROP VIEW IF EXISTS old, older
----
NOTICE: 00000: view "old" does not exist, skipping
NOTICE: 00000: view "older" does not exist, skipping
DROP VIEW

# CREATE TABLE AS.
CREATE TABLE made AS SELECT 1 AS a, 'x' AS b UNION ALL SELECT 2, NULL
----
SELECT 2

SELECT * FROM made ORDER BY a
----
a:integer|b:text
1|x
2|∅
SELECT 2

CREATE TABLE IF NOT EXISTS made AS SELECT 1 AS a
----
NOTICE: 42P07: relation "made" already exists, skipping
CREATE TABLE AS

CREATE TABLE empty (x) AS SELECT a FROM made WITH NO DATA
----
CREATE TABLE AS

SELECT * FROM empty
----
x:integer
SELECT 0

CREATE TABLE alike (LIKE made, c int DEFAULT 3)
----
CREATE TABLE

INSERT INTO alike (a) VALUES (1) RETURNING *
----
a:integer|b:text|c:integer
1|∅|3
INSERT 0 1

