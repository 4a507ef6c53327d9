-- What cluster versions 12 to 14 store differently. A stop flushes it to encrypted files.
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

CREATE TABLE prices (code char(4) PRIMARY KEY, cents int NOT NULL);
\if :is_apus
  SELECT create_reference_table('prices');
\endif
CREATE TABLE lines (id int PRIMARY KEY, code text REFERENCES prices, base text DEFAULT current_schema, city int, land int, tags text[]);
INSERT INTO prices VALUES ('ab', 5), ('cd', 7), ('ef', 9);
INSERT INTO lines (id, code, city, land, tags) SELECT g, 'ab ', g % 10, g % 10 / 5, ARRAY['t' || g % 2] FROM generate_series(1, 100) g;
CREATE INDEX ON lines ((city + land));
CREATE STATISTICS places (dependencies, ndistinct) ON city, land FROM lines;
ANALYZE lines;
CREATE VIEW pairs AS SELECT * FROM unnest(ARRAY[1, 2], ARRAY['x', 'y']) AS pair (n, letter);

\if :is_apus
  CREATE TABLE members (id int, region text, email text, PRIMARY KEY (id, region), UNIQUE (id) WITH (global)) PARTITION BY LIST (region);
  CREATE TABLE members_eu PARTITION OF members FOR VALUES IN ('eu');
  CREATE TABLE members_us PARTITION OF members FOR VALUES IN ('us');
  CREATE UNIQUE INDEX ON members (lower(email)) WITH (global);
  INSERT INTO members VALUES (1, 'eu', 'Ann@example.com'), (2, 'us', 'ben@example.com');

  CREATE PROCEDURE await(condition text) LANGUAGE plpgsql AS $$
  DECLARE holds boolean;
  BEGIN
    LOOP
      EXECUTE 'SELECT ' || condition INTO holds;
      EXIT WHEN holds;
      PERFORM pg_sleep(0.05);
    END LOOP;
  END $$;

  -- One job has run and is inactive, and the other one waits for its first due time.
  CREATE EXTENSION pg_cron;
  CREATE TABLE ticks (id int PRIMARY KEY);
  SELECT cron.schedule('tick', '1 second', 'INSERT INTO ticks VALUES (1) ON CONFLICT DO NOTHING');
  CALL await('EXISTS (TABLE ticks)');
  SELECT cron.alter_job(jobid, active => false) FROM cron.job;
  SELECT cron.schedule('summer', '0 0 1 6 *', 'SELECT 1');

  -- One table has lost its expired row, and the other one keeps it while it pauses.
  CREATE TABLE tokens (id int PRIMARY KEY, until timestamptz) WITH (ttl_expiration_expression = 'until', ttl_job_cron = '1 second');
  INSERT INTO tokens VALUES (1, '2000-01-01'), (2, '3000-01-01'), (3, NULL);
  CALL await('count(*) = 2 FROM tokens');
  CREATE TABLE visits (id int PRIMARY KEY, seen timestamp)
    WITH (ttl_expiration_expression = $$seen AT TIME ZONE 'UTC' + interval '30 days'$$, ttl_job_cron = '1 second', ttl_pause = true);
  INSERT INTO visits VALUES (1, '2000-01-01'), (2, '3000-01-01');

  \! printf '%s\n' 'XADD work 1-1 a 1' 'XADD work 2-1 b 2' 'XADD work 3-1 c 3' 'XGROUP CREATE work crew 0' 'XREADGROUP GROUP crew ann COUNT 2 STREAMS work >' | redis-cli -p $((PGPORT + 1000))
  \! printf '%s\n' 'SETRANGE long 0 first' 'SETRANGE long 40000 last' "ZADD ranks $(seq 400 | sed 's/.*/& m&/' | paste -sd ' ')" | redis-cli -p $((PGPORT + 1000))
  \! printf '%s\n' "SADD former $(seq 400 | paste -sd ' ')" 'RENAME former renamed' 'FUNCTION LOAD "#!lua name=birds\nredis.register_function(\"length\", function(keys) return redis.call(\"STRLEN\", keys[1]) end)"' | redis-cli -p $((PGPORT + 1000))
\endif

CREATE TABLE birds (id int PRIMARY KEY, name text NOT NULL CHECK (name <> '') NO INHERIT);
CREATE TABLE swifts (span int CHECK (span > 0)) INHERITS (birds);
INSERT INTO birds VALUES (1, 'wren');
INSERT INTO swifts VALUES (2, 'alpine', 57), (3, '', 40);

CREATE ROLE keeper;
CREATE ROLE visitor;
SELECT lo_from_bytea(7001, convert_to(repeat('feather ', 20000), 'UTF8')), lo_from_bytea(7002, 'a');
SELECT lo_put(7002, 300000, 'z');
GRANT SELECT ON LARGE OBJECT 7001 TO keeper;

-- All reference systems would make the encrypted files ten times as large.
BEGIN;
CREATE EXTENSION postgis;
DELETE FROM spatial_ref_sys WHERE srid NOT IN (4326, 3857);
COMMIT;
CREATE EXTENSION cube;
CREATE TABLE sites (id int PRIMARY KEY, shape geometry(Geometry, 4326), spot geography(Point), bounds box, extent cube);
CREATE INDEX ON sites USING gist (shape);
CREATE INDEX ON sites USING gist (spot);
INSERT INTO sites SELECT g, ST_Point(g, g % 7, 4326), ST_Point(g, -g % 7, 4326), box(point(0, 0), point(g, 1)), cube(g, g + 1) FROM generate_series(1, 40) g;
INSERT INTO sites (id, shape) VALUES (41, 'SRID=4326;POLYGON((0 0,9 0,9 9,0 0))'), (42, 'SRID=4326;LINESTRING EMPTY');

CREATE TABLE buyers (id serial PRIMARY KEY, email text UNIQUE, land text);
CREATE TABLE carts (id int PRIMARY KEY, buyer int REFERENCES buyers ON DELETE CASCADE);
CREATE TABLE clicks (id int PRIMARY KEY, page text);
INSERT INTO buyers (email, land) VALUES ('ann@example.com', 'DE'), ('ben@example.com', 'US'), ('cy@example.com', NULL);
INSERT INTO carts VALUES (1, 1), (2, 2), (3, 2);
\if :is_apus
  CREATE TABLESPACE near WITH (survive = 'zone');
  CREATE TABLESPACE far WITH (survive = 'zone');
  ALTER TABLE buyers SET (placement = '{"by": "land", "near": ["DE"], "otherwise": "far"}');
  ALTER TABLE carts SET (placement = '{"with": "buyer"}');
  ALTER TABLE clicks SET TABLESPACE near;
\endif
INSERT INTO clicks SELECT g, 'page ' || g % 2 FROM generate_series(1, 400) g;
ANALYZE clicks;

\if :is_apus
  \! printf '%s\n' 'MSET {cart}:1 tea {cart}:2 jam' 'HSET fields lasting 1 late 2 gone 3' 'HEXPIREAT fields 32503680000 FIELDS 1 late' 'HPEXPIRE fields 1 FIELDS 1 gone' | redis-cli -n 2 -p $((PGPORT + 1000))

  CREATE DATABASE modern;
  ALTER DATABASE modern SET apus.postgres_version = 18;
  \connect modern
  GRANT keeper TO visitor WITH INHERIT FALSE, SET TRUE;
  CREATE EXTENSION btree_gist;
  CREATE TABLE bills (
    id int4range, during daterange, total numeric CONSTRAINT has_total NOT NULL, share numeric(8, 1) GENERATED ALWAYS AS (total / 3) VIRTUAL,
    PRIMARY KEY (id, during WITHOUT OVERLAPS));
  INSERT INTO bills VALUES ('[1,2)', '[2025-01-01,2025-02-01)', 10);
\endif
