SELECT B'101', X'1F', B'', '0110'::bit(4), '1'::bit(3), B'1111'::varbit(2), 5::bit(4), (-2)::int8::bit(66), B'101'::int, X'FFFFFFFF'::int, 'x0a'::varbit
SELECT B'12' -- fails
SELECT B'1100' & B'1010', B'1100' | B'1010', B'1100' # B'1010', ~B'10', B'1011' << 1, B'1011' >> 2, B'10' || B'1'
SELECT B'1' & B'10' -- fails
SELECT length(B'101'), octet_length(B'101010101'), bit_count(B'1011'), substring(B'110010' FROM 2 FOR 3), position(B'01' IN B'1101'), overlay(B'0000' PLACING B'11' FROM 2), get_bit(B'10', 0), set_bit(B'00', 1, 1)
SELECT get_bit(B'10', 2) -- fails
CREATE TABLE flags (v varbit(16) PRIMARY KEY, b bit(3), one bit, list bit(2)[])
INSERT INTO flags VALUES ('', '101', '1', '{10,01}'), ('0', '110', '0', NULL), ('1', '111', NULL, NULL), ('10', NULL, NULL, NULL), ('1000000', NULL, NULL, NULL), ('10000001', NULL, NULL, NULL), ('101', NULL, NULL, NULL)
INSERT INTO flags VALUES ('11', '1') -- fails
INSERT INTO flags VALUES ('11111111111111111') -- fails
SELECT * FROM flags ORDER BY v -- ordered
SELECT v FROM flags WHERE v > B'10' OR b = '101'
SELECT bit_and(b), bit_or(b), bit_xor(b) FROM flags
SELECT '$1,234.567'::money, '(5)'::money, '-.05'::money, 12::money, 1.005::money, '-92233720368547758.08'::money, '1234567.8'::money::numeric
SELECT '92233720368547758.08'::money -- fails
SELECT '1x'::money -- fails
CREATE TABLE prices (m money PRIMARY KEY, n int)
INSERT INTO prices VALUES ('1.50', 2), (3, 3), (-1000.1, 4)
SELECT m, m * n, m / n, m * 1.5::float8, m + '1', m - m, m / '2'::money, m::text AS t, to_json(m) FROM prices WHERE m > '-2000' ORDER BY m -- ordered
SELECT sum(m), min(m), max(m) FROM prices
SELECT m / 0 FROM prices -- fails
CREATE TABLE spans (y interval year, d interval day to hour, s interval minute to second(1), list interval day[])
INSERT INTO spans VALUES ('2', '1 2', '1:02.36', '{"3 days 4:00"}'), (interval '30 months', interval '1 day 2:03:04', interval '5.55 s', NULL)
SELECT * FROM spans
SELECT '1 day 2:03:04'::interval::interval hour, INTERVAL '1-2' YEAR TO MONTH, INTERVAL '1.25' SECOND(1), '7'::text::interval day
SELECT attname, format_type(atttypid, atttypmod), atttypmod FROM pg_attribute WHERE attrelid IN ('spans'::regclass, 'flags'::regclass) AND attnum > 0
SELECT column_name, data_type, interval_type, datetime_precision, character_maximum_length FROM information_schema.columns WHERE table_name IN ('spans', 'flags', 'prices') AND table_schema = current_schema
SELECT '16/B374D848'::pg_lsn, '0/10'::pg_lsn - '0/1', '0/FFFFFFFF'::pg_lsn + 1, '1/0'::pg_lsn > '0/FF', '18446744073709551615'::xid8, '5'::xid8::xid
SELECT '16'::pg_lsn -- fails
