-- A delete has to compute the index entries that the earlier release has stored.
SET hnsw.ef_search = 1000;
DELETE FROM items WHERE id % 7 = 0;
INSERT INTO items (id, v) VALUES (152, '[1,1,-1]'), (153, '[0,0,0]');
SELECT id FROM items ORDER BY v <=> '[1,1,-1]' LIMIT 2;
\! printf '%s\n' 'APPEND string s' 'HINCRBY hash a 1' 'RPOP list' 'SADD set y z' 'ZPOPMIN sorted' 'XADD stream 2-* h x' 'SADD deleted a' 'SCARD deleted' | redis-cli --csv -p $((PGPORT + 1000))
INSERT INTO members VALUES (4, 'eu', 'BEN@example.com');
INSERT INTO members VALUES (3, 'us', 'di@example.com');
-- A restore turns jobs and expiry off.
ALTER DATABASE apus RESET apus.jobs;
DELETE FROM ticks;
SELECT cron.alter_job(jobid, active => true) FROM cron.job WHERE jobname = 'tick';
ALTER TABLE visits RESET (ttl_pause);
UPDATE tokens SET until = '2000-01-01' WHERE id = 2;
CALL await('EXISTS (TABLE ticks) AND (SELECT count(*) = 1 FROM visits) AND (SELECT count(*) = 1 FROM tokens)');
SELECT visits.id, tokens.id FROM visits, tokens;
\! printf '%s\n' 'XREADGROUP GROUP crew ben STREAMS work >' 'XACK work crew 2-1' 'APPEND long !' 'FCALL length 1 long' 'ZADD ranks 0 first' 'ZRANK ranks m300' 'SADD renamed 7 8' | redis-cli --csv -p $((PGPORT + 1000))
\! printf '%s\n' 'HPERSIST fields FIELDS 1 late' 'RENAME {cart}:1 {old}:c' 'GET {old}:c' | redis-cli --csv -n 2 -p $((PGPORT + 1000))
\set QUIET on
\connect modern
INSERT INTO bills VALUES ('[1,2)', '[2025-01-31,2025-03-01)', 20);
INSERT INTO bills VALUES ('[1,2)', '[2025-02-01,2025-03-01)', 20) RETURNING new.share;
