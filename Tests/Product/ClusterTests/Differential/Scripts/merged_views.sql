-- Views and policies with subqueries merge with the query that reads them.
CREATE TABLE crews (who text, deck int, PRIMARY KEY (who, deck))
CREATE TABLE cabins (id int PRIMARY KEY, deck int, berths int, note text)
CREATE INDEX ON cabins (note)
INSERT INTO crews VALUES ('ann', 1), ('ann', 2), ('bo', 0), ('bo', 2)
INSERT INTO cabins SELECT n, n % 4, CASE WHEN n % 4 IN (1, 2) THEN n % 3 + 1 ELSE 0 END, CASE WHEN n % 4 IN (1, 2) THEN n::text ELSE 'secret' END FROM generate_series(1, 400) n
ANALYZE crews, cabins
CREATE VIEW listed AS SELECT id, deck, berths, (SELECT count(*) FROM crews WHERE deck = cabins.deck) AS hands, (SELECT 1 / count(*) FROM crews WHERE false) AS broken FROM cabins WHERE deck IN (SELECT deck FROM crews WHERE who = 'ann')
SELECT id, hands FROM listed ORDER BY id DESC LIMIT 5 -- ordered
SELECT id, hands, (SELECT max(who) FROM crews WHERE deck = hands) FROM listed WHERE hands > (SELECT min(deck) + 1 FROM crews) ORDER BY id LIMIT (SELECT 3) OFFSET (SELECT 2) -- ordered
SELECT hands, count(*), (SELECT min(who) FROM crews WHERE deck = hands), sum((SELECT max(deck) FROM crews WHERE deck <= berths)) FROM listed GROUP BY hands HAVING count(*) > (SELECT count(*) FROM crews)
SELECT hands, rank() OVER (ORDER BY count(*) + hands * (SELECT 2)) FROM listed GROUP BY hands
SELECT id, sum(hands) OVER (ORDER BY id), generate_series(1, hands) FROM listed WHERE id < (SELECT 4)
SELECT DISTINCT hands FROM listed
SELECT broken FROM listed LIMIT 1 -- fails
SELECT l.id, c.who FROM listed l JOIN crews c USING (deck) ORDER BY l.id DESC, c.who LIMIT 4 -- ordered
SELECT l.id, c.who FROM listed l LEFT JOIN crews c ON c.deck = l.berths AND c.who = 'bo' ORDER BY l.id DESC LIMIT 4 -- ordered
SELECT c.who, c.deck, l.id FROM crews c LEFT JOIN listed l ON l.id = c.deck ORDER BY l.id DESC, c.who LIMIT 3 -- ordered
SELECT json_agg(page) FROM (SELECT id, hands FROM listed WHERE id > 390 ORDER BY id LIMIT 2) page
SELECT id, hands FROM listed JOIN generate_series(1, 2) n ON n = id ORDER BY hands DESC LIMIT 1
SELECT id, sum(id) OVER (ORDER BY id ROWS (SELECT 1) PRECEDING) FROM listed WHERE id < 9
CREATE VIEW upper_cabins AS SELECT id, deck FROM listed WHERE deck = 2
SELECT id, who FROM upper_cabins JOIN crews USING (deck) WHERE id < 9 FOR UPDATE OF upper_cabins
-- The groups below a window are a query of their own.
SELECT deck, count(*), rank() OVER (ORDER BY sum(berths) DESC) FROM cabins WHERE id > 7 GROUP BY deck HAVING deck > 0 AND min(id) < 11
SELECT deck % 2, sum(count(*)) OVER (ORDER BY deck % 2), (SELECT 3), generate_series(0, deck % 2) FROM cabins GROUP BY deck % 2
SELECT deck, (SELECT count(*) FROM crews WHERE deck = cabins.deck), lag(max(note)) OVER (ORDER BY deck) FROM cabins GROUP BY deck HAVING count(*) > (SELECT count(*) FROM crews WHERE deck <> cabins.deck)
SELECT DISTINCT ON (berths) berths, deck, avg(avg(id)) OVER (PARTITION BY berths), array_agg(id ORDER BY id) FILTER (WHERE id < 9) FROM cabins GROUP BY deck, berths ORDER BY berths, deck LIMIT 3 -- ordered
SELECT * FROM (SELECT deck, berths, row_number() OVER (PARTITION BY deck ORDER BY count(DISTINCT note), berths) FROM cabins GROUP BY deck, berths) g WHERE deck = 2
SELECT id, note, count(*) OVER () FROM cabins WHERE id < 3 GROUP BY id
-- No condition or subquery of the query sees a row that a barrier hides. Such rows have no berth, and no number as their note.
CREATE VIEW fenced WITH (security_barrier) AS SELECT *, (SELECT 6 / berths FROM crews LIMIT 1) AS share FROM cabins WHERE EXISTS (SELECT FROM crews WHERE who = 'ann' AND deck = cabins.deck)
SELECT id FROM fenced WHERE note::int > 390 ORDER BY id DESC LIMIT 3 -- ordered
SELECT count(*) FROM fenced WHERE NOT EXISTS (SELECT FROM crews WHERE deck = 6 / berths)
SELECT count(*) FROM fenced WHERE 6 / berths IN (SELECT deck FROM crews)
SELECT sum(note::int), sum(share) FROM fenced
CREATE ROLE merged_steward
GRANT SELECT ON cabins, crews TO merged_steward
DO $$ BEGIN EXECUTE format('GRANT USAGE ON SCHEMA %I TO merged_steward', current_schema); END $$
CREATE FUNCTION serves(int) RETURNS boolean LANGUAGE sql STABLE AS $$ SELECT EXISTS (SELECT FROM crews WHERE who = 'ann' AND deck = $1) $$
CREATE FUNCTION number(text) RETURNS int LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN $1::int; EXCEPTION WHEN division_by_zero THEN RETURN 0; END $$
ALTER TABLE cabins ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON cabins USING (deck IN (SELECT deck FROM crews WHERE who = 'ann'))
SET ROLE merged_steward
SELECT id FROM cabins WHERE note::int % 7 = 0 ORDER BY id DESC LIMIT 3 -- ordered
SELECT id FROM cabins WHERE number(note) % 7 = 0 ORDER BY id DESC LIMIT 3 -- ordered
SELECT id FROM cabins WHERE note::int = (SELECT 5) OR note::int IN (SELECT deck FROM crews)
SELECT count(*) FROM cabins WHERE NOT EXISTS (SELECT FROM crews WHERE deck = 6 / berths)
SELECT count(*) FROM cabins WHERE note = 'secret'
SELECT max(id), min(id) FROM cabins
SELECT note, rank() OVER (ORDER BY note) FROM cabins GROUP BY note HAVING note::int > 395
SELECT c.id, d.id FROM cabins c LEFT JOIN cabins d ON d.id = c.note::int - 1 ORDER BY c.id DESC LIMIT 4 -- ordered
RESET ROLE
ALTER POLICY own ON cabins USING (serves(deck))
SET ROLE merged_steward
SELECT id, (SELECT count(*) FROM crews WHERE deck = 6 / berths) FROM cabins ORDER BY id DESC LIMIT 3 -- ordered
SELECT id FROM cabins WHERE number(note) % 7 = 0 AND NOT EXISTS (SELECT FROM crews WHERE deck = 6 / berths) ORDER BY id LIMIT 3 -- ordered
SELECT id FROM cabins WHERE id IN (399, 398, 397) AND (SELECT note::int FROM crews LIMIT 1) > 0
SELECT c.id, w.who FROM cabins c JOIN crews w ON w.deck = 2 / c.berths ORDER BY c.id DESC, w.who LIMIT 4 -- ordered
SELECT deck, count(*) FROM cabins GROUP BY deck ORDER BY deck DESC LIMIT 1
RESET ROLE
DROP OWNED BY merged_steward
DROP ROLE merged_steward
