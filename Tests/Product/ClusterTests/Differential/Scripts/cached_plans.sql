-- An interval without a unit has that of its column, also when its statement comes again.
CREATE DOMAIN minutes AS interval minute
CREATE TABLE laps (pause interval minute, lap interval minute to second, rest minutes)
INSERT INTO laps VALUES ('5', '1:05', '5')
INSERT INTO laps VALUES ('6', '1:06', '6')
INSERT INTO laps VALUES ('7', '1:07', '7')
SELECT * FROM laps WHERE rest = '5'::minutes
SELECT * FROM laps WHERE rest = '6'::minutes
SELECT * FROM laps WHERE rest = '7'::minutes
-- A volatile condition is tested once for a row that an index leads to.
CREATE TABLE draws (id int PRIMARY KEY, lot int, n int)
CREATE INDEX ON draws (lot)
INSERT INTO draws SELECT i, i % 7, i FROM generate_series(1, 7000) i
SELECT count(n) BETWEEN 380 AND 620 FROM draws WHERE lot = 1 AND random() < 0.5
-- Deferred events go with their trigger: they end with a drop, and outlast a new name.
CREATE TABLE orders (id int)
CREATE TABLE fired (name text, id int)
CREATE FUNCTION note_name() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (TG_NAME, NEW.id); RETURN NULL; END $$
CREATE CONSTRAINT TRIGGER one AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note_name()
BEGIN
INSERT INTO orders VALUES (1)
DROP TRIGGER one ON orders
CREATE CONSTRAINT TRIGGER two AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note_name()
INSERT INTO orders VALUES (2)
DROP TRIGGER two ON orders
CREATE CONSTRAINT TRIGGER two AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note_name()
INSERT INTO orders VALUES (3)
ALTER TRIGGER two ON orders RENAME TO three
COMMIT
SELECT * FROM fired ORDER BY id
-- A random condition is tested once for each row. The bounds lie over twelve standard deviations from the mean.
CREATE TABLE tossed (id int PRIMARY KEY, n int)
INSERT INTO tossed SELECT g, 0 FROM generate_series(1, 4000) g
SELECT count(*) BETWEEN 1600 AND 2400 FROM (SELECT FROM tossed WHERE random() < 0.5 FOR UPDATE) s
SELECT count(*) BETWEEN 1600 AND 2400 FROM (SELECT FROM tossed WHERE random() < 0.5 LIMIT 4000 FOR UPDATE SKIP LOCKED) s
WITH u AS (UPDATE tossed SET n = 1 WHERE random() < 0.5 RETURNING 1) SELECT count(*) BETWEEN 1600 AND 2400 FROM u
-- A limit ends the calls of a condition.
WITH due AS MATERIALIZED (SELECT id FROM tossed ORDER BY id LIMIT 50) SELECT id FROM due WHERE pg_try_advisory_lock(id) LIMIT 2
SELECT pg_advisory_unlock(1), pg_advisory_unlock(2)
SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
SELECT id, generate_series(1, 3) FROM tossed LIMIT 4 FOR UPDATE -- fails
WITH d AS (DELETE FROM tossed WHERE random() < 0.5 RETURNING 1) SELECT count(*) BETWEEN 1600 AND 2400 FROM d
