-- The second run of the cluster. It ends with SIGKILL, so all of this is in the log only.

INSERT INTO documents (id, body) VALUES (11, '{"name": "logged", "tags": ["air"], "size": {"wing": 1}}');
UPDATE documents SET body = body || '{"ring": 70}' WHERE id = 100;
INSERT INTO json_keys VALUES ('{"logged": [1.0]}', '"logged"', 14), ('"a"', NULL, 20)
  ON CONFLICT (key) DO UPDATE SET n = json_keys.n + excluded.n;
UPDATE articles SET body = 'Owls sleep by day', tags = '{day,sleep}' WHERE id = 2;
UPDATE stock SET amount = 21 WHERE id = 2;
DELETE FROM tenants WHERE id = 8;
INSERT INTO events (id, tenant, name, payload) VALUES (1000, 1, 'logged', '{"kind": 9}');
UPDATE readings SET day = '2030-01-01' WHERE id = 2;
MERGE INTO measured USING (VALUES (7), (8)) v (n) ON measured.n = v.n WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (v.n);

CREATE TABLE logged (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE CASCADE, body jsonb);
\copy logged (id) FROM PROGRAM 'seq 1 50'
UPDATE logged SET parent = 9, body = jsonb_build_object('id', id) WHERE id <= 5;
CREATE INDEX ON logged USING gin (body);
CREATE TRIGGER in_log AFTER DELETE ON logged FOR EACH ROW WHEN (OLD.id = 1) EXECUTE FUNCTION note();
ALTER TABLE logged ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON logged USING (id < 4);

BEGIN;
UPDATE accounts SET balance = balance - 1, history = history || '-1' WHERE id = 10;
UPDATE accounts SET balance = balance + 1, history = history || '1' WHERE id = 110;
COMMIT;
-- More than transaction_mib: it goes to the store as intents before it commits.
CREATE TABLE large (id int PRIMARY KEY, body jsonb);
BEGIN;
INSERT INTO large SELECT g, to_jsonb(repeat('x', 20000)) FROM generate_series(1, 40) g;
INSERT INTO large SELECT g, to_jsonb(repeat('x', 20000)) FROM generate_series(41, 80) g;
COMMIT;

\c trial
INSERT INTO shared VALUES (200, 'logged');
UPDATE stock SET amount = 99 WHERE id = 1;
