-- The moment between logged.sql and interrupted.sql, which lies inside the second increment.
SELECT * FROM accounts WHERE id % 100 IN (10, 20, 30) ORDER BY id;
SELECT id FROM documents WHERE body @> '{"tags": ["air"]}' ORDER BY id;
SELECT count(*), count(parent) FROM logged;
