-- The collation of a partition key decides where a row goes.
CREATE TABLE by_bytes (a text COLLATE "en-x-icu", n int) PARTITION BY RANGE (a COLLATE "C")
CREATE TABLE by_bytes_1 PARTITION OF by_bytes FOR VALUES FROM ('A') TO ('a')
CREATE TABLE by_bytes_2 PARTITION OF by_bytes FOR VALUES FROM ('a') TO ('zz')
INSERT INTO by_bytes VALUES ('Z', 1), ('b', 2), ('B', 3)
SELECT n FROM by_bytes_1
SELECT n FROM by_bytes WHERE a > 'c'
SELECT n FROM by_bytes WHERE a = 'Z' OR a COLLATE "C" > 'a'
ALTER TABLE by_bytes RENAME a TO word
ALTER TABLE by_bytes DROP word -- fails
CREATE TABLE by_words (a text, n int) PARTITION BY RANGE (a COLLATE "en-x-icu")
CREATE TABLE by_words_1 PARTITION OF by_words FOR VALUES FROM ('a') TO ('C')
CREATE TABLE by_words_2 PARTITION OF by_words FOR VALUES FROM ('C') TO ('zz')
INSERT INTO by_words VALUES ('Z', 1), ('b', 2), ('B', 3)
SELECT n FROM by_words_1
SELECT n FROM by_words WHERE a > 'C'
CREATE UNIQUE INDEX ON by_words (a) -- fails
CREATE TABLE by_patterns (a text COLLATE "en-x-icu") PARTITION BY RANGE (a text_pattern_ops)
CREATE TABLE by_patterns_1 PARTITION OF by_patterns FOR VALUES FROM ('A') TO ('a')
INSERT INTO by_patterns VALUES ('Z')
INSERT INTO by_patterns VALUES ('b') -- fails
CREATE TABLE bad (a int) PARTITION BY RANGE (a COLLATE "C") -- fails
CREATE TABLE bad (a text) PARTITION BY RANGE (a COLLATE nothing_like_it) -- fails
-- A collation that changes no order is kept for dumps.
CREATE TABLE shown (a text, b text COLLATE "C") PARTITION BY RANGE (a COLLATE "C", b COLLATE "C")
CREATE TABLE shown_1 PARTITION OF shown FOR VALUES FROM ('a', 'a') TO ('n', 'a') PARTITION BY LIST (a COLLATE "POSIX")
CREATE TABLE shown_11 PARTITION OF shown_1 FOR VALUES IN ('b')
INSERT INTO shown VALUES ('b', 'x')
ALTER TABLE shown RENAME a TO "C"
SELECT pg_get_partkeydef('shown'::regclass), pg_get_partkeydef('shown_1'::regclass)
SELECT * FROM shown WHERE "C" = 'b'
ALTER TABLE shown DETACH PARTITION shown_1
SELECT pg_get_partkeydef('shown_1'::regclass), * FROM shown_1
CREATE TABLE words (a text, b varchar(9), c text COLLATE "C")
CREATE UNIQUE INDEX words_all ON words (a COLLATE "C" DESC, b COLLATE "POSIX", c COLLATE "C")
CREATE UNIQUE INDEX words_lower ON words (lower(a) COLLATE "C")
CREATE INDEX ON words (b COLLATE "C" varchar_pattern_ops)
INSERT INTO words VALUES ('a', '1', 'a')
INSERT INTO words VALUES ('a', '1', 'a') ON CONFLICT (a COLLATE "C", b, c) DO NOTHING
INSERT INTO words VALUES ('A', '1', 'a') ON CONFLICT (lower(a) COLLATE "C") DO NOTHING
ALTER TABLE words RENAME a TO z
SELECT pg_get_indexdef('words_all'::regclass), pg_get_indexdef('words_all'::regclass, 1, true), pg_get_indexdef('words_b_idx'::regclass)
SELECT pg_get_indexdef('words_lower'::regclass) ~ 'lower\(z\) COLLATE "C"'
ALTER TABLE words ALTER z TYPE text COLLATE "en-x-icu"
SELECT pg_get_indexdef('words_all'::regclass) ~ 'z COLLATE "C"'
INSERT INTO words VALUES ('B', '2', 'b'), ('c', '3', 'c')
SELECT z FROM words WHERE z COLLATE "C" > 'B' ORDER BY z COLLATE "C" DESC -- ordered
SELECT z FROM words ORDER BY z DESC -- ordered
-- INCLUDE of a primary key.
CREATE TABLE covered (a int, b int, c int, PRIMARY KEY (a) INCLUDE (b)) PARTITION BY LIST (a)
CREATE TABLE covered_1 PARTITION OF covered FOR VALUES IN (1)
CREATE TABLE covered_2 (c int, b int, a int, PRIMARY KEY (a) INCLUDE (b))
CREATE TABLE covered_3 (LIKE covered INCLUDING ALL)
CREATE TABLE covered_4 (a int PRIMARY KEY, b int, c int)
INSERT INTO covered_2 VALUES (0, 1, 2)
ALTER TABLE covered ATTACH PARTITION covered_2 FOR VALUES IN (2)
ALTER TABLE covered ATTACH PARTITION covered_3 FOR VALUES IN (3)
ALTER TABLE covered ATTACH PARTITION covered_4 FOR VALUES IN (4) -- fails
SELECT indexdef FROM pg_indexes WHERE tablename ~ '^covered' AND schemaname = current_schema
ALTER TABLE covered DETACH PARTITION covered_1
ALTER TABLE covered DETACH PARTITION covered_2
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname ~ '^covered' AND connamespace = current_schema::regnamespace
SELECT * FROM covered_2
CREATE TABLE bad (a int, PRIMARY KEY (a) INCLUDE (b)) PARTITION BY LIST (a) -- fails
-- Equal keys of one statement are one constraint.
CREATE TABLE once_1 (a int UNIQUE PRIMARY KEY, b int UNIQUE UNIQUE, UNIQUE (a))
CREATE TABLE once_2 (a int, b int, CONSTRAINT once_x UNIQUE (a, b), PRIMARY KEY (a, b), UNIQUE (b), CONSTRAINT once_y UNIQUE (b), UNIQUE (b, a))
CREATE TABLE once_3 (a int PRIMARY KEY DEFERRABLE UNIQUE DEFERRABLE, b int UNIQUE, UNIQUE (a), UNIQUE NULLS NOT DISTINCT (b), UNIQUE (b) INCLUDE (a))
CREATE TABLE once_4 (a int CONSTRAINT once_p PRIMARY KEY CONSTRAINT once_q UNIQUE)
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname ~ '^once' AND connamespace = current_schema::regnamespace
ALTER TABLE once_2 DROP CONSTRAINT once_x, ADD CONSTRAINT once_x PRIMARY KEY (b, a)
-- An identity goes on where a serial has stopped.
CREATE TABLE numbered (id bigint PRIMARY KEY)
ALTER TABLE numbered ALTER id ADD GENERATED ALWAYS AS IDENTITY (RESTART 0) -- fails
ALTER TABLE numbered ALTER id ADD GENERATED ALWAYS AS IDENTITY (RESTART 1580559962386438 START 5)
INSERT INTO numbered DEFAULT VALUES RETURNING id
SELECT identity_start FROM information_schema.columns WHERE table_name = 'numbered' AND table_schema = current_schema
