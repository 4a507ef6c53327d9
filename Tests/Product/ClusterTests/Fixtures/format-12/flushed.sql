-- What cluster version 12 stores differently. A stop flushes it to encrypted files.
CREATE TABLE documents (id int PRIMARY KEY, body jsonb, parts jsonb[], place point);
CREATE INDEX ON documents USING gin (body);
INSERT INTO documents VALUES
  (1, '{"tags": ["air", "sea"], "size": 1.50, "big": 1e30, "in": {"ä": null, "": [true, false, -7]}}', '{1,"{}"}', '(1.5,-2)'),
  (2, '"text"', NULL, NULL), (3, 'null', '{}', '(0,0)'), (4, '[]', '{NULL}', NULL),
  (5, jsonb_build_object('long', repeat('x', 300)), NULL, NULL), (6, jsonb_build_array(repeat('x', 70000), 1), NULL, NULL);
CREATE TABLE words (word text COLLATE "C" PRIMARY KEY);
CREATE UNIQUE INDEX ON words (lower(word));
INSERT INTO words VALUES ('Ä'), ('ä'), ('B');
CREATE TABLE readings (day int PRIMARY KEY, v int CHECK (v > 0)) PARTITION BY RANGE (day);
CREATE TABLE early PARTITION OF readings FOR VALUES FROM (0) TO (10);
CREATE INDEX dropped ON readings (v, day);
CREATE INDEX kept ON readings (v);
DROP INDEX dropped;
INSERT INTO readings VALUES (1, 1), (2, 4);
CREATE DATABASE closed TEMPLATE template0 LOCALE 'C' IS_TEMPLATE true ALLOW_CONNECTIONS false;

CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE tenants (id int PRIMARY KEY);
CREATE TABLE tickets (tenant int REFERENCES tenants ON DELETE CASCADE, id int, state text, PRIMARY KEY (tenant, id));
\if :is_apus
  ALTER TABLE accounts SPLIT AT VALUES ((100));
  SELECT create_distributed_table('tenants', 'id', shard_count => 2);
  SELECT create_distributed_table('tickets', 'tenant', colocate_with => 'tenants');
\endif
CREATE INDEX ON tickets (tenant, state);
INSERT INTO accounts VALUES (20, 100), (30, 100), (120, 100), (130, 100);
INSERT INTO tenants SELECT generate_series(1, 6);
INSERT INTO tickets SELECT g % 6 + 1, g, 'open' FROM generate_series(1, 24) g;
SET client_min_messages = error;
CREATE PUBLICATION some_tickets FOR TABLE tickets (tenant, id) WHERE (tenant > 2), accounts;

\if :is_apus
  CREATE TABLE merged (id int PRIMARY KEY) SPLIT AT VALUES ((10));
  INSERT INTO merged SELECT generate_series(1, 20);
  SELECT apus_set_balance(false);

  CREATE EXTENSION vector;
  CREATE TABLE items (id int PRIMARY KEY, v vector(3), half halfvec(2), sparse sparsevec(9), bits bit(8));
  -- This index has no model.
  CREATE INDEX ON items USING hnsw (bits bit_hamming_ops);
  INSERT INTO items VALUES (0, '[0,0,0]', NULL, '{1:1.5,9:-2}/9', NULL);
  INSERT INTO items SELECT g, ARRAY[g % 7 - 3, g % 11 - 5, g % 13 + 1], ARRAY[g, 0.5], NULL, g::bit(8) FROM generate_series(1, 150) g;
  CREATE INDEX ON items USING hnsw (v vector_cosine_ops);
  CREATE INDEX ON items USING ivfflat (half halfvec_l2_ops) WITH (lists = 4);

  \! printf '%s\n' 'SET string swift' 'SET binary "\x00\xff"' 'SET expiring 1 EXAT 32503680000' 'SET expired 1 PX 1' 'INCRBY counter 41' | redis-cli -p $((PGPORT + 1000))
  \! printf '%s\n' 'HSET hash a 1 b 2' 'RPUSH list b c' 'SADD set x y' 'ZADD sorted 1.5 a -inf b' 'XADD stream 1-1 f v' 'SADD deleted a b' 'SELECT 1' 'SET other one' | redis-cli -p $((PGPORT + 1000))
\endif
