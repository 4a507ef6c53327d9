-- REINDEX keeps all that users know of an index.
CREATE TABLE t (k int PRIMARY KEY, u int NOT NULL UNIQUE, v int UNIQUE, d int UNIQUE DEFERRABLE, r int4range, words tsvector, up int REFERENCES t (u), EXCLUDE USING gist (r WITH &&))
CREATE INDEX t_words ON t USING gin (words)
CREATE INDEX t_sum ON t ((u + v) DESC) INCLUDE (d) WHERE k > 1
COMMENT ON INDEX t_sum IS 'Sums'
COMMENT ON CONSTRAINT t_u_key ON t IS 'One each'
ALTER TABLE t REPLICA IDENTITY USING INDEX t_u_key
INSERT INTO t SELECT g, g, g, g, int4range(g, g + 1), to_tsvector('simple', 'w' || g), 1 FROM generate_series(1, 20) g
CREATE TABLE p (zone int, id int NOT NULL, n int, PRIMARY KEY (zone, id), UNIQUE (zone, n)) PARTITION BY LIST (zone)
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)
CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2)
CREATE INDEX p_first ON p (n)
CREATE INDEX p_second ON p (n) WHERE id > 1
CREATE UNIQUE INDEX p2_id ON p2 (id)
ALTER TABLE p2 REPLICA IDENTITY USING INDEX p2_id
INSERT INTO p VALUES (1, 1, 1), (2, 1, 1), (2, 2, 2)
CREATE MATERIALIZED VIEW m AS SELECT k FROM t
CREATE UNIQUE INDEX m_k ON m (k)
CREATE TABLE before AS SELECT 'p1_n_idx'::regclass::oid::bigint AS id
REINDEX INDEX t_u_key
INSERT INTO t (k, u, v) VALUES (21, 1, 1) -- fails
REINDEX INDEX p_first
REINDEX INDEX p1_n_idx
SELECT id = 'p1_n_idx'::regclass::oid::bigint FROM before
REINDEX TABLE t
REINDEX INDEX t_pkey
REINDEX TABLE p2
REINDEX TABLE m
CREATE TABLE late (k int PRIMARY KEY DEFERRABLE, v int UNIQUE)
INSERT INTO late VALUES (1, 1), (2, 2)
REINDEX TABLE late
BEGIN ISOLATION LEVEL REPEATABLE READ
DELETE FROM t WHERE k = 20
REINDEX TABLE t
SELECT k FROM t WHERE u > 18
ROLLBACK
BEGIN READ ONLY
SELECT k FROM t WHERE u > 18
REINDEX INDEX t_u_key
SELECT k FROM t WHERE u > 18
COMMIT
REINDEX SCHEMA feature_reindex
REINDEX SCHEMA nowhere -- fails
REINDEX DATABASE nowhere -- fails
SELECT c.relname, pg_get_indexdef(c.oid), indisreplident, indisvalid, obj_description(c.oid, 'pg_class') FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE relnamespace = current_schema::regnamespace
SELECT conname, pg_get_constraintdef(oid), conindid::regclass::text, obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = current_schema::regnamespace
SELECT k FROM t WHERE words @@ 'w7'
SELECT k FROM t WHERE u + v = 10 AND k > 1
INSERT INTO t (k, u, r) VALUES (21, 21, '[3,5)') -- fails
INSERT INTO t (k, u, up) VALUES (21, 21, 99) -- fails
INSERT INTO t (k, u, d) VALUES (21, 21, 1) -- fails
UPDATE t SET d = d + 1
INSERT INTO p VALUES (2, 3, 2) -- fails
INSERT INTO t (k, u) VALUES (21, 1) ON CONFLICT ON CONSTRAINT t_u_key DO NOTHING
