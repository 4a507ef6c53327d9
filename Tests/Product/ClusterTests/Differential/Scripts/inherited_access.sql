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
DROP OWNED BY ia_reader CASCADE
DROP ROLE ia_reader
