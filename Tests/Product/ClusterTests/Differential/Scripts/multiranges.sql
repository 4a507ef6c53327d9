SELECT '{}'::int4multirange, ' { [1,3] , empty, (3,5), [9,) } '::int4multirange, '{["1.0",2),(2,3.50]}'::nummultirange
SELECT '{[1,2)'::int4multirange -- fails
SELECT '{[1,2),}'::int4multirange -- fails
SELECT '{[1,2)} x'::int4multirange -- fails
SELECT '[1,2)'::int4multirange -- fails
SELECT '{[2,1)}'::int4multirange -- fails
SELECT int8multirange(), datemultirange(daterange('2020-01-01', '2020-02-01')), int4multirange(int4range(5, 7), int4range(1, 2)), multirange(numrange(1, 2)), int4range(1, 2)::int4multirange
SELECT int4multirange(int4range(1, 2), NULL) -- fails
CREATE TABLE m (k int PRIMARY KEY, v nummultirange, r numrange, a int4multirange[])
INSERT INTO m VALUES (1, '{}', 'empty', '{}'), (2, '{[1,2)}', '[2,3)', '{"{[1,2),[4,5)}",NULL}'), (3, '{[1,2),[4,6]}', '[1,9)', NULL), (4, '{(,1),(6,)}', '(,0]', NULL), (5, '{[2,4),[5,5]}', '[4,5]', NULL), (6, '{(,)}', '(,)', NULL), (7, NULL, NULL, NULL), (8, '{[1.0,2.00)}', '[3,4)', NULL)
SELECT * FROM m ORDER BY v, k -- ordered
SELECT k, lower(v), upper(v), isempty(v), lower_inc(v), upper_inc(v), lower_inf(v), upper_inf(v), range_merge(v), v @> 5.0, 1.0 <@ v, v::text, to_jsonb(v), to_json(m) FROM m
SELECT a.k, b.k, a.v + b.v, a.v * b.v, a.v - b.v FROM m a, m b WHERE a.k < 8 AND b.k < 8
SELECT a.k, b.k, a.v = b.v, a.v < b.v, a.v @> b.v, a.v <@ b.v, a.v && b.v, a.v << b.v, a.v >> b.v, a.v &< b.v, a.v &> b.v, a.v -|- b.v FROM m a, m b
SELECT a.k, b.k, a.v @> b.r, b.r @> a.v, a.v <@ b.r, b.r <@ a.v, a.v && b.r, b.r << a.v, a.v >> b.r, b.r &< a.v, a.v &> b.r, a.v -|- b.r, b.r -|- a.v FROM m a, m b
SELECT k, unnest(v) FROM m
SELECT count(DISTINCT v), range_agg(r) FILTER (WHERE k <> 6), range_agg(v) FILTER (WHERE k IN (3, 5)), range_intersect_agg(r) FILTER (WHERE k IN (2, 3)), range_intersect_agg(v) FILTER (WHERE k IN (3, 5)), range_agg(r) FILTER (WHERE k = 7) FROM m
SELECT array_agg(v ORDER BY k) FROM m
SELECT k, range_agg(r) OVER (ORDER BY k) FROM m
SELECT a.k, b.k FROM m a JOIN m b USING (v)
UPDATE m SET v = v - '{[1.5,4.5]}' WHERE v && '{[1,2]}'::nummultirange RETURNING v
CREATE FUNCTION free(day tsrange, taken tsmultirange) RETURNS SETOF tsrange LANGUAGE plpgsql AS $$ DECLARE rest tsmultirange := tsmultirange(day) - taken; BEGIN RETURN QUERY SELECT unnest(rest); END $$
SELECT free('[2020-01-01,2020-01-02)', '{[2020-01-01 09:00,2020-01-01 10:00)}')
CREATE FUNCTION joined(a anymultirange, b anyrange) RETURNS anymultirange LANGUAGE plpgsql AS $$ BEGIN RETURN a + multirange(b); END $$
SELECT joined(v, r), pg_typeof(joined(v, r)) FROM m
SELECT v + int4multirange() FROM m -- fails
ALTER TABLE m ADD w datemultirange NOT NULL DEFAULT '{[2020-01-01,2020-01-05]}' CHECK (NOT isempty(w))
SELECT w FROM m WHERE k = 1
UPDATE m SET w = '{}' -- fails
-- An index of ranges serves a multirange by its span.
CREATE TABLE indexed (r int4range)
INSERT INTO indexed SELECT int4range(n, n + n * n) FROM generate_series(0, 30) n UNION ALL VALUES ('(,5)'::int4range), ('[40,)'), ('(,)')
CREATE INDEX ON indexed USING gist (r)
SELECT r FROM indexed WHERE r @> '{[10,20),[30,40)}'::int4multirange
SELECT r FROM indexed WHERE r @> '{}'::int4multirange
SELECT r FROM indexed WHERE r <@ '{[1,7),[9,200)}'::int4multirange
SELECT r FROM indexed WHERE r <@ '{}'::int4multirange
SELECT r FROM indexed WHERE '{[1,2),[800,900)}'::int4multirange && r
SELECT r FROM indexed WHERE r -|- '{[6,8),[10,20)}'::int4multirange
