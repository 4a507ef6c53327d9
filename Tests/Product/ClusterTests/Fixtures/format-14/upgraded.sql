-- This runs at cluster version 13. The upgrade then converts the Redis database.
CREATE TABLE shops (id int PRIMARY KEY);
CREATE TABLE sales (shop int REFERENCES shops ON DELETE CASCADE, id int, cents int, PRIMARY KEY (shop, id));
\if :is_apus
  SELECT create_distributed_table('shops', 'id', shard_count => 2);
  SELECT create_distributed_table('sales', 'shop', colocate_with => 'shops');
\endif
CREATE INDEX ON sales (shop, cents);
INSERT INTO shops SELECT generate_series(1, 5);
INSERT INTO sales SELECT g % 5 + 1, g, g * 10 FROM generate_series(1, 20) g;
\if :is_apus
  \! printf '%s\n' 'SELECT 2' 'SET {old}:a 1' 'HSET {old}:b f 2' | redis-cli -p $((PGPORT + 1000))
\endif
