-- A delete has to compute the index entries that the earlier release has stored.
SET hnsw.ef_search = 1000;
DELETE FROM items WHERE id % 7 = 0;
INSERT INTO items (id, v) VALUES (152, '[1,1,-1]'), (153, '[0,0,0]');
SELECT id FROM items ORDER BY v <=> '[1,1,-1]' LIMIT 2;
\! printf '%s\n' 'APPEND string s' 'HINCRBY hash a 1' 'RPOP list' 'SADD set y z' 'ZPOPMIN sorted' 'XADD stream 2-* h x' 'SADD deleted a' 'SCARD deleted' | redis-cli --csv -p $((PGPORT + 1000))
