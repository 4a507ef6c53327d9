-- What PostgreSQL cannot be asked.
SELECT first_hash, table_name FROM sys.colocation ORDER BY 1, 2;
SELECT count(*), sum(id) FROM merged;
SELECT count(DISTINCT tablet_id) FROM sys.colocation WHERE table_name IN ('shops', 'sales', 'sales_shop_cents_idx');
SELECT tablespace FROM pg_tables WHERE tablename = 'prices';
SELECT attname, null_frac, n_distinct FROM pg_stats WHERE tablename = 'lines' ORDER BY 1;
SELECT DISTINCT table_name FROM sys.tablets WHERE table_name ~ '^(buyers|carts)@' ORDER BY 1;
