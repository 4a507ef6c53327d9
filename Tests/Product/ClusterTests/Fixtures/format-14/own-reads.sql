-- Vectors, global keys, jobs, expiring rows, Redis keys and the dialect 18, which PostgreSQL 15 lacks.
SET hnsw.ef_search = 1000;
SET ivfflat.probes = 4;
SELECT * FROM items WHERE id IN (0, 7, 8, 151) ORDER BY id;
SELECT id FROM items ORDER BY v <=> '[1,1,-1]' LIMIT 3;
SELECT id FROM items ORDER BY half <-> '[8.25,0]' LIMIT 3;
SELECT id FROM items ORDER BY bits <~> '11111111' LIMIT 2;
\! printf '%s\n' 'MGET string binary expired counter' 'EXPIRETIME expiring' 'HGETALL hash' 'LRANGE list 0 -1' 'SMEMBERS set' | redis-cli --csv -p $((PGPORT + 1000))
\! printf '%s\n' 'ZRANGE sorted 0 -1 WITHSCORES' 'XRANGE stream - +' 'EXISTS deleted' 'SELECT 1' 'GET other' | redis-cli --csv -p $((PGPORT + 1000))
SELECT * FROM members WHERE lower(email) IN ('ann@example.com', 'cy@example.com') ORDER BY id;
SELECT jobname, schedule, command, username, active FROM cron.job ORDER BY 1;
TABLE ticks;
SELECT id FROM tokens ORDER BY 1;
SELECT id FROM visits ORDER BY 1;
SELECT reloptions FROM pg_class WHERE relname = 'visits';
\! printf '%s\n' 'XPENDING work crew' 'STRLEN long' 'GETRANGE long 8190 8195' 'GETRANGE long 40000 -1' 'ZRANK ranks m300' 'SCARD renamed' 'SISMEMBER renamed 8' | redis-cli --csv -p $((PGPORT + 1000))
\! printf '%s\n' 'MGET {cart}:1 {cart}:2 {old}:a' 'HGETALL {old}:b' 'HMGET fields lasting late gone' 'HEXPIRETIME fields FIELDS 2 lasting late' | redis-cli --csv -n 2 -p $((PGPORT + 1000))
\set QUIET on
\connect modern
SELECT current_setting('server_version_num')::int / 10000 AS dialect, * FROM bills;
SELECT conname, contype FROM pg_constraint WHERE conrelid = 'bills'::regclass ORDER BY 1;
SELECT inherit_option, set_option FROM pg_auth_members WHERE member = 'visitor'::regrole;
