UPDATE documents SET body = body - 'in' || '{"tags": ["land"]}' WHERE id = 1 RETURNING body;
SELECT id FROM documents WHERE body @> '{"tags": ["air"]}';
INSERT INTO words VALUES ('b');
INSERT INTO readings VALUES (4, 0);
UPDATE accounts SET balance = balance + 1;
INSERT INTO tickets VALUES (6, 1, 'open');
DELETE FROM tenants WHERE id = 1;
SELECT count(*) FROM tickets;
INSERT INTO logged DEFAULT VALUES RETURNING id > 1, body;
