-- Large objects with their privileges and comments, and event triggers.
CREATE TABLE files (id int PRIMARY KEY, content oid);
INSERT INTO files
SELECT n, lo_from_bytea(5000 + n, (SELECT string_agg(sha256(k::text::bytea), '') FROM generate_series(0, n * n * n * 700) k))
FROM generate_series(0, 4) n;
SELECT lo_create(4000000000), lo_put(5001, 100000, 'behind a hole');
COMMENT ON LARGE OBJECT 5002 IS 'the third';
GRANT SELECT ON LARGE OBJECT 5003 TO PUBLIC;

CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN NOTIFY schema_changes; END $$;
CREATE EVENT TRIGGER on_change ON ddl_command_end WHEN TAG IN ('CREATE TABLE', 'ALTER TABLE') EXECUTE FUNCTION watch();
CREATE EVENT TRIGGER "on drop" ON sql_drop EXECUTE FUNCTION watch();
ALTER EVENT TRIGGER "on drop" ENABLE REPLICA;
COMMENT ON EVENT TRIGGER on_change IS 'reloads the schema';
