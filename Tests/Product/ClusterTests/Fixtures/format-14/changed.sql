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
-- The slot has each of these steps.
BEGIN;
UPDATE sales SET cents = 1 WHERE shop = 2 AND id = 1;
UPDATE prices SET cents = 6 WHERE code = 'ab';
UPDATE sales SET cents = 2 WHERE shop = 2 AND id = 1;
\if :is_apus
  SELECT pg_logical_emit_message(true, 'note', 'between steps');
\endif
COMMIT;
UPDATE birds SET name = upper(name);
SELECT lo_put(7001, 8, 'FEATHER');
