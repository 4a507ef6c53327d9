-- Arrays.
SELECT array_sort(ARRAY[3, NULL, 1, 2]), array_sort(ARRAY[3, NULL, 1], true), array_sort(ARRAY[3, NULL, 1], true, false), array_sort(ARRAY[3, NULL, 1], false, true)
SELECT array_sort('{}'::int[]), array_sort(NULL::int[]), array_sort('[5:7]={c,a,B}'::text[]), array_sort(ARRAY[1.10, 1.2, 0.5], descending => true)
SELECT array_sort('{{2,1},{1,NULL},{1,5},{NULL,0}}'::int[]), array_sort('{{2,1},{1,NULL},{1,5},{NULL,0}}'::int[], true)
SELECT array_sort(ARRAY['b', 'A', 'a', 'B'] COLLATE "en-x-icu"), array_sort(ARRAY['b', 'A', 'a', 'B'] COLLATE "C")
SELECT array_sort(ARRAY[ROW(2, 'a'), ROW(1, 'b')])
SELECT array_sort(ARRAY['1'::json, '2']) -- fails
SELECT array_sort(ARRAY['1'::json])
SELECT array_reverse(ARRAY[1, NULL, 3]), array_reverse('[0:1][2:3]={{1,2},{3,4}}'::int[]), array_reverse('{}'::text[])
SELECT array_sort(array_shuffle(ARRAY[1, 2, 3, 4])), array_dims(array_shuffle('[-1:0][2:3]={{1,2},{3,4}}'::int[]))
SELECT array_dims(array_sample('[-1:1][2:3]={{1,2},{3,4},{5,6}}'::int[], 2)), array_sample(ARRAY[1, 2], 0), array_sample(ARRAY[1, 2, 3], 2) <@ ARRAY[1, 2, 3]
SELECT count(DISTINCT array_shuffle(ARRAY[1, 2, 3])) FROM generate_series(1, 500)
SELECT array_sample(ARRAY[1, 2], 3) -- fails
SELECT array_sample(ARRAY[1, 2], -1) -- fails
-- Numbers.
SELECT to_bin(5), to_bin(-1), to_bin(-1::bigint), to_oct(64), to_oct(-1), to_oct(-8::bigint)
SELECT erf(0.5), erfc(0.5), erf('infinity'), erfc('nan'), gamma(5), gamma(0.5), lgamma(10), gamma('infinity'), lgamma('-infinity'), gamma('nan')
SELECT gamma(0) -- fails
SELECT gamma(-1) -- fails
SELECT gamma(1000) -- fails
SELECT gamma(-1000.5) -- fails
SELECT gamma('-infinity') -- fails
SELECT lgamma(0) -- fails
SELECT random_normal(5, 0), random_normal(stddev => 0), random(3, 3), random(min => 1.50, max => 1.50)
SELECT abs(avg(r) - 10) < 0.2, abs(stddev(r) - 2) < 0.2 FROM (SELECT random_normal(10, 2) FROM generate_series(1, 5000)) s (r)
SELECT 10.0 ^ 20, 2.0 ^ 10, 0.1 ^ 20, 2.5 ^ -3, power(1.5, 2), pow(7.0, 0), 0.0 ^ 5, 2.0 ^ 3.000000000000000000000, 1.1 ^ 1, 12345.678 ^ -1, 2.0 ^ 0.5, 0.5 ^ 5000
SELECT n, 1.07 ^ n, 123.4 ^ n FROM generate_series(-12, 12) n
-- Numbers as text.
SELECT '0x1F'::int, '0o17'::smallint, '0B101'::bigint, '1_000'::int, ' -0x_7f_ff '::smallint, '-0x8000'::smallint, '+1_0'::bigint
SELECT '1_000.000_5'::numeric, '0xFFFFFFFFFFFFFFFFFFFF'::numeric, '1e1_0'::numeric, '.5_5'::numeric, '-0b11'::numeric(4, 1), '{0x10,1_1}'::int[]
SELECT '0x8000'::smallint -- fails
SELECT '0x'::int -- fails
SELECT '_1'::int -- fails
SELECT '1_'::int -- fails
SELECT '1__0'::int -- fails
SELECT '0b12'::int -- fails
SELECT '1_0.5'::int -- fails
SELECT '1_.5'::numeric -- fails
SELECT '1._5'::numeric -- fails
SELECT '0x1.5'::numeric -- fails
SELECT '0x-1'::numeric -- fails
SELECT '1_0'::float8 -- fails
CREATE TABLE spelled (k int PRIMARY KEY, t text, j jsonb)
INSERT INTO spelled VALUES ('0x1', '0x1F', 'null'), ('0b10', '1_000', '7')
SELECT k, t::int, t::numeric, j::int, j::float8 FROM spelled
SELECT k FROM spelled WHERE t::int = 31
SELECT k FROM spelled WHERE j::int IS NULL
SELECT sum(t::bigint), count(j::numeric) FROM spelled
UPDATE spelled SET t = t::int + 1 WHERE k = 1 RETURNING t
SELECT 'null'::jsonb::boolean, 'null'::jsonb::smallint
SELECT '"a"'::jsonb::int -- fails
-- Bytes.
SELECT crc32(''), crc32('The quick brown fox'), crc32c(''), crc32c('The quick brown fox'), reverse('\x010203'::bytea), reverse('abc')
SELECT 258::smallint::bytea, (-2)::bytea, 1::bigint::bytea, '\x0102'::bytea::int, '\xffff'::bytea::smallint, '\xffff'::bytea::int, ''::bytea::bigint, '\x8000000000000000'::bytea::bigint
SELECT '\x010203'::bytea::smallint -- fails
SELECT min(b), max(b) FROM (VALUES ('\x02'::bytea), ('\x0100'), (NULL)) v (b)
SELECT min(v), max(v), max(ROW(b, a)) FROM (VALUES (1, 'z'), (2, 'a'), (2, NULL)) v (a, b)
SELECT max(spelled)::text FROM spelled
-- Times.
SELECT date_add('2021-10-31 00:00+02', '1 day', 'Europe/Warsaw'), date_subtract('2021-11-01 00:00+01', '1 day', 'Europe/Warsaw'), date_add('2021-10-31 00:00+02', '1 day'), date_subtract('2021-03-31', '1 month')
SELECT date_add(now(), '1 day', 'Nowhere/Town') -- fails
SELECT * FROM generate_series('2021-10-30 00:00+02'::timestamptz, '2021-11-02', '1 day', 'Europe/Warsaw')
SELECT timezone('2020-01-01 12:00+03'::timestamptz), timezone('2020-01-01 12:00'::timestamp), timezone('12:00+03'::timetz)
CREATE TABLE days (at timestamptz, day timestamptz GENERATED ALWAYS AS (date_trunc('day', at, 'Asia/Tokyo')) STORED)
INSERT INTO days VALUES ('2020-01-01 20:00+00') RETURNING day
SELECT uuid_extract_version(uuidv7()), uuid_extract_version(uuidv4()), uuid_extract_timestamp('019535d9-3df7-79fb-b466-fa907fa17f9e')
-- JSON.
SELECT json_agg_strict(v), jsonb_agg_strict(v), json_agg(v), any_value(v) FROM (VALUES (NULL), (1)) s (v)
SELECT json_agg_strict(v), jsonb_agg_strict(v), json_object_agg_strict('a', v), jsonb_object_agg_strict('a', v) FROM (VALUES (NULL::int)) s (v)
SELECT json_agg_strict(v), jsonb_agg_strict(v) FROM (VALUES (NULL), (ARRAY[1]), (NULL), (ARRAY[2])) s (v)
SELECT jsonb_agg_strict(v), jsonb_object_agg_strict('a', v) FROM (VALUES ('null'::jsonb)) s (v)
SELECT json_agg_strict(1), json_object_agg_unique(1, 1) WHERE false
SELECT json_object_agg_strict(k, v), json_object_agg_unique(k, v), json_object_agg_unique_strict(k, v), jsonb_object_agg_strict(k, v), jsonb_object_agg_unique(k, v), jsonb_object_agg_unique_strict(k, v) FROM (VALUES ('a', NULL), ('b', 2), ('c', 3)) s (k, v)
SELECT json_object_agg_unique(k, 1) FROM (VALUES ('a'), ('a')) s (k) -- fails
SELECT jsonb_object_agg_unique(k, 1) FROM (VALUES (1), (1)) s (k) -- fails
SELECT json_object_agg_unique_strict(k, v) FROM (VALUES ('a', NULL), ('a', 1)) s (k, v) -- fails
SELECT jsonb_object_agg_unique_strict(k, v) FROM (VALUES ('a', NULL), ('a', 1)) s (k, v) -- fails
SELECT k, json_agg_strict(nullif(k, 1)) OVER (ORDER BY k) FROM spelled
SELECT jsonb_agg_strict(nullif(k, 1) ORDER BY k), jsonb_object_agg_unique(k, t) FROM spelled
SELECT json_strip_nulls('{"a":null,"b":[1,null,{"c":null}]}'), json_strip_nulls('[null,1,null,[null]]', true), jsonb_strip_nulls('{"a":[null,{"b":null}]}', strip_in_arrays => true), jsonb_strip_nulls('[null]'), jsonb_strip_nulls('null', true)
-- Texts and types.
SELECT casefold('ÀbC'), casefold('ÀbC' COLLATE "C"), unicode_assigned('abc'), unicode_assigned(U&'\+10FFFF')
SELECT regexp_replace(string => 'aXbX', pattern => 'X', replacement => '-', flags => 'g'), regexp_count('aaa', pattern => 'a', start => 2), regexp_substr('abc', '.', "N" => 2, start => 1)
SELECT pg_input_is_valid('0x10', 'int'), pg_input_is_valid('abcd', 'varchar(3)')
SELECT * FROM pg_input_error_info('42000000000', 'integer')
SELECT * FROM pg_input_error_info('1', 'integer')
SELECT (pg_input_error_info('1234.5', 'numeric(3,1)')).detail, pg_input_error_info('x', 'boolean')
SELECT t, e.sql_error_code FROM spelled, pg_input_error_info(t, 'date') e
CREATE DOMAIN short AS varchar(3)
CREATE DOMAIN shorter AS short
SELECT pg_basetype('shorter'), pg_basetype('int'), pg_basetype(1), to_regtypemod('varchar(32)'), to_regtypemod('int'), to_regtypemod('short'), to_regtypemod('nothing')
CREATE SEQUENCE counter START 5
SELECT * FROM pg_get_sequence_data('counter')
SELECT nextval('counter')
SELECT last_value, is_called FROM pg_sequence, pg_get_sequence_data(seqrelid)
SELECT * FROM pg_get_sequence_data('spelled')
-- A built-in function comes before a user's with the same arguments.
CREATE FUNCTION to_bin(int) RETURNS text RETURN 'mine'
CREATE FUNCTION uuidv4() RETURNS uuid RETURN NULL::uuid
CREATE FUNCTION array_sort(int[]) RETURNS text RETURN 'mine'
SELECT to_bin(2), functions.to_bin(2), uuidv4() IS NULL, array_sort(ARRAY[1]), array_sort(ARRAY['b', 'a'])
CREATE VIEW stored AS SELECT to_oct(k), functions.to_bin(k), 2.0 ^ k AS power FROM spelled
SELECT * FROM stored
CREATE INDEX ON spelled (crc32(k::bytea), (1.5 ^ k))
SELECT k FROM spelled WHERE crc32(k::bytea) = crc32(2::bytea)
SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'spelled'::regclass
SELECT 'to_oct(int)'::regprocedure, 'array_reverse'::regproc, to_regproc('erfc')::oid
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
SELECT * FROM pg_input_error_info('-1', 'positive')
