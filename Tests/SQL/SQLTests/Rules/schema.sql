CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL, town int)
CREATE TABLE parcels (id int PRIMARY KEY, sender int, receiver int, weight int, code text)
CREATE INDEX ON parcels (receiver)
CREATE INDEX ON parcels (weight) WHERE sender = 1
CREATE VIEW heavy WITH (security_barrier) AS SELECT * FROM parcels WHERE weight > 90
INSERT INTO users SELECT g, 'u' || g, nullif(g % 10, 0) FROM generate_series(1, 50) g
INSERT INTO parcels SELECT g, 1 + g % 7, nullif(1 + g % 50, 9), g % 100, g FROM generate_series(1, 800) g
CREATE TABLESPACE eu WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [{"cloud": "aws", "region": "eu", "zone": "eu-west-1a", "min_num_replicas": 1}]}')
CREATE TABLESPACE us WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [{"cloud": "aws", "region": "us", "zone": "eu-west-1b", "min_num_replicas": 1}]}')
CREATE TABLE accounts (id int, region text, email text, PRIMARY KEY (id, region), UNIQUE (email) WITH (global)) PARTITION BY LIST (region)
CREATE TABLE accounts_eu PARTITION OF accounts FOR VALUES IN ('eu') TABLESPACE eu
CREATE TABLE accounts_us PARTITION OF accounts FOR VALUES IN ('us') TABLESPACE us
INSERT INTO accounts VALUES (1, 'eu', 'ann'), (2, 'us', 'bob')
ANALYZE users, parcels
