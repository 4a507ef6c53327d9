-- Changes of objects that have data.
CREATE SEQUENCE s;
SELECT nextval('s');
ALTER SEQUENCE s MAXVALUE 3;
SELECT nextval('s'), nextval('s');
SELECT nextval('s'); -- fails
CREATE SEQUENCE low AS smallint MINVALUE -32768;
ALTER SEQUENCE low AS int;
CREATE TABLE t (a int, n int PRIMARY KEY, g text GENERATED ALWAYS AS (n || ' s') STORED);
INSERT INTO t VALUES (-1, 1);
ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0) NOT VALID;
ALTER TABLE t ALTER a TYPE numeric;
SELECT convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass;
INSERT INTO t VALUES (-1, 2); -- fails
ALTER TABLE t VALIDATE CONSTRAINT c; -- fails
UPDATE t SET a = 1;
ALTER TABLE t VALIDATE CONSTRAINT c;
SELECT convalidated FROM pg_constraint WHERE conrelid = 't'::regclass;
COMMENT ON INDEX t_pkey IS 'the key';
SELECT obj_description('t_pkey'::regclass, 'pg_class');
SELECT column_name, dependent_column FROM information_schema.column_column_usage WHERE table_schema = current_schema;
GRANT USAGE ON SEQUENCE s, low TO CURRENT_USER;
SELECT object_name, object_type FROM information_schema.usage_privileges WHERE object_schema = current_schema;
SELECT object_name, dtd_identifier FROM information_schema.data_type_privileges WHERE object_schema = current_schema;
SELECT udt_name FROM information_schema.role_udt_grants WHERE udt_schema = current_schema AND grantee <> 'PUBLIC';
SELECT sizing_name, supported_value FROM information_schema.sql_sizing WHERE sizing_id = 35;
CREATE MATERIALIZED VIEW m AS TABLE t WITH NO DATA;
CREATE MATERIALIZED VIEW over_m AS TABLE m WITH NO DATA;
REFRESH MATERIALIZED VIEW over_m; -- fails
CREATE TABLE lasting (a int) ON COMMIT DROP; -- fails
CREATE TEMP TABLE brief ON COMMIT DROP AS SELECT 1;
TABLE brief; -- fails
CREATE TEMP TABLE scratch ON COMMIT DELETE ROWS AS SELECT 1 AS a;
TABLE scratch;
INSERT INTO scratch VALUES (2);
BEGIN;
INSERT INTO scratch VALUES (3);
TABLE scratch;
COMMIT;
TABLE scratch;
DROP TABLE scratch;
INSERT INTO t VALUES (5, 5);
SELECT 1 / 0; -- fails
TABLE t;
CREATE TABLE p (k int, r int, v text) PARTITION BY RANGE (r);
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10);
CREATE TABLE p2 PARTITION OF p DEFAULT;
INSERT INTO p VALUES (1, 1, 'a'), (2, 20, 'b'), (2, 20, 'c');
ALTER TABLE p ADD PRIMARY KEY (k); -- fails
ALTER TABLE p ADD PRIMARY KEY (k, r); -- fails
TRUNCATE p2;
ANALYZE p1;
ALTER TABLE p ADD PRIMARY KEY (k, r);
INSERT INTO p VALUES (1, 1); -- fails
INSERT INTO p VALUES (NULL, 1); -- fails
INSERT INTO p VALUES (1, 1, 'z'), (3, 30, 'y') ON CONFLICT (k, r) DO UPDATE SET v = excluded.v;
SELECT * FROM p GROUP BY k, r;
CREATE TABLE child (k int, r int, FOREIGN KEY (k, r) REFERENCES p);
INSERT INTO child VALUES (3, 30);
SELECT * FROM p2 JOIN child USING (k, r) FOR UPDATE;
INSERT INTO child VALUES (3, 1); -- fails
SELECT contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'p'::regclass;
ALTER TABLE p DROP CONSTRAINT p_pkey CASCADE;
