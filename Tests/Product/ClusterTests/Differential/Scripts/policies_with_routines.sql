-- Policies, MERGE, views and aggregates where they meet functions, triggers and partitions.
DROP ROLE IF EXISTS pr_ann, pr_owner
CREATE ROLE pr_owner
CREATE ROLE pr_ann
CREATE SCHEMA pr AUTHORIZATION pr_owner
GRANT USAGE ON SCHEMA pr TO PUBLIC
SET search_path = pr
SET ROLE pr_owner
CREATE TABLE members (team int, who text, PRIMARY KEY (team, who))
CREATE TABLE notes (id int PRIMARY KEY, team int, author text, body text)
CREATE TABLE log (what text)
INSERT INTO members VALUES (1, 'pr_ann'), (2, 'other')
INSERT INTO notes VALUES (1, 1, 'pr_ann', 'mine'), (2, 2, 'other', 'hidden')
CREATE FUNCTION is_member(t int, w text) RETURNS boolean LANGUAGE plpgsql STABLE SECURITY DEFINER AS $$ BEGIN RETURN EXISTS (SELECT FROM pr.members WHERE team = t AND who = w); END $$
CREATE FUNCTION teams(w text) RETURNS SETOF int LANGUAGE sql STABLE SECURITY DEFINER AS $$ SELECT team FROM pr.members WHERE who = w $$
CREATE FUNCTION counted() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM pr.notes); END $$
CREATE FUNCTION counted_by_owner() RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN RETURN pr.counted(); END $$
CREATE FUNCTION fussy(b text) RETURNS boolean LANGUAGE plpgsql COST 0.0001 AS $$ BEGIN IF b = 'hidden' THEN RAISE 'saw %', b; END IF; RETURN true; END $$
CREATE FUNCTION sign() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.author := CASE NEW.body WHEN 'forged' THEN 'other' ELSE current_user END; RETURN NEW; END $$
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO pr.log VALUES (TG_OP || ' ' || coalesce(NEW.id, OLD.id)); RETURN NULL; END $$
CREATE TRIGGER sign BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION sign()
CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON notes FOR EACH ROW EXECUTE FUNCTION note()
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
ALTER TABLE members ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON notes USING (is_member(team, current_user)) WITH CHECK (author = current_user AND is_member(team, current_user))
CREATE POLICY own ON members USING (team IN (SELECT teams(current_user)))
CREATE VIEW short WITH (security_invoker) AS SELECT id, team, body FROM notes WHERE length(body) < 6 WITH CHECK OPTION
CREATE TABLE parts (id int, who text, n int) PARTITION BY RANGE (id)
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10)
CREATE TABLE high PARTITION OF parts FOR VALUES FROM (10) TO (20)
INSERT INTO parts VALUES (1, 'pr_ann', 0), (2, 'other', 0), (11, 'pr_ann', 0), (12, 'other', 0)
ALTER TABLE parts ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON parts USING (who = current_user)
GRANT ALL ON ALL TABLES IN SCHEMA pr TO pr_ann
SET ROLE pr_ann
SELECT * FROM notes
SELECT * FROM members
SELECT counted(), counted_by_owner(), counted()
SELECT id FROM notes WHERE fussy(body)
UPDATE notes SET body = body WHERE fussy(body) RETURNING id
DELETE FROM notes WHERE fussy(body) AND id > 1
INSERT INTO notes VALUES (3, 1, 'other', 'signed') RETURNING author
INSERT INTO notes VALUES (4, 1, 'pr_ann', 'forged') -- fails
UPDATE notes SET body = 'forged' -- fails
INSERT INTO notes VALUES (2, 1, 'pr_ann', 'taken') ON CONFLICT (id) DO UPDATE SET body = 'x' -- fails
INSERT INTO short VALUES (5, 1, 'brief') RETURNING *
INSERT INTO short VALUES (6, 1, 'too long') -- fails
MERGE INTO notes n USING (VALUES (1), (3), (7)) s (id) ON n.id = s.id WHEN MATCHED AND n.id = 1 THEN UPDATE SET body = 'new' WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.id, 1, NULL, 'added')
DO $$ DECLARE k int := 7; BEGIN MERGE INTO notes n USING (SELECT k AS id) s ON n.id = s.id WHEN MATCHED THEN UPDATE SET body = 'block'; IF NOT FOUND THEN RAISE 'not found'; END IF; END $$
SELECT * FROM notes ORDER BY id
SELECT * FROM log ORDER BY 1
SELECT id FROM parts ORDER BY id
SELECT id FROM low ORDER BY id
SELECT id FROM high ORDER BY id
INSERT INTO parts VALUES (3, 'other', 0) -- fails
INSERT INTO parts VALUES (13, 'pr_ann', 0)
UPDATE parts SET id = 17 WHERE id = 1 RETURNING id
UPDATE parts SET id = 5, who = 'other' WHERE id = 17 -- fails
MERGE INTO parts p USING (VALUES (11), (4)) s (id) ON p.id = s.id WHEN MATCHED THEN UPDATE SET n = 9 WHEN NOT MATCHED THEN INSERT VALUES (s.id, 'pr_ann', 1)
DELETE FROM parts WHERE id < 13 RETURNING id
SET ROLE pr_owner
SELECT * FROM parts ORDER BY id
CREATE FUNCTION longer(a text, b text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$ BEGIN RETURN CASE WHEN length(b) > length(a) THEN b ELSE a END; END $$
CREATE AGGREGATE longest(text) (SFUNC = longer, STYPE = text)
SELECT longest(body) FROM notes
-- The check of a row sees the setting that the rows before it have left.
CREATE TABLE marks (v int)
ALTER TABLE marks ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
CREATE POLICY differs ON marks USING (v <> current_setting('pr.last')::int)
CREATE FUNCTION remember(x int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN PERFORM set_config('pr.last', x::text, true); RETURN x; END $$
SET pr.last = 0
INSERT INTO marks VALUES (4), (5), (4) RETURNING remember(v)
INSERT INTO marks VALUES (6), (6) RETURNING remember(v) -- fails
WITH w AS (INSERT INTO marks SELECT 7 FROM generate_series(1, 2) RETURNING v) SELECT remember(v) FROM w -- fails
-- MERGE looks at rows without a match only if it may insert them.
MERGE INTO marks m USING (VALUES (0), (1)) s (v) ON m.v = s.v WHEN NOT MATCHED AND 1 / s.v > 0 THEN DO NOTHING
RESET ROLE
DROP SCHEMA pr CASCADE
DROP ROLE pr_ann, pr_owner
