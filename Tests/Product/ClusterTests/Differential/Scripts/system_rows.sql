-- System relations have row types.
CREATE TABLE perches (height int, wood text)
CREATE FUNCTION called(a pg_attribute) RETURNS text LANGUAGE sql AS 'SELECT a.attname::text'
CREATE FUNCTION called(c pg_catalog.pg_class) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN upper(c.relname); END'
CREATE FUNCTION called(c information_schema.columns) RETURNS text LANGUAGE sql RETURN c.column_name || '!'
CREATE FUNCTION called(all_of pg_attribute[]) RETURNS int LANGUAGE sql AS 'SELECT cardinality(all_of)'
SELECT called(a), called(c), called(c.*) FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid WHERE c.oid = 'perches'::regclass AND attnum > 0
SELECT called(c) FROM information_schema.columns c WHERE table_schema = current_schema AND table_name = 'perches'
SELECT called(array_agg(a)) FROM pg_attribute a WHERE attrelid = 'perches'::regclass AND attnum > 0
SELECT called(n) FROM pg_namespace n -- fails
SELECT pg_get_function_arguments(oid), oid::regprocedure FROM pg_proc WHERE proname = 'called' AND pronamespace = current_schema::regnamespace
SELECT 'pg_class'::regtype::oid, 'pg_roles'::regtype, 'information_schema.tables[]'::regtype, (NULL::pg_proc).proname
CREATE FUNCTION described(id oid) RETURNS pg_class LANGUAGE plpgsql AS $$ DECLARE r pg_class%ROWTYPE; BEGIN SELECT * INTO r FROM pg_class WHERE oid = id; r.relnatts := r.relnatts * 10; RETURN r; END $$
SELECT relname, relnatts, (described('perches'::regclass)).relkind FROM described('perches'::regclass)
CREATE FUNCTION own_session() RETURNS SETOF pg_stat_activity LANGUAGE sql AS 'SELECT * FROM pg_stat_activity WHERE pid = pg_backend_pid()'
CREATE FUNCTION languages() RETURNS SETOF pg_language LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE pg_language; END'
CREATE VIEW spoken AS SELECT lanname, (NULL::pg_am).amname FROM languages()
SELECT count(*), min(state) FROM own_session()
SELECT * FROM spoken WHERE lanname = 'sql'
SELECT '(7,kind,-,i)'::pg_am::text, (json_populate_record(NULL::pg_namespace, '{"nspname": "roof"}')).nspname
SELECT a::text FROM pg_am a WHERE amname = 'btree'
DROP FUNCTION called(pg_attribute), called(information_schema.columns), own_session
-- An update of pg_settings sets.
UPDATE pg_settings SET setting = 5120 WHERE name = 'work_mem'
SHOW work_mem
UPDATE pg_catalog.pg_settings s SET setting = v.value FROM (VALUES ('lock_timeout', '7000'), ('unknown', '1')) v (name, value) WHERE s.name = v.name
SHOW lock_timeout
UPDATE pg_settings SET name = 'other', setting = 1 WHERE name = 'work_mem'
UPDATE pg_settings SET setting = DEFAULT WHERE name = 'lock_timeout'
UPDATE pg_settings SET setting = 'much' WHERE name = 'work_mem' -- fails
DO 'BEGIN UPDATE pg_settings SET setting = 6144 WHERE name = ''work_mem''; END'
SHOW work_mem
UPDATE pg_settings SET worth = 1 -- fails
UPDATE pg_settings SET setting = 5120 WHERE name = 'work_mem' RETURNING name -- fails
-- A plan for programs names the partitions that it reads.
CREATE TABLE flights (kind text, day int, tags jsonb, PRIMARY KEY (kind, day)) PARTITION BY LIST (kind)
CREATE TABLE flights_a PARTITION OF flights FOR VALUES IN ('a')
CREATE TABLE flights_b PARTITION OF flights FOR VALUES IN ('b') PARTITION BY RANGE (day)
CREATE TABLE flights_b1 PARTITION OF flights_b FOR VALUES FROM (0) TO (10)
CREATE TABLE flights_b2 PARTITION OF flights_b FOR VALUES FROM (10) TO (20)
CREATE INDEX ON flights USING gin (tags)
CREATE FUNCTION read_by(query text) RETURNS text[] LANGUAGE plpgsql AS $$ DECLARE plan jsonb; BEGIN EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan; RETURN ARRAY(SELECT n #>> '{}' FROM jsonb_path_query(plan, 'strict $.**."Relation Name"') n ORDER BY 1); END $$
SELECT c, read_by('SELECT 1 FROM flights WHERE ' || c) FROM unnest(ARRAY['true', 'kind = ''b''', 'kind = ''c''', 'day > 12', 'kind = ''a'' AND tags ? ''x''', 'day < 5 AND tags @> ''{"x": 1}''', 'kind = ''a'' AND day = 1 OR kind = ''b'' AND day = 11']) c
SELECT read_by('SELECT count(*) FROM flights_b'), read_by('SELECT * FROM flights ORDER BY kind, day LIMIT 1')
-- Any expression can be an argument.
SELECT fork, pg_relation_size('perches', fork) >= 0 FROM unnest(ARRAY['main', 'fsm', NULL]) fork
SELECT pg_relation_size('perches', fork) FROM unnest(ARRAY['spoon']) fork -- fails
SELECT percentile_cont(f) WITHIN GROUP (ORDER BY n), percentile_disc(f) WITHIN GROUP (ORDER BY n::text) FROM generate_series(1, 5) n, (VALUES ('{0.3, NULL, 1}'::float8[]), ('{{0}, {0.5}}'), ('{}'), (NULL)) v (f) GROUP BY f
SELECT percentile_cont(ARRAY[[0.5, 0.1]]) WITHIN GROUP (ORDER BY n * interval '1 day'), percentile_disc('{0.5}'::numeric[]) WITHIN GROUP (ORDER BY n) FILTER (WHERE false) FROM generate_series(1, 5) n
CREATE FUNCTION path(implicit boolean) RETURNS name[] LANGUAGE sql STABLE SET search_path = information_schema AS 'SELECT current_schemas(implicit)'
SELECT b, path(b) FROM unnest(ARRAY[true, false, NULL]) b
-- An immutable function with WITH can be part of a definition.
CREATE FUNCTION spread(numbers int[]) RETURNS int LANGUAGE sql IMMUTABLE AS 'WITH each AS (SELECT unnest(numbers) AS n), ends AS MATERIALIZED (SELECT min(n) AS low, max(n) AS high FROM each) SELECT high - low + (SELECT count(*) FROM each) FROM ends'
CREATE TABLE clutches (eggs int[], spread int GENERATED ALWAYS AS (spread(eggs)) STORED)
CREATE UNIQUE INDEX ON clutches (spread(eggs || 0))
INSERT INTO clutches VALUES ('{3, 9}'), ('{1}'), (NULL) RETURNING spread
INSERT INTO clutches VALUES ('{9, 5}') -- fails
-- CREATE TABLE AS reads transition tables.
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN CREATE TABLE kept AS WITH o AS (TABLE former) SELECT o.height, n.height AS later FROM o, changed n; EXECUTE 'CREATE TABLE counted AS SELECT count(*) + $1 AS n FROM changed' USING 10; RETURN NULL; END $$
CREATE TRIGGER keep AFTER UPDATE ON perches REFERENCING OLD TABLE AS former NEW TABLE AS changed EXECUTE FUNCTION keep()
INSERT INTO perches VALUES (1, 'oak')
UPDATE perches SET height = 2
SELECT * FROM kept, counted
-- The first state of an aggregate has to be a value of its domain.
DO $$ BEGIN CREATE DOMAIN tally AS int CHECK (VALUE > 0); CREATE FUNCTION more(tally, int) RETURNS tally LANGUAGE sql AS 'SELECT ($1 + $2)::tally'; CREATE AGGREGATE total (int) (SFUNC = more, STYPE = tally, INITCOND = '0'); PERFORM total(5); END $$ -- fails
