-- The bytewise operators and the hashes of citext.
CREATE EXTENSION citext
CREATE TABLE names (name citext)
INSERT INTO names VALUES ('a'), ('A'), ('ab'), ('B'), ('_'), (''), (NULL)
CREATE INDEX ON names (name citext_pattern_ops)
SELECT a.name, b.name, a.name ~<~ b.name, a.name ~<=~ b.name, a.name ~>=~ b.name, a.name ~>~ b.name, sign(citext_pattern_cmp(a.name, b.name)) FROM names a, names b
SELECT name FROM names WHERE name ~>=~ 'AB'
SELECT name FROM names WHERE NOT 'AB' ~>~ name
SELECT name, citext_pattern_lt(name, 'b'), citext_pattern_le(name, 'b'), citext_pattern_ge(name, 'b'), citext_pattern_gt(name, 'b'), citext_hash(name), citext_hash_extended(name, 7) FROM names
SELECT 'a' ~<~ 'B'
DROP EXTENSION citext CASCADE
-- The distances of btree_gist.
SELECT 1 <-> 2 -- fails
CREATE EXTENSION btree_gist
CREATE EXTENSION pg_trgm
-- Without NaN, whose distance PostgreSQL 15.20 has made infinite.
SELECT 1::int2 <-> 5::int2, 7 <-> -2, 1 <-> 5000000000, 1.5::float4 <-> 4::float4, 1.5 <-> 4, 3::money <-> 5::money, 1::oid <-> 4000000000::oid, int4_dist(1, NULL)
SELECT date '2020-01-01' <-> '2021-01-01', time '10:00' <-> '08:30', timestamp '2020-01-01' <-> '2020-03-01 12:00', timestamptz '2020-03-01' <-> '2020-01-01', interval '1 day' <-> '1 month', interval '1 month' <-> '30 days'
SELECT 'swift' <-> 'shift', point(0, 0) <-> '(3,4)'
SELECT 2147483647 <-> -1 -- fails
SELECT -1e308::float8 <-> 1e308::float8 -- fails
CREATE TABLE readings (level int)
CREATE INDEX ON readings USING gist (level)
INSERT INTO readings SELECT n * n FROM generate_series(1, 20) n
SELECT level FROM readings ORDER BY level <-> 52 LIMIT 3 -- ordered
CREATE VIEW near AS SELECT level <-> 50 AS distance FROM readings
SELECT min(distance), pg_get_viewdef('near') FROM near
DROP EXTENSION btree_gist, pg_trgm CASCADE
