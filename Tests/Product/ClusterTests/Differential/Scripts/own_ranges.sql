-- Range types of users.
CREATE TYPE floatrange AS RANGE (subtype = float8, subtype_diff = float8mi)
CREATE TYPE textrange AS RANGE (subtype = text, collation = "C")
CREATE TYPE idrange AS RANGE (subtype = uuid)
CREATE TYPE span AS RANGE (subtype = int)
CREATE TYPE hours AS RANGE (subtype = time)
CREATE TYPE waits AS RANGE (subtype = interval)
CREATE TYPE addresses AS RANGE (subtype = inet)
CREATE TYPE span AS RANGE (subtype = int) -- fails
CREATE TYPE bad AS RANGE (subtype_diff = float8mi) -- fails
CREATE TYPE bad AS RANGE (subtype = int, colour = red) -- fails
CREATE TYPE bad AS RANGE (subtype = int, subtype_diff = int4mi) -- fails
SELECT '[1.5,2]'::floatrange, floatrange(1, NULL), floatrange(1, 1), floatrange('-0', 'NaN', '(]'), pg_typeof(floatrange(1, 2))
SELECT floatrange(2, 1) -- fails
SELECT floatrange(1, 2, 'x') -- fails
SELECT floatrange(1, true) -- fails
SELECT floatrange(1, 2) && numrange(1, 2) -- fails
SELECT span(1, 2)::int4range -- fails
SELECT textrange('', 'a b'), '("a,\"",z]'::textrange, lower(textrange('a', 'b')), textrange('a', 'c') @> 'b'::text
SELECT '(1,2)'::span, span(1, 5, '[]'), span(1, 5, '[]') * span(2, 9, '()'), span(1, 5) + span(5, 6, '[]'), span(1, 9) - span(5, 9, '(]'), span(1, 2, '[]') -|- span(3, 4), isempty('(1,2)'::span)
SELECT waits('1 day', '1 month') @> interval '3 weeks', addresses('10.0.0.1', '10.0.1.0') @> '10.0.0.200'::inet, range_merge(hours('1:00', '2:00'), hours('3:00', '4:00'))
CREATE TABLE shifts (during hours PRIMARY KEY, part span DEFAULT span(1, 2, '[]'), parts floatrange[], EXCLUDE USING gist (during WITH &&))
INSERT INTO shifts (during, parts) VALUES ('[8:00,12:00)', ARRAY[floatrange(1, 2), 'empty']), ('[12:00,16:00)', '{"(,3]"}')
INSERT INTO shifts (during) VALUES ('[11:00,13:00)') -- fails
SELECT *, parts[1], upper(part), to_json(part) FROM shifts ORDER BY during DESC -- ordered
SELECT during FROM shifts WHERE during @> time '12:00'
SELECT part, count(*) FROM shifts GROUP BY part
CREATE TABLE blocks (ids idrange, names textrange, part span UNIQUE, wait waits PRIMARY KEY)
CREATE INDEX ON blocks USING gist (ids)
CREATE INDEX ON blocks USING gist (names)
INSERT INTO blocks SELECT idrange((n || '0000000-0000-0000-0000-000000000000')::uuid, (n + 2 || '0000000-0000-0000-0000-000000000000')::uuid), textrange(n::text, n || 'z'), span(n, n + 1, '()'), waits('0', n * interval '1 month') FROM generate_series(1, 6) n
SELECT * FROM blocks WHERE ids @> '30000000-0000-0000-0000-000000000001'::uuid
SELECT part FROM blocks WHERE names && textrange('2a', '4')
SELECT part FROM blocks WHERE part = '(2,3)'
CREATE VIEW wide AS SELECT span(lower(part), 9, '[]') AS part FROM blocks
CREATE FUNCTION width(span) RETURNS int LANGUAGE sql AS 'SELECT upper($1) - lower($1)'
ALTER TYPE span RENAME TO stretch
SELECT part, width(part), pg_typeof(part) FROM wide
SELECT pg_get_expr(adbin, adrelid) LIKE '%(1, 2, ''[]''::text)' FROM pg_attrdef WHERE adrelid = 'shifts'::regclass
SELECT typname, typtype, typcategory, typarray::regtype, rngsubtype::regtype, rngsubdiff, format_type(rngmultitypid, NULL) FROM pg_type JOIN pg_range ON rngtypid = oid WHERE typnamespace = current_schema::regnamespace
DROP TYPE floatrange -- fails
DROP TYPE stretch -- fails
DROP TYPE stretch CASCADE
SELECT * FROM wide -- fails
SELECT * FROM shifts
-- Versions, as arrays of their numbers.
CREATE TYPE versions AS RANGE (subtype = integer[10])
CREATE TYPE long_versions AS RANGE (subtype = bigint[])
CREATE TABLE flaws (id int, affects versions NOT NULL DEFAULT versions('{}', '{}', '()'), others versions[], UNIQUE (affects))
INSERT INTO flaws VALUES (1, DEFAULT, NULL), (2, versions('{1,2}', '{1,10}'), ARRAY[versions('{1}', NULL)]), (3, '["{1,9,1}",)', NULL), (4, versions(NULL, ARRAY[1, NULL], '(]'), '{empty}')
INSERT INTO flaws VALUES (5, '["{1,2}","{1,10}")') -- fails
SELECT *, lower(affects), (upper(affects))[2] FROM flaws ORDER BY affects -- ordered
SELECT affects FROM flaws WHERE affects > '["{1}",)' ORDER BY affects -- ordered
CREATE INDEX ON flaws USING gist (affects)
SELECT id FROM flaws WHERE affects @> '{1,9}'::int[]
SELECT id FROM flaws WHERE affects && versions('{1,10}', '{2}')
SELECT a.affects * b.affects, count(*) FROM flaws a, flaws b GROUP BY 1
SELECT versions('{2}', '{1}') -- fails
SELECT long_versions('{1}', '{5000000000}') @> '{7}'::bigint[], pg_typeof(lower(long_versions('{1}', NULL))), rngsubtype::regtype FROM pg_range WHERE rngtypid = 'versions'::regtype
