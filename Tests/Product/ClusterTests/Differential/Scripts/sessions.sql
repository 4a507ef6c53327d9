-- A chained transaction keeps its characteristics when it fails.
BEGIN ISOLATION LEVEL SERIALIZABLE, READ ONLY, DEFERRABLE
COMMIT AND CHAIN
SELECT 1 / 0 -- fails
ROLLBACK AND CHAIN
SELECT 1 / 0 -- fails
COMMIT AND CHAIN
SELECT current_setting('transaction_isolation'), current_setting('transaction_read_only'), current_setting('transaction_deferrable')
ROLLBACK
BEGIN ISOLATION LEVEL REPEATABLE READ
ROLLBACK AND CHAIN
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE
SELECT 1 / 0 -- fails
ROLLBACK AND CHAIN
SHOW transaction_isolation
ROLLBACK
SHOW transaction_isolation
-- READ ONLY ends with its savepoint.
CREATE TABLE t (k int PRIMARY KEY)
BEGIN
SAVEPOINT s
SET TRANSACTION READ ONLY
SELECT count(*) FROM t
RELEASE s
INSERT INTO t SELECT generate_series(1, 5)
COMMIT
BEGIN
SAVEPOINT s
SET TRANSACTION READ ONLY
ROLLBACK AND CHAIN
SHOW transaction_read_only
SAVEPOINT s
SET TRANSACTION READ ONLY
SAVEPOINT t
SELECT 1 / 0 -- fails
COMMIT AND CHAIN
SHOW transaction_read_only
ROLLBACK
-- A setting of the client's own is empty once its value is gone.
BEGIN
SET LOCAL own.a = 'x'
SELECT set_config('own.b', 'y', true)
COMMIT
SELECT current_setting('own.a'), current_setting('own.b')
BEGIN
SET own.c = 'z'
ROLLBACK
SHOW own.c
SET own.c = 'z'
BEGIN
SET LOCAL own.c TO DEFAULT
SHOW own.c
COMMIT
SHOW own.c
RESET own.c
RESET own.d
SELECT current_setting('own.c'), current_setting('own.d'), current_setting('own.e', true)
-- Settings that tune PostgreSQL.
SET enable_seqscan = false
SET random_page_cost = 1.10
SET maintenance_work_mem = '1GB'
SET effective_cache_size = 1024
SET tcp_user_timeout = '120s'
SET synchronous_commit = true
SET default_with_oids = false
SELECT name, setting, unit, vartype, current_setting(name) FROM pg_settings WHERE name IN ('enable_seqscan', 'enable_sort', 'random_page_cost', 'maintenance_work_mem', 'effective_cache_size', 'synchronous_commit', 'temp_buffers')
BEGIN
SET LOCAL enable_sort = off
COMMIT
SHOW enable_sort
RESET enable_seqscan
SHOW enable_seqscan
SET enable_seqscan = perhaps -- fails
SET join_collapse_limit = 0 -- fails
SET temp_buffers = '1s' -- fails
SET enable_nothing = on -- fails
SET shared_buffers = '1GB' -- fails
SET default_with_oids = true -- fails
-- Cursors go back without SCROLL, too.
BEGIN
DECLARE c CURSOR FOR SELECT k FROM t ORDER BY k
FETCH 3 FROM c -- ordered
FETCH BACKWARD 1 FROM c
FETCH RELATIVE 0 FROM c
MOVE 0 IN c
FETCH ALL FROM c -- ordered
FETCH 0 FROM c
FETCH BACKWARD ALL FROM c -- ordered
FETCH LAST FROM c
FETCH ABSOLUTE -9 FROM c
FETCH ABSOLUTE 9 FROM c
FETCH RELATIVE -2 FROM c
DELETE FROM t WHERE CURRENT OF c RETURNING k
FETCH -2 FROM c -- ordered
MOVE BACKWARD ALL IN c
SAVEPOINT s
DELETE FROM t WHERE CURRENT OF c -- fails
ROLLBACK TO s
DECLARE n NO SCROLL CURSOR FOR SELECT k FROM t ORDER BY k
FETCH FIRST FROM n
FETCH RELATIVE 2 FROM n
MOVE 0 IN n
FETCH PRIOR FROM n -- fails
ROLLBACK TO s
DECLARE u CURSOR FOR SELECT k FROM t FOR UPDATE
MOVE 2 IN u
FETCH PRIOR FROM u -- fails
ROLLBACK TO s
DECLARE w SCROLL CURSOR FOR SELECT k FROM t FOR UPDATE -- fails
ROLLBACK TO s
DECLARE w SCROLL NO SCROLL CURSOR FOR SELECT 1 -- fails
ROLLBACK TO s
DECLARE big CURSOR FOR SELECT g, repeat('x', 1000) FROM generate_series(1, 20000) g
MOVE 15000 IN big
FETCH BACKWARD 2 FROM big -- ordered
-- A cursor that has failed yields nothing more.
DECLARE f CURSOR FOR SELECT 1 / (20000 - g) FROM generate_series(1, 30000) g
SAVEPOINT s
MOVE ALL IN f -- fails
ROLLBACK TO s
FETCH f -- fails
ROLLBACK
