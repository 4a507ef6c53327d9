# Foreign keys that are judged when the transaction commits.
CREATE TABLE p (id int PRIMARY KEY)
----
CREATE TABLE

CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p DEFERRABLE INITIALLY DEFERRED)
----
CREATE TABLE

INSERT INTO c VALUES (1, 7)
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_p_fkey"
DETAIL: Key (p)=(7) is not present in table "p".

BEGIN
----
BEGIN
(in a block)

INSERT INTO c VALUES (1, 7)
----
INSERT 0 1
(in a block)

INSERT INTO p VALUES (7)
----
INSERT 0 1
(in a block)

COMMIT
----
COMMIT

BEGIN
----
BEGIN
(in a block)

DELETE FROM p
----
DELETE 1
(in a block)

INSERT INTO p VALUES (7)
----
INSERT 0 1
(in a block)

COMMIT
----
COMMIT

BEGIN
----
BEGIN
(in a block)

DELETE FROM p
----
DELETE 1
(in a block)

COMMIT
----
ERROR: 23503: update or delete on table "p" violates foreign key constraint "c_p_fkey" on table "c"
DETAIL: Key (id)=(7) is still referenced from table "c".

SELECT * FROM p, c
----
id:integer|id:integer|p:integer
7|1|7
SELECT 1

BEGIN
----
BEGIN
(in a block)

INSERT INTO c VALUES (2, 8)
----
INSERT 0 1
(in a block)

SET CONSTRAINTS ALL IMMEDIATE
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_p_fkey"
DETAIL: Key (p)=(8) is not present in table "p".
(in a failed block)

ROLLBACK
----
ROLLBACK

BEGIN
----
BEGIN
(in a block)

SET CONSTRAINTS c_p_fkey IMMEDIATE
----
SET CONSTRAINTS
(in a block)

INSERT INTO c VALUES (2, 8)
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_p_fkey"
DETAIL: Key (p)=(8) is not present in table "p".
(in a failed block)

ROLLBACK
----
ROLLBACK

BEGIN
----
BEGIN
(in a block)

INSERT INTO c VALUES (2, 8)
----
INSERT 0 1
(in a block)

DELETE FROM c WHERE id = 2
----
DELETE 1
(in a block)

COMMIT
----
COMMIT

BEGIN
----
BEGIN
(in a block)

SET CONSTRAINTS nothing DEFERRED
----
ERROR: 42704: constraint "nothing" does not exist
(in a failed block)

ROLLBACK
----
ROLLBACK

# What was judged after a savepoint is judged again when that is taken back: it may have relied on what came after.
DELETE FROM c
----
DELETE 1

BEGIN
----
BEGIN
(in a block)

INSERT INTO c VALUES (3, 9)
----
INSERT 0 1
(in a block)

SAVEPOINT s
----
SAVEPOINT
(in a block)

INSERT INTO p VALUES (9)
----
INSERT 0 1
(in a block)

SET CONSTRAINTS ALL IMMEDIATE
----
SET CONSTRAINTS
(in a block)

ROLLBACK TO s
----
ROLLBACK
(in a block)

COMMIT
----
ERROR: 23503: insert or update on table "c" violates foreign key constraint "c_p_fkey"
DETAIL: Key (p)=(9) is not present in table "p".

# The same for how constraints are judged.
BEGIN
----
BEGIN
(in a block)

SAVEPOINT s
----
SAVEPOINT
(in a block)

SET CONSTRAINTS ALL IMMEDIATE
----
SET CONSTRAINTS
(in a block)

ROLLBACK TO s
----
ROLLBACK
(in a block)

INSERT INTO c VALUES (3, 9)
----
INSERT 0 1
(in a block)

INSERT INTO p VALUES (9)
----
INSERT 0 1
(in a block)

COMMIT
----
COMMIT

