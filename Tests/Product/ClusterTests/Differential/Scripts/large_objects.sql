-- Large objects. Their numbers are given, as the two servers would choose different ones.
SELECT count(*) FROM pg_largeobject_metadata
SELECT lo_get(1001) -- fails
SELECT lo_unlink(1001) -- fails
-- A transaction whose snapshot is older than the first object of its database.
BEGIN ISOLATION LEVEL REPEATABLE READ
SELECT count(*) FROM pg_largeobject
SELECT lo_from_bytea(1001, 'hello, world')
COMMENT ON LARGE OBJECT 1001 IS 'first'
SELECT obj_description(1001, c) FROM unnest(ARRAY['pg_largeobject', 'pg_class']) c
SELECT lo_get(1001), obj_description(1001, 'pg_largeobject'), (SELECT count(*) FROM pg_largeobject_metadata)
COMMIT
SELECT lo_create(1001) -- fails
SELECT lo_get(1001, 7, 3), lo_get(1001, 7, 300), lo_get(1001, 70, 3), lo_get(1001, 0, 0), lo_get(NULL), lo_put(1001, NULL, 'x')
SELECT lo_get(1001, -1, 3) -- fails
SELECT lo_get(1001, 1, -3) -- fails
SELECT lo_put(1001, -1, 'x') -- fails
SELECT lo_put(1001, 4398046509055, 'xx') -- fails
SELECT lo_put(1001, 5, '!'), lo_put(1001, 15, 'end')
SELECT lo_get(1001)
SELECT lo_unlink(lo_creat(-1)), lo_unlink(lo_create(0)), lo_from_bytea(4000000000, '')
SELECT oid, lomacl, tableoid FROM pg_largeobject_metadata
SELECT nspname FROM pg_namespace WHERE nspname LIKE '%large%' UNION ALL SELECT relname FROM pg_class WHERE relname IN ('chunks', 'objects')
-- Writes across chunks, and holes.
CREATE FUNCTION noise(count int) RETURNS bytea LANGUAGE sql AS $$ SELECT substr(string_agg(sha256(n::text::bytea), '' ORDER BY n), 1, count) FROM generate_series(0, count / 32) n $$
SELECT lo_from_bytea(1002, noise(100000))
SELECT lo_put(1002, at, noise(count)) FROM (VALUES (32767, 2), (32768, 32768), (0, 1), (65535, 1), (99990, 20), (10, 70000)) v (at, count)
SELECT md5(lo_get(1002)), md5(lo_get(1002, 32760, 40000))
SELECT loid, pageno, md5(data) FROM pg_largeobject
SELECT lo_put(1002, 300000, noise(1200000)), lo_put(1002, 200000, 'island')
SELECT md5(lo_get(1002)), length(lo_get(1002)), lo_get(1002, 199998, 10)
-- Descriptors.
SELECT lo_open(1001, 262144)
SELECT loread(0, 1) -- fails
BEGIN
SELECT lo_open(1001, 262144), lo_open(1001, 131072), lo_open(1002, 393216)
SELECT loread(0, 3), lo_tell(0), loread(0, -1), lowrite(1, 'HELLO'), lo_tell64(1)
SELECT loread(0, 100), loread(0, 1), lo_lseek(1, 0, 0), loread(1, 100)
SELECT lo_open(1001, 262144), lowrite(1, 'more'), loread(3, 100), lo_lseek(3, 0, 2), lo_lseek(1, -2, 2), lo_lseek(1, -2, 1)
SELECT lo_close(0), lo_open(1002, 262144), lo_truncate(2, 40000), lo_lseek(2, 0, 2), lo_lseek(0, 0, 2), lo_lseek(0, 0, 0)
SELECT md5(loread(0, 50000)), md5(loread(0, 50000)), md5(loread(0, 10)), md5(loread(0, 2000000))
SELECT lo_truncate(2, 70000)
SELECT md5(lo_get(1002)), lo_truncate(2, 32768), lo_truncate(2, 32770)
SELECT md5(lo_get(1002))
SELECT lo_lseek64(2, 5000000000, 0), lowrite(2, 'far'), lo_lseek64(2, -5, 2), loread(2, 10)
SAVEPOINT s
SELECT lo_tell(2) -- fails
ROLLBACK TO s
SELECT lo_lseek(2, 1, 1) -- fails
ROLLBACK TO s
SELECT lo_get(1002) -- fails
ROLLBACK TO s
SELECT lowrite(0, 'x') -- fails
ROLLBACK TO s
SELECT lo_truncate(0, 0) -- fails
ROLLBACK TO s
SELECT lo_truncate(1, -1) -- fails
ROLLBACK TO s
SELECT lo_lseek(1, -1, 0) -- fails
ROLLBACK TO s
SELECT lo_lseek(1, 0, 3) -- fails
ROLLBACK TO s
SELECT lo_open(1001, 0) -- fails
ROLLBACK TO s
SELECT lo_close(-1) -- fails
ROLLBACK TO s
-- A rollback closes the later descriptors, and leaves the positions of the earlier ones.
SELECT lo_open(1001, 131072), lo_lseek(1, 2, 0), lowrite(1, 'undone')
ROLLBACK TO s
SELECT lo_tell(1), lo_get(1001)
SELECT lo_tell(4) -- fails
ROLLBACK TO s
SELECT lo_open(1001, 131072)
RELEASE s
SAVEPOINT t
ROLLBACK TO t
SELECT lo_tell(4), lo_truncate64(2, 10), lo_unlink(1001)
SELECT lo_tell(4) -- fails
ROLLBACK TO t
COMMIT
SELECT lo_truncate64(lo_open(1002, 131072), 10)
SELECT lo_get(1001), lo_get(1002)
BEGIN
SELECT lo_unlink(1002), lo_create(1003), lo_put(1001, 0, 'gone')
ROLLBACK
SELECT oid, lo_get(oid) FROM pg_largeobject_metadata
-- In functions, triggers and writes.
CREATE TABLE files (id int PRIMARY KEY, content oid)
INSERT INTO files SELECT n, lo_from_bytea(0, noise(n * 1000)) FROM generate_series(1, 20) n
CREATE FUNCTION release() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM lo_unlink(OLD.content); RETURN OLD; END $$
CREATE TRIGGER release BEFORE DELETE ON files FOR EACH ROW EXECUTE FUNCTION release()
DELETE FROM files WHERE id > 3
CREATE FUNCTION size(object oid) RETURNS int LANGUAGE plpgsql AS $$ DECLARE file int := lo_open(object, 262144); size int := lo_lseek(file, 0, 2); BEGIN PERFORM lo_close(file); RETURN size; EXCEPTION WHEN undefined_object THEN RETURN -1; END $$
CREATE VIEW contents AS SELECT id, md5(lo_get(content)), size(content) FROM files JOIN pg_largeobject_metadata m ON m.oid = content
SELECT * FROM contents
SELECT id, lo_put(content, 0, 'unseen'), lo_get(content, 0, 6) FROM files
SELECT count(lo_from_bytea(0, lo_get(oid))) FROM pg_largeobject_metadata
SELECT sum(lo_unlink(oid)) FROM pg_largeobject_metadata WHERE oid > 1002
-- Owners, privileges and comments.
CREATE ROLE objects_anne
CREATE ROLE "objects Ben"
ALTER LARGE OBJECT 1002 OWNER TO objects_anne
ALTER LARGE OBJECT 999 OWNER TO objects_anne -- fails
GRANT SELECT ON LARGE OBJECT 999 TO PUBLIC -- fails
GRANT INSERT ON LARGE OBJECT 1001 TO PUBLIC -- fails
COMMENT ON LARGE OBJECT 999 IS 'none' -- fails
SET ROLE objects_anne
SELECT lo_get(1001) -- fails
SELECT lo_put(1001, 0, 'x') -- fails
SELECT lo_open(1001, 262144) -- fails
SELECT lo_unlink(1001) -- fails
COMMENT ON LARGE OBJECT 1001 IS 'mine' -- fails
ALTER LARGE OBJECT 1001 OWNER TO objects_anne -- fails
ALTER LARGE OBJECT 1002 OWNER TO "objects Ben" -- fails
GRANT SELECT ON LARGE OBJECT 1001 TO objects_anne -- fails
SELECT count(*) FROM pg_largeobject -- fails
SELECT lo_from_bytea(1004, 'of Anne'), (SELECT count(*) FROM pg_largeobject_metadata)
GRANT SELECT ON LARGE OBJECT 1002, 1004 TO "objects Ben" WITH GRANT OPTION
COMMENT ON LARGE OBJECT 1004 IS 'fourth'
SET ROLE "objects Ben"
GRANT SELECT ON LARGE OBJECT 1004 TO PUBLIC
SELECT lo_get(1004), obj_description(1004, 'pg_largeobject')
SELECT lo_open(1004, 131072) -- fails
RESET ROLE
GRANT ALL ON LARGE OBJECT 1001 TO objects_anne
REVOKE SELECT ON LARGE OBJECT 1004 FROM "objects Ben" -- fails
SELECT oid, lomowner::regrole::text LIKE 'objects%', CASE WHEN oid > 1001 THEN lomacl END, cardinality(lomacl) FROM pg_largeobject_metadata
SELECT objoid, objsubid, description FROM pg_description WHERE classoid = 'pg_largeobject'::regclass
COMMENT ON TABLE files IS 'a table'
SELECT description FROM pg_description WHERE objoid = 'files'::regclass AND classoid = 'pg_class'::regclass
DROP ROLE objects_anne -- fails
DROP ROLE "objects Ben" -- fails
REASSIGN OWNED BY objects_anne TO "objects Ben"
SELECT oid, lomowner::regrole, lomacl FROM pg_largeobject_metadata WHERE oid > 1001
DROP OWNED BY objects_anne, "objects Ben"
DROP ROLE objects_anne, "objects Ben"
SELECT oid, cardinality(lomacl), (SELECT count(*) FROM pg_largeobject), obj_description(1004, 'pg_largeobject') FROM pg_largeobject_metadata
