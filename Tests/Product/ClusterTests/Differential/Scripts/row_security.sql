-- Policies. Roles belong to the whole server, so theirs have a prefix.
DROP ROLE IF EXISTS rs_ann, rs_bob, rs_owner, rs_staff, rs_service
CREATE ROLE rs_owner
CREATE ROLE rs_staff
CREATE ROLE rs_ann IN ROLE rs_staff
CREATE ROLE rs_bob
CREATE ROLE rs_service BYPASSRLS
CREATE SCHEMA rs AUTHORIZATION rs_owner
GRANT USAGE ON SCHEMA rs TO PUBLIC
SET search_path = rs
SET ROLE rs_owner
CREATE FUNCTION uid() RETURNS int LANGUAGE sql STABLE AS $$ SELECT nullif(current_setting('request.uid', true), '')::int $$
CREATE TABLE notes (id int PRIMARY KEY, author int DEFAULT uid(), slug text UNIQUE, body text, n int NOT NULL DEFAULT 1)
INSERT INTO notes VALUES (1, 1, 'a', '10', 1), (2, 1, 'b', '20', 2), (3, 2, 'c', 'secret', 0), (4, NULL, 'd', 'nobody', 0)
CREATE TABLE members (team int, member int, PRIMARY KEY (team, member))
INSERT INTO members VALUES (1, 1), (2, 2), (3, 1), (3, 2)
CREATE TABLE docs (id int PRIMARY KEY, team int, body text)
INSERT INTO docs VALUES (1, 1, '1'), (2, 2, 'secret'), (3, 3, '3')
GRANT ALL ON ALL TABLES IN SCHEMA rs TO PUBLIC
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
ALTER TABLE docs ENABLE ROW LEVEL SECURITY
SELECT count(*) FROM notes
SET ROLE rs_ann
SELECT count(*) FROM notes
INSERT INTO notes VALUES (9, 1) -- fails
UPDATE notes SET n = 5
CREATE POLICY mine ON notes USING (true) -- fails
ALTER TABLE notes DISABLE ROW LEVEL SECURITY -- fails
SET ROLE rs_owner
CREATE POLICY own ON notes USING ((SELECT uid()) = author)
CREATE POLICY own ON notes USING (true) -- fails
CREATE POLICY bad ON notes FOR SELECT WITH CHECK (true) -- fails
CREATE POLICY bad ON notes FOR INSERT USING (true) -- fails
CREATE POLICY bad ON notes USING (n) -- fails
CREATE POLICY bad ON notes USING (max(n) > 1) -- fails
CREATE POLICY bad ON notes TO rs_nobody USING (true) -- fails
CREATE POLICY of_team ON docs USING (EXISTS (SELECT 1 FROM members m WHERE m.team = docs.team AND m.member = uid()))
COMMENT ON POLICY own ON notes IS 'by author'
SELECT polname, polcmd, polpermissive, polroles, obj_description(oid, 'pg_policy') FROM pg_policy WHERE polrelid = 'notes'::regclass
SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE oid = 'notes'::regclass
SET ROLE rs_ann
SET request.uid = 1
SELECT row_security_active('notes'), row_security_active('members')
SELECT * FROM notes
SELECT * FROM notes WHERE id = 3
SELECT * FROM notes WHERE id = 1
SELECT * FROM notes WHERE id = 4
SELECT id FROM notes WHERE slug = 'c'
SELECT min(id), max(id), count(*) FROM notes
SELECT id, body FROM notes GROUP BY id
SELECT id FROM notes ORDER BY id DESC LIMIT 1
-- No expression sees a hidden row.
SELECT id FROM notes WHERE body::int > 10
SELECT id FROM notes WHERE id = 4 AND body::int > 10
SELECT id FROM notes WHERE 10 / n > 5
SELECT id FROM (SELECT * FROM (SELECT id, body::int AS number FROM notes) a) b WHERE number > 10
SELECT id FROM notes WHERE body::int IN (SELECT 10 * team FROM members)
SELECT id FROM notes WHERE EXISTS (SELECT 1 FROM members WHERE team = body::int / 10)
SELECT n.id, m.team FROM members m JOIN notes n ON n.body::int = m.team * 10 AND n.body::int > 0
SELECT m.team, n.id FROM members m LEFT JOIN notes n ON n.id = m.team AND n.body::int > 0
WITH w AS (SELECT * FROM notes) SELECT id FROM w WHERE body::int = 10
SELECT (SELECT body FROM notes WHERE id = team) FROM members
SELECT id FROM docs WHERE body::int > 0
SELECT * FROM docs WHERE id = 2
SELECT d.id FROM docs d JOIN notes n USING (id) WHERE d.body::int < n.body::int
SELECT id FROM notes WHERE body::int > 0 FOR UPDATE
SELECT id FROM docs WHERE body::int > 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT d.id FROM docs d JOIN notes n USING (id) FOR UPDATE
UPDATE notes SET n = n WHERE body::int > 10
UPDATE notes SET n = n WHERE body::int IN (SELECT 10 * team FROM members)
UPDATE docs SET body = body WHERE body::int > 1 RETURNING *
DELETE FROM notes WHERE body::int > 100
DELETE FROM docs WHERE body::int > 100
-- One plan serves all values of the setting, and no other role.
PREPARE mine AS SELECT id FROM notes
EXECUTE mine
SET request.uid = 2
EXECUTE mine
SET ROLE rs_service
EXECUTE mine
SET ROLE rs_ann
SET request.uid = 1
SET row_security = off
EXECUTE mine -- fails
SELECT count(*) FROM members
RESET row_security
DEALLOCATE mine
-- Writes.
INSERT INTO notes (id, slug, body) VALUES (5, 'e', '50') RETURNING *
INSERT INTO notes (id, author) VALUES (6, 2) -- fails
INSERT INTO notes (id, author) VALUES (3, 2) -- fails
INSERT INTO notes (id, author) VALUES (3, 2) ON CONFLICT DO NOTHING -- fails
INSERT INTO notes (id, author) SELECT 10 + team, member FROM members -- fails
INSERT INTO notes (id) VALUES (3) ON CONFLICT DO NOTHING
INSERT INTO notes (id) VALUES (3) ON CONFLICT (id) DO UPDATE SET author = 1 -- fails
INSERT INTO notes (id, slug) VALUES (7, 'c') ON CONFLICT (slug) DO UPDATE SET author = 1 RETURNING body -- fails
INSERT INTO notes (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET author = 2 -- fails
INSERT INTO notes (id, body) VALUES (1, '11'), (8, '80') ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING id, body
UPDATE notes SET author = 2 WHERE id = 1 -- fails
UPDATE notes SET author = 1, n = 7 WHERE id IN (1, 3) RETURNING id, n
UPDATE notes n SET n = m.team FROM members m WHERE m.team = n.id RETURNING n.id
WITH gone AS (DELETE FROM notes WHERE id > 2 RETURNING id) SELECT (SELECT count(*) FROM gone), count(*) FROM notes
INSERT INTO docs VALUES (4, 3, '4')
INSERT INTO docs VALUES (5, 2, '5') -- fails
UPDATE docs SET team = 2 WHERE id = 4 -- fails
UPDATE docs SET team = 1 WHERE id = 4
MERGE INTO notes n USING (VALUES (1), (20)) s (id) ON n.id = s.id WHEN MATCHED THEN UPDATE SET n = 9 WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id)
MERGE INTO notes n USING (VALUES (1)) s (id) ON n.id = s.id WHEN MATCHED THEN UPDATE SET author = 2 -- fails
MERGE INTO notes n USING (VALUES (21)) s (id) ON n.id = s.id WHEN NOT MATCHED THEN INSERT VALUES (s.id, 2) -- fails
MERGE INTO notes n USING (VALUES (3)) s (id) ON n.id = s.id WHEN MATCHED THEN DELETE
-- Policies by command and role, and restrictive ones.
SET ROLE rs_owner
SELECT * FROM notes
CREATE POLICY staff_reads ON notes FOR SELECT TO rs_staff USING (slug IS NOT NULL)
CREATE POLICY small ON notes AS RESTRICTIVE FOR UPDATE USING (n < 9) WITH CHECK (n < 5)
CREATE POLICY drop_box ON notes FOR INSERT TO rs_bob WITH CHECK (id > 100)
SELECT policyname, permissive, roles, cmd, with_check FROM pg_policies WHERE schemaname = 'rs'
SET ROLE rs_ann
SELECT id FROM notes
SELECT id FROM notes FOR UPDATE
SELECT id FROM (SELECT * FROM notes) n FOR SHARE
UPDATE notes SET n = 4 RETURNING id
UPDATE notes SET n = 6 -- fails
MERGE INTO notes n USING (VALUES (3)) s (id) ON n.id = s.id WHEN MATCHED THEN DELETE -- fails
SET ROLE rs_bob
SELECT id FROM notes
INSERT INTO notes (id, author) VALUES (101, 7)
INSERT INTO notes (id, author) VALUES (102, 7) RETURNING id -- fails
-- Views apply the policies to their owner, unless they run as the invoker.
SET ROLE rs_owner
CREATE VIEW all_notes AS SELECT id, author, body FROM notes
CREATE VIEW my_notes WITH (security_invoker) AS SELECT id, author, body FROM notes
CREATE VIEW numbers WITH (security_barrier = true) AS SELECT id, body FROM notes WHERE body ~ '^[0-9]+$' AND author < 5
CREATE VIEW team_docs WITH (security_barrier) AS SELECT d.body FROM docs d JOIN members m ON m.team = d.team WHERE m.member = 1
SELECT relname, reloptions FROM pg_class WHERE relnamespace = 'rs'::regnamespace AND relkind = 'v'
GRANT ALL ON all_notes, my_notes, numbers, team_docs TO PUBLIC
SET ROLE rs_bob
SELECT id FROM all_notes
SELECT id FROM my_notes
SELECT id FROM numbers WHERE body::int > 15
SELECT body FROM team_docs WHERE body::int > 1
UPDATE all_notes SET body = body
UPDATE my_notes SET body = body
INSERT INTO my_notes VALUES (30, 2) -- fails
SET ROLE rs_owner
ALTER VIEW all_notes SET (security_invoker = on)
ALTER VIEW my_notes RESET (security_invoker)
ALTER TABLE notes FORCE ROW LEVEL SECURITY
SELECT id FROM notes
SET ROLE rs_ann
SELECT id FROM all_notes
SELECT id FROM my_notes
-- A policy that reads its own table needs a function that is not limited.
SET ROLE rs_owner
ALTER TABLE notes NO FORCE ROW LEVEL SECURITY
ALTER TABLE members ENABLE ROW LEVEL SECURITY
CREATE POLICY peers ON members USING (team IN (SELECT team FROM members WHERE member = uid()))
SET ROLE rs_ann
SELECT * FROM members -- fails
SET ROLE rs_owner
CREATE FUNCTION is_member(t int) RETURNS boolean LANGUAGE sql SECURITY DEFINER AS 'SELECT EXISTS (SELECT 1 FROM members WHERE team = t AND member = uid())'
ALTER POLICY peers ON members USING (is_member(team))
ANALYZE notes
SET ROLE rs_ann
SELECT * FROM members
SELECT id FROM docs
UPDATE members SET member = member + 10 WHERE member = 2
SELECT count(*) FROM pg_stats WHERE schemaname = 'rs' AND tablename = 'notes'
-- Policies follow the objects that they name.
SET ROLE rs_owner
ALTER TABLE members RENAME COLUMN member TO person
ALTER TABLE docs RENAME COLUMN team TO crew
ALTER TABLE docs RENAME TO papers
ALTER TABLE papers DROP CONSTRAINT docs_pkey
ALTER POLICY of_team ON papers RENAME TO of_crew
ALTER POLICY peers ON members USING (true)
SET ROLE rs_ann
SELECT id FROM papers
SET ROLE rs_owner
DROP VIEW team_docs
ALTER TABLE papers ALTER crew TYPE bigint -- fails
ALTER TABLE papers DROP COLUMN crew -- fails
DROP TABLE members -- fails
DROP FUNCTION uid() -- fails
DROP TABLE members CASCADE
ALTER TABLE notes DROP COLUMN n CASCADE
DROP POLICY nothing ON notes -- fails
DROP POLICY IF EXISTS nothing ON notes
DROP POLICY staff_reads ON notes
-- The policies for SELECT limit a change only where it reads its table.
CREATE TABLE blind (id int PRIMARY KEY, n int)
INSERT INTO blind VALUES (1, 0), (2, 0)
ALTER TABLE blind ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
CREATE POLICY sees ON blind FOR SELECT USING (id = 1)
CREATE POLICY changes ON blind FOR UPDATE USING (true)
CREATE FUNCTION set_all(wanted int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE total int; BEGIN UPDATE blind SET n = wanted; GET DIAGNOSTICS total = ROW_COUNT; RETURN total; END $$
SELECT set_all(1)
UPDATE blind SET n = given.n FROM (VALUES (2)) given (n) RETURNING given.*
UPDATE blind SET n = wanted FROM (VALUES (3)) given (wanted) WHERE id > 0 RETURNING wanted
UPDATE blind b SET n = 4 WHERE b IS NOT NULL RETURNING 1
UPDATE blind SET n = 5 WHERE tableoid > 0 RETURNING 1
UPDATE blind SET n = 6 FROM (VALUES (3)) given (wanted) RETURNING *
RESET ROLE
DROP ROLE rs_bob -- fails
DROP OWNED BY rs_bob
SELECT tablename, policyname FROM pg_policies WHERE schemaname = 'rs'
DROP SCHEMA rs CASCADE
DROP ROLE rs_ann, rs_bob, rs_owner, rs_staff, rs_service
