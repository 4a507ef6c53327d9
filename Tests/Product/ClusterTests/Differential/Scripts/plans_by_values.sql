-- A kept plan gives the right rows for other values than those that it was made for.
CREATE TABLE birds (id int PRIMARY KEY, name varchar(20), state text, ring int)
INSERT INTO birds SELECT g, 'b' || g, CASE g % 50 WHEN 0 THEN 'away' WHEN 1 THEN 'sick' ELSE 'here' END, 601 - g FROM generate_series(1, 600) g
INSERT INTO birds VALUES (601, '', NULL, NULL), (602, chr(1114111) || 'x', NULL, NULL), (603, 'b%1', NULL, NULL)
CREATE INDEX ON birds (name)
CREATE INDEX ON birds (ring)
CREATE INDEX ON birds (ring, id) WHERE state = 'away'
ANALYZE birds
PREPARE by_name (text) AS SELECT count(*), sum(ring) FROM birds WHERE name LIKE $1
EXECUTE by_name ('b12%')
EXECUTE by_name ('b45%')
EXECUTE by_name ('%12')
EXECUTE by_name ('b\%%')
EXECUTE by_name ('')
EXECUTE by_name (NULL)
EXECUTE by_name (chr(1114111) || '%')
PREPARE by_pattern (text, text) AS SELECT count(*), sum(ring) FROM birds WHERE name SIMILAR TO $1 OR name ~ $2
EXECUTE by_pattern ('b12_', '^b33')
EXECUTE by_pattern ('b12*3', '^(?:b5)*(?:b33)$')
EXECUTE by_pattern ('b12|b7', '^(?:b44?)$')
SET plan_cache_mode = force_generic_plan
PREPARE by_setting AS SELECT count(*) FROM birds WHERE name LIKE current_setting('application_name')
SET application_name = 'b12%'
EXECUTE by_setting
SET application_name = '%12'
EXECUTE by_setting
RESET application_name
RESET plan_cache_mode
PREPARE by_state (text, int) AS SELECT id FROM birds WHERE state = $1 AND ring > $2 ORDER BY ring LIMIT 2
EXECUTE by_state ('away', 0)
EXECUTE by_state ('away', 300)
EXECUTE by_state ('sick', 300)
PREPARE beyond (int[]) AS SELECT count(*) FROM birds WHERE id > ANY ($1)
EXECUTE beyond ('{590,595}')
EXECUTE beyond ('{591,595}')
DEALLOCATE ALL
-- All columns of an assignment come from one row, whichever row a plan finds first.
CREATE TABLE sightings (id int PRIMARY KEY, bird int, name text, tags text[], seen numeric(4,1))
INSERT INTO sightings VALUES (1, 300), (2, 900)
UPDATE sightings s SET (bird, name) = (SELECT id, name FROM birds WHERE ring > 200 LIMIT 1) WHERE id = 1 RETURNING name = 'b' || bird
UPDATE sightings s SET (bird, name) = (SELECT id, name FROM birds WHERE ring > s.bird LIMIT 1) RETURNING id, name = 'b' || bird
UPDATE sightings SET (name, tags[2], seen) = (SELECT NULL, 'x', 1.26) RETURNING name, tags, seen
UPDATE sightings SET (bird, name) = (SELECT * FROM birds LIMIT 1) -- fails
UPDATE sightings SET (bird, name) = (SELECT id, name FROM birds) -- fails
-- The subqueries of a view run for the rows of the page.
CREATE VIEW flock AS SELECT id, ring % 7 AS wing, 1 + (SELECT min(o.id) FROM birds o WHERE o.ring > b.ring) AS next, EXISTS (SELECT FROM sightings s WHERE s.id = b.id) AS seen FROM birds b
SELECT * FROM flock ORDER BY wing, id LIMIT 4 OFFSET 2 -- ordered
SELECT * FROM flock f JOIN birds o ON o.ring = f.id ORDER BY seen DESC, f.id DESC LIMIT 4 -- ordered
-- A function of the outer row runs only for the rows that ask for it.
CREATE FUNCTION ring_of(bird int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 600 / bird; END'
SELECT g, (SELECT count(*) FROM birds WHERE id = g AND ring = ring_of(g)) FROM generate_series(0, 1) g
DROP FUNCTION ring_of
DROP TABLE birds, sightings CASCADE
