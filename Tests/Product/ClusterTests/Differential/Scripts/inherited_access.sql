-- A statement that names a parent needs only the parent's privileges, and follows only its policies.
DROP ROLE IF EXISTS ia_reader
CREATE ROLE ia_reader
GRANT ALL ON SCHEMA feature_inherited_access TO ia_reader
CREATE TABLE notes (id int, author text, body text)
CREATE TABLE memos (secret text, body text, author text, id int)
ALTER TABLE memos INHERIT notes
CREATE TABLE friends (name text)
INSERT INTO friends VALUES ('ann')
INSERT INTO notes VALUES (1, 'ia_reader', 'a'), (2, 'bob', 'b')
INSERT INTO memos VALUES ('s', 'c', 'ia_reader', 3), ('s', 'd', 'bob', 0), ('s', 'e', 'ann', 5)
GRANT SELECT (id, author), UPDATE (body), TRUNCATE ON notes TO ia_reader
GRANT SELECT ON friends TO ia_reader
ALTER TABLE memos ENABLE ROW LEVEL SECURITY
SET ROLE ia_reader
SELECT id, author FROM notes
SELECT body FROM notes -- fails
SELECT id FROM memos -- fails
UPDATE notes SET body = 'x' WHERE id = 3
UPDATE notes SET body = body -- fails
UPDATE notes SET id = 1 -- fails
DELETE FROM notes -- fails
SELECT id FROM notes FOR UPDATE
CREATE TABLE mine () INHERITS (notes) -- fails
CREATE TABLE mine (id int, author text, body text)
ALTER TABLE mine INHERIT notes -- fails
RESET ROLE
GRANT ALL ON notes TO ia_reader
ALTER TABLE notes ENABLE ROW LEVEL SECURITY
CREATE POLICY own ON notes USING (author = current_user)
CREATE POLICY shared ON notes FOR SELECT USING (author IN (SELECT name FROM friends) AND tableoid = 'memos'::regclass)
SET ROLE ia_reader
SELECT * FROM notes WHERE 10 / id > 0
SELECT * FROM notes FOR UPDATE
SELECT n.id FROM friends, notes n FOR UPDATE OF n
UPDATE notes SET body = 'y' WHERE 10 / id > 0 RETURNING *
UPDATE notes SET body = 'z'
UPDATE notes SET author = 'bob' WHERE id = 3 -- fails
DELETE FROM notes WHERE id > 1 RETURNING id
RESET ROLE
SELECT * FROM notes
SET ROLE ia_reader
TRUNCATE notes
RESET ROLE
SELECT * FROM memos
-- A definition needs its privileges on each table that it reaches from the named one.
CREATE TABLE above (id int, body text)
CREATE TABLE kinds (id int PRIMARY KEY, n serial) INHERITS (above)
CREATE TABLE ledger (kind int REFERENCES kinds)
CREATE TABLE keys (id int PRIMARY KEY)
CREATE TABLE whole (id int NOT NULL REFERENCES keys, body text, CONSTRAINT positive CHECK (id > 0)) PARTITION BY LIST (id)
CREATE TABLE part PARTITION OF whole DEFAULT
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
ALTER TABLE above OWNER TO ia_reader
ALTER TABLE keys OWNER TO ia_reader
ALTER TABLE whole OWNER TO ia_reader
SET ROLE ia_reader
TRUNCATE above CASCADE -- fails
TRUNCATE ONLY above CASCADE
TRUNCATE keys CASCADE -- fails
TRUNCATE whole
ALTER TABLE above ALTER body SET STORAGE PLAIN -- fails
ALTER TABLE above ALTER body SET STATISTICS 5 -- fails
ALTER TABLE ONLY above ALTER body SET STORAGE PLAIN
ALTER TABLE whole ADD extra int -- fails
ALTER TABLE whole DROP body -- fails
ALTER TABLE whole ALTER body SET DEFAULT 'x' -- fails
ALTER TABLE whole ALTER body SET NOT NULL -- fails
ALTER TABLE whole ALTER id SET NOT NULL
ALTER TABLE whole ALTER body TYPE varchar -- fails
ALTER TABLE whole ALTER body SET STORAGE PLAIN -- fails
ALTER TABLE whole ADD CHECK (id < 9) -- fails
ALTER TABLE whole DROP CONSTRAINT positive -- fails
ALTER TABLE whole ADD PRIMARY KEY (id, body) -- fails
ALTER TABLE whole ADD UNIQUE (id)
ALTER TABLE whole RENAME body TO other -- fails
ALTER TABLE whole RENAME CONSTRAINT positive TO other -- fails
CREATE TRIGGER each_row BEFORE INSERT ON whole FOR EACH ROW EXECUTE FUNCTION pass() -- fails
CREATE TRIGGER once BEFORE INSERT ON whole EXECUTE FUNCTION pass()
ALTER TABLE whole DETACH PARTITION part
DROP TABLE keys, part CASCADE -- fails
DROP FUNCTION pass CASCADE -- fails
-- An index of its own partition in an earlier schema gives it no right on a table of that name.
RESET ROLE
CREATE SCHEMA ia_own AUTHORIZATION ia_reader
SET ROLE ia_reader
CREATE TABLE ia_own.a (id int) PARTITION BY LIST (id)
CREATE TABLE ia_own.b PARTITION OF ia_own.a DEFAULT
CREATE INDEX friends ON ia_own.b (id)
CREATE INDEX kinds ON ia_own.b (id)
SET search_path = ia_own, feature_inherited_access
DO $$BEGIN CREATE POLICY mine ON friends USING (true); EXCEPTION WHEN insufficient_privilege OR wrong_object_type THEN END$$
DO $$BEGIN COMMENT ON TABLE friends IS 'mine'; EXCEPTION WHEN insufficient_privilege OR wrong_object_type THEN END$$
DO $$BEGIN CREATE INDEX mine ON friends (name); EXCEPTION WHEN insufficient_privilege OR wrong_object_type THEN END$$
DO $$BEGIN CREATE TABLE c (id int REFERENCES kinds); EXCEPTION WHEN insufficient_privilege OR wrong_object_type THEN END$$
DO $$BEGIN ALTER TABLE friends SET SCHEMA ia_own; EXCEPTION WHEN OTHERS THEN END$$
SET search_path = feature_inherited_access
SELECT relname, relkind, obj_description(oid, 'pg_class') FROM pg_class WHERE relname IN ('friends', 'mine', 'c') AND relnamespace IN ('ia_own'::regnamespace, current_schema::regnamespace)
SELECT count(*) FROM pg_policies WHERE tablename = 'friends' AND policyname = 'mine'
RESET ROLE
GRANT TRUNCATE ON ledger TO ia_reader
SET ROLE ia_reader
TRUNCATE above CASCADE
TRUNCATE above RESTART IDENTITY CASCADE -- fails
RESET ROLE
DROP OWNED BY ia_reader CASCADE
DROP ROLE ia_reader
