-- A view holds the fields that it reads of a function's rows, and no others.
CREATE TABLE cats (spare int, id int, tag text, name text, age int, color text, idle int)
INSERT INTO cats VALUES (0, 1, 't', 'tom', 3, 'red', 9)
CREATE FUNCTION all_cats() RETURNS SETOF cats LANGUAGE sql STABLE AS 'SELECT * FROM cats'
CREATE FUNCTION one_cat() RETURNS cats LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT c FROM cats c); END'
CREATE VIEW tags AS SELECT id, tag FROM all_cats()
CREATE VIEW numbered AS SELECT id, ordinality FROM all_cats() WITH ORDINALITY
CREATE VIEW aliased AS SELECT b FROM one_cat() c (a, b)
CREATE VIEW field AS SELECT (one_cat()).name
ALTER TABLE cats ALTER idle TYPE bigint
CREATE VIEW parsed AS SELECT age FROM json_populate_recordset(NULL::cats, '[{"age": 4}]')
CREATE FUNCTION colors() RETURNS text LANGUAGE sql RETURN (SELECT color FROM ROWS FROM (generate_series(1, 1), all_cats()))
CREATE VIEW joined AS SELECT id, extra FROM all_cats() JOIN (SELECT 1 AS id, 2 AS extra) e USING (id)
ALTER TABLE cats DROP tag -- fails
ALTER TABLE cats DROP name -- fails
ALTER TABLE cats DROP age -- fails
ALTER TABLE cats DROP color -- fails
ALTER TABLE cats ALTER tag TYPE varchar -- fails
ALTER TABLE cats DROP spare
ALTER TABLE cats ADD extra int
ALTER TABLE cats RENAME tag TO label
ALTER TABLE cats RENAME id TO tag
SELECT *, colors() FROM tags, numbered, aliased, field, parsed, joined
DO $$ BEGIN EXECUTE 'CREATE VIEW tags2 AS ' || pg_get_viewdef('tags'); EXECUTE 'CREATE VIEW aliased2 AS ' || pg_get_viewdef('aliased'); EXECUTE 'CREATE VIEW joined2 AS ' || pg_get_viewdef('joined'); END $$
SELECT * FROM tags2, aliased2, joined2
ALTER TABLE cats DROP label CASCADE
SELECT viewname FROM pg_views WHERE schemaname = current_schema()
-- The same for a composite type.
CREATE TYPE size AS (depth int, width int, height int)
CREATE FUNCTION sizes() RETURNS SETOF size LANGUAGE plpgsql AS $$ BEGIN RETURN NEXT json_populate_record(NULL::size, '{"width": 2, "breadth": 2}'); END $$
CREATE VIEW widths AS SELECT width FROM sizes()
ALTER TYPE size DROP ATTRIBUTE width -- fails
ALTER TYPE size ALTER ATTRIBUTE width TYPE text -- fails
ALTER TYPE size DROP ATTRIBUTE depth, ADD ATTRIBUTE weight int
ALTER TYPE size RENAME ATTRIBUTE width TO breadth
TABLE widths
ALTER TYPE size DROP ATTRIBUTE breadth CASCADE
TABLE widths -- fails
