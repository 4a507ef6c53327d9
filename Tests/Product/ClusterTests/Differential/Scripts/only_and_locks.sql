-- A partitioned table has no rows of its own.
CREATE TABLE trips (id int PRIMARY KEY, n int) PARTITION BY RANGE (id)
CREATE TABLE near PARTITION OF trips FOR VALUES FROM (0) TO (10)
CREATE TABLE far PARTITION OF trips FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (id)
CREATE TABLE farther PARTITION OF far DEFAULT
INSERT INTO trips VALUES (1, 1), (11, 1)
SELECT (SELECT count(*) FROM ONLY trips), (SELECT max(id) FROM ONLY far), (SELECT count(*) FROM ONLY near)
SELECT * FROM trips a LEFT JOIN ONLY trips b USING (id)
SELECT tableoid::regclass, * FROM ONLY trips WHERE id = 1 FOR UPDATE
SELECT * FROM ONLY far FOR UPDATE
SELECT id, n FROM ONLY trips GROUP BY id
UPDATE ONLY trips SET n = 2 WHERE id = 1
UPDATE ONLY far SET n = 2 RETURNING *
UPDATE ONLY near SET n = 3
UPDATE trips a SET n = 4 FROM ONLY trips b
DELETE FROM ONLY trips
DELETE FROM ONLY far USING near
WITH moved AS (DELETE FROM ONLY trips WHERE id < 5 RETURNING *) INSERT INTO near SELECT * FROM moved
MERGE INTO ONLY trips USING (VALUES (1)) s (id) ON trips.id = s.id WHEN MATCHED THEN DELETE
MERGE INTO ONLY far USING (VALUES (11)) s (id) ON far.id = s.id WHEN MATCHED THEN DELETE
CREATE VIEW own AS SELECT * FROM ONLY trips
SELECT pg_get_viewdef('own')
INSERT INTO own VALUES (2, 2)
TABLE own
DELETE FROM own
CREATE FUNCTION purge() RETURNS void LANGUAGE sql BEGIN ATOMIC DELETE FROM ONLY trips; END
SELECT purge()
TABLE trips
-- Locks of tables.
CREATE TABLE plain (id int)
CREATE VIEW shown AS TABLE plain
CREATE VIEW held AS SELECT relname, mode, granted FROM pg_locks JOIN pg_class c ON c.oid = relation WHERE pid = pg_backend_pid() AND relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p')
BEGIN
LOCK plain IN ACCESS SHARE MODE
LOCK plain IN SHARE MODE
LOCK trips
SAVEPOINT s
LOCK shown IN ROW SHARE MODE
TABLE held
ROLLBACK TO s
LOCK ONLY trips IN ROW EXCLUSIVE MODE
TABLE held
COMMIT
TABLE held
BEGIN
CREATE INDEX ON plain (id)
TABLE held
ALTER TABLE plain ADD n int
CREATE TABLE fresh (id int)
TABLE held
SAVEPOINT s
LOCK trips
TRUNCATE trips
INSERT INTO trips VALUES (3, 3)
ROLLBACK TO s
TABLE held
-- PREPARE TRANSACTION ends its block, also where it fails.
CREATE TEMPORARY TABLE scratch (a int)
SAVEPOINT s
PREPARE TRANSACTION 'refused' -- fails
TABLE held
TABLE fresh -- fails
BEGIN
SELECT 1 / 0 -- fails
PREPARE TRANSACTION 'failed'
TABLE plain
