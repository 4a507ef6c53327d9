CREATE TABLE events (id serial PRIMARY KEY, kind text NOT NULL DEFAULT 'plain', size int CONSTRAINT positive CHECK (size > 0), CONSTRAINT small CHECK (size < 100) NO INHERIT)
CREATE VIEW large AS SELECT id, kind, size * 2 AS doubled, tableoid::regclass::text AS home FROM events WHERE size >= 10 WITH CHECK OPTION
CREATE VIEW grouped AS SELECT id, kind FROM events GROUP BY id
CREATE TABLE tagged (tag text, size int)
CREATE TABLE clicks (x int, kind text DEFAULT 'click', PRIMARY KEY (id)) INHERITS (events)
CREATE TABLE taps (twice int GENERATED ALWAYS AS (size * 2) STORED) INHERITS (tagged, clicks)
CREATE TABLE loose (note text, size int CONSTRAINT positive CHECK (size > 0), kind text NOT NULL, id int NOT NULL)
ALTER TABLE loose INHERIT events
CREATE INDEX ON loose (id)
CREATE VIEW everything AS SELECT tableoid::regclass::text AS home, * FROM events
CREATE VIEW columns AS SELECT relname, attname, format_type(atttypid, atttypmod), attnotnull, attislocal, attinhcount, pg_get_expr(adbin, adrelid) FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON adrelid = c.oid AND adnum = attnum WHERE relkind = 'r' AND relnamespace = current_schema::regnamespace AND attnum > 0 AND NOT attisdropped
CREATE VIEW checks AS SELECT conrelid::regclass::text, conname, conislocal, coninhcount, connoinherit, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'c' AND connamespace = current_schema::regnamespace
SELECT * FROM columns ORDER BY 1, 2
SELECT * FROM checks ORDER BY 1, 2
SELECT inhrelid::regclass::text, inhparent::regclass::text, inhseqno FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid WHERE relnamespace = current_schema::regnamespace ORDER BY 1, 3
SELECT inhrelid::regclass::text FROM pg_inherits WHERE inhparent = 'events'::regclass ORDER BY 1
SELECT relname, relhassubclass FROM pg_class WHERE relkind = 'r' AND relnamespace = current_schema::regnamespace ORDER BY 1
-- Definitions that do not fit.
CREATE TABLE bad () INHERITS (events, events) -- fails
CREATE TABLE bad (size text) INHERITS (events) -- fails
CREATE TABLE bad (kind text COLLATE "C") INHERITS (events) -- fails
CREATE TABLE bad (x int, x int) INHERITS (clicks) -- fails
CREATE TABLE bad () INHERITS (events, clicks) -- fails
CREATE TABLE bad (CONSTRAINT positive CHECK (size > 1)) INHERITS (events) -- fails
CREATE TABLE bad (CONSTRAINT positive CHECK (size > 0) NO INHERIT) INHERITS (events) -- fails
CREATE TABLE bad (twice int DEFAULT 1) INHERITS (taps) -- fails
CREATE TABLE bad () INHERITS (large) -- fails
CREATE TABLE bad () INHERITS (events) PARTITION BY LIST (id) -- fails
ALTER TABLE events INHERIT taps -- fails
ALTER TABLE loose INHERIT events -- fails
ALTER TABLE loose INHERIT tagged -- fails
ALTER TABLE loose NO INHERIT tagged -- fails
CREATE TABLE divided (note text, size int, kind text, id int) PARTITION BY LIST (id)
CREATE TABLE bad () INHERITS (divided) -- fails
ALTER TABLE divided INHERIT tagged -- fails
ALTER TABLE divided ATTACH PARTITION loose DEFAULT -- fails
DROP TABLE divided
-- Reading.
INSERT INTO events (size) VALUES (1), (10)
INSERT INTO clicks (size, x) VALUES (2, 7), (200, 8)
INSERT INTO taps (tag, size, x) VALUES ('a', 3, 9), ('b', 30, 9)
INSERT INTO loose VALUES ('n', 4, 'loose', 1), ('m', 40, 'loose', 9)
INSERT INTO events (size) VALUES (200) -- fails
INSERT INTO taps (size) VALUES (0) -- fails
INSERT INTO taps (kind) VALUES (NULL) -- fails
SELECT * FROM everything ORDER BY 1, 2
SELECT * FROM ONLY events ORDER BY 1
SELECT e, e.tableoid::regclass::text FROM events* e WHERE id = 1 ORDER BY size
SELECT * FROM large ORDER BY 1
SELECT * FROM grouped WHERE id > 1 ORDER BY 1
SELECT * FROM tagged ORDER BY 1
SELECT n, e.tableoid::regclass::text, e FROM generate_series(6, 9) n LEFT JOIN events e ON id = n ORDER BY 1
SELECT size, (SELECT relname FROM pg_class WHERE oid = e.tableoid) FROM events e ORDER BY size DESC LIMIT 3
SELECT tableoid::regclass::text, count(*) FROM events GROUP BY 1 ORDER BY 1
SELECT a, b FROM events e (a, b) WHERE a = 3
CREATE FUNCTION size_of(events) RETURNS int LANGUAGE sql AS 'SELECT $1.size'
SELECT l::events, size_of(l) FROM loose l ORDER BY 2
SELECT size_of(e) FROM events e ORDER BY 1
DROP FUNCTION size_of
CREATE MATERIALIZED VIEW kept AS SELECT count(*) FROM events
REFRESH MATERIALIZED VIEW kept
SELECT * FROM kept
DROP MATERIALIZED VIEW kept
SELECT *, tableoid::regclass::text FROM events WHERE id = 1 ORDER BY size FOR UPDATE
SELECT size FROM events ORDER BY size DESC LIMIT 2 FOR UPDATE SKIP LOCKED
SELECT e.size, t.tag FROM events e JOIN tagged t USING (size) ORDER BY 1 FOR SHARE
SELECT e.size FROM (VALUES (3), (9)) v (n) JOIN events e ON id = n ORDER BY 1 FOR UPDATE OF e
SELECT * FROM large WHERE id > 2 ORDER BY id FOR NO KEY UPDATE
SELECT * FROM (SELECT id FROM events WHERE size > 20) s ORDER BY 1 FOR UPDATE
SELECT 1 FROM tagged t LEFT JOIN events e USING (size) FOR UPDATE OF e -- fails
-- Writing.
UPDATE events SET size = size + 1 WHERE id IN (1, 3, 5) RETURNING tableoid::regclass::text, *
SELECT * FROM taps ORDER BY id
UPDATE ONLY events SET size = size + 1
UPDATE events SET x = 1 -- fails
UPDATE clicks SET x = 1 WHERE tag = 'a' -- fails
UPDATE events SET size = size - 5 WHERE id > 2 -- fails
UPDATE events SET kind = DEFAULT WHERE id IN (3, 9) RETURNING events
UPDATE events e SET kind = t.tag FROM tagged t WHERE t.size = e.size AND e.id > 4 RETURNING e.id, t.*
UPDATE events SET size = (SELECT max(size) FROM events o WHERE o.size < events.size) WHERE size > 20
UPDATE events SET (kind, size) = (SELECT kind || '!', size + 1) WHERE tableoid = 'loose'::regclass
UPDATE events SET id = id + 100 WHERE id = 3 RETURNING id
SELECT * FROM everything ORDER BY 1, 2
UPDATE large SET kind = home RETURNING *
CREATE VIEW sizes AS SELECT size AS amount FROM events WHERE size > 10 WITH CHECK OPTION
UPDATE sizes SET amount = 1 WHERE amount = 40 -- fails
UPDATE sizes SET amount = amount + 1
CREATE VIEW own AS SELECT * FROM ONLY events
UPDATE own SET kind = 'own'
DROP VIEW sizes, own
CREATE SEQUENCE turns
UPDATE events SET kind = 'chosen' WHERE size > (SELECT 0 * nextval('turns') + 11)
UPDATE events SET kind = 'drawn' FROM (SELECT nextval('turns') AS turn) t WHERE size > 11 RETURNING id, turn, (SELECT nextval('turns'))
UPDATE events e SET kind = 'last' FROM (SELECT size FROM events ORDER BY size DESC LIMIT 2 FOR UPDATE) l WHERE e.size = l.size RETURNING id
SELECT currval('turns')
DELETE FROM events WHERE size = (SELECT size FROM events ORDER BY size DESC LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING *
WITH next AS (SELECT size FROM events ORDER BY size DESC LIMIT 1 FOR UPDATE) UPDATE events e SET kind = 'next' FROM next WHERE e.size = next.size RETURNING e.*
WITH gone AS (DELETE FROM events WHERE id = 1 RETURNING *) INSERT INTO clicks (id, kind, size) SELECT 50 + size, kind, size FROM gone RETURNING *
WITH changed AS (UPDATE events SET size = size + 1) SELECT sum(size) FROM events
WITH changed AS (UPDATE events SET size = size + 1 RETURNING size) SELECT (SELECT count(*) FROM changed), (SELECT max(size) FROM changed)
WITH changed AS (UPDATE events SET size = size + 1 RETURNING 1) SELECT * FROM changed LIMIT 1
DELETE FROM events e USING tagged t WHERE t.size = e.size AND t.tag = 'a' RETURNING e.tableoid::regclass::text, e.id
INSERT INTO events (id, size) VALUES (9, 5) ON CONFLICT (id) DO UPDATE SET size = 6 RETURNING *
MERGE INTO ONLY events e USING clicks c ON c.id = e.id WHEN NOT MATCHED THEN INSERT (id, size) VALUES (c.id, 1)
SELECT * FROM everything ORDER BY 1, 2
-- Row triggers are each table's, and statement triggers the named one's.
CREATE TABLE log (n serial, what text)
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log (what) VALUES (concat_ws(' ', TG_WHEN, TG_LEVEL, TG_TABLE_NAME)); RETURN NEW; END $$
CREATE TRIGGER a BEFORE UPDATE ON events EXECUTE FUNCTION note()
CREATE TRIGGER b AFTER UPDATE ON events EXECUTE FUNCTION note()
CREATE TRIGGER c AFTER UPDATE ON events FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER a BEFORE UPDATE ON loose EXECUTE FUNCTION note()
CREATE TRIGGER b BEFORE UPDATE ON loose FOR EACH ROW EXECUTE FUNCTION note()
CREATE TRIGGER c AFTER UPDATE ON loose FOR EACH ROW EXECUTE FUNCTION note()
UPDATE events SET size = 7 WHERE id = 9
WITH changed AS (UPDATE events SET size = 8 WHERE id = 9 RETURNING id) SELECT count(*) FROM changed
WITH changed AS (UPDATE events SET size = 9 WHERE id = 9) SELECT 1
SELECT * FROM log ORDER BY n
DROP FUNCTION note CASCADE
-- A foreign key sees only its own table.
CREATE TABLE marks (event int REFERENCES events ON DELETE CASCADE)
CREATE TABLE old_marks () INHERITS (marks)
INSERT INTO loose VALUES ('o', 1, 'loose', 77)
INSERT INTO marks VALUES (77) -- fails
INSERT INTO marks VALUES (9)
INSERT INTO old_marks VALUES (9), (1000)
DELETE FROM events WHERE id = 9
SELECT * FROM marks ORDER BY 1
DROP TABLE marks -- fails
DROP TABLE marks CASCADE
SELECT * FROM old_marks -- fails
-- A trigger makes the children, and routes rows to them.
CREATE TABLE readings (day int, value int)
CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('CREATE TABLE IF NOT EXISTS readings_%s (CHECK (day = %1$s)) INHERITS (readings)', NEW.day); EXECUTE format('INSERT INTO readings_%s SELECT $1.*', NEW.day) USING NEW; RETURN NULL; END $$
CREATE TRIGGER route BEFORE INSERT ON readings FOR EACH ROW WHEN (NEW.day > 0) EXECUTE FUNCTION route()
PREPARE total AS SELECT sum(value) FROM readings
EXECUTE total
INSERT INTO readings VALUES (1, 1), (2, 2), (0, 8), (1, 4)
EXECUTE total
SELECT * FROM readings WHERE day = 1 ORDER BY 2
SELECT * FROM readings WHERE day >= 2 ORDER BY 2
UPDATE readings SET day = 2 -- fails
ALTER TABLE readings_1 NO INHERIT readings
EXECUTE total
TRUNCATE ONLY readings
EXECUTE total
TRUNCATE readings
SELECT (SELECT count(*) FROM readings_1), (SELECT count(*) FROM readings_2)
DROP TABLE readings, readings_1, readings_2
-- ALTER TABLE reaches the descendants.
DROP VIEW large, grouped, everything
ALTER TABLE events ADD note text, ADD turn bigserial, ADD level int NOT NULL DEFAULT 3 CHECK (level < 5), ADD half int GENERATED ALWAYS AS (size / 2) STORED
SELECT count(DISTINCT turn), count(*), sum(level), sum(half), max(note) FROM events
ALTER TABLE events ADD x text -- fails
ALTER TABLE ONLY events ADD y int -- fails
ALTER TABLE events ADD y int GENERATED ALWAYS AS IDENTITY -- fails
ALTER TABLE events ADD CONSTRAINT known CHECK (id <> 77) -- fails
ALTER TABLE ONLY events ADD CONSTRAINT known CHECK (id <> 77) -- fails
ALTER TABLE events ADD CONSTRAINT known CHECK (id <> 77) NOT VALID
ALTER TABLE events VALIDATE CONSTRAINT known -- fails
DELETE FROM events WHERE id = 77
ALTER TABLE ONLY events VALIDATE CONSTRAINT known -- fails
ALTER TABLE events VALIDATE CONSTRAINT known
ALTER TABLE clicks ADD CONSTRAINT known CHECK (id <> 77)
ALTER TABLE clicks ADD CONSTRAINT known CHECK (id <> 77) -- fails
ALTER TABLE events RENAME CONSTRAINT known TO named
ALTER TABLE clicks RENAME CONSTRAINT named TO other -- fails
ALTER TABLE ONLY events RENAME CONSTRAINT named TO other -- fails
ALTER TABLE clicks DROP CONSTRAINT named -- fails
CREATE VIEW levels AS SELECT e.level, c.level AS other FROM events e JOIN clicks c USING (id)
ALTER TABLE events RENAME level TO rank
SELECT * FROM levels
DROP VIEW levels
ALTER TABLE events RENAME size TO bytes -- fails
ALTER TABLE clicks RENAME kind TO sort -- fails
ALTER TABLE ONLY events RENAME kind TO sort -- fails
ALTER TABLE events ALTER rank TYPE numeric USING rank + 0.5, ALTER id TYPE bigint
ALTER TABLE clicks ALTER rank TYPE int -- fails
ALTER TABLE ONLY events ALTER rank TYPE int -- fails
ALTER TABLE tagged ALTER size TYPE bigint -- fails
ALTER TABLE events ALTER note SET DEFAULT 'none', ALTER kind DROP NOT NULL
ALTER TABLE ONLY clicks ALTER note SET DEFAULT 'few'
ALTER TABLE clicks ALTER half DROP EXPRESSION -- fails
SELECT tableoid::regclass::text, id, rank, half FROM events ORDER BY 1, 2
SELECT * FROM columns ORDER BY 1, 2
SELECT * FROM checks ORDER BY 1, 2
ALTER TABLE clicks DROP note -- fails
ALTER TABLE events DROP note, DROP turn, DROP CONSTRAINT named
ALTER TABLE ONLY events DROP CONSTRAINT events_level_check, DROP rank
ALTER TABLE events DROP half
ALTER TABLE events DROP CONSTRAINT positive, DROP size
ALTER TABLE tagged ADD PRIMARY KEY (tag)
ALTER TABLE taps NO INHERIT clicks
SELECT * FROM columns ORDER BY 1, 2
SELECT * FROM checks ORDER BY 1, 2
CREATE PUBLICATION of_family FOR TABLE events, ONLY tagged
SELECT tablename FROM pg_publication_tables WHERE pubname = 'of_family' ORDER BY 1
DROP PUBLICATION of_family
BEGIN
LOCK events
CREATE TEMPORARY TABLE mine () INHERITS (events)
INSERT INTO mine (id) VALUES (1000)
SELECT count(*) FROM events WHERE id = 1000
ROLLBACK
SELECT count(*) FROM events WHERE id = 1000
