# A cursor says which row is changed.
CREATE TABLE queue (id int PRIMARY KEY, state text, n int);
----
CREATE TABLE

INSERT INTO queue VALUES (1, 'new', 10), (2, 'new', 20), (3, 'old', 30), (4, 'new', 40);
----
INSERT 0 4

BEGIN;
----
BEGIN
(in a block)

DECLARE c CURSOR FOR SELECT state, n FROM queue q WHERE state = 'new' ORDER BY id FOR UPDATE;
----
DECLARE CURSOR
(in a block)

SAVEPOINT s;
----
SAVEPOINT
(in a block)

UPDATE queue SET state = 'done' WHERE CURRENT OF c;
----
ERROR: 24000: cursor "c" is not positioned on a row
(in a failed block)

ROLLBACK TO s;
----
ROLLBACK
(in a block)

FETCH c;
----
state:text|n:integer
new|10
FETCH 1
(in a block)

UPDATE queue SET state = 'done' WHERE CURRENT OF c RETURNING id, state, n;
----
id:integer|state:text|n:integer
1|done|10
UPDATE 1
(in a block)

FETCH 2 FROM c;
----
state:text|n:integer
new|20
new|40
FETCH 2
(in a block)

DELETE FROM queue AS x WHERE CURRENT OF c;
----
DELETE 1
(in a block)

SELECT * FROM queue ORDER BY id;
----
id:integer|state:text|n:integer
1|done|10
2|new|20
3|old|30
SELECT 3
(in a block)

FETCH c;
----
state:text|n:integer
FETCH 0
(in a block)

UPDATE queue SET state = 'done' WHERE CURRENT OF c;
----
ERROR: 24000: cursor "c" is not positioned on a row
(in a failed block)

ROLLBACK TO s;
----
ROLLBACK
(in a block)

DECLARE sums CURSOR FOR SELECT count(*) FROM queue;
----
DECLARE CURSOR
(in a block)

FETCH sums;
----
count:bigint
4
FETCH 1
(in a block)

SAVEPOINT s;
----
SAVEPOINT
(in a block)

UPDATE queue SET state = 'done' WHERE CURRENT OF sums;
----
ERROR: 24000: cursor "sums" is not a simply updatable scan of table "queue"
(in a failed block)

ROLLBACK TO s;
----
ROLLBACK
(in a block)

DELETE FROM queue WHERE CURRENT OF missing;
----
ERROR: 34000: cursor "missing" does not exist
(in a failed block)

ROLLBACK;
----
ROLLBACK

# Without a key that anybody named.
CREATE TABLE bare (v text);
----
CREATE TABLE

INSERT INTO bare VALUES ('a'), ('a');
----
INSERT 0 2

BEGIN;
----
BEGIN
(in a block)

DECLARE c SCROLL CURSOR FOR SELECT * FROM bare;
----
DECLARE CURSOR
(in a block)

FETCH c;
----
v:text
a
FETCH 1
(in a block)

UPDATE bare SET v = 'b' WHERE CURRENT OF c;
----
UPDATE 1
(in a block)

COMMIT;
----
COMMIT

SELECT v FROM bare ORDER BY v;
----
v:text
a
b
SELECT 2

# Another statement has given the row's key to another row.
BEGIN;
----
BEGIN
(in a block)

DECLARE c CURSOR FOR SELECT id FROM queue WHERE id = 1;
----
DECLARE CURSOR
(in a block)

MOVE c;
----
MOVE 1
(in a block)

UPDATE queue SET id = CASE id WHEN 1 THEN 9 ELSE 1 END WHERE id IN (1, 3);
----
UPDATE 2
(in a block)

DELETE FROM queue WHERE CURRENT OF c RETURNING id;
----
id:integer
9
DELETE 1
(in a block)

ROLLBACK;
----
ROLLBACK

