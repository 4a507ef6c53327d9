SELECT '$.a.bigint().string()'::jsonpath, '$.Decimal( +4 , -2 )'::jsonpath, '$.time_tz(3).timestamp()'::jsonpath, '$.date.number'::jsonpath
SELECT '$.integer(1)'::jsonpath -- fails
SELECT '$.decimal(1,2,3)'::jsonpath -- fails
SELECT '$.time(-1)'::jsonpath -- fails
SELECT '$.time(1.5)'::jsonpath -- fails
CREATE TABLE items (j jsonb)
INSERT INTO items SELECT jsonb_array_elements('[null, true, false, 0, 1, -1.5, 12345.678, 1e30, 3000000000, "1", "1.5", " 7 ", "0x1F", "nan", "inf", "yes", "off", " t", "abc", "", [1, "2"], [[1]], [], {}]')
SELECT j, p, jsonb_path_query_array(j, p::jsonpath, silent => true), jsonb_path_exists(j, p::jsonpath, silent => true) FROM items, unnest(ARRAY['$.bigint()', '$.integer()', '$.number()', '$.decimal()', '$.decimal(5,1)', '$.decimal(3,-2)', '$.boolean()', '$.string()', 'strict $.string()', '$.date()']) p
SELECT jsonb_path_query('"abc"', '$.integer()') -- fails
SELECT jsonb_path_query('null', '$.string()') -- fails
SELECT jsonb_path_query('1.5', '$.boolean()') -- fails
SELECT jsonb_path_query('1', '$.decimal(0)') -- fails
SELECT jsonb_path_query('1', '$.decimal(12345678901)') -- fails
SELECT jsonb_path_query('1', '$.date()') -- fails
SELECT jsonb_path_query('"12:00:00"', '$.date()') -- fails
SELECT jsonb_path_query('"2023-08-15"', '$.timestamp_tz()') -- fails
SELECT jsonb_path_query('"2023-08-15 12:00:00+05"', '$.time()') -- fails
SET timezone = 'America/New_York'
SELECT j, p, jsonb_path_query_array_tz(to_jsonb(j), p::jsonpath, silent => true) FROM unnest(ARRAY['2023-08-15', '12:34:56.789', '12:34:56.789+05:30', '2023-08-15 12:34:56.789', '2023-01-15T01:34:56.789+05:30', '2023-01-15T01:34:56.789Z', '2023-01-15 01:34:56EST', 'x']) j, unnest(ARRAY['$.date()', '$.time()', '$.time(1)', '$.time_tz(0)', '$.timestamp()', '$.timestamp(2)', '$.timestamp_tz()', '$.timestamp_tz(1).string()', '$.timestamp().type()']) p
CREATE INDEX ON items USING gin (j)
SELECT j FROM items WHERE j @? '$ ? (@.integer() == 1)'
SELECT j FROM items WHERE j @@ '$.string() == "true"'
