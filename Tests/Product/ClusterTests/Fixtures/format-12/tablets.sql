-- What PostgreSQL cannot be asked.
SELECT first_hash, table_name FROM sys.colocation ORDER BY 1, 2;
SELECT count(*), sum(id) FROM merged;
