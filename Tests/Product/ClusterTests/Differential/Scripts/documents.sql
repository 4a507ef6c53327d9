CREATE TABLE docs (id int PRIMARY KEY, doc jsonb)
INSERT INTO docs SELECT n, t::jsonb FROM unnest(ARRAY['null', 'true', 'false', '0', '-0.0', '1.50', '1.5', '-129', '9223372036854775807', '-9223372036854775808', '1e25', '1.5e-25', '""', '"a"', '"\u00e9\n\"\\"', '[]', '{}', '[[]]', '["a", 1.5, null, ["b"], {"a": 1}]', '{"": 0, "b": null, "a": 1, "a": 2.0, "aa": {"a": [1, {"b": "x"}], "0": true}}', '{"a": 2}', '[1, 2, 3]', NULL]) WITH ORDINALITY AS u (t, n)
-- Containers whose ends take two and four bytes.
INSERT INTO docs SELECT 30, jsonb_object_agg('k' || n, n * 1.5) FROM generate_series(1, 300) n
INSERT INTO docs SELECT 31, jsonb_build_object('a', repeat('x', 66000), 'aa', jsonb_agg(jsonb_build_object('a', n) ORDER BY n), 'b', 1) FROM generate_series(1, 300) n
SELECT id, md5(doc::text), jsonb_typeof(doc), md5(jsonb_pretty(doc)), md5(jsonb_strip_nulls(doc)::text), doc::json::jsonb = doc FROM docs
SELECT id, k, left((doc -> k)::text, 60), left(doc ->> k, 60), doc ? k, left(doc[k]::text, 60) FROM docs, unnest(ARRAY['', 'a', 'aa', 'b', 'k1', 'k150', 'k300', 'k301']) k
SELECT id, n, doc -> n, doc ->> n FROM docs, generate_series(-6, 5) n
SELECT id, p, left((doc #> p::text[])::text, 60), left(doc #>> p::text[], 60) FROM docs, unnest(ARRAY['{}', '{0}', '{aa,a,1,b}', '{aa,0}', '{aa,-1,a}', '{3,0}', '{aa,NULL}', '{x}']) p
SELECT id, doc ?| ARRAY['b', NULL, 'k7'], doc ?& ARRAY['a', 'aa'], doc ?& '{}' FROM docs
SELECT a.id, b.id, a.doc @> b.doc, a.doc <@ b.doc, a.doc = b.doc, a.doc < b.doc, md5((a.doc || b.doc)::text) FROM docs a, docs b
SELECT id, p FROM docs, unnest(ARRAY['{"a": 2}', '{"aa": {"a": [{}]}}', '{"aa": [{"a": 300}, {"a": 1.0}]}', '{"k2": 3, "k299": 448.5}', '[["b"], 1.50]', '["b"]']::jsonb[]) p WHERE doc @> p
SELECT id FROM docs ORDER BY doc, id -- ordered
SELECT count(*), min(id) FROM docs GROUP BY doc
SELECT id, doc::numeric, doc::float8 FROM docs WHERE jsonb_typeof(doc) = 'number'
SELECT doc::int FROM docs WHERE id = 14 -- fails
-- Changes.
SELECT id, md5((doc - 'a')::text), md5((doc - ARRAY['b', 'k9', 'a'])::text) FROM docs WHERE id > 15
SELECT id, n, doc - n FROM docs, generate_series(-4, 4) n WHERE jsonb_typeof(doc) = 'array'
SELECT p, jsonb_set(doc, p::text[], '[7]'), jsonb_set(doc, p::text[], '7', false), doc #- p::text[] FROM docs, unnest(ARRAY['{a}', '{c}', '{c,d}', '{a,b}', '{aa,a,0}', '{aa,a,9}', '{aa,a,-9}', '{aa,a,-1,b}', '{aa,a,9,b}', '{}']) p WHERE id = 20
SELECT n, jsonb_insert(doc, ARRAY[n::text], '0'), jsonb_insert(doc, ARRAY[n::text], '0', true) FROM docs, generate_series(-4, 4) n WHERE id IN (16, 22)
SELECT jsonb_insert(doc, '{a}', '0') FROM docs WHERE id = 21 -- fails
SELECT jsonb_set(doc, '{aa,a,x}', '0') FROM docs WHERE id = 20 -- fails
UPDATE docs SET doc['aa']['a'][4]['c'][1] = '1', doc['a'] = NULL WHERE id IN (17, 20, 23) RETURNING doc
UPDATE docs SET doc[-1] = '"z"', doc[5] = '{}' WHERE id = 22 RETURNING doc
UPDATE docs SET doc[-9] = '1' WHERE id = 22 -- fails
UPDATE docs SET doc['a']['b'] = '1' WHERE id = 21 -- fails
SELECT jsonb_build_object('b', 1::int2, 2, 'NaN'::numeric, 'a', ARRAY[[1, 2], [3, NULL]], 'b', ROW(1.50, 'x'::char(3), ARRAY['2024-01-02'::date]), 'c', '{"z":1, "z":2}'::json, 'd', 1e100::float8, true, 12::money)
SELECT jsonb_build_array(), jsonb_build_array(NULL, true, 'a"', '{}'::int[], -5::int8), to_jsonb('x'::name), (SELECT jsonb_agg(d ORDER BY id) FROM docs d WHERE id < 20)
SELECT jsonb_object_agg(id % 3, doc ORDER BY id), jsonb_agg(doc ORDER BY id) FROM docs WHERE id < 24
SELECT * FROM jsonb_to_record('{"a": 1.5, "b": [1, 2], "c": {"x": null}, "d": null}') AS r (a numeric, b int[], c jsonb, d text, e int)
-- Keys and indexes.
CREATE TABLE keyed (doc jsonb PRIMARY KEY, docs jsonb[] DEFAULT ARRAY['{"b": 1, "a": [2.0]}'::jsonb])
CREATE INDEX ON keyed USING gin (doc)
INSERT INTO keyed SELECT doc FROM docs WHERE id < 30 AND id NOT IN (5, 7, 23)
INSERT INTO keyed VALUES ('1.500') -- fails
SELECT * FROM keyed ORDER BY doc -- ordered
SELECT doc FROM keyed WHERE doc @> '{"a": 2.00}' OR doc ? 'aa' OR doc @? '$[*] ? (@ == 1.5)'
-- Functions that yield rows for each row.
SELECT id, key, left(value, 20), n FROM (SELECT * FROM docs WHERE jsonb_typeof(doc) = 'object' OFFSET 0) d, jsonb_each_text(doc) WITH ORDINALITY AS e (key, value, n) WHERE key < 'k11'
SELECT id, e FROM (SELECT * FROM docs WHERE jsonb_typeof(doc) = 'array' OFFSET 0) d LEFT JOIN jsonb_array_elements(doc) e ON jsonb_typeof(e) <> 'number' AND id > 18
SELECT id, count(*), sum(a), sum(b) FROM docs, ROWS FROM (generate_series(1, id * 50), unnest(ARRAY[id, 2])) AS r (a, b) GROUP BY id
SELECT n, e FROM (VALUES (1, '[1, 2]'::jsonb), (2, '3')) v (n, doc), jsonb_array_elements(doc) e LIMIT 2
SELECT n, e FROM (VALUES (1, '[1, 2]'::jsonb), (2, '3')) v (n, doc), jsonb_array_elements(doc) e -- fails
SELECT id, EXISTS (SELECT FROM jsonb_path_query(doc, '$.**.a') e WHERE e > to_jsonb(id)), (SELECT count(*) FROM jsonb_path_query(doc, '$.*')), ARRAY(SELECT DISTINCT n / 2 FROM generate_series(1, id) n ORDER BY 1 DESC LIMIT id % 4), 3 = ANY (SELECT n FROM generate_series(id, 5) n) FROM docs
SELECT (SELECT n FROM generate_series(1, id) n) FROM docs -- fails
SELECT id, p, left(jsonb_path_query_array(doc, p::jsonpath, '{}', true)::text, 80) FROM docs, unnest(ARRAY['$[*]', '$[last, 0 to 1]', 'strict $[1]', '$.*.a', '$.aa.a ? (@ > 298)', '$.**{2}', '$ ? (@ like_regex "^a")', '$.size()', '$ == null', '$.k3 + 1', '$.keyvalue().key']) p
-- Text search.
CREATE TABLE texts AS SELECT v::tsvector FROM unnest(ARRAY['', 'a b', 'a:1 ab:2A abc:3,5B b:4 ba:6C', 'a:1,3 b:2,4A c:9', 'ab:7 b', 'z:1']) v
SELECT v, q, v @@ q, ts_rank(v, q), ts_rank(v, q, 63), ts_rank_cd(v, q), ts_rank_cd(v, q, 31), length(v) FROM texts, unnest(ARRAY['a', 'a:*', 'ab:*A', 'a & b', 'a | zz', '!a', '!zz & b:A', 'a <-> b', 'a:* <-> b:*', 'b <-> a:* <2> !c', '(a | ab) <-> (abc | b)', 'a:* & ab & b', '!a <-> b']::tsquery[]) q
-- Arrays.
CREATE TABLE lists (small int[], large int8[], words text[])
INSERT INTO lists VALUES ('{0,-1,63,64,-2147483648,2147483647,NULL,5}', '{9223372036854775807,1,-9223372036854775808,72057594037927936}', '{a,NULL,é}'), ('{{1,2},{3,5}}', '{NULL,1}', '{}'), ('{}', NULL, '{b}')
SELECT *, small[5], 5 = ANY (small), 4 = ANY (small), 0 < ALL (small), 1 = ANY (large), NULL::int = ANY (small), 'a' <> ALL (words), small @> '{5}', small && '{NULL,3}', large <@ '{1,NULL}', words @> '{é}' FROM lists
INSERT INTO lists (small) VALUES ('[2147483646:2147483646]={1}'::int[] || 1) -- fails

-- Long operands of the tests for elements
SELECT a @> b, a <@ b, a && b, to_jsonb(a) @> to_jsonb(b), to_jsonb(a) ?| b, to_jsonb(a) ?& b FROM (SELECT array_agg(g::text ORDER BY -g) AS a FROM generate_series(1, 200) g) l, (VALUES (1, 200, 1), (50, 150, 2), (150, 300, 3), (300, 400, 4), (50, 150, 5)) v (low, high, n), LATERAL (SELECT array_agg(CASE WHEN n < 5 OR g > low THEN g::text END) AS b FROM generate_series(low, high) g) r ORDER BY n
