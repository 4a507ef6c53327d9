-- A partition lists the row triggers from above, and a constraint trigger is a constraint.
CREATE FUNCTION noted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TABLE whole (id int NOT NULL, part int NOT NULL, a int, b int) PARTITION BY LIST (part)
CREATE TABLE low PARTITION OF whole FOR VALUES IN (1)
CREATE TABLE high PARTITION OF whole DEFAULT PARTITION BY LIST (id)
CREATE TABLE rest PARTITION OF high DEFAULT
CREATE TRIGGER each_row BEFORE UPDATE OF a ON whole FOR EACH ROW WHEN (NEW.b IS NULL) EXECUTE FUNCTION noted()
CREATE TRIGGER once AFTER INSERT ON whole EXECUTE FUNCTION noted()
CREATE TRIGGER below AFTER INSERT ON high FOR EACH ROW EXECUTE FUNCTION noted()
CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON whole DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION noted()
CREATE VIEW own_relations AS SELECT oid, relname, relhastriggers FROM pg_class WHERE relnamespace = current_schema::regnamespace
SELECT relname, relhastriggers, t.tgname, t.tgtype, t.tgattr, t.tgconstraint <> 0, p.tgrelid::regclass, pg_get_triggerdef(t.oid, true) FROM own_relations r JOIN pg_trigger t ON t.tgrelid = r.oid LEFT JOIN pg_trigger p ON p.oid = t.tgparentid
SELECT event_object_table, trigger_name, action_order FROM information_schema.triggers WHERE trigger_schema = current_schema
SELECT conrelid::regclass, contype, condeferrable, condeferred, convalidated, conkey, pg_get_constraintdef(c.oid), tgname FROM pg_constraint c JOIN pg_trigger ON tgconstraint = c.oid WHERE conname = 'at_commit'
CREATE TABLE seen (id int)
-- A view with a subquery among its columns can be written to.
CREATE TABLE items (id int PRIMARY KEY, name text COLLATE "C" UNIQUE, at timetz(2), n serial)
CREATE VIEW counted AS SELECT id, name, (SELECT count(*) FROM items) AS total FROM items WHERE id > 0 WITH CHECK OPTION
CREATE VIEW above AS SELECT * FROM counted
SELECT table_name, is_updatable, is_insertable_into, pg_relation_is_updatable(table_name::text::regclass, false) FROM information_schema.views WHERE table_schema = current_schema AND table_name IN ('counted', 'above')
SELECT table_name, column_name, is_updatable, datetime_precision FROM information_schema.columns WHERE table_schema = current_schema AND table_name IN ('counted', 'above', 'items')
INSERT INTO above VALUES (1, 'a'), (2, 'b') RETURNING id
INSERT INTO counted VALUES (0, 'c') -- fails
UPDATE counted SET total = 1 -- fails
UPDATE counted SET name = 'c' WHERE id = 1
DELETE FROM above WHERE id = 2
TABLE above
ALTER TABLE items SET ACCESS METHOD heap
SELECT attname, atttypid, attnotnull, attcollation FROM pg_attribute WHERE attrelid IN ('items_n_seq'::regclass, 'items_name_key'::regclass) AND attnum > 0
-- Bodies in standard SQL.
CREATE FUNCTION named(int) RETURNS text BEGIN ATOMIC SELECT name FROM items WHERE id = $1; END
SELECT proname, prosrc, prosqlbody IS NULL, left(pg_get_function_sqlbody(oid), 12) FROM pg_proc WHERE pronamespace = current_schema::regnamespace
SELECT routine_name, table_name, column_name FROM information_schema.routine_column_usage WHERE routine_schema = current_schema
SELECT routine_name, table_name FROM information_schema.routine_table_usage WHERE routine_schema = current_schema
-- Names of functions and operators.
CREATE TYPE mood AS ENUM ('calm')
CREATE DOMAIN number AS int
CREATE FUNCTION length(mood, number, items[]) RETURNS int RETURN 1
CREATE FUNCTION same(mood, int) RETURNS boolean RETURN true
CREATE OPERATOR === (LEFTARG = mood, RIGHTARG = int, FUNCTION = same)
SELECT ' length( mood,number, items[] ) '::regprocedure, 'length(mood,number,items[])'::regprocedure::regproc, 'same'::regproc, 'max(bpchar)'::regprocedure, 'information_schema._pg_expandarray'::regproc
SELECT '===(mood,int)'::regoperator, '==='::regoper, '#>(jsonb,text[])'::regoperator, '-(NONE,int)'::regoperator, 'information_schema.sql_identifier'::regtype
SELECT '-(int)'::regoperator -- fails
SELECT (current_database() || '.pg_catalog.english')::regconfig, (current_database() || '.pg_catalog.simple')::regdictionary, (current_database() || '.pg_catalog.+(int,int)')::regoperator
COMMENT ON TABLE items IS 'table'
COMMENT ON TYPE mood IS 'type'
COMMENT ON INDEX items_name_key IS 'index'
COMMENT ON TRIGGER once ON whole IS 'trigger'
SELECT obj_description('items'::regclass, 'pg_proc'), obj_description('items'::regclass, 'pg_class'), obj_description('items'::regtype, 'pg_type'), obj_description('mood'::regtype, 'pg_type'), obj_description('items_name_key'::regclass), (SELECT obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE tgrelid = 'whole'::regclass AND tgname = 'once')
SELECT pg_ts_config_is_visible(1), pg_ts_dict_is_visible(1), pg_ts_parser_is_visible(1), pg_ts_template_is_visible(1), pg_conversion_is_visible(1), pg_relation_is_publishable(1), pg_relation_is_publishable('low'), pg_get_function_arg_default('make_interval'::regproc, 1)
SELECT pg_get_functiondef('sum(int)'::regprocedure) -- fails
-- What is built in.
SELECT amopstrategy, amopopr::regoperator, amoppurpose FROM pg_amop WHERE amopfamily = 1976 AND amoplefttype = 23
SELECT amprocnum, amproc FROM pg_amproc WHERE amprocfamily = 1994 AND amproclefttype = 25
SELECT conname, conforencoding, contoencoding, conproc, condefault, pg_conversion_is_visible(oid) FROM pg_conversion WHERE conname IN ('utf8_to_iso_8859_1', 'windows_1252_to_utf8')
SELECT procost, prorows, proleakproof, prosupport FROM pg_proc WHERE oid IN ('int4eq'::regproc, 'unnest(anyarray)'::regprocedure, 'now'::regproc)
SELECT typmodin, typmodout, oprrest, oprjoin FROM pg_type, pg_operator o WHERE typname = 'varchar' AND o.oid = 96
SELECT makeaclitem(0, 3373, 'select', true)::text LIKE '=r*/%', pg_size_pretty(1024::numeric ^ 8), pg_safe_snapshot_blocking_pids(1)
SELECT pg_control_version, catalog_version_no, system_identifier > 0, (pg_control_recovery()).* FROM pg_control_system()
-- Owners and grantees.
BEGIN
CREATE ROLE listed_owner
CREATE ROLE listed_reader
ALTER TABLE seen OWNER TO listed_owner
GRANT SELECT, UPDATE (name) ON items TO listed_reader
SELECT classid::regclass, objid::regclass, objsubid, refobjid::regrole, deptype, dbid = (SELECT oid FROM pg_database WHERE datname = current_database()) FROM pg_shdepend WHERE refobjid IN ('listed_owner'::regrole, 'listed_reader'::regrole)
ROLLBACK
-- Ids of transactions, and snapshots as values.
SELECT txid_current_if_assigned(), pg_current_xact_id_if_assigned()
BEGIN
INSERT INTO items VALUES (7)
SELECT txid_current_if_assigned() IS NOT NULL
SELECT pg_current_xact_id_if_assigned() = pg_current_xact_id()
COMMIT
CREATE TABLE ticks AS SELECT '10:20:12,12,15'::pg_snapshot AS new, '3:3:'::txid_snapshot AS old
SELECT new, old, pg_snapshot_xmin(new), pg_snapshot_xmax(new), pg_snapshot_xip(new), txid_snapshot_xmax(old), pg_visible_in_snapshot('11', new), pg_visible_in_snapshot('12', new), txid_visible_in_snapshot(3, old) FROM ticks
SELECT '10:20:20'::pg_snapshot -- fails
SELECT new FROM ticks ORDER BY 1 -- fails
SELECT session_time > 0, idle_in_transaction_time >= 0 FROM pg_stat_database WHERE datname = current_database()
-- The indexes and constraints of a partition keep their names and ids, and it keeps its replica identity, while others come and go.
CREATE INDEX by_a ON whole (a)
CREATE INDEX low_own ON low (b, a)
CREATE INDEX by_a_again ON whole (a)
CREATE UNIQUE INDEX by_id ON whole (id, part)
ALTER TABLE whole ADD CONSTRAINT first CHECK (a > 0), ADD CONSTRAINT second CHECK (b > 0)
ALTER TABLE low REPLICA IDENTITY USING INDEX low_id_part_idx
CREATE VIEW own_parts AS SELECT oid AS id, relname FROM own_relations UNION ALL SELECT oid, conname FROM pg_constraint WHERE conrelid IN ('low'::regclass, 'rest'::regclass)
CREATE TABLE earlier_parts AS TABLE own_parts
DROP INDEX by_a
BEGIN
DROP INDEX low_own
CREATE INDEX by_b ON whole (b)
ALTER TABLE whole DROP CONSTRAINT first
COMMIT
ALTER INDEX by_id RENAME TO by_number
ALTER TABLE whole ADD PRIMARY KEY (part, id)
SELECT relname FROM (TABLE earlier_parts EXCEPT TABLE own_parts) gone
SELECT count(*) - count(DISTINCT id) FROM own_parts
SELECT pg_get_replica_identity_index('low'), indexrelid::regclass FROM pg_index WHERE indrelid = 'low'::regclass AND indisreplident
DROP INDEX by_number
CREATE UNIQUE INDEX ON whole (id, part)
SELECT pg_get_replica_identity_index('low')
-- The statistics list partitions.
INSERT INTO whole VALUES (1, 1, 1, 1), (2, 1, 1, 1), (3, 2, 1, 1)
ANALYZE whole
SELECT relname, pg_relation_size(relid) >= 0 FROM pg_stat_user_tables JOIN pg_statio_user_tables USING (relid, schemaname, relname) WHERE schemaname = current_schema AND relname IN ('low', 'rest')
-- A NULL is a default where it needs a cast.
CREATE TABLE nulls (a int DEFAULT NULL, b varchar(3) DEFAULT NULL, c text DEFAULT NULL::text, d numeric(3, 1) DEFAULT NULL, e timestamp(0) DEFAULT NULL, f bigint DEFAULT NULL::int, g char(2) DEFAULT NULL, h varchar(3)[] DEFAULT NULL, i bit(2) DEFAULT NULL, j interval(2) DEFAULT NULL, k varchar(3) DEFAULT NULL::varchar, l mood DEFAULT NULL, m items DEFAULT NULL, n varchar DEFAULT NULL::varchar(3))
INSERT INTO nulls DEFAULT VALUES RETURNING *
ALTER TABLE nulls ADD o varchar(3) DEFAULT NULL NOT NULL -- fails
ALTER TABLE nulls ADD o varchar(3) DEFAULT NULL, ALTER b TYPE text
SELECT column_name, column_default FROM information_schema.columns WHERE table_schema = current_schema AND table_name = 'nulls'
-- The collation C knows only the letters of ASCII.
INSERT INTO items VALUES (8, 'Éa é')
CREATE INDEX ON items (lower(name))
SELECT lower(name), upper(name), initcap(name), lower(name::name), lower(name COLLATE "default"), upper('é' COLLATE "POSIX"), upper('é' COLLATE "C.utf8") FROM items WHERE lower(name) = 'Éa é'
-- The schema in the name of a relation has to exist, and the role has to have USAGE on it.
SELECT 'listed_nowhere.x'::regclass -- fails
SELECT 'listed_nowhere.x'::text::regclass -- fails
SELECT has_table_privilege('listed_nowhere.x', 'SELECT') -- fails
SELECT 'pg_catalog.nothing'::regclass -- fails
SELECT to_regclass('listed_nowhere.x')
BEGIN
CREATE ROLE listed_stranger
CREATE SCHEMA listed_closed
CREATE TABLE listed_closed.kept (n int)
CREATE VIEW listed_pointer AS SELECT 'listed_closed.kept'::regclass AS target
GRANT USAGE ON SCHEMA feature_listed_objects TO listed_stranger
GRANT SELECT ON listed_pointer TO listed_stranger
SET LOCAL ROLE listed_stranger
SELECT target::text FROM listed_pointer
SELECT 'listed_closed.kept'::regclass -- fails
ROLLBACK
-- A transaction gets no id for a change of no rows.
CREATE TABLE untouched (id int PRIMARY KEY, n int)
INSERT INTO untouched VALUES (1, 1)
BEGIN
UPDATE untouched SET n = 2 WHERE n = 5
UPDATE untouched SET n = 2 WHERE id = 5
DELETE FROM untouched WHERE id = 5
SELECT txid_current_if_assigned()
UPDATE untouched SET n = 2 WHERE id = 1
DELETE FROM untouched WHERE id = 5
SELECT txid_current_if_assigned() IS NOT NULL
COMMIT
BEGIN
INSERT INTO untouched SELECT 2, 2 WHERE false
INSERT INTO untouched VALUES (1, 1) ON CONFLICT DO NOTHING
INSERT INTO untouched SELECT 2, 2 WHERE false ON CONFLICT (id) DO UPDATE SET n = 3
MERGE INTO untouched USING (SELECT 1 AS wanted) given ON id = wanted WHEN MATCHED AND n = 5 THEN DELETE
SELECT id FROM untouched WHERE id = 5 FOR UPDATE
SELECT a.id FROM untouched a JOIN untouched b ON a.n = b.id + 7 ORDER BY a.n FOR UPDATE
WITH gone AS (DELETE FROM untouched WHERE id = 5 RETURNING id) SELECT count(*) FROM gone
SELECT txid_current_if_assigned()
INSERT INTO untouched VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 3 WHERE untouched.n = 5
SELECT txid_current_if_assigned() IS NOT NULL
COMMIT
BEGIN
SELECT id FROM untouched WHERE id = 1 FOR UPDATE
SELECT txid_current_if_assigned() IS NOT NULL
COMMIT
BEGIN
WITH changed AS (UPDATE untouched SET n = 2) DELETE FROM untouched WHERE id = 5
SELECT txid_current_if_assigned() IS NOT NULL
COMMIT
CREATE FUNCTION diverted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.n > 0 THEN INSERT INTO items VALUES (NEW.id); END IF; RETURN NULL; END $$
CREATE TRIGGER diverted BEFORE INSERT ON untouched FOR EACH ROW EXECUTE FUNCTION diverted()
BEGIN
INSERT INTO untouched VALUES (20, 0)
SELECT txid_current_if_assigned()
INSERT INTO untouched VALUES (20, 1)
SELECT txid_current_if_assigned() IS NOT NULL
COMMIT
