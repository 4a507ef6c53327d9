CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE kinds (
  id int PRIMARY KEY, name varchar(10), price numeric(5, 2), flag bool, raw bytea, list int[], mood mood, real float8, doc jsonb,
  bits bit(3), at timestamp(3), "Odd name" char(2));
CREATE TABLE whole (a int, b text);
ALTER TABLE whole REPLICA IDENTITY FULL;
CREATE TABLE indexed (a int PRIMARY KEY, b int NOT NULL UNIQUE, c int);
ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_b_key;
CREATE TABLE parted (k int PRIMARY KEY, v text) PARTITION BY RANGE (k);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF parted DEFAULT;
CREATE PUBLICATION chosen FOR TABLE whole WHERE (a > 1), indexed (b, c), parted WITH (publish_via_partition_root);
SELECT slot_name FROM pg_create_logical_replication_slot('as_text', 'test_decoding', true);
SELECT slot_name FROM pg_create_logical_replication_slot('as_bytes', 'pgoutput', true);

INSERT INTO kinds VALUES (1, E'a"''\\é', 1.5, true, '\x0102', '{1,2}', 'sad', 'NaN', '{"a": 1}', '101', '2020-01-01', 'a');
INSERT INTO whole VALUES (1, NULL);
UPDATE whole SET a = 2;
UPDATE whole SET b = 'b';
UPDATE whole SET a = 0;
DELETE FROM whole;
INSERT INTO indexed VALUES (1, 1, 1), (2, 2, 2);
UPDATE indexed SET c = 5 WHERE a = 1;
UPDATE indexed SET b = 7 WHERE a = 2;
DELETE FROM indexed WHERE a = 1;
BEGIN;
INSERT INTO whole VALUES (9, 'never');
ROLLBACK;
INSERT INTO parted VALUES (1, 'a');
UPDATE parted SET k = 11;
ALTER TABLE whole ADD c int DEFAULT 3;
INSERT INTO whole VALUES (4, 'd');
TRUNCATE whole, indexed;

SELECT data FROM pg_logical_slot_get_changes('as_text', NULL, NULL, 'include-xids', 'off', 'skip-empty-xacts', 'on');
SELECT count(*) FROM pg_logical_slot_get_changes('as_text', NULL, NULL, 'skip-empty-xacts', 'on');
-- Without positions, times and the ids of tables.
SELECT form, chr(get_byte(data, 0)), CASE WHEN chr(get_byte(data, 0)) IN ('I', 'U', 'D') THEN substr(data, 6) END
FROM unnest('{off,on}'::text[]) form,
  pg_logical_slot_peek_binary_changes('as_bytes', NULL, NULL, 'proto_version', '1', 'publication_names', 'chosen', 'binary', form)
WHERE chr(get_byte(data, 0)) <> 'R';
SELECT slot_name, plugin, slot_type, temporary, active, wal_status FROM pg_replication_slots WHERE database = current_database() ORDER BY 1;
SELECT pg_drop_replication_slot('as_text'), pg_drop_replication_slot('as_bytes');
