-- Catalog columns, and the functions about the server that tools call.
DROP SCHEMA IF EXISTS zoo CASCADE
CREATE SCHEMA zoo
CREATE TYPE zoo.pair AS (a int, b varchar(4))
CREATE DOMAIN zoo.few AS int CHECK (VALUE < 9)
CREATE TABLE zoo.birds (id int PRIMARY KEY, name text DEFAULT 'x', span int4range, CONSTRAINT apart EXCLUDE USING gist (span WITH &&))
ALTER TABLE zoo.birds ADD wings int DEFAULT 2
CREATE INDEX by_name ON zoo.birds (lower(name), (id + 1), (id + 2))
CREATE TABLE zoo.nests (bird bigint REFERENCES zoo.birds, place text) PARTITION BY LIST (place)
CREATE TABLE zoo.roofs PARTITION OF zoo.nests FOR VALUES IN ('roof')
CREATE VIEW zoo.seen AS SELECT id, name || '!' AS loud FROM zoo.birds
CREATE VIEW zoo.counted AS SELECT count(*) FROM zoo.seen
CREATE FUNCTION zoo.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER kept INSTEAD OF INSERT ON zoo.counted FOR EACH ROW EXECUTE FUNCTION zoo.keep()
CREATE FUNCTION zoo.feed(a int, b text DEFAULT 'seeds'::text, c int DEFAULT 2) RETURNS int LANGUAGE sql AS 'SELECT a'
CREATE PROCEDURE zoo.weigh(INOUT grams int) LANGUAGE plpgsql AS 'BEGIN END'
CREATE POLICY own ON zoo.birds USING (true)
CREATE SEQUENCE zoo.rings CACHE 1
SELECT last_value FROM pg_sequences WHERE sequencename = 'rings'
SELECT nextval('zoo.rings')
SELECT last_value FROM pg_sequences WHERE sequencename = 'rings'
SELECT relname, relam, relhassubclass, relfilenode = 0, xmin IS NOT NULL FROM pg_class WHERE relnamespace = 'zoo'::regnamespace
SELECT p.xmin IS NOT NULL, n.xmin IS NOT NULL, prorettype::regtype, pg_get_expr(proargdefaults, 0) FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE nspname = 'zoo'
SELECT xmin FROM pg_tables -- fails
SELECT attname FROM pg_attribute WHERE attrelid = 'zoo.by_name'::regclass
SELECT attname, attmissingval FROM pg_attribute WHERE attrelid = 'zoo.birds'::regclass AND atthasmissing
SELECT attname, attnum, attnotnull FROM pg_attribute WHERE attrelid = 'pg_namespace'::regclass
SELECT conrelid::regclass, contype, connoinherit, conpfeqop, conppeqop, conffeqop, conexclop FROM pg_constraint WHERE connamespace = 'zoo'::regnamespace
SELECT opcname, partcollation[0] FROM pg_partitioned_table JOIN pg_opclass c ON c.oid = partclass[0] WHERE partrelid = 'zoo.nests'::regclass
SELECT pg_get_replica_identity_index('zoo.birds'), pg_get_replica_identity_index('zoo.roofs'), pg_filenode_relation(0, pg_relation_filenode('zoo.birds'))
SELECT r, t, pg_relation_is_updatable(r::regclass, t), pg_column_is_updatable(r::regclass, 1::int2, t) FROM unnest('{zoo.seen,zoo.counted,zoo.roofs}'::text[]) r, unnest('{t,f}'::bool[]) t
SELECT table_name, is_insertable_into, column_name, is_updatable FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name) WHERE table_schema = 'zoo' AND table_type = 'VIEW'
SELECT udt_name, attribute_name, ordinal_position, data_type, character_maximum_length, is_nullable FROM information_schema.attributes WHERE udt_schema = 'zoo'
SELECT user_defined_type_name, user_defined_type_category FROM information_schema.user_defined_types WHERE user_defined_type_schema = 'zoo'
SELECT routine_name, routine_type, data_type, is_null_call, as_locator FROM information_schema.routines WHERE routine_schema = 'zoo'
SELECT pg_get_ruledef(oid) LIKE E'CREATE RULE "_RETURN" AS\n    ON SELECT TO zoo.seen DO INSTEAD  SELECT %' FROM pg_rewrite WHERE ev_class = 'zoo.seen'::regclass
-- Objects by their addresses.
CREATE VIEW zoo.addresses AS SELECT tableoid AS class, oid AS id, 0 AS part FROM pg_class WHERE relnamespace = 'zoo'::regnamespace UNION ALL SELECT 1259, 'zoo.birds'::regclass, 2 UNION ALL SELECT tableoid, oid, 0 FROM pg_type WHERE typname IN ('pair', '_few', 'int4', 'text', '_text', '_int4') UNION ALL SELECT tableoid, oid, 0 FROM pg_proc WHERE proname IN ('feed', 'weigh') UNION ALL SELECT tableoid, oid, 0 FROM pg_constraint WHERE conname IN ('apart', 'few_check') UNION ALL SELECT tableoid, oid, 0 FROM pg_trigger WHERE tgname = 'kept' UNION ALL SELECT tableoid, oid, 0 FROM pg_policy WHERE polrelid = 'zoo.birds'::regclass UNION ALL SELECT tableoid, oid, 0 FROM pg_attrdef WHERE adrelid = 'zoo.birds'::regclass UNION ALL SELECT tableoid, oid, 0 FROM pg_rewrite WHERE ev_class = 'zoo.seen'::regclass UNION ALL VALUES (2615::oid, 'zoo'::regnamespace::oid, 0), (2617, 98, 0), (3602, 3748, 0)
SELECT pg_describe_object(class, id, part), o.* FROM zoo.addresses, pg_identify_object(class, id, part) o
SELECT pg_describe_object(1259, 1, 0)
-- Types that no value has here.
SELECT 'xml'::regtype::oid, 'polygon[]'::regtype, to_regtype('pg_catalog.circle'), to_regtype('_xml'), to_regtype('zoo.xml')
-- The server.
SELECT name, vartype FROM pg_show_all_settings() WHERE name = 'bytea_output'
SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END
SELECT pg_is_wal_replay_paused() -- fails
SELECT pg_typeof(pg_current_wal_lsn()), pg_current_wal_insert_lsn() > '0/0', pg_current_wal_flush_lsn() IS NOT NULL, pg_wal_lsn_diff('0/30', '0/10')
SELECT has_parameter_privilege('work_mem', 'SET, alter system'), has_parameter_privilege('pg_monitor', 'work_mem', 'set with grant option')
SELECT has_parameter_privilege('work_mem', 'select') -- fails
SELECT has_server_privilege('nowhere', 'usage') -- fails
SELECT n, pg_encoding_to_char(n), pg_encoding_max_length(n), pg_char_to_encoding(pg_encoding_to_char(n)) FROM generate_series(-1, 42) n
SELECT acldefault('n', 10) @> (acldefault('l', 10))[2], acldefault('l', 10) @> (acldefault('n', 10))[1]
SELECT pg_conversion_is_visible(1), pg_opclass_is_visible(1), pg_operator_is_visible(1), pg_operator_is_visible(98), pg_ts_config_is_visible(3748)
SELECT gss_authenticated, encrypted, pg_typeof(backend_xid), a.state FROM pg_stat_gssapi g JOIN pg_stat_get_activity(pg_backend_pid()) a USING (pid)
SELECT count(*) FROM pg_stat_get_backend_idset() b WHERE pg_stat_get_backend_pid(b) = pg_backend_pid()
SELECT pg_stat_get_live_tuples(r), pg_stat_get_dead_tuples(r), pg_stat_get_tuples_inserted(r), pg_stat_get_vacuum_count(r), pg_stat_get_last_analyze_time(r) FROM unnest(ARRAY['zoo.birds'::regclass::oid, 1, NULL]) r
SELECT pg_stat_get_db_numbackends(oid) > 0, pg_stat_get_db_conflict_lock(oid) FROM pg_database WHERE datname = current_database()
-- Rows in lists and arrays.
SELECT coalesce(array_agg(ROW(n, 'a'::text)) FILTER (WHERE n > 5), '{}'), coalesce(array_agg(ROW(n)), '{}') FROM generate_series(1, 2) n
SELECT ('k '::varchar, 1) IN (('k'::char(3), 1), ('z', 2)), (1, 'k'::char(3)) IN ((1, 'k '::text), (1, 'z'))
DROP SCHEMA zoo CASCADE
-- The to_reg functions yield NULL for what does not exist, and fail for what is no name.
SELECT to_regclass('nowhere.t'), to_regclass('123'), to_regtype('nowhere.t'), to_regtype('vector'), to_regtype('nothing[]'), to_regproc('abs'), to_regprocedure('nowhere.abs(int)'), to_regoper('+'), to_regrole('public'), to_regnamespace('nowhere'), to_regcollation('nowhere.c')
SELECT to_regclass('a b') -- fails
SELECT to_regclass('elsewhere.public.t') -- fails
SELECT to_regclass('a.b.c.d') -- fails
SELECT to_regtype('int[') -- fails
SELECT to_regtype('varchar(0)') -- fails
SELECT to_regprocedure('abs') -- fails
SELECT to_regprocedure('abs(nothing)') -- fails
SELECT to_regprocedure('abs(int,)') -- fails
SELECT to_regoperator('+(int)') -- fails
SELECT to_regrole('a.b') -- fails
BEGIN
CREATE SCHEMA closed
CREATE TABLE closed.t ()
CREATE ROLE outsider
SET LOCAL ROLE outsider
SELECT to_regclass('pg_catalog.pg_class'), to_regtype('information_schema.sql_identifier'), to_regproc('pg_catalog.now')
SELECT to_regclass('closed.t') -- fails
ROLLBACK
CREATE TEMP TABLE passing ()
SELECT 'pg_temp.passing'::regclass, to_regclass('pg_temp.passing'), to_regclass('pg_temp.nothing'), has_table_privilege('pg_temp.passing', 'SELECT')
DROP TABLE passing
SELECT pg_size_pretty('NaN'::numeric)
-- All reg types look at the schema of a name first.
SELECT 'nowhere.t'::regtype -- fails
SELECT 'elsewhere.public.t'::regtype -- fails
SELECT 'a.b.c.d'::regtype -- fails
SELECT 'nowhere.f'::regproc -- fails
SELECT 'nowhere.f(int)'::regprocedure -- fails
SELECT 'nowhere.+'::regoper -- fails
SELECT 'nowhere.c'::regcollation -- fails
SELECT to_regprocedure('abs(nowhere.t)') -- fails
SELECT to_regproc('nowhere.f'), to_regoperator('nowhere.+(int,int)'), 0::regoper, 0::regoperator, 0::regproc
SELECT 'nowhere.+(int,int)'::regoperator -- fails
BEGIN
CREATE FUNCTION pg_temp.passing() RETURNS int LANGUAGE sql AS 'SELECT 1'
SELECT to_regproc('passing'), to_regprocedure('pg_temp.passing()')::text LIKE 'pg_temp%'
CREATE SCHEMA closed
CREATE TYPE closed.mood AS ENUM ()
SELECT 'closed._mood'::regtype, to_regtype('closed._nothing')
CREATE ROLE outsider
SET LOCAL ROLE outsider
SAVEPOINT refused
SELECT 'closed.mood[]'::regtype -- fails
ROLLBACK TO refused
SELECT to_regtype('closed.nothing') -- fails
ROLLBACK TO refused
SELECT to_regproc('closed.nothing') -- fails
ROLLBACK TO refused
SELECT 'abs(closed.mood)'::regprocedure -- fails
ROLLBACK TO refused
SELECT has_type_privilege('closed.mood', 'USAGE') -- fails
ROLLBACK
-- pg_typeof knows the domain of a function's result, and of a table's column behind a subquery.
CREATE DOMAIN amount AS int
CREATE TABLE amounts (n amount)
INSERT INTO amounts VALUES (1)
CREATE FUNCTION least_amount() RETURNS amount LANGUAGE sql AS 'SELECT 1'
WITH given AS (TABLE amounts) SELECT pg_typeof(least_amount()), pg_typeof(inner_query.n), pg_typeof(abs(given.n)) FROM (SELECT n FROM amounts) inner_query, given
