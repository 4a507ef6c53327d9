-- The name of a function in FROM that yields single values is the value.
SELECT e FROM jsonb_array_elements_text('["x"]') e
SELECT jsonb_agg(e) FROM jsonb_array_elements('[1, 2]') e
SELECT count(*) FROM json_array_elements_text('["x"]') e WHERE e::text = 'x'
SELECT e ->> 'a', e.value ->> 'a' FROM jsonb_array_elements('[{"a": 1}]') e
SELECT g, n, g IS NULL FROM generate_series(1, 2) g (n)
SELECT (SELECT e ->> 'a') FROM json_array_elements('[{"a": 1}]') e
SELECT e, count(*) FROM jsonb_array_elements('[1, 1, 2]') e GROUP BY e
SELECT e FROM jsonb_array_elements('[1]') WITH ORDINALITY e
SELECT e FROM jsonb_each('{"a": 1}') e
SELECT jsonb_array_elements FROM jsonb_array_elements('[1]')
CREATE VIEW elements AS SELECT e ->> 'a' AS a FROM jsonb_array_elements('[{"a": 1}]') e
TABLE elements
-- A dropped column has no name.
CREATE TABLE pair (a bigint PRIMARY KEY, gone text, b bigint)
INSERT INTO pair VALUES (1, 'private', 2), (3, 'private', 4)
ALTER TABLE pair DROP gone
SELECT "........pg.dropped.2........" FROM pair -- fails
DELETE FROM pair WHERE pair."........pg.dropped.2........" = 'private' -- fails
-- Row values compare without conversions.
SELECT * FROM pair p WHERE p = ROW(1::bigint, 2::bigint)
SELECT * FROM pair p WHERE p = ROW(1, 2) -- fails
SELECT * FROM pair p WHERE p > ROW(1, 2) -- fails
SELECT * FROM pair p WHERE p IN (ROW(1, 2), ROW(3, 4)) -- fails
SELECT * FROM pair p WHERE p = ANY (ARRAY[ROW(1, 2)]) -- fails
SELECT ROW(1, ROW(2)) = ROW(1, ROW(2::bigint)) -- fails
SELECT * FROM pair WHERE (a, b) = (1, 2.0)
SELECT row_to_json(p) FROM pair p (x, y)
CREATE FUNCTION total(pair) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT $1.a + $1.b'
SELECT p.total, b(p) FROM pair p
-- A column of USING that is converted is grouped with its source.
CREATE TABLE narrow (a int)
INSERT INTO narrow VALUES (1), (1), (2)
SELECT a, count(*) FROM narrow LEFT JOIN pair USING (a) GROUP BY narrow.a
SELECT a, count(*) FROM narrow FULL JOIN pair USING (a) GROUP BY narrow.a, pair.a
SELECT a FROM narrow FULL JOIN pair USING (a) GROUP BY narrow.a -- fails
SELECT * FROM (narrow JOIN pair USING (a)) j FOR UPDATE OF j -- fails
-- The domains of information_schema.
SELECT 1::information_schema.cardinal_number, 'YES'::information_schema.yes_or_no, 'a'::information_schema.sql_identifier
SELECT (a - 2)::information_schema.cardinal_number FROM narrow -- fails
SELECT 'no'::information_schema.yes_or_no -- fails
-- One statement changes a row once.
CREATE TABLE kv (k int UNIQUE, v text)
INSERT INTO kv VALUES (1, 'old')
WITH w AS (INSERT INTO kv VALUES (1, 'w') ON CONFLICT (k) DO UPDATE SET v = 'by with' RETURNING v) INSERT INTO kv VALUES (1, 'm') ON CONFLICT (k) DO UPDATE SET v = (SELECT v FROM w) || '+main' RETURNING *
WITH w AS (INSERT INTO kv VALUES (1, 'w') ON CONFLICT (k) DO UPDATE SET v = 'first') INSERT INTO kv VALUES (1, 'm') ON CONFLICT (k) DO UPDATE SET v = 'second' -- fails
WITH w AS (UPDATE pair SET b = b + 1 RETURNING *) INSERT INTO pair SELECT * FROM w ON CONFLICT (a) DO UPDATE SET b = 0 -- fails
WITH w AS (INSERT INTO pair VALUES (1, 5) ON CONFLICT (a) DO UPDATE SET b = 5 RETURNING b) INSERT INTO pair SELECT 3, b + 1 FROM w ON CONFLICT (a) DO UPDATE SET b = excluded.b RETURNING *
TABLE kv
TABLE pair
-- Privileges on what does not exist.
SELECT has_table_privilege('pair', 'select, INSERT with grant option'), has_table_privilege(1, 'select')
SELECT has_column_privilege('pair', 'b', 'select'), has_column_privilege('pair', 2::int2, 'select'), has_column_privilege('pair', 9::int2, 'select')
SELECT has_schema_privilege('public', 'usage'), pg_has_role('pg_monitor', 'member')
SELECT has_table_privilege('missing', 'select') -- fails
SELECT has_table_privilege('missing', 'pair', 'select') -- fails
SELECT has_table_privilege('pair', 'sel') -- fails
SELECT has_column_privilege('pair', 'gone', 'select') -- fails
SELECT has_sequence_privilege('pair', 'usage') -- fails
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM x WHERE n < 3 FOR UPDATE) TABLE x -- fails
