-- Only the log has this, and the standby has not got it.
INSERT INTO documents (id, body, place) VALUES (7, '{"tags": ["air"]}', '(7,7)');
INSERT INTO readings VALUES (2, 1), (3, 9) ON CONFLICT (day) DO UPDATE SET v = readings.v + excluded.v;
DELETE FROM tenants WHERE id = 6;
CREATE TABLE logged (id serial PRIMARY KEY, body jsonb DEFAULT '{"new": true}');
INSERT INTO logged DEFAULT VALUES;
\if :is_apus
  DELETE FROM items WHERE id = 8;
  INSERT INTO items VALUES (151, '[9,8,-9]', '[-1,-1]', '{}/9', '11111111');
  \! printf '%s\n' 'INCR counter' 'HSET hash c 3' 'LPUSH list a' 'SREM set x' 'ZADD sorted 2 c' 'XADD stream 2-0 g w' 'DEL deleted' | redis-cli -p $((PGPORT + 1000))
\endif
DELETE FROM shops WHERE id = 5;
DELETE FROM prices WHERE code = 'ef';
\if :is_apus
  UPDATE members SET region = 'us' WHERE id = 1;
  INSERT INTO members VALUES (3, 'eu', 'cy@example.com');
  \! printf '%s\n' 'XACK work crew 1-1' 'SETRANGE long 8190 across' 'ZREM ranks m7' 'SREM renamed 7' | redis-cli -p $((PGPORT + 1000))
\endif
UPDATE buyers SET land = 'DE' WHERE id = 2;
UPDATE sites SET shape = ST_Point(2.5, 2.25, 4326) WHERE id = 40;
INSERT INTO swifts VALUES (4, 'pallid', 44);
SELECT lo_put(7002, 1, 'b');
\if :is_apus
  \! printf '%s\n' 'APPEND {cart}:1 pot' 'HEXPIREAT fields 32503680001 FIELDS 1 lasting' | redis-cli -n 2 -p $((PGPORT + 1000))
\endif
