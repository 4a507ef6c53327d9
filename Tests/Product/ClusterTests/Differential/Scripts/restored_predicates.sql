-- ON CONFLICT finds an index whose predicate is written as the catalog shows the statement's, and the other way round.
CREATE TABLE jobs (k int, n int, big bigint, kind varchar(9), note text)
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c'), (2, 1, 5, 'z', 'c')
CREATE UNIQUE INDEX live ON jobs (k) WHERE ((big = 1) OR (big = n))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE big IN (1, n) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE big IN (1, n, 7) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE big IN (1, n)
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE ((big = 1) OR (big = n)) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE big IN (1, n, 7) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE (((n = 2) AND ((kind)::text = 'a'::text)) OR ((n = 3) AND ((kind)::text = 'b'::text)))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (n, kind) IN ((2, 'a'), (3, 'b')) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (n, kind) IN ((2, 'a'), (3, 'c')) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE (n, kind) IN ((2, 'a'), (3, 'b'))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (((n = 2) AND ((kind)::text = 'a'::text)) OR ((n = 3) AND ((kind)::text = 'b'::text))) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (n, kind) IN ((2, 'a'), (3, 'c')) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE (n <> ALL (ARRAY[(1)::bigint, '5000000000'::bigint]))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE n NOT IN (1, 5000000000) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE n NOT IN (3, 5000000000) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE n NOT IN (1, 5000000000)
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (n <> ALL (ARRAY[(1)::bigint, '5000000000'::bigint])) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE n NOT IN (3, 5000000000) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE (((kind)::text = 'a'::text) OR ((kind)::text = note))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind IN ('a', note) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind IN ('b', note) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE kind IN ('a', note)
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (((kind)::text = 'a'::text) OR ((kind)::text = note)) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind IN ('b', note) DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE (((kind)::text <> ALL ((ARRAY['z'::character varying, 'b'::character varying])::text[])) AND ((kind)::text <> note))
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind NOT IN ('z', note, 'b') DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind NOT IN ('z', 'b') DO NOTHING -- fails
DROP INDEX live
CREATE UNIQUE INDEX live ON jobs (k) WHERE kind NOT IN ('z', note, 'b')
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE (((kind)::text <> ALL ((ARRAY['z'::character varying, 'b'::character varying])::text[])) AND ((kind)::text <> note)) DO NOTHING
INSERT INTO jobs VALUES (1, 2, 1, 'a', 'c') ON CONFLICT (k) WHERE kind NOT IN ('z', 'b') DO NOTHING -- fails
DROP INDEX live
