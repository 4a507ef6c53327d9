# What PostgreSQL counts, as monitoring asks for it: what is not counted here is NULL.
CREATE TABLE counted (id int PRIMARY KEY, n int UNIQUE);
----
CREATE TABLE

INSERT INTO counted VALUES (1, 1), (2, 2), (3, 3); UPDATE counted SET n = 5 WHERE id = 1; DELETE FROM counted WHERE id > 1;
----
INSERT 0 3
UPDATE 1
DELETE 2

BEGIN; DELETE FROM counted; ROLLBACK;
----
BEGIN
DELETE 1
ROLLBACK

SELECT relname, seq_scan, n_tup_ins, n_tup_upd, n_tup_del, n_live_tup, n_mod_since_analyze FROM pg_stat_user_tables;
----
relname:name|seq_scan:bigint|n_tup_ins:bigint|n_tup_upd:bigint|n_tup_del:bigint|n_live_tup:bigint|n_mod_since_analyze:bigint
counted|1|3|1|2|1|6
SELECT 1

SELECT relname, indexrelname, idx_scan FROM pg_stat_user_indexes ORDER BY 2;
----
relname:name|indexrelname:name|idx_scan:bigint
counted|counted_n_key|0
counted|counted_pkey|2
SELECT 2

SELECT datname, numbackends, xact_commit > 0, xact_rollback, tup_inserted, tup_updated, tup_deleted, blks_read FROM pg_stat_database WHERE datname = current_database();
----
datname:name|numbackends:integer|?column?:boolean|xact_rollback:bigint|tup_inserted:bigint|tup_updated:bigint|tup_deleted:bigint|blks_read:bigint
apus|1|t|1|3|1|2|0
SELECT 1

# Each way to rows counts, at a leader as at the gateway. An index that may serve a foreign key is never said to be unused.
CREATE TABLE scanned (id int PRIMARY KEY, a int, b int, tags int[], parent int REFERENCES scanned); CREATE INDEX by_a ON scanned (a); CREATE INDEX by_b ON scanned (b); CREATE INDEX by_tags ON scanned USING gin (tags); CREATE INDEX by_parent ON scanned (parent);
----
CREATE TABLE
CREATE INDEX
CREATE INDEX
CREATE INDEX
CREATE INDEX

DO $$ BEGIN PERFORM b FROM scanned WHERE a = 1; PERFORM a FROM scanned WHERE a = 1; PERFORM FROM scanned WHERE a = 1 FOR UPDATE; UPDATE scanned SET b = 1 WHERE a = 1; PERFORM FROM scanned WHERE tags @> '{1}'; PERFORM FROM scanned WHERE id = 1; PERFORM sum(a + b) FROM scanned; DELETE FROM scanned; END $$;
----
DO

SELECT indexrelname, idx_scan, pg_stat_get_numscans(indexrelid) FROM pg_stat_user_indexes WHERE relname = 'scanned' ORDER BY 1; SELECT seq_scan, idx_scan FROM pg_stat_user_tables WHERE relname = 'scanned';
----
indexrelname:name|idx_scan:bigint|pg_stat_get_numscans:bigint
by_a|4|4
by_b|0|0
by_parent|∅|∅
by_tags|1|1
scanned_pkey|1|1
SELECT 5
seq_scan:bigint|idx_scan:bigint
2|6
SELECT 1

SELECT count(*) FROM pg_stat_bgwriter; SELECT archived_count, last_archived_wal FROM pg_stat_archiver; SELECT count(*) FROM pg_stat_replication; SELECT pid, ssl FROM pg_stat_ssl; SELECT count(*) FROM pg_stat_sys_tables;
----
count:bigint
1
SELECT 1
archived_count:bigint|last_archived_wal:text
0|∅
SELECT 1
count:bigint
0
SELECT 1
pid:integer|ssl:boolean
42|f
SELECT 1
count:bigint
0
SELECT 1

# Of the session and its node.
SELECT current_query(), pg_client_encoding(), pg_trigger_depth(), inet_client_addr(), pg_postmaster_start_time() <= now() AS has_started;
----
current_query:text|pg_client_encoding:name|pg_trigger_depth:integer|inet_client_addr:inet|has_started:boolean
SELECT current_query(), pg_client_encoding(), pg_trigger_depth(), inet_client_addr(), pg_postmaster_start_time() <= now() AS has_started;|UTF8|0|∅|t
SELECT 1

SELECT name, installed_version IS NOT NULL AS is_installed FROM pg_available_extensions ORDER BY name;
----
name:name|is_installed:boolean
amcheck|f
bloom|f
btree_gin|f
btree_gist|f
citext|f
citus|f
cube|f
earthdistance|f
fuzzystrmatch|f
hstore|f
ltree|f
moddatetime|f
pg_cron|f
pg_prewarm|f
pg_stat_statements|f
pg_trgm|f
pgcrypto|f
pgstattuple|f
plpgsql|t
postgis|f
tsm_system_rows|f
unaccent|f
uuid-ossp|f
vector|f
SELECT 24

