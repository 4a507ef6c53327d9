-- The moment between logged.sql and interrupted.sql, which lies inside the second increment.
SELECT * FROM accounts ORDER BY id;
SELECT * FROM logged;
