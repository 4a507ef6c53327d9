-- The body of a new function may call that function, but no missing one of the same name.
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT toll(n, n)' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT toll(n::text)' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT pg_catalog.toll(n)' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT toll(n) + nothing(n)' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT toll(n) > 0' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql SET search_path = pg_catalog AS 'SELECT toll(n)' -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql RETURN toll(n) -- fails
CREATE FUNCTION toll(n int) RETURNS int LANGUAGE sql AS 'SELECT CASE WHEN n = 0 THEN 0 ELSE n + toll(n - 1) END'
SELECT toll(4)
CREATE OR REPLACE FUNCTION toll(n int DEFAULT 0) RETURNS int LANGUAGE sql AS 'SELECT CASE WHEN n = 0 THEN 7 ELSE toll() END'
CREATE FUNCTION toll(n text) RETURNS int LANGUAGE sql AS $$ SELECT CASE WHEN n = '' THEN toll(1) ELSE toll(''::text) + 1 END $$
SELECT toll(4), toll('x'::text)
CREATE FUNCTION countdown(n int) RETURNS SETOF int LANGUAGE sql AS 'SELECT n UNION ALL SELECT c FROM generate_series(n - 1, n - 1 - (n = 0)::int) m, countdown(m) c'
SELECT * FROM countdown(3)
CREATE FUNCTION halves(n int, OUT steps int, OUT rest int) LANGUAGE sql STRICT AS 'SELECT coalesce((halves(nullif(n / 2, 0))).steps, 0) + 1, n % 2'
SELECT * FROM halves(9)
CREATE PROCEDURE again(n int) LANGUAGE sql AS 'CALL again(n, n)' -- fails
CREATE PROCEDURE again(n int) LANGUAGE sql AS 'CALL again(n)'
-- A session that cancels itself fails in the same statement.
CREATE TABLE marks (n int)
SELECT pg_cancel_backend(pg_backend_pid()) -- fails
INSERT INTO marks SELECT 1 WHERE pg_cancel_backend(pg_backend_pid()) -- fails
SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = pg_backend_pid() -- fails
DO $$ BEGIN PERFORM pg_cancel_backend(pg_backend_pid()); INSERT INTO marks VALUES (2); EXCEPTION WHEN OTHERS THEN INSERT INTO marks VALUES (3); END $$ -- fails
DO $$ BEGIN PERFORM pg_cancel_backend(pg_backend_pid()); INSERT INTO marks VALUES (4); EXCEPTION WHEN query_canceled THEN INSERT INTO marks VALUES (5); END $$
TABLE marks
BEGIN
SELECT pg_cancel_backend(pg_backend_pid()) -- fails
SELECT 1 -- fails
ROLLBACK
