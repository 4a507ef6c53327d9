CREATE TABLE outbox (id uuid PRIMARY KEY, what text);
CREATE TABLE seats (id int PRIMARY KEY, seat int UNIQUE);
CREATE TABLE guests (id int PRIMARY KEY, seat int REFERENCES seats ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE stays (id int PRIMARY KEY, days int4range, EXCLUDE USING gist (days WITH &&));
CREATE PUBLICATION updates FOR TABLE seats WHERE (id < 100) WITH (publish = 'update');
SELECT slot_name FROM pg_create_logical_replication_slot('as_text', 'test_decoding', true);
SELECT slot_name FROM pg_create_logical_replication_slot('as_bytes', 'pgoutput', true);

BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT txid_current() % 4294967296 AS own \gset
INSERT INTO outbox SELECT md5(what)::uuid, what FROM unnest('{created,paid,shipped}'::text[]) what;
SELECT pg_logical_emit_message(true, 'order', 'it''s paid') > '0/0';
DELETE FROM outbox WHERE what = 'paid';
SAVEPOINT s;
UPDATE outbox SET what = 'never';
SELECT pg_logical_emit_message(true, 'never', '') > '0/0', pg_logical_emit_message(false, 'beat', '\x6162'::bytea) > '0/0';
ROLLBACK TO s;
UPDATE outbox SET what = what WHERE what = 'created';
COMMIT;
SELECT xid::text = :'own' FROM pg_logical_slot_peek_changes('as_text', NULL, NULL, 'skip-empty-xacts', 'on');

BEGIN;
INSERT INTO seats VALUES (3, 3), (2, 2), (1, 1);
INSERT INTO guests VALUES (1, 1);
UPDATE seats SET id = id + 1;
UPDATE seats SET seat = seat + 1;
UPDATE seats SET id = 100 WHERE id = 4;
INSERT INTO seats VALUES (3, 0) ON CONFLICT (id) DO UPDATE SET id = 9;
DELETE FROM seats WHERE id = 2;
COMMIT;
INSERT INTO stays VALUES (1, '[1,3)'), (2, '[5,7)');
UPDATE stays SET days = int4range(lower(days), upper(days) + 1);

BEGIN;
INSERT INTO guests VALUES (2, 9);
TRUNCATE guests;
CREATE TABLE later (id int PRIMARY KEY);
INSERT INTO later VALUES (1);
INSERT INTO guests VALUES (3, 9);
DELETE FROM later;
ALTER TABLE stays ADD note text;
UPDATE stays SET note = 'a' WHERE id = 1;
UPDATE stays SET note = 'b' WHERE id = 1;
COMMIT;
SELECT pg_logical_emit_message(true, 'alone', '') > '0/0';
BEGIN;
SELECT pg_logical_emit_message(true, 'first', '') > '0/0';
UPDATE stays SET note = 'c' WHERE id = 1;
DO $$ BEGIN
  PERFORM pg_create_logical_replication_slot('too_late', 'pgoutput', true);
  RAISE 'a transaction that has written has made a slot';
EXCEPTION WHEN active_sql_transaction THEN NULL;
END $$;
COMMIT;
CREATE TABLE keyless (id int);
BEGIN;
INSERT INTO later VALUES (2);
ALTER TABLE later RENAME TO renamed;
INSERT INTO renamed VALUES (3);
INSERT INTO keyless VALUES (1);
UPDATE keyless SET id = 2;
ALTER TABLE keyless ADD PRIMARY KEY (id);
INSERT INTO keyless VALUES (3);
DELETE FROM keyless;
DELETE FROM stays WHERE id = 1;
DROP TABLE stays;
COMMIT;
BEGIN;
CREATE TABLE child (id int REFERENCES keyless);
TRUNCATE keyless, child;
COMMIT;

SELECT data FROM pg_logical_slot_get_changes('as_text', NULL, NULL, 'include-xids', 'off', 'skip-empty-xacts', 'on');
-- Without positions and the ids of tables.
SELECT kind, substr(data, CASE kind WHEN 'M' THEN 11 ELSE 6 END)
FROM pg_logical_slot_get_binary_changes('as_bytes', NULL, NULL, 'proto_version', '1', 'publication_names', 'updates', 'messages', 'on'),
  chr(get_byte(data, 0)) kind
WHERE kind IN ('I', 'U', 'D', 'M');

-- The steps of one row exceed a leader's memory for a transaction, and one answer of an export.
DO $$ BEGIN
  FOR n IN 1..100 LOOP
    BEGIN
      UPDATE outbox SET what = n || repeat('x', 300000) WHERE id = md5('created')::uuid;
      PERFORM 1 / (n % 10);
    EXCEPTION WHEN division_by_zero THEN NULL;
    END;
  END LOOP;
  UPDATE seats SET id = 10 WHERE id = 9;
END $$;
SELECT left(data, 100), length(data) FROM pg_logical_slot_get_changes('as_text', NULL, NULL, 'include-xids', 'off', 'skip-empty-xacts', 'on');
SELECT left(what, 7) FROM outbox ORDER BY id;
SELECT pg_drop_replication_slot('as_text'), pg_drop_replication_slot('as_bytes');
