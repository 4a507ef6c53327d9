\set QUIET on
-- Rows that interrupted transactions had locked are free, and their definitions are gone.
UPDATE accounts SET balance = balance + 1 WHERE id % 100 IN (20, 30);
SELECT * FROM accounts WHERE id % 100 IN (20, 30) ORDER BY id;
INSERT INTO large VALUES (101, '"z"') RETURNING id;
INSERT INTO emptied VALUES (3) RETURNING id;
CREATE TABLE never_committed (id int PRIMARY KEY);
-- New jsonb values meet the stored keys.
INSERT INTO json_keys VALUES ('1.500');
INSERT INTO json_keys VALUES ('"new"', '{"a": {"b": 1.0}}');
INSERT INTO json_hashed VALUES ('{"list": [3, "x"], "n": 3}');
INSERT INTO json_keys VALUES ('{"logged": [1]}', NULL, 100) ON CONFLICT (key) DO UPDATE SET n = json_keys.n + excluded.n RETURNING *;
INSERT INTO json_keys VALUES ('2', NULL, 15), ('[1, 1]', NULL, 16), ('{"a": 9}', NULL, 17);
UPDATE json_keys SET key = '"moved"' WHERE key = '1.5';
DELETE FROM json_keys WHERE key = '{"a": 1, "b": [2]}';
SELECT key FROM json_keys ORDER BY key;
SELECT * FROM json_references;
INSERT INTO paths VALUES (20, '{"forbidden": 1.0}');
INSERT INTO paths (id) VALUES (20) RETURNING body;
-- Inverted indexes follow their rows.
UPDATE documents SET body = body - 'tags' || '{"name": "apus"}' WHERE id = 1 RETURNING label;
INSERT INTO documents (id, body) VALUES (12, '{"tags": ["air", "new"]}');
DELETE FROM documents WHERE id = 11;
SELECT id FROM documents WHERE body @> '{"tags": ["air"]}';
UPDATE articles SET body = 'Martins nest', tags = '{nest}', pairs = 'kind=>martin', path = 'other', span = '[20,21)' WHERE id = 1;
SELECT id FROM articles WHERE words @@ to_tsquery('english', 'sleep');
SELECT id FROM articles WHERE body LIKE '%artin%' AND tags @> '{nest}' AND pairs ? 'kind' AND span @> 20;
INSERT INTO bookings VALUES (1, '[8,12)');
INSERT INTO bookings VALUES (1, '[9,12)') RETURNING *;
-- Types and routines
INSERT INTO people (mail) VALUES ('BOB@example.org');
UPDATE people SET home.number = 2 WHERE mail = 'ann@example.org' RETURNING home;
CALL measure(30);
SELECT * FROM measured WHERE magnitude(n * 2) = 'large' ORDER BY n;
-- Foreign keys act.
DELETE FROM fired;
DELETE FROM parents WHERE id IN (1, 7, 9);
UPDATE parents SET id = id + 10 WHERE id IN (2, 3, 4);
DELETE FROM parents WHERE id = 5;
DELETE FROM parents WHERE id = 6;
BEGIN;
DELETE FROM parents WHERE id = 6;
INSERT INTO parents VALUES (16, 'p6');
COMMIT;
INSERT INTO children (id, cascading) VALUES (4, 99);
SELECT * FROM children ORDER BY id;
SELECT * FROM grandchildren;
SELECT count(*) FROM logged;
SELECT * FROM fired ORDER BY 1, 2;
-- Triggers fire.
DELETE FROM fired;
INSERT INTO stock VALUES (4, 40), (5, -1) RETURNING id;
UPDATE stock SET amount = greatest(amount, 21) WHERE id < 3;
INSERT INTO stock VALUES (4, 1) ON CONFLICT (id) DO UPDATE SET amount = stock.amount + 1 RETURNING *;
DELETE FROM stock WHERE id = 2;
SELECT * FROM fired ORDER BY 1, 2;
INSERT INTO stock VALUES (6, 1000);
BEGIN;
INSERT INTO stock VALUES (6, 1000);
UPDATE stock SET amount = 6 WHERE id = 6;
COMMIT;
INSERT INTO dozens VALUES (7, 2);
UPDATE dozens SET dozens = 5 WHERE id = 1;
DELETE FROM dozens WHERE id = 4;
SELECT * FROM stock ORDER BY id;
DELETE FROM fired;
ALTER TABLE stock ENABLE TRIGGER disabled;
DROP TRIGGER before_row ON stock;
INSERT INTO stock VALUES (8, 8);
TRUNCATE stock;
SELECT * FROM fired ORDER BY 1, 2;
UPDATE posts SET body = 'nesting martins' RETURNING words;
DROP FUNCTION count_change;
-- Policies and privileges hold.
SET app.tenant = 1;
SET ROLE clerk;
INSERT INTO secrets VALUES (1, 3, 'new') RETURNING body;
INSERT INTO secrets VALUES (2, 3, 'new');
INSERT INTO secrets VALUES (1, 4, 'much too long');
UPDATE secrets SET tenant = 2 WHERE id = 3;
UPDATE secrets SET is_hidden = true;
UPDATE secrets SET body = upper(body) WHERE id < 3;
DELETE FROM secrets WHERE tenant <> 1;
RESET ROLE;
SELECT * FROM secrets ORDER BY 1, 2;
SELECT has_table_privilege('keeper', 'never_committed', 'SELECT');
DROP ROLE keeper;
-- Distributed tables
INSERT INTO events (tenant, name) VALUES (2, 'new') RETURNING id > 64;
INSERT INTO events (tenant, name) VALUES (2, 'e2');
INSERT INTO events (tenant, name) VALUES (8, 'orphan');
INSERT INTO events VALUES (10, 3, 'other') ON CONFLICT (id, tenant) DO UPDATE SET name = excluded.name RETURNING *;
UPDATE countries SET code = 'at' WHERE code = 'de';
DELETE FROM tenants WHERE id = 1;
SELECT country, count(*) FROM events JOIN tenants t ON t.id = tenant GROUP BY 1 ORDER BY 1;
-- Partitions
DELETE FROM fired;
INSERT INTO readings VALUES (11, '2024-03-03', 11), (12, '2024-03-03', 12), (13, '2001-01-01', 13) RETURNING tableoid::regclass;
INSERT INTO readings VALUES (14, '2024-03-03', 1000);
INSERT INTO readings VALUES (14, '2001-01-01', 1);
DELETE FROM readings WHERE id = 4;
SELECT * FROM remarks ORDER BY id;
SELECT * FROM fired ORDER BY 1, 2;
INSERT INTO names VALUES ('Alauda');
ALTER TABLE names ATTACH PARTITION names_a FOR VALUES IN ('a');
INSERT INTO names VALUES ('Alauda'), ('Ciconia') RETURNING tableoid::regclass;
DROP TABLE names_b;
SELECT * FROM names ORDER BY 1;
-- The branch outlives the table whose files it shares.
DROP TABLE shared;
\c trial
UPDATE shared SET body = body || 'x' WHERE id = 50;
SELECT count(*), sum(length(body)) FROM shared;
DELETE FROM parents WHERE id = 1;
SELECT * FROM fired WHERE name = 'of_cascade';
