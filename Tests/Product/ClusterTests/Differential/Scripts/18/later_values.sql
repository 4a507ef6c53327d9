-- Infinite intervals.
SELECT 'infinity'::interval, ' -Infinity '::interval, '+infinity'::interval hour, 'infinity'::interval(2), '+infinity'::date, '+infinity'::timestamp
SELECT 'infinity ago'::interval -- fails
CREATE TABLE spans (i interval PRIMARY KEY)
INSERT INTO spans VALUES ('infinity'), ('-infinity'), ('1 day'), ('-178000000 years')
SELECT i, isfinite(i), -i, i + '1 hour', '1 hour' - i, justify_interval(i), justify_days(i), date_trunc('day', i), to_char(i, 'DD'), to_jsonb(i), i::text AS shown FROM spans ORDER BY i -- ordered
SELECT i * -2, i / 2, extract(epoch FROM i), extract(month FROM i), date_part('day', i), timestamp '2020-01-01' + i, timestamptz '2020-01-01Z' - i, date '2020-01-01' + i FROM spans WHERE NOT isfinite(i)
SELECT sum(i), avg(i), max(i) FROM spans WHERE i > '0'
SELECT sum(i) FROM spans -- fails
SELECT interval '1 day' * 'infinity', '-infinity'::float8 * interval '1 day', timestamp 'infinity' - '2020-01-01', timestamptz '2020-01-01' - 'infinity', age(timestamp '-infinity', '2020-01-01')
SELECT interval 'infinity' * 0 -- fails
SELECT interval '0' * 'infinity' -- fails
SELECT interval 'infinity' - 'infinity' -- fails
SELECT timestamp 'infinity' - timestamp 'infinity' -- fails
SELECT timestamp 'infinity' + interval '-infinity' -- fails
SELECT time '10:00' + interval 'infinity' -- fails
SELECT interval 'infinity'::time -- fails
SELECT generate_series(timestamp '2020-01-01', '2021-01-01', 'infinity') -- fails
SELECT date_bin('infinity', timestamp '2020-01-01', '2020-01-01') -- fails
SELECT t, count(*) OVER (ORDER BY t RANGE interval 'infinity' PRECEDING) FROM generate_series(timestamp '2020-01-01', '2020-01-03', '1 day') t
SELECT interval '2147483647 mons 2147483647 days 9223372036854775806 us' + interval '1 us' -- fails
ALTER TABLE spans ALTER i SET DEFAULT '-infinity'
SELECT column_default FROM information_schema.columns WHERE table_name = 'spans'
-- Zones in templates.
SELECT to_timestamp('2020 +02', 'YYYY OF'), to_timestamp('2020-03-01 10 -05:30', 'YYYY-MM-DD HH24 OF'), to_timestamp('2020 EST', 'YYYY TZ'), to_timestamp('2020 -03', 'YYYY TZ')
SELECT to_timestamp('2020 XYZ', 'YYYY TZ') -- fails
-- Collations.
CREATE COLLATION plain (provider = builtin, locale = 'C.UTF-8')
CREATE TABLE words (a text COLLATE pg_c_utf8, b text COLLATE unicode, c text COLLATE plain)
INSERT INTO words SELECT w, w, w FROM unnest(ARRAY['Zoe', 'émile', 'adam']) w
SELECT array_agg(upper(a) ORDER BY a), array_agg(upper(b) ORDER BY b), array_agg(upper(c) ORDER BY c) FROM words
SELECT attname, collname FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation WHERE attrelid = 'words'::regclass
-- Short forms.
ANALYZE (BUFFER_USAGE_LIMIT '1MB') ONLY words
VACUUM (SKIP_DATABASE_STATS, PROCESS_MAIN true) words
VACUUM (ONLY_DATABASE_STATS)
CREATE STATISTICS ON a, c FROM words
CREATE STATISTICS (ndistinct) ON b, c FROM words
SELECT stxname FROM pg_statistic_ext
ALTER STATISTICS words_a_c_stat SET STATISTICS DEFAULT
REINDEX DATABASE
CREATE DOMAIN amount AS int
ALTER DOMAIN amount ADD NOT NULL
SELECT NULL::amount -- fails
CREATE FUNCTION firsts() RETURNS text LANGUAGE plpgsql AS $$DECLARE l words.a%TYPE[] = '{x,y}'; r words%ROWTYPE ARRAY = ARRAY(SELECT w FROM words w); BEGIN RETURN l[2] || cardinality(r); END$$
SELECT firsts()
EXPLAIN (SERIALIZE binary) SELECT 1 -- fails
DO $$BEGIN EXECUTE 'EXPLAIN (MEMORY, ANALYZE, SERIALIZE) SELECT 1'; END$$
