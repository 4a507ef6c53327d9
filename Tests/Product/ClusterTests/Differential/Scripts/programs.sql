-- What real programs send.
-- PowerDNS compares and orders names by their bytes.
CREATE TABLE names (id int PRIMARY KEY, v varchar(9), w text COLLATE "en-x-icu", c char(4), n name, CHECK (w ~<~ 'z'))
CREATE INDEX ON names (v text_pattern_ops)
INSERT INTO names VALUES (1, 'a', 'a', 'a', 'a'), (2, 'B', 'B', 'B', 'B'), (3, 'b ', 'b ', 'b ', 'b '), (4, NULL, NULL, NULL, NULL)
INSERT INTO names (id, w) VALUES (5, 'é') -- fails
SELECT id, v ~<~ 'a', w ~<=~ 'a', w ~>~ 'a', w < 'a', c ~>=~ 'b  ', c ~<~ v, c ~<~ w, n ~<~ 'b', 'a' ~>~ 'B' FROM names ORDER BY id
SELECT w COLLATE "sv-x-icu" ~<~ 'a' FROM names ORDER BY id
PREPARE next_name AS SELECT v FROM names WHERE v ~>~ $1 ORDER BY 1 USING ~<~ LIMIT 1
EXECUTE next_name ('B')
DEALLOCATE next_name
SELECT w FROM names ORDER BY 1 USING ~<~ -- ordered
SELECT id FROM names ORDER BY w USING ~>~ -- ordered
SELECT DISTINCT w FROM names ORDER BY w USING ~>~ NULLS LAST -- ordered
SELECT v FROM names UNION SELECT 'C' ORDER BY 1 USING ~>~ -- ordered
SELECT string_agg(w, ',' ORDER BY w USING ~>~), string_agg(v, ',' ORDER BY v USING ~<~) FROM names
SELECT id, rank() OVER (ORDER BY w USING ~>~) FROM names ORDER BY id
SELECT percentile_disc(0.1) WITHIN GROUP (ORDER BY v USING ~>~) FROM names
SELECT 1 ~<~ 2 -- fails
DROP TABLE names
-- Request Tracker looks for a built-in function.
SELECT CASE WHEN routine_schema = 'pg_catalog' THEN specific_name END, routine_schema, routine_type, data_type, type_udt_name, routine_body, external_language, is_deterministic, is_null_call FROM information_schema.routines WHERE routine_name IN ('plainto_tsquery', 'array_agg', 'regexp_match', 'lpad', '_pg_expandarray') ORDER BY 1
SELECT specific_name, ordinal_position, parameter_mode, parameter_name, data_type, udt_name, parameter_default FROM information_schema.parameters WHERE specific_name ~ '^(jsonb_set|make_interval|json_each|format)_\d' ORDER BY 1, 2
-- Monitors watch the distance to a wraparound.
CREATE TABLE watched (id int PRIMARY KEY, w text COLLATE "sv-x-icu" UNIQUE)
SELECT age(datfrozenxid) < 1e8, mxid_age(datminmxid) < 1e8 FROM pg_database WHERE datname = current_database()
SELECT relkind, age(relfrozenxid) < 1e8, mxid_age(relminmxid) < 1e8 FROM pg_class WHERE oid IN ('watched'::regclass, 'watched_pkey'::regclass)
SELECT age('0'::xid), age('2'::xid), mxid_age('0'::xid)
-- pgModeler takes each id from 16384 on for an object of a user.
CREATE DOMAIN german AS text COLLATE "de-x-icu"
CREATE TABLE parted (w text COLLATE "de-x-icu") PARTITION BY RANGE (w)
SELECT count(*) FROM pg_collation WHERE oid >= 16384 AND collnamespace = 'pg_catalog'::regnamespace
SELECT count(*) = count(DISTINCT oid) FROM pg_collation
SELECT collname, c.oid::regcollation, c.oid = '"sv-x-icu"'::regcollation, pg_collation_is_visible(c.oid), pg_collation_actual_version(c.oid) = collversion FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation WHERE attrelid = 'watched'::regclass
SELECT collname FROM pg_index JOIN pg_collation c ON c.oid = indcollation[0] WHERE indrelid = 'watched'::regclass
SELECT collname FROM pg_type t JOIN pg_collation c ON c.oid = typcollation WHERE t.oid = 'german'::regtype
SELECT collname FROM pg_partitioned_table JOIN pg_collation c ON c.oid = partcollation[0] WHERE partrelid = 'parted'::regclass
SELECT EXISTS (SELECT FROM pg_opclass WHERE opcname = 'gist_ltree_ops') = EXISTS (SELECT FROM pg_extension WHERE extname = 'ltree')
SELECT EXISTS (SELECT FROM pg_opfamily WHERE opfname = 'gist_enum_ops') = EXISTS (SELECT FROM pg_extension WHERE extname = 'btree_gist')
SELECT count(*) FROM pg_class c WHERE relname = 'pg_stat_statements' AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')
