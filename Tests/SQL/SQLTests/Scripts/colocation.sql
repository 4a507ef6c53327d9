CREATE TABLE tenants (id int PRIMARY KEY, name text UNIQUE); CREATE TABLE tickets (id int, tenant int REFERENCES tenants, code int, changed_at int, PRIMARY KEY (id, tenant), UNIQUE (tenant, code)); CREATE TABLE apart (tenant int); CREATE TABLE wide (tenant bigint); CREATE TABLE other (tenant int);
----
CREATE TABLE
CREATE TABLE
CREATE TABLE
CREATE TABLE
CREATE TABLE

INSERT INTO tenants VALUES (1, 'a'), (2, 'b'); INSERT INTO tickets SELECT g, g % 2 + 1, g, -g FROM generate_series(1, 6) g;
----
INSERT 0 2
INSERT 0 6

# Tables with the same type and number of tablets form a group, with their indexes that begin with the column.
SET citus.shard_count = 2; SELECT create_distributed_table('apart', 'tenant', colocate_with => 'none'), create_distributed_table('tenants', 'id'), create_distributed_table('tickets', 'tenant'), create_distributed_table('other', 'tenant', shard_count => 1);
----
SET
create_distributed_table:void|create_distributed_table:void|create_distributed_table:void|create_distributed_table:void
|||
SELECT 1

SELECT create_distributed_table('wide', 'tenant', colocate_with => 'tenants');
----
WARNING: 01000: cannot colocate tables tenants and wide
DETAIL: Their distribution columns have different types, or they lie in different tablespaces.
create_distributed_table:void
(nothing)
SELECT 1

CREATE INDEX newest ON tickets (tenant DESC, changed_at); CREATE INDEX ON tickets (changed_at); CREATE INDEX ordered ON tickets (tenant, id, code) SPLIT AT VALUES ((2)); COMMENT ON INDEX ordered IS 'Kept';
----
CREATE INDEX
CREATE INDEX
CREATE INDEX
COMMENT

CREATE VIEW groups AS SELECT group_id::regclass, first_hash, last_hash, string_agg(table_name, ' ' ORDER BY table_name) AS relations, count(DISTINCT tablet_id) AS tablets FROM sys.colocation GROUP BY 1, 2, 3 ORDER BY 1, 2; TABLE groups;
----
CREATE VIEW
group_id:regclass|first_hash:integer|last_hash:integer|relations:text|tablets:bigint
tenants|0|32767|newest tenants tickets tickets_tenant_code_key|1
tenants|32768|65535|newest tenants tickets tickets_tenant_code_key|1
apart|0|32767|apart|1
apart|32768|65535|apart|1
wide|0|32767|wide|1
wide|32768|65535|wide|1
other|0|65535|other|1
SELECT 7

EXPLAIN (COSTS OFF) SELECT changed_at FROM tickets WHERE tenant = 2 ORDER BY changed_at DESC LIMIT 25;
----
QUERY PLAN:text
Limit
  Runs At: leader of tablet 1004
  ->  Index Only Scan Backward using newest on tickets
        Index Cond: (tenant = 2)
        Tablets: 1 of 2
EXPLAIN

SELECT changed_at FROM tickets WHERE tenant = 2 ORDER BY changed_at DESC LIMIT 2; SELECT tenant, changed_at FROM tickets WHERE tenant > 0 ORDER BY tenant DESC, changed_at LIMIT 4;
----
changed_at:integer
-1
-3
SELECT 2
tenant:integer|changed_at:integer
2|-5
2|-3
2|-1
1|-6
SELECT 4

INSERT INTO tickets VALUES (9, 2, 1, 0);
----
ERROR: 23505: duplicate key value violates unique constraint "tickets_tenant_code_key"
DETAIL: Key (tenant, code)=(2, 1) already exists.

REINDEX TABLE tickets; SELECT indexdef, obj_description(indexname::regclass) FROM pg_indexes WHERE tablename = 'tickets' ORDER BY indexname;
----
REINDEX
indexdef:text|obj_description:text
CREATE INDEX newest ON public.tickets USING btree (tenant DESC, changed_at)|∅
CREATE INDEX ordered ON public.tickets USING btree (tenant, id, code)|Kept
CREATE INDEX tickets_changed_at_idx ON public.tickets USING btree (changed_at)|∅
CREATE UNIQUE INDEX tickets_pkey ON public.tickets USING btree (id, tenant)|∅
CREATE UNIQUE INDEX tickets_tenant_code_key ON public.tickets USING btree (tenant, code)|∅
SELECT 5

SELECT alter_distributed_table('apart', colocate_with => 'tickets'); TRUNCATE tickets; TABLE groups;
----
alter_distributed_table:void
(nothing)
SELECT 1
TRUNCATE TABLE
group_id:regclass|first_hash:integer|last_hash:integer|relations:text|tablets:bigint
tenants|0|32767|apart newest ordered tenants tickets tickets_tenant_code_key|1
tenants|32768|65535|apart newest ordered tenants tickets tickets_tenant_code_key|1
wide|0|32767|wide|1
wide|32768|65535|wide|1
other|0|65535|other|1
SELECT 5

# A dump names the groups.
SET application_name = pg_dump; SELECT description FROM pg_description WHERE objoid = 'tickets'::regclass; RESET application_name;
----
PARAMETER: application_name = pg_dump
SET
description:text
-- Apus sharding
SELECT create_distributed_table('tickets', 'tenant', shard_count => 2, colocation => '16384', default_for => 2);
SELECT 1
PARAMETER: application_name = 
RESET

CREATE TABLE r1 (n int); CREATE TABLE r2 (n int); COMMENT ON TABLE r1 IS E'-- Apus sharding\nSELECT create_distributed_table(''r1'', ''n'', shard_count => 2, colocation => ''7'', default_for => 0);'; COMMENT ON TABLE r2 IS E'-- Apus sharding\nSELECT create_distributed_table(''r2'', ''n'', shard_count => 2, colocation => ''7'', default_for => 0);'; SELECT * FROM groups WHERE relations LIKE 'r%';
----
CREATE TABLE
CREATE TABLE
COMMENT
COMMENT
group_id:regclass|first_hash:integer|last_hash:integer|relations:text|tablets:bigint
7|0|32767|r1 r2|1
7|32768|65535|r1 r2|1
SELECT 2

# REINDEX takes only the object that it names, also where the transaction only reads.
CREATE SCHEMA second; CREATE TABLE second.r1 (n int, m int); CREATE INDEX r2_n ON r2 (n) SPLIT AT VALUES ((1)); CREATE INDEX r1_n ON r1 (n) SPLIT AT VALUES ((1)); CREATE INDEX r1_again ON r1 (n) SPLIT AT VALUES ((1)); CREATE INDEX r1_n ON second.r1 (n);
----
CREATE SCHEMA
CREATE TABLE
CREATE INDEX
CREATE INDEX
CREATE INDEX
CREATE INDEX

SET client_min_messages = warning; SET search_path = second, public; REINDEX INDEX r1_n; REINDEX TABLE r1; RESET search_path;
----
SET
SET
REINDEX
REINDEX
RESET

BEGIN READ ONLY; REINDEX TABLE r2; COMMIT; RESET client_min_messages;
----
BEGIN
REINDEX
COMMIT
RESET

REINDEX INDEX r1_again;
----
REINDEX

SELECT DISTINCT relations FROM groups WHERE relations LIKE '%r1%';
----
relations:text
r1 r1_again r2 r2_n
SELECT 1

# The copy of a table is in no group, so its indexes keep the order of their keys.
CREATE TABLE copied (LIKE tickets INCLUDING ALL); SELECT table_name, sharding FROM sys.tables WHERE table_name LIKE 'copied_%' ORDER BY 1; SELECT count(*) FROM sys.colocation WHERE table_name LIKE 'copied%';
----
CREATE TABLE
table_name:text|sharding:text
copied_changed_at_idx|range
copied_tenant_changed_at_idx|range
copied_tenant_code_key|range
copied_tenant_id_code_idx|range
SELECT 4
count:bigint
0
SELECT 1

# By default a table also joins a group that has grown to its number of tablets.
CREATE TABLE g1 (k uuid); CREATE TABLE g2 (k uuid); CREATE TABLE g3 (k uuid); SELECT create_distributed_table('g1', 'k', shard_count => 1);
----
CREATE TABLE
CREATE TABLE
CREATE TABLE
create_distributed_table:void
(nothing)
SELECT 1

ALTER TABLE g1 SPLIT INTO 2 TABLETS;
----
ALTER TABLE

DO $$ BEGIN PERFORM create_distributed_table('g2', 'k', shard_count => 1); PERFORM create_distributed_table('g3', 'k', shard_count => 2); END $$; SELECT relations FROM groups WHERE relations LIKE 'g%';
----
DO
relations:text
g1 g2 g3
g1 g2 g3
SELECT 2

# What is refused.
SELECT update_distributed_table_colocation('wide', colocate_with => 'tenants');
----
ERROR: 22023: cannot colocate tables tenants and wide
DETAIL: Their distribution columns have different types, or they lie in different tablespaces.

CREATE TABLE plain (n int); SELECT update_distributed_table_colocation('plain', colocate_with => 'tenants');
----
CREATE TABLE
ERROR: 22023: relation plain is not distributed

SELECT alter_distributed_table('apart', shard_count => 8);
----
ERROR: 0A000: alter_distributed_table with shard_count is not supported
HINT: It takes colocate_with. ALTER TABLE … SPLIT INTO gives a colocation group more tablets.

SELECT citus_add_node('elsewhere', 5432);
----
ERROR: 55000: elsewhere:5432 is not a node of this cluster
HINT: A node joins by itself: run "apus start --join" there, with the address of a member. sys.nodes lists them.

# A table that gets fewer tablets leaves its group.
ALTER TABLE apart SPLIT INTO 1 TABLETS;
----
NOTICE: 00000: table "apart" leaves its colocation group
ALTER TABLE

SELECT count(DISTINCT tablet_id) FROM sys.colocation WHERE table_name = 'apart';
----
count:bigint
1
SELECT 1

