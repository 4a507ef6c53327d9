SELECT p::jsonpath FROM unnest(ARRAY['$.a[*].b', 'strict $."a b"[1, 2 to last]', '$.a ? (@.b > 1 && !(@.c == "x") || exists(@.d))', '1 + 2 * -$.a', '$.**{1 to last}.size()', '$ ? (@ like_regex "^a" flag "iq")', '($.a == $v) is unknown', '(1).type()', '$.a starts with "\u0041"']) p
SELECT '$.'::jsonpath -- fails
SELECT '@.a'::jsonpath -- fails
SELECT '$ ? (1)'::jsonpath -- fails
SELECT ''::jsonpath -- fails
CREATE TABLE docs (doc jsonb)
INSERT INTO docs VALUES ('{"a": [{"b": 1, "c": "x"}, {"b": 2.5, "c": "yz"}, {"d": null}], "n": -3, "t": "2024-01-02 03:04:05+02"}')
SELECT p, jsonb_path_query_array(doc, p::jsonpath) FROM docs, unnest(ARRAY['$.a.b', '$.a[last].d', '$.a[0 to 1].*', '$.**.c', '$.a ? (@.b > 1).c', '$.a ? (@.c starts with "y" || @.d == null)', '$.a.c ? (@ like_regex "^X" flag "i")', '$.n.abs() * 2 % 4', '-$.a.b.floor()', '$.a.size()', '$.*.type()', '$.a.b > 2', '$.a.c > 2', '$.n[0]', '$.missing', '$.t.datetime()', '$.t.datetime() < "2024-01-02T02:00:00+00".datetime()', '$.a[0].keyvalue().key', '"1.5".double()']) p
SELECT jsonb_path_query(doc, '$.a[*] ? (@.b >= $min).b', '{"min": 2}') FROM docs
SELECT jsonb_path_query_first(doc, '$.a.c'), jsonb_path_exists(doc, '$.x'), jsonb_path_match(doc, '$.n < 0'), doc @? '$.a.d', doc @@ '$.n == 1', doc @? 'strict $.x', doc @@ '$.n' FROM docs
SELECT jsonb_path_query(doc, 'strict $.a.b') FROM docs -- fails
SELECT jsonb_path_query(doc, 'strict $.a[5]') FROM docs -- fails
SELECT jsonb_path_query(doc, '$.n / 0') FROM docs -- fails
SELECT jsonb_path_query(doc, '$unknown') FROM docs -- fails
SELECT jsonb_path_query_array(doc, 'strict $.a[*].b', silent => true) FROM docs
SELECT jsonb_path_match(doc, '$.t.datetime() > "2024-01-01".datetime()') FROM docs -- fails
SELECT jsonb_path_match_tz(doc, '$.t.datetime() > "2024-01-01".datetime()') FROM docs
