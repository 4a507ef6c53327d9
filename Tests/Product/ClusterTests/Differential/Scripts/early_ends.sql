-- Plans that stop early, or choose keys by another form of a condition.
CREATE TABLE marks (id int PRIMARY KEY, kind int, peer int, flag boolean, score float8, amount numeric)
CREATE INDEX ON marks (kind)
CREATE INDEX ON marks (peer)
CREATE INDEX ON marks (flag)
CREATE INDEX ON marks (score)
INSERT INTO marks SELECT g, nullif(g % 300, 2), nullif(g * 7 % 3001, 14), CASE WHEN g % 9 > 0 THEN g % 500 = 0 END, g / 10.0, round(g % 5, g % 2) FROM generate_series(1, 3000) g
ANALYZE marks
SELECT id FROM marks WHERE peer NOT BETWEEN 5 AND 2995
SELECT id FROM marks WHERE id NOT BETWEEN 5 AND NULL
SELECT id FROM marks WHERE NOT (id <> 2 AND peer <> 21)
SELECT id FROM marks WHERE flag <> false
SELECT id FROM marks WHERE score = 0.5::float4 OR score = 0.1::float4
SELECT id FROM marks WHERE score <= 0.7::float4
SELECT bool_or(flag), bool_and(flag), every(flag) FROM marks
SELECT bool_or(flag) FROM marks WHERE flag IS NULL
SELECT id, r FROM (SELECT id, dense_rank() OVER (ORDER BY kind DESC) r FROM marks) m WHERE r <= 3
SELECT id, r, n FROM (SELECT id, dense_rank() OVER w r, count(*) OVER w n FROM marks WINDOW w AS (ORDER BY kind)) m WHERE 2 = r
SELECT count(*) FROM (SELECT dense_rank() OVER (ORDER BY flag) r FROM marks) m WHERE r < 3
SELECT count(*) FROM (SELECT dense_rank() OVER () r FROM marks) m WHERE r = 1
SELECT id, n FROM (SELECT id, count(*) OVER (ORDER BY kind) n FROM marks) m WHERE 25 > n
SELECT id, n FROM (SELECT id, count(kind) OVER (ORDER BY id) n FROM marks) m WHERE n <= 3
SELECT count(*) FROM (SELECT count(*) OVER (ORDER BY id ROWS 1 PRECEDING) n FROM marks) m WHERE n <= 2
SELECT * FROM (SELECT DISTINCT ON (kind) kind, id FROM marks ORDER BY kind, id DESC) m WHERE kind = 7
SELECT * FROM (SELECT kind FROM marks EXCEPT ALL SELECT peer FROM marks) m WHERE kind < 2 OR kind IS NULL
SELECT count(*) FROM (SELECT amount FROM marks WHERE id = 1 EXCEPT SELECT amount FROM marks WHERE id = 6) m WHERE amount::text = '1.0'
SELECT id FROM marks WHERE id = 5 AND (kind = 5 OR peer = (SELECT id FROM marks))
SELECT id FROM marks WHERE id = 5 AND (kind = 6 OR peer = (SELECT id FROM marks)) -- fails
WITH p AS (SELECT 2995 AS since, 2997 AS own) SELECT id, q.own FROM marks JOIN p ON id > since LEFT JOIN p q ON id = q.own
SELECT sum(id * (SELECT sum(id) FROM marks WHERE id = o.id OR peer = o.peer OR kind = o.id)) FROM marks o WHERE id < 700
SET enable_nestloop = off
SELECT count(*), sum(id) FROM marks a WHERE EXISTS (SELECT FROM marks b WHERE b.flag = a.flag AND b.id > 2 * a.peer)
SELECT count(*), sum(id) FROM marks a WHERE NOT EXISTS (SELECT FROM marks b WHERE b.kind = a.kind AND b.peer > a.peer)
SELECT count(*) FROM marks a WHERE id < 200 AND id * 20 < ANY (SELECT peer + 0 FROM marks)
RESET enable_nestloop
-- Skip scans, with NULLs in the skipped column and in the next one.
CREATE TABLE readings (sensor int, at int, site varchar(9), level int, PRIMARY KEY (sensor, at))
CREATE INDEX ON readings (site, level DESC NULLS LAST)
INSERT INTO readings SELECT g % 4, g, 's' || nullif(g % 4, 1), CASE WHEN g % 4 > 0 AND g % 7 > 0 THEN g END FROM generate_series(1, 4000) g
ANALYZE readings
SELECT DISTINCT sensor FROM readings
SELECT DISTINCT site FROM readings
SELECT DISTINCT site FROM readings WHERE site > 's0'
SELECT sensor, max(at) FROM readings GROUP BY 1
SELECT sensor, min(at) FROM readings WHERE level > 100 GROUP BY 1
SELECT site, max(level) FROM readings GROUP BY 1
SELECT site, min(level) FROM readings GROUP BY 1
SELECT DISTINCT ON (sensor) *, at + 1 FROM readings ORDER BY sensor DESC, at DESC -- ordered
SELECT DISTINCT ON (sensor) * FROM readings ORDER BY sensor, at DESC -- ordered
SELECT DISTINCT ON (site) site, level FROM readings ORDER BY site NULLS FIRST, level DESC -- ordered
SELECT id, (SELECT sum(at) FROM (SELECT DISTINCT ON (sensor) at FROM readings WHERE at > id ORDER BY sensor, at) r) FROM marks WHERE id < 9
SELECT count(*) FROM marks WHERE id IS NULL
SELECT count(*) FROM readings WHERE level = 5 AND level > 5
SELECT count(*) FROM readings WHERE level = 5 AND level IN (4, 5)
-- More values than the statistics know.
UPDATE readings SET site = 's1' || at / 2 WHERE at < 200
SELECT DISTINCT site FROM readings
SELECT DISTINCT ON (site) site, level FROM readings ORDER BY site, level DESC -- ordered
-- Partitions that were not made in the order of their ranges, with a gap, a divided one and a default one.
CREATE TABLE ticks (at int, id int) PARTITION BY RANGE (at)
CREATE TABLE ticks_c PARTITION OF ticks FOR VALUES FROM (300) TO (400)
CREATE TABLE ticks_a PARTITION OF ticks FOR VALUES FROM (MINVALUE) TO (3)
CREATE TABLE ticks_e PARTITION OF ticks FOR VALUES FROM (498) TO (MAXVALUE)
CREATE TABLE ticks_b PARTITION OF ticks FOR VALUES FROM (3) TO (299)
CREATE TABLE ticks_d PARTITION OF ticks FOR VALUES FROM (400) TO (498) PARTITION BY RANGE (id)
CREATE TABLE ticks_d1 PARTITION OF ticks_d FOR VALUES FROM (0) TO (1000)
CREATE TABLE ticks_d2 PARTITION OF ticks_d DEFAULT
CREATE TABLE ticks_rest PARTITION OF ticks DEFAULT
CREATE INDEX ON ticks (at, id)
INSERT INTO ticks SELECT nullif(g % 500, 7), g FROM generate_series(1, 3000) g
ANALYZE ticks
SELECT ARRAY(SELECT id FROM ticks ORDER BY at, id LIMIT 25)
SELECT ARRAY(SELECT id FROM ticks ORDER BY at DESC, id DESC LIMIT 25)
SELECT ARRAY(SELECT id FROM ticks WHERE at > 297 ORDER BY at, id DESC LIMIT 25)
SELECT n, (SELECT max(at) FROM ticks WHERE at < n), (SELECT min(at) FROM ticks WHERE at > n) FROM unnest(ARRAY[0, 3, 298, 300, 399, 498]) n
-- Parts of whole rows.
SELECT (m).id FROM (SELECT m FROM marks m) s WHERE (m).peer = 21
SELECT count(m), count(t.*), count(DISTINCT t), count(ROW(NULL)) FROM marks m LEFT JOIN ticks t ON t.id = m.kind
SELECT count((m).id) FROM ticks t LEFT JOIN (SELECT m FROM marks m) s ON (m).id = t.at
-- Readers that stop early, or go on behind their own writes.
WITH r AS MATERIALIZED (SELECT id FROM marks ORDER BY peer) SELECT id FROM r WHERE pg_try_advisory_xact_lock(id) LIMIT 1
CREATE FUNCTION shifted() RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE r record; total bigint := 0; BEGIN FOR r IN SELECT * FROM marks WHERE peer IS NOT NULL ORDER BY peer LOOP total := total + r.peer; IF r.peer = 300 THEN UPDATE marks SET peer = peer + 1 WHERE peer > 2900; END IF; END LOOP; RETURN total; END $$
SELECT shifted()
DO $$ DECLARE r record; BEGIN FOR r IN SELECT 1 / (id - 2900) FROM marks ORDER BY id LOOP BEGIN DELETE FROM marks WHERE false; EXCEPTION WHEN others THEN NULL; END; END LOOP; END $$ -- fails
