-- No plan raises an error for a row that the statement leaves out. Only signals of the sort 'heat' have numbers, and probe 7 has the others.
CREATE TABLE probes (id int PRIMARY KEY, site int, is_sound boolean, code text)
CREATE TABLE signals (id int PRIMARY KEY, probe int, sort text, raw text, body jsonb, divisor int, corners int[], force float8, tag text)
INSERT INTO probes SELECT i, i % 5, i <> 7, CASE WHEN i = 7 THEN 'none' ELSE i::text END FROM generate_series(1, 200) i
INSERT INTO signals SELECT i, 8 + i % 190, 'heat', i % 50, jsonb_build_object('level', (i % 50)::text), 1 + i % 9, ARRAY[i, i], i, 't' FROM generate_series(1, 600) i
INSERT INTO signals VALUES (601, 7, 'door', 'open', '{"level": "open"}', 0, NULL, 1e308, NULL), (602, 7, NULL, 'open', '{"level": "open"}', 0, NULL, 1e308, NULL)
ANALYZE probes, signals
-- The cheaper condition runs first, and a NULL ends the test of a row.
SELECT count(*) FROM signals WHERE (body ->> 'level')::int > 10 AND sort = 'heat'
SELECT count(*) FROM signals WHERE sort = 'heat' AND raw::int > 10
SELECT count(*) FROM signals WHERE raw::int > 10 AND raw ~ '^[0-9]+$'
SELECT count(*) FROM signals WHERE 100 / divisor = 20 AND divisor + 0 > 0
SELECT count(*) FROM signals WHERE raw::int > 10 AND sort = 'door' -- fails
SELECT count(*) FROM signals WHERE raw::int > 10 AND sort IS NULL -- fails
SELECT id FROM signals WHERE raw::int > 10 AND sort = 'heat' AND id = 602
SELECT id FROM signals WHERE raw::int > 10 AND id = 601 AND sort = (SELECT min(sort) FROM signals WHERE id < 9)
SELECT id FROM signals WHERE raw::int > 48 AND sort = 'heat' FOR UPDATE
SELECT v FROM (VALUES ('1', 1), ('x', 2), ('y', NULL)) t (v, k) WHERE v::int > 0 AND k = 1
SELECT count(*) FROM (SELECT FROM signals GROUP BY probe HAVING 100 / min(divisor) > 20 AND min(divisor) > 0) g
SELECT count(*) FROM signals WHERE raw::int > 3 AND sort = 'heat' OR sort = 'heat' AND id > 5
PREPARE above (int, text) AS SELECT count(*) FROM signals WHERE raw::int > $1 AND sort = $2
EXECUTE above (10, 'heat')
EXECUTE above (10, NULL)
DEALLOCATE above
-- Views and barriers
CREATE VIEW strong AS SELECT * FROM signals WHERE (body ->> 'level')::int > 10
CREATE VIEW recent WITH (security_barrier) AS SELECT * FROM signals WHERE id > 5
CREATE VIEW heat WITH (security_barrier) AS SELECT * FROM signals WHERE (sort || '') || '' ~ 'heat'
SELECT count(*) FROM strong WHERE sort = 'heat'
SELECT count(*) FROM recent WHERE raw::int > 10 AND sort ~ '^h'
SELECT count(*) FROM heat WHERE 100 / divisor > 20
SELECT id FROM heat WHERE 100 / divisor > 50 AND id > 590 FOR UPDATE
UPDATE heat SET force = 1 WHERE 100 / divisor > 50
-- A hashed subquery and a cheap function are guards, too.
SELECT count(*) FROM signals WHERE raw::int > 10 AND probe NOT IN (SELECT id FROM probes WHERE NOT is_sound)
SELECT count(*) FROM (SELECT * FROM signals ORDER BY id OFFSET 1) s WHERE probe NOT IN (SELECT id FROM probes WHERE NOT is_sound) AND raw::int > 10
SELECT count(*) FROM (SELECT *, rank() OVER (ORDER BY id) FROM signals) s WHERE probe NOT IN (SELECT id FROM probes WHERE NOT is_sound) AND rank % divisor = 1
SELECT count(s.id) FROM probes p LEFT JOIN recent s ON s.probe = p.id AND s.probe NOT IN (SELECT id FROM probes WHERE NOT is_sound) AND 100 / s.divisor < 30
SELECT count(s.id) FROM probes p JOIN recent s ON s.probe = p.id AND s.probe NOT IN (SELECT id FROM probes WHERE NOT is_sound) AND 100 / s.divisor < 30
SELECT count(*) FROM strong WHERE probe NOT IN (SELECT id FROM probes WHERE NOT is_sound)
SELECT count(*) FROM recent WHERE raw::int > 10 AND probe NOT IN (SELECT id FROM probes WHERE NOT is_sound)
CREATE FUNCTION is_number(t text) RETURNS boolean IMMUTABLE COST 1 LANGUAGE plpgsql AS $$BEGIN RETURN t ~ '^[0-9]+$'; END$$
CREATE FUNCTION number(t text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN t::int; END$$
SELECT count(*) FROM signals WHERE raw::int > 10 AND is_number(raw)
SELECT count(*) FROM signals WHERE number(raw) > 10 AND is_number(raw) AND id > 590
CREATE SEQUENCE calls
CREATE FUNCTION counts_number(t text) RETURNS boolean VOLATILE COST 1 LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('calls'); RETURN t ~ '^[0-9]+$'; END$$
SELECT count(*) FROM signals WHERE id > 590 AND raw::int > 45 AND counts_number(raw)
SELECT count(*) FROM (SELECT counts_number(raw) FROM signals WHERE id BETWEEN 590 AND 600 AND raw::int > 45) s (v) WHERE v
SELECT last_value FROM calls
SELECT count(*) FROM probes p JOIN signals s ON s.probe = p.id WHERE s.id > 590 AND counts_number(raw) AND raw::int > 45
UPDATE signals SET force = 2 WHERE id > 590 AND counts_number(raw) AND raw::int > 45
CREATE TABLE queued (id int PRIMARY KEY, raw text)
INSERT INTO queued VALUES (1, 'open'), (2, '1'), (3, '7'), (4, 'shut')
SELECT id FROM queued WHERE counts_number(raw) AND raw::int > 5 LIMIT 1 FOR UPDATE
SELECT id FROM queued WHERE raw::int > 5 AND counts_number(raw) LIMIT 2 FOR UPDATE SKIP LOCKED
SELECT id FROM queued WHERE number(raw) > 5 AND counts_number(raw) ORDER BY id LIMIT 1 FOR SHARE
SELECT id FROM queued WHERE counts_number(raw) AND number(raw) > 5 AND raw::int < 9 LIMIT 1 FOR UPDATE
SELECT q.id FROM probes p JOIN queued q ON q.id = p.id WHERE raw::int > 5 AND counts_number(raw) LIMIT 1 FOR UPDATE OF q
SELECT q.id FROM queued q JOIN probes p ON p.id = q.id AND raw::int > 5 WHERE counts_number(raw) LIMIT 1 FOR UPDATE OF q
SELECT q.id FROM queued q JOIN probes p ON p.id = raw::int WHERE is_number(raw)
SELECT q.id FROM probes p JOIN queued q ON p.id = raw::int AND is_number(raw) JOIN probes o ON o.id = q.id
SELECT q.id FROM queued q LEFT JOIN probes p ON p.id = raw::int WHERE is_number(raw) AND raw::int > 5
SELECT q.id FROM queued q WHERE is_number(raw) AND raw::int IN (SELECT id FROM probes)
SELECT q.id FROM queued q JOIN probes p ON p.id = raw::int WHERE q.id NOT IN (SELECT id * id FROM probes)
SELECT q.id FROM queued q JOIN probes p ON p.id = raw::int WHERE counts_number(raw)
SELECT q.id FROM queued q JOIN probes p ON p.id = raw::int WHERE counts_number(raw) ORDER BY q.id LIMIT 1 FOR UPDATE OF q
SELECT q.id FROM queued q, probes p WHERE p.id = raw::int AND counts_number(raw) ORDER BY q.id LIMIT 1 FOR UPDATE OF q
SELECT q.id FROM queued q LEFT JOIN probes p ON p.id = raw::int WHERE counts_number(raw) ORDER BY q.id LIMIT 1 FOR UPDATE OF q
SELECT q.id FROM queued q JOIN probes p ON p.id = raw::int WHERE is_number(raw) AND p.id = 1
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = raw::int AND counts_number(raw) WHERE p.id = 1
SELECT q.id FROM queued q, LATERAL (SELECT FROM probes WHERE id = raw::int LIMIT 1) p WHERE is_number(raw)
-- The test of a strict function makes a left join an inner one, and then guards it.
CREATE FUNCTION surely_number(t text) RETURNS boolean IMMUTABLE STRICT COST 1 LANGUAGE plpgsql AS $$BEGIN RETURN t ~ '^[0-9]+$'; END$$
CREATE FUNCTION lately_number(t text) RETURNS boolean VOLATILE STRICT COST 1 LANGUAGE plpgsql AS $$BEGIN RETURN t ~ '^[0-9]+$'; END$$
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = raw::int WHERE surely_number(raw)
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = q.id AND raw::int > 5 WHERE surely_number(raw)
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = raw::int WHERE lately_number(raw)
CREATE FUNCTION is_probe(n int) RETURNS boolean STABLE STRICT LANGUAGE sql AS 'SELECT count(*) > 0 FROM probes WHERE id = n AND id IN (2, 3)'
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = raw::int WHERE is_probe(q.id)
SELECT p.id, o.id FROM probes p LEFT JOIN queued q ON p.id = raw::int LEFT JOIN probes o ON o.id = p.id + 195 WHERE surely_number(raw)
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = q.id WHERE p.id < 7 AND surely_number(raw) IS NOT TRUE
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = q.id WHERE p.id < 7 AND surely_number(coalesce(raw, '1'))
SELECT p.id, q.id FROM probes p LEFT JOIN queued q ON p.id = q.id WHERE p.id < 7 AND (surely_number(raw) OR p.id = 6)
SELECT q.id FROM queued q JOIN queued o ON q.raw::int = o.raw::int WHERE counts_number(q.raw) AND counts_number(o.raw)
-- A call that guards nothing sees only the rows that the join finds, and the limit wants.
SELECT setval('calls', 1)
SELECT s.id FROM queued q JOIN signals s ON s.id = q.raw::int WHERE q.id = 3 AND counts_number(s.raw)
SELECT last_value < 10 FROM calls
SELECT s.id FROM signals s JOIN signals o ON o.id = s.id + 1 WHERE counts_number(s.id::text) ORDER BY s.id LIMIT 1 FOR UPDATE OF s
SELECT last_value < 10 FROM calls
SELECT v FROM unnest(ARRAY['1', 'x']) v WHERE v::int > 0 AND counts_number(v)
SELECT v FROM (VALUES ('1'), ('x')) t (v) WHERE v::int > 0 AND v NOT IN (SELECT 'x' FROM probes)
-- A list of one value is an equality.
SELECT count(*) FROM signals WHERE raw::int > 10 AND sort IN (VALUES ('heat'))
SELECT count(*) FROM signals WHERE raw::int > 10 AND (sort, divisor) IN (SELECT 'heat', 2)
-- A subquery fails only if a row asks for its value.
SELECT id FROM signals WHERE sort = 'none' AND divisor = (SELECT site FROM probes)
-- A function reads the constants of a subquery only if that has a row.
CREATE FUNCTION down_from(n int) RETURNS SETOF int LANGUAGE plpgsql AS $$BEGIN RETURN NEXT 6 / (n + 1); RETURN QUERY SELECT x FROM (SELECT n - 1 WHERE n > 0 OFFSET 0) s (m), down_from(m) x; END$$
SELECT * FROM down_from(2)
SELECT * FROM (SELECT 'none' FROM probes WHERE site = 9 LIMIT 5) s (v), number(v)
SELECT sum((SELECT sum(x) FROM (SELECT site - 1 WHERE site > 0) s (m), down_from(m) x)) FROM probes WHERE id < 7
-- Joins
SELECT count(*) FROM probes p JOIN signals s ON s.raw::int > p.site AND s.divisor > p.site AND s.probe = p.id
SELECT count(*) FROM probes p FULL JOIN signals s ON s.raw::int > p.site AND s.tag > p.code AND s.probe = p.id
SELECT count(*) FROM probes p LEFT JOIN signals s ON s.raw::int > 10 AND s.sort = 'heat' AND s.probe = p.id
-- Subqueries compute nothing that fails for the rows of other probes.
SELECT sum(cardinality((SELECT array_agg(corners) FROM signals WHERE probe = p.id))) FROM probes p WHERE is_sound
SELECT sum(cardinality((SELECT array_agg(corners) FROM signals WHERE probe = p.id))) FROM probes p -- fails
SELECT sum((SELECT sum(force) FROM signals WHERE probe = p.id)) FROM probes p WHERE is_sound
SELECT count((SELECT jsonb_object_agg(tag, body) FROM signals WHERE probe = p.id)) FROM probes p WHERE is_sound
SELECT sum(n) FROM probes p, LATERAL (SELECT count(*) n FROM signals WHERE probe = p.id AND raw::int > 10) l WHERE is_sound
SELECT count(*) FROM probes p WHERE is_sound AND site IN (SELECT divisor FROM signals WHERE probe = p.id AND raw::int > 10)
SELECT sum((SELECT count(*) FROM signals s WHERE probe = p.id AND 0 < ANY (SELECT code::int FROM probes q WHERE q.id = s.probe))) FROM probes p WHERE is_sound
SELECT count(*) FROM probes p WHERE (SELECT sum(raw::int) FROM signals WHERE probe = p.id) > 90 AND id NOT IN (SELECT probe FROM signals WHERE divisor = 0)
SELECT sum((SELECT count(*) FROM signals, generate_series(1, raw::int) WHERE probe = p.id)) FROM probes p WHERE is_sound
SELECT count((SELECT ARRAY(SELECT code::int FROM probes q WHERE q.id = s.probe) FROM signals s WHERE s.id + 0 = p.id)) FROM probes p
-- The output of a view is computed behind the joins of its reader.
CREATE VIEW totals AS SELECT id, coalesce((SELECT sum(raw::int) FROM signals WHERE probe = p.id), 0) AS total, number(code) FROM probes p
SELECT sum(total), sum(number) FROM totals t JOIN probes p USING (id) WHERE p.is_sound
SELECT sum(total) FROM totals WHERE id IN (SELECT probe FROM signals WHERE sort = 'heat')
SELECT sum(CASE WHEN id <> 7 THEN total END), sum(number) FILTER (WHERE id > 7), count(coalesce(id, total)) FROM totals
SELECT count(*) FROM probes p LEFT JOIN totals t ON t.id = p.id + 1 WHERE t.id = 7 OR total > 90
SELECT sum(total) FROM totals -- fails
-- An index that has the column of a cast, but not that of its guard
CREATE INDEX ON signals (probe) INCLUDE (raw)
SELECT id FROM signals WHERE probe IN (7, 28) AND sort = 'heat' AND raw::int > 10
SELECT id FROM signals WHERE (probe = 7 OR probe = 28 AND id > 9 OR id = 20) AND sort = 'heat' AND raw::int > 10
SELECT p.id, s.id FROM probes p JOIN signals s ON s.probe = p.id WHERE p.id BETWEEN 7 AND 9 AND raw::int > 5 AND sort = 'heat'
-- Writes
UPDATE signals SET force = raw::int WHERE raw::int > 10 AND sort = 'heat' AND probe IN (7, 28) RETURNING id, force
UPDATE signals SET force = 0 WHERE raw::int > 10 AND sort = 'heat' AND id = 602
UPDATE signals s SET force = site FROM probes p WHERE raw::int > 48 AND p.id = s.probe AND sort = 'heat'
MERGE INTO signals s USING probes p ON s.raw::int > 47 AND s.probe = p.id AND s.sort = 'heat' WHEN MATCHED THEN DELETE
MERGE INTO signals s USING probes p ON s.probe = p.id WHEN MATCHED AND s.sort = 'heat' AND s.raw::int > 46 THEN DELETE
INSERT INTO signals (id) VALUES (602) ON CONFLICT (id) DO UPDATE SET force = 0 WHERE signals.sort = 'heat' AND signals.raw::int > 0
DELETE FROM signals WHERE raw::int < 2 AND sort = 'heat' RETURNING id
CREATE INDEX ON signals (id) WHERE sort = 'heat' AND raw::int > 10
INSERT INTO signals (id, raw) VALUES (603, 'open')
