CREATE TABLE items (id int PRIMARY KEY, doc jsonb, tags text[], body text, span int4range, net inet, n int)
CREATE INDEX ON items USING gin (doc) WITH (fastupdate = off)
INSERT INTO items SELECT i, jsonb_build_object('k' || i % 7, i % 5, 'in', jsonb_build_object('list', jsonb_build_array(i % 3, 'v' || i % 11))), ARRAY['all', 't' || i % 4, 'u' || i % 50], 'word' || i % 13 || ' running item' || i, int4range(i, i + i % 9 * (i % 9)), ('10.' || i % 4 || '.0.0/' || 14 + i % 4)::inet, i % 10 FROM generate_series(1, 300) i
INSERT INTO items (id, doc, tags, span) VALUES (301, '["k1", 1.50]', '{}', 'empty'), (302, '"k1"', '{NULL}', '(,)'), (303, NULL, NULL, NULL), (304, '{"in": {}}', '{t1,t1}', '[290,)')
CREATE INDEX ON items USING gin (tags)
CREATE INDEX ON items USING gin ((doc -> 'in') jsonb_path_ops) WHERE n < 5
CREATE INDEX ON items USING gin (to_tsvector('english', body))
CREATE INDEX ON items USING gist (span)
CREATE INDEX ON items USING gist (net inet_ops)
CREATE INDEX ON items USING hash (body)
CREATE INDEX ON items USING brin (n, id) WITH (pages_per_range = 32)
SELECT replace(indexdef, current_schema || '.', '') FROM pg_indexes WHERE schemaname = current_schema
SELECT c.relname, a.amname, o.opcname FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam JOIN pg_opclass o ON o.oid = i.indclass[0] WHERE i.indrelid = 'items'::regclass
CREATE VIEW found AS SELECT 'a' AS test, id FROM items WHERE doc @> '{"k1": 1, "in": {"list": [2]}}' UNION ALL SELECT 'b', id FROM items WHERE tags @> '{all,t1,u9}' UNION ALL SELECT 'c', id FROM items WHERE to_tsvector('english', body) @@ to_tsquery('english', 'word3 & run & item1:*') UNION ALL SELECT 'd', id FROM items WHERE span && '[100,103)' UNION ALL SELECT 'e', id FROM items WHERE doc -> 'in' @> '{"list": ["v3"]}' AND n < 5
SELECT * FROM found
SELECT id FROM items WHERE doc @> '[1.5]' OR doc @> '"k1"'
SELECT count(*) FROM items WHERE doc @> '{}'
SELECT count(*) FROM items WHERE doc @> '{"in": {}}'
SELECT id FROM items WHERE doc ? 'k1'
SELECT count(*) FROM items WHERE doc ?| '{k1,k2,none}'
SELECT count(*) FROM items WHERE doc ?& '{k1,in}'
SELECT count(*) FROM items WHERE doc ?& '{}'
SELECT id FROM items WHERE doc @? '$.in.list[*] ? (@ == "v4")' AND doc @@ '$.k2 == 3 || $.k3 == 1'
SELECT id FROM items WHERE tags && '{u1,u2,NULL}' ORDER BY id DESC LIMIT 5 -- ordered
SELECT id FROM items WHERE tags <@ '{t1,all,u1}'
SELECT id FROM items WHERE tags = '{}' OR '{u7}' <@ tags OR id = 5
SELECT count(*) FROM items WHERE tags @> '{}'
SELECT count(*) FROM items WHERE tags @> NULL
SELECT count(*) FROM items WHERE to_tsvector('english', body) @@ '!word3'
SELECT id FROM items WHERE to_tsvector('english', body) @@ '(word1 <-> run & item14) | (word2 & !item2 & item15)'
SELECT id FROM items WHERE span @> 295
SELECT id FROM items WHERE span <@ '[10,16)' AND id % 9 <> 0
SELECT id FROM items WHERE span -|- '[50,60)'
SELECT count(*) FROM items WHERE net >>= '10.1.2.3'
SELECT count(*) FROM items WHERE net <<= '10.2.0.0/15'
SELECT id FROM items WHERE body = 'word1 running item1'
SELECT count(*) FROM items WHERE n BETWEEN 3 AND 4 AND n <> 4
SELECT a.id, b.id FROM items a JOIN items b ON b.n = a.id WHERE a.tags @> '{u3}' AND b.doc ? 'k3'
PREPARE tagged (text[]) AS SELECT count(*) FROM items WHERE tags @> $1
EXECUTE tagged ('{t2,u2}')
EXECUTE tagged ('{}')
DEALLOCATE tagged
-- Writes.
UPDATE items SET tags = tags || '{u9,t1}', doc = doc || '{"k1": 1}', span = '[101,102)' WHERE tags @> '{u20}'
UPDATE items SET id = id + 1000, body = 'word3 runs item1x' WHERE doc @> '{"k1": 1}' AND n = 6
DELETE FROM items WHERE tags @> '{t1,u9}' AND id < 100
UPDATE items SET n = n + 1 WHERE tags @> '{}' AND id < 50
INSERT INTO items (id, tags) VALUES (1, '{all,t1,u9}') ON CONFLICT (id) DO UPDATE SET tags = excluded.tags
SELECT * FROM found
BEGIN
SELECT id FROM items WHERE tags @> '{t1,u9}' ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED -- ordered
DELETE FROM items WHERE tags && '{u9}'
SELECT * FROM found
ROLLBACK
DROP VIEW found
ALTER TABLE items ALTER tags TYPE varchar(5)[], ALTER id TYPE bigint
SELECT id FROM items WHERE tags @> '{t1,u9}'
CREATE TABLE copied (LIKE items INCLUDING ALL)
INSERT INTO copied SELECT * FROM items
SELECT id FROM copied WHERE tags @> '{t1,u9}' AND doc ? 'in'
ALTER TABLE copied ALTER tags TYPE json USING to_json(tags) -- fails
CREATE UNIQUE INDEX ON items USING gin (tags) -- fails
CREATE INDEX ON items USING gin (tags DESC) -- fails
CREATE INDEX ON items USING gin (tags jsonb_ops) -- fails
CREATE INDEX ON items USING gin (span) -- fails
CREATE INDEX ON items USING gin (tags) WITH (fillfactor = 50) -- fails
CREATE INDEX ON items USING rum (tags) -- fails
SELECT id FROM items, to_tsquery('english', 'word3 & item16') q WHERE to_tsvector('english', body) @@ q
-- Partitions.
CREATE TABLE events (day int, tags int[]) PARTITION BY RANGE (day)
CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (10)
CREATE TABLE late PARTITION OF events FOR VALUES FROM (10) TO (20)
INSERT INTO events SELECT i % 20, ARRAY[i % 3, 10 + i % 7] FROM generate_series(1, 240) i
CREATE INDEX ON events USING gin (tags)
UPDATE events SET day = 19 - day WHERE tags @> '{1,12}'
SELECT day FROM events WHERE tags @> '{1,12}'
SELECT count(*) FROM late WHERE tags @> '{1}'
SELECT count(*) FROM events WHERE tags && '{1,12}' AND day < 5
