-- Conditions that an index answers by itself, or in another form.
CREATE EXTENSION pg_trgm
CREATE EXTENSION btree_gist
CREATE TABLE memos (id int PRIMARY KEY, body text, address inet, rank int)
INSERT INTO memos SELECT g, 'a' || g % 3 || ' b' || g % 5 || ' word' || g % 100, set_masklen('10.0.0.0'::inet + g * 8, 22 + g % 11), nullif(g % 50, 0) FROM generate_series(1, 600) g
INSERT INTO memos VALUES (601, repeat('x', 255), '::1'), (602, repeat('x', 256), '10.0.5.255'), (603, repeat('x', 254), '10.0.5.0/24'), (604, NULL, NULL)
CREATE INDEX ON memos USING gin (to_tsvector('simple', body))
CREATE INDEX ON memos USING gin (body gin_trgm_ops)
CREATE INDEX ON memos (address)
CREATE INDEX ON memos (rank)
ANALYZE memos
UPDATE memos SET body = 'a1 b2' WHERE id % 7 = 0 AND id < 600
SET enable_seqscan = off
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'a1'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'word7 | word8'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'a1 & b1'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'word7 & a1'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'word1:*'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'b1 & word1:*'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ '(a1 & b1) | (word7 & a2)'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'a1 & (b1 | word7 & b3)'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'a1 & !b1'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'b1 <-> a1'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'a1:A'
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ repeat('x', 254)::tsquery
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ repeat('x', 255)::tsquery
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ repeat('x', 256)::tsquery
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ (repeat('a1 & ', 40) || 'b1')::tsquery
SELECT count(*), sum(id) FROM memos WHERE 'a1'::tsquery @@ to_tsvector('simple', body) AND to_tsvector('simple', body) @@ '!b1' AND id % 2 = 0
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'word7' OR rank = 3 AND id % 4 = 1
SELECT q, (SELECT sum(id) FROM memos WHERE to_tsvector('simple', body) @@ q) FROM unnest('{word7,word7:B,word8 & !a1}'::tsquery[]) q
BEGIN
UPDATE memos SET body = 'gone' WHERE id = 107
SELECT count(*), sum(id) FROM memos WHERE to_tsvector('simple', body) @@ 'word7'
ROLLBACK
SELECT count(*), sum(id) FROM memos WHERE body ~* 'WORD17|word2(1|2)$'
SELECT count(*), sum(id) FROM memos WHERE body ~ '^a1 (b1|b2)? ?word9'
SELECT count(*), sum(id) FROM memos WHERE body ~ 'word17|2'
SELECT count(*), sum(id) FROM memos WHERE body ~ 'word(17' -- fails
SELECT count(*), sum(id) FROM memos WHERE body SIMILAR TO '%(rd17|rd2_)'
SELECT count(*), sum(id) FROM memos WHERE body LIKE 'a' || id % 2 || '%%\b1%' || rank
SELECT count(*), sum(id) FROM memos WHERE address <<= '10.0.5.0/24'
SELECT count(*), sum(id) FROM memos WHERE address << '10.0.5.9/24'
SELECT count(*), sum(id) FROM memos WHERE '10.0.4.0/23'::cidr >>= address
SELECT count(*), sum(id) FROM memos WHERE '::/0' >> address
SELECT count(*), sum(id) FROM memos WHERE address >>= '10.0.5.0/24'
SELECT count(*), sum(id) FROM memos WHERE id > ANY (ARRAY[590, NULL, 580])
SELECT count(*), sum(id) FROM memos WHERE id <= ANY ('{3,9}')
SELECT count(*), sum(id) FROM memos WHERE rank < ALL (ARRAY[9, 3])
SELECT count(*), sum(id) FROM memos WHERE rank >= ALL (ARRAY[40, NULL])
SELECT count(*), sum(id) FROM memos WHERE rank > ALL ('{}')
SELECT count(*), sum(id) FROM memos WHERE rank > ANY (ARRAY[[48], [45]])
CREATE TABLE stays (id int PRIMARY KEY, room int, nights int4range, EXCLUDE USING gist (room WITH =, nights WITH &&))
INSERT INTO stays SELECT g, g % 10, int4range(g, g + 5) FROM generate_series(1, 100) g
INSERT INTO stays SELECT 90 + g, g % 10, int4range(g + g % 7, g + g % 7 + 1) FROM generate_series(1, 150) g ON CONFLICT DO NOTHING RETURNING id
INSERT INTO stays VALUES (300, 1, '[1,2)'), (300, 20, '[1,5)'), (301, NULL, '[1,2)'), (302, 1, 'empty'), (303, 1, NULL) ON CONFLICT DO NOTHING RETURNING *
INSERT INTO stays VALUES (310, 20, '[4,7)'), (311, 20, '[6,9)'), (312, 20, '[8,11)'), (313, 20, '[10,12)') ON CONFLICT DO NOTHING RETURNING id
INSERT INTO stays VALUES (320, 1, '[1,2)'), (321, 21, '[1,2)') ON CONFLICT (id) DO NOTHING -- fails
INSERT INTO stays VALUES (1, 1, '[1,2)'), (2, 21, '[1,2)') ON CONFLICT ON CONSTRAINT stays_room_nights_excl DO NOTHING -- fails
SELECT id FROM stays WHERE room = 1 AND nights && '[10,40)'
SELECT id FROM stays WHERE room = 1::bigint AND nights <@ '[10,40)'
SELECT id FROM stays WHERE room = 1 AND nights @> 'empty'::int4range
SELECT id FROM stays WHERE room IN (1, 2) AND nights @> 12
SELECT id FROM stays WHERE room > 7 AND nights && '[10,40)'
SELECT id FROM stays WHERE room = 1 AND nights = 'empty' OR room = 2 AND nights -|- '[7,8)'
RESET enable_seqscan
DROP TABLE memos, stays
DROP EXTENSION pg_trgm, btree_gist
-- The range of a prefix ends behind its last character that has a successor. Surrogates are no characters.
CREATE TABLE prefixed (word text PRIMARY KEY)
INSERT INTO prefixed SELECT a || b || c FROM unnest('{a,é}'::text[]) a, unnest(ARRAY['%', '_', '\', chr(127), chr(128), 'ÿ', chr(2047), chr(2048), chr(55295), chr(57344), chr(65535), chr(65536), chr(1114111)]) b, unnest(ARRAY['', 'x', chr(1114111)]) c
INSERT INTO prefixed SELECT 'z' || g FROM generate_series(1, 2000) g
ANALYZE prefixed
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'é' || chr(127) || '%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'aÿ%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'a' || chr(2047) || '_'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'a' || chr(55295) || '%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'a' || chr(65535) || chr(1114111) || '%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'é' || chr(1114111) || '%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE '\é\%%'
SELECT count(*), min(word), max(word) FROM prefixed WHERE word LIKE 'a\\_'
DROP TABLE prefixed
