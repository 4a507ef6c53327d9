-- Zones as arguments: an abbreviation comes before a zone, and only make_timestamptz counts a bare offset east.
SELECT make_timestamptz(2020, 7, 1, 12, 0, 0, z) FROM unnest('{+2,-05:00,+0530,CET,MSK,Europe/Berlin,UTC+3,est5edt}'::text[]) z
SELECT timestamp '2020-07-01 12:00' AT TIME ZONE z FROM unnest('{+2,-05:00,CET,MSK,Japan,UTC+3,posix/US/Pacific}'::text[]) z
SELECT make_timestamptz(2020, 1, 1, 12, 0, 0, '2') -- fails
SELECT make_timestamptz(2020, 1, 1, 12, 0, 0, '+16') -- fails
SELECT now() AT TIME ZONE 'America/../UTC' -- fails
SELECT now() AT TIME ZONE 'zone.tab' -- fails
SELECT now() AT TIME ZONE 'America' -- fails
SELECT date_trunc('day', timestamptz '2012-06-01 22:00+00', 'MSK'), timetz '12:00+00' AT TIME ZONE 'IST'
SET TIME ZONE -1.5
SELECT current_setting('TimeZone'), to_char(timestamptz '2020-01-01 12:00', 'TZ OF TZH:TZM')
SET TIME ZONE -100
SELECT to_json(timestamptz '2020-01-01 12:00+00')
-- The longest texts of times and small numbers, behind a text that leaves them any amount of room in a buffer.
SET TIME ZONE '<ABCDEFGHIJKLM>-15:59'
SET DateStyle = 'Postgres, DMY'
SELECT repeat('x', g), timestamptz '294276-12-30 23:59:59.999999+00', timestamptz '4713-11-30 23:59:59.999999+00 BC', -0.999999999999999999 FROM generate_series(0, 300) g
RESET DateStyle
SET TIME ZONE 'America/New_York'
SELECT timestamptz '2021-02-14 02:30' + interval '1 month 1 day', timestamptz(date '2021-03-14', time '02:30')
SELECT to_json(timestamptz '0044-03-15 12:00 BC'), to_json(timestamp '0044-03-15 12:00 BC'), to_json(timestamptz '2020-01-01')
-- A zone travels to the tablets by its name.
CREATE TABLE moments (id int PRIMARY KEY, at timestamptz)
INSERT INTO moments VALUES (1, '2026-07-01 10:00+00'), (2, '2026-01-01 10:00+00')
SET TIME ZONE 'CET'
SELECT id FROM moments WHERE extract(hour FROM at) = 12
SET TIME ZONE 'abc3def,J100,J200'
SELECT id FROM moments WHERE to_char(at, 'HH24 TZ') = '08 DEF'
SET TIME ZONE 'UTC'
SELECT to_char(now(), ''), to_number('1', ''), to_char(1, ''), to_char('NaN'::float8, '999.9'), to_char('-inf'::numeric, '99.9')
SELECT to_timestamp('2020-01-01 00:00:00.987654', 'YYYY-MM-DD HH24:MI:SS.FF3'), to_date('2020 53 5', 'IYYY IW ID')
SELECT to_timestamp('2020-01-01 10:00:60', 'YYYY-MM-DD HH24:MI:SS') -- fails
-- Subscripts of jsonb are a path.
SELECT j['1'], j[1], j[0], j[-1], j['a']['0'], j[NULL], j[' 1'] FROM unnest('{"[10, 20]","7","{\"1\": 2, \"a\": [3]}"}'::jsonb[]) j
SELECT ('[1]'::jsonb)[1.0] -- fails
SELECT ('{}'::int[])[1][2][3][4][5][6][7] -- fails
SELECT jsonb_delete('{"a": 1, "b": 2}', 'a'), jsonb_delete('{"a": 1, "b": 2}', 'a', 'b'), '["a", 1, "b"]'::jsonb - '{a,NULL}'::text[]
SELECT '[]'::jsonb #- '{a}', jsonb_set('{"a": 1}', '{b,NULL}', '1'), jsonb_set('{}', '{NULL}', '1', false)
SELECT jsonb_set('{"a": 1}', '{{a},{b}}', '1') -- fails
SELECT json_build_object(ARRAY[1], 2) -- fails
SELECT jsonb_build_object('1'::json, 2) -- fails
SELECT json_object_agg(ROW(1), 2) -- fails
SELECT json_object_agg(timestamp '2020-01-02 03:04', 1), jsonb_object_agg('a'::char(3), true), json_object_agg(true, 1)
SELECT array_to_json('{{1,2},{3,4}}'::int[], true), row_to_json(ROW(1, ARRAY[2, 3]), true), row_to_json(ROW(1, 2), false)
-- Records from JSON.
CREATE DOMAIN present AS int NOT NULL
CREATE DOMAIN numbers AS int[]
SELECT * FROM jsonb_to_record('{"a": [[1, 2], [3, null]], "b": [1, "2"], "c": "{5}", "d": [[]], "e": null}') AS r (a int[], b _int4, c int[], d int[], e int[])
SELECT * FROM json_to_record('{"a": [{"x":  1}, "s", null], "b": "s", "c": 1.25, "d": 2, "e": [[3]], "f": [1]}') AS r (a json[], b jsonb, c numeric(2,1), d present, e numbers, f text)
SELECT * FROM json_to_recordset('[{"a": "x"}, {}, {"a": "y", "a": "z"}]') AS r (a char(3))
SELECT * FROM json_to_record(NULL) AS r (a int)
SELECT * FROM jsonb_to_record('{"a": [[1], [2, 3]]}') AS r (a int[]) -- fails
SELECT * FROM jsonb_to_record('{"a": [[1], 2]}') AS r (a int[]) -- fails
SELECT * FROM jsonb_to_record('{"a": 1}') AS r (a int[]) -- fails
SELECT * FROM jsonb_to_record('{"a": "abcd"}') AS r (a varchar(3)) -- fails
SELECT * FROM jsonb_to_record('{"a": ["abcd"]}') AS r (a varchar(3)[]) -- fails
SELECT * FROM jsonb_to_record('{}') AS r (a present) -- fails
SELECT * FROM jsonb_to_record('[1]') AS r (a int) -- fails
SELECT * FROM json_to_recordset('[1]') AS r (a int) -- fails
-- Patterns.
SELECT substring('foobar' SIMILAR '%#"o_b#"%' ESCAPE '#'), substring('foobar' SIMILAR '#"o_b#"%' ESCAPE '#'), 'a1' SIMILAR TO 'a\d'
SELECT substring('a' SIMILAR '#"a#"#"' ESCAPE '#') -- fails
SELECT regexp_match('abc01234xyz', '(?:(.*?)(\d+)(.*)){1,1}'), regexp_match('abcd', '(a|ab)(c|bcd)(d*)'), regexp_substr('abc', 'b', 1, 1, '', 1)
SELECT 'a' ~ '$()|^\1', 'ab' ~ '$()|^\1', timestamp '4713-01-01 BC' + interval '109203489 days'
-- Decimals at their limits.
SELECT round(4.5e131071, -131071) = 5e131071, round(5e-16383, 16382) = 1e-16382, trunc(9.9e131071, -1000000), to_char(1.5e-16380, '9.9EEEE')
SELECT round(5.5e131071, -131072) -- fails
SELECT variance(9e70000 + x), trim_scale(var_pop(x * 1e-500 + 1e-16383) * 1e1000) FROM generate_series(1, 3) x
SELECT factorial(0), factorial(7), md5(factorial(1502)::text)
SELECT array_fill(1, ARRAY[[1, 2], [3, 4]]) -- fails
SELECT sign('NaN'::float8), cot(0), sind(-360), cotd('-0'), json_typeof('"\u0000"'), json_array_length('["\u0000"]')
SELECT date '5874897-12-31' < timestamp 'infinity', timestamp '294276-12-31' < date '5874897-12-31', 'é'::"char"::int, (-3)::"char"
SELECT overlay('abc' PLACING 'x' FROM 2 FOR 2147483647) -- fails
SELECT s, regexp_match(s, '(((a)+|\3ab)*){2}'), regexp_match(s, '(b)?((\1b)*){2}') FROM unnest(ARRAY['', 'a', 'aab', 'bbb']) s
