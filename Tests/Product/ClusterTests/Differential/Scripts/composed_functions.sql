-- Built-in functions that are written in SQL or PL/pgSQL.
CREATE TABLE notes (id serial PRIMARY KEY, body text, tags int[], document tsvector)
CREATE INDEX notes_body ON notes (body DESC, id NULLS FIRST) INCLUDE (tags)
CREATE INDEX notes_tags ON notes USING gin (tags)
CREATE INDEX notes_hash ON notes USING hash (body)
SELECT i, n, p, pg_index_column_has_property(i::regclass, n, p) FROM unnest('{notes_body,notes_tags,notes_hash,notes}'::text[]) i, generate_series(0, 4) n, unnest('{asc,desc,nulls_first,nulls_last,orderable,distance_orderable,returnable,search_array,search_nulls,other}'::text[]) p
SELECT i, p, pg_index_has_property(i::regclass, p) FROM unnest('{notes_body,notes_tags,notes_hash,notes}'::text[]) i, unnest('{clusterable,index_scan,bitmap_scan,backward_scan,asc}'::text[]) p
SELECT amname, p, pg_indexam_has_property(oid, p) FROM pg_am, unnest('{can_order,can_unique,can_multi_col,can_exclude,can_include,asc}'::text[]) p WHERE amname IN ('heap', 'btree', 'hash', 'gin', 'gist', 'brin')
SELECT n, information_schema._pg_index_position('notes_body'::regclass, n::int2) FROM generate_series(1, 4) n
CREATE FUNCTION several(a int, OUT b text, c text DEFAULT 'x'::text, d int[] DEFAULT NULL::int[]) LANGUAGE sql AS $$ SELECT c $$
SELECT oidvectortypes(proargtypes), pg_get_function_arg_default(oid, 1), pg_get_function_arg_default(oid, 3), pg_get_function_arg_default(oid, 9) FROM pg_proc WHERE oid = 'several'::regproc
SELECT oidvectortypes(''), oidvectortypes(NULL), nameconcatoid('f', 12), length(nameconcatoid(repeat('f', 63)::name, 12))
CREATE SEQUENCE numbers START 3 CACHE 5 CYCLE
SELECT * FROM pg_sequence_parameters('numbers'::regclass)
SELECT name FROM pg_available_extensions() WHERE name = 'citext'
CREATE TEMP TABLE scratch (a int)
SELECT pg_is_other_temp_schema(pg_my_temp_schema()), pg_is_other_temp_schema('pg_catalog'::regnamespace)
SELECT pg_last_wal_replay_lsn(), pg_last_wal_receive_lsn(), pg_last_xact_replay_timestamp(), pg_sleep(0), pg_notification_queue_usage() < 0.1
DO $$ BEGIN PERFORM pg_stat_clear_snapshot(); END $$
LISTEN first
LISTEN second
SELECT pg_listening_channels()
UNLISTEN first
SELECT * FROM pg_listening_channels()
UNLISTEN *
INSERT INTO notes (document) VALUES ('a:1A,2 b:3B c'), ('a:4B d:1'), (NULL)
SELECT * FROM ts_stat('SELECT document FROM notes')
SELECT word, nentry FROM ts_stat('SELECT document FROM notes;', 'ab') WHERE ndoc > 0
SELECT ts_stat('SELECT document FROM notes -- all', 'D')
SELECT * FROM ts_stat(NULL)
CREATE TABLE words AS SELECT word FROM ts_stat('SELECT document FROM notes')
SELECT * FROM words
SELECT ts_rewrite('a & b'::tsquery, 'a', 'c'), ts_rewrite('foo & bar & qq & new & york', 'new & york'::tsquery, 'big & apple | nyc | new & york & city')
SELECT ts_rewrite('a | b | !c | d <-> e', t::tsquery, s::tsquery) FROM (VALUES ('c', ''), ('b | a', 'x'), ('d', 'd | y'), ('d <-> e', ''), ('z', 'y'), ('e <-> d', 'y')) v (t, s)
SELECT ts_rewrite('a'::tsquery, 'a', ''), ts_rewrite('a:*B & b', 'a'::tsquery, 'c:A')
CREATE TABLE aliases (target tsquery, substitute tsquery)
INSERT INTO aliases VALUES ('moscow', 'moskva | moscow'), ('new & york', 'nyc'), (NULL, 'x')
SELECT ts_rewrite(q::tsquery, 'SELECT target, substitute FROM aliases') FROM (VALUES ('moscow & hotel'), ('york & bar & new'), ('other')) v (q)
