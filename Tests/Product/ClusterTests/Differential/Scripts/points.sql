CREATE TABLE pins (id int PRIMARY KEY, spot point DEFAULT '(0,0)', trail point[], CHECK (spot[0] < 100))
INSERT INTO pins VALUES (1, '(3.5,4)', '{"(1,2)","(3,4)"}'), (2, ' -1e3 , 2 ', ARRAY[point(1, 2), NULL]), (3, NULL, NULL)
INSERT INTO pins (id) VALUES (4)
INSERT INTO pins VALUES (5, '(100,0)') -- fails
SELECT * FROM pins
SELECT '(NaN,-Infinity)'::point, '( 0.1 , 1e300 )'::point, '(1,2)'::text::point, point(1, 2)::text, point_send('(1,2)')
SELECT '(1,2'::point -- fails
SELECT '(1,2,3)'::point -- fails
SELECT '(1,)'::point -- fails
SELECT '(1e999,0)'::point -- fails
SELECT id, spot[0], spot[1], spot[2], spot[-1], spot[0][0], trail[2], (trail[1])[1] FROM pins
SELECT spot[0:1] FROM pins -- fails
UPDATE pins SET spot[1] = 7 WHERE id < 4 RETURNING id, spot
UPDATE pins SET spot[0] = NULL WHERE id = 1 RETURNING spot
UPDATE pins SET spot[2] = 1 WHERE id = 1 -- fails
SELECT id, spot + '(1,1)', spot - point(0.5, 1), spot * point(2, 3), spot / point(2, 3), spot <-> point(1, 1), slope(spot, point(0, 0)) FROM pins
SELECT point(1, 1) / point(0, 0) -- fails
SELECT point(1e308, 1) + point(1e308, 1) -- fails
SELECT a ~= b, a <> b, a << b, a >> b, a <<| b, a |>> b, a <^ b, a >^ b, a ?- b, a ?| b, ishorizontal(a, b), isvertical(a, b) FROM (VALUES (point(1, 1), point(1.0000001, 1)), (point(0, 2), point(1, 1)), ('(NaN,1)', '(NaN,1)')) v (a, b)
SELECT id FROM pins WHERE spot IS NOT NULL ORDER BY spot <-> '(3,3)' -- ordered
SELECT id FROM pins WHERE spot ~= '(3.5,7)' OR NOT spot <> '(0,0)'
SELECT spot = spot FROM pins -- fails
SELECT spot IN ('(1,1)', '(2,2)') FROM pins -- fails
SELECT DISTINCT spot FROM pins -- fails
SELECT count(*) FROM pins GROUP BY spot -- fails
SELECT id FROM pins ORDER BY spot -- fails
SELECT id FROM pins ORDER BY trail -- fails
SELECT spot FROM pins UNION SELECT spot FROM pins -- fails
SELECT count(DISTINCT spot) FROM pins -- fails
SELECT array_agg(id ORDER BY spot) FROM pins -- fails
SELECT rank() OVER (ORDER BY spot) FROM pins -- fails
SELECT greatest(spot, spot) FROM pins -- fails
SELECT trail = trail FROM pins -- fails
CREATE INDEX ON pins (spot) -- fails
CREATE INDEX pins_x ON pins ((spot[0]))
SELECT id FROM pins WHERE spot[0] = 3.5
SELECT to_json(p), to_jsonb(spot), coalesce(spot, '(9,9)') FROM pins p
SELECT array_agg(spot ORDER BY id) FROM pins
CREATE VIEW far AS SELECT id, spot[0] AS x, spot <-> '(0,0)' AS distance FROM pins
SELECT * FROM far
ANALYZE pins
CREATE FUNCTION moved(p point) RETURNS point LANGUAGE plpgsql AS $$BEGIN p[0] := p[0] + 1; RETURN p; END$$
SELECT moved('(1,2)')
-- The text of a point follows extra_float_digits, also where a tablet writes it.
CREATE TABLE sums (k int PRIMARY KEY, spot point, shown text GENERATED ALWAYS AS (spot::text) STORED)
CREATE INDEX ON sums ((spot::text))
INSERT INTO sums VALUES (1, point(0.1::float8 + 0.2, 1))
SELECT k FROM sums WHERE spot::text = '(0.30000000000000004,1)'
SET extra_float_digits = 0
SELECT spot::text, point(0.1::float8 + 0.2, k)::text, ARRAY[spot]::text, 'at ' || spot, shown FROM sums
RESET extra_float_digits
CREATE TABLE placed (spot point) PARTITION BY LIST ((spot::text))
CREATE TABLE placed_origin PARTITION OF placed FOR VALUES IN ('(0,0)')
INSERT INTO placed VALUES ('(0,0)')
SELECT count(*) FROM placed WHERE spot::text = '(0,0)'
