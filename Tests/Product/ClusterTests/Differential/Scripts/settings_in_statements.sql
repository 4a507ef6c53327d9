-- The rest of a statement follows the settings that its triggers and functions change.
SET TimeZone = 'UTC'
CREATE ROLE usher
GRANT usher TO CURRENT_USER
DO $$ BEGIN EXECUTE format('GRANT USAGE ON SCHEMA %I TO usher', current_schema); END $$
CREATE TABLE seats (id int PRIMARY KEY, is_usher boolean DEFAULT current_user = 'usher', hour text DEFAULT to_char(to_timestamp(0), 'HH24'), shown text)
GRANT ALL ON seats TO usher
CREATE FUNCTION travel(zone text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('SET LOCAL TIME ZONE %L', zone); RETURN 1; END $$
CREATE FUNCTION enter() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN SET LOCAL ROLE usher; PERFORM travel('Etc/GMT-' || NEW.id); RETURN NEW; END $$
CREATE TRIGGER enter BEFORE INSERT OR UPDATE ON seats FOR EACH ROW EXECUTE FUNCTION enter()
INSERT INTO seats (id, shown) SELECT n, to_char(to_timestamp(n), 'HH24') FROM generate_series(1, 3) n RETURNING *, current_user = 'usher', to_timestamp(id)::text
INSERT INTO seats (id, shown) VALUES (4, to_timestamp(0)::text), (5, to_timestamp(0)::text), (6, current_user = 'usher') RETURNING *
INSERT INTO seats (id, shown) SELECT n, to_timestamp(n) FROM generate_series(7, 8) n
SELECT * FROM seats WHERE id > 6
UPDATE seats SET shown = to_timestamp(id)::text WHERE id = 2 RETURNING shown, to_timestamp(id)::text
INSERT INTO seats (id) VALUES (3) ON CONFLICT (id) DO UPDATE SET shown = to_timestamp(0)::text RETURNING shown
SELECT to_timestamp(n)::text, travel('Etc/GMT+' || n), to_timestamp(n)::text FROM generate_series(1, 3) n
SELECT travel('Asia/Tokyo'), to_timestamp(0)::text
-- The same holds for a setting of the application in a default, and for the trigger of a table that a function writes.
CREATE TABLE queue (id int PRIMARY KEY, former text DEFAULT current_setting('queue.last', true))
CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM set_config('queue.last', NEW.id::text, true); RETURN NEW; END $$
CREATE TRIGGER remember BEFORE INSERT ON queue FOR EACH ROW EXECUTE FUNCTION remember()
SET queue.last = 'none'
INSERT INTO queue SELECT generate_series(1, 3) RETURNING *
CREATE FUNCTION sit(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO seats (id) VALUES (id) RETURNING id'
SELECT sit(n), current_user = 'usher', to_timestamp(0)::text FROM generate_series(9, 10) n
-- A policy tests a new row with the settings that its trigger has left, and a default follows the trigger of its statement.
CREATE TABLE passes (id int DEFAULT 1, hour text DEFAULT to_char(to_timestamp(0), 'HH24'))
GRANT ALL ON passes TO usher
ALTER TABLE passes ENABLE ROW LEVEL SECURITY
CREATE POLICY early ON passes USING (true) WITH CHECK (to_char(to_timestamp(0), 'HH24') < '05')
CREATE TRIGGER enter BEFORE INSERT ON passes FOR EACH ROW EXECUTE FUNCTION enter()
SET ROLE usher
INSERT INTO passes VALUES (3), (4)
INSERT INTO passes VALUES (2), (7) -- fails
RESET ROLE
CREATE FUNCTION fly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM travel('Asia/Tokyo'); RETURN NULL; END $$
CREATE TRIGGER fly BEFORE INSERT ON passes EXECUTE FUNCTION fly()
INSERT INTO passes DEFAULT VALUES RETURNING *
-- A condition keeps its index.
CREATE TABLE visits (at timestamptz PRIMARY KEY, note text)
CREATE FUNCTION leave() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM travel('UTC'); RETURN coalesce(NEW, OLD); END $$
CREATE TRIGGER leave BEFORE UPDATE OR DELETE ON visits FOR EACH ROW EXECUTE FUNCTION leave()
CREATE FUNCTION plan_of(query text) RETURNS text LANGUAGE plpgsql SET enable_seqscan = off AS $$ DECLARE plan text; BEGIN EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan; RETURN plan; END $$
SELECT plan_of(change || ' WHERE at < now() - make_interval(days => 1)') ~ 'Index Cond' FROM unnest(ARRAY['DELETE FROM visits', 'UPDATE visits SET note = now()::text']) change
CREATE FUNCTION run(command text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE command; RETURN 1; END $$
SELECT run('SET LOCAL TIME ZONE ' || n), to_timestamp(n)::text FROM generate_series(1, 3) n
DROP OWNED BY usher
DROP ROLE usher
