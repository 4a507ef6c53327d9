-- Between the full backup and the first increment. The slot has this and all later changes unread.
\if :is_apus
  SELECT pg_create_logical_replication_slot('unread', 'test_decoding');
  UPDATE items SET v = '[9,9,-9]' WHERE id = 7;
\endif
UPDATE tickets SET state = 'closed' WHERE id = 3;
BEGIN;
DELETE FROM documents WHERE id = 2;
INSERT INTO documents (id, body) VALUES (2, '{"tags": ["again"]}');
COMMIT;
