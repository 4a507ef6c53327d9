-- What real programs send.
-- PowerDNS compares and orders names by their bytes.
CREATE TABLE names (id int PRIMARY KEY, v varchar(9), w text COLLATE "en-x-icu", c char(4), n name, CHECK (w ~<~ 'z'))
CREATE INDEX ON names (v text_pattern_ops)
INSERT INTO names VALUES (1, 'a', 'a', 'a', 'a'), (2, 'B', 'B', 'B', 'B'), (3, 'b ', 'b ', 'b ', 'b '), (4, NULL, NULL, NULL, NULL)
INSERT INTO names (id, w) VALUES (5, 'é') -- fails
SELECT id, v ~<~ 'a', w ~<=~ 'a', w ~>~ 'a', w < 'a', c ~>=~ 'b  ', c ~<~ v, c ~<~ w, n ~<~ 'b', 'a' ~>~ 'B' FROM names ORDER BY id
SELECT w COLLATE "sv-x-icu" ~<~ 'a' FROM names ORDER BY id
PREPARE next_name AS SELECT v FROM names WHERE v ~>~ $1 ORDER BY 1 USING ~<~ LIMIT 1
EXECUTE next_name ('B')
DEALLOCATE next_name
SELECT w FROM names ORDER BY 1 USING ~<~ -- ordered
SELECT id FROM names ORDER BY w USING ~>~ -- ordered
SELECT DISTINCT w FROM names ORDER BY w USING ~>~ NULLS LAST -- ordered
SELECT v FROM names UNION SELECT 'C' ORDER BY 1 USING ~>~ -- ordered
SELECT string_agg(w, ',' ORDER BY w USING ~>~), string_agg(v, ',' ORDER BY v USING ~<~) FROM names
SELECT id, rank() OVER (ORDER BY w USING ~>~) FROM names ORDER BY id
SELECT percentile_disc(0.1) WITHIN GROUP (ORDER BY v USING ~>~) FROM names
SELECT 1 ~<~ 2 -- fails
DROP TABLE names
-- Request Tracker looks for a built-in function.
SELECT specific_name, routine_schema, routine_type, data_type, type_udt_name, routine_body, external_language, is_deterministic, is_null_call FROM information_schema.routines WHERE routine_name IN ('plainto_tsquery', 'array_agg', 'regexp_match', 'lpad', '_pg_expandarray') ORDER BY 1
SELECT specific_name, ordinal_position, parameter_mode, parameter_name, data_type, udt_name, parameter_default FROM information_schema.parameters WHERE specific_name ~ '^(jsonb_set|make_interval|json_each|format)_\d' ORDER BY 1, 2
