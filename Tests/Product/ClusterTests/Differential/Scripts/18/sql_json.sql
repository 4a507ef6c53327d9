CREATE TABLE docs (id int PRIMARY KEY, body jsonb, note text)
INSERT INTO docs VALUES (1, '{"name": "kite", "size": 3, "tags": ["red", "big"], "made": "2020-02-03", "parts": [{"n": 1, "w": [4, 5]}, {"n": 2}]}', '{"a": 1}'), (2, '{"name": null, "size": "many", "tags": []}', '{"a": 1, "a": 2}'), (3, '[1, 2]', 'no'), (4, NULL, NULL)
-- Numbers, and AT LOCAL.
SELECT 1_000 + 0x1F, -0b11, 0o17, 1_0.5_0e1_0, 0xFFFF_FFFF_FF, -0x7FFFFFFF, pg_typeof(2_000), pg_typeof(0x1_0000_0000)
SELECT id FROM docs WHERE id < 1.5
SELECT id, pg_typeof(1_0) FROM docs WHERE id < 0_3 LIMIT 0x10
SELECT 1__0 -- fails
SELECT 0x -- fails
SELECT 1_000abc -- fails
SELECT timestamptz '2020-01-02 03:04 +02' AT LOCAL, (timestamp '2020-01-02 03:04' AT LOCAL) AT TIME ZONE 'UTC'
SELECT at local FROM (SELECT 1 AS at) t
-- Constructors.
SELECT JSON_OBJECT('a': 1, 'b' VALUE NULL, note: body) FROM docs WHERE id = 1
SELECT JSON_OBJECT('a': NULL, 'b': note FORMAT JSON ABSENT ON NULL RETURNING text) FROM docs WHERE id < 3
SELECT JSON_OBJECT(), JSON_OBJECT(RETURNING jsonb), json_object('{a,b}'), json_object('{a}', '{b}')
SELECT JSON_OBJECT(('id') VALUE id, ('zone') VALUE timestamp with time zone '2020-01-01 00:00Z' RETURNING JSONB) FROM docs
SELECT JSON_OBJECT('a': 1, 'a': NULL ABSENT ON NULL WITH UNIQUE KEYS) -- fails
SELECT JSON_OBJECT(NULL: 1) -- fails
SELECT JSON_OBJECT('a': 1 FORMAT JSON) -- fails
SELECT JSON_OBJECT('a': 1 RETURNING int) -- fails
SELECT JSON_OBJECT('a': 1, 'b') -- fails
SELECT JSON_ARRAY(1, NULL, 'x', (ARRAY[1, 2])[1:1]), JSON_ARRAY(NULL, 1 NULL ON NULL RETURNING bytea), JSON_ARRAY(), JSON_ARRAY(body, 1) FROM docs
SELECT JSON_ARRAY(SELECT id FROM docs ORDER BY id DESC), JSON_ARRAY(SELECT * FROM (VALUES (1), (NULL)) v RETURNING jsonb)
SELECT JSON_ARRAY(SELECT * FROM docs) -- fails
SELECT JSON(note), JSON_SERIALIZE(note RETURNING varchar(40)), JSON_SCALAR(note), JSON_SCALAR(id) FROM docs WHERE id <> 3
SELECT JSON(note WITH UNIQUE KEYS) FROM docs WHERE id = 2 -- fails
SELECT JSON_SERIALIZE('{"a": 1}' RETURNING varchar(2)) -- fails
SELECT JSON_ARRAYAGG(note ORDER BY id DESC), JSON_ARRAYAGG(note ORDER BY id NULL ON NULL RETURNING jsonb), JSON_ARRAYAGG(body ORDER BY id) FILTER (WHERE id > 1) FROM docs
SELECT JSON_OBJECTAGG(id: note ABSENT ON NULL RETURNING jsonb), JSON_OBJECTAGG(id VALUE note FORMAT JSON RETURNING jsonb) FILTER (WHERE id = 1) FROM docs WHERE id <> 3
SELECT JSON_ARRAYAGG(NULL), JSON_ARRAYAGG('x'), JSON_OBJECTAGG('k': NULL) FROM docs
SELECT JSON_OBJECTAGG(id % 2: 1 WITH UNIQUE) FROM docs -- fails
SELECT id, JSON_ARRAYAGG(id RETURNING text) OVER (ORDER BY id) FROM docs
SELECT id % 2, JSON_OBJECT('ids': JSON_ARRAYAGG(id ORDER BY id), 'count': count(*)) FROM docs GROUP BY 1
-- IS JSON.
SELECT id, note IS JSON, note IS NOT JSON OBJECT, note IS JSON WITH UNIQUE KEYS, body IS JSON ARRAY, NOT note || '' IS JSON SCALAR FROM docs
SELECT id IS JSON FROM docs -- fails
-- Queries.
SELECT id, JSON_EXISTS(body, '$.tags[1]'), JSON_EXISTS(body, 'strict $.name' UNKNOWN ON ERROR), JSON_EXISTS(body, '$.size ? (@ > $least)' PASSING id AS least) FROM docs
SELECT id, JSON_VALUE(body, '$.name'), JSON_VALUE(body, '$.size' RETURNING int), JSON_VALUE(body, '$.size' RETURNING numeric(4, 1) DEFAULT 0 ON EMPTY DEFAULT -1 ON ERROR), JSON_VALUE(body, '$.made' RETURNING date) FROM docs
SELECT JSON_VALUE(body, '$.size' RETURNING int ERROR ON ERROR) FROM docs WHERE id = 2 -- fails
SELECT JSON_VALUE(body, '$.tags' ERROR ON ERROR) FROM docs WHERE id = 1 -- fails
SELECT JSON_VALUE(body, '$.none' ERROR ON EMPTY) FROM docs WHERE id = 1 -- fails
SELECT JSON_VALUE(body, '$x') FROM docs WHERE id = 1 -- fails
SELECT JSON_VALUE(body, '$' DEFAULT note ON ERROR) FROM docs -- fails
SELECT JSON_VALUE(body, '$' DEFAULT sum(1) OVER () ON ERROR) FROM docs -- fails
SELECT JSON_VALUE(body, '$' EMPTY ARRAY ON ERROR) FROM docs -- fails
SELECT JSON_EXISTS(body, '$.made.datetime() ? (@ < $day)' PASSING date '2021-01-01' AS day) FROM docs WHERE id = 1
SELECT id, JSON_QUERY(body, '$.tags'), JSON_QUERY(body, '$.tags[*]' WITH WRAPPER), JSON_QUERY(body, '$.tags[0]' WITH CONDITIONAL ARRAY WRAPPER), JSON_QUERY(body, '$.tags[*]' EMPTY ARRAY ON EMPTY EMPTY OBJECT ON ERROR) FROM docs
SELECT id, JSON_QUERY(body, '$.name' RETURNING text), JSON_QUERY(body, '$.name' RETURNING text OMIT QUOTES ON SCALAR STRING), JSON_QUERY(body, '$.tags' RETURNING text[]) FROM docs
SELECT (SELECT JSON_VALUE(body, '$.size' RETURNING int DEFAULT 0 ON EMPTY)), (SELECT JSON_VALUE(body, '$.size' RETURNING int DEFAULT 0 ON ERROR)) FROM docs GROUP BY id
CREATE DOMAIN small AS int CHECK (VALUE < 3)
CREATE TYPE part AS (n int, w int[])
CREATE TYPE color AS ENUM ('red')
SELECT JSON_VALUE(body, '$.size' RETURNING small DEFAULT 1 ON ERROR), JSON_QUERY(body, '$.parts[0]' RETURNING part), JSON_VALUE(body, '$.tags[0]' RETURNING color), JSON_VALUE(body, '$.tags[1]' RETURNING color) FROM docs WHERE id < 3
-- JSON_TABLE.
SELECT d.id, t.* FROM docs d, JSON_TABLE(d.body, '$.parts[*]' COLUMNS (place FOR ORDINALITY, n int, w int[], heavy bool EXISTS PATH '$.w', whole part PATH '$')) t
SELECT d.id, t.* FROM docs d LEFT JOIN JSON_TABLE(body, '$' AS top PASSING d.id + 3 AS least COLUMNS (name text DEFAULT 'none' ON EMPTY, NESTED PATH '$.tags[*]' COLUMNS (tag text PATH '$'), NESTED '$.parts[*]' COLUMNS (n int, NESTED '$.w[*] ? (@ > $least)' COLUMNS (i FOR ORDINALITY, w int PATH '$')))) t ON true
SELECT * FROM JSON_TABLE('[{"a": [3, 1, 2]}, {}, {"a": [0]}]', '$[*]' COLUMNS (i FOR ORDINALITY, NESTED '$.a[*]' COLUMNS (v int PATH '$'), NESTED '$.a[0]' COLUMNS (f int PATH '$'))) -- ordered
SELECT * FROM JSON_TABLE('1', 'strict $.a' COLUMNS (a int) ERROR ON ERROR) -- fails
SELECT * FROM JSON_TABLE('1', '$' COLUMNS (a int, a int)) -- fails
SELECT * FROM JSON_TABLE('1', '$' COLUMNS ()) -- fails
-- Definitions keep their meaning.
CREATE VIEW shown AS SELECT d.id, t.*, JSON_OBJECT('n': note ABSENT ON NULL RETURNING jsonb) AS o, note IS NOT JSON OBJECT AS odd, JSON_VALUE(body, '$.name') AS name FROM docs d, JSON_TABLE(body, '$.parts[*]' PASSING 4 AS x COLUMNS (n small DEFAULT 0 ON ERROR, NESTED '$.w[*] ? (@ > $x)' COLUMNS (w int PATH '$'))) t
ALTER TABLE docs RENAME body TO content
SELECT * FROM shown
CREATE TABLE kept (doc text CHECK (doc IS JSON OBJECT), size int GENERATED ALWAYS AS (JSON_VALUE(doc::jsonb, '$.size' RETURNING int DEFAULT 0 ON EMPTY)) STORED, made json DEFAULT JSON_OBJECT('a': 1))
CREATE UNIQUE INDEX ON kept (JSON_VALUE(doc::jsonb, '$.key' RETURNING int))
INSERT INTO kept (doc) VALUES ('{"size": 2, "key": 1}'), ('{}') RETURNING *
INSERT INTO kept (doc) VALUES ('{"key": 1}') -- fails
ALTER TABLE kept RENAME doc TO text
ALTER TABLE kept ALTER made TYPE jsonb
INSERT INTO kept (text) VALUES ('[]') -- fails
SELECT size FROM kept WHERE JSON_VALUE(text::jsonb, '$.key' RETURNING int) = 1
CREATE FUNCTION name_of(doc jsonb) RETURNS text LANGUAGE plpgsql AS $$ BEGIN IF doc IS JSON OBJECT THEN RETURN JSON_VALUE(doc, '$.name' DEFAULT 'x' ON EMPTY); END IF; RETURN 1_0; END $$
SELECT id, name_of(content) FROM docs
-- Their names stay names elsewhere.
CREATE FUNCTION "json_value"(a text, b text DEFAULT 'b') RETURNS text RETURN a || b
SELECT "json_value"('a'), sql_json.json_value('a', 'c')
