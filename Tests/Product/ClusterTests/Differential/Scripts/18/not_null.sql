CREATE TABLE t (id int PRIMARY KEY, a int NOT NULL, b int CONSTRAINT has_b NOT NULL, c serial, d int GENERATED ALWAYS AS IDENTITY, e int CHECK (e > 0))
CREATE TABLE without_key (a int NOT NULL, "Odd name" text NOT NULL)
CREATE TABLE a_table_with_a_name_that_is_very_long_indeed (a_column_with_a_name_that_is_long_too_1 int NOT NULL, a_column_with_a_name_that_is_long_too_2 int NOT NULL)
CREATE DOMAIN filled AS int NOT NULL CHECK (VALUE > 0)
SELECT conrelid::regclass, conname, contype, conkey, conislocal, coninhcount, connoinherit, convalidated, conenforced, conperiod, conparentid = 0, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
SELECT count(*) = count(DISTINCT oid) FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
SELECT b.conname FROM pg_constraint a JOIN pg_constraint b ON b.oid = a.oid WHERE a.conname IN ('has_b', 't_a_not_null', 'filled_not_null')
SELECT contype FROM pg_constraint WHERE conname = 'has_b'
SELECT constraint_name, table_name, constraint_type, enforced FROM information_schema.table_constraints WHERE table_schema = 'not_null'
SELECT constraint_name, check_clause FROM information_schema.check_constraints WHERE constraint_schema = 'not_null'
SELECT constraint_name, column_name FROM information_schema.constraint_column_usage WHERE table_name = 't' AND table_schema = 'not_null'
SELECT table_name FROM information_schema.table_constraints WHERE constraint_name = 't_a_not_null'
SELECT conname, refobjsubid, deptype FROM pg_depend JOIN pg_constraint c ON c.oid = objid WHERE classid = 'pg_constraint'::regclass AND conrelid = 't'::regclass AND contype = 'n'
-- Names outlive those of the table and its columns.
ALTER TABLE t RENAME a TO first
ALTER TABLE without_key RENAME TO renamed
ALTER TABLE t RENAME CONSTRAINT has_b TO needs_b
ALTER TABLE a_table_with_a_name_that_is_very_long_indeed RENAME CONSTRAINT a_table_with_a_name_that_is_a_column_with_a_name_that__not_null TO short
ALTER TABLE t RENAME CONSTRAINT needs_b TO t_pkey -- fails
ALTER TABLE t ADD CONSTRAINT needs_b CHECK (b > 0) -- fails
ALTER TABLE t ALTER b TYPE text
ALTER TABLE t ALTER id TYPE text
COMMENT ON CONSTRAINT needs_b ON t IS 'always'
ALTER TABLE t VALIDATE CONSTRAINT needs_b
ALTER TABLE t ADD f int CONSTRAINT has_f NOT NULL DEFAULT 1
ALTER TABLE t ADD g float8 CONSTRAINT has_g NOT NULL DEFAULT random()
ALTER TABLE t ADD h int CONSTRAINT has_f NOT NULL -- fails
CREATE TABLE twice (a int CONSTRAINT same NOT NULL, b int CONSTRAINT same NOT NULL) -- fails
CREATE TABLE copied (LIKE t)
SELECT conrelid::regclass, conname, contype, conkey, conislocal, coninhcount, connoinherit, convalidated, conenforced, conperiod, conparentid = 0, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
INSERT INTO t (id, first) VALUES (1, 1) -- fails
ALTER TABLE t DROP CONSTRAINT needs_b
INSERT INTO t (id, first) VALUES (1, 1)
ALTER TABLE t DROP CONSTRAINT needs_b -- fails
ALTER TABLE t DROP CONSTRAINT t_id_not_null -- fails
ALTER TABLE t DROP CONSTRAINT t_d_not_null -- fails
ALTER TABLE t DROP CONSTRAINT t_a_not_null, ALTER f DROP NOT NULL, DROP g
ALTER TABLE t ALTER f SET NOT NULL
DROP TABLE copied, renamed, a_table_with_a_name_that_is_very_long_indeed
SELECT conrelid::regclass, conname, contype, conkey, conislocal, coninhcount, connoinherit, convalidated, conenforced, conperiod, conparentid = 0, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
DROP TABLE t
-- Partitions.
CREATE TABLE whole (k int NOT NULL, v int CONSTRAINT has_v NOT NULL, w int) PARTITION BY LIST (k)
CREATE TABLE part PARTITION OF whole (w NOT NULL) FOR VALUES IN (1)
CREATE TABLE divided PARTITION OF whole FOR VALUES IN (2) PARTITION BY LIST (v)
CREATE TABLE leaf PARTITION OF divided DEFAULT
SELECT conrelid::regclass, conname, contype, conkey, conislocal, coninhcount, connoinherit, convalidated, conenforced, conperiod, conparentid = 0, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
SELECT conrelid::regclass FROM pg_constraint WHERE conname = 'has_v'
ALTER TABLE part DROP CONSTRAINT has_v -- fails
ALTER TABLE part DROP CONSTRAINT part_w_not_null
ALTER TABLE whole RENAME CONSTRAINT has_v TO needs_v
ALTER TABLE whole DROP CONSTRAINT whole_k_not_null
SELECT conrelid::regclass, conname, contype, conkey, conislocal, coninhcount, connoinherit, convalidated, conenforced, conperiod, conparentid = 0, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'not_null'::regnamespace
ALTER TABLE part ALTER w SET NOT NULL
ALTER TABLE whole DETACH PARTITION part
SELECT conname, conislocal FROM pg_constraint WHERE conrelid = 'part'::regclass
ALTER DOMAIN filled DROP CONSTRAINT filled_not_null
SELECT NULL::filled
