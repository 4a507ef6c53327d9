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
