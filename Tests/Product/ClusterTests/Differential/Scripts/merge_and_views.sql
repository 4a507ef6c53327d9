-- MERGE.
CREATE TABLE stock (sku int PRIMARY KEY, count int NOT NULL DEFAULT 0, code text UNIQUE, twice int GENERATED ALWAYS AS (count * 2) STORED, n serial)
INSERT INTO stock (sku, count, code) VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c')
CREATE TABLE moves (sku int, delta int)
INSERT INTO moves VALUES (1, 5), (2, -20), (4, 7), (5, -1), (3, 0)
MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN MATCHED AND delta = 0 THEN DO NOTHING WHEN MATCHED AND count + delta = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET count = count + delta WHEN NOT MATCHED AND delta > 0 THEN INSERT (sku, count, code) VALUES (sku, delta, 'b')
SELECT * FROM stock
MERGE INTO stock s USING (SELECT 1 AS sku UNION ALL SELECT 1) m ON s.sku = m.sku WHEN MATCHED THEN UPDATE SET count = 0 -- fails
MERGE INTO stock s USING (SELECT 9 AS sku UNION ALL SELECT 9) m ON s.sku = m.sku WHEN NOT MATCHED THEN INSERT VALUES (m.sku) -- fails
MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN MATCHED THEN DELETE WHEN MATCHED THEN DO NOTHING -- fails
MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN NOT MATCHED THEN INSERT VALUES (s.sku) -- fails
MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN MATCHED THEN DO NOTHING
MERGE INTO stock s USING moves m ON s.sku = m.sku WHEN MATCHED AND m.sku = 1 THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (m.sku, NULL) -- fails
WITH m AS (SELECT sku, count FROM stock) MERGE INTO stock s USING m ON s.sku = m.sku + 1 WHEN MATCHED THEN UPDATE SET count = (SELECT sum(count) FROM stock) WHEN NOT MATCHED THEN INSERT (sku, count) VALUES (m.sku + 1, (SELECT max(count) FROM stock))
SELECT sku, count, twice FROM stock
PREPARE put (int, int) AS MERGE INTO stock USING (SELECT $1 AS id) m ON sku = id WHEN MATCHED THEN UPDATE SET count = $2, sku = sku + 100 WHEN NOT MATCHED THEN INSERT (sku, count) VALUES (id, $2)
EXECUTE put (7, 1)
EXECUTE put (7, 2)
DEALLOCATE put
MERGE INTO moves m USING stock s JOIN stock t USING (sku) ON m.sku = s.sku AND EXISTS (SELECT 1 FROM stock WHERE sku = m.sku + 1) WHEN MATCHED AND s.count > (SELECT 20) THEN UPDATE SET delta = DEFAULT WHEN NOT MATCHED THEN INSERT DEFAULT VALUES
SELECT * FROM moves
SELECT sku, count FROM stock
-- Views that can be written to.
CREATE TABLE people (id serial PRIMARY KEY, name text NOT NULL, age int, city text DEFAULT 'Bern')
CREATE VIEW adults (years, who, number, loud) AS SELECT age, name, id, upper(name) FROM people WHERE age >= 18
INSERT INTO adults VALUES (30, 'ann') RETURNING *
INSERT INTO adults (who, years) VALUES ('bob', 10), ('cy', 70)
INSERT INTO adults (who, loud) VALUES ('x', 'X') -- fails
INSERT INTO adults (name) VALUES ('x') -- fails
UPDATE adults SET years = years + 1 WHERE loud <> 'CY' RETURNING loud, years, adults::text
UPDATE adults a SET who = p.name || a.loud FROM people p WHERE p.id = a.number + 1 RETURNING a.*, p.id
UPDATE adults SET years = (SELECT max(age) FROM people WHERE id <> number) WHERE city = 'Bern' -- fails
UPDATE adults SET years = (SELECT max(age) FROM people WHERE id < number) WHERE number = 3
INSERT INTO adults VALUES (40, 'new', 1) ON CONFLICT (number) DO UPDATE SET who = excluded.loud || adults.years RETURNING *
DELETE FROM adults WHERE number = 2
SELECT * FROM people
CREATE VIEW young AS SELECT * FROM adults WHERE years < 50 WITH LOCAL CHECK OPTION
INSERT INTO young VALUES (60, 'old') -- fails
INSERT INTO young VALUES (5, 'child')
ALTER VIEW young SET (check_option = cascaded)
INSERT INTO young VALUES (5, 'child') -- fails
UPDATE young SET years = 1 -- fails
UPDATE young SET who = 'kept'
INSERT INTO young VALUES (20, 'x', 1) ON CONFLICT (number) DO UPDATE SET years = 99 -- fails
ALTER TABLE people RENAME COLUMN age TO years_old
DELETE FROM young RETURNING *
CREATE VIEW stocked AS SELECT * FROM moves WHERE sku IN (SELECT sku FROM stock) WITH CHECK OPTION
INSERT INTO stocked VALUES (1, 1)
INSERT INTO stocked VALUES (99, 1) -- fails
DELETE FROM stocked WHERE delta = 1
CREATE VIEW totals AS SELECT count(*) FROM people
DELETE FROM totals -- fails
CREATE VIEW bad AS SELECT DISTINCT name FROM people WITH CHECK OPTION -- fails
MERGE INTO adults USING moves ON false WHEN MATCHED THEN DELETE -- fails
SELECT table_name, check_option, is_updatable FROM information_schema.views WHERE table_schema = current_schema
SELECT pg_relation_is_updatable('adults', false), pg_column_is_updatable('adults', 4::int2, false)
SELECT name, years_old, city FROM people
-- ctid and xmax.
CREATE TABLE log (a int, b text)
INSERT INTO log SELECT i % 3, 'n' || i FROM generate_series(1, 9) i
DELETE FROM log WHERE ctid NOT IN (SELECT min(ctid) FROM log GROUP BY a)
SELECT * FROM log
INSERT INTO log SELECT * FROM log
DELETE FROM log x USING log y WHERE x.a = y.a AND x.ctid > y.ctid AND x.a = 0
DELETE FROM log x WHERE a = 1 AND EXISTS (SELECT 1 FROM log y WHERE y.a = x.a AND y.ctid < x.ctid)
DELETE FROM log WHERE ctid IN (SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY a) AS n FROM log) d WHERE n > 1)
SELECT * FROM log
UPDATE log SET b = 'last' WHERE ctid = (SELECT ctid FROM log ORDER BY a DESC LIMIT 1)
DELETE FROM log WHERE ctid = ANY (ARRAY(SELECT ctid FROM log ORDER BY a LIMIT 1))
WITH batch AS (SELECT ctid FROM log ORDER BY a LIMIT 1 FOR UPDATE SKIP LOCKED) DELETE FROM log USING batch WHERE log.ctid = batch.ctid
SELECT * FROM log
CREATE TABLE pairs (a text, b int, c int, PRIMARY KEY (a, b))
INSERT INTO pairs VALUES ('x', 1, 1), ('x', 2, 2), ('y', 1, 3), ('y', 2, 0)
DELETE FROM pairs WHERE ctid IN (SELECT ctid FROM pairs ORDER BY c LIMIT 2) RETURNING *
INSERT INTO pairs VALUES ('x', 1, 5), ('x', 2, 5) ON CONFLICT (a, b) DO UPDATE SET c = excluded.c RETURNING b, xmax = 0, xmax::text <> '0' AS updated
INSERT INTO pairs VALUES ('z', 1, 5) ON CONFLICT DO NOTHING RETURNING (xmax = 0) AS inserted
-- nextval in expressions.
CREATE SEQUENCE tickets
CREATE TABLE bills (code text DEFAULT 'INV-' || lpad(nextval('tickets')::text, 4, '0'), n int)
INSERT INTO bills (n) VALUES (1), (2) RETURNING *
INSERT INTO bills (n) SELECT generate_series(3, 4) RETURNING *
UPDATE bills SET code = DEFAULT WHERE n = 1 RETURNING *
ALTER TABLE bills ADD COLUMN more bigint NOT NULL DEFAULT nextval(('tickets'::text)::regclass) * 10
SELECT count(DISTINCT more), min(more), currval('tickets') FROM bills
CREATE VIEW next_ticket AS SELECT nextval('tickets') AS n
ALTER SEQUENCE tickets RENAME TO numbers
SELECT * FROM next_ticket
SELECT column_default FROM information_schema.columns WHERE table_schema = current_schema AND column_name = 'code' AND table_name = 'bills'
DROP SEQUENCE numbers -- fails
DROP SEQUENCE numbers CASCADE
INSERT INTO bills (n, more) VALUES (5, 0) RETURNING code
-- A body in standard SQL keeps its MERGE.
CREATE TABLE tallies (id int GENERATED ALWAYS AS IDENTITY, word text, n int DEFAULT 1)
CREATE PROCEDURE tally(given text) LANGUAGE sql BEGIN ATOMIC WITH w AS (SELECT given AS word) MERGE INTO tallies t USING w JOIN (SELECT 2 AS most) m ON true ON t.word = w.word WHEN MATCHED AND n >= most THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED AND w.word = '' THEN DO NOTHING WHEN NOT MATCHED THEN INSERT (id, word, n) OVERRIDING SYSTEM VALUE VALUES (7, w.word, DEFAULT); END
ALTER TABLE tallies RENAME TO counted_words
CALL tally('a')
CALL tally('a')
CALL tally('')
TABLE counted_words
CALL tally('a')
TABLE counted_words
-- A dump creates such a body before the key that it names.
CREATE PROCEDURE add_word() LANGUAGE sql BEGIN ATOMIC INSERT INTO counted_words (word) VALUES ('b') ON CONFLICT (word) DO NOTHING; END
CALL add_word() -- fails
ALTER TABLE counted_words ADD UNIQUE (word)
CALL add_word()
CALL add_word()
SELECT word FROM counted_words
CREATE TABLE at (a int)
CREATE FUNCTION with_alias() RETURNS int LANGUAGE plpgsql AS $$ BEGIN DELETE FROM counted_words USING at local WHERE false; RETURN 1; END $$
SELECT with_alias()
