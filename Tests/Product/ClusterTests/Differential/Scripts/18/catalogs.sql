SELECT current_setting('server_version_num')::int / 10000, version() LIKE 'PostgreSQL 18.%'
SELECT current_setting('enable_presorted_aggregate'), current_setting('scram_iterations'), current_setting('lc_collate', true)
SET debug_parallel_query = on
SET force_parallel_mode = on -- fails
SHOW lc_ctype -- fails
SELECT name FROM pg_settings WHERE name IN ('lc_collate', 'vacuum_truncate', 'event_triggers')
SELECT * FROM pg_auth_members WHERE false
SELECT * FROM pg_collation WHERE false
SELECT * FROM pg_constraint WHERE false
SELECT * FROM pg_publication WHERE false
SELECT * FROM pg_replication_slots WHERE false
SELECT * FROM pg_stat_all_tables WHERE false
SELECT * FROM pg_stat_user_indexes WHERE false
SELECT * FROM pg_stat_bgwriter WHERE false
SELECT * FROM pg_stat_checkpointer WHERE false
SELECT * FROM pg_stat_database WHERE false
SELECT * FROM pg_stat_io WHERE false
SELECT * FROM pg_stat_subscription WHERE false
SELECT * FROM pg_subscription WHERE false
SELECT * FROM pg_wait_events WHERE false
SELECT * FROM pg_stat_progress_copy WHERE false
SELECT * FROM pg_database WHERE false
SELECT attrelid::regclass, attname, attnum FROM pg_attribute WHERE attrelid IN ('pg_attribute'::regclass, 'pg_class'::regclass, 'pg_stats'::regclass, 'pg_statistic_ext'::regclass) AND attnum > 0
SELECT attcacheoff FROM pg_attribute -- fails
SELECT daticulocale FROM pg_database -- fails
SELECT count(*), min(num_timed) >= 0 FROM pg_stat_checkpointer
CREATE TABLE t (k int PRIMARY KEY, list int[], v text)
SELECT attname, attstattarget, attinhcount, attnotnull FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0
SELECT attname FROM pg_attribute WHERE attrelid = 't'::regclass AND attstattarget IS NULL AND attinhcount = 0 AND attname = 'v'
SELECT tableoid::regclass, relname, relallfrozen, relkind FROM pg_class WHERE oid = 't'::regclass
SELECT relname, n_tup_newpage_upd, total_vacuum_time FROM pg_stat_user_tables WHERE relid = 't'::regclass
SELECT collname, colllocale, collicurules FROM pg_collation WHERE collname = 'en-x-icu'
CREATE STATISTICS pairs ON k, v FROM t
SELECT stxname, stxstattarget FROM pg_statistic_ext
SELECT proname, prokind, provolatile, proargnames, pronargdefaults FROM pg_proc WHERE proname IN ('uuidv7', 'array_sort', 'json_strip_nulls', 'any_value', 'regexp_like')
SELECT aggfnoid::oid, aggkind FROM pg_aggregate WHERE aggfnoid::oid BETWEEN 6276 AND 6400
SELECT pg_get_function_arguments(6389), pg_get_function_result(6364)
-- ALL has MAINTAIN.
CREATE ROLE later_reader
CREATE ROLE later_member NOINHERIT IN ROLE later_reader
SELECT admin_option, inherit_option, set_option FROM pg_auth_members WHERE roleid = 'later_reader'::regrole
GRANT ALL ON t TO later_reader
SELECT relacl::text, acldefault('r', relowner)::text, has_table_privilege('later_reader', oid, 'MAINTAIN') FROM pg_class WHERE oid = 't'::regclass
DROP TABLE t
DROP ROLE later_member, later_reader
