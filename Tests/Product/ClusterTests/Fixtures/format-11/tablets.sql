-- What PostgreSQL cannot be asked.
SELECT table_name, count(*) FROM sys.tablets WHERE schema_name = 'public' AND table_name IN ('events', 'json_hashed', 'merged', 'tenants') GROUP BY 1 ORDER BY 1;
SELECT tablespace FROM pg_tables WHERE tablename = 'countries';
SELECT count(*), sum(id) FROM merged;
